//! The nodes, their throughput and their latency.

use axum::Extension;
use maud::{Markup, html};

use super::layout::live_document;
use super::parts::{figures, head};
use super::{Console, Failed, chart};
use crate::text::{bytes, count};
use crate::watch::Node;

const COLUMNS: [&str; 8] = [
    "Node", "Address", "Role", "Lag", "Memory", "Disk", "Free", "Version",
];

pub(super) async fn page(Extension(shared): Console) -> Result<Markup, Failed> {
    let looks = shared.operations().await?.looks();
    let newest = looks.last().cloned().unwrap_or_default();
    let rates = Vec::from_iter(looks.iter().map(|look| Some(look.transfers_per_s as f64)));
    let latencies = Vec::from_iter(looks.iter().map(|look| look.read_ms));
    let contents = html! {
        @if newest.is_unavailable {
            p.banner.bad role="alert" { "The cluster is unavailable: it has no leader, or a lookup took more than a second." }
        }
        (figures(&[
            ("Transfers/s", &count(newest.transfers_per_s)),
            ("Total transfers", &count(newest.transfers)),
            ("Accounts", &count(newest.accounts)),
            ("Lookup latency", &newest.read_ms.map_or("none".to_owned(), |ms| format!("{ms:.1} ms"))),
        ]))
        div.columns {
            (chart::line("Transfers/s, for up to ten minutes", &rates))
            (chart::line("Linearizable lookup latency, ms", &latencies))
        }
        h2 { "Nodes" }
        div.wide tabindex="0" { table #nodes {
            (head(&COLUMNS, &COLUMNS[3..7]))
            tbody {
                @for node in &newest.nodes { (row(node)) }
                @if newest.nodes.is_empty() { tr { td colspan="8" { "No data yet." } } }
            }
        } }
    };
    Ok(live_document("Cluster", &contents))
}

fn row(node: &Node) -> Markup {
    let is_known = node.id != 0;
    html! {
        tr.down[!is_known] {
            td { @if is_known { (node.id) } }
            td { (node.address) }
            td { (node.role) }
            @if is_known {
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
