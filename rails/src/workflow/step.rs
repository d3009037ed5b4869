//! One payment's next steps: write, act, write.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use farthing_client::places::Places;
use farthing_client::{Client, CreateTransferStatus, Error, format_id, ids};
use tokio::time::timeout;
use tracing::error;

use super::books::reserve;
use super::chain::Step;
use super::chooser::Limits;
use super::circumstances::Choice;
use super::directory::{Entry, Versions, workflow_key};
use super::held::Held;
use super::lessons::Lessons;
use super::progress::Progress;
use super::state::{Attempt, Phase, Workflow};
use super::steps::{Money, SECOND_NS, Task};
use super::worker::{Config, Quiet, lock};
use crate::adapter::{Now, Standing};
use crate::failure::{Class, Failure};
use crate::order::Order;

/// A question must be answered within this.
const ASK_TIMEOUT: Duration = Duration::from_secs(10);
/// Steps of one payment in a row, before others have their turn.
const STEPS_MAX: usize = 8;
/// So long after its deadline somebody is told of a payment that its rail has not decided: a day.
const SILENCE_NS: u64 = 86_400 * SECOND_NS;

pub(super) struct Carrier {
    pub(super) client: Client,
    pub(super) places: Places,
    pub(super) config: Config,
    lessons: Arc<Mutex<Lessons>>,
    pub(super) progress: Arc<Mutex<Progress>>,
    quiet: Quiet,
}

impl Carrier {
    pub(super) fn new(
        client: &Client,
        config: Config,
        lessons: Arc<Mutex<Lessons>>,
        progress: Arc<Mutex<Progress>>,
    ) -> Self {
        Carrier {
            client: client.clone(),
            places: super::directory::places(client),
            config,
            lessons,
            progress,
            quiet: Quiet::default(),
        }
    }

    /// Does for a payment what is due, until it has to wait or somebody else works on it.
    pub(super) async fn carry(&self, entry: Entry) -> Result<(), Error> {
        let Some(key) = workflow_key(entry.id) else {
            return Ok(());
        };
        let found = self.client.lookup_records(&[key]).await?.pop().flatten();
        let read =
            found.and_then(|record| Some((Workflow::from_bytes(&record.value)?, record.version)));
        let Some((workflow, version)) = read else {
            return Ok(());
        };
        let versions = Versions {
            workflow: version,
            slot: entry.version,
        };
        let mut held = Held::new(workflow, versions);
        for _ in 0..STEPS_MAX {
            let goes_on = match held.workflow.task(self.config.clock.now()) {
                Task::Wait => false,
                Task::Choose => self.choose(&mut held).await?,
                Task::Ask => self.ask(&mut held).await?,
                Task::GiveUp => {
                    let money = held.workflow.give_up(false, self.config.clock.now());
                    self.keep(&mut held, money.unwrap_or(Money::Stay)).await?
                }
                Task::Dismiss => {
                    held.workflow.dismiss();
                    self.keep(&mut held, Money::Stay).await?
                }
            };
            if !goes_on {
                break;
            }
        }
        Ok(())
    }

