//! Moves money. Each short form is a transaction with one leg, and shares its idempotency keys.

use std::sync::Arc;

use farthing_client::billing::{Decision, TransactionResult, wire};
use farthing_ledger::billing::LEGS_MAX;
use farthing_views::{AccountBalance, Movement, Timestamp, all};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::legs::{Leg, NewShare, OnShortfall};
use super::risk::{self, RiskContext};
use crate::input::{Json, Path};
use crate::json::Object;
use crate::original::Original;
use crate::output::Created;
use crate::problem::Problem;
use crate::quoted_keys::{self, KeyScope};
use crate::scalars::{
    AccountRef, Amount, Code, Description, Index, Key, Metadata, Positive, Quantities, Spender,
    Spenders, Time,
};
use crate::scoring::{self, Booked, Order, RiskAdvice, ids_without_shares};
use crate::sessions::Session;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewTransaction {
    /// Applied in order, all or none.
    #[schemars(length(min = 1, max = LEGS_MAX))]
    legs: Vec<Object<Leg>>,
    spender: Option<Spender>,
    /// The labels whose spending limits apply.
    spenders: Option<Spenders>,
    quantities: Option<Quantities>,
    /// When the usage happened, up to 90 days ago; now by default. Needs `backdate_usage`.
    used_at: Option<Time>,
    risk_context: Option<Object<RiskContext>>,
    description: Option<Description>,
    metadata: Option<Metadata>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("examples" = [{"debit_account": "bank", "credit_account": "users:42:wallet", "amount": "50.00"}]))]
pub(super) struct NewTransfer {
    risk_context: Option<Object<RiskContext>>,
    debit_account: AccountRef,
    credit_account: AccountRef,
    amount: Amount,
    /// Your own category; 1 by default.
    code: Option<Code>,
    /// Accounts that pay, in order, what the debit account cannot. Each adds a transfer.
    fallback_accounts: Option<Vec<AccountRef>>,
    on_shortfall: Option<OnShortfall>,
    /// Whether it spends no granted credit; false by default.
    cash_only: Option<bool>,
    /// It has already happened: book it in full despite limits, freezes and closures, as debt if necessary. Needs `record_debt`.
    incurred: Option<bool>,
    /// Receives the amount if the credit account cannot take it. The movement is then `suspended`.
    suspense_account: Option<AccountRef>,
    /// What the payee passes on, in order, from what was collected. Up to 16, and each adds a transfer.
    shares: Option<Vec<Object<NewShare>>>,
    spender: Option<Spender>,
    /// The labels whose spending limits apply.
    spenders: Option<Spenders>,
    quantities: Option<Quantities>,
    /// When the usage happened, up to 90 days ago; now by default. Needs `backdate_usage`.
    used_at: Option<Time>,
    description: Option<Description>,
    metadata: Option<Metadata>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("examples" = [{"debit_account": "users:42:wallet", "credit_account": "revenue", "amount": "5.00"}]))]
