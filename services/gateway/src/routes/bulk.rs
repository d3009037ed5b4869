//! Many independent transactions in one request.

use std::sync::Arc;

use farthing_ledger::billing::LEGS_MAX;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::legs::Leg;
use super::risk::{self, RiskContext};
use super::transactions::{Details, Receipt, transaction};
use crate::input::{Bulk, Json};
use crate::json::Object;
use crate::problem::Problem;
use crate::quoted_keys;
use crate::scalars::{Description, Key, Metadata, Quantities, Spender, Spenders, Time};
use crate::scoring::{self, Order};
use crate::sessions::Session;

const TRANSACTIONS_MAX: usize = 1_000;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct KeyedTransaction {
    /// The same as the Idempotency-Key of a single transaction.
    key: Key,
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
pub(super) struct NewTransactions {
    /// Applied in order. Transactions and legs together may number 8,189.
    #[schemars(length(min = 1, max = TRANSACTIONS_MAX))]
    transactions: Vec<Object<KeyedTransaction>>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum BulkResult {
    Receipt(Receipt),
    /// What the transaction would have got alone.
    Error(Problem),
}

#[derive(Serialize, JsonSchema)]
pub(super) struct BulkResults {
    /// One for each transaction, in order.
    results: Vec<BulkResult>,
}

pub(super) async fn create_transactions(
    session: Arc<Session>,
    Bulk(new): Bulk<NewTransactions>,
) -> Result<Json<BulkResults>, Problem> {
    if !(1..=TRANSACTIONS_MAX).contains(&new.transactions.len()) {
        return Err(Problem::malformed(format!(
            "transactions: expected 1 to {TRANSACTIONS_MAX}"
        )));
    }
    let mut transactions = Vec::with_capacity(new.transactions.len());
    let mut contexts = Vec::with_capacity(new.transactions.len());
    for (index, Object(new)) in new.transactions.into_iter().enumerate() {
        super::legs::check(&new.legs)
            .map_err(|why| Problem::malformed(format!("transactions[{index}].{why}")))?;
        let legs = new.legs.into_iter().map(|leg| leg.0).collect();
        let details = Details {
            spender: new.spender,
            spenders: new.spenders,
            quantities: new.quantities,
            used_at: new.used_at,
            description: new.description,
            metadata: new.metadata,
        };
        transactions.push(transaction(new.key, legs, details));
        contexts.push(risk::context(new.risk_context)?);
    }
    quoted_keys::resolve_all(&session, &mut transactions).await?;
    let orders = transactions
        .into_iter()
        .zip(contexts)
        .map(|(transaction, context)| Order::new(&session, transaction, context))
        .collect::<Result<Vec<_>, _>>()?;
    let results = scoring::book(&session, orders).await?;
    let results = results.into_iter().map(|result| match result {
        Ok(booked) => BulkResult::Receipt(booked.into()),
        Err(error) => BulkResult::Error(error),
    });
    Ok(Json(BulkResults {
        results: results.collect(),
    }))
}
