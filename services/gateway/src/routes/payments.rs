//! Payments: a charge or a hold, with its settlement, shares and refunds.

use std::sync::Arc;

use axum::http::StatusCode;
use farthing_client::billing::wire::PaymentView;
use farthing_views::Payment;
use schemars::JsonSchema;
use serde::Deserialize;

use super::legs::Leg;
use super::transactions::{Details, Receipt, apply, transaction};
use crate::input::{Json, Query};
use crate::original::Original;
use crate::output::Created;
use crate::problem::Problem;
use crate::quoted_keys::unquoted;
use crate::scalars::{Amount, Description, Id, Index, Key, Metadata, Quantities, Text};
use crate::sessions::Session;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct PaymentSearch {
    /// Whose key; not with an id. By default the caller's and, with `support`, everyone's.
    client: Option<Text<1, 64>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewPaymentRefund {
    /// All that remains by default.
    amount: Option<Amount>,
    /// Whether the payee pays all of it. By default, the payment's shares come back in proportion.
    payee_bears: Option<bool>,
    /// It has already happened: book it in full despite limits, freezes and closures, as debt if necessary. Needs `record_debt`.
    incurred: Option<bool>,
    /// The payment's position in the `transfer_ids` of its key. Required if the key has several payments.
    original_index: Option<Index>,
    quantities: Option<Quantities>,
    description: Option<Description>,
    metadata: Option<Metadata>,
}

async fn by_key(
    session: &Session,
    key: &str,
    client: Option<&str>,
) -> Result<Option<PaymentView>, Problem> {
    let mut found = session.billing.payments_by_key(key, client).await?;
    if let Some(bare) = unquoted(key).filter(|_| found.payments.is_empty()) {
        found = session.billing.payments_by_key(&bare, client).await?;
    }
    if found.payments.len() > 1 {
        let ids: Vec<String> = found.payments.into_iter().map(|view| view.id).collect();
        return Err(Problem::new(
            StatusCode::UNPROCESSABLE_ENTITY,
            "several_payments",
            format!(
                "this key has {} payments; name a client, or one of the ids {}",
                ids.len(),
                ids.join(", ")
            ),
        ));
    }
    Ok(found.payments.pop())
}

async fn find(
    session: &Session,
    original: &Original,
    client: Option<&str>,
) -> Result<Option<PaymentView>, Problem> {
    match (&original.key, &original.id, client) {
        (Some(key), _, client) => by_key(session, &key.0, client).await,
        (None, Some(id), None) => Ok(session.billing.payment(&id.0).await?),
        _ => Err(Problem::invalid("client: only a key has a client")),
    }
}

pub(super) async fn get_payment(
    session: Arc<Session>,
    (original, Query(search)): (Original, Query<PaymentSearch>),
) -> Result<Json<Payment>, Problem> {
    let client = search.client.map(|client| client.0);
    find(&session, &original, client.as_deref())
        .await?
        .map(|view| Json(view.into()))
        .ok_or_else(|| Problem::not_found("payment"))
}

pub(super) async fn refund_payment(
    session: Arc<Session>,
    (mut original, key, Json(new)): (Original, Key, Json<NewPaymentRefund>),
) -> Result<Created<Receipt>, Problem> {
    // The leg names the payment itself, because nodes would take a share's id for that share.
    if new.original_index.is_none() {
        match find(&session, &original, None).await {
            Ok(Some(payment)) => (original.id, original.key) = (Some(Id(payment.id)), None),
            Err(problem) if !problem.is_hidden() => return Err(problem),
            // A client can refund its own payment without the permission to read it, and repeat the refund of an archived one.
            Ok(None) | Err(_) => {}
        }
    }
    let leg = Leg::Refund {
        original_id: original.id,
        original_key: original.key,
        original_index: new.original_index,
        amount: new.amount,
        on_shortfall: None,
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
