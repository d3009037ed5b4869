//! One payment out of the ledger: where it stands, what went wrong and what was done differently, and its money.

use axum::Extension;
use axum::extract::Path;
use farthing_client::{Error, TransferFilter};
use farthing_rails::workflow::heal::Adjustment;
use farthing_rails::workflow::{Attempt, Desk, Note, Phase, Workflow, workflow_key};
use farthing_support::time::Zone;
use maud::{Markup, html};

use super::super::payments::{Need, need};
use super::super::shared::Shared;
use super::super::text::{id, minor, moment};
use super::details::Names;
use super::payments::{next, stands};
use super::transfers::Newest;
use super::{Console, Failed, ROWS, document, id_of, payouts};
use crate::viewer::is_denied;

/// The path of a payment's page.
pub(super) fn path(payment: u128) -> String {
    format!("/payments/{}", id(payment))
}

/// A payment by its id.
pub(super) async fn find(shared: &Shared, id: u128) -> Result<Option<Workflow>, Error> {
    let Some(key) = workflow_key(id) else {
        return Ok(None);
    };
    let found = shared.client().lookup_records(&[key]).await?;
    let record = found.into_iter().flatten().next();
    Ok(record.and_then(|record| Workflow::from_bytes(&record.value)))
}

/// The page. The attempts and what to do next need `settle`.
pub(in super::super) async fn page(
    Extension(shared): Console,
    Path(sought): Path<String>,
) -> Result<Markup, Failed> {
    let sought = id_of(&sought)?;
    let client = shared.client();
    let workflow = find(&shared, sought).await;
    let (ledger, summary) = if is_denied(&workflow) {
        let payout = client.billing().find_payout(&id(sought)).await?;
        let payout = payout.ok_or(Failed::NotFound("Payout not found."))?;
        (payout.ledger, payouts::figures(&payout))
    } else {
        let workflow = workflow?.ok_or(Failed::NotFound("Payout not found."))?;
        let payer = workflow.payment.account;
        let payer = Names::read(&shared, [payer].into()).await?.link(payer);
        let created_at = Desk::new(client).created_at(sought).await.ok();
        let summary = html! {
            (advice(&workflow, shared.now()))
            (figures(&workflow, &payer, created_at, shared.now()))
            h2 { "Failures" }
            (history(&workflow))
        };
        (workflow.payment.ledger, summary)
    };
    let filter = TransferFilter {
        user_data_128: Some(sought),
        ledger: Some(ledger),
        ..TransferFilter::default()
    };
    let mut page = Newest::read(&shared, &filter, "").await?;
    // A payout's first hold has the payout's id, so nothing is older.
    if page.rows.iter().any(|(row, _)| row.id.0 == sought) {
        page.archived = None;
    }
    let ledgers = shared.ledgers([ledger]).await?;
    Ok(document(
        &format!("Payout {}", id(sought)),
        &html! {
            (summary)
            h2 { "Transfers" }
            div #transfers { (page.table(&ledgers, None, Zone::UTC)) }
            @if page.next.is_some() { p { "Showing the newest " (ROWS) "." } }
        },
    ))
}

/// What somebody can do about it.
fn advice(workflow: &Workflow, now: u64) -> Markup {
    let command = |verb: &str| html! { code { "farthing payout " (verb) " " (id(workflow.id)) } };
    html! {
        @match need(workflow, now) {
            None => {},
            Some(Need::Review) => p.banner role="status" {
                "Awaiting review until " (moment(workflow.deadline())) ". " (command("retry")) " retries it, "
                (command("cancel")) " refunds it."
            },
            Some(Need::Failed) => p.banner role="status" {
                "The payout failed and was refunded. " (command("retry")) " retries it, "
                (command("dismiss")) " dismisses it."
            },
            Some(Need::Stuck) => p.banner role="status" {
                "The payout is stuck. Either no " code { "farthing payout run" } " is running, or the ledger declines the next step because an account was closed or a transfer below was resolved manually."
            },
        }
    }
}

