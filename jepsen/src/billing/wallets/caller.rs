//! One of a round's callers. It names every original by key, and resends each request until it has a result.

use std::time::Duration;

use anyhow::Context as _;
use farthing_client::billing::{
    AccountStateChange, Billing, Decision, Leg, Share, Transaction, TransactionResult,
};
use rand::Rng as _;
use rand::rngs::StdRng;

use super::check::{Action, Call, Settlement, Terms};
use super::{HOUSE, INCOME, MISSING, PROVIDER, SPENDER, SUSPENSE, money};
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

fn amounts<'a>(texts: impl Iterator<Item = &'a String>) -> anyhow::Result<Vec<i64>> {
    texts
        .filter(|text| !text.is_empty())
        .map(|text| Ok(text.parse()?))
        .collect()
}

fn shared(leg: Leg, percent: i64) -> Leg {
    leg.shares((percent > 0).then(|| Share::percent(PROVIDER, percent.to_string())))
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
                pays_unlisted: self.random.random_ratio(1, 12),
                share_percent: [0, 33, 70][self.random.random_range(0..3)],
            };
            match self.random.random_range(0..24) {
                _ if self.number == 0 && (4..6).contains(&self.calls.len()) => {
                    for action in [
                        Action::SetFrozen(true),
                        Action::TopUp(amount),
                        Action::Chargeback(1),
                        Action::Charge(terms),
                        Action::SetFrozen(false),
                    ] {
                        self.send(action).await?;
                    }
                }
                1 => _ = self.send(Action::StrayTopUp(amount)).await?,
                2 => _ = self.send(Action::TopUp(amount)).await?,
                3 => charges.extend(self.send(Action::Incurred(terms)).await?),
                4..9 if let Some(of) = charges.pop() => {
                    let amount = self.random.random_bool(0.7).then_some(1 + amount / 3);
                    let payee_bears = self.random.random_ratio(1, 5);
                    let refunded = self
                        .send(Action::Refund {
                            of,
                            amount,
                            payee_bears,
                        })
                        .await?;
                    charges.extend(refunded.and(amount).map(|_| of));
                }
                9..16 => {
                    if let Some(of) = self.send(Action::Hold(terms)).await? {
                        let is_late = self.random.random_ratio(1, 6);
                        if is_late {
                            self.send(Action::Void { of }).await?;
                        }
                        let settlement = Settlement {
                            of,
                            cost: self.random.random_range(1..=2 * amount),
                            is_incurred: is_late || self.random.random(),
                            share_percent: terms.share_percent,
                        };
                        self.send(Action::Settle(settlement)).await?;
                        charges.push(of);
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
        let (shares, movements): (Vec<_>, Vec<_>) = result
            .movements
            .iter()
            .partition(|movement| movement.is_share);
        let mut credit = [0; 2];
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
        let draws = movements.iter().flat_map(|movement| &movement.draw);
        self.calls.push(Call {
            action,
            time: result.timestamp,
            status: result.status.clone(),
            cause: result.cause.clone(),
            amounts: amounts(movements.iter().map(|movement| &movement.amount))?,
            shares: amounts(shares.iter().map(|movement| &movement.amount))?,
            shortfall: amounts(draws.map(|draw| &draw.shortfall))?.iter().sum(),
            credit,
            names_spender: movements.iter().all(|movement| movement.spender == SPENDER),
            is_suspended: movements.iter().any(|movement| movement.suspended),
        });
        Ok((result.status == "ok").then_some(result.timestamp))
    }

    async fn result(&self, action: Action) -> anyhow::Result<TransactionResult> {
        let (key, wallet) = (self.key(None), &self.wallet);
        let terms = match action {
            Action::Charge(terms) | Action::Incurred(terms) | Action::Hold(terms) => terms,
            _ => Terms::default(),
        };
        let payee = if terms.pays_unlisted { INCOME } else { HOUSE };
        let charge = shared(
            Leg::transfer(wallet, payee, money(terms.amount)?),
            terms.share_percent,
        );
        let leg = match action {
            Action::Charge(_) => charge,
            Action::Incurred(_) => charge.incurred(),
            Action::Hold(_) => Leg::hold(wallet, payee, money(terms.amount)?),
            Action::Void { of } => Leg::void_by_key(self.key(Some(of))),
            Action::Settle(settlement) => {
                let leg =
                    Leg::settle_by_key(self.key(Some(settlement.of)), money(settlement.cost)?);
                let leg = shared(leg, settlement.share_percent);
                if settlement.is_incurred {
                    leg.incurred()
                } else {
                    leg
                }
            }
            Action::Refund {
                of,
                amount,
                payee_bears,
            } => {
                let mut leg = Leg::refund_by_key(self.key(Some(of)));
                if let Some(amount) = amount {
                    leg = leg.amount(money(amount)?);
                }
                if payee_bears { leg.payee_bears() } else { leg }
            }
            Action::StrayTopUp(amount) => {
                Leg::transfer(HOUSE, MISSING, money(amount)?).suspense_account(SUSPENSE)
            }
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
