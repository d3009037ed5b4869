//! Scores transactions at an edge before they are booked.
//!
//! A denied transaction goes to the nodes too, marked as declined. They authorise it with the caller's key and store one result
//! per idempotency key. So a retry gets the first result, and a caller learns nothing about a payment that it may not make.

mod payments;

use axum::http::StatusCode;
use farthing_client::billing::{Decision, TransactionResult, wire};
use farthing_client::edge::{
    Advice, Assessment, BookedPayment, EdgeClient, NamedPayment, PaymentContext,
};
use farthing_ledger::billing::{BillingStatus, LEGS_MAX};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::registry::Registry;
use schemars::JsonSchema;
use serde::Serialize;

use self::payments::ScoredPayment;
use crate::problem::Problem;
use crate::sessions::Session;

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

#[derive(Default)]
pub(crate) struct Scorer {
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
    pub(crate) fn new(edge: EdgeClient, when_down: WhenDown) -> Self {
        Self {
            edge: Some(edge),
            when_down,
            failures: Counter::default(),
        }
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
    ) -> Result<Vec<Assessment>, Problem> {
        self.edge()?
            .assess(payments)
            .await
            .map_err(|error| self.failed(&error))
    }
}

/// A transaction on its way to the nodes.
pub(crate) struct Order {
    transaction: wire::Transaction,
    /// Kept to explain a decline.
    first_amount: Option<String>,
    context: Option<PaymentContext>,
    /// Empty without a context.
    scored: Vec<ScoredPayment>,
    advice: Option<RiskAdvice>,
    is_withheld: bool,
}

impl Order {
    pub(crate) fn new(
        transaction: wire::Transaction,
        context: Option<PaymentContext>,
    ) -> Result<Self, Problem> {
        // The nodes would refuse it too, but only after the scorer has done the work.
        if context.is_some() && transaction.transfers_max() > LEGS_MAX {
            return Err(Problem::invalid(format!(
                "legs: expected at most {LEGS_MAX}; each fallback account and settlement adds one"
            )));
        }
        let scored = match context {
            Some(_) => ScoredPayment::all(&transaction),
            None => Vec::new(),
        };
        Ok(Self {
            first_amount: transaction.legs.first().and_then(|leg| leg.amount.clone()),
            transaction,
            context,
            scored,
            advice: None,
            is_withheld: false,
        })
    }

    fn payments(&self) -> impl Iterator<Item = NamedPayment> {
        self.scored.iter().map(|payment| {
            let leg = &self.transaction.legs[payment.leg];
            NamedPayment {
                debit_account: payment.payer(leg).to_owned(),
                credit_account: [&*leg.credit_account, &leg.controlling_payee].concat(),
                amount: leg.amount().to_owned(),
                code: leg.code,
                context: self.context.clone(),
            }
        })
    }

    /// Takes one assessment per scored payment, and declines the leg with the most severe one.
    fn judge(&mut self, assessments: &mut impl Iterator<Item = Assessment>) {
        let (mut action, mut worst) = (RiskAdvice::Allow, 0);
        for (payment, assessment) in self.scored.iter().zip(assessments) {
            if RiskAdvice::from(assessment.action()) > action {
                (action, worst) = (assessment.action().into(), payment.leg);
            }
            self.advice = self
                .advice
                .max(assessment.score.map(|score| score.advice().into()));
        }
        let status = match action {
            RiskAdvice::Allow => return,
            RiskAdvice::Review => BillingStatus::RiskReview,
            RiskAdvice::Deny => BillingStatus::RiskDenied,
            // The nodes report an unknown name or an invalid amount in preference to this.
            RiskAdvice::Unscored => BillingStatus::RiskNotScored,
        };
        let leg = &mut self.transaction.legs[worst];
        leg.risk_decline = Some(wire::RiskDecline {
            status: status.name().to_owned(),
            amount: leg.amount.take().unwrap_or_default(),
        });
    }
}

pub(crate) struct Booked {
    pub(crate) result: TransactionResult,
    pub(crate) advice: Option<RiskAdvice>,
}

async fn screen(session: &Session, orders: &mut [Order]) -> Result<(), Problem> {
    let payments: Vec<NamedPayment> = orders.iter().flat_map(Order::payments).collect();
    if payments.is_empty() {
        return Ok(());
    }
    if let Ok(assessments) = session.scorer.assess(&payments).await {
        let mut assessments = assessments.into_iter();
        for order in orders {
            order.judge(&mut assessments);
        }
        return Ok(());
    }
    let mut unscored: Vec<&mut Order> = orders
        .iter_mut()
        .filter(|order| !order.scored.is_empty())
        .collect();
    for order in &mut unscored {
        order.advice = Some(RiskAdvice::Unscored);
    }
    if session.scorer.when_down == WhenDown::Refuse {
        // A used key books nothing more, so the nodes may compare the content and repeat its result.
        let keys: Vec<String> = unscored
            .iter()
            .map(|order| order.transaction.key.clone())
            .collect();
        let results = session.billing.transactions(&keys).await?;
        for (order, result) in unscored.into_iter().zip(results) {
            order.is_withheld = result.is_none();
        }
    }
    Ok(())
}

/// Scores the orders, applies them in order, and lets the scorer learn from those that were booked. Returns one result each.
pub(crate) async fn book(
    session: &Session,
    mut orders: Vec<Order>,
) -> Result<Vec<Result<Booked, Problem>>, Problem> {
    screen(session, &mut orders).await?;
    let sent: Vec<wire::Transaction> = orders
        .iter_mut()
        .filter(|order| !order.is_withheld)
        .map(|order| match order.scored.is_empty() {
            true => std::mem::take(&mut order.transaction),
            false => order.transaction.clone(),
        })
        .collect();
    let mut applied = session.billing.decide_all(sent).await?.into_iter();
    let (mut results, mut observed) = (Vec::with_capacity(orders.len()), Vec::new());
    for order in orders {
        let result = if order.is_withheld {
            None
        } else {
            applied.next()
        };
        results.push(match result {
            None => Err(session.scorer.unavailable()),
            Some(Err(error)) => Err(error.into()),
            Some(Ok(Decision::Declined(result))) => Err(Problem::of_transaction(
                result,
                order.first_amount.as_deref(),
            )),
            Some(Ok(Decision::Applied(applied))) => {
                let advice = order.advice.filter(|_| !applied.replayed);
                if advice.is_some_and(|advice| advice != RiskAdvice::Unscored) {
                    let ids = payments::booked(&order.transaction, &applied);
                    observed.extend(ids.into_iter().map(|id| BookedPayment {
                        transfer_id: id.to_owned(),
                        context: order.context.clone(),
                    }));
                }
                Ok(Booked {
                    result: applied.result,
                    advice,
                })
            }
        });
    }
    // The money has moved, so a failure here must not fail the request.
    if let Some(edge) = &session.scorer.edge
        && let Err(error) = edge.observe(&observed).await
    {
        session.scorer.failed(&error);
    }
    Ok(results)
}