fn figures(workflow: &Workflow, payer: &Markup, created_at: Option<u64>, now: u64) -> Markup {
    let payment = &workflow.payment;
    let (digits, currency) = (payment.currency.digits(), payment.currency.as_str());
    let money = |amount: u64| minor(i64::try_from(amount).unwrap_or(i64::MAX), digits, currency);
    let to = &payment.creditor;
    let ended = match workflow.phase {
        Phase::Paid { at, .. }
        | Phase::Failed { at, .. }
        | Phase::Cancelled { at }
        | Phase::Returned { at } => Some(at),
        _ => None,
    };
    let next = next(workflow, now);
    html! {
        dl.figures {
            div { dt { "Amount" } dd { (money(payment.amount)) } }
            div { dt { "Status" } dd { (stands(workflow, now)) } }
            @if !next.is_empty() { div { dt { "Next" } dd { (next) } } }
            div { dt { "To" } dd { (to.name) br; small { (to.account) @if !to.bank.is_empty() { ", " (to.bank) } } } }
            @if !payment.remittance.is_empty() { div { dt { "Reference" } dd { (payment.remittance) } } }
            div { dt { "From" } dd { (payer) } }
            @if let Some(at) = created_at { div { dt { "Started" } dd { (moment(at)) } } }
            @match ended {
                Some(at) => div { dt { "Ended" } dd { (moment(at)) } },
                None => div { dt { "Retry deadline" } dd { (moment(workflow.deadline())) } },
            }
            div { dt { "Attempts" } dd { (workflow.attempts) } }
            @if let Some(attempt) = attempt(workflow) { (order(attempt, &money(attempt.fee))) }
        }
        @if let Phase::Divided { parts } = &workflow.phase {
            p { "Split into: " @for part in parts { a href=(path(*part)) { (id(*part)) } " " } }
        }
        @if !workflow.avoid.is_empty() {
            p { "Temporarily excluded: " @for (rail, until) in &workflow.avoid { (rail) " until " (moment(*until)) ". " } }
        }
    }
}

/// The order that may be, or was, carried out.
fn order(attempt: &Attempt, fee: &str) -> Markup {
    html! {
        div { dt { "Rail" } dd { (attempt.rail) } }
        div { dt { "Fee" } dd { (fee) } }
        div { dt { "Order" } dd { (id(attempt.order)) br; small { "sent " (moment(attempt.at)) ", valid until " (moment(attempt.valid_until)) } } }
        @if attempt.asked > 0 { div { dt { "Polled" } dd { (attempt.asked) " times" } } }
    }
}

/// The order that is with a rail, or that paid.
fn attempt(workflow: &Workflow) -> Option<&Attempt> {
    match &workflow.phase {
        Phase::Sent(attempt) | Phase::Paid { attempt, .. } => Some(attempt),
        _ => None,
    }
}

fn history(workflow: &Workflow) -> Markup {
    html! {
        @if workflow.history.is_empty() { p { "None." } }
        @else { div.wide { table {
            thead { tr {
                @for name in ["Time", "Rail", "Failure", "Rail message", "Recovery action"] {
                    th scope="col" { (name) }
                }
            } }
            tbody #history { @for note in &workflow.history { (failure(note)) } }
        } } }
    }
}

fn failure(note: &Note) -> Markup {
    html! { tr {
        td { (moment(note.at)) }
        td { @if note.rail.is_empty() { "none" } @else { (note.rail) } }
        td { (note.class.name().replace('_', " ")) @if !note.code.is_empty() { " " small { (note.code) } } }
        td { (note.message) }
        td { (done(note.then)) }
    } }
}

fn done(then: Adjustment) -> &'static str {
    match then {
        Adjustment::Wait => "retried after a delay",
        Adjustment::Switch => "switched rails",
        Adjustment::Patience => "increased the timeout",
        Adjustment::NextWindow => "waited until the rail opened",
        Adjustment::Split => "split into smaller payouts",
        Adjustment::TopUp => "funded the rail first",
        Adjustment::Review => "sent for review",
        Adjustment::Stop => "ended and refunded",
    }
}
