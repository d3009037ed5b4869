//! What a router answers: every number of every rail, and the same in words.

use std::fmt::Write;
use std::sync::Arc;

use serde::{Serialize, Serializer};

use super::{Gate, Payment, Preference, RailIndex};
use crate::iso20022::amount;
use crate::order::Currency;

/// Why a rail cannot take a payment. Amounts are in minor units, moments in ns since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Reason {
    /// It was tried already.
    Tried,
    /// It does not take the currency.
    Currency,
    /// It takes no less than this.
    AmountMin(u64),
    /// It takes no more than this.
    AmountMax(u64),
    /// Only this much lies there to be paid out.
    Prefunding(u64),
    /// The circuit breaker is not closed.
    Breaker(Gate),
    /// So many orders are without an outcome, and it takes no more.
    Busy(u32),
    /// It does not open within 60 days.
    NeverOpen,
    /// It would settle only then, after the deadline.
    Late(u64),
}

/// What a rail is expected to bring. Money is in minor units; only fees are what somebody is going to charge, and whole.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct Numbers {
    /// How probable it is that the payment succeeds, and in time: the product of the next three, below 1.
    pub probability: f64,
    /// What is usual for such payments.
    pub usual: f64,
    /// How the rail does at present: 1 is as usual.
    pub condition: f64,
    /// How probable it is that a payment that succeeds is there before the deadline.
    pub on_time: f64,
    /// How many outcomes the probability rests on.
    pub outcomes: f64,
    /// The probability that was drawn for this decision.
    pub drawn: f64,
    /// The fee by schedule.
    pub fee_scheduled: u64,
    /// The fee by what was charged lately.
    pub fee: u64,
    /// What failing costs, by its probability.
    pub retry_cost: f64,
    /// What waiting costs.
    pub delay_cost: f64,
    /// What it costs to bring the money there again.
    pub liquidity_cost: f64,
    /// Probability x value, less all of the above.
    pub expected: f64,
    /// The same with the probability that was drawn.
    pub expected_drawn: f64,
    /// When it is expected to settle.
    pub settles: u64,
}

/// One rail's answer.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Candidate {
    /// The rail's name.
    #[serde(serialize_with = "text")]
    pub rail: Arc<str>,
    /// Its numbers, or why it has none.
    pub weighed: Result<Numbers, Reason>,
}

fn text<S: Serializer>(name: &Arc<str>, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(name)
}

/// A decision, with all that it rests on.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Route {
    /// What was asked.
    pub payment: Payment,
    /// Where to send it. None: no rail takes it now.
    pub chosen: Option<RailIndex>,
    /// Whether it was sent there to learn something, though another rail promises more.
    pub explores: bool,
    /// The number that the draws came from: with the same state it gives the same answer.
    pub seed: u64,
    /// All rails, in the registry's order.
    pub candidates: Vec<Candidate>,
}

impl Route {
    /// The rail to send it by, and what it is expected to bring. That can be a loss: a payment that is owed is made nevertheless.
    #[must_use]
    pub fn choice(&self) -> Option<(&str, &Numbers)> {
        let candidate = self.candidates.get(usize::from(self.chosen?.0))?;
        Some((&candidate.rail, candidate.weighed.as_ref().ok()?))
    }

    /// The decision in words, a line for each rail; for people.
    #[must_use]
    pub fn explain(&self) -> String {
        self.explain_for(Preference::Balanced)
    }

    /// Like [`Route::explain`], for a router with this preference.
    #[must_use]
    pub fn explain_for(&self, preference: Preference) -> String {
        let Payment {
            currency,
            amount,
            value,
            ..
        } = self.payment;
        let mut words = format!("{amount} {currency} worth {value}, all in minor units: ");
        // Writing to a string cannot fail.
        let _ = match self.choice() {
            Some((rail, _)) if preference == Preference::Cheapest => {
                writeln!(words, "sent by {rail}, which costs least")
            }
            Some((rail, _)) if preference == Preference::Fastest => {
                writeln!(words, "sent by {rail}, which arrives first")
            }
            Some((rail, _)) if self.explores => writeln!(
                words,
                "sent by {rail}, for exploration (seed {})",
                self.seed
            ),
            Some((rail, _)) => writeln!(
                words,
                "sent by {rail}, which scores highest (seed {})",
                self.seed
            ),
            None => writeln!(words, "no rail is eligible now"),
        };
        for Candidate { rail, weighed } in &self.candidates {
            let _ = match weighed {
                Ok(numbers) => writeln!(
                    words,
                    "  {rail}: {:.2} = {:.3} x {value} - fee {} - retry {:.2} - delay {:.2} - liquidity {:.2}; base rate {:.3} \
                     over {:.0} outcomes, current x {:.2}, on time x {:.2}",
                    numbers.expected,
                    numbers.probability,
                    numbers.fee,
                    numbers.retry_cost,
                    numbers.delay_cost,
                    numbers.liquidity_cost,
                    numbers.usual,
                    numbers.outcomes,
                    numbers.condition,
                    numbers.on_time,
                ),
                Err(reason) => writeln!(
                    words,
                    "  {rail}: ineligible, {}",
                    reason.words(currency, self.payment.now)
                ),
            };
        }
        words
    }
}

impl Reason {
    /// In words, for a payment in this currency at a moment in ns since 1970.
    #[must_use]
    pub fn words(self, currency: Currency, now: u64) -> String {
        let money = |minor: u64| format!("{} {currency}", amount::format(minor, currency));
        let in_s = |moment: u64| moment.saturating_sub(now) / 1_000_000_000;
        match self {
            Reason::Tried => "already tried".to_owned(),
            Reason::Currency => "currency not supported".to_owned(),
            Reason::AmountMin(amount) => format!("minimum amount is {}", money(amount)),
            Reason::AmountMax(amount) => format!("maximum amount is {}", money(amount)),
            Reason::Prefunding(available) => {
                format!("only {} is available for payouts", money(available))
            }
            Reason::Breaker(Gate::Open { until }) => {
                format!("circuit breaker is open for {} s", in_s(until))
            }
            Reason::Breaker(_) => {
                "circuit breaker is half-open, and another payout is probing the rail".to_owned()
            }
            Reason::Busy(in_flight) => format!("{in_flight} orders are in flight"),
            Reason::NeverOpen => "it does not open within 60 days".to_owned(),
            Reason::Late(settles) => {
                format!("it would settle in {} s, after the deadline", in_s(settles))
            }
        }
    }
}
