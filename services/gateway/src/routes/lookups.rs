//! Lookups for support staff. Unlike the other routes, they are not limited to what the caller sent.

use std::collections::BTreeMap;
use std::sync::Arc;

use farthing_client::billing::{ListDeclinesRequest, ReportRange, TransactionView};
use farthing_views::{Decline, Format as _, Http, PayoutSummary, Timestamp, Transfer, non_empty};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::books::{LocalTime, TimeZone};
use super::payouts::PayoutSearch;
use crate::input::{Json, Paging, Path, Query};
use crate::output::{Page, page};
use crate::problem::Problem;
use crate::scalars::{AccountRef, Id, Text};
use crate::sessions::Session;

#[derive(Serialize, JsonSchema)]
pub(super) struct FoundTransaction {
    id: String,
    /// `ok`, or why it was declined.
    status: String,
    /// Shown within its key space, and with `support`.
    key: Option<String>,
    client: Option<String>,
    description: String,
    metadata: BTreeMap<String, String>,
    quantities: BTreeMap<String, u64>,
    /// The time of use that it stated.
    used_at: Option<Timestamp>,
    /// The legs that the caller may read.
    legs: Vec<Transfer>,
    decline: Option<Decline>,
    created_at: Timestamp,
}

impl From<TransactionView> for FoundTransaction {
    fn from(view: TransactionView) -> Self {
        Self {
            id: view.id,
            status: view.status,
            key: non_empty(view.key),
            client: non_empty(view.client),
            description: view.description,
            metadata: view.metadata,
            quantities: view.quantities,
            used_at: Http::unless_never(view.used_at),
            legs: view.legs.into_iter().map(Transfer::from).collect(),
            decline: view.decline.map(Decline::from),
            created_at: view.timestamp.into(),
        }
    }
}

pub(super) async fn find_transaction(
    session: Arc<Session>,
    Path(id): Path<Id>,
) -> Result<Json<FoundTransaction>, Problem> {
    let found = session.billing.find_transaction(&id.0).await?;
    found
        .map(|view| Json(view.into()))
        .ok_or_else(|| Problem::not_found("transaction"))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct KeySearch {
    /// Whose key. By default the caller's and, with `support`, everyone's.
    client: Option<Text<1, 64>>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct KeyMatches {
    /// Several key spaces can use the same key.
    data: Vec<FoundTransaction>,
    /// Whose keys were searched. A key is safe to send again only within its key space.
    searched: String,
}

pub(super) async fn find_by_key(
    session: Arc<Session>,
    (Path(key), Query(search)): (Path<Text<1, 255>>, Query<KeySearch>),
) -> Result<Json<KeyMatches>, Problem> {
    let client = search.client.map(|client| client.0);
    let billing = &session.billing;
    let mut found = billing.find_by_key(&key.0, client.as_deref()).await?;
    if let Some(bare) = crate::quoted_keys::unquoted(&key.0) {
        let more = billing.find_by_key(&bare, client.as_deref()).await?;
        found.transactions.extend(more.transactions);
    }
    Ok(Json(KeyMatches {
        data: found
            .transactions
            .into_iter()
            .map(FoundTransaction::from)
            .collect(),
        searched: found.searched,
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct DeclineSearch {
    /// A month such as 2026-12, a day, a local time, or an RFC 3339 time.
    since: Option<LocalTime>,
    /// A month or day is included in full, and a time is excluded.
    until: Option<LocalTime>,
    /// An IANA name, such as Europe/Berlin; UTC by default.
    time_zone: Option<TimeZone>,
}

pub(super) async fn list_declines(
    session: Arc<Session>,
    (Path(account), paging, Query(search)): (Path<AccountRef>, Paging, Query<DeclineSearch>),
) -> Result<Json<Page<Decline>>, Problem> {
    let request = ListDeclinesRequest {
        account: account.0.clone(),
        range: Some(ReportRange {
            since: search.since.unwrap_or_default().0,
            until: search.until.unwrap_or_default().0,
            period: String::new(),
            time_zone: search.time_zone.unwrap_or_default().0,
        }),
        page: Some(paging.request(None)),
        consistency: None,
    };
    session
        .billing
        .account(&account.0)
        .await?
        .ok_or_else(|| Problem::not_found("account"))?;
    let found = session.billing.page(request).await?;
    Ok(page(found.declines, found.next_page_token))
}

pub(super) async fn find_payout(
    session: Arc<Session>,
    Path(id): Path<Id>,
) -> Result<Json<PayoutSummary>, Problem> {
    let found = session.billing.find_payout(&id.0).await?;
    found
        .map(|view| Json(view.into()))
        .ok_or_else(|| Problem::not_found("payout"))
}

pub(super) async fn find_payouts(
    session: Arc<Session>,
    (paging, Query(search)): (Paging, Query<PayoutSearch>),
) -> Result<Json<Page<PayoutSummary>>, Problem> {
    let found = session
        .billing
        .page(search.request(&session, paging).await?)
        .await?;
    Ok(page(found.payouts, found.next_page_token))
}