    fn limits(workflow: &Workflow) -> Limits<'_> {
        let stay = match &workflow.phase {
            Phase::Ready { rail, .. } => rail.as_deref(),
            _ => None,
        };
        let stay = workflow.payment.rail.as_deref().or(stay);
        Limits {
            stay,
            avoid: &workflow.avoid,
            deadline: workflow.deadline(),
        }
    }

    async fn choose(&self, held: &mut Held) -> Result<bool, Error> {
        let now = self.config.clock.now();
        let chosen = {
            let workflow = &held.workflow;
            self.config
                .chooser
                .choose(&workflow.payment, Self::limits(workflow), now)
        };
        match chosen {
            Ok(choice) if self.quiet.until(&choice.rail) > now => {
                self.config.chooser.spare(&choice.rail);
                let asked = self.quiet.until(&choice.rail).saturating_sub(now) / 1_000_000;
                let failure = Failure {
                    retry_after_ms: Some(asked.max(1)),
                    ..Failure::new(
                        Class::Throttled,
                        "",
                        "the rail wants fewer orders for a while",
                    )
                };
                self.blocked(held, &choice.rail, &failure, now).await
            }
            Ok(choice) => self.send(held, &choice, now).await,
            Err(failure) => self.blocked(held, "", &failure, now).await,
        }
    }

    /// No order was made.
    async fn blocked(
        &self,
        held: &mut Held,
        rail: &str,
        failure: &Failure,
        now: Now,
    ) -> Result<bool, Error> {
        let around = self.around(&held.workflow, rail, now);
        let money = {
            let lessons = lock(&self.lessons);
            held.workflow.blocked(rail, failure, &around, &lessons, now)
        };
        self.healed(&held.workflow, failure);
        self.keep(held, money).await
    }

    fn around(&self, workflow: &Workflow, rail: &str, now: Now) -> super::Circumstances {
        let limits = Limits {
            stay: workflow.payment.rail.as_deref(),
            ..Self::limits(workflow)
        };
        let mut around = self
            .config
            .chooser
            .around(&workflow.payment, rail, limits, now);
        around.can_top_up &= self.config.top_up.is_some();
        around
    }

    async fn send(&self, held: &mut Held, choice: &Choice, now: Now) -> Result<bool, Error> {
        let order = held.workflow.send(choice, ids::new(), ids::new(), now);
        let Phase::Sent(attempt) = held.workflow.phase.clone() else {
            return Ok(false);
        };
        let money = vec![reserve(&held.workflow, &attempt)];
        let step = self.write(&[(&held.workflow, held.versions)], money).await;
        if !matches!(step, Ok(Step::Applied(_))) {
            self.config.chooser.spare(&choice.rail);
        }
        match step? {
            Step::Applied(_) => held.applied(),
            Step::Superseded => return Ok(false),
            Step::Refused(_, status) => {
                held.restore();
                let failure = refused_by_account(status);
                return self.blocked(held, &choice.rail, &failure, now).await;
            }
        }
        lock(&self.progress).orders += 1;
        let patience = self.config.clock.real(held.workflow.timeout_ns(choice));
        let heard = self.hand_over(&attempt, &order, patience).await;
        self.hear(held, heard, None).await
    }

    /// Only who wrote the attempt comes here, once.
    async fn hand_over(
        &self,
        attempt: &Attempt,
        order: &Order,
        patience: Duration,
    ) -> Result<Standing, Failure> {
        let Some(adapter) = self.config.adapters.get(&attempt.rail) else {
            let words = "no adapter is configured for this rail";
            return Err(Failure::new(Class::RailDown, "", words));
        };
        let now = self.config.clock.now();
        if now >= attempt.valid_until {
            let words = "it took too long to write down that the order is sent";
            return Err(Failure::new(Class::Network, "late", words));
        }
        match timeout(patience, adapter.send(order, now)).await {
            Ok(heard) => heard,
            Err(_) => Err(Failure::new(
                Class::UnknownOutcome,
                "timeout",
                "no answer in time",
            )),
        }
    }

    async fn ask(&self, held: &mut Held) -> Result<bool, Error> {
        let (Phase::Sent(attempt) | Phase::Paid { attempt, .. }) = held.workflow.phase.clone()
        else {
            return Ok(false);
        };
        let order = held.workflow.order(&attempt);
        let asked_at = self.config.clock.now();
        let adapter = self.config.adapters.get(&attempt.rail);
        let heard = match adapter {
            Some(adapter) => {
                let asked = timeout(ASK_TIMEOUT, adapter.ask(&order, asked_at)).await;
                asked.unwrap_or_else(|_| Err(Failure::new(Class::Network, "timeout", "no answer")))
            }
            None => Err(Failure::new(
                Class::RailDown,
                "",
                "no adapter is configured for this rail",
            )),
        };
        lock(&self.progress).questions += 1;
        let goes_on = self.hear(held, heard, Some(asked_at)).await?;
        let decided_by = held.workflow.deadline().saturating_add(SILENCE_NS);
        let is_silent = matches!(held.workflow.phase, Phase::Sent(_)) && asked_at > decided_by;
        if adapter.is_none() || is_silent {
            error!(id = %format_id(held.workflow.id), rail = %attempt.rail,
                "nobody learns from its rail what became of a payment: is the rail in the file of rails?");
            lock(&self.progress).stuck += 1;
        }
        Ok(goes_on)
    }

    async fn hear(
        &self,
        held: &mut Held,
        heard: Result<Standing, Failure>,
        asked_at: Option<Now>,
    ) -> Result<bool, Error> {
        let now = self.config.clock.now();
        let rail = match &held.workflow.phase {
            Phase::Sent(attempt) | Phase::Paid { attempt, .. } => attempt.clone(),
            _ => return Ok(false),
        };
        let was_paid = matches!(held.workflow.phase, Phase::Paid { .. });
        let failure = match &heard {
            Err(failure) | Ok(Standing::Refused(failure)) => Some(failure.clone()),
            _ => None,
        };
        if let Some(Failure {
            class: Class::Throttled,
            retry_after_ms: Some(asked),
            ..
        }) = &failure
        {
            self.quiet.keep(&rail.rail, *asked, now);
        }
        let around = self.around(&held.workflow, &rail.rail, now);
        let money = {
            let mut lessons = lock(&self.lessons);
            held.workflow
                .hear(heard, asked_at, &around, &mut lessons, now)
        };
        if matches!(held.workflow.phase, Phase::Returned { .. }) {
            let payment = &held.workflow.payment;
            self.config.chooser.returned(payment, &rail.rail, now);
        }
        if !was_paid && !matches!(held.workflow.phase, Phase::Sent(_)) {
            let took_ms = now.saturating_sub(rail.at) / 1_000_000;
            let never = Failure::new(Class::UnknownOutcome, "never", "");
            let ended = match &money {
                Money::Settle { fee, .. } => Ok(*fee),
                _ => Err(failure.as_ref().unwrap_or(&never)),
            };
            self.config
                .chooser
                .learn(&held.workflow.payment, &rail.rail, ended, took_ms, now);
            if let Err(failure) = ended {
                self.healed(&held.workflow, failure);
            }
        }
        self.keep(held, money).await
    }

    /// Asks for funds where they were missing, whatever the payment does meanwhile, and counts.
    fn healed(&self, workflow: &Workflow, failure: &Failure) {
        let Some(note) = workflow.history.last() else {
            return;
        };
        lock(&self.progress).healed(failure.class, note.then);
        if note.class == Class::InsufficientFunds
            && !note.rail.is_empty()
            && let Some(top_up) = &self.config.top_up
        {
            top_up(
                &note.rail,
                workflow.payment.currency,
                // The fee is paid from there as well, and the next payment will not find any either.
                workflow.payment.amount.saturating_mul(2),
            );
        }
    }
}

/// Why the ledger does not keep a rail's money for an order.
fn refused_by_account(status: CreateTransferStatus) -> Failure {
    let (class, words) = match status {
        CreateTransferStatus::ExceedsDebits => (
            Class::InsufficientFunds,
            "our account at the rail does not hold enough",
        ),
        // Money that is brought there would not help.
        _ => (
            Class::RailDown,
            "our account at the rail cannot be used: look at it",
        ),
    };
    Failure::new(class, "prefunding", format!("{words}: {status}"))
}
