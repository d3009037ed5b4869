//! Decides about payments out of what is reserved here. It does no I/O, knows no clock and draws no numbers: whoever has it keeps
//! on disk what it says, before anybody is told, and talks to the ledger.

mod calls;
mod leases;
mod listing;
mod restore;
mod shortfalls;
mod terms;

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::hash::{BuildHasher as _, RandomState};
use std::time::Duration;

use farthing_ledger::{AccountId, Transfer, TransferFlags, TransferId};
use farthing_risk::Context;

pub use self::calls::Settlement;
pub(crate) use self::leases::{Savings, TURN_PAYMENTS};
pub use self::terms::Selected;
use crate::accepted::Accepted;
use crate::allowance::Allowance;
use crate::allowances::Allowances;
use crate::answer::{Answer, Refusal};
use crate::clock::{NS_PER_S, Now};
use crate::finish::Astray;
use crate::funds::{Spender, Wallet};
use crate::lesson::Taught;
use crate::note::Note;
use crate::refusals::Refusals;
use crate::risk::Risk;
use crate::turn::{Items, Outcome};
use crate::unpaid::UnpaidList;
use farthing_client::edge::{AllowanceId, Lesson, LessonRow};

/// Sizes of an engine, and what it is called.
#[derive(Debug, Clone)]
pub struct Settings {
    /// The edge's name.
    pub edge: String,
    /// Code of the transfers that reserve funds.
    pub code: u16,
    /// Accepted payments wait about so long before a turn, as long as the ledger answers; up to five times that when there are many.
    pub settle_every: Duration,
    /// Accepted payments that may wait for the ledger, 500 bytes each in memory. One allowance may have half of the places that are
    /// left, so that others find some whatever it does.
    pub unsettled_max: usize,
    /// Accepted payments whose ids are remembered, 110 bytes each. With `net` the ledger does not know them: no more are accepted then
    /// than are remembered for ten seconds.
    pub remembered_max: usize,
    /// Allowances that there may be.
    pub allowances_max: usize,
}

impl Settings {
    /// As they are when nobody says anything.
    #[must_use]
    pub fn new(edge: &str) -> Self {
        Self {
            edge: edge.to_owned(),
            code: 1,
            settle_every: Duration::from_secs(1),
            unsettled_max: 500_000,
            remembered_max: 1_000_000,
            allowances_max: 100_000,
        }
    }
}

/// What the ledger has of an allowance.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Found {
    /// Versions of its records.
    pub versions: Vec<u64>,
    /// Whether the account cannot be overdrawn.
    pub is_limited: bool,
}

#[derive(Debug, Clone, Copy)]
struct Known {
    sequence: u64,
    content: u64,
    verdict: Option<[u8; farthing_risk::VERDICT_BYTES]>,
}

/// Decides about payments.
pub struct Engine {
    settings: Settings,
    allowances: Allowances,
    /// Accepted payments by id.
    known: HashMap<TransferId, Known>,
    /// Their ids and when they were accepted, the oldest first.
    order: VecDeque<(TransferId, u64)>,
    /// Keyed hashes of payments: nobody can make two that look the same.
    hashes: RandomState,
    sequence: u64,
    unsettled: usize,
    risk: Option<Risk>,
    referred: BTreeSet<AllowanceId>,
    pub(crate) refusals: Refusals,
    pub(crate) unpaid: UnpaidList,
    /// Of the unsettled payments.
    details_bytes: usize,
    calls: calls::Calls,
    leases: leases::Leases,
    /// The ledger lets it book its callers' transactions, and reserve credit.
    pub acts_for_clients: bool,
}

/// A keyed payment as its caller asks for it.
#[derive(Debug, Clone, Copy)]
pub struct Keyed<'a> {
    /// Who asks.
    pub spender: Spender<'a>,
    /// Its encoded key and metadata.
    pub details: &'a [u8],
    /// Those are a transaction in the caller's key space.
    pub is_transaction: bool,
}

