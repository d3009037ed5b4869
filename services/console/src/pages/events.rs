//! The newest events, and those that come.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;

use axum::Extension;
use axum::extract::Query;
use axum::response::sse::{Event as Told, KeepAlive, Sse};
use farthing_client::billing::TransferView;
use farthing_client::events::{Event, EventBody, EventsOptions, Subscription};
use farthing_client::{Ledger, Transfer, TransferId};
use farthing_ledger::billing::{self, BillingEvent};
use futures::{Stream, stream};
use maud::{Markup, html};
use serde::Deserialize;

use super::super::text::{count, id, moment, money};
use super::details::{self, Names, account_link};
use super::{Console, Failed, document, transfers};
use crate::shared::Shared;

/// Events shown when the page is opened.
const SHOWN: u64 = 50;
/// Rows sent at a time: a busy ledger has more events than anybody reads.
const ROWS_MAX: usize = 50;

/// The page: newest first.
pub(in super::super) async fn page(Extension(shared): Console) -> Result<Markup, Failed> {
    let client = shared.client();
    let newest = client.newest_sequence().await?;
    let mut events = Vec::new();
    if newest > 0 {
        let mut subscription = client.events(EventsOptions {
            from: newest.saturating_sub(SHOWN - 1).max(1),
            until: Some(newest),
            patience: Some(client.deadline()),
            ..EventsOptions::default()
        });
        while let Some(event) = subscription.next_event().await? {
            events.push(event);
        }
    }
    events.reverse();
    let ledgers = shared.ledgers(events.iter().filter_map(ledger)).await?;
    let words = words(&shared, &events).await;
    Ok(document(
        "Events",
        &html! {
            p { "Event " span #newest { (count(newest)) } " is the newest. New events appear on top, sampled if the ledger is busy." }
            div.wide { table {
                thead { tr { @for name in ["Sequence", "Time", "Kind", "Details"] { th scope="col" { (name) } } } }
                tbody #events data-from=(newest + 1) { @for event in &events { (row(event, &ledgers, &words)) } }
            } }
        },
    ))
}

/// The names and labels of what the events refer to.
struct Words {
    accounts: Names,
    transfers: BTreeMap<TransferId, TransferView>,
}

/// An identity that may follow events need not be allowed to read accounts. It sees ids.
async fn words(shared: &Shared, events: &[Event]) -> Words {
    let (mut accounts, mut transfers) = (BTreeSet::new(), Vec::new());
    for event in events {
        match &event.body {
            EventBody::TransferCreated(moved) | EventBody::TransferExpired(moved) => {
                transfers.push(moved.transfer)
            }
            EventBody::AccountCreated(account) => {
                accounts.insert(account.id);
            }
            _ => {}
        }
    }
    let transfers = details::transfers(shared, &transfers)
        .await
        .unwrap_or_default();
    Words {
        accounts: Names::read(shared, accounts).await.unwrap_or_default(),
        transfers: transfers
            .into_iter()
            .map(|(transfer, view)| (transfer.id, view))
            .collect(),
    }
}

fn ledger(event: &Event) -> Option<u32> {
    match &event.body {
        EventBody::TransferCreated(moved) | EventBody::TransferExpired(moved) => {
            Some(moved.transfer.ledger)
        }
        _ => None,
    }
}

fn row(event: &Event, ledgers: &BTreeMap<u32, Ledger>, words: &Words) -> Markup {
    html! { tr {
        td.number { (count(event.sequence)) }
        td { (moment(event.timestamp)) }
        td { (event.kind().name().replace('_', " ")) }
        td { (what(event, ledgers, words)) }
    } }
}

fn what(event: &Event, ledgers: &BTreeMap<u32, Ledger>, words: &Words) -> Markup {
    let moved = |transfer: &Transfer| {
        let view = words
            .transfers
            .get(&transfer.id)
            .cloned()
            .unwrap_or_default();
        html! {
            @if !view.label.is_empty() { (transfers::label(&view)) ": " }
            a href=(format!("/transfers/{}", id(transfer.id.0))) { (money(transfer.amount, transfer.ledger, ledgers)) }
            " from " (account_link(transfer.debit_account_id, &view.debit_account_name))
            " to " (account_link(transfer.credit_account_id, &view.credit_account_name))
        }
    };
    match &event.body {
        EventBody::TransferCreated(it) | EventBody::TransferExpired(it) => moved(&it.transfer),
        EventBody::AccountCreated(account) => html! {
            (words.accounts.link(account.id)) " on ledger " (account.ledger)
        },
        EventBody::LedgerRegistered(ledger) => html! {
            (ledger.ledger) " " (ledger.currency().unwrap_or_default()) " with " (ledger.scale) " decimals"
        },
        EventBody::RecordWritten(written) => {
            let decoded = BillingEvent::read(&written.key, &written.record.value);
            match decoded.filter(|_| written.namespace == billing::NAMESPACE) {
                Some(BillingEvent::Account(account, details)) => html! {
                    "details of " (account_link(account, details.name)) " " (details.notes.description)
                },
                Some(BillingEvent::Stream(escrow, _)) => html! {
                    a href={ "/streams/" (id(escrow.0)) } { "payment stream" }
                },
                Some(BillingEvent::Transaction(first, details)) => html! {
                    a href=(format!("/transactions/{}", id(first.0))) { "transaction" } " " (details.notes.description)
                },
                _ => html! { (written.namespace) "/" (written.key.escape_ascii().to_string()) },
            }
        }
        EventBody::SettingChanged { setting, value } => html! { (setting) " is " (value) },
        _ => html! {},
    }
}

#[derive(Deserialize)]
pub(in super::super) struct From {
    from: u64,
}

/// Rows of events from a sequence on, newest first within each message.
pub(in super::super) async fn live(
    Extension(shared): Console,
    Query(From { from }): Query<From>,
) -> Sse<impl Stream<Item = Result<Told, Infallible>>> {
    let options = EventsOptions {
        from,
        ..EventsOptions::default()
    };
    let subscription = shared.client().events(options);
    let rows = stream::unfold((shared, subscription), async |(shared, mut events)| {
        let (rows, newest) = next(&mut events).await?;
        let ledgers = shared.ledgers(rows.iter().filter_map(ledger)).await;
        // Without them amounts count the smallest unit, which would be read wrongly.
        let ledgers = ledgers.ok()?;
        let words = words(&shared, &rows).await;
        let rows = html! { @for event in &rows { (row(event, &ledgers, &words)) } }.into_string();
        let told = serde_json::json!({ "rows": rows, "newest": count(newest), "next": newest + 1 });
        Some((Ok(Told::default().data(told.to_string())), (shared, events)))
    });
    Sse::new(rows).keep_alive(KeepAlive::default())
}

/// The newest events of the next part of the stream, newest first, and the last sequence; the end when it breaks: the browser comes
/// again.
async fn next(events: &mut Subscription) -> Option<(Vec<Event>, u64)> {
    loop {
        let batch = events.next().await.ok()??;
        if let Some(last) = batch.events.last() {
            let newest = last.sequence;
            let rows = batch.events.into_iter().rev().take(ROWS_MAX);
            return Some((rows.collect(), newest));
        }
    }
}
