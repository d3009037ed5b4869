//! One of a round's callers. It names every original by key, and resends each request until it has a result.

use std::time::Duration;

use anyhow::Context as _;
use farthing_client::billing::{
    AccountStateChange, Billing, Decision, Leg, Transaction, TransactionResult,
};
use rand::Rng as _;
use rand::rngs::StdRng;

use super::check::{Action, Call, Terms};
use super::{HOUSE, SPENDER, SUSPENSE, money};
use crate::hosts::until;

const CALLS: usize = 12;

pub(super) struct Caller {
    pub(super) billing: Billing,
    /// Also the key of its first top-up.
    pub(super) wallet: String,
    pub(super) grant_ids: Vec<String>,
    pub(super) number: u64,
    pub(super) random: StdRng,
    pub(super) calls: Vec<Call>,
}

impl Caller {
    pub(super) async fn run(mut self) -> anyhow::Result<Vec<Call>> {
        let mut charges = Vec::new();
        while self.calls.len() < CALLS {
            let amount = self.random.random_range(1..=20);
            let terms = Terms {
                amount,
                by_spender: self.random.random_ratio(1, 4),
                cash_only: self.random.random_ratio(1, 8),
            };
            match self.random.random_range(0..24) {
                _ if self.number == 0 && (4..6).contains(&self.calls.len()) => {
                    for action in [
                        Action::SetFrozen(true),
                        Action::TopUp(amount),
                        Action::Chargeback(1),
                        Action::SetFrozen(false),
                    ] {
                        self.send(action).await?;
                    }
                }
                2 => _ = self.send(Action::TopUp(amount)).await?,
                3 => charges.extend(self.send(Action::Incurred(terms)).await?),
                4..9 if let Some(of) = charges.pop() => {
                    _ = self.send(Action::Refund { of }).await?
                }
                9..16 => {
                    if let Some(of) = self.send(Action::Hold(terms)).await? {
                        let cost = self.random.random_range(0..=amount + 3);
                        self.send(Action::Settle { of, cost }).await?;
                    }
                }
                _ => charges.extend(self.send(Action::Charge(terms)).await?),
            }
        }
        Ok(self.calls)
    }

    /// The key of the call at this time, or else of the next call.
    fn key(&self, time: Option<u64>) -> String {
        let step = self
            .calls
            .iter()
            .take_while(|call| Some(call.time) != time)
            .count();
        format!("{}:{}:{step}", self.wallet, self.number)
    }

    /// Returns its time, if it was booked.
    async fn send(&mut self, action: Action) -> anyhow::Result<Option<u64>> {
        tokio::time::sleep(Duration::from_millis(self.random.random_range(0..250))).await;
        let result = self.result(action).await?;
        let (movements, mut credit) = (&result.movements, [0; 2]);
        for part in movements
            .iter()
            .flat_map(|movement| &movement.draw)
            .flat_map(|draw| &draw.grants)
        {
            let grant = self
                .grant_ids
                .iter()
                .position(|id| *id == part.grant_id)
                .context("an unknown grant paid")?;
            credit[grant] += part.amount.parse::<i64>()?;
        }
        self.calls.push(Call {
            action,
            time: result.timestamp,
            status: result.status.clone(),
            credit,
            names_spender: movements.iter().all(|movement| movement.spender == SPENDER),
            is_suspended: movements.iter().any(|movement| movement.suspended),
        });
        Ok((result.status == "ok").then_some(result.timestamp))
    }

    async fn result(&self, action: Action) -> anyhow::Result<TransactionResult> {
        let (key, wallet) = (self.key(None), &self.wallet);
        let leg = match action {
            Action::Charge(terms) => Leg::transfer(wallet, HOUSE, money(terms.amount)?),
            Action::Incurred(terms) => {
                Leg::transfer(wallet, HOUSE, money(terms.amount)?).incurred()
            }
            Action::Hold(terms) => Leg::hold(wallet, HOUSE, money(terms.amount)?),
            Action::Settle { of, cost } => {
                Leg::settle_by_key(self.key(Some(of)), money(cost)?).incurred()
            }
            Action::Refund { of } => Leg::refund_by_key(self.key(Some(of))),
            Action::TopUp(amount) => {
                Leg::transfer(HOUSE, wallet, money(amount)?).suspense_account(SUSPENSE)
            }
            Action::Chargeback(amount) => {
                Leg::refund_by_key(wallet).amount(money(amount)?).incurred()
            }
            Action::SetFrozen(is_frozen) => {
                let change = if is_frozen {
                    AccountStateChange::freeze(key, wallet)
                } else {
                    AccountStateChange::unfreeze(key, wallet)
                };
                return Ok(until("a freeze got no result", || {
                    self.billing.change_account_state(change.clone())
                })
                .await?
                .result);
            }
        };
        let terms = match action {
            Action::Charge(terms) | Action::Incurred(terms) | Action::Hold(terms) => terms,
            _ => Terms::default(),
        };
        let transaction = Transaction::new(key)
            .include_balances()
            .spender(if terms.by_spender { SPENDER } else { "" })
            .leg(if terms.cash_only {
                leg.cash_only()
            } else {
                leg
            });
        Ok(
            match until("a call got no result", || {
                self.billing.decide(transaction.clone())
            })
            .await?
            {
                Decision::Applied(applied) => applied.result,
                Decision::Declined(result) => result,
            },
        )
    }
}
