//! Balances, credit and limits as responses show them.

use farthing_client::billing::wire;
use schemars::JsonSchema;
use serde::Serialize;

use crate::views::{Decimal, Timestamp, non_empty};

pub(crate) fn all<W, T: From<W>>(messages: Vec<W>) -> Vec<T> {
    messages.into_iter().map(T::from).collect()
}

fn unless_never(time: u64) -> Option<Timestamp> {
    (time != 0).then(|| time.into())
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct AccountBalance {
    account_id: String,
    name: Option<String>,
    /// Posted credits minus posted debits, including granted credit.
    balance: Decimal,
    /// The part of it that open holds reserve.
    held: Decimal,
}

impl From<wire::AccountBalance> for AccountBalance {
    fn from(balance: wire::AccountBalance) -> Self {
        Self {
            account_id: balance.account_id,
            name: non_empty(balance.name),
            balance: Decimal(balance.balance),
            held: Decimal(balance.held),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Draw {
    /// The part of the amount that is granted credit; absent if zero.
    #[serde(skip_serializing_if = "Option::is_none")]
    credit_amount: Option<Decimal>,
    /// How much less it moved than was asked for; absent if zero.
    #[serde(skip_serializing_if = "Option::is_none")]
    shortfall: Option<Decimal>,
    /// The part of the amount that became debt; absent if zero.
    #[serde(skip_serializing_if = "Option::is_none")]
    debt: Option<Decimal>,
    /// The grants of `credit_amount`, in spending order; absent if there are none, or the key may not read the wallet.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    grants: Vec<GrantPart>,
}

#[derive(Serialize, JsonSchema)]
struct GrantPart {
    grant_id: String,
    amount: Decimal,
}

impl From<wire::GrantPart> for GrantPart {
    fn from(part: wire::GrantPart) -> Self {
        Self {
            grant_id: part.grant_id,
            amount: Decimal(part.amount),
        }
    }
}

impl From<Option<wire::Draw>> for Draw {
    fn from(draw: Option<wire::Draw>) -> Self {
        let draw = draw.unwrap_or_default();
        let unless_zero =
            |text: String| (!text.trim_matches(['0', '.']).is_empty()).then_some(Decimal(text));
        Self {
            credit_amount: unless_zero(draw.credit_amount),
            shortfall: unless_zero(draw.shortfall),
            debt: unless_zero(draw.debt),
            grants: all(draw.grants),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Movement {
    /// What the transfer moved or reserved.
    amount: Decimal,
    #[serde(flatten)]
    draw: Draw,
    /// The label that it was spent under; absent if there is none, or the key may not read the wallet.
    #[serde(skip_serializing_if = "Option::is_none")]
    spender: Option<String>,
    /// True if it went to the suspense account; otherwise absent.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    suspended: bool,
}

impl From<wire::Movement> for Movement {
    fn from(movement: wire::Movement) -> Self {
        Self {
            amount: Decimal(movement.amount),
            draw: movement.draw.into(),
            spender: non_empty(movement.spender),
            suspended: movement.suspended,
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SpendingLimit {
    /// Null for the account's own limit.
    spender: Option<String>,
    period: String,
    amount: Decimal,
    /// Spent or held in the current window.
    spent: Decimal,
    remaining: Decimal,
    /// Null for a lifetime limit.
    resets_at: Option<Timestamp>,
}

impl From<wire::SpendingLimit> for SpendingLimit {
    fn from(limit: wire::SpendingLimit) -> Self {
        Self {
            spender: non_empty(limit.spender),
            period: limit.period,
            amount: Decimal(limit.amount),
            spent: Decimal(limit.spent),
            remaining: Decimal(limit.remaining),
            resets_at: unless_never(limit.resets_at),
        }
    }
}

#[derive(Serialize, JsonSchema)]
struct CreditGrant {
    id: String,
    amount: Decimal,
    /// Neither spent nor held.
    remaining: Decimal,
    held: Decimal,
    expires_at: Option<Timestamp>,
    priority: u32,
    /// The only account that it may pay.
    payee_id: Option<String>,
    /// Receives what expires or is revoked; null if that returns to the funding account.
    remainder_to_id: Option<String>,
}

impl From<wire::CreditGrant> for CreditGrant {
    fn from(grant: wire::CreditGrant) -> Self {
        Self {
            id: grant.id,
            amount: Decimal(grant.amount),
            remaining: Decimal(grant.remaining),
            held: Decimal(grant.held),
            expires_at: unless_never(grant.expires_at),
            priority: grant.priority,
            payee_id: non_empty(grant.payee_id),
            remainder_to_id: non_empty(grant.remainder_to_id),
        }
    }
}

#[derive(Serialize, JsonSchema)]
struct LowBalanceAlert {
    below: Decimal,
    rearm_at: Decimal,
    /// Whether it waits to be re-armed.
    is_low: bool,
    /// Whether it follows the posted balance.
    ignore_holds: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Wallet {
    account_id: String,
    name: Option<String>,
    currency: Option<String>,
    /// The balance without credit and holds. It is negative in debt.
    cash: Decimal,
    /// Credit that is neither held nor expired.
    credit: Decimal,
    /// Unexpired grants, in spending order.
    grants: Vec<CreditGrant>,
    /// The account's own limits, and then those of up to 200 spenders.
    limits: Vec<SpendingLimit>,
    /// The `from_spender` for further limits; null if there are none.
    next_spender: Option<String>,
    alert: Option<LowBalanceAlert>,
}

impl From<wire::WalletView> for Wallet {
    fn from(view: wire::WalletView) -> Self {
        Self {
            account_id: view.account_id,
            name: non_empty(view.name),
            currency: non_empty(view.currency),
            cash: Decimal(view.cash),
            credit: Decimal(view.credit),
            grants: all(view.grants),
            limits: all(view.limits),
            next_spender: non_empty(view.next_spender),
            alert: view.alert.map(|alert| LowBalanceAlert {
                below: Decimal(alert.below),
                rearm_at: Decimal(alert.rearm_at),
                is_low: alert.is_low,
                ignore_holds: alert.ignore_holds,
            }),
        }
    }
}
