//! Reads transfers, holds and statements.

use std::sync::Arc;

use farthing_client::billing::{
    AccountSide, BalanceChange, LegKind, ListHoldsRequest, ListStatementRequest,
    ListTransfersRequest, TransferFilter,
};
use farthing_views::{Decimal, StatementSummary, Timestamp, Totals, Transfer};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::range::Bounds;
use crate::input::{Json, MetadataFilter, Order, Paging, Path, Query};
use crate::ledger_ref::LedgerFilter;
use crate::output::{Page, page};
use crate::problem::Problem;
use crate::scalars::{AccountRef, Code, Id, SpenderOrClient};
use crate::sessions::Session;

#[derive(Clone, Copy, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
enum Side {
    Debit,
    Credit,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct TransferSearch {
    account: Option<AccountRef>,
    /// The side that `account` is on.
    side: Option<Side>,
    /// Only refunds of this transfer.
    refund_of: Option<Id>,
    /// Only transfers that the wallet in `account` spent under this label.
    spender: Option<SpenderOrClient>,
    #[schemars(with = "crate::ledger_ref::LedgerRef")]
    ledger: Option<LedgerFilter>,
    code: Option<Code>,
    /// Oldest first by default.
    order: Option<Order>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct StatementSearch {
    /// Leave out holds, voids and expiries.
    posted_only: Option<bool>,
    side: Option<Side>,
    code: Option<Code>,
    /// Oldest first by default.
    order: Option<Order>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct StatementLine {
    time: Timestamp,
    transfer: Transfer,
    /// Whether this line is the expiry of the hold in `transfer`.
    expired: bool,
    /// The account's balance afterwards.
    balance: Decimal,
    totals: Totals,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "StatementLinePage")]
pub(super) struct Statement {
    #[serde(flatten)]
    page: Page<StatementLine>,
    /// The same on every page.
    summary: StatementSummary,
}

impl From<BalanceChange> for StatementLine {
    fn from(change: BalanceChange) -> Self {
        let transfer = change.transfer.unwrap_or_default();
        Self {
            time: change.timestamp.into(),
            expired: change.expired,
            balance: Decimal::new(&change.balance, transfer.scale),
            totals: Totals::new(change.balances, transfer.scale),
            transfer: transfer.into(),
        }
    }
}

fn filter(side: Option<Side>, code: Option<Code>, bounds: Bounds) -> TransferFilter {
    let side = match side {
        Some(Side::Debit) => AccountSide::Debit,
        Some(Side::Credit) => AccountSide::Credit,
        None => AccountSide::Unspecified,
    };
    TransferFilter {
        side: side.into(),
        code: code.unwrap_or_default().0,
        timestamp_min: bounds.timestamp_min,
        timestamp_max: bounds.timestamp_max,
        ..Default::default()
    }
}

pub(super) async fn get_transfer(
    session: Arc<Session>,
    Path(id): Path<Id>,
) -> Result<Json<Transfer>, Problem> {
    let found = session.billing.transfer(&id.0).await?;
    found
        .map(|it| Json(it.into()))
        .ok_or_else(|| Problem::not_found("transfer"))
}

pub(super) async fn get_hold(
    session: Arc<Session>,
    Path(id): Path<Id>,
) -> Result<Json<Transfer>, Problem> {
    let found = session.billing.transfer(&id.0).await?;
    let hold = found.filter(|it| it.kind() == LegKind::Hold);
    hold.map(|it| Json(it.into()))
        .ok_or_else(|| Problem::not_found("hold"))
}

pub(super) async fn list_transfers(
    session: Arc<Session>,
    ((paging, metadata), bounds, Query(search)): (
        (Paging, MetadataFilter),
        Bounds,
        Query<TransferSearch>,
    ),
) -> Result<Json<Page<Transfer>>, Problem> {
    let account = search.account.unwrap_or_default().0;
    let request = ListTransfersRequest {
        filter: Some(TransferFilter {
            account_id: account.clone(),
            ledger: LedgerFilter::resolve(search.ledger, &session.billing).await?,
            ..filter(search.side, search.code, bounds)
        }),
        metadata: metadata.0,
        refund_of: search.refund_of.unwrap_or_default().0,
        spender: search.spender.unwrap_or_default().0,
        page: Some(paging.request(search.order)),
        ..Default::default()
    };
    let found = session.billing.page(request).await?;
    let is_unknown = found.transfers.is_empty()
        && !account.is_empty()
        && matches!(session.billing.account(&account).await, Ok(None));
    let mut page = page(found.transfers, found.next_page_token);
    page.0.warning = is_unknown
        .then(|| format!("account {account} does not exist, or this key may not read it"));
    Ok(page)
}

pub(super) async fn list_holds(
    session: Arc<Session>,
    (Path(account), paging): (Path<AccountRef>, Paging),
) -> Result<Json<Page<Transfer>>, Problem> {
    let request = ListHoldsRequest {
        account: account.0.clone(),
        page: Some(paging.request(None)),
        ..Default::default()
    };
    let found = session.billing.page(request).await?;
    if found.transfers.is_empty() && session.billing.account(&account.0).await?.is_none() {
        return Err(Problem::not_found("account"));
    }
    Ok(page(found.transfers, found.next_page_token))
}

pub(super) async fn get_statement(
    session: Arc<Session>,
    ((Path(account), paging), bounds, Query(search)): (
        (Path<AccountRef>, Paging),
        Bounds,
        Query<StatementSearch>,
    ),
) -> Result<Json<Statement>, Problem> {
    let request = ListStatementRequest {
        posted_only: search.posted_only.unwrap_or(false),
        filter: Some(TransferFilter {
            account_id: account.0.clone(),
            ..filter(search.side, search.code, bounds)
        }),
        page: Some(paging.request(search.order)),
        ..Default::default()
    };
    let found = session.billing.page(request).await?;
    let summary = found.summary.ok_or_else(|| Problem::not_found("account"))?;
    Ok(Json(Statement {
        page: page(found.rows, found.next_page_token).0,
        summary: summary.into(),
    }))
}