/// For each so many payments that wait for the ledger, they may wait once longer...
const UNSETTLED_CALM: usize = 50_000;
/// ...up to so many times.
const PATIENCE_MAX: u32 = 5;
/// Whoever heard no answer asks again within this time.
const ASKED_AGAIN_NS: u64 = 10 * NS_PER_S;

impl Engine {
    /// Without allowances.
    #[must_use]
    pub fn new(settings: Settings, risk: Option<Risk>) -> Self {
        // What the baselines have learned from had places, and nothing else may get them.
        let sequence = risk.as_ref().map_or(0, Risk::learned_through);
        Self {
            settings,
            allowances: Allowances::default(),
            known: HashMap::new(),
            order: VecDeque::new(),
            hashes: RandomState::new(),
            sequence,
            unsettled: 0,
            risk,
            referred: BTreeSet::new(),
            refusals: Refusals::default(),
            unpaid: UnpaidList::default(),
            details_bytes: 0,
            calls: calls::Calls::default(),
            leases: leases::Leases::default(),
            acts_for_clients: false,
        }
    }

    /// What it was made with.
    #[must_use]
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Decides about a payment. What is accepted must be on disk before anybody hears of it.
    pub fn decide(
        &mut self,
        transfer: &Transfer,
        keyed: Option<&Keyed<'_>>,
        now: &Now,
    ) -> (Answer, Option<Accepted>) {
        let (answer, accepted) = self.decide_with_context(transfer, keyed, Context::default(), now);
        (answer, accepted.map(|(accepted, _)| accepted))
    }

    /// Like [`Engine::decide`]. The note must be written in the same transaction as the payment.
    pub(crate) fn decide_with_context(
        &mut self,
        transfer: &Transfer,
        keyed: Option<&Keyed<'_>>,
        context: Context,
        now: &Now,
    ) -> (Answer, Option<(Accepted, Option<Note>)>) {
        let refused = |why| (Answer::refused(why), None);
        if !is_payment(transfer) {
            return refused(Refusal::Invalid);
        }
        if let Some(known) = self.known.get(&transfer.id) {
            if known.content != self.hashes.hash_one(transfer.to_bytes()) {
                return refused(Refusal::IdTaken);
            }
            let (sequence, verdict) = (known.sequence, known.verdict);
            return (Answer::Accepted { sequence, verdict }, None);
        }
        let allowance = match self.choose(transfer, keyed.map(|it| &it.spender), now) {
            Ok(allowance) => allowance,
            Err(why) => return (self.refer(transfer, None, context, why, now), None),
        };
        let sequence = self.sequence + 1;
        let note = self
            .risk
            .as_ref()
            .and_then(|risk| risk.note(sequence, context));
        let risk = self.risk.as_mut();
        let verdict = match risk.map(|risk| risk.ask(transfer, sequence, note, now)) {
            None => None,
            Some(Ok(verdict)) => Some(verdict),
            Some(Err((why, verdict))) => {
                let verdict = Some(verdict);
                return (Answer::Refused { why, verdict }, None);
            }
        };
        let accepted = Accepted {
            sequence,
            allowance,
            transfer: *transfer,
            decided_at: now.unix_ns,
            used_at: keyed.filter(|it| it.is_transaction).map(|_| now.unix_ns),
            verdict,
            paid_as: None,
        };
        self.accept(accepted, note, now);
        if let Some(keyed) = keyed {
            self.describe(&accepted, keyed.details.to_vec());
        }
        (
            Answer::Accepted { sequence, verdict },
            Some((accepted, note)),
        )
    }

