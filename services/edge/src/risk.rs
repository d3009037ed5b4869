//! What is thought of payments before they are accepted: baselines of this edge's payers and payees, a model, a policy.
//!
//! The baselines learn from the payments that were accepted here and from what this edge was told of others, in one order, and from
//! nothing else: so whoever has those, from this disk or from the ledger's events, comes to the same verdicts again.

mod estimates;
mod holds;
mod sharing;

use std::collections::{HashMap, VecDeque};

use farthing_client::edge::{Lesson, LessonRow, PaymentContext};
use farthing_ledger::{Transfer, TransferId};
use farthing_risk::{
    Baselines, Context, ContextText, Decision, Frozen, Model, Payment, PaymentKind, Policy, Reason,
    VERDICT_BYTES, Verdict,
};

use self::estimates::Estimates;
use self::holds::OpenHolds;
use crate::accepted::Accepted;
use crate::answer::{Answer, Refusal};
use crate::clock::Now;
use crate::lesson::Taught;
use crate::note::{self, Note};
use crate::scorer::{Mark, Progress, Step};

/// Payments at a time of which it is not known yet whether the ledger makes them; the oldest are given up for new ones.
const REFERRED_MAX: usize = 8_000;
/// The label delay is noted again this often, because the note of a netted or rejected payment never reaches the ledger.
const DELAY_NOTED_EVERY: u64 = 4_096;

/// When a payment was made, as habits see it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum PaymentTime {
    /// When it was decided.
    #[default]
    Decided,
    /// What `user_data_64` says, in ns since 1970, as imports write it; for payments that are brought here later than they were made.
    UserData64,
}

impl PaymentTime {
    /// A payment as it is judged.
    pub(crate) fn payment(self, transfer: &Transfer, decided_at: u64) -> Payment {
        let timestamp = match self {
            // Whoever pays writes it: a time to come would make all others of the same payee look old.
            Self::UserData64 if transfer.user_data_64 != 0 => transfer.user_data_64.min(decided_at),
            Self::Decided | Self::UserData64 => decided_at,
        };
        Payment {
            payer: transfer.debit_account_id,
            payee: transfer.credit_account_id,
            amount: transfer.amount,
            timestamp,
            segment: u64::from(transfer.ledger) << 16 | u64::from(transfer.code),
        }
    }
}

/// What is thought of payments.
pub struct Risk {
    baselines: Baselines,
    model: Model,
    policy: Policy,
    time: PaymentTime,
    /// The configured label delay. The baselines adopt it through a note, so that replay changes at the same sequence.
    pub(crate) label_delay_s: u32,
    /// Place of the last thing that the baselines have learned from.
    learned: u64,
    /// That of the baselines on disk.
    saved: u64,
    /// Payments that the ledger may make, since there were no funds here.
    referred: HashMap<TransferId, (Transfer, Lesson, Context)>,
    /// Their ids, the oldest first, and some that are there no more.
    order: VecDeque<TransferId>,
    pub(crate) holds: OpenHolds,
    estimates: Estimates,
    /// What the ledger has not been told yet.
    untold: VecDeque<Untold>,
    /// The first seed is that of the baselines.
    pub(crate) progress: Progress,
    /// After a restart: the stored marks that have not had their turn.
    unrestored: VecDeque<Step>,
}

#[derive(Clone, Copy)]
pub(crate) enum Untold {
    Lesson(LessonRow, Option<Note>),
    Mark(Mark),
}

impl Untold {
    pub(crate) fn sequence(&self) -> u64 {
        match self {
            Self::Lesson(row, _) => row.sequence,
            Self::Mark(mark) => mark.sequence,
        }
    }
}

struct Judged {
    payment: Payment,
    verdict: [u8; VERDICT_BYTES],
    refusal: Option<Refusal>,
}

impl Risk {
    /// With baselines that have learned from everything up to a place; 0 for new ones.
    #[must_use]
    pub fn new(baselines: Baselines, learned: u64, model: Model, policy: Policy) -> Self {
        Self {
            label_delay_s: baselines.label_delay_s(),
            progress: Progress {
                cursor: 0,
                seeds: vec![baselines.seed()],
            },
            unrestored: VecDeque::new(),
            baselines,
            model,
            policy,
            time: PaymentTime::default(),
            learned,
            saved: learned,
            referred: HashMap::new(),
            order: VecDeque::new(),
            holds: OpenHolds::default(),
            estimates: Estimates::default(),
            untold: VecDeque::new(),
        }
    }

    /// The same, for payments that were made at other times than they are decided.
    #[must_use]
    pub fn with_time(self, time: PaymentTime) -> Self {
        Self { time, ..self }
    }

