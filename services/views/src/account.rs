//! Accounts and their balances.

use std::collections::BTreeMap;

use farthing_client::billing::{AccountFlag, AccountView, BalanceAmounts, wire};
use farthing_ledger::Balances;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{Decimal, Format, Http, non_empty};

#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Totals {
    pub debits_pending: Decimal,
    pub debits_posted: Decimal,
    pub credits_pending: Decimal,
    pub credits_posted: Decimal,
}

impl Totals {
    #[must_use]
    pub fn new(amounts: Option<BalanceAmounts>, scale: u32) -> Self {
        let amounts = amounts.unwrap_or_default();
        Self {
            debits_pending: Decimal::new(&amounts.debits_pending, scale),
            debits_posted: Decimal::new(&amounts.debits_posted, scale),
            credits_pending: Decimal::new(&amounts.credits_pending, scale),
            credits_posted: Decimal::new(&amounts.credits_posted, scale),
        }
    }

    /// From minor units.
    #[must_use]
    pub fn of_units(balances: &Balances, scale: u8) -> Self {
        Self {
            debits_pending: Decimal::of_units(balances.debits_pending, scale),
            debits_posted: Decimal::of_units(balances.debits_posted, scale),
            credits_pending: Decimal::of_units(balances.credits_pending, scale),
            credits_posted: Decimal::of_units(balances.credits_posted, scale),
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct AccountDetails<F: Format = Http> {
    pub id: String,
    pub name: F::Text,
    /// What an unnamed account of Farthing's services is for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    pub ledger: u32,
    pub currency: F::Text,
    pub code: u32,
    pub description: String,
    pub metadata: BTreeMap<String, String>,
    /// Null when debits are unlimited.
    pub overdraft_limit: Option<Decimal>,
    pub credits_must_not_exceed_debits: bool,
    pub closed: bool,
    /// Counts the writes of name, description, metadata and limit.
    pub version: u64,
    pub created_at: F::Time,
}

impl<F: Format> From<AccountView> for AccountDetails<F> {
    fn from(view: AccountView) -> Self {
        let account = view.account.unwrap_or_default();
        let has = |flag: AccountFlag| account.flags.contains(&i32::from(flag));
        Self {
            credits_must_not_exceed_debits: has(AccountFlag::CreditsMustNotExceedDebits),
            closed: has(AccountFlag::Closed),
            id: account.id,
            name: F::text(view.name),
            label: non_empty(view.label),
            ledger: account.ledger,
            currency: F::text(view.currency),
            code: account.code,
            description: view.description,
            metadata: view.metadata,
            overdraft_limit: view.overdraft_limit.map(|it| Decimal::new(&it, view.scale)),
            version: view.version,
            created_at: account.timestamp.into(),
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct Account<F: Format = Http> {
    #[serde(flatten)]
    pub details: AccountDetails<F>,
    /// Posted credits minus posted debits.
    pub balance: Decimal,
    /// The balance minus open holds, plus the overdraft limit. With `credits_must_not_exceed_debits`: posted debits minus all credits.
    pub available: Decimal,
    /// The granted credit that is part of `available`. Absent without grants.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credit: Option<Decimal>,
    pub totals: Totals,
    /// What a payer quotes in a bank transfer to top it up (ISO 11649), if it is a wallet of a rail with deposits.
    pub deposit_reference: String,
    /// `open`, `frozen` or `closed`.
    pub state: String,
}

impl<F: Format> From<AccountView> for Account<F> {
    fn from(view: AccountView) -> Self {
        let amounts = view.account.clone().map(|it| BalanceAmounts {
            debits_pending: it.debits_pending,
            debits_posted: it.debits_posted,
            credits_pending: it.credits_pending,
            credits_posted: it.credits_posted,
        });
        let reference = view.account.as_ref().and_then(|account| {
            let id = farthing_client::AccountId(farthing_client::parse_id(&account.id).ok()?);
            Some(farthing_rails::cash::reference::of(id, account.timestamp))
        });
        Self {
            state: view.state.clone(),
            deposit_reference: reference.unwrap_or_default(),
            balance: Decimal::new(&view.balance, view.scale),
            available: Decimal::new(&view.available, view.scale),
            credit: (!view.credit.is_empty()).then(|| Decimal::new(&view.credit, view.scale)),
            totals: Totals::new(amounts, view.scale),
            details: view.into(),
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct AccountBalance<F: Format = Http> {
    pub account_id: String,
    pub name: F::Text,
    /// Posted credits minus posted debits, including granted credit.
    pub balance: Decimal,
    /// The part of it that open holds reserve.
    pub held: Decimal,
}

impl<F: Format> From<wire::AccountBalance> for AccountBalance<F> {
    fn from(balance: wire::AccountBalance) -> Self {
        Self {
            account_id: balance.account_id,
            name: F::text(balance.name),
            balance: Decimal(balance.balance),
            held: Decimal(balance.held),
        }
    }
}