    /// Tells the payer's allowances of a payee. False if only the ledger can decide the payment.
    fn meet(&mut self, transfer: &Transfer, spender: Option<&Spender<'_>>) -> bool {
        let place = (transfer.debit_account_id.0, transfer.ledger);
        let mut is_free = spender.is_none_or(|it| !it.needs_ledger);
        for allowance in self.allowances.of_mut(place).into_iter().flatten() {
            let funds = &mut allowance.saved.funds;
            funds.meet(
                transfer.credit_account_id,
                spender.map_or("", |it| it.payee_name),
            );
            is_free &= !funds.is_limited(spender);
        }
        // While payments wait for a payee, the ledger says why, and pays once that can take them again.
        is_free && !self.unpaid.waits_for_payee(transfer)
    }

    /// The allowance that pays.
    fn choose(
        &mut self,
        transfer: &Transfer,
        spender: Option<&Spender<'_>>,
        now: &Now,
    ) -> Result<AllowanceId, Refusal> {
        if !self.meet(transfer, spender) {
            return Err(Refusal::NoAllowance);
        }
        let places = self.places(transfer.debit_account_id);
        let forgets = self.order.len() >= self.settings.remembered_max
            && self.order.front().is_some_and(|(_, accepted_at)| {
                now.moment.ns.saturating_sub(*accepted_at) < ASKED_AGAIN_NS
            });
        let place = (transfer.debit_account_id.0, transfer.ledger);
        let mut refusal = None;
        let mut best: Option<&mut Allowance> = None;
        for allowance in self.allowances.of_mut(place).into_iter().flatten() {
            match allowance.refusal(transfer, now) {
                None if best.as_ref().is_none_or(|it| allowance.rank() < it.rank()) => {
                    best = Some(allowance);
                }
                None => {}
                Some(why) => {
                    if why.wants_funds() {
                        allowance.was_short(transfer.amount, now);
                    }
                    refusal.get_or_insert(why);
                }
            }
        }
        let Some(allowance) = best else {
            let why = refusal.unwrap_or(Refusal::NoAllowance);
            if why.wants_funds() {
                self.allowances.hurry_of(place);
            }
            return Err(why);
        };
        if allowance.unsettled.len() + allowance.holds.len() >= places
            || (forgets && allowance.saved.terms.net)
        {
            return Err(Refusal::Overloaded);
        }
        Ok(allowance.id)
    }

    fn accept(&mut self, accepted: Accepted, note: Option<Note>, now: &Now) {
        let Some(allowance) = self.allowances.get_mut(accepted.allowance) else {
            return;
        };
        self.sequence = accepted.sequence;
        allowance.accept(accepted, now);
        allowance
            .notes
            .extend(note.map(|note| (accepted.sequence, note)));
        let (id, is_first) = (allowance.id, allowance.unsettled.len() == 1);
        let hurries = !allowance.is_noted && allowance.hurries();
        if is_first {
            self.allowances.waits(id, now.unix_ns);
        }
        if hurries {
            self.allowances.hurry(id);
        }
        self.unsettled += 1;
        let content = self.hashes.hash_one(accepted.transfer.to_bytes());
        self.remember(&accepted, content, now.moment.ns);
    }

    /// The answer to a payment that is not paid here. Who thinks about payments thinks about those as well that the ledger will make.
    fn refer(
        &mut self,
        transfer: &Transfer,
        cost_id: Option<TransferId>,
        context: Context,
        why: Refusal,
        now: &Now,
    ) -> Answer {
        if !why.leaves_it_to_the_ledger() {
            return Answer::refused(why);
        }
        let all = self
            .allowances
            .of_mut((transfer.debit_account_id.0, transfer.ledger));
        let charged = match all.map_or(Ok(None), |all| crate::caps::charged(all, transfer, now)) {
            Ok(charged) => charged,
            Err(why) => return Answer::refused(why),
        };
        let answer = self.risk.as_mut().map_or(Answer::refused(why), |risk| {
            risk.refer(transfer, cost_id, context, why, now)
        });
        if let Some(allowance) = charged.filter(|it| it.is_capped())
            && matches!(answer, Answer::Refused { why, .. } if why.leaves_it_to_the_ledger())
        {
            allowance.refer(transfer, now);
            self.referred.insert(allowance.id);
        }
        answer
    }

