//! Finds a rail that can take a payout now. The chooser ranks rails; the worker passes over those without funds or with an outage.

use farthing_client::Error;
use tokio::time::timeout;

use super::chooser::{INDEFINITELY, Limits};
use super::circumstances::Choice;
use super::funds::Unfunded;
use super::heal::Adjustment;
use super::held::Held;
use super::payout::Payout;
use super::state::{Note, Phase};
use super::step::{ASK_TIMEOUT, Carrier};
use super::steps::{ATTEMPTS_MAX, SECOND_NS};
use crate::adapter::Now;
use crate::failure::{Class, Failure};

/// The code of an order that was taken back from the queue of a rail with an outage.
pub(crate) const OUTAGE: &str = "outage";
/// How long the `top_up` hook is expected to take.
const TOP_UP_NS: u64 = 60 * SECOND_NS;

/// What came of offering a payout to a rail.
pub(super) enum Offer {
    /// A step was taken. True if the next may follow at once.
    Done(bool),
    /// Nothing was written.
    Unfunded(Failure),
}

impl Carrier {
    fn outages(&self) -> impl Iterator<Item = (&String, Failure)> {
        self.config
            .adapters
            .iter()
            .filter_map(|(rail, adapter)| Some((rail, adapter.outage()?)))
    }

    pub(crate) async fn choose(&self, held: &mut Held) -> Result<bool, Error> {
        let suspension = self.suspension(held).await?;
        let now = self.config.clock.now();
        if let Some(failure) = suspension {
            return self.blocked(held, "", &failure, now).await;
        }
        let mut unfunded: Vec<Unfunded> = Vec::new();
        let failure = loop {
            let choice = match self.best_rail(held, &unfunded, now) {
                Ok(choice) => choice,
                Err(failure) => break failure,
            };
            // A custom chooser may ignore its limits.
            if let Some(known) = unfunded.iter().find(|known| known.rail == choice.rail) {
                self.config.chooser.spare(&choice.rail);
                break known.failure.clone();
            }
            let needs = held.workflow.payment.amount.saturating_add(choice.fee);
            match self
                .offer(held, &choice, needs, unfunded.first(), now)
                .await?
            {
                Offer::Done(goes_on) => return Ok(goes_on),
                Offer::Unfunded(failure) => unfunded.push(Unfunded {
                    rail: choice.rail,
                    needs,
                    failure,
                }),
            }
        };
        // The treasury may already be funding the rail that it has waited for.
        let awaited = held
            .shortage()
            .and_then(|note| unfunded.iter().find(|known| known.rail == note.rail));
        match awaited.or(unfunded.first()) {
            Some(preferred) => self.wait_for_funds(held, preferred, &unfunded, now).await,
            None => self.blocked(held, "", &failure, now).await,
        }
    }

    fn best_rail(
        &self,
        payout: &Payout,
        unfunded: &[Unfunded],
        now: Now,
    ) -> Result<Choice, Failure> {
        let workflow = &payout.workflow;
        let choose = |avoid: &[(String, Now)]| {
            self.config.chooser.choose(
                &workflow.payment,
                Limits {
                    avoid,
                    ..Self::limits(workflow)
                },
                now,
            )
        };
        let funded_at = if self.config.top_up.is_some() {
            now + TOP_UP_NS
        } else {
            INDEFINITELY
        };
        let mut avoid = workflow.avoid.clone();
        avoid.extend(unfunded.iter().map(|known| (known.rail.clone(), funded_at)));
        let (down, mut outages): (Vec<_>, Vec<_>) = self
            .outages()
            .map(|(rail, failure)| ((rail.clone(), INDEFINITELY), failure))
            .unzip();
        let Some(outage) = outages.pop() else {
            return choose(&avoid);
        };
        match choose(&[&avoid[..], &down].concat()) {
            Err(failure) if !failure.class.may_pass() => {
                // With no other rail in sight, the queue is where a payout survives the outage. It is not recalled twice.
                let was_recalled = workflow.history.iter().any(|note| note.code == OUTAGE);
                if was_recalled {
                    Err(outage)
                } else {
                    choose(&avoid)
                }
            }
            chosen => chosen,
        }
    }

    /// `passed` is a better rail that lacks the funds.
    async fn offer(
        &self,
        held: &mut Held,
        choice: &Choice,
        needs: u64,
        passed: Option<&Unfunded>,
        now: Now,
    ) -> Result<Offer, Error> {
        let spare = || self.config.chooser.spare(&choice.rail);
        if let Some(failure) = self
            .lack(held, &choice.rail, needs)
            .await
            .inspect_err(|_| spare())?
        {
            spare();
            return Ok(Offer::Unfunded(failure));
        }
        let quiet_ns = self.quiet.until(&choice.rail).saturating_sub(now);
        if quiet_ns > 0 {
            spare();
            let failure = Failure {
                retry_after_ms: Some(quiet_ns.div_ceil(1_000_000)),
                ..Failure::new(
                    Class::Throttled,
                    "",
                    "the rail wants fewer orders for a while",
                )
            };
            return self
                .blocked(held, &choice.rail, &failure, now)
                .await
                .map(Offer::Done);
        }
        if let Some(passed) = passed {
            held.workflow.history.push(Note::new(
                now,
                &passed.rail,
                &passed.failure,
                Adjustment::Switch,
            ));
            self.healed(&held.workflow, &passed.failure);
        }
        self.send(held, choice, now).await
    }

    /// Takes an order back from a rail with an outage, if the payout could then take another rail.
    pub(crate) async fn recall(&self, payout: &Payout, now: Now) {
        let workflow = &payout.workflow;
        let Phase::Sent(attempt) = &workflow.phase else {
            return;
        };
        let adapter = self.config.adapters.get(&attempt.rail);
        let Some(adapter) = adapter.filter(|adapter| adapter.outage().is_some()) else {
            return;
        };
        let mut avoid = workflow.avoid.clone();
        avoid.extend(self.outages().map(|(rail, _)| (rail.clone(), INDEFINITELY)));
        let limits = Limits {
            avoid: &avoid,
            ..Self::limits(workflow)
        };
        let settles_at = self.around(workflow, &attempt.rail, attempt.at).settles_at;
        if workflow.attempts < ATTEMPTS_MAX
            && payout.clone().extend_if_sent_late(settles_at, now)
            && self
                .config
                .chooser
                .around(&workflow.payment, &attempt.rail, limits, now)
                .has_other_rail
        {
            // The enquiry that follows tells the result.
            let _ = timeout(ASK_TIMEOUT, adapter.recall(&workflow.order(attempt))).await;
        }
    }
}
