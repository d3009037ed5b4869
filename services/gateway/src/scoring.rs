//! Scores transactions at an edge before they are booked.
//!
//! A denied transaction goes to the nodes too, marked as declined. They authorise it with the caller's key and store one result
//! per idempotency key. So a retry gets the first result, and a caller learns nothing about a payment that it may not make.

mod facts;
mod guard;
mod order;
mod purchases;
mod screen;

use axum::http::StatusCode;
use farthing_client::edge::scoring::PaymentKind;
use farthing_client::edge::{Advice, Assessment, EdgeClient, NamedPayment, PaymentContext};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::registry::Registry;
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) use self::guard::Debit;
pub(crate) use self::order::Order;
pub(crate) use self::screen::{Booked, book, ids_without_shares};
use crate::problem::Problem;

/// What happens to a payment when the scorer is unreachable, too slow, or refuses the gateway.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum WhenDown {
    /// Respond with 503, and leave the idempotency key unused.
    #[default]
    Refuse,
    /// Book it without a score.
    Allow,
}

/// Which payments a gateway scores.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ScoringRules {
    /// Only debits of accounts with one of these name prefixes are scored. If empty, the customer is inferred.
    pub customer_prefixes: Vec<String>,
    /// A customer's payment without a context is refused.
    pub is_required: bool,
    /// The principals that may approve a payment.
    pub reviewers: Vec<String>,
}

impl ScoringRules {
    fn covers(&self, name: &str) -> bool {
        self.customer_prefixes.is_empty()
            || self
                .customer_prefixes
                .iter()
                .any(|prefix| farthing_proto::access::has_prefix(name, prefix))
    }

    /// False if an id or name certainly is no customer's.
    fn may_cover(&self, reference: &str) -> bool {
        self.covers(reference) || farthing_client::parse_id(reference).is_ok()
    }
}

/// A request's `risk_context`.
#[derive(Clone, Default)]
pub(crate) struct Context {
    pub(crate) fields: PaymentContext,
    pub(crate) is_approved: bool,
}

#[derive(Default)]
pub(crate) struct Scorer {
    pub(crate) rules: ScoringRules,
    accounts: facts::Cache,
    edge: Option<EdgeClient>,
    when_down: WhenDown,
    failures: Counter,
}

/// The scorer's advice, or `unscored` if it was down.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum RiskAdvice {
    Allow,
    Review,
    Deny,
    Unscored,
}

impl From<Advice> for RiskAdvice {
    fn from(advice: Advice) -> Self {
        match advice {
            Advice::Allow => Self::Allow,
            Advice::Review => Self::Review,
            Advice::Deny => Self::Deny,
            Advice::Unspecified => Self::Unscored,
        }
    }
}

impl Scorer {
    pub(crate) fn connect(&mut self, edge: EdgeClient, when_down: WhenDown) {
        (self.edge, self.when_down) = (Some(edge), when_down);
    }

    /// Whether a request must pass scoring. One with a context fails there if the gateway has no scorer.
    pub(crate) fn screens(&self, has_context: bool) -> bool {
        has_context || self.edge.is_some()
    }

    pub(crate) fn register(&self, registry: &mut Registry) {
        registry.register(
            "gateway_scorer_failures",
            "Calls to the risk scorer that failed or timed out",
            self.failures.clone(),
        );
    }

    /// The edge trusts the gateway with every account, so the nodes must authorise whatever a caller gets from it.
    pub(crate) fn edge(&self) -> Result<&EdgeClient, Problem> {
        self.edge.as_ref().ok_or_else(|| self.unavailable())
    }

    fn unavailable(&self) -> Problem {
        match self.edge {
            Some(_) => Problem::new(
                StatusCode::SERVICE_UNAVAILABLE,
                "scorer_unavailable",
                "the risk scorer is unavailable; retry the same request",
            ),
            None => Problem::new(
                StatusCode::UNPROCESSABLE_ENTITY,
                "scorer_not_configured",
                "this gateway runs without --scorer",
            ),
        }
    }

    pub(crate) fn failed(&self, error: &farthing_client::Error) -> Problem {
        tracing::warn!("a call to the risk scorer failed: {error}");
        self.failures.inc();
        self.unavailable()
    }

    pub(crate) async fn assess(
        &self,
        payments: &[NamedPayment],
        kinds: &[PaymentKind],
    ) -> Result<Vec<Assessment>, Problem> {
        self.edge()?
            .assess_as(payments, kinds)
            .await
            .map_err(|error| self.failed(&error))
    }
}
