//! Metered calls: holds in memory, their settlements, and the calls and declines that the ledger only has to know of.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use farthing_ledger::billing::EdgeTransaction;
use farthing_ledger::{Transfer, TransferId};
use farthing_risk::Context;

use super::Engine;
use crate::accepted::Accepted;
use crate::answer::{Answer, Refusal};
use crate::call::{Call, Cost, Void};
use crate::clock::Now;
use crate::funds::Spender;
use crate::note::Note;

/// Further declines and voids stay unknown to the ledger.
const ENDINGS_BYTES_MAX: usize = 64 << 20;

#[derive(Default)]
pub(super) struct Calls {
    /// An expired one stays until the ledger has it.
    by_id: HashMap<TransferId, Call>,
    expiries: BTreeSet<(u64, TransferId)>,
    pub(super) bytes: usize,
    unwritten: Vec<TransferId>,
    /// The writes of holds that have begun, and the last that has ended.
    flushes: u64,
    flushed: u64,
    endings: BTreeMap<TransferId, Vec<u8>>,
    endings_bytes: usize,
}

impl Calls {
    pub(super) fn len(&self) -> usize {
        self.by_id.len()
    }

    fn insert(&mut self, call: Call) {
        self.bytes += call.encoded().len();
        self.expiries.insert((call.expires_at(), call.transfer.id));
        self.by_id.insert(call.transfer.id, call);
    }

    fn add_ending(&mut self, id: TransferId, ending: Vec<u8>) {
        self.remove_ending(id);
        self.endings_bytes += ending.len();
        self.endings.insert(id, ending);
    }

    fn remove_ending(&mut self, id: TransferId) {
        self.endings_bytes -= self.endings.remove(&id).map_or(0, |it| it.len());
    }

    /// Returns whether it was there.
    fn remove(&mut self, id: TransferId) -> bool {
        self.remove_ending(id);
        let removed = self.by_id.remove(&id).inspect(|call| {
            self.bytes -= call.encoded().len();
            self.expiries.remove(&(call.expires_at(), id));
        });
        removed.is_some()
    }
}

/// An accepted cost. All of it must be on disk before the caller hears of it.
pub struct Settlement {
    /// Its amount is the part of the cost that the reservation covers.
    pub accepted: Accepted,
    /// The transaction to book.
    pub details: Vec<u8>,
    pub(crate) note: Option<Note>,
}

impl Engine {
    /// The hold with this id, and whether it is still open.
    #[must_use]
    pub fn call(&self, id: TransferId) -> Option<(&Call, bool)> {
        let call = self.calls.by_id.get(&id)?;
        Some((call, !self.calls.endings.contains_key(&id)))
    }

    /// Places a hold whose key is unused, and returns whether [`Engine::take_unwritten`] must be on disk before the response.
    ///
    /// # Errors
    /// Why not. Most refusals leave the hold to the ledger.
    pub fn hold(
        &mut self,
        call: &mut Call,
        spender: &Spender<'_>,
        now: &Now,
    ) -> Result<bool, Refusal> {
        let transfer = call.transfer;
        let chosen = self.choose(&transfer, Some(spender), now).and_then(|id| {
            // Its reservation must outlast it.
            let grace_s = self.get(id).map_or(0, |it| it.saved.terms.grace_s);
            let fits = (1..=grace_s / 2).contains(&call.timeout_s);
            fits.then_some(id).ok_or(Refusal::NoAllowance)
        });
        let cost_id = || call.hold().other_id;
        call.allowance = match chosen {
            Ok(id) => id,
            Err(why) => {
                return Err(
                    match self.refer(&transfer, Some(cost_id()), Context::default(), why, now) {
                        Answer::Refused { why, .. } => why,
                        Answer::Accepted { .. } => why,
                    },
                );
            }
        };
        if let Some(why) = self
            .risk
            .as_ref()
            .and_then(|it| it.ask_hold(&transfer, now))
        {
            return Err(why);
        }
        let calls = &mut self.calls;
        let allowance = self.allowances.get_mut(call.allowance);
        let is_safe = allowance.is_some_and(|it| it.hold(call, calls.flushes + 1, calls.flushed));
        self.allowances.hurry(call.allowance);
        calls.unwritten.push(transfer.id);
        calls.insert(call.clone());
        Ok(!is_safe)
    }

    /// Ends a hold that this edge has, or that a crash has lost, and returns what it covers.
    fn end_call(&mut self, call: &Call) -> Option<u128> {
        let allowance = self.allowances.get_mut(call.allowance)?;
        Some(match self.calls.remove(call.transfer.id) {
            true => allowance.end_hold(call.transfer.id),
            false => allowance.find_lost(call.transfer.amount),
        })
    }