    /// Allowances whose caps counted a referral since the last call. [`Engine::saved`] of each must be on disk before the response.
    pub fn take_referred(&mut self) -> BTreeSet<AllowanceId> {
        std::mem::take(&mut self.referred)
    }

    /// Lets the baselines learn something of a transfer that the ledger has. It must be on disk before anything that comes after it is
    /// told. `None` when nobody thinks about payments here.
    /// The note must be written in the same transaction as the feedback.
    pub(crate) fn learn_with_context(
        &mut self,
        transfer: &Transfer,
        lesson: Lesson,
        context: Context,
    ) -> Option<(Taught, Option<Note>)> {
        let risk = self.risk.as_mut()?;
        self.sequence += 1;
        let taught = Taught {
            row: LessonRow {
                sequence: self.sequence,
                transfer: transfer.id.0,
                lesson,
            },
            transfer: *transfer,
        };
        let note = risk.note(self.sequence, context);
        risk.learn(&taught, note);
        Some((taught, note))
    }

    /// The sequence for a change of the baselines that concerns no single transfer.
    pub(crate) fn next_sequence(&mut self) -> u64 {
        self.sequence += 1;
        self.sequence
    }

    fn remember(&mut self, accepted: &Accepted, content: u64, at: u64) {
        let known = Known {
            sequence: accepted.sequence,
            content,
            verdict: accepted.verdict,
        };
        self.known.insert(accepted.transfer.id, known);
        self.order.push_back((accepted.transfer.id, at));
        if self.order.len() > self.settings.remembered_max {
            let forgotten = self.order.pop_front();
            forgotten.and_then(|(id, _)| self.known.remove(&id));
        }
    }

    /// Allowances that have something to tell the ledger, at most so many.
    pub fn due(&mut self, now: &Now, most: usize) -> Vec<AllowanceId> {
        // The more there is, the longer it waits: a turn then settles more, and each costs the ledger the same.
        let patience = 1 + u32::try_from(self.unsettled / UNSETTLED_CALM).unwrap_or(u32::MAX);
        let every = self.settings.settle_every * patience.min(PATIENCE_MAX);
        self.allowances.due(now, every, most)
    }

    /// Begins a turn of an allowance, or takes up the one that was begun; `base` is a new id. What it changed must be on disk
    /// before the items are sent. `None` when there is nothing to tell the ledger.
    pub fn begin(&mut self, id: AllowanceId, now: &Now, base: u128) -> Option<Items> {
        let (edge, code) = (self.settings.edge.clone(), self.settings.code);
        let allowance = self.allowances.get_mut(id)?;
        if allowance.is_on_its_way {
            return None;
        }
        allowance.begin(now, base, self.acts_for_clients)?;
        Some(allowance.items(&edge, code))
    }

    /// The reservation that the turn under way asks for, and whether the answer says by itself how large it is.
    pub fn asked(&self, id: AllowanceId) -> Option<(TransferId, Option<u128>)> {
        let turn = self.get(id)?.saved.turn.as_ref()?;
        let exact = turn.wanted == turn.floor;
        Some((TransferId(turn.base), exact.then_some(turn.wanted)))
    }

    /// Whether the turn under way needs [`Engine::see_wallet`] once it is applied, and for which account.
    pub fn wallet_to_see(&self, id: AllowanceId) -> Option<AccountId> {
        let turn = self.get(id)?.saved.turn.as_ref()?;
        (turn.credit.is_some() && turn.wanted > 0).then_some(AccountId(turn.terms.account))
    }

    pub(crate) fn may_reserve_credit(&self, account: AccountId, ledger: u32) -> bool {
        let mut allowances = self
            .allowances
            .of((account.0, ledger))
            .into_iter()
            .flatten();
        allowances.any(|allowance| allowance.saved.funds.has_pool())
    }

