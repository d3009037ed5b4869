//! Payments out of the ledger that are open, those that need somebody first.

use axum::Extension;
use axum::extract::Query;
use farthing_rails::workflow::{Phase, Workflow};
use maud::{Markup, html};
use serde::Deserialize;

use super::super::payments::{Need, Open, need};
use super::super::shared::Shared;
use super::super::text::{count, id, minor, span};
use super::payment::path;
use super::{Console, Failed, ROWS, document, payouts};
use crate::viewer::is_denied;

/// How payments stand, as the page groups them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(in super::super) enum Group {
    Review,
    Failed,
    Stuck,
    Ready,
    Sent,
    Paid,
}

impl Group {
    const ALL: [Group; 6] = [
        Group::Review,
        Group::Failed,
        Group::Stuck,
        Group::Ready,
        Group::Sent,
        Group::Paid,
    ];

    fn of(workflow: &Workflow, now: u64) -> Self {
        match (need(workflow, now), &workflow.phase) {
            (Some(Need::Review), _) => Group::Review,
            (Some(Need::Failed), _) => Group::Failed,
            (Some(Need::Stuck), _) => Group::Stuck,
            (None, Phase::Sent(_)) => Group::Sent,
            (None, Phase::Ready { .. }) => Group::Ready,
            // What else is open was paid, and may come back.
            (None, _) => Group::Paid,
        }
    }

    /// Its name in addresses, and in words.
    fn names(self) -> (&'static str, &'static str) {
        match self {
            Group::Review => ("review", "Awaiting review"),
            Group::Failed => ("failed", "Failed"),
            Group::Stuck => ("stuck", "Stuck"),
            Group::Ready => ("ready", "Awaiting attempt"),
            Group::Sent => ("sent", "Submitted"),
            Group::Paid => ("paid", "Paid, returnable"),
        }
    }

    fn needs_somebody(self) -> bool {
        self <= Group::Stuck
    }
}

#[derive(Deserialize)]
pub(in super::super) struct Narrowed {
    only: Option<Group>,
    #[serde(default)]
    page: String,
}

/// The open payouts for a viewer with `settle`, and otherwise all that the viewer may see.
pub(in super::super) async fn list(
    Extension(shared): Console,
    Query(narrowed): Query<Narrowed>,
) -> Result<Markup, Failed> {
    if is_denied(&shared.open().await) {
        let list = payouts::list(&shared.client().billing(), &narrowed.page).await?;
        return Ok(document("Payouts", &list));
    }
    let live = match narrowed.only {
        Some(group) => format!("/payments/live?only={}", group.names().0),
        None => "/payments/live".to_owned(),
    };
    let contents = contents(&shared, narrowed.only).await?;
    let cash = super::cash::section(&shared).await;
    Ok(document(
        "Payouts",
        &html! { div #payments data-live=(live) { (contents) } (cash) },
    ))
}

/// Its contents alone, for the page to renew them.
pub(in super::super) async fn live(
    Extension(shared): Console,
    Query(narrowed): Query<Narrowed>,
) -> Result<Markup, Failed> {
    contents(&shared, narrowed.only).await
}

async fn contents(shared: &Shared, only: Option<Group>) -> Result<Markup, Failed> {
    let (open, now) = (shared.open().await?, shared.now());
    let mut rows: Vec<(Group, &Workflow)> = open
        .payments
        .iter()
        .map(|workflow| (Group::of(workflow, now), workflow))
        .collect();
    // Within a group they stay in the order in which they are due.
    rows.sort_by_key(|(group, _)| *group);
    let figures = Group::ALL.map(|group| {
        let found = rows.iter().filter(|(of, _)| *of == group).count();
        (group, found as u64)
    });
    rows.retain(|(group, _)| only.is_none_or(|only| only == *group));
    let shown = rows.len().min(2 * ROWS as usize);
    Ok(html! {
        dl.figures.many {
            @for (group, found) in figures {
                @let (name, words) = group.names();
                div.alarm[group.needs_somebody() && found > 0] {
                    dt { a href=(format!("/payments?only={name}")) { (words) } }
                    dd { (count(found)) }
                }
            }
        }
        (unread(&open))
        @if only.is_some() { p { a href="/payments" { "Show all" } } }
        @if rows.is_empty() { p { "No results." } }
        @else { div.wide { table {
            thead { tr {
                th scope="col" { "Payout" }
                th scope="col" { "Status" }
                th.number scope="col" { "Amount" }
                th scope="col" { "To" }
                th.number scope="col" { "Attempts" }
                th scope="col" { "Next" }
                th scope="col" { "Last failure" }
            } }
            tbody { @for (group, workflow) in &rows[..shown] { (row(*group, workflow, now)) } }
        } } }
        @if shown < rows.len() { p { "And " (count((rows.len() - shown) as u64)) " more." } }
    })
}

fn unread(open: &Open) -> Markup {
    html! {
        @if open.unread() > 0 {
            p { (count(open.count)) " payouts are open. Those due first and last were read; " (count(open.unread())) " in between were not." }
        }
    }
}

fn row(group: Group, workflow: &Workflow, now: u64) -> Markup {
    let payment = &workflow.payment;
    let amount = i64::try_from(payment.amount).unwrap_or(i64::MAX);
    let last = workflow.history.last();
    html! {
        tr {
            td { a href=(path(workflow.id)) { (id(workflow.id)) } }
            td.alarm[group.needs_somebody()] { (stands(workflow, now)) }
            td.number { (minor(amount, payment.currency.digits(), payment.currency.as_str())) }
            td { (payment.creditor.name) }
            td.number { (workflow.attempts) }
            td { (next(workflow, now)) }
            td { @if let Some(note) = last { (note.class.name().replace('_', " ")) @if !note.rail.is_empty() { " (" (note.rail) ")" } } }
        }
    }
}

/// Where a payment stands, in a few words.
pub(super) fn stands(workflow: &Workflow, now: u64) -> String {
    let stuck = match need(workflow, now) {
        Some(Need::Stuck) => "stuck: ",
        _ => "",
    };
    let phase = match &workflow.phase {
        Phase::Ready {
            rail: Some(rail), ..
        } => format!("waiting for {rail}"),
        Phase::Ready { rail: None, .. } => "awaiting attempt".to_owned(),
        Phase::Sent(attempt) if attempt.accepted => format!("submitted to {}", attempt.rail),
        Phase::Sent(attempt) => format!("sent by {}", attempt.rail),
        Phase::Review => "awaiting review".to_owned(),
        Phase::Paid { attempt, .. } => format!("paid by {}", attempt.rail),
        Phase::Divided { parts } => format!("split into {} payouts", parts.len()),
        Phase::Failed { .. } => "failed".to_owned(),
        Phase::Cancelled { .. } => "cancelled".to_owned(),
        Phase::Returned { .. } => "returned".to_owned(),
    };
    format!("{stuck}{phase}")
}

/// When something is done about it.
pub(super) fn next(workflow: &Workflow, now: u64) -> String {
    let what = match workflow.phase {
        Phase::Review => "ends",
        Phase::Failed { .. } => "leaves this list",
        Phase::Sent(_) | Phase::Paid { .. } => "poll",
        _ => "attempt",
    };
    match workflow.due() {
        None => String::new(),
        Some(due) if due > now => format!("{what} in {}", span(due - now)),
        Some(due) => format!("{} late", span(now - due)),
    }
}