    pub(crate) fn hash(&self, transfer: &Transfer, context: &PaymentContext) -> Context {
        let text = ContextText {
            device: &context.device_id,
            network: &context.network,
            country: &context.country,
            channel: &context.channel,
        };
        self.baselines
            .context_among(transfer.debit_account_id, &text, &self.progress.seeds)
    }

    /// The note that replay needs for the next payment or feedback row, if any.
    pub(crate) fn note(&self, sequence: u64, context: Context) -> Option<Note> {
        let label_delay_s = self.label_delay_s;
        let is_needed = !context.is_empty()
            || label_delay_s != self.baselines.label_delay_s()
            || (label_delay_s > 0 && sequence.is_multiple_of(DELAY_NOTED_EVERY));
        is_needed.then_some(Note {
            sequence,
            label_delay_s,
            context,
        })
    }

    /// The verdict that a payment would get, with reasons whatever the advice.
    pub(crate) fn score(
        &self,
        kind: PaymentKind,
        transfer: &Transfer,
        context: &PaymentContext,
        now: &Now,
    ) -> Verdict {
        let payment = self.time.payment(transfer, now.unix_ns);
        let inputs = self
            .baselines
            .inputs_of(kind, &payment, &self.hash(transfer, context));
        Verdict {
            reasons: Reason::of(&self.model, &inputs),
            ..Verdict::of(&self.model, &self.policy, &inputs)
        }
    }

    fn judge(
        &self,
        kind: PaymentKind,
        transfer: &Transfer,
        context: &Context,
        now: &Now,
    ) -> Judged {
        let payment = self.time.payment(transfer, now.unix_ns);
        let inputs = self.baselines.inputs_of(kind, &payment, context);
        let verdict = Verdict::of(&self.model, &self.policy, &inputs);
        Judged {
            payment,
            verdict: verdict.to_bytes(),
            refusal: match verdict.effect {
                Decision::Allow => None,
                Decision::Review => Some(Refusal::NeedsReview),
                Decision::Deny => Some(Refusal::TooRisky),
            },
        }
    }

    /// Verdict on a payment that funds suffice for. What is accepted, as number `sequence`, is learned from at once.
    pub(crate) fn ask(
        &mut self,
        transfer: &Transfer,
        sequence: u64,
        note: Option<Note>,
        now: &Now,
    ) -> Result<[u8; VERDICT_BYTES], (Refusal, [u8; VERDICT_BYTES])> {
        let judged = self.judge(PaymentKind::Charge, transfer, &note::context(note), now);
        if let Some(why) = judged.refusal {
            return Err((why, judged.verdict));
        }
        Ok(self.accept(transfer, &judged, sequence, note))
    }

    /// Why a hold is declined. The baselines learn only its cost.
    pub(crate) fn ask_hold(&self, hold: &Transfer, now: &Now) -> Option<Refusal> {
        self.judge_hold(hold, &Context::default(), now).refusal
    }

    fn judge_hold(&self, hold: &Transfer, context: &Context, now: &Now) -> Judged {
        match self.estimates.expected(hold) {
            Some(charge) => self.judge(PaymentKind::Charge, &charge, context, now),
            None => self.judge(PaymentKind::Hold, hold, context, now),
        }
    }

    /// Like [`Risk::ask`], for the cost of work that is done, which is accepted whatever the verdict.
    pub(crate) fn ask_cost(
        &mut self,
        transfer: &Transfer,
        estimate: u128,
        sequence: u64,
        note: Option<Note>,
        now: &Now,
    ) -> [u8; VERDICT_BYTES] {
        self.estimates.learn(transfer, estimate);
        let judged = self.judge(PaymentKind::Charge, transfer, &note::context(note), now);
        self.accept(transfer, &judged, sequence, note)
    }

    fn accept(
        &mut self,
        transfer: &Transfer,
        judged: &Judged,
        sequence: u64,
        note: Option<Note>,
    ) -> [u8; VERDICT_BYTES] {
        let context = note::apply(note, &mut self.baselines);
        self.baselines.learn(&judged.payment, &context);
        self.learned = sequence;
        self.referred.remove(&transfer.id);
        judged.verdict
    }

    /// The answer to a payment that is not paid here, and that the ledger may be asked for instead unless it is risky.
    /// For a hold, `cost_id` is that of its settlement, which the baselines learn in its place.
    pub(crate) fn refer(
        &mut self,
        transfer: &Transfer,
        cost_id: Option<TransferId>,
        context: Context,
        why: Refusal,
        now: &Now,
    ) -> Answer {
        let judged = match cost_id {
            Some(_) => self.judge_hold(transfer, &context, now),
            None => self.judge(PaymentKind::Charge, transfer, &context, now),
        };
        let verdict = Some(judged.verdict);
        if let Some(why) = judged.refusal {
            return Answer::Refused { why, verdict };
        }
        let lesson = Lesson::Elsewhere {
            after: self.learned,
            decided_at: now.unix_ns,
            verdict: judged.verdict,
        };
        if self.order.len() >= REFERRED_MAX {
            let oldest = self.order.pop_front();
            oldest.and_then(|id| self.referred.remove(&id));
        }
        let id = cost_id.unwrap_or(transfer.id);
        self.order.push_back(id);
        self.referred.insert(id, (*transfer, lesson, context));
        Answer::Refused { why, verdict }
    }

