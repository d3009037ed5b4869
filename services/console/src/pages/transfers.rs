//! Transfers, and one of them.

use std::collections::BTreeMap;

use axum::Extension;
use axum::extract::{Path, Query};
use farthing_client::billing::{HoldState, LegKind, ListTransfersRequest, TransferView};
use farthing_client::queries::{QueryOptions, read};
use farthing_client::{
    AccountId, Error, Ledger, Order, Transfer, TransferFilter, TransferFlags, TransferId, convert,
};
use farthing_support::time::Zone;
use farthing_views::is_zero;
use maud::{Markup, html};

use super::super::text::{id, moment, moment_in, money};
use super::details::{self, account_link, amount};
use super::{Asked, Console, Failed, ROWS, document, head, id_of, older_rows_archived};
use crate::shared::Shared;

/// Transfers, newest first.
pub(in super::super) async fn list(
    Extension(shared): Console,
    Query(asked): Query<Asked>,
) -> Result<Markup, Failed> {
    let dates = asked.dates()?;
    let filter = TransferFilter {
        timestamp_min: dates.start(),
        timestamp_max: dates.end(),
        ledger: asked.ledger(),
        code: asked.code(),
        ..TransferFilter::default()
    };
    let found = Newest::read(&shared, &filter, &asked.page).await?;
    let ledgers = found.rows.iter().map(|(transfer, _)| transfer.ledger);
    let ledgers = shared.ledgers(ledgers.collect::<Vec<_>>()).await?;
    let more = asked.more("/transfers", found.next.clone());
    Ok(document(
        "Transfers",
        &html! {
            (asked.form(&dates))
            (found.table(&ledgers, None, dates.zone))
            (more)
        },
    ))
}

/// One page of transfers, newest first.
#[derive(Default)]
pub(super) struct Newest {
    pub(super) rows: Vec<(Transfer, TransferView)>,
    pub(super) next: Option<String>,
    /// Set if the list continues in an archive.
    pub(super) archived: Option<Error>,
}

impl Newest {
    pub(super) async fn read(
        shared: &Shared,
        filter: &TransferFilter,
        token: &str,
    ) -> Result<Self, Error> {
        Self::spent_under(shared, filter, "", token).await
    }

    /// An empty label selects all.
    pub(super) async fn spent_under(
        shared: &Shared,
        filter: &TransferFilter,
        spender: &str,
        token: &str,
    ) -> Result<Self, Error> {
        let options = QueryOptions {
            order: Order::Reversed,
            page_size: ROWS,
            ..QueryOptions::default()
        };
        let billing = shared.client().billing();
        let request = |token: &str| ListTransfersRequest {
            filter: Some(convert::query::transfers_to_wire(filter)),
            spender: spender.to_owned(),
            page: Some(options.page(token)),
            ..Default::default()
        };
        let views = match billing.page(request(token)).await {
            Err(error) if error.is_archived() => {
                return Ok(Self {
                    archived: Some(error),
                    ..Self::default()
                });
            }
            page => page?,
        };
        let page = read::transfers(&views)?;
        // A page ends early where the retained history does.
        let archived = match &page.next {
            Some(next) if page.rows.len() < ROWS as usize => {
                let following = billing.page(request(next)).await;
                following.err().filter(Error::is_archived)
            }
            _ => None,
        };
        let views = views.transfers.into_iter().map(details::labelled);
        Ok(Self {
            rows: page.rows.into_iter().zip(views).collect(),
            next: page.next.filter(|_| archived.is_none()),
            archived,
        })
    }

    pub(super) fn table(
        &self,
        ledgers: &BTreeMap<u32, Ledger>,
        of: Option<AccountId>,
        zone: Zone,
    ) -> Markup {
        html! {
            @if self.archived.is_none() || !self.rows.is_empty() { (table(&self.rows, ledgers, of, zone)) }
            @if let Some(error) = &self.archived { (older_rows_archived(error)) }
        }
    }
}

/// A table of transfers; of the account whose page it is on only the other side is linked.
fn table(
    transfers: &[(Transfer, TransferView)],
    ledgers: &BTreeMap<u32, Ledger>,
    of: Option<AccountId>,
    zone: Zone,
) -> Markup {
    let side = |account: AccountId, name: &str| {
        html! {
            @if of == Some(account) { "this account" }
            @else { (account_link(account, name)) }
        }
    };
    html! {
        @if transfers.is_empty() { p { "No results." } }
        @else { div.wide { table {
            (head(&["Time", "Amount", "Type", "Debits", "Credits", "Description", "Code", "Part of"], &["Amount", "Code"]))
            tbody { @for (transfer, view) in transfers { tr {
                td { a href=(format!("/transfers/{}", id(transfer.id.0))) title=(id(transfer.id.0)) { (moment_in(transfer.timestamp, zone)) } }
                td.number { (money(transfer.amount, transfer.ledger, ledgers)) }
                td { (kind(transfer, view)) }
                td.text { (side(transfer.debit_account_id, &view.debit_account_name)) }
                td.text { (side(transfer.credit_account_id, &view.credit_account_name)) }
                td.text { (view.description) }
                td.number { (transfer.code) }
                td { a href={ "/transactions/" (id(transfer.id.0)) } { "transaction" } }
            } } }
        } } }
    }
}

