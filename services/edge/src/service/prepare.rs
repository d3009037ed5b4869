//! The two things that a decision asks the ledger for: a larger reservation, and the caps of a payer without an allowance here.

use std::collections::BTreeSet;
use std::sync::{Arc, MutexGuard};
use std::time::{Duration, Instant};

use farthing_client::edge::{AllowanceId, caps_key};
use farthing_ledger::{AccountId, Transfer};

use super::{Shared, turns};
use crate::clock::Now;
use crate::engine::Engine;
use crate::error::Error;
use crate::funds::Spender;
use crate::store::Turnstile;
use crate::top_up::WAIT_NS;

const WAIT: Duration = Duration::from_nanos(WAIT_NS);
/// Other callers can spend a new reservation first.
const ROUNDS_MAX: usize = 8;

/// Lives until the payments are decided, so that no turn shrinks their reservation before. Dropping it locks the engine.
pub(super) struct Preparation<'a> {
    shared: &'a Arc<Shared>,
    waiting: Vec<(AllowanceId, u128)>,
    capped: Option<BTreeSet<AccountId>>,
}

pub(super) struct Ready<'a> {
    pub(super) place: Turnstile<'a>,
    pub(super) engine: MutexGuard<'a, Engine>,
    pub(super) now: Now,
    /// Before the wait for the lock.
    pub(super) asked_at: Instant,
}

impl<'a> Preparation<'a> {
    pub(super) fn new(shared: &'a Arc<Shared>) -> Self {
        Self {
            shared,
            waiting: Vec::new(),
            capped: None,
        }
    }

    /// For a caller that may go to the ledger by itself, so that the caps of other edges do not bind it.
    pub(super) fn without_caps(mut self) -> Self {
        self.capped = Some(BTreeSet::new());
        self
    }

    pub(super) fn is_capped_elsewhere(&self, payment: &Transfer) -> bool {
        self.capped
            .as_ref()
            .is_some_and(|capped| capped.contains(&payment.debit_account_id))
    }

    pub(super) async fn run(
        &mut self,
        transfers: &[Transfer],
        spender: Option<&Spender<'_>>,
    ) -> Result<Ready<'a>, Error> {
        let (shared, until, mut rounds) = (self.shared, Instant::now() + WAIT, 0);
        loop {
            let strangers = {
                let place = shared.writer.place().await?;
                let asked_at = Instant::now();
                let (mut engine, now) = (shared.engine(), shared.clock.now());
                let mut short = engine.shortfalls(transfers, spender, &now);
                short.strangers.retain(|_| self.capped.is_none());
                short
                    .funds
                    .retain(|_| rounds < ROUNDS_MAX && asked_at < until);
                if short.strangers.is_empty() && short.funds.is_empty() {
                    return Ok(Ready {
                        place,
                        engine,
                        now,
                        asked_at,
                    });
                }
                self.wait_for(&mut engine, short.funds);
                short.strangers
            };
            rounds += 1;
            // Tasks of their own, so that a timeout does not interrupt a turn.
            let renewals: Vec<_> = self
                .waiting
                .iter()
                .map(|&(id, _)| {
                    let shared = Arc::clone(shared);
                    tokio::spawn(async move { turns::top_up(&shared, id).await })
                })
                .collect();
            if !strangers.is_empty() {
                self.capped = Some(self.read_caps(&strangers, transfers.len() == 1).await?);
            }
            for renewal in renewals {
                let _ = tokio::time::timeout_at(until.into(), renewal).await;
            }
        }
    }

    /// After a refusal, the top-ups must not keep the payers' funds locked.
    pub(super) fn give_back(&mut self, engine: &mut Engine) {
        for (id, sum) in &self.waiting {
            if let Some(allowance) = engine.get_mut(*id) {
                allowance.top_up.unused = allowance.top_up.unused.saturating_add(*sum);
                allowance.is_asked = true;
            }
        }
        self.wait_for(engine, Vec::new());
    }

    fn wait_for(&mut self, engine: &mut Engine, funds: Vec<(AllowanceId, u128)>) {
        for (id, sum) in std::mem::replace(&mut self.waiting, funds) {
            if let Some(allowance) = engine.get_mut(id) {
                allowance.top_up.waiting = allowance.top_up.waiting.saturating_sub(sum);
            }
        }
        for (id, sum) in &self.waiting {
            if let Some(allowance) = engine.get_mut(*id) {
                allowance.top_up.waiting = allowance.top_up.waiting.saturating_add(*sum);
            }
        }
    }

    /// Without the ledger, a single payment fails, and its SDK reads the caps itself. A batch must still get its other decisions.
    async fn read_caps(
        &self,
        payers: &[AccountId],
        is_single: bool,
    ) -> Result<BTreeSet<AccountId>, Error> {
        let keys: Vec<_> = payers.iter().copied().filter_map(caps_key).collect();
        match self
            .shared
            .client
            .with_deadline(WAIT)
            .lookup_records(&keys)
            .await
        {
            Ok(found) => Ok(payers
                .iter()
                .zip(found)
                .filter(|(_, list)| list.as_ref().is_some_and(|list| !list.value.is_empty()))
                .map(|(payer, _)| *payer)
                .collect()),
            Err(_) if is_single => Err(Error::Busy(
                "the payer has no allowance here, and this edge cannot read its caps from the ledger",
            )),
            Err(_) => Ok(payers.iter().copied().collect()),
        }
    }
}

impl Drop for Preparation<'_> {
    fn drop(&mut self) {
        if !self.waiting.is_empty() {
            self.wait_for(&mut self.shared.engine(), Vec::new());
        }
    }
}