pub(super) struct NewHold {
    risk_context: Option<Object<RiskContext>>,
    debit_account: AccountRef,
    credit_account: AccountRef,
    amount: Amount,
    /// Your own category; 1 by default.
    code: Option<Code>,
    /// Seconds until it expires; never by default.
    timeout_s: Option<Positive>,
    /// Whether only the credit account can capture or void it; false by default.
    payee_controls: Option<bool>,
    on_shortfall: Option<OnShortfall>,
    /// Whether it spends no granted credit; false by default.
    cash_only: Option<bool>,
    spender: Option<Spender>,
    /// The labels whose spending limits apply.
    spenders: Option<Spenders>,
    description: Option<Description>,
    metadata: Option<Metadata>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct CaptureOrRefund {
    /// All that remains by default.
    amount: Option<Amount>,
    /// For a capture only: what the payee passes on, in order, from what was collected. Up to 16, and each adds a transfer.
    shares: Option<Vec<Object<NewShare>>>,
    /// For a refund only: whether the payee pays all of it. By default, the payment's shares come back in proportion.
    payee_bears: Option<bool>,
    /// For a refund only.
    on_shortfall: Option<OnShortfall>,
    /// For a refund that has already happened: book it in full despite limits, freezes and closures, as debt if necessary. Needs `record_debt`.
    incurred: Option<bool>,
    /// The original's position in the `transfer_ids` of its key. Required if several transfers qualify.
    original_index: Option<Index>,
    quantities: Option<Quantities>,
    /// For a capture only: when the usage happened, up to 90 days ago; now by default. Needs `backdate_usage`.
    used_at: Option<Time>,
    description: Option<Description>,
    metadata: Option<Metadata>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewSettlement {
    risk_context: Option<Object<RiskContext>>,
    /// The actual cost. It may exceed the hold. What cannot be collected is the movement's `shortfall`.
    amount: Amount,
    /// What the payee passes on, in order, from what was collected. Up to 16, and each adds a transfer.
    shares: Option<Vec<Object<NewShare>>>,
    on_shortfall: Option<OnShortfall>,
    /// It has already happened: book it in full despite limits, freezes and closures, as debt if necessary. Needs `record_debt`.
    incurred: Option<bool>,
    /// The original's position in the `transfer_ids` of its key. Required if several transfers qualify.
    original_index: Option<Index>,
    quantities: Option<Quantities>,
    /// When the usage happened, up to 90 days ago; now by default. Needs `backdate_usage`.
    used_at: Option<Time>,
    description: Option<Description>,
    metadata: Option<Metadata>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewVoid {
    /// The original's position in the `transfer_ids` of its key. Required if several transfers qualify.
    original_index: Option<Index>,
    description: Option<Description>,
    metadata: Option<Metadata>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Receipt {
    /// The first transfer that is not a share.
    id: String,
    /// One per leg, each followed by those of its fallback accounts or shares. A refund follows the shares that it takes back. A refund of sold credit has two.
    transfer_ids: Vec<String>,
    /// One per transfer.
    movements: Vec<Movement>,
    /// The accounts that the key may read, as this transaction left them.
    balances: Vec<AccountBalance>,
    /// Whether an earlier request applied it.
    replayed: bool,
    created_at: Timestamp,
    /// The most severe advice for a customer. Only if the gateway has a scorer, and not in a repeat; see /v1/risk/advice.
    #[serde(skip_serializing_if = "Option::is_none")]
    risk: Option<RiskAdvice>,
}

impl From<TransactionResult> for Receipt {
    fn from(result: TransactionResult) -> Self {
        let id = ids_without_shares(&result).next().cloned();
        Self {
            id: id.unwrap_or_default(),
            transfer_ids: result.transfer_ids,
            movements: all(result.movements),
            balances: all(result.balances),
            replayed: result.replayed,
            created_at: result.timestamp.into(),
            risk: None,
        }
    }
}

impl Receipt {
    /// Lets the scorer learn from the debit that this receipt booked.
    pub(super) async fn teach(&self, session: &Session, debit: scoring::Debit) {
        debit
            .booked(session, &self.transfer_ids, self.replayed)
            .await;
    }
}

impl From<Booked> for Receipt {
    fn from(booked: Booked) -> Self {
        Self {
            risk: booked.advice,
            ..booked.result.into()
        }
    }
}

type Outcome = Result<Created<Receipt>, Problem>;

/// What a transaction has besides its key and legs.
#[derive(Default)]
pub(super) struct Details {
    pub(super) spender: Option<Spender>,
    pub(super) spenders: Option<Spenders>,
    pub(super) quantities: Option<Quantities>,
    pub(super) used_at: Option<Time>,
    pub(super) description: Option<Description>,
    pub(super) metadata: Option<Metadata>,
}

pub(super) fn transaction(key: Key, legs: Vec<Leg>, details: Details) -> wire::Transaction {
    let spenders = details.spenders.into_iter().flat_map(|list| list.0);
    wire::Transaction {
        key: key.0,
        legs: legs.into_iter().map(wire::Leg::from).collect(),
        description: details.description.unwrap_or_default().0,
        metadata: details.metadata.unwrap_or_default().0,
        quantities: details.quantities.unwrap_or_default().0,
        used_at: details.used_at.unwrap_or_default().0,
        spenders: spenders.map(|label| label.0).collect(),
        nonce: 0,
    }
    .with_options(details.spender.unwrap_or_default().0, true)
}

pub(super) async fn apply(
    session: &Session,
    mut transaction: wire::Transaction,
    context: Option<Object<RiskContext>>,
) -> Outcome {
    quoted_keys::resolve_all(session, std::slice::from_mut(&mut transaction)).await?;
    if session.scorer.screens(context.is_some()) {
        let order = Order::new(session, transaction, risk::context(context)?)?;
        let mut results = Box::pin(scoring::book(session, vec![order])).await?;
        return Ok(Created(results.remove(0)?.into()));
    }
    let first_amount = transaction.legs.first().and_then(|leg| leg.amount.clone());
    match session.billing.decide(transaction).await? {
        Decision::Applied(applied) => Ok(Created(applied.result.into())),
        Decision::Declined(result) => Err(Problem::of_transaction(result, first_amount.as_deref())),
    }
}

pub(super) async fn create_transaction(
    session: Arc<Session>,
    (key, Json(new)): (Key, Json<NewTransaction>),
) -> Outcome {
    super::legs::check(&new.legs).map_err(Problem::malformed)?;
    let legs = new.legs.into_iter().map(|leg| leg.0).collect();
    let details = Details {
        spender: new.spender,
        spenders: new.spenders,
        quantities: new.quantities,
        used_at: new.used_at,
        description: new.description,
        metadata: new.metadata,
    };
    apply(&session, transaction(key, legs, details), new.risk_context).await
}

pub(super) async fn create_transfer(
    session: Arc<Session>,
    (key, Json(new)): (Key, Json<NewTransfer>),
) -> Outcome {
    let leg = Leg::Transfer {
        debit_account: new.debit_account,
        credit_account: new.credit_account,
        amount: new.amount,
        code: new.code,
        fallback_accounts: new.fallback_accounts,
        on_shortfall: new.on_shortfall,
        cash_only: new.cash_only,
        incurred: new.incurred,
        suspense_account: new.suspense_account,
        shares: new.shares,
    };
    let details = Details {
        spender: new.spender,
        spenders: new.spenders,
        quantities: new.quantities,
        used_at: new.used_at,
        description: new.description,
        metadata: new.metadata,
    };
    let transaction = transaction(key, vec![leg], details);
    apply(&session, transaction, new.risk_context).await
}

pub(super) async fn create_hold(
    session: Arc<Session>,
    (key, Json(new)): (Key, Json<NewHold>),
) -> Outcome {
    let leg = Leg::Hold {
        debit_account: new.debit_account,
        credit_account: new.credit_account,
        amount: new.amount,
        code: new.code,
        timeout_s: new.timeout_s,
        payee_controls: new.payee_controls,
        on_shortfall: new.on_shortfall,
        cash_only: new.cash_only,
    };
    let details = Details {
        spender: new.spender,
        spenders: new.spenders,
        description: new.description,
        metadata: new.metadata,
        ..Details::default()
    };
    let transaction = transaction(key, vec![leg], details);
    apply(&session, transaction, new.risk_context).await
}

pub(super) async fn capture_hold(
    session: Arc<Session>,
    (original, key, Json(new)): (Original, Key, Json<CaptureOrRefund>),
) -> Outcome {
    if new.on_shortfall.is_some() {
        return Err(Problem::invalid(
            "on_shortfall: a capture has no shortfall; settle the hold instead",
        ));
    }
    if new.incurred == Some(true) {
        return Err(Problem::invalid(
            "incurred: a capture cannot be incurred; settle the hold instead",
        ));
    }
    if new.payee_bears == Some(true) {
        return Err(Problem::invalid("payee_bears: only a refund has it"));
    }
    let leg = Leg::Capture {
        original_id: original.id,
        original_key: original.key,
        original_index: new.original_index,
        amount: new.amount,
        shares: new.shares,
    };
    let details = Details {
        quantities: new.quantities,
        used_at: new.used_at,
        description: new.description,
        metadata: new.metadata,
        ..Details::default()
    };
    let transaction = transaction(key, vec![leg], details);
    apply(&session, transaction, None).await
}

pub(super) async fn settle_hold(
    session: Arc<Session>,
    (original, key, Json(new)): (Original, Key, Json<NewSettlement>),
) -> Outcome {
    let leg = Leg::Settle {
        original_id: original.id,
        original_key: original.key,
        original_index: new.original_index,
        amount: new.amount,
        on_shortfall: new.on_shortfall,
        incurred: new.incurred,
        shares: new.shares,
    };
    let details = Details {
        quantities: new.quantities,
        used_at: new.used_at,
        description: new.description,
        metadata: new.metadata,
        ..Details::default()
    };
    let transaction = transaction(key, vec![leg], details);
    apply(&session, transaction, new.risk_context).await
}

pub(super) async fn void_hold(
    session: Arc<Session>,
    (original, key, Json(new)): (Original, Key, Json<NewVoid>),
) -> Outcome {
    let leg = Leg::Void {
        original_id: original.id,
        original_key: original.key,
        original_index: new.original_index,
    };
    let details = Details {
        description: new.description,
        metadata: new.metadata,
        ..Details::default()
    };
    let transaction = transaction(key, vec![leg], details);
    apply(&session, transaction, None).await
}

pub(super) async fn refund_transfer(
    session: Arc<Session>,
    (original, key, Json(new)): (Original, Key, Json<CaptureOrRefund>),
) -> Outcome {
    if new.shares.as_ref().is_some_and(|shares| !shares.is_empty()) {
        return Err(Problem::invalid(
            "shares: a refund takes back the shares of its payment, and has none of its own",
        ));
    }
    if new.used_at.is_some() {
        return Err(Problem::invalid(
            "used_at: a refund counts when it is booked",
        ));
    }
    let leg = Leg::Refund {
        original_id: original.id,
        original_key: original.key,
        original_index: new.original_index,
        amount: new.amount,
        on_shortfall: new.on_shortfall,
        incurred: new.incurred,
        payee_bears: new.payee_bears,
    };
    let details = Details {
        quantities: new.quantities,
        description: new.description,
        metadata: new.metadata,
        ..Details::default()
    };
    let transaction = transaction(key, vec![leg], details);
    apply(&session, transaction, None).await
}

pub(super) async fn get_transaction(
    session: Arc<Session>,
    Path(mut key): Path<Key>,
) -> Result<Json<Receipt>, Problem> {
    quoted_keys::resolve(&session, KeyScope::Transaction, &mut key.0).await?;
    match session.billing.transaction(&key.0).await? {
        Some(result) if result.status == "ok" => Ok(Json(Receipt {
            replayed: true,
            ..result.into()
        })),
        Some(result) => Err(Problem::of_transaction(
            TransactionResult {
                replayed: true,
                ..result
            },
            None,
        )),
        None => Err(Problem::not_found("transaction")),
    }
}