    /// Right after [`Engine::finish`]: the wallet, and the new reservation's amount of each grant.
    pub fn see_wallet(
        &mut self,
        id: AllowanceId,
        wallet: Wallet,
        reserved: &[(u128, u128)],
        now: &Now,
    ) {
        let Some(allowance) = self.get_mut(id) else {
            return;
        };
        let had_none = allowance.saved.funds.credit() == 0;
        let latest = allowance.latest_use().max(now.unix_ns);
        allowance.saved.funds.see(wallet, reserved, latest);
        allowance.recount();
        // The first reservation is made before the grants are known.
        if had_none && allowance.saved.funds.better_terms().is_some() {
            allowance.is_asked = true;
            allowance.top_up.forgive();
            self.allowances.hurry(id);
        }
    }

    /// Nobody knows what came of the turn: it is sent again after a while.
    pub fn unanswered(&mut self, id: AllowanceId, now: &Now) {
        if let Some(allowance) = self.get_mut(id) {
            allowance.unanswered(now);
        }
    }

    /// What came of the turn: which payments did not go the usual way.
    pub fn finish(&mut self, id: AllowanceId, outcome: Outcome, now: &Now) -> Astray {
        let edge = self.settings.edge.clone();
        self.end_turn(id, now, |allowance| allowance.finish(outcome, &edge, now))
    }

    pub(crate) fn end_turn(
        &mut self,
        id: AllowanceId,
        now: &Now,
        end: impl FnOnce(&mut Allowance) -> Astray,
    ) -> Astray {
        let Some(allowance) = self.allowances.get_mut(id) else {
            return Astray::default();
        };
        let before = allowance.unsettled.len();
        self.details_bytes -= allowance.details_bytes;
        let astray = end(allowance);
        if allowance.saved.reservation.is_none() {
            allowance.saved.funds.lose_credit();
        }
        allowance.recount();
        self.details_bytes += allowance.details_bytes;
        for entry in std::mem::take(&mut allowance.unpaid) {
            self.unpaid.add(entry);
        }
        let settled = before - allowance.unsettled.len();
        if !allowance.unsettled.is_empty() {
            self.allowances.waits(id, now.unix_ns);
        }
        self.allowances.hurry(id);
        self.unsettled -= settled;
        astray
    }

    /// What is thought of payments, when anybody is asked.
    pub fn risk_mut(&mut self) -> Option<&mut Risk> {
        self.risk.as_mut()
    }

    /// Accepted payments that the ledger has not got.
    pub fn unsettled_count(&self) -> usize {
        self.unsettled
    }

    /// Place of the last payment that was accepted, or of what was learned since.
    pub fn sequence(&self) -> u64 {
        self.sequence
    }

    pub(crate) fn allowances(&self) -> impl Iterator<Item = &Allowance> {
        self.allowances.iter()
    }

    pub(crate) fn get(&self, id: AllowanceId) -> Option<&Allowance> {
        self.allowances.get(id)
    }

    pub(crate) fn get_mut(&mut self, id: AllowanceId) -> Option<&mut Allowance> {
        self.allowances.get_mut(id)
    }
}

/// Whether a transfer can be promised: an ordinary one that the ledger would not refuse for its own fields.
fn is_payment(transfer: &Transfer) -> bool {
    let (debit, credit) = (transfer.debit_account_id, transfer.credit_account_id);
    let is_account = |id: AccountId| id != AccountId::ZERO && id != AccountId::MAX;
    transfer.id != TransferId::ZERO
        && transfer.id != TransferId::MAX
        && is_account(debit)
        && is_account(credit)
        && debit != credit
        && transfer.flags == TransferFlags::default()
        && transfer.pending_id == TransferId::ZERO
        && transfer.timeout == 0
        && transfer.timestamp == 0
        && transfer.ledger != 0
        && transfer.code != 0
}
