//! Payments, and the declines that they and transactions can end in.

use std::collections::BTreeMap;

use farthing_client::billing::wire;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{Decimal, Format, Http, SpendingLimit, all, non_empty};

/// A charge or a hold, with its settlement, shares and refunds.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Payment<F: Format = Http> {
    /// The id of its charge or hold.
    pub id: String,
    /// `held`, `paid`, `partly_refunded`, `refunded`, `voided`, `expired` or `declined`.
    pub status: String,
    /// The idempotency key of its first step. Shown within its key space, and with `support`.
    pub key: F::Text,
    pub client: F::Text,
    /// That of its charge or settlement, or else of its hold.
    pub description: String,
    pub metadata: BTreeMap<String, String>,
    /// Those of its charge or settlement, before refunds.
    pub quantities: BTreeMap<String, u64>,
    /// The time of use that its charge or settlement stated.
    pub used_at: Option<F::Time>,
    /// The labels that it was spent under. Empty unless the caller may read the wallet.
    pub spenders: Vec<String>,
    pub payer_id: F::Text,
    pub payer_name: F::Text,
    pub payee_id: F::Text,
    pub payee_name: F::Text,
    pub currency: F::Text,
    /// What its hold reserved, also once the hold has ended.
    pub held: Decimal,
    /// What was collected, before refunds.
    pub charged: Decimal,
    /// The part of `charged` that granted credit paid.
    pub paid_by_credit: Decimal,
    /// The part of `charged` that went to shares, before refunds.
    pub shared: Decimal,
    pub refunded: Decimal,
    /// The part of the cost that could not be collected.
    pub shortfall: Decimal,
    /// The part of `charged` that became debt.
    pub debt: Decimal,
    /// Only those whose payee or recipient the caller may read.
    pub shares: Vec<PaymentShare<F>>,
    /// Oldest first, with at most 1,000 refunds.
    pub timeline: Vec<PaymentStep<F>>,
    pub decline: Option<Decline<F>>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct PaymentShare<F: Format = Http> {
    pub account_id: String,
    pub account_name: F::Text,
    pub amount: Decimal,
    /// What refunds have taken back.
    pub refunded: Decimal,
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct PaymentStep<F: Format = Http> {
    /// `held`, `charged`, `voided`, `expired`, `refunded` or `declined`.
    pub kind: String,
    pub amount: Decimal,
    /// Absent for an expiry or a decline.
    pub transfer_id: F::Text,
    pub key: F::Text,
    pub client: F::Text,
    pub description: String,
    pub created_at: F::Time,
}

/// The amount and accounts are those of the declined leg.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Decline<F: Format = Http> {
    pub transaction_id: String,
    /// A stable code, such as `exceeds_credits`.
    pub status: String,
    /// `funds`, `unusable_credit`, `limit`, `freeze` or `closure`, unless the status says it all.
    pub cause: F::Text,
    /// The status and cause in words.
    pub reason: String,
    pub key: F::Text,
    pub client: F::Text,
    pub description: String,
    pub spender: F::Text,
    pub amount: Option<Decimal>,
    pub currency: F::Text,
    pub debit_account_id: F::Text,
    pub debit_account_name: F::Text,
    pub credit_account_id: F::Text,
    pub credit_account_name: F::Text,
    /// The debit account's balance at that time.
    pub balance: Option<Decimal>,
    /// The part of it that holds reserved.
    pub held: Option<Decimal>,
    pub exceeded_limit: Option<SpendingLimit<F>>,
    pub created_at: F::Time,
}

/// A declined payment can lack amounts, and a decimal is never empty.
fn or_zero(amount: String) -> Decimal {
    Decimal(non_empty(amount).unwrap_or_else(|| "0".to_owned()))
}

impl<F: Format> From<wire::PaymentView> for Payment<F> {
    fn from(view: wire::PaymentView) -> Self {
        Self {
            id: view.id,
            status: view.status,
            key: F::text(view.key),
            client: F::text(view.client),
            description: view.description,
            metadata: view.metadata,
            quantities: view.quantities,
            used_at: F::unless_never(view.used_at),
            spenders: view.spenders,
            payer_id: F::text(view.payer_id),
            payer_name: F::text(view.payer_name),
            payee_id: F::text(view.payee_id),
            payee_name: F::text(view.payee_name),
            currency: F::text(view.currency),
            held: or_zero(view.held),
            charged: or_zero(view.charged),
            paid_by_credit: or_zero(view.paid_by_credit),
            shared: or_zero(view.shared),
            refunded: or_zero(view.refunded),
            shortfall: or_zero(view.shortfall),
            debt: or_zero(view.debt),
            shares: all(view.shares),
            timeline: all(view.timeline),
            decline: view.decline.map(Decline::from),
        }
    }
}

impl<F: Format> From<wire::PaymentShare> for PaymentShare<F> {
    fn from(share: wire::PaymentShare) -> Self {
        Self {
            account_id: share.account_id,
            account_name: F::text(share.account_name),
            amount: or_zero(share.amount),
            refunded: or_zero(share.refunded),
        }
    }
}

impl<F: Format> From<wire::PaymentStep> for PaymentStep<F> {
    fn from(step: wire::PaymentStep) -> Self {
        Self {
            kind: step.kind,
            amount: or_zero(step.amount),
            transfer_id: F::text(step.transfer_id),
            key: F::text(step.key),
            client: F::text(step.client),
            description: step.description,
            created_at: step.timestamp.into(),
        }
    }
}

impl<F: Format> From<wire::DeclineView> for Decline<F> {
    fn from(view: wire::DeclineView) -> Self {
        let balance = view.balance.unwrap_or_default();
        Self {
            transaction_id: view.transaction_id,
            status: view.status,
            cause: F::text(view.cause),
            reason: view.reason,
            key: F::text(view.key),
            client: F::text(view.client),
            description: view.description,
            spender: F::text(view.spender),
            amount: non_empty(view.amount).map(Decimal),
            currency: F::text(view.currency),
            debit_account_id: F::text(view.debit_account_id),
            debit_account_name: F::text(view.debit_account_name),
            credit_account_id: F::text(view.credit_account_id),
            credit_account_name: F::text(view.credit_account_name),
            balance: non_empty(balance.balance).map(Decimal),
            held: non_empty(balance.held).map(Decimal),
            exceeded_limit: view.exceeded_limit.map(SpendingLimit::from),
            created_at: view.timestamp.into(),
        }
    }
}