    /// What there is to learn of a payment that was booked without this edge.
    pub(crate) fn booked(
        &self,
        kind: PaymentKind,
        transfer: &Transfer,
        context: &Context,
        now: &Now,
    ) -> Lesson {
        Lesson::Elsewhere {
            after: self.learned,
            decided_at: now.unix_ns,
            verdict: self.judge(kind, transfer, context, now).verdict,
        }
    }

    /// Payments that the ledger may have made by now; those that were asked for before `since` are given up.
    pub(crate) fn referred(&mut self, since: u64) -> Vec<TransferId> {
        self.referred.retain(|_, (_, lesson, _)| match lesson {
            Lesson::Elsewhere { decided_at, .. } => *decided_at >= since,
            Lesson::Fraud | Lesson::Genuine => false,
        });
        self.order.retain(|id| self.referred.contains_key(id));
        self.referred.keys().copied().collect()
    }

    /// What there is to learn of a transfer that the ledger has made after it was asked for here; `None` when it is another one.
    pub(crate) fn made(&mut self, transfer: &Transfer, now: &Now) -> Option<(Lesson, Context)> {
        let (asked, lesson, context) = self.referred.remove(&transfer.id)?;
        if asked.id != transfer.id {
            self.estimates.learn(transfer, asked.amount);
            return Some((
                self.booked(PaymentKind::Charge, transfer, &context, now),
                context,
            ));
        }
        let made = Transfer {
            timestamp: asked.timestamp,
            ..*transfer
        };
        (made == asked).then_some((lesson, context))
    }

    pub(crate) fn learn(&mut self, taught: &Taught, note: Option<Note>) {
        taught.teach(&mut self.baselines, self.time, note);
        self.learned = taught.row.sequence;
        self.referred.remove(&taught.transfer.id);
        self.untold.push_back(Untold::Lesson(taught.row, note));
    }

    /// What the ledger is to be told, the oldest first, about so much. A mark stays with its payment.
    pub(crate) fn untold(&self, most: usize) -> Vec<Untold> {
        let through = self.untold.get(most).map_or(u64::MAX, Untold::sequence);
        self.untold
            .iter()
            .take_while(|row| row.sequence() <= through)
            .copied()
            .collect()
    }

    /// It knows up to this one.
    pub(crate) fn told(&mut self, through: u64) {
        while self
            .untold
            .front()
            .is_some_and(|row| row.sequence() <= through)
        {
            self.untold.pop_front();
        }
    }

    pub(crate) fn restore(&mut self, accepted: &Accepted, note: Option<Note>) {
        self.restore_marks(accepted.sequence);
        if accepted.sequence > self.learned {
            let payment = self.time.payment(&accepted.transfer, accepted.decided_at);
            let context = note::apply(note, &mut self.baselines);
            self.baselines.learn(&payment, &context);
            self.learned = accepted.sequence;
        }
    }

    /// Whether the ledger was told is not known any more: it is told again.
    pub(crate) fn restore_lesson(&mut self, taught: &Taught, note: Option<Note>) {
        self.restore_marks(taught.row.sequence);
        if taught.row.sequence > self.learned {
            self.learn(taught, note);
        } else {
            self.untold.push_back(Untold::Lesson(taught.row, note));
        }
    }

    /// Baselines to be written to disk, and the place of what they have learned from last.
    #[must_use]
    pub fn to_save(&self) -> Option<(Frozen, u64)> {
        (self.learned > self.saved).then(|| (self.baselines.freeze(), self.learned))
    }

    /// They are there.
    pub fn was_saved(&mut self, through: u64) {
        self.saved = through;
    }

    pub(crate) fn learned_through(&self) -> u64 {
        self.learned
            .max(self.unrestored.back().map_or(0, |step| step.mark.sequence))
    }

    /// What is needed no more to make the baselines again, and is known to the ledger.
    pub(crate) fn done_through(&self) -> u64 {
        let untold = self
            .untold
            .front()
            .map_or(u64::MAX, |row| row.sequence() - 1);
        self.saved.min(untold)
    }
}

/// Payers and payees that the baselines know.
pub(crate) const PROFILES_MAX: u32 = 1_000_000;
