//! What the accounts of a queue can do.

use std::collections::{HashMap, HashSet};

use farthing_client::{Account, AccountFlags, AccountId, Client, Error, format_id};

use super::Queued;
use crate::gridlock::{AMOUNT_MAX, Participant};

/// The most accounts in one lookup of views.
const VIEWS_MAX: usize = 1_000;

/// Returns the payers that are frozen, and counts each payer's granted credit as held. Only an account's view shows these two.
///
/// A grant pays only its payees, so a settlement that relied on it could fail on every attempt.
pub(super) async fn restrict_payers(
    client: &Client,
    payers: HashSet<AccountId>,
    accounts: &mut HashMap<AccountId, Account>,
) -> Result<HashSet<AccountId>, Error> {
    let (payers, billing) = (Vec::from_iter(payers), client.billing());
    let mut frozen = HashSet::new();
    for ids in payers.chunks(VIEWS_MAX) {
        let references: Vec<String> = ids.iter().map(|id| format_id(id.0)).collect();
        for (id, view) in ids.iter().zip(billing.accounts(&references).await?) {
            let (Some(view), Some(account)) = (view, accounts.get_mut(id)) else {
                continue;
            };
            if view.state == "frozen" {
                frozen.insert(*id);
            }
            let credit = units(&view.credit, view.scale);
            account.debits_pending = account.debits_pending.saturating_add(credit);
        }
    }
    Ok(frozen)
}

/// A view's amount in the ledger's smallest unit. An empty one is zero.
fn units(amount: &str, scale: u32) -> u128 {
    let (whole, decimals) = amount.split_once('.').unwrap_or((amount, ""));
    let scale = scale as usize;
    format!("{whole}{decimals:0<scale$}").parse().unwrap_or(0)
}

/// Whether the ledger could make a payment if its payer had the funds. One that it never makes would take all others of its chain with it,
/// again and again: accounts are closed, and any program can write to the queue.
pub(super) fn can_be_made(queued: &Queued, accounts: &HashMap<AccountId, Account>) -> bool {
    let open = |id: &AccountId| {
        let account = accounts.get(id);
        account.filter(|it| it.ledger == queued.ledger && !it.flags.contains(AccountFlags::CLOSED))
    };
    open(&queued.debit).is_some()
        && open(&queued.credit).is_some()
        && queued.debit != queued.credit
        && queued.code != 0
        && (1..=AMOUNT_MAX).contains(&queued.amount)
}

/// How much an account can be credited, in whatever order it is.
pub(super) fn room(account: &Account) -> u128 {
    let limit = AccountFlags::CREDITS_MUST_NOT_EXCEED_DEBITS;
    if !account.flags.contains(limit) {
        return u128::MAX;
    }
    let credits = account
        .credits_posted
        .saturating_add(account.credits_pending);
    account.debits_posted.saturating_sub(credits)
}

/// Takes a payment out of its payee's room, if it fits.
pub(super) fn fits(rooms: &mut HashMap<AccountId, u128>, queued: &Queued) -> bool {
    let Some(room) = rooms.get_mut(&queued.credit) else {
        return false;
    };
    let left = room.checked_sub(queued.amount);
    *room = left.unwrap_or(*room);
    left.is_some()
}

/// What an account can pay: its posted credits less all debits when it may not be overdrawn, otherwise anything.
pub(super) fn participant(account: &Account) -> Participant {
    let is_limited = account
        .flags
        .contains(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS);
    let debits = account.debits_posted.saturating_add(account.debits_pending);
    let left = account.credits_posted.saturating_sub(debits);
    let (balance, lowest) = if is_limited {
        (left.min(AMOUNT_MAX).cast_signed(), 0)
    } else {
        (0, -AMOUNT_MAX.cast_signed())
    };
    Participant {
        id: account.id.0,
        balance,
        lowest,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_the_ledger_never_makes_holds_nobody_up() {
        let account = |id, ledger, flags| Account {
            id: AccountId(id),
            ledger,
            flags,
            ..Account::default()
        };
        let none = AccountFlags::default();
        let accounts: HashMap<AccountId, Account> = [
            account(1, 978, none),
            account(2, 978, none),
            account(3, 978, AccountFlags::CLOSED),
            account(4, 840, none),
            account(5, 978, AccountFlags::CREDITS_MUST_NOT_EXCEED_DEBITS),
        ]
        .map(|it| (it.id, it))
        .into();
        let can = |debit, credit, amount, code| {
            let queued = Queued {
                id: 9,
                debit: AccountId(debit),
                credit: AccountId(credit),
                amount,
                ledger: 978,
                code,
                priority: 0,
                queued_at: 0,
            };
            can_be_made(&queued, &accounts)
        };
        assert!(can(1, 2, 1, 1) && can(5, 2, AMOUNT_MAX, 1));
        for credit in [1, 3, 4, 6] {
            assert!(!can(1, credit, 1, 1), "to {credit}");
        }
        assert!(can(1, 5, 1, 1));
        assert!(!can(3, 1, 1, 1) && !can(1, 2, 0, 1) && !can(1, 2, 1 << 101, 1));
        assert!(!can(1, 2, 1, 0));
    }

    #[test]
    fn credit_is_read_at_the_scale_of_its_ledger() {
        let amounts = [
            ("", 0),
            ("", 2),
            ("4", 0),
            ("4", 2),
            ("0.5", 2),
            ("4.05", 2),
        ];
        let read = amounts.map(|(amount, scale)| units(amount, scale));
        assert_eq!(read, [0, 0, 4, 400, 50, 405]);
    }

    #[test]
    fn what_we_have_somewhere_takes_what_fits() {
        let bank = Account {
            debits_posted: 100,
            credits_posted: 30,
            credits_pending: 10,
            flags: AccountFlags::CREDITS_MUST_NOT_EXCEED_DEBITS,
            ..Account::default()
        };
        assert_eq!((room(&bank), room(&Account::default())), (60, u128::MAX));
    }

    #[test]
    fn the_richest_and_the_deepest_in_debt_take_part() {
        let account = |credits_posted, debits_posted, flags| Account {
            credits_posted,
            debits_posted,
            flags,
            ..Account::default()
        };
        let limited = AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS;
        let can_pay = |account| {
            let it = participant(&account);
            it.balance - it.lowest
        };
        assert_eq!(can_pay(account(u128::MAX, 0, limited)), 1 << 100);
        assert_eq!(can_pay(account(u128::MAX, u128::MAX - 5, limited)), 5);
        let free = AccountFlags::default();
        assert_eq!(can_pay(account(0, u128::MAX, free)), 1 << 100);
    }
}
