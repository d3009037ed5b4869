//! One payment: its status, its amounts and its timeline. Every figure is the node's.

use axum::Extension;
use axum::extract::Path;
use axum::response::{IntoResponse as _, Redirect, Response};
use farthing_client::Error;
use farthing_client::billing::{Billing, HoldState, PaymentStep, PaymentView};
use farthing_support::time::Zone;
use futures::future::try_join_all;
use maud::{Markup, html};

use super::entry::{self, Entry, main_amount};
use super::failed::section;
use super::filter::Filter;
use super::layout::entity_document;
use super::links::account_link;
use super::parts::{facts, figures, head, metadata, quantities, tone, unless_zero};
use super::transfers::Leg;
use super::{Console, Failed, declines, id_of, wallet};
use crate::text::{amount, id, moment, words};

/// What an id leads to.
pub(super) enum Located {
    Payment(Box<PaymentView>),
    /// The path of a payout, or of a transfer that is no part of a payment.
    Elsewhere(String),
}

/// By the id of any transfer, a decline or a payout.
pub(super) async fn locate(billing: &Billing, id: &str) -> Result<Option<Located>, Error> {
    let payout = |id: &str| Ok(Some(Located::Elsewhere(format!("/payouts/{id}"))));
    let transfer = match billing.transfer(id).await {
        // A payout outlives its first hold, which has its id.
        Err(error) if error.is_archived() => {
            return match billing.find_payout(id).await {
                Ok(Some(_)) => payout(id),
                _ => Err(error),
            };
        }
        found => found?,
    };
    if let Some(view) = transfer.as_ref().filter(|view| !view.payout_id.is_empty()) {
        return payout(&view.payout_id);
    }
    let payment = match billing.payment(id).await {
        Err(error) if error.is_archived() && transfer.is_some() => None,
        found => found?,
    };
    Ok(match payment {
        Some(payment) => Some(Located::Payment(Box::new(payment))),
        None => transfer.map(|_| Located::Elsewhere(format!("/transfers/{id}"))),
    })
}

pub(super) async fn page(
    Extension(shared): Console,
    Path(sought): Path<String>,
) -> Result<Response, Failed> {
    let (billing, sought) = (shared.client().billing(), id(id_of(&sought)?));
    Ok(match locate(&billing, &sought).await? {
        None => return Err(Failed::NotFound("Payment not found.")),
        Some(Located::Elsewhere(path)) => Redirect::to(&path).into_response(),
        Some(Located::Payment(payment)) if payment.id != sought => {
            Redirect::to(&format!("/payments/{}", payment.id)).into_response()
        }
        Some(Located::Payment(payment)) => render(&billing, &payment).await.into_response(),
    })
}

pub(super) async fn render(billing: &Billing, payment: &PaymentView) -> Markup {
    // It only adds labels and related payments, so the page does without it.
    let transaction = billing.find_transaction(&payment.id).await.ok().flatten();
    let legs = transaction
        .unwrap_or_default()
        .legs
        .into_iter()
        .filter_map(Leg::of);
    let (own, others): (Vec<Leg>, Vec<Leg>) = legs.partition(|leg| leg.id() == payment.id);
    let related = section(related(billing, payment, &others).await);
    let unused = section(wallet::unused_credit(billing, own.first()).await);
    let contents = html! {
        @match &payment.decline {
            Some(decline) => p.banner.bad role="status" { (declines::reason(decline)) " Nothing was booked. " (declines::remedy(decline)) },
            None => (amounts(payment)),
        }
        (unused)
        div.columns {
            div {
                h2 { "Timeline" }
                ol.timeline { @for step in &payment.timeline { (self::step(step, &payment.currency)) } }
                (shares(payment))
            }
            div {
                h2 { "Details" }
                (details(payment, own.first()))
                (metadata(&payment.metadata, "/payments"))
            }
        }
        (related)
    };
    entity_document("Payment", &main_amount(payment), &payment.status, &contents)
}

