//! Edges: how fast they decide, what they refuse, and what is reserved for them.

use axum::Extension;
use farthing_client::edge::StatusReply;
use maud::{Markup, html};

use super::layout::{document, live_document};
use super::{Console, Failed};
use crate::edges::{EdgeLook, accepted, refusals};
use crate::shared::Shared;
use crate::text::{count, money};

/// Behind its name.
const COLUMNS: [&str; 8] = [
    "Decisions/s",
    "Decision p50, p99",
    "Response p50, p99",
    "Accepted",
    "Declined",
    "Unsettled",
    "Reserved",
    "Unusable",
];

/// The page.
pub(super) async fn page(Extension(shared): Console) -> Result<Markup, Failed> {
    let operations = shared.operations().await?;
    if operations.beside.edges.is_empty() {
        return Ok(document(
            "Edges",
            &html! {
                p { "No edge is configured: " code { "farthing console --edge HOST:PORT" } " shows its activity." }
            },
        ));
    }
    let newest = operations.newest_edges();
    Ok(live_document(
        "Edges",
        &html! {
            div.wide tabindex="0" { table {
                thead { tr {
                    th scope="col" { "Edge" }
                    @for name in COLUMNS { th.number scope="col" { (name) } }
                } }
                tbody #edges { (rows(&shared, &newest).await) }
            } }
        },
    ))
}

/// Microseconds, with the unit that suits the larger one.
fn times(median_us: u64, most_us: u64) -> String {
    if most_us < 10_000 {
        return format!("{}, {} us", count(median_us), count(most_us));
    }
    let ms = |us: u64| us as f64 / 1e3;
    format!("{:.1}, {:.1} ms", ms(median_us), ms(most_us))
}

async fn rows(shared: &Shared, looks: &[EdgeLook]) -> Markup {
    let statuses = looks.iter().filter_map(|look| look.status.as_ref());
    let wanted = statuses.flat_map(|status| status.outstanding.iter().map(|it| it.ledger));
    let wanted: Vec<u32> = wanted.collect();
    // Without them amounts are shown in their smallest units.
    let ledgers = shared.ledgers(wanted).await.unwrap_or_default();
    let sums = |status: &StatusReply, of: fn(&farthing_client::edge::Outstanding) -> &str| {
        let sums = status.outstanding.iter().map(|it| {
            let units = of(it).parse().unwrap_or(0);
            money(units, it.ledger, &ledgers)
        });
        sums.collect::<Vec<_>>().join(", ")
    };
    html! {
        @for look in looks {
            @if let Some(status) = &look.status {
                tr {
                    td { (status.name) " " small { (look.address) } }
                    td.number { (count(look.decisions_per_s)) }
                    td.number { (times(status.decision_us_p50, status.decision_us_p99)) }
                    td.number { (times(status.durable_us_p50, status.durable_us_p99)) }
                    td.number { (count(accepted(status))) }
                    td.number {
                        @for (why, times) in refusals(status) { div { (why) ": " (count(times)) } }
                    }
                    td.number { (count(status.unsettled_count)) }
                    td.number { (sums(status, |it| &it.reserved)) }
                    td.number { (sums(status, |it| &it.stranded)) }
                }
                @if status.listed_count > 0 {
                    tr.alarm { td {} td colspan="8" { (count(status.listed_count)) " accepted payments are unpaid. See " code { "farthing edge unpaid" } "." } }
                }
                @if status.ledger_silent_ms > 5_000 {
                    tr.alarm { td {} td colspan="8" { "No response from the ledger for " (count(status.ledger_silent_ms / 1_000)) " s." } }
                }
            } @else {
                tr.down { td { (look.address) } td colspan="8" { "unreachable" } }
            }
        }
        @if looks.is_empty() { tr { td colspan="9" { "No data yet." } } }
    }
}
