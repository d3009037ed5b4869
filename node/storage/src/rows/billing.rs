//! The indexes behind billing queries. All are derived from other rows, and none is part of the digest.

use farthing_ledger::billing::{BillingEvent, Setup, TransactionDetails};
use farthing_ledger::{AccountId, Event, NS_PER_S, Pending, Record, TransferId, edge, packed};
use farthing_proto::services::second_id;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::current::TAG_OPEN_HOLD;
use super::details::Details;
use super::put;

/// What a billing event can be found by.
#[derive(Clone, Copy)]
pub(crate) enum Term<'a> {
    AccountPair(&'a str, &'a str),
    TransactionPair(&'a str, &'a str),
    RefundOf(u128),
    /// The principal and key of an edge payment. Its id also depends on the payer, which a lookup does not know.
    EdgeKey(&'a str, &'a str),
    /// See [`late_day`].
    UsedOn(u64),
}

pub const DAY_NS: u64 = 86_400 * NS_PER_S;
/// Usage that is booked sooner needs no index, because a report scans this far beyond its period.
pub const LATE_AFTER_NS: u64 = 60 * NS_PER_S;

/// The day of use, since 1970 in UTC, of a transaction that was booked late at `timestamp` (ns).
pub(crate) fn late_day(details: &TransactionDetails<'_>, timestamp: u64) -> Option<u64> {
    let used_at = details.usage.used_at;
    (used_at != 0 && timestamp.saturating_sub(used_at) >= LATE_AFTER_NS).then_some(used_at / DAY_NS)
}

impl Term<'_> {
    /// Never zero. Terms may collide, so readers compare the events they find.
    pub(crate) fn hash(self) -> u128 {
        let pair = |seed, key: &str, value: &str| {
            xxh3_64_with_seed(value.as_bytes(), xxh3_64_with_seed(key.as_bytes(), seed))
        };
        let hash = match self {
            Self::AccountPair(key, value) => pair(1, key, value),
            Self::TransactionPair(key, value) => pair(2, key, value),
            Self::EdgeKey(principal, key) => pair(4, principal, key),
            Self::RefundOf(id) => xxh3_64_with_seed(&id.to_le_bytes(), 3),
            Self::UsedOn(day) => xxh3_64_with_seed(&day.to_le_bytes(), 5),
        };
        hash.max(1).into()
    }
}

/// The distinct hashes of an event's terms.
pub(crate) fn terms(event: &Event) -> Vec<u128> {
    match BillingEvent::of(event) {
        Some(BillingEvent::Account(_, details)) => distinct(
            details
                .notes
                .metadata
                .iter()
                .map(|(key, value)| Term::AccountPair(key, value)),
        ),
        Some(BillingEvent::Transaction(id, details)) => {
            transaction_terms(id, &details, event.timestamp)
        }
        _ => Vec::new(),
    }
}

/// Those that pruning deletes. The key of an edge payment stays, so that a lookup can tell that it was used.
pub(crate) fn pruned_terms(event: &Event) -> Vec<u128> {
    let Some(BillingEvent::Transaction(id, details)) = BillingEvent::of(event) else {
        return Vec::new();
    };
    transaction_terms(
        id,
        &TransactionDetails { key: "", ..details },
        event.timestamp,
    )
}

/// [`terms`] for an event in a block.
pub(crate) fn terms_in_block(details: Details<'_>) -> Vec<u128> {
    let id = TransferId(super::transfers::packed_id(details.leg));
    let timestamp = super::transfers::packed_time(details.leg).wrapping_sub(1);
    TransactionDetails::from_bytes(details.value).map_or_else(Vec::new, |details| {
        transaction_terms(id, &details, timestamp)
    })
}

/// Whether these are the details of a keyed edge payment with this id, and not of a transaction or a suspense hold.
pub(crate) fn is_edge_payment(id: TransferId, details: &TransactionDetails<'_>) -> bool {
    let receipt = TransferId(details.fingerprint);
    edge::is_keyed(receipt.0)
        && !details.key.is_empty()
        && (id == receipt || id == second_id(receipt))
}

fn transaction_terms(
    id: TransferId,
    details: &TransactionDetails<'_>,
    timestamp: u64,
) -> Vec<u128> {
    let key = is_edge_payment(id, details).then_some(Term::EdgeKey(details.principal, details.key));
    let pairs = details
        .notes
        .metadata
        .iter()
        .map(|(key, value)| Term::TransactionPair(key, value));
    distinct(
        pairs
            .chain(key)
            .chain(late_day(details, timestamp).map(Term::UsedOn))
            .chain(
                details
                    .refunds
                    .iter()
                    .flatten()
                    .map(|id| Term::RefundOf(*id)),
            ),
    )
}

fn distinct<'a>(terms: impl Iterator<Item = Term<'a>>) -> Vec<u128> {
    let mut hashes: Vec<u128> = terms.map(Term::hash).collect();
    hashes.sort_unstable();
    hashes.dedup();
    hashes
}

/// The `pending_id` of a packed transfer row.
pub(crate) fn resolved_hold(row: &[u8]) -> u128 {
    let word = |index| u128::from(packed::word(row, index).unwrap_or_default());
    word(9) << 64 | word(8)
}

/// Decodes the stored setup record.
pub(crate) fn read_setup(row: &[u8]) -> Option<Setup> {
    Setup::from_bytes(&Record::from_bytes(row)?.value)
}

pub(crate) fn open_hold_key(account: AccountId, sequence: u64) -> [u8; 25] {
    let mut key = [TAG_OPEN_HOLD; 25];
    put(&mut key, 1, account.0.to_be_bytes());
    put(&mut key, 17, sequence.to_be_bytes());
    key
}

/// The keys of an open hold, one for each of its accounts.
pub(crate) fn open_hold_keys(hold: &Pending) -> [[u8; 25]; 2] {
    [
        hold.transfer.debit_account_id,
        hold.transfer.credit_account_id,
    ]
    .map(|id| open_hold_key(id, hold.sequence))
}
