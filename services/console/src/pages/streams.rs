//! Payment streams, and one of them with its transfers.

use axum::Extension;
use axum::extract::{Path, Query};
use farthing_client::billing::StreamView;
use farthing_client::queries::QueryOptions;
use farthing_client::{AccountFilter, AccountId, Client, Error, Order, TransferFilter, parse_id};
use farthing_ledger::billing::STREAM_CODE;
use farthing_support::time::Zone;
use maud::{Markup, html};

use super::accounts::Turn;
use super::details::{Names, amount};
use super::transfers::Newest;
use super::{Console, Failed, ROWS, document, head, id_of, more, no_results};
use crate::text::{id, moment, short_id};

fn newest_first() -> QueryOptions {
    QueryOptions {
        order: Order::Reversed,
        page_size: ROWS,
        ..QueryOptions::default()
    }
}

/// One page of streams and the next page's token. A stream has the id of its escrow account.
async fn streams(client: &Client, token: &str) -> Result<(Vec<StreamView>, Option<String>), Error> {
    let filter = AccountFilter {
        code: Some(STREAM_CODE),
        ..AccountFilter::default()
    };
    let page = client
        .list_accounts_page(&filter, &newest_first(), token)
        .await?;
    let ids: Vec<_> = page.rows.iter().map(|escrow| id(escrow.id.0)).collect();
    let found = client.billing().payment_streams(&ids).await?;
    Ok((found.into_iter().flatten().collect(), page.next))
}

/// The payer and the payee.
fn parties(stream: &StreamView) -> [AccountId; 2] {
    [&stream.payer_id, &stream.payee_id].map(|id| AccountId(parse_id(id).unwrap_or_default()))
}

pub(crate) async fn list(
    Extension(shared): Console,
    Query(turn): Query<Turn>,
) -> Result<Markup, Failed> {
    const COLUMNS: [&str; 9] = [
        "Stream",
        "State",
        "Payer",
        "Payee",
        "Per second",
        "Paid",
        "Due",
        "Remaining",
        "Runs dry",
    ];
    let (streams, next) = streams(shared.client(), &turn.page).await?;
    let names = Names::read(&shared, streams.iter().flat_map(parties).collect()).await?;
    let contents = html! {
        @if streams.is_empty() { (no_results(next.is_some())) } @else {
            div.wide { table #streams {
                (head(&COLUMNS, &COLUMNS[4..8]))
                tbody { @for stream in &streams { tr {
                    td { a href={ "/streams/" (stream.id) } { (short_id(parse_id(&stream.id).unwrap_or_default())) } }
                    td.alarm[stream.state == "dry"] { (stream.state) }
                    @for party in parties(stream) { td.text { (names.link(party)) } }
                    @for figure in [&stream.rate, &stream.paid, &stream.due, &stream.remaining] {
                        td.number { (amount(figure, stream.scale, &stream.currency)) }
                    }
                    td { (stream.runs_dry_at.map(moment).unwrap_or_default()) }
                } } }
            } }
        }
        (more("/streams", &[], next))
    };
    Ok(document("Streams", &contents))
}

pub(crate) async fn one(
    Extension(shared): Console,
    Path(sought): Path<String>,
    Query(turn): Query<Turn>,
) -> Result<Markup, Failed> {
    let (client, escrow) = (shared.client(), AccountId(id_of(&sought)?));
    let stream = client
        .billing()
        .payment_stream(&id(escrow.0))
        .await?
        .ok_or(Failed::NotFound("Stream not found."))?;
    let [payer, payee] = parties(&stream);
    let names = Names::read(&shared, [payer, payee].into()).await?;
    let filter = TransferFilter {
        account_id: Some(escrow),
        ..TransferFilter::default()
    };
    let page = Newest::read(&shared, &filter, &turn.page).await?;
    let ledgers = shared.ledgers([stream.ledger]).await?;
    let figures = [
        ("Per second", &stream.rate),
        ("Funded", &stream.funded),
        ("Paid", &stream.paid),
        ("Due", &stream.due),
        ("Remaining", &stream.remaining),
        ("Refunded", &stream.refunded),
        ("Arrears", &stream.arrears),
    ];
    let contents = html! {
        p { "As of " (moment(stream.as_of)) "." }
        dl.figures {
            div { dt { "State" } dd { (stream.state) } }
            div { dt { "Payer" } dd { (names.link(payer)) } }
            div { dt { "Payee" } dd { (names.link(payee)) } }
            @for (name, figure) in figures { div { dt { (name) } dd { (amount(figure, stream.scale, &stream.currency)) } } }
            @if let Some(time) = stream.runs_dry_at { div { dt { "Runs dry" } dd { (moment(time)) } } }
        }
        h2 { "Transfers" }
        (page.table(&ledgers, None, Zone::UTC))
        (more(&format!("/streams/{}", stream.id), &[], page.next))
    };
    Ok(document(&format!("Stream {}", stream.id), &contents))
}
