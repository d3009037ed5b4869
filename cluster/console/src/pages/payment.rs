//! One payment out of the ledger: where it stands, what went wrong and what was done differently, and its money.

use std::collections::BTreeMap;

use axum::extract::{Path, State};
use farthing_client::queries::QueryOptions;
use farthing_client::{AccountId, Error, Ledger, Order, Transfer, TransferFilter};
use farthing_rails::workflow::heal::Adjustment;
use farthing_rails::workflow::{Attempt, Desk, Note, Phase, Workflow, books, workflow_key};
use maud::{Markup, html};

use super::super::banks::Banks;
use super::super::payments::{Need, need};
use super::super::shared::Shared;
use super::super::text::{self, account_path, id, minor, moment};
use super::payments::{next, stands};
use super::transfers::phase;
use super::{Console, Failed, ROWS, document, id_of};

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

/// The page.
pub(in super::super) async fn page(
    State(shared): Console,
    Path(sought): Path<String>,
) -> Result<Markup, Failed> {
    let sought = id_of(&sought)?;
    let workflow = find(&shared, sought).await?;
    let workflow = workflow.ok_or(Failed::NotFound("Payout not found."))?;
    let filter = TransferFilter {
        user_data_128: Some(sought),
        ledger: Some(workflow.payment.ledger),
        ..TransferFilter::default()
    };
    let options = QueryOptions {
        order: Order::Reversed,
        page_size: ROWS,
        ..QueryOptions::default()
    };
    let client = shared.client();
    let transfers = client.query_transfers_page(&filter, &options, "").await?;
    let ledgers = shared.ledgers([workflow.payment.ledger]).await?;
    let banks = shared.banks().await;
    let created_at = Desk::new(client).created_at(sought).await.ok();
    Ok(document(
        &format!("Payout {}", id(sought)),
        &html! {
            (advice(&workflow, shared.now()))
            (figures(&workflow, created_at, shared.now()))
            h2 { "Failures" }
            (history(&workflow))
            h2 { "Transfers" }
            (money(&workflow, &transfers.rows, &ledgers, &banks))
            @if transfers.next.is_some() { p { "Showing the newest " (ROWS) "." } }
        },
    ))
}

/// What somebody can do about it.
fn advice(workflow: &Workflow, now: u64) -> Markup {
    let command = |verb: &str| html! { code { "farthing workflow " (verb) " " (id(workflow.id)) } };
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
                "The payout is stuck. Either no " code { "farthing workflow run" } " is running, or the ledger refuses the next step because an account was closed or a transfer below was resolved manually."
            },
        }
    }
}

fn figures(workflow: &Workflow, created_at: Option<u64>, now: u64) -> Markup {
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
            div { dt { "From" } dd { a href=(account_path(payment.account)) { (id(payment.account.0)) } } }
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

/// Its transfers, with the accounts named after what they are to it.
fn money(
    workflow: &Workflow,
    transfers: &[Transfer],
    ledgers: &BTreeMap<u32, Ledger>,
    banks: &Banks,
) -> Markup {
    let ledger = workflow.payment.ledger;
    let mut names = BTreeMap::from([
        (workflow.payment.account, "the payer".to_owned()),
        (books::transit_account(ledger), "in flight".to_owned()),
        (books::fees_account(ledger), "fees".to_owned()),
    ]);
    let noted = workflow.history.iter().map(|note| &note.rail);
    let rails = noted.chain(attempt(workflow).map(|attempt| &attempt.rail));
    for rail in rails
        .map(String::as_str)
        .filter(|rail| !rail.is_empty())
        .chain(banks.names())
    {
        names.insert(
            books::incoming_account(rail, ledger),
            format!("in transit to {rail}"),
        );
        names.insert(books::rail_account(rail, ledger), format!("at {rail}"));
        names.insert(books::owed_account(rail, ledger), format!("owed to {rail}"));
    }
    let side = |account: AccountId| {
        let name = names.get(&account);
        html! { a href=(account_path(account)) { @match name { Some(name) => (name), None => (id(account.0)) } } }
    };
    html! { div.wide { table {
        thead { tr {
            @for name in ["Time", "Transfer", "Debits", "Credits"] { th scope="col" { (name) } }
            th.number scope="col" { "Amount" }
            th scope="col" {}
        } }
        tbody #transfers { @for transfer in transfers { tr {
            td { (moment(transfer.timestamp)) }
            td { a href=(format!("/transfers/{}", id(transfer.id.0))) { (id(transfer.id.0)) } }
            td { (side(transfer.debit_account_id)) }
            td { (side(transfer.credit_account_id)) }
            td.number { (text::money(transfer.amount, transfer.ledger, ledgers)) }
            td { (phase(transfer)) }
        } } }
    } } }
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