/// What Farthing booked a transfer for, with a link to its payout.
pub(super) fn label(view: &TransferView) -> Markup {
    html! { @if view.payout_id.is_empty() { (view.label) } @else { a href={ "/payments/" (view.payout_id) } { (view.label) } } }
}

/// A transfer's label and state.
pub(super) fn kind(transfer: &Transfer, view: &TransferView) -> Markup {
    let state = state(transfer, view);
    html! { (label(view)) @if !view.label.is_empty() && !state.is_empty() { ", " } (state) }
}

/// What became of a hold, or the role of any other transfer.
fn state(transfer: &Transfer, view: &TransferView) -> &'static str {
    match view.hold.as_ref().map(|hold| hold.state()) {
        Some(HoldState::Open) => "hold open",
        Some(HoldState::Posted) => "hold captured",
        Some(HoldState::Voided) => "hold voided",
        Some(HoldState::Expired) => "hold expired",
        _ if view.kind() == LegKind::Refund => "refund",
        _ if view.kind() == LegKind::Capture => "capture",
        _ if !view.share_of.is_empty() => "share",
        _ => phase(transfer),
    }
}

/// Which part of a two-phase transfer it is.
fn phase(transfer: &Transfer) -> &'static str {
    let phases = [
        (TransferFlags::PENDING, "hold"),
        (TransferFlags::POST_PENDING_TRANSFER, "capture"),
        (TransferFlags::VOID_PENDING_TRANSFER, "void"),
    ];
    let phase = phases
        .into_iter()
        .find(|(flag, _)| transfer.flags.contains(*flag));
    phase.map_or("", |(_, name)| name)
}

/// One transfer.
pub(in super::super) async fn one(
    Extension(shared): Console,
    Path(sought): Path<String>,
) -> Result<Markup, Failed> {
    let sought = TransferId(id_of(&sought)?);
    let found = shared.client().lookup_transfers(&[sought]).await?;
    let found: Vec<Transfer> = found.into_iter().flatten().collect();
    let found = details::transfers(&shared, &found).await?.pop();
    let (transfer, view) = found.ok_or(Failed::NotFound("Transfer not found."))?;
    let ledgers = shared.ledgers([transfer.ledger]).await?;
    let state = state(&transfer, &view);
    let is_refunded = !is_zero(&view.refunded);
    let link = |id: &str| html! { a href=(format!("/transfers/{id}")) { (id) } };
    let pending = transfer.pending_id.0;
    Ok(document(
        &format!("Transfer {}", id(sought.0)),
        &html! {
            @if !view.description.is_empty() { p.description { (view.description) } }
            p { a href={ "/transactions/" (id(sought.0)) } { "Show the whole transaction" } }
            dl.figures {
                div { dt { "Amount" } dd { (money(transfer.amount, transfer.ledger, &ledgers)) } }
                @if !view.label.is_empty() { div { dt { "Type" } dd { (label(&view)) } } }
                div { dt { "Time" } dd { (moment(transfer.timestamp)) } }
                div { dt { "Debits" } dd { (account_link(transfer.debit_account_id, &view.debit_account_name)) } }
                div { dt { "Credits" } dd { (account_link(transfer.credit_account_id, &view.credit_account_name)) } }
                div { dt { "Ledger" } dd { (transfer.ledger) } }
                div { dt { "Code" } dd { (transfer.code) } }
                @if !state.is_empty() { div { dt { "State" } dd { (state) } } }
                @if let Some(hold) = &view.hold {
                    @if !hold.posted_amount.is_empty() { div { dt { "Captured" } dd { (amount(&hold.posted_amount, view.scale, &view.currency)) } } }
                    @if !hold.resolved_by.is_empty() { div { dt { "Resolved by" } dd { (link(&hold.resolved_by)) } } }
                }
                (super::wallet::draw(&view))
                (details::usage(&view.quantities, view.used_at))
                @if is_refunded { div { dt { "Refunded" } dd { (amount(&view.refunded, view.scale, &view.currency)) } } }
                @if view.kind() == LegKind::Refund { div { dt { "Refund of" } dd { (link(&view.original_id)) } } }
                @if !view.share_of.is_empty() { div { dt { "Share of" } dd { (link(&view.share_of)) } } }
                @if !view.key.is_empty() { div { dt { "Idempotency key" } dd { (view.key) } } }
                @if pending != 0 { div { dt { "Hold" } dd { a href=(format!("/transfers/{}", id(pending))) { (id(pending)) } } } }
                @if transfer.timeout != 0 { div { dt { "Timeout" } dd { (transfer.timeout) " s" } } }
                @if transfer.user_data_128 != 0 { div { dt { "User data, 128 bits" } dd { (id(transfer.user_data_128)) } } }
                @if transfer.user_data_64 != 0 { div { dt { "User data, 64 bits" } dd { (transfer.user_data_64) } } }
                @if transfer.user_data_32 != 0 { div { dt { "User data, 32 bits" } dd { (transfer.user_data_32) } } }
            }
            (details::metadata(&view.metadata))
        },
    ))
}
