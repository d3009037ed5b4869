//! What a new row and a booked transfer must share to count as one payment.

use xxhash_rust::xxh3::xxh3_128;

use super::derive::numbered;
use super::spool::{Payment, State};
use super::time::{self, DAY_NS, MINUTE_NS};

/// How strongly a match suggests that two payments are one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Evidence {
    /// Separate payments often agree this much. Half of the rows make a copy.
    Weak,
    /// The time of day or the id agrees, perhaps across namespaces. One row in a hundred makes a copy.
    Likely,
    /// Only the id tells the two apart. One row is enough.
    Strong,
}

/// What must be equal. Every rule but `Spelling` includes the time and the amount.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rule {
    /// The number that the id spells.
    Spelling,
    Accounts,
    /// The accounts, with the booked time cut to a multiple of this many nanoseconds.
    Shortened(u64),
    /// A numeric id, in any namespace.
    IdNumber,
    /// Numeric account names, in any namespace.
    AccountNumbers,
    Payer,
    Payee,
    Time,
}

impl Rule {
    /// Those that can give strong evidence come first, so that a weaker match cannot take their row or transfer.
    pub(super) const ALL: [Self; 9] = [
        Self::Spelling,
        Self::IdNumber,
        Self::Accounts,
        Self::Shortened(MINUTE_NS),
        Self::Shortened(DAY_NS),
        Self::AccountNumbers,
        Self::Time,
        Self::Payer,
        Self::Payee,
    ];

    /// A hash of what must be equal. `None` if the rule does not apply.
    pub(super) fn key(self, row: &Payment) -> Option<u128> {
        let number = |id| numbered(id).map(|(_, number)| u128::from(number));
        let [first, second] = match self {
            Self::Spelling => return row.number.map(u128::from),
            Self::Accounts | Self::Shortened(_) => [row.debit, row.credit],
            Self::IdNumber => [number(row.id)?, 0],
            Self::AccountNumbers => {
                [row.debit, row.credit].map(|id| number(id).unwrap_or(u128::MAX))
            }
            Self::Payer | Self::Payee if !has_seconds(row) => return None,
            Self::Payer => [row.debit, 0],
            Self::Payee => [row.credit, 0],
            Self::Time => [0, 0],
        };
        // Both stored forms of a date get one key.
        let time_ns = time::legacy_ns(row.time_ns).unwrap_or(row.time_ns);
        let parts = [u128::from(time_ns), row.amount, first, second].map(u128::to_le_bytes);
        Some(xxh3_128(parts.as_flattened()))
    }

    /// The key of the rows that may copy a transfer.
    pub(super) fn booked_key(self, booked: &Payment) -> Option<u128> {
        let mut row = *booked;
        if let Self::Shortened(unit_ns) = self {
            row.time_ns -= row.time_ns % unit_ns;
        }
        self.key(&row)
    }

    /// How many transfers with its key a row is compared with.
    pub(super) fn comparisons_max(self) -> usize {
        match self {
            // A whole billing run can share these keys without a match. They never add strong evidence.
            Self::AccountNumbers | Self::Time => 64,
            _ => usize::MAX,
        }
    }

    /// Judges a transfer that has the row's key. `None` means that the rule finds no copy.
    pub(super) fn evidence(self, row: &Payment, booked: &Payment) -> Option<Evidence> {
        match self {
            Self::Spelling => (booked.amount == row.amount
                || time::resembles(row.time_ns, booked.time_ns))
            .then_some(Evidence::Strong),
            Self::Accounts | Self::Shortened(_) => Some(Evidence::Strong),
            Self::Payer | Self::Payee => Some(Evidence::Weak),
            Self::IdNumber | Self::AccountNumbers | Self::Time => {
                let evidence = across_namespaces(row, booked)?;
                if booked.state == State::Existing || evidence == Evidence::Strong {
                    return Some(evidence);
                }
                // Another ledger usually holds another business or currency, with the same prices and billing times.
                has_seconds(row).then_some(Evidence::Weak)
            }
        }
    }
}

/// Billing runs charge many customers at one round time, so only a time with seconds is distinctive.
pub(super) fn has_seconds(row: &Payment) -> bool {
    !row.time_ns.is_multiple_of(MINUTE_NS)
}

fn has_hour(row: &Payment) -> bool {
    !row.time_ns.is_multiple_of(DAY_NS)
}

pub(super) fn share_account(row: &Payment, booked: &Payment) -> bool {
    row.debit == booked.debit || row.credit == booked.credit
}

fn across_namespaces(row: &Payment, booked: &Payment) -> Option<Evidence> {
    let ids = numbered(row.id).zip(numbered(booked.id));
    if share_account(row, booked) || ids.is_some_and(|(ours, theirs)| ours.0 == theirs.0) {
        return None;
    }
    // Plain numbers keep their low 64 bits in every namespace. Other names cannot be compared.
    let same = |ours, theirs| Some(numbered(ours)?.1 == numbered(theirs)?.1);
    let (payer, payee) = (
        same(row.debit, booked.debit),
        same(row.credit, booked.credit),
    );
    if payer == Some(false) || payee == Some(false) {
        return None;
    }
    Some(match same(row.id, booked.id) {
        Some(true) if has_hour(row) || payer.is_some() => Evidence::Strong,
        Some(true) => Evidence::Likely,
        _ if has_hour(row) => Evidence::Likely,
        _ => Evidence::Weak,
    })
}
