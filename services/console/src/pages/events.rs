//! The newest decoded events.

use axum::Extension;
use farthing_client::billing::{DecodedEvent, PollDecodedEventsRequest};
use maud::{Markup, html};
use serde_json::Value;

use super::layout::live_document;
use super::links::{account_link, first_of};
use super::parts::{badge, head};
use super::{Console, Failed, ROWS};
use crate::text::{amount, count, moment, words};

/// Raw events that the page decodes. Each decoded event covers one or more.
const WINDOW: u64 = 250;
/// Legs that are shown of one event.
const LEGS_MAX: usize = 3;

pub(super) async fn page(Extension(shared): Console) -> Result<Markup, Failed> {
    let newest = shared.client().newest_sequence().await?;
    let request = |after_sequence| PollDecodedEventsRequest {
        after_sequence,
        until_sequence: newest,
        size: WINDOW as u32,
        ..Default::default()
    };
    let billing = shared.client().billing();
    let page = match billing
        .poll_decoded_events(request(newest.saturating_sub(WINDOW)))
        .await
    {
        // The window can reach back into an archive.
        Err(error) if error.is_archived() => {
            let archives = shared.client().archives().await?.archives;
            let retained = archives.last().map_or(0, |archive| archive.last_sequence);
            billing.poll_decoded_events(request(retained)).await?
        }
        page => page?,
    };
    let contents = html! {
        p.note { "The newest events, up to sequence " span #newest { (count(newest)) } ". A busy ledger has more than this page can show." }
        div.wide tabindex="0" { table #events {
            (head(&["Sequence", "Time", "Event", "Details"], &["Sequence"]))
            tbody { @for event in page.events.iter().rev().take(ROWS as usize) { (row(event)) } }
        } }
    };
    Ok(live_document("Events", &contents))
}

fn row(event: &DecodedEvent) -> Markup {
    let json: Value = serde_json::from_str(&event.json).unwrap_or_default();
    let legs = json["legs"].as_array().map_or(&[][..], Vec::as_slice);
    html! { tr {
        td.number { (count(event.sequence)) }
        td { (moment(event.timestamp)) }
        td { (words(&event.kind)) }
        td.sentence {
            (subject(&json))
            @for leg in legs.iter().take(LEGS_MAX) { div { (movement(leg)) } }
            @if legs.len() > LEGS_MAX { small { "And " (legs.len() - LEGS_MAX) " more legs" } }
        }
    } }
}

fn text<'a>(object: &'a Value, field: &str) -> &'a str {
    object[field].as_str().unwrap_or_default()
}

fn money(object: &Value) -> String {
    amount(text(object, "amount"), text(object, "currency"))
}

fn movement(leg: &Value) -> Markup {
    let side = |side: &str| {
        let [id, name, label] =
            ["id", "name", "label"].map(|field| text(leg, &format!("{side}_account_{field}")));
        account_link(id, first_of(&[name, label]))
    };
    html! { a href={ "/payments/" (text(leg, "id")) } { (money(leg)) } " from " (side("debit")) " to " (side("credit")) }
}

/// What the event is about, unless its legs say it all.
fn subject(event: &Value) -> Markup {
    html! {
        @if let Some(ledger) = event.get("ledger") { (ledger["number"].to_string()) " " (text(ledger, "currency")) " with " (ledger["scale"].to_string()) " decimals" }
        @if let Some(account) = event.get("account") { (account_link(text(account, "id"), text(account, "name"))) }
        @if let Some(wallet) = event.get("wallet").or(event.get("payee")) { (account_link(text(wallet, "account_id"), text(wallet, "name"))) }
        @if let Some(stream) = event.get("stream") { a href={ "/streams/" (text(stream, "id")) } { "Stream" } " " (badge(text(stream, "state"))) }
        @if let Some(run) = event.get("payout_run") { (text(run, "id")) " " (badge(text(run, "status"))) }
        @if let Some(payout) = event.get("payout") {
            a href={ "/payouts/" (text(payout, "id")) } { (money(payout)) } " to " (text(payout, "payee_name")) " " (badge(text(payout, "status")))
        }
    }
}
