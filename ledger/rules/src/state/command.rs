//! What all items have in common: the checks before the command itself, one shape of answer.

use farthing_ledger::{ItemResult, TIMESTAMP_MAX};

use super::custody::Step;
use super::edge::Settlement;
use super::wallet::holds::Carry;
use super::{Broken, Overlay, View};

/// The same number in every kind of status that can be part of a chain.
pub(super) const LINKED_EVENT_FAILED: u32 = 1;
/// The same number in every kind of status that can be part of a chain.
pub(super) const LINKED_EVENT_CHAIN_OPEN: u32 = 2;

/// What an item knows of its request and its chain. A transfer derives its policy from this.
#[derive(Default)]
pub(super) struct Scope<'a> {
    pub(super) principal: &'a str,
    /// The imported mode of the request.
    pub(super) is_imported: bool,
    /// Set once the chain has changed a payout's record.
    pub(super) step: Option<Step>,
    /// Set once the chain has written a rail's cash book.
    pub(super) writes_cash_book: bool,
    /// The account of the chain's [`farthing_ledger::custody::limit_exemption`].
    pub(super) exempt: Option<farthing_ledger::AccountId>,
    /// The rest of the last wallet hold that the chain has voided.
    pub(super) carry: Option<Box<Carry>>,
    /// Set once the request has had an edge's directive.
    pub(super) settlement: Option<Box<Settlement>>,
}

/// An item that can be part of a chain.
pub(super) trait Command {
    /// True when it stands or falls with the next item.
    fn linked(&self) -> bool;

    /// The imported flag; `None` for kinds that have none and take no part in the imported mode.
    fn imported(&self) -> Option<bool>;

    /// Refuses or applies the item. `now` (ns) is its own tick of the clock.
    fn execute<V: View>(
        &self,
        overlay: &mut Overlay<'_, V>,
        scope: &mut Scope<'_>,
        now: u64,
    ) -> Result<ItemResult, Broken>;
}

/// The statuses of one kind for what is wrong with the imported flag or the timestamp.
pub(super) struct TimeStatuses<S> {
    pub(super) expected: S,
    pub(super) not_expected: S,
    pub(super) must_be_zero: S,
    pub(super) out_of_range: S,
    pub(super) must_not_advance: S,
}

/// The timestamp an item gets: the clock's, or its own past one if it is imported.
#[inline]
pub(super) fn item_timestamp<S>(
    imported: bool,
    mode: bool,
    timestamp: u64,
    now: u64,
    statuses: TimeStatuses<S>,
) -> Result<u64, S> {
    if imported != mode {
        return Err(if imported {
            statuses.not_expected
        } else {
            statuses.expected
        });
    }
    if !imported {
        return if timestamp == 0 {
            Ok(now)
        } else {
            Err(statuses.must_be_zero)
        };
    }
    if timestamp == 0 || timestamp > TIMESTAMP_MAX {
        return Err(statuses.out_of_range);
    }
    if timestamp >= now {
        return Err(statuses.must_not_advance);
    }
    Ok(timestamp)
}
