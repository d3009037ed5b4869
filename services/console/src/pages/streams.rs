//! Payment streams, and one of them with its transfers.

use axum::Extension;
use axum::extract::Path;
use farthing_client::billing::{ListTransfersRequest, StreamView, TransferFilter};
use farthing_client::queries::QueryOptions;
use farthing_client::{AccountFilter, AccountId, Client, Error, Order, parse_id};
use farthing_ledger::billing::STREAM_CODE;
use farthing_support::time::Zone;
use maud::{Markup, html};

use super::filter::Filter;
use super::layout::{document, entity_document};
use super::links::Names;
use super::parts::{badge, facts, figures, head, no_results};
use super::transfers::Newest;
use super::{Console, Failed, ROWS, id_of};
use crate::text::{id, moment, scaled, short_id};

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

pub(super) async fn list(Extension(shared): Console, filter: Filter) -> Result<Markup, Failed> {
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
    let (streams, next) = streams(shared.client(), filter.get("page")).await?;
    let names = Names::read(
        &shared.client().billing(),
        streams.iter().flat_map(parties).collect(),
    )
    .await?;
    let contents = html! {
        @if streams.is_empty() { (no_results(next.is_some())) } @else {
            div.wide tabindex="0" { table #streams {
                (head(&COLUMNS, &COLUMNS[4..8]))
                tbody { @for stream in &streams { tr {
                    td { a href={ "/streams/" (stream.id) } { (short_id(parse_id(&stream.id).unwrap_or_default())) } }
                    td { (badge(&stream.state)) }
                    @for party in parties(stream) { td.text { (names.link(party)) } }
                    @for figure in [&stream.rate, &stream.paid, &stream.due, &stream.remaining] {
                        td.number { (scaled(figure, stream.scale, &stream.currency)) }
                    }
                    td { (stream.runs_dry_at.map(moment).unwrap_or_default()) }
                } } }
            } }
        }
        (filter.more(next))
    };
    Ok(document("Streams", &contents))
}

pub(super) async fn one(
    Extension(shared): Console,
    Path(sought): Path<String>,
    filter: Filter,
) -> Result<Markup, Failed> {
    let (client, escrow) = (shared.client(), AccountId(id_of(&sought)?));
    let stream = client
        .billing()
        .payment_stream(&id(escrow.0))
        .await?
        .ok_or(Failed::NotFound("Stream not found."))?;
    let [payer, payee] = parties(&stream);
    let billing = client.billing();
    let names = Names::read(&billing, [payer, payee].into()).await?;
    let request = ListTransfersRequest {
        filter: Some(TransferFilter {
            account_id: stream.id.clone(),
            ..Default::default()
        }),
        ..Default::default()
    };
    let transfers = Newest::read(&billing, &request, ROWS, filter.get("page")).await?;
    let money = |text: &str| scaled(text, stream.scale, &stream.currency);
    let contents = html! {
        (figures(&[
            ("Per second", &money(&stream.rate)),
            ("Funded", &money(&stream.funded)),
            ("Paid", &money(&stream.paid)),
            ("Due", &money(&stream.due)),
            ("Remaining", &money(&stream.remaining)),
            ("Refunded", &money(&stream.refunded)),
            ("Arrears", &money(&stream.arrears)),
        ]))
        (facts(&[
            ("Payer", &names.link(payer)),
            ("Payee", &names.link(payee)),
            ("Runs dry", &stream.runs_dry_at.map(moment).unwrap_or_default()),
            ("As of", &moment(stream.as_of)),
            ("Id", &stream.id),
        ]))
        h2 { "Transfers" }
        (transfers.table(Zone::UTC))
        (filter.more(transfers.next))
    };
    Ok(entity_document(
        "Stream",
        &short_id(escrow.0),
        &stream.state,
        &contents,
    ))
}
