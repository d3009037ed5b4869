//! Checks that a refund subtracts no more of a quantity than its payments have left.
//!
//! The ledger stores no such total. A node therefore keeps the totals of payments with many refunds, and reads only their new refunds.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use farthing_ledger::billing::Transaction;
use farthing_ledger::{Order, TransferFilter, TransferId};
use farthing_proto::error::{Reason, Refused};
use tokio::sync::{Mutex, OwnedMutexGuard};
use xxhash_rust::xxh3::{Xxh3, xxh3_64};

use super::input::invalid;
use super::originals::Original;
use super::{Call, Failure, Views};
use crate::storage::query::{Mark, Paging};

/// Payments whose totals are kept.
const PAYMENTS_MAX: usize = 4_096;
/// So few refunds are read on the thread that serves clients, and their totals are not kept.
const FEW_REFUNDS: usize = 8;
const PAGE_REFUNDS: usize = 1_024;
/// Distinct sets of originals that one payment's totals tell apart.
const SETS_MAX: usize = 16;
/// Payments share this many locks.
const LOCKS: usize = 1_024;

pub(crate) struct RefundedQuantities {
    /// Of recently refunded payments.
    totals: quick_cache::sync::Cache<TransferId, Totals>,
    locks: Vec<Arc<Mutex<()>>>,
}

impl Default for RefundedQuantities {
    fn default() -> Self {
        Self {
            totals: quick_cache::sync::Cache::new(PAYMENTS_MAX),
            locks: (0..LOCKS).map(|_| Arc::default()).collect(),
        }
    }
}

/// The locks of the payments whose quantities a request refunds. It takes them before the read that counts, and keeps them until it
/// is applied, so that each such request sees the ones before it.
#[derive(Default)]
pub(super) struct Locked {
    numbers: BTreeSet<usize>,
    guards: Option<Arc<Vec<OwnedMutexGuard<()>>>>,
}

fn lock_numbers(refunding: &Refunding) -> impl Iterator<Item = usize> {
    let ids = refunding.keys();
    ids.map(|id| xxh3_64(&id.0.to_le_bytes()) as usize % LOCKS)
}

impl Locked {
    pub(super) fn covers(&self, refunding: &Refunding) -> bool {
        lock_numbers(refunding).all(|number| self.numbers.contains(&number))
    }

    /// Takes all its locks again in their order, so that two requests cannot wait for each other.
    pub(super) async fn extend(
        &mut self,
        call: &Call,
        refunding: &Refunding,
    ) -> Result<(), Refused> {
        self.numbers.extend(lock_numbers(refunding));
        self.guards = None;
        let mut guards = Vec::new();
        for number in &self.numbers {
            let lock = Arc::clone(&call.context.refunded_quantities().locks[*number]);
            let guard = tokio::time::timeout_at(call.until.into(), lock.lock_owned()).await;
            guards
                .push(guard.map_err(|_| retry("other refunds of the payment are waiting; retry"))?);
        }
        self.guards = Some(Arc::new(guards));
        Ok(())
    }

    pub(super) fn locks(&self) -> Option<Arc<dyn Send + Sync>> {
        self.guards.clone().map(|guards| guards as _)
    }
}

fn retry(why: &str) -> Refused {
    Refused::new(Reason::Overloaded, why).with_retry_after(Duration::from_millis(50))
}

/// What the refunds of one payment have subtracted from its quantities.
#[derive(Clone, Default)]
struct Totals {
    /// By a hash of the refund's originals, and then by name. A refund of several payments is in the totals of each under the same
    /// hash, and so counts once in a request that names them all.
    by_originals: BTreeMap<u128, BTreeMap<String, u128>>,
    /// The totals have the refunds up to this sequence.
    after: Option<Mark>,
    last_transaction: u128,
    refund_count: usize,
}

/// The quantities of refunds that are not booked yet, by payment and then by the refund's id.
pub(super) type Refunding = BTreeMap<TransferId, BTreeMap<u128, Vec<(String, u64)>>>;

