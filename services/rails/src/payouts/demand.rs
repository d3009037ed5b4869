//! The payouts that wait for funds, for the treasury.
//!
//! A directory slot has only an id and a due time, and its format is frozen. A waiting payout therefore marks the nanoseconds of
//! its due time. The mark is written atomically with the payout, and only marked payouts have to be read.

use farthing_client::Error;

use super::directory::{DIRECTORY_NAMESPACE, Entry};
use super::funds::Need;
use super::payout::Payout;
use crate::adapter::Now;
use crate::files::store::FileStore;

const MS_NS: u64 = 1_000_000;
/// Any number below a million would do. Another payout that has it by chance costs one read.
const MARK_NS: u64 = 600_031;
/// Records have up to 4 KiB, and a response at most 4 MiB.
const LOOKUP_MAX: usize = 512;

/// A customer's payout that waits for funds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::workflow) struct Demand {
    pub(in crate::workflow) payout: u128,
    pub(in crate::workflow) ledger: u32,
    /// Any one of them would do. The best is first.
    pub(in crate::workflow) needs: Vec<Need>,
    /// It may be extended while money is on its way.
    pub(in crate::workflow) deadline: Now,
}

/// The due time of a waiting payout, within a millisecond of `at`.
pub(crate) fn marked(at: Now) -> Now {
    at - at % MS_NS + MARK_NS
}

/// Lists each waiting payout once, in the order of their ids, until its funds are reserved or it can no longer be sent.
pub(in crate::workflow) async fn waiting(
    store: &dyn FileStore,
    now: Now,
) -> Result<Vec<Demand>, Error> {
    let slots = store.slots(DIRECTORY_NAMESPACE).await?;
    let entries = slots.iter().filter_map(Entry::read);
    let mut ids: Vec<_> = entries
        .filter(|entry| entry.due % MS_NS == MARK_NS)
        .map(|entry| entry.id)
        .collect();
    // The pages are not one view, and a retried payout may have changed its slot.
    ids.sort_unstable();
    ids.dedup();
    let mut demands = Vec::new();
    for ids in ids.chunks(LOOKUP_MAX) {
        for payout in Payout::load_all(store, ids).await? {
            let (payment, deadline) = (&payout.workflow.payment, payout.workflow.deadline());
            if payout.shortage().is_some()
                && !payout.is_move()
                && !payout.is_held()
                && (now < deadline || payment.may_settle_late())
            {
                demands.push(Demand {
                    payout: payout.workflow.id,
                    ledger: payment.ledger,
                    needs: payout.needs(),
                    deadline,
                });
            }
        }
    }
    Ok(demands)
}
