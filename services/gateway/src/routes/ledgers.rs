//! Registers and lists ledgers.

use std::sync::Arc;

use farthing_views::Ledger;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::input::{Json, Paging, Path};
use crate::output::{Created, Page, page};
use crate::problem::Problem;
use crate::scalars::{Currency, Number, Positive};
use crate::sessions::Session;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("examples" = [{"number": 840, "currency": "USD", "scale": 2}]))]
pub(super) struct NewLedger {
    number: Positive,
    currency: Currency,
    /// Decimals of its amounts: 2 for cents. It cannot be changed.
    scale: Number<0, 38>,
}

pub(super) async fn create_ledger(
    session: Arc<Session>,
    Json(new): Json<NewLedger>,
) -> Result<Created<Ledger>, Problem> {
    let ledger = farthing_client::Ledger::new(new.number.0, &new.currency.0, new.scale.0 as u8);
    let outcomes = session.client.create_ledgers(&[ledger]).await?;
    match outcomes.iter().find(|it| !it.is_success_or_exists()) {
        Some(outcome) => Err(Problem::declined(&outcome.status.to_string())),
        None => Ok(Created(ledger.into())),
    }
}

pub(super) async fn get_ledger(
    session: Arc<Session>,
    Path(number): Path<Positive>,
) -> Result<Json<Ledger>, Problem> {
    let found = session
        .client
        .lookup_ledgers(&[number.0])
        .await?
        .pop()
        .flatten();
    found
        .map(|it| Json(it.into()))
        .ok_or_else(|| Problem::not_found("ledger"))
}

pub(super) async fn list_ledgers(
    session: Arc<Session>,
    paging: Paging,
) -> Result<Json<Page<Ledger>>, Problem> {
    let request = paging.request(None);
    let first: u32 = match request.token.as_str() {
        "" => 0,
        token => token
            .parse()
            .map_err(|_| Problem::invalid("cursor: not a cursor of this list"))?,
    };
    let mut ledgers = session.client.ledgers().await?;
    ledgers.retain(|it| it.ledger >= first);
    let next = ledgers
        .get(request.size as usize)
        .map(|it| it.ledger.to_string());
    ledgers.truncate(request.size as usize);
    Ok(page(ledgers, next.unwrap_or_default()))
}
