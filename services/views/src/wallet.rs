//! Wallets, with their credit grants, spending limits and alert.

use farthing_client::billing::wire;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{Decimal, Format, Http, all, non_empty};

#[derive(Debug, Serialize, JsonSchema)]
pub struct SpendingLimit<F: Format = Http> {
    /// A label, or a client such as `client/agent`. Null for the account's own limit.
    pub spender: Option<String>,
    pub period: String,
    pub amount: Decimal,
    /// Spent or held in the current window.
    pub spent: Decimal,
    pub remaining: Decimal,
    /// Null for a lifetime limit.
    pub resets_at: Option<F::Time>,
    /// The percentages of `amount` at which it emits an event, in ascending order.
    pub thresholds: Vec<u32>,
}

impl<F: Format> From<wire::SpendingLimit> for SpendingLimit<F> {
    fn from(limit: wire::SpendingLimit) -> Self {
        Self {
            spender: non_empty(limit.spender),
            period: limit.period,
            amount: Decimal(limit.amount),
            spent: Decimal(limit.spent),
            remaining: Decimal(limit.remaining),
            resets_at: F::unless_never(limit.resets_at),
            thresholds: limit.thresholds,
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct CreditGrant<F: Format = Http> {
    pub id: String,
    pub amount: Decimal,
    /// Neither spent nor held.
    pub remaining: Decimal,
    pub held: Decimal,
    /// Null if it could be spent as soon as it was granted.
    pub starts_at: Option<F::Time>,
    pub expires_at: Option<F::Time>,
    pub priority: u32,
    /// The account, if it may pay exactly one.
    pub payee_id: Option<String>,
    /// All that it may pay: account ids and name prefixes. Empty if it may pay any account.
    pub payees: Vec<String>,
    /// Receives what expires or is revoked; null if that returns to the funding account.
    pub remainder_to_id: Option<String>,
}

impl<F: Format> From<wire::CreditGrant> for CreditGrant<F> {
    fn from(grant: wire::CreditGrant) -> Self {
        Self {
            id: grant.id,
            amount: Decimal(grant.amount),
            remaining: Decimal(grant.remaining),
            held: Decimal(grant.held),
            starts_at: F::unless_never(grant.starts_at),
            expires_at: F::unless_never(grant.expires_at),
            priority: grant.priority,
            payee_id: non_empty(grant.payee_id),
            payees: grant.payees,
            remainder_to_id: non_empty(grant.remainder_to_id),
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct LowBalanceAlert {
    pub below: Decimal,
    pub rearm_at: Decimal,
    /// Whether it waits to be re-armed.
    pub is_low: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct Wallet<F: Format = Http> {
    pub account_id: String,
    pub name: F::Text,
    pub currency: F::Text,
    /// The balance without credit and holds. It is negative in debt.
    pub cash: Decimal,
    /// Credit that has started, and is neither held nor expired.
    pub credit: Decimal,
    /// Unexpired grants, in spending order.
    pub grants: Vec<CreditGrant<F>>,
    /// The account's own limits, and then those of up to 200 spenders.
    pub limits: Vec<SpendingLimit<F>>,
    /// The `from_spender` for further limits; null if there are none.
    pub next_spender: Option<String>,
    pub alert: Option<LowBalanceAlert>,
}

impl<F: Format> From<wire::WalletView> for Wallet<F> {
    fn from(view: wire::WalletView) -> Self {
        Self {
            account_id: view.account_id,
            name: F::text(view.name),
            currency: F::text(view.currency),
            cash: Decimal(view.cash),
            credit: Decimal(view.credit),
            grants: all(view.grants),
            limits: all(view.limits),
            next_spender: non_empty(view.next_spender),
            alert: view.alert.map(|alert| LowBalanceAlert {
                below: Decimal(alert.below),
                rearm_at: Decimal(alert.rearm_at),
                is_low: alert.is_low,
            }),
        }
    }
}
