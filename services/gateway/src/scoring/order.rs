//! A transaction on its way to the nodes, and what scoring decided about it.

use axum::http::StatusCode;
use farthing_client::billing::wire;
use farthing_client::edge::scoring::{PaymentKind, PurchaseDetails};
use farthing_client::edge::{Advice, Assessment, BookedPayment, NamedPayment};
use farthing_ledger::amount;
use farthing_ledger::billing::{BillingStatus, LEGS_MAX};

use super::facts::{Facts, Original};
use super::purchases::{self, Purchase, Unscorable};
use super::{Context, RiskAdvice, ScoringRules};
use crate::problem::Problem;
use crate::sessions::Session;

pub(crate) struct Order {
    pub(super) transaction: wire::Transaction,
    /// Kept to explain a decline.
    pub(super) first_amount: Option<String>,
    pub(super) context: Option<Context>,
    /// It may hold a purchase.
    pub(super) is_screened: bool,
    pub(super) purchases: Vec<Purchase>,
    /// One for each purchase, once it is scored.
    advised: Vec<Advice>,
    pub(super) advice: Option<RiskAdvice>,
    /// Why it is not sent. Its key stays unused.
    pub(super) withheld: Option<Problem>,
}

impl Order {
    pub(crate) fn new(
        session: &Session,
        transaction: wire::Transaction,
        context: Option<Context>,
    ) -> Result<Self, Problem> {
        let rules = &session.scorer.rules;
        let is_screened = session.scorer.screens(context.is_some())
            && transaction
                .legs
                .iter()
                .any(|leg| purchases::may_charge(leg, rules));
        if session.scorer.edge.is_some()
            && context.as_ref().is_some_and(|context| context.is_approved)
            && !rules.reviewers.contains(&session.principal)
        {
            return Err(Problem::new(
                StatusCode::FORBIDDEN,
                "permission_denied",
                "risk_context.approved: this client is not a --reviewer of the gateway",
            ));
        }
        let context = Some(context.unwrap_or_default()).filter(|context| {
            !rules.is_required || context.is_approved || !context.fields.device_id.is_empty()
        });
        // The nodes would refuse it too, but only after the scorer has done the work.
        if is_screened && transaction.transfers_max() > LEGS_MAX {
            return Err(Problem::invalid(format!(
                "legs: expected at most {LEGS_MAX}; each fallback account, share and settlement adds one"
            )));
        }
        Ok(Self {
            first_amount: transaction.legs.first().and_then(|leg| leg.amount.clone()),
            transaction,
            context,
            is_screened,
            purchases: Vec::new(),
            advised: Vec::new(),
            advice: None,
            withheld: None,
        })
    }

    pub(super) fn find_purchases(&mut self, facts: &Facts, rules: &ScoringRules) {
        match purchases::find(&self.transaction.legs, facts, rules) {
            Ok(purchases) if purchases.is_empty() || self.context.is_some() => {
                self.purchases = purchases
            }
            Ok(_) => self.lacks_context(),
            Err(Unscorable(index)) => {
                let leg = &self.transaction.legs[index];
                if !leg.original_key.is_empty() && matches!(facts.original(leg), Original::Unknown)
                {
                    // The hold may be in flight, and a decline would use up this key.
                    self.withheld = Some(Problem::invalid(format!(
                        "legs[{index}].original_key: its hold was not found; wait for its result, then send this request again"
                    )));
                } else {
                    self.decline(index, BillingStatus::RiskNotScored);
                }
            }
        }
    }

    pub(super) fn lacks_context(&mut self) {
        self.withheld = Some(Problem::new(
            StatusCode::UNPROCESSABLE_ENTITY,
            "risk_context_required",
            "this gateway scores every payment of a customer; add risk_context with a device_id and retry with the same key",
        ));
    }

    pub(super) fn payments(&self) -> impl Iterator<Item = NamedPayment> {
        self.purchases.iter().map(|purchase| NamedPayment {
            debit_account: purchase.payer.id.clone(),
            credit_account: purchase.payee.id.clone(),
            amount: amount::format(purchase.units, purchase.payer.scale as u8).unwrap_or_default(),
            code: purchase.code,
            context: self.context.as_ref().map(|context| context.fields.clone()),
        })
    }

    fn is_approved(&self) -> bool {
        self.context
            .as_ref()
            .is_some_and(|context| context.is_approved)
    }

    /// Takes one assessment per purchase, and declines the leg with the most severe one.
    pub(super) fn judge(&mut self, assessments: &mut impl Iterator<Item = Assessment>) {
        let (mut action, mut worst) = (RiskAdvice::Allow, 0);
        for (purchase, assessment) in self.purchases.iter().zip(assessments) {
            if RiskAdvice::from(assessment.action()) > action {
                (action, worst) = (assessment.action().into(), purchase.leg);
            }
            self.advised
                .push(assessment.score.unwrap_or_default().advice());
        }
        self.advice = self.advised.iter().copied().map(RiskAdvice::from).max();
        match action {
            RiskAdvice::Unscored => self.decline(worst, BillingStatus::RiskNotScored),
            RiskAdvice::Review if !self.is_approved() => {
                self.decline(worst, BillingStatus::RiskReview)
            }
            RiskAdvice::Deny if !self.is_approved() => {
                self.decline(worst, BillingStatus::RiskDenied)
            }
            _ => {}
        }
    }

    /// The nodes report an unknown name or an invalid amount in preference to this status.
    fn decline(&mut self, leg: usize, status: BillingStatus) {
        let leg = &mut self.transaction.legs[leg];
        leg.risk_decline = Some(wire::RiskDecline {
            status: status.name().to_owned(),
            amount: leg.amount.take().unwrap_or_default(),
        });
    }

    pub(super) fn is_scored(&self) -> bool {
        !self.advised.is_empty()
    }

    /// Whether one transfer is the whole purchase, so that its amount needs no correction.
    pub(super) fn is_whole(&self, ids: &[String]) -> bool {
        ids.len() == 1
    }

    /// What the scorer learns from the booked transfers: for each customer the largest one, with their total.
    /// It finds settlements by itself.
    /// `facts` has the transfers unless the order [is whole](Self::is_whole).
    pub(super) fn learned(
        &self,
        ids: &[String],
        facts: &Facts,
    ) -> Vec<(BookedPayment, PurchaseDetails)> {
        let learned = self
            .purchases
            .iter()
            .zip(&self.advised)
            .filter(|(purchase, _)| purchase.kind != PaymentKind::Settlement)
            .filter_map(|(purchase, advice)| {
                let (transfer_id, total_units) = match ids {
                    [only] if self.is_whole(ids) => (only.clone(), String::new()),
                    _ => {
                        let parts = purchase.booked(ids, facts);
                        let (largest, _) = parts.iter().rev().max_by_key(|(_, units)| *units)?;
                        (
                            (*largest).clone(),
                            parts
                                .iter()
                                .fold(0, |sum: u128, (_, units)| sum.saturating_add(*units))
                                .to_string(),
                        )
                    }
                };
                let context = self.context.as_ref().map(|context| context.fields.clone());
                Some((
                    BookedPayment {
                        transfer_id,
                        context,
                    },
                    PurchaseDetails {
                        total_units,
                        advice: (*advice).into(),
                        approved: self.is_approved(),
                        kind: purchase.kind.into(),
                    },
                ))
            });
        learned.collect()
    }
}