    /// Accepts the cost of a call that has not ended here. `None` if its allowance is over: the ledger then gets its hold.
    pub fn settle_call(&mut self, call: &Call, cost: Cost<'_>, now: &Now) -> Option<Settlement> {
        let payment = |amount| Transfer {
            amount,
            ..call.transfer
        };
        let Some(allowance) = self.get(call.allowance) else {
            if self.call(call.transfer.id).is_none() {
                self.calls.insert(call.clone());
            }
            self.calls.add_ending(call.transfer.id, call.unpaid(None));
            return None;
        };
        let room = allowance.room_for(&payment(0), now);
        let covered = (self.end_call(call)? + room.unwrap_or(0)).min(cost.amount);
        let (transfer, details) = (payment(covered), call.paid(cost, covered));
        let sequence = self.sequence + 1;
        let note = (self.risk.as_ref()).and_then(|risk| risk.note(sequence, Context::default()));
        let accepted = Accepted {
            sequence,
            allowance: call.allowance,
            transfer,
            decided_at: now.unix_ns,
            used_at: Some(call.held_at),
            verdict: (self.risk.as_mut())
                .map(|risk| risk.ask_cost(&transfer, call.transfer.amount, sequence, note, now)),
            paid_as: None,
        };
        self.accept(accepted, note, now);
        self.describe(&accepted, details.clone());
        Some(Settlement {
            accepted,
            details,
            note,
        })
    }

    /// Voids a call that has not ended here. Returns the ending to write.
    pub fn void_call(&mut self, call: &Call, void: Void) -> Option<Vec<u8>> {
        self.end_call(call);
        if let Some(allowance) = self.get_mut(call.allowance) {
            allowance.earn(-1);
        }
        self.calls.remove(call.transfer.id);
        self.add_ending(call.unpaid(Some(void)))
    }

    /// Queues an encoded transaction that moves no money, and returns it if there was room.
    pub fn add_ending(&mut self, ending: Vec<u8>) -> Option<Vec<u8>> {
        let id = TransferId(EdgeTransaction::from_bytes(&ending)?.transaction.id);
        (self.calls.endings_bytes < ENDINGS_BYTES_MAX).then(|| {
            self.calls.add_ending(id, ending.clone());
            ending
        })
    }

    /// Frees the funds of the holds that have expired. Each becomes an expired hold in the ledger.
    pub fn expire(&mut self, now: &Now) {
        while let Some((_, id)) = self
            .calls
            .expiries
            .first()
            .copied()
            .filter(|it| it.0 <= now.unix_ns)
        {
            self.calls.expiries.pop_first();
            let call = &self.calls.by_id[&id];
            if let Some(allowance) = self.allowances.get_mut(call.allowance) {
                allowance.end_hold(id);
                allowance.earn(-1);
            }
            self.calls.add_ending(id, call.unpaid(None));
        }
    }

    /// The encoded transactions that [`Engine::add_ending`] and [`Engine::expire`] have queued.
    pub fn endings(&self) -> impl Iterator<Item = &[u8]> {
        self.calls.endings.values().map(Vec::as_slice)
    }

    /// The ledger has an ending. `None` if the call has ended otherwise since, and else whether it was an expired hold.
    pub fn ending_was_sent(&mut self, id: TransferId, ending: &[u8]) -> Option<bool> {
        (self.calls.endings.get(&id)? == ending).then(|| self.calls.remove(id))
    }

    /// The holds to write, and the number to pass to [`Engine::were_written`] afterwards.
    pub fn take_unwritten(&mut self) -> (Vec<Call>, u64) {
        let calls = &mut self.calls;
        calls.flushes += 1;
        let unwritten = calls.unwritten.drain(..);
        let open = unwritten.filter_map(|id| calls.by_id.get(&id).cloned());
        (open.collect(), calls.flushes)
    }

    /// They are on disk.
    pub fn were_written(&mut self, flush: u64) {
        self.calls.flushed = self.calls.flushed.max(flush);
    }

    /// After a restart, and after the allowances: a hold from the disk.
    pub fn restore_call(&mut self, call: Call) {
        if let Some(allowance) = self.allowances.get_mut(call.allowance) {
            allowance.hold(&call, 0, 0);
        }
        self.calls.insert(call);
    }

    /// Makes every hold from now on wait for the disk. Returns the allowances to write after [`Engine::take_unwritten`].
    pub(crate) fn end_slack(&mut self) -> Vec<farthing_client::edge::AllowanceId> {
        let all = self.allowances.iter_mut().flat_map(|(_, all)| all);
        let ended = all
            .filter(|it| it.saved.slack.timeout_s > 0)
            .map(|allowance| {
                (allowance.saved.slack, allowance.holds.slack) = Default::default();
                allowance.id
            });
        ended.collect()
    }
}
