//! What the core asks of a state, and nothing more.

use farthing_ledger::Clock;
use farthing_ledger::{
    Account, AccountId, Ledger, NamespaceTotals, Pending, Record, RecordKey, Transfer, TransferId,
};

/// What is known of a transfer id.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[allow(clippy::large_enum_variant)] // returned by value from lookups that mostly find nothing; a box would allocate
pub enum Seen {
    /// It was refused for a passing reason and can never be used.
    Refused,
    /// It was applied.
    Applied {
        /// As stored.
        transfer: Transfer,
        /// Its place in the dense sequence of changes.
        sequence: u64,
    },
}

/// The state before an entry. [`super::Keys`] says which of its answers can be gathered beforehand.
///
/// All answers must belong to one state: the one after the entry before this one.
pub trait View {
    /// Clock and counters.
    fn clock(&self) -> Clock;
    /// The account of an id.
    fn account(&self, id: AccountId) -> Option<Account>;

    /// These accounts may be asked for in a moment: a view may bring them into the processor's cache. Only a hint.
    fn warm_accounts(&self, _ids: &[AccountId]) {}
    /// What is known of a transfer id.
    fn transfer(&self, id: TransferId) -> Option<Seen>;
    /// Whether the transfer with this id is archived. [`View::transfer`] must then report the id as used, in any way.
    fn is_archived(&self, _id: TransferId) -> bool {
        false
    }

    /// The row of a pending transfer, whatever its status.
    fn pending(&self, id: TransferId) -> Option<Pending>;
    /// The row of a ledger number, registered or not.
    fn ledger(&self, ledger: u32) -> Option<Ledger>;
    /// The row of a record, deleted or not.
    fn record(&self, key: &RecordKey) -> Option<Record>;
    /// The totals of a namespace.
    fn namespace(&self, namespace: u32) -> Option<NamespaceTotals>;
    /// The value of a setting that was changed at least once.
    fn setting(&self, setting: u32) -> Option<u64>;
    /// The first `limit` pending transfers that expire at `now` (ns) or before, by (expires_at, timestamp).
    fn due(&self, now: u64, limit: usize) -> Vec<Pending>;
    /// True when an account has this timestamp. Asked for imported transfers only.
    fn account_at(&self, timestamp: u64) -> bool;
    /// True when a transfer has this timestamp, or an archived one may have it. Asked for imported accounts only.
    fn transfer_at(&self, timestamp: u64) -> bool;
}
