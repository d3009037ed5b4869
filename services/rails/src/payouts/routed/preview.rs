//! What a worker would do with a payout, without doing it.

use super::{MS_NS, Routed};
use crate::adapter::Now;
use crate::iso20022::{amount, pain001};
use crate::order::Order;
use crate::payee::Details;
use crate::registry::{Kind, Rail, Registry};
use crate::route::{self, RailSet, Route};
use crate::workflow::chooser::{INDEFINITELY, Limits};
use crate::workflow::payment::{Payment, PaymentError};
use crate::workflow::steps::PARTS_MAX;

/// The rail that a new payout would take, and what it would cost.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Quote {
    pub(crate) rail: String,
    /// In minor units, for all parts of a payout that is too large for one order.
    pub(crate) fee: u64,
}

impl Routed {
    pub(crate) fn registry(&self) -> &Registry {
        &self.registry
    }

    fn first_question(&self, payment: &Payment, unfunded: &[String], now: Now) -> route::Payment {
        let avoid: Vec<_> = unfunded
            .iter()
            .map(|rail| (rail.clone(), INDEFINITELY))
            .collect();
        let limits = Limits {
            stay: payment.rail.as_deref(),
            avoid: &avoid,
            deadline: now.saturating_add(u64::from(payment.deadline_s) * 1_000 * MS_NS),
        };
        self.question(payment, limits, now)
    }

    /// A worker's decision for a payout that is created at `now`, with the numbers of every rail, also of those that it may not
    /// take. A payee without an account is one that every rail reaches. `value` replaces the estimated cost of a failure.
    #[must_use]
    pub fn preview(&self, payment: &Payment, value: Option<u64>, now: Now) -> Route {
        let mut question = self.first_question(payment, &[], now);
        question.value = value.unwrap_or(question.value);
        let router = self.router();
        let chosen = router.best(&question).chosen;
        question.tried = RailSet::default();
        Route {
            chosen,
            ..router.best(&question)
        }
    }

    /// `None` if no rail outside `unfunded` takes the payout now.
    pub(crate) fn quote(&self, payment: &Payment, unfunded: &[String], now: Now) -> Option<Quote> {
        (1..=PARTS_MAX).find_map(|parts| {
            let part = Payment {
                amount: payment.amount.div_ceil(parts),
                ..payment.clone()
            };
            let question = self.first_question(&part, unfunded, now);
            let route = self.router().best(&question);
            let (rail, numbers) = route.choice()?;
            Some(Quote {
                rail: rail.to_owned(),
                fee: numbers.fee.max(numbers.fee_scheduled).saturating_mul(parts),
            })
        })
    }

    /// Refuses a payout that no rail could ever carry. Outages, opening hours and funds do not count, because they pass.
    pub(crate) fn check(&self, payment: &Payment, details: &Details) -> Result<(), PaymentError> {
        let currency = payment.currency;
        let terms = self
            .rails_for(payment, details)?
            .into_iter()
            .filter_map(|rail| rail.currencies.get(&currency));
        let (least, most) = terms.fold((u64::MAX, 0), |(least, most), terms| {
            let in_parts = terms.amount_max.saturating_mul(PARTS_MAX);
            (least.min(terms.amount_min), most.max(in_parts))
        });
        let (bound, limit) = match payment.amount {
            amount if amount < least => ("less", least),
            amount if amount > most => ("more", most),
            _ => return Ok(()),
        };
        let limit = amount::format(limit, currency);
        Err(PaymentError {
            field: "amount",
            problem: format!("no rail pays this payee {bound} than {limit} {currency}"),
        })
    }

    /// The rails that can pay this payee, whatever the amount. There is at least one.
    pub(crate) fn rails_for(
        &self,
        payment: &Payment,
        details: &Details,
    ) -> Result<Vec<&Rail>, PaymentError> {
        let currency = payment.currency;
        let (mut able, mut problems) = (Vec::new(), Vec::new());
        for rail in &self.registry.rails {
            let is_permitted = match &payment.rail {
                Some(named) => *named == rail.name,
                None => !rail.only_if_named,
            };
            if is_permitted && rail.currencies.contains_key(&currency) {
                match self.obstacle(rail, payment, details) {
                    Some(problem) => problems.push(format!("{}: {problem}", rail.name)),
                    None => able.push(rail),
                }
            }
        }
        let (field, problem) = match &payment.rail {
            _ if !able.is_empty() => return Ok(able),
            _ if !problems.is_empty() => (
                "creditor",
                format!("no rail can pay this payee; {}", problems.join("; ")),
            ),
            Some(named) => (
                "rail",
                format!("the workers have no rail {named:?} for {currency}"),
            ),
            None => (
                "currency",
                format!("the workers have no rail for {currency}"),
            ),
        };
        Err(PaymentError { field, problem })
    }

    /// Why a rail cannot pay the payee. It writes the order as the rail's adapter would, so the two cannot disagree.
    fn obstacle(&self, rail: &Rail, payment: &Payment, details: &Details) -> Option<String> {
        if !rail.adapter.reaches(&payment.creditor) {
            let needed = match rail.adapter {
                Kind::Private => "the id of an account in the partner's ledger",
                Kind::Ach => "a routing number",
                Kind::Instant | Kind::Simulated => "a bank account",
            };
            return Some(format!("it needs {needed}"));
        }
        let order = Order {
            id: 1,
            currency: payment.currency,
            amount: 1,
            debtor: payment.debtor.clone(),
            creditor: payment.creditor.clone(),
            remittance: payment.remittance.clone(),
            valid_until: 0,
        };
        self.refusal(rail, payment).or_else(|| match rail.adapter {
            Kind::Ach => Some(crate::ach::outgoing::entry(&order, 0, 0).err()?.message),
            Kind::Instant => match self.profiles.get(&rail.name)?.transfer(&order, details) {
                Ok(transfer) => pain001::check(&transfer, details.address.as_ref())
                    .err()
                    .map(|error| error.to_string()),
                Err(failure) => Some(failure.message),
            },
            Kind::Private | Kind::Simulated => None,
        })
    }
}
