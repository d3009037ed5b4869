//! The nodes and what they do, live.

use std::convert::Infallible;

use axum::Extension;
use axum::http::header;
use axum::response::IntoResponse;
use axum::response::sse::{Event, KeepAlive, Sse};
use futures::{Stream, stream};
use maud::{Markup, html};

use super::super::text::{bytes, count};
use super::super::watch::{Look, Node};
use super::{Console, Failed, document};

/// The page.
pub(in super::super) async fn page(Extension(shared): Console) -> Result<Markup, Failed> {
    let newest = shared.operations().await?.newest().borrow().clone();
    let read = newest
        .read_ms
        .map_or("none".to_owned(), |ms| format!("{ms:.1} ms"));
    let figures = [
        (
            "transfers-per-s",
            "Transfers/s",
            count(newest.transfers_per_s),
        ),
        ("transfers", "Total transfers", count(newest.transfers)),
        ("accounts", "Accounts", count(newest.accounts)),
        ("read", "Lookup latency", read),
    ];
    Ok(document(
        "Cluster",
        &html! {
            dl.figures {
                @for (id, name, value) in figures {
                    div { dt { (name) } dd id=(id) { (value) } }
                }
            }
            div.charts {
                figure { figcaption { "Transfers/s" } div #chart-rate role="img" aria-label="Transfers/s over ten minutes" {} }
                figure { figcaption { "Linearizable lookup latency, ms" } div #chart-read role="img" aria-label="Lookup latency over ten minutes" {} }
            }
            h2 { "Nodes" }
            div.wide { table {
                thead { tr {
                    @for name in ["Node", "Address", "Role", "Lag", "Memory", "Disk", "Free", "Version"] {
                        th scope="col" { (name) }
                    }
                } }
                tbody #nodes { (nodes(&newest)) }
            } }
        },
    ))
}

fn nodes(look: &Look) -> Markup {
    html! {
        @for node in &look.nodes { (row(node)) }
        @if look.nodes.is_empty() { tr { td colspan="8" { "No data yet." } } }
    }
}

fn row(node: &Node) -> Markup {
    let known = node.id != 0;
    html! {
        tr.down[!known] {
            td { @if known { (node.id) } }
            td { (node.address) }
            td { (node.role) }
            @if known {
                td.number { (count(node.behind)) }
                td.number { (bytes(node.memory_bytes)) }
                td.number { (bytes(node.disk_bytes)) }
                td.number { (bytes(node.free_bytes)) }
                td { (node.version) }
            } @else { td colspan="5" {} }
        }
        @for alarm in &node.alarms { tr.alarm { td {} td colspan="7" { (alarm) } } }
    }
}

/// What was seen in the last ten minutes.
pub(in super::super) async fn history(
    Extension(shared): Console,
) -> Result<impl IntoResponse, Failed> {
    let looks = shared.operations().await?.looks();
    let looks: Vec<&Look> = looks.iter().map(|look| &**look).collect();
    let text = serde_json::json!(looks).to_string();
    Ok(([(header::CONTENT_TYPE, "application/json")], text))
}

/// What is seen from now on: figures, and the rows of the nodes.
pub(in super::super) async fn live(
    Extension(shared): Console,
) -> Result<Sse<impl Stream<Item = Result<Event, Infallible>>>, Failed> {
    let newest = shared.operations().await?.newest();
    let looks = stream::unfold((shared, newest), async |(shared, mut newest)| {
        newest.changed().await.ok()?;
        shared.operations().await.ok()?;
        let look = newest.borrow_and_update().clone();
        let rows = nodes(&look).into_string();
        let told = serde_json::json!({ "look": *look, "rows": rows });
        Some((
            Ok(Event::default().data(told.to_string())),
            (shared, newest),
        ))
    });
    Ok(Sse::new(looks).keep_alive(KeepAlive::default()))
}
