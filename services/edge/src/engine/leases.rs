//! An allowance for a prefix gives a *lease*, an allowance of its own, to each wallet that is busy.
//!
//! The ledger books a leased call without its hold, and each turn adds a void and a hold. A lease therefore ends as soon as its turns
//! would cost more than its calls have saved.

use std::collections::{BTreeMap, HashMap};

use farthing_client::edge::{AllowanceId, Terms};
use farthing_ledger::Transfer;

use super::{Engine, Found};
use crate::allowance::Allowance;
use crate::allowances::Place;
use crate::clock::{NS_PER_S, Now};

const PREFIXES_MAX: usize = 64;
/// A wallet is busy with this many holds in one window.
const BUSY_CALLS: u32 = 10;
const WINDOW_NS: u64 = 10 * NS_PER_S;
/// How long a wallet gets no lease after one that has not paid for its turns.
const REST_NS: u64 = 600 * NS_PER_S;
/// Of the wallets that are counted, and of those that rest.
const WALLETS_MAX: usize = 1_000_000;

/// In holds. A turn costs more than its two transfers.
const TURN_COST: i64 = 3;
/// What a lease starts with, and the most that it saves up.
const ADVANCE: i64 = 4 * TURN_COST;
/// A lease waits for this many payments, for up to this many times the usual wait.
pub(crate) const TURN_PAYMENTS: u32 = 8;

#[derive(Default)]
pub(super) struct Leases {
    prefixes: BTreeMap<AllowanceId, Terms>,
    calls: HashMap<Place, u32>,
    counted_since_ns: u64,
    /// Until when.
    resting: HashMap<Place, u64>,
}

/// What a lease has saved the ledger, in holds.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Savings {
    recent: i64,
    total: i64,
}

impl Default for Savings {
    fn default() -> Self {
        Self {
            recent: ADVANCE,
            total: 0,
        }
    }
}

impl Allowance {
    pub(crate) fn is_lease(&self) -> bool {
        !self.saved.terms.prefix.is_empty()
    }

    /// A hold counts as saved, until it ends without a cost.
    pub(crate) fn earn(&mut self, holds: i64) {
        self.savings.recent = ADVANCE.min(self.savings.recent + holds);
        self.savings.total += holds;
    }

    /// Counts a turn that is about to be planned.
    pub(crate) fn pay_for_turn(&mut self) {
        self.earn(-TURN_COST);
        self.saved.is_closing |= self.is_lease() && self.savings.recent < 0;
    }
}

impl Engine {
    /// Adds or changes the allowance for a prefix.
    ///
    /// # Errors
    /// When there are too many.
    pub fn allow_prefix(&mut self, terms: Terms) -> Result<AllowanceId, &'static str> {
        let (id, prefixes) = (terms.id(&self.settings.edge), &mut self.leases.prefixes);
        if prefixes.len() >= PREFIXES_MAX && !prefixes.contains_key(&id) {
            return Err("an edge has at most 64 allowances for prefixes");
        }
        for lease in self.allowances.iter_mut().flat_map(|(_, all)| all) {
            let own = &mut lease.saved.terms;
            if (&own.prefix, own.ledger, &own.name) == (&terms.prefix, terms.ledger, &terms.name) {
                *own = Terms {
                    account: own.account,
                    ..terms.clone()
                };
            }
        }
        self.leases.resting.clear();
        prefixes.insert(id, terms);
        Ok(id)
    }

    pub(crate) fn prefixes(&self) -> impl Iterator<Item = &Terms> {
        self.leases.prefixes.values()
    }

    /// Ends the allowances for this prefix, or for all, and returns them. Their leases remain.
    pub(crate) fn end_prefixes(&mut self, prefix: Option<&str>) -> Vec<AllowanceId> {
        let ends = |_: &_, terms: &mut Terms| prefix.is_none_or(|prefix| prefix == terms.prefix);
        let ended = self.leases.prefixes.extract_if(.., ends);
        ended.map(|(id, _)| id).collect()
    }

    /// Counts a hold of a wallet, and leases the wallet if it has become busy.
    pub fn count_call(&mut self, hold: &Transfer, payer_name: &str, now: &Now) {
        let (place, leases) = ((hold.debit_account_id.0, hold.ledger), &mut self.leases);
        let covers = |it: &&Terms| it.ledger == hold.ledger && payer_name.starts_with(&it.prefix);
        let covering = leases.prefixes.values().filter(covers);
        let Some(terms) = covering.max_by_key(|terms| terms.prefix.len()) else {
            return;
        };
        let now_ns = now.moment.ns;
        if now_ns.saturating_sub(leases.counted_since_ns) > WINDOW_NS
            || leases.calls.len() >= WALLETS_MAX
        {
            (leases.calls, leases.counted_since_ns) = (HashMap::new(), now_ns);
            leases.resting.retain(|_, until| now_ns < *until);
        }
        if self.allowances.of(place).is_some() || leases.resting.contains_key(&place) {
            return;
        }
        let calls = leases.calls.entry(place).or_default();
        *calls += 1;
        if *calls >= BUSY_CALLS {
            leases.calls.remove(&place);
            let terms = Terms {
                account: place.0,
                ..terms.clone()
            };
            let found = Found {
                versions: Vec::new(),
                is_limited: true,
            };
            // At the limit of allowances, the wallet's calls keep going to the ledger.
            if let Ok((id, _)) = self.allow(terms, found, now)
                && let Some(lease) = self.get_mut(id)
            {
                lease.was_short(
                    hold.amount
                        .saturating_mul(BUSY_CALLS.into())
                        .min(lease.saved.terms.amount_max),
                    now,
                );
            }
        }
    }

    /// Call it before an allowance is forgotten.
    pub(super) fn end_lease(&mut self, id: AllowanceId) {
        let lease = self.allowances.get(id);
        if let Some(lease) = lease.filter(|it| it.is_lease() && it.savings.total < 0)
            && self.leases.resting.len() < WALLETS_MAX
        {
            let place = (lease.saved.terms.account, lease.saved.terms.ledger);
            let until = self.leases.counted_since_ns + REST_NS;
            self.leases.resting.insert(place, until);
        }
    }
}
