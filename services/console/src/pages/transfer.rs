//! One transfer of the journal.

use axum::Extension;
use axum::extract::Path;
use farthing_ledger::billing::wallet::SUSPENSE_CODE;
use farthing_views::{Draw, Plain};
use maud::{Markup, html};

use super::layout::entity_document;
use super::parts::{facts, metadata, quantities, unless_zero};
use super::transfers::Leg;
use super::{Console, Failed, id_of};
use crate::text::{amount, id, moment, scaled, span};

pub(super) async fn page(
    Extension(shared): Console,
    Path(sought): Path<String>,
) -> Result<Markup, Failed> {
    let (billing, sought) = (shared.client().billing(), id(id_of(&sought)?));
    let leg = billing.transfer(&sought).await?.and_then(Leg::of);
    let leg = leg.ok_or(Failed::NotFound("Transfer not found."))?;
    let (transfer, view) = (&leg.transfer, &leg.view);
    // Its payment may have started in an archive.
    let payment = billing.payment(&sought).await.ok().flatten();
    let link = |id: &str| html! { @if !id.is_empty() { a href={ "/transfers/" (id) } { (id) } } };
    let unless = |is_zero: bool, text: String| if is_zero { String::new() } else { text };
    let hold = view.hold.clone().unwrap_or_default();
    let drawn = view.draw.clone().unwrap_or_default();
    let grants = html! { @for part in Draw::new::<Plain>(view.draw.clone()).grants {
        div { (amount(&part.amount.0, &view.currency)) " of " (link(&part.grant_id)) }
    } };
    let contents = html! {
        @if !view.payout_id.is_empty() { p { a href={ "/payouts/" (view.payout_id) } { "Show the payout" } } }
        @else if let Some(payment) = payment { p { a href={ "/payments/" (payment.id) } { "Show the payment" } } }
        @if transfer.code == SUSPENSE_CODE && view.original_id.is_empty() {
            p.banner.pending { "The wallet could not take this top-up, so it went to a suspense account." }
        }
        (facts(&[
            ("Type", &leg.kind()),
            ("Time", &moment(transfer.timestamp)),
            ("From", &leg.debit_link()),
            ("To", &leg.credit_link()),
            ("Description", &view.description),
            ("Captured", &scaled(&hold.posted_amount, view.scale, &view.currency)),
            ("Ended by", &link(&hold.resolved_by)),
            ("Original", &link(&view.original_id)),
            ("Share of", &link(&view.share_of)),
            ("Granted credit", &unless_zero(&drawn.credit_amount, &view.currency)),
            ("Grants", &grants),
            ("Shortfall", &unless_zero(&drawn.shortfall, &view.currency)),
            ("Debt", &unless_zero(&drawn.debt, &view.currency)),
            ("Spenders", &view.spenders.join(", ")),
            ("Quantities", &quantities(&view.quantities)),
            ("Timeout", &unless(transfer.timeout == 0, span(u64::from(transfer.timeout) * 1_000_000_000))),
            ("Idempotency key", &view.key),
            ("Id", &sought),
            ("Ledger", &transfer.ledger),
            ("Code", &transfer.code),
            ("User data, 128 bits", &unless(transfer.user_data_128 == 0, id(transfer.user_data_128))),
            ("User data, 64 bits", &unless(transfer.user_data_64 == 0, transfer.user_data_64.to_string())),
            ("User data, 32 bits", &unless(transfer.user_data_32 == 0, transfer.user_data_32.to_string())),
        ]))
        (metadata(&view.metadata, "/payments"))
    };
    Ok(entity_document("Transfer", &leg.amount(), "", &contents))
}
