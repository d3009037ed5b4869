//! The payments that a transaction belongs to: what each charged, and its timeline.

use farthing_client::billing::{Billing, LegKind, PaymentView, TransactionView, TransferView};
use farthing_client::{AccountId, Error, parse_id};
use farthing_views::{Decimal, Payment, Plain, is_zero};
use futures::future::try_join_all;
use maud::{Markup, html};

use super::details::{account_link, usage};
use super::{head, spending};
use crate::text::moment;

/// One section for each payment. In a transaction of several payments, a charge that nothing has followed is only a leg.
pub(super) async fn sections(
    billing: &Billing,
    transaction: &TransactionView,
) -> Result<Markup, Error> {
    let legs: Vec<&TransferView> = transaction
        .legs
        .iter()
        .filter(|leg| leg.share_of.is_empty() && leg.label.is_empty())
        .collect();
    let lookups: Vec<_> = legs
        .iter()
        .filter(|leg| legs.len() == 1 || leg.kind() != LegKind::Transfer || !is_zero(&leg.refunded))
        .filter_map(|leg| leg.transfer.as_ref())
        .map(|transfer| billing.payment(&transfer.id))
        .collect();
    let mut payments: Vec<PaymentView> = Vec::new();
    for found in try_join_all(lookups).await?.into_iter().flatten() {
        if payments.iter().all(|payment| payment.id != found.id) {
            payments.push(found);
        }
    }
    Ok(html! { @for payment in payments { (section(&Payment::from(payment))) } })
}

fn section(payment: &Payment<Plain>) -> Markup {
    let money = |amount: &Decimal| format!("{amount} {}", payment.currency);
    let link = |id: &str, name: &str| html! { @if let Ok(id) = parse_id(id) { (account_link(AccountId(id), name)) } };
    let others = [
        ("Held", &payment.held),
        ("Paid by credit", &payment.paid_by_credit),
        ("Shared", &payment.shared),
        ("Refunded", &payment.refunded),
        ("Shortfall", &payment.shortfall),
        ("Debt", &payment.debt),
    ];
    html! {
        h2 { "Payment" }
        dl.figures {
            div { dt { "Charged" } dd { (money(&payment.charged)) } }
            div { dt { "Payment status" } dd { (payment.status.replace('_', " ")) } }
            div { dt { "Payer" } dd { (link(&payment.payer_id, &payment.payer_name)) } }
            div { dt { "Payee" } dd { (link(&payment.payee_id, &payment.payee_name)) } }
            @for (name, amount) in others {
                @if !is_zero(&amount.0) { div { dt { (name) } dd { (money(amount)) } } }
            }
            (usage(&payment.quantities, payment.used_at.unwrap_or_default()))
            @if !payment.spenders.is_empty() {
                div { dt { "Spenders" } dd { @for label in &payment.spenders { div { (spending::link(&payment.payer_id, label)) } } } }
            }
        }
        div.wide { table.timeline {
            (head(&["Time", "Step", "Amount", "Key", "Sent by", "Description"], &["Amount"]))
            tbody { @for step in &payment.timeline { tr {
                td {
                    @if step.transfer_id.is_empty() { (moment(step.created_at)) }
                    @else { a href={ "/transactions/" (step.transfer_id) } { (moment(step.created_at)) } }
                }
                td { (step.kind) }
                td.number { (money(&step.amount)) }
                td.text { (step.key) }
                td.text { (step.client) }
                td.text { (step.description) }
            } } }
        } }
        @if !payment.shares.is_empty() {
            div.wide { table.shares {
                (head(&["Share to", "Amount", "Taken back"], &["Amount", "Taken back"]))
                tbody { @for share in &payment.shares { tr {
                    td.text { (link(&share.account_id, &share.account_name)) }
                    td.number { (money(&share.amount)) }
                    td.number { (money(&share.refunded)) }
                } } }
            } }
        }
    }
}
