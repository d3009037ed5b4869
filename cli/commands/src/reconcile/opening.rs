//! Decides whether transfers on the date of the opening balance belong to the statement.

use farthing_ledger::Balances;
use farthing_reconcile::{Balance, Direction, LedgerEntry, Sides, Span};

use super::period::text;
use crate::failure::{Code, Failure};

/// The refusal for a day in which [`start`] finds no start.
pub(super) fn undecided(day: Span) -> Failure {
    Failure::new(Code::BadInput, "cannot tell whether the opening balance includes the transfers on its date")
        .because("the account's balance equals it at no point of that day, or at several; nothing was compared")
        .advise(format!(
            "pass --from {} if the statement covers that day, or --from {} if it does not",
            text(day.first_ns),
            text(day.last_ns + 1)
        ))
}

/// When the period starts: at the point of `day` where the account's balance equals the opening balance.
/// Returns `None` unless there is exactly one such point. `before` is the balance at the start of the day, and `transfers`
/// are in time order.
pub(super) fn start(
    day: Span,
    opening: Balance,
    sides: Sides,
    before: Balances,
    transfers: &[LedgerEntry],
) -> Option<u64> {
    let signed = |direction, amount: u128| match direction {
        Direction::Debit => amount,
        Direction::Credit => amount.wrapping_neg(),
    };
    let opening = signed(sides.translate(opening.direction), opening.amount);
    let mut balance = before.debits_posted.wrapping_sub(before.credits_posted);
    let mut start = (balance == opening).then_some(day.first_ns);
    let mut transfers = transfers
        .iter()
        .filter(|it| day.contains(it.timestamp))
        .peekable();
    while let Some(transfer) = transfers.next() {
        balance = balance.wrapping_add(signed(transfer.direction, transfer.amount));
        let next = transfers.peek().map_or(day.last_ns + 1, |it| it.timestamp);
        if balance == opening && start.replace(next).is_some() {
            return None;
        }
    }
    start
}

#[cfg(test)]
mod tests {
    use super::*;
    use Direction::{Credit, Debit};

    #[test]
    fn the_period_starts_where_the_balances_are_equal() {
        let day = Span {
            first_ns: 100,
            last_ns: 199,
        };
        let before = Balances {
            debits_posted: 15,
            credits_posted: 5,
            ..Balances::default()
        };
        let transfers = [
            (90, Debit, 15),
            (110, Debit, 70),
            (120, Debit, 5),
            (130, Credit, 5),
            (140, Credit, 100),
        ]
        .map(|(timestamp, direction, amount)| LedgerEntry {
            id: timestamp.into(),
            amount,
            direction,
            timestamp,
            user_data_128: 0,
            user_data_64: 0,
            user_data_32: 0,
        });
        for (direction, amount, sides, expected) in [
            (Credit, 10, Sides::Mirrored, Some(100)),
            (Credit, 85, Sides::Mirrored, Some(130)),
            (Debit, 20, Sides::Mirrored, Some(200)),
            (Credit, 20, Sides::Same, Some(200)),
            (Credit, 20, Sides::Mirrored, None),
            (Credit, 80, Sides::Mirrored, None),
        ] {
            let opening = Balance { direction, amount };
            assert_eq!(
                start(day, opening, sides, before, &transfers),
                expected,
                "{opening:?}"
            );
        }
    }
}