/// Counts the earlier refunds of the same request as booked.
pub(super) fn check(
    views: &mut Views<'_>,
    refund: &Transaction<'_>,
    payments: &[Original],
) -> Result<(), Failure> {
    let usage = &refund.usage;
    let ids = payments.iter().map(|payment| payment.row.transfer.id);
    let earlier = ids.clone().filter_map(|id| views.refunding.get(&id));
    let earlier = BTreeMap::from_iter(earlier.flatten().filter(|(id, _)| **id != refund.id));
    let (mut paid, mut transactions) = (BTreeMap::<&str, u128>::new(), BTreeSet::new());
    let mut refunded = BTreeMap::<u128, BTreeMap<String, u128>>::new();
    for payment in payments {
        let quantities = payment.details().usage.quantities;
        if quantities.is_empty() {
            continue;
        }
        for (originals, sums) in totals(views, payment)?.by_originals {
            refunded.entry(originals).or_default().extend(sums);
        }
        if transactions.insert(payment.transaction_id()) {
            for (name, value) in quantities {
                *paid.entry(name).or_default() += u128::from(value);
            }
        }
    }
    for (name, value) in &usage.quantities {
        let booked: u128 = refunded.values().filter_map(|sums| sums.get(*name)).sum();
        let pending = earlier
            .values()
            .copied()
            .flatten()
            .filter(|it| it.0 == *name);
        let refunded = booked + pending.map(|it| u128::from(it.1)).sum::<u128>();
        let left = paid
            .get(name)
            .map_or(0, |paid| paid.saturating_sub(refunded));
        if u128::from(*value) > left {
            let why = format!("the payment has only {left} of {name} left to refund");
            return Err(invalid("quantities", why));
        }
    }
    // A repeat is in the totals already.
    if views.reader.find_ids(&[TransferId(refund.id)])? == [None] {
        let quantities = usage.quantities.iter();
        let quantities = Vec::from_iter(quantities.map(|(name, it)| ((*name).to_owned(), *it)));
        for id in ids {
            let refunds = views.refunding.entry(id).or_default();
            refunds
                .entry(refund.id)
                .or_insert_with(|| quantities.clone());
        }
    }
    Ok(())
}

/// A search that times out keeps its progress, so that a retry continues it.
fn totals(views: &Views<'_>, payment: &Original) -> Result<Totals, Failure> {
    let (kept, id) = (
        &views.call.context.refunded_quantities().totals,
        payment.row.transfer.id,
    );
    let mut totals = kept.get(&id).unwrap_or_default();
    let mut is_complete = totals.read(views, payment, FEW_REFUNDS)?;
    while !is_complete && Instant::now() < views.call.until {
        is_complete = tokio::task::block_in_place(|| totals.read(views, payment, PAGE_REFUNDS))?;
    }
    if totals.refund_count >= FEW_REFUNDS {
        kept.insert(id, totals.clone());
    }
    if !is_complete {
        return Err(
            retry("this node is still reading the payment's earlier refunds; retry").into(),
        );
    }
    Ok(totals)
}

impl Totals {
    /// Adds up to `limit` further refunds. Returns whether those were the last.
    fn read(
        &mut self,
        views: &Views<'_>,
        payment: &Original,
        limit: usize,
    ) -> Result<bool, Failure> {
        let paging = Paging {
            order: Order::Forward,
            after: self.after,
            limit,
            until: views.call.until,
        };
        let page = views.reader.search_transfers(
            &TransferFilter::default(),
            &BTreeMap::new(),
            Some(payment.row.transfer.id.0),
            &[],
            &paging,
            |_| true,
        )?;
        for row in page.rows {
            self.after = Some(Mark::at(row.sequence));
            self.add(payment, &Original::of(views, row)?);
        }
        self.after = page.next.or(self.after);
        Ok(page.next.is_none())
    }

    fn add(&mut self, payment: &Original, refund: &Original) {
        self.refund_count += 1;
        let transaction = refund.transaction_id();
        if std::mem::replace(&mut self.last_transaction, transaction) == transaction {
            return;
        }
        let (details, own) = (refund.details(), payment.details().usage.quantities);
        let mut hash = Xxh3::new();
        for original in BTreeSet::from_iter(details.refunds.iter().flatten()) {
            hash.update(&original.to_le_bytes());
        }
        let mut originals = hash.digest128();
        // Further sets count for this payment alone. A request for several payments may then count them twice, and never less.
        if self.by_originals.len() >= SETS_MAX && !self.by_originals.contains_key(&originals) {
            originals = payment.row.transfer.id.0;
        }
        for (name, value) in details.usage.quantities {
            if own.iter().any(|(own, _)| *own == name) {
                let sums = self.by_originals.entry(originals).or_default();
                *sums.entry(name.to_owned()).or_default() += u128::from(value);
            }
        }
    }
}
