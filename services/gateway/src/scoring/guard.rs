//! Scores a debit that is no transaction leg: a stream's funding, a payout, a grant or a sweep.

use farthing_client::billing::wire;

use super::{Context, Order, screen};
use crate::problem::Problem;
use crate::sessions::Session;

pub(crate) struct Debit(Order);

impl Debit {
    pub(crate) async fn score(
        session: &Session,
        payer: &str,
        payee: &str,
        amount: &str,
        context: Option<Context>,
    ) -> Result<Self, Problem> {
        let leg = wire::Leg {
            debit_account: payer.to_owned(),
            credit_account: payee.to_owned(),
            amount: Some(amount.to_owned()),
            ..Default::default()
        };
        let mut orders = [Order::new(
            session,
            wire::Transaction {
                legs: vec![leg],
                ..Default::default()
            },
            context,
        )?];
        // The nodes do not see a refused debit, so they cannot hide another tenant's advice.
        if orders[0].is_screened {
            let view = session.billing.account(payer).await?;
            let view = view.ok_or_else(|| Problem::not_found("account"))?;
            // A provider's payout must not depend on the scorer.
            orders[0].is_screened = session.scorer.rules.covers(&view.name);
        }
        screen::prepare(session, &mut orders).await?;
        screen::score_round(session, &mut orders).await;
        let [order] = orders;
        Ok(Self(order))
    }

    /// Why it must not be sent yet. This says nothing about an earlier request with its key.
    pub(crate) fn withheld(&mut self) -> Option<Problem> {
        self.0.withheld.take()
    }

    /// Why it must not be booked, unless its key is already used.
    pub(crate) fn refusal(&mut self) -> Option<Problem> {
        self.withheld().or_else(|| {
            Some(Problem::declined(
                &self.0.transaction.legs[0].risk_decline.as_ref()?.status,
            ))
        })
    }

    /// Enforces the refusal of a change that shares the keys of transactions.
    pub(crate) async fn enforce(&mut self, session: &Session, key: &str) -> Result<(), Problem> {
        match self.refusal() {
            Some(problem)
                if !screen::is_used(
                    session.billing.transactions(&[key]).await?.pop().flatten(),
                ) =>
            {
                Err(problem)
            }
            _ => Ok(()),
        }
    }

    pub(crate) async fn booked(self, session: &Session, transfer_ids: &[String], replayed: bool) {
        if self.0.is_scored() && !replayed {
            screen::observe(session, &[(self.0, transfer_ids.to_vec())]).await;
        }
    }
}
