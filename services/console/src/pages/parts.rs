//! The small elements that pages are made of.

use std::collections::BTreeMap;

use farthing_views::is_zero;
use maud::{Markup, Render, html};

use super::filter::Filter;
use crate::text::{amount, count, words};

/// The status of a payment, payout, run, stream or account, in words.
pub(super) fn status_words(status: &str) -> String {
    match status {
        "ready" => "Waiting to be sent".to_owned(),
        "sent" => "Sent to the bank".to_owned(),
        "review" => "Awaiting review".to_owned(),
        "divided" => "Split".to_owned(),
        other => words(other),
    }
}

/// The class that colours a status.
pub(super) fn tone(status: &str) -> &'static str {
    match status {
        "paid" | "charged" | "finished" | "running" => "good",
        "held" | "ready" | "sent" | "review" | "in_flight" | "waiting" | "paused" => "pending",
        "declined" | "failed" | "returned" | "stuck" | "frozen" | "closed" | "dry" => "bad",
        _ => "",
    }
}

pub(super) fn badge(status: &str) -> Markup {
    html! { @if !status.is_empty() { span class={ "badge " (tone(status)) } { (status_words(status)) } } }
}

fn definitions(class: &str, entries: &[(&str, &dyn Render)]) -> Markup {
    html! { dl class=(class) { @for (name, value) in entries {
        @let value = value.render();
        @if !value.0.is_empty() { div { dt { (name) } dd { (value) } } }
    } } }
}

/// A row of large numbers. Empty ones are left out.
pub(super) fn figures(entries: &[(&str, &dyn Render)]) -> Markup {
    definitions("figures", entries)
}

/// A list of details. Empty ones are left out.
pub(super) fn facts(entries: &[(&str, &dyn Render)]) -> Markup {
    definitions("facts", entries)
}

/// An amount that is only worth showing if it is not zero.
pub(super) fn unless_zero(text: &str, currency: &str) -> String {
    amount(if is_zero(text) { "" } else { text }, currency)
}

pub(super) fn quantities(quantities: &BTreeMap<String, u64>) -> Markup {
    html! { @for (name, number) in quantities { div { (count(*number)) " " (name) } } }
}

/// Each value links to the rows of the list at `path` that have the pair.
pub(super) fn metadata(pairs: &BTreeMap<String, String>, path: &str) -> Markup {
    html! { @if !pairs.is_empty() {
        h2 { "Metadata" }
        dl.facts { @for (key, value) in pairs { div {
            dt { (key) }
            dd { @if !value.is_empty() { a href=(Filter::default().link(path, &[("field", key), ("value", value)])) { (value) } } }
        } } }
    } }
}

/// The header of a table. Columns of numbers are aligned like their cells.
pub(super) fn head(names: &[&str], numbers: &[&str]) -> Markup {
    html! { thead { tr { @for name in names { th.number[numbers.contains(name)] scope="col" { (name) } } } } }
}

/// What an empty page says. The nodes bound the work of one page, so more may follow.
pub(super) fn no_results(has_more: bool) -> Markup {
    html! { p.note { @if has_more { "Nothing on this page; the list continues." } @else { "No results." } } }
}

pub(super) fn incomplete(why: &str) -> Markup {
    html! { p.banner.pending role="status" { "Incomplete. " (why) } }
}