fn amounts(payment: &PaymentView) -> Markup {
    let optional = |text: &str| unless_zero(text, &payment.currency);
    figures(&[
        ("Held", &optional(&payment.held)),
        ("Charged", &amount(&payment.charged, &payment.currency)),
        ("Shared", &optional(&payment.shared)),
        ("Refunded", &amount(&payment.refunded, &payment.currency)),
        ("Paid by credit", &optional(&payment.paid_by_credit)),
        ("Shortfall", &optional(&payment.shortfall)),
        ("Debt", &optional(&payment.debt)),
    ])
}

fn step(step: &PaymentStep, currency: &str) -> Markup {
    html! { li class=(tone(&step.kind)) {
        strong { (words(&step.kind)) " " (amount(&step.amount, currency)) }
        @if !step.description.is_empty() { div { (step.description) } }
        small {
            @if step.transfer_id.is_empty() { (moment(step.timestamp)) }
            @else { a href={ "/transfers/" (step.transfer_id) } { (moment(step.timestamp)) } }
            @if !step.key.is_empty() { ", key " code { (step.key) } }
            @if !step.client.is_empty() { ", by " (step.client) }
        }
    } }
}

/// `first` is the payment's charge or hold.
fn details(payment: &PaymentView, first: Option<&Leg>) -> Markup {
    let time = |ns: u64| if ns == 0 { String::new() } else { moment(ns) };
    let hold = first.and_then(|leg| leg.view.hold.as_ref());
    let expires_at = hold
        .filter(|hold| hold.state() == HoldState::Open)
        .map_or(0, |hold| hold.expires_at);
    let spending = format!("/accounts/{}/payments", payment.payer_id);
    let spenders = html! { @for label in &payment.spenders {
        div { a href=(Filter::default().link(&spending, &[("spender", label)])) { (label) } }
    } };
    facts(&[
        ("Type", &first.map_or("", |leg| leg.view.label.as_str())),
        (
            "From",
            &first.map_or_else(
                || account_link(&payment.payer_id, &payment.payer_name),
                Leg::debit_link,
            ),
        ),
        (
            "To",
            &first.map_or_else(
                || account_link(&payment.payee_id, &payment.payee_name),
                Leg::credit_link,
            ),
        ),
        ("Description", &payment.description),
        (
            "Cause",
            &payment
                .decline
                .as_ref()
                .map(|decline| words(&decline.cause))
                .unwrap_or_default(),
        ),
        (
            "Status code",
            &payment
                .decline
                .as_ref()
                .map_or("", |decline| decline.status.as_str()),
        ),
        ("Hold expires", &time(expires_at)),
        ("Quantities", &quantities(&payment.quantities)),
        ("Time of use", &time(payment.used_at)),
        ("Spenders", &spenders),
        ("Idempotency key", &payment.key),
        ("Sent by", &payment.client),
        ("Id", &payment.id),
    ])
}

fn shares(payment: &PaymentView) -> Markup {
    html! { @if !payment.shares.is_empty() {
        h2 { "Shares" }
        div.wide tabindex="0" { table #shares {
            (head(&["To", "Amount", "Taken back"], &["Amount", "Taken back"]))
            tbody { @for share in &payment.shares { tr {
                td.text { (account_link(&share.account_id, &share.account_name)) }
                td.number { (amount(&share.amount, &payment.currency)) }
                td.number { (amount(&share.refunded, &payment.currency)) }
            } } }
        } }
    } }
}

/// The other payments that the same transaction booked.
async fn related(billing: &Billing, payment: &PaymentView, legs: &[Leg]) -> Result<Markup, Error> {
    let legs = legs.iter().filter(|leg| leg.view.share_of.is_empty());
    let entries = try_join_all(legs.map(|leg| Entry::read(billing, leg))).await?;
    let entries = entries
        .into_iter()
        .flatten()
        .filter(|entry| !entry.path.ends_with(&payment.id));
    let entries = Vec::from_iter(entries);
    Ok(
        html! { @if !entries.is_empty() { h2 { "In the same transaction" } (entry::table(&entries, Zone::UTC)) } },
    )
}
