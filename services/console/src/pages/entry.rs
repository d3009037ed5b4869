//! One row of a list of payments.

use farthing_client::billing::{Billing, PaymentView};
use farthing_client::{Error, Reason};
use farthing_support::time::Zone;
use maud::{Markup, html};

use super::links::{account_link, first_of};
use super::parts::{badge, head};
use super::transfers::Leg;
use crate::text::{amount, moment_in};

pub(super) struct Entry {
    pub(super) path: String,
    time: u64,
    amount: String,
    status: String,
    payer: Markup,
    payee: Markup,
    description: String,
    key: String,
}

/// The amount that stands for a payment: its charge, or what was asked for if there is none.
pub(super) fn main_amount(payment: &PaymentView) -> String {
    let text = match (&payment.decline, payment.status.as_str()) {
        (Some(decline), _) => &decline.amount,
        (None, "held" | "voided" | "expired") => &payment.held,
        _ => &payment.charged,
    };
    amount(text, &payment.currency)
}

impl Entry {
    pub(super) fn of_payment(payment: &PaymentView) -> Self {
        Self {
            path: format!("/payments/{}", payment.id),
            time: payment.timeline.first().map_or(0, |step| step.timestamp),
            amount: main_amount(payment),
            status: payment.status.clone(),
            payer: account_link(&payment.payer_id, &payment.payer_name),
            payee: account_link(&payment.payee_id, &payment.payee_name),
            description: payment.description.clone(),
            key: payment.key.clone(),
        }
    }

    /// Without a status.
    pub(super) fn of_transfer(leg: &Leg) -> Self {
        Self {
            path: format!("/transfers/{}", leg.id()),
            time: leg.transfer.timestamp,
            amount: leg.amount(),
            status: String::new(),
            payer: leg.debit_link(),
            payee: leg.credit_link(),
            description: first_of(&[&leg.view.description, &leg.kind()]).to_owned(),
            key: leg.view.key.clone(),
        }
    }

    /// The state of its hold says nothing about a payout, so a role that may not see payouts gets no status.
    pub(super) async fn of_payout(billing: &Billing, leg: &Leg) -> Result<Self, Error> {
        let mut entry = Self {
            path: format!("/payouts/{}", leg.view.payout_id),
            description: leg.view.label.clone(),
            ..Self::of_transfer(leg)
        };
        match billing.find_payout(&leg.view.payout_id).await {
            Ok(Some(payout)) => {
                entry.amount = super::payout::money(&payout);
                entry.payee = html! { (payout.payee_name) };
                entry.status = payout.status;
            }
            Err(error) if error.reason() != Some(Reason::PermissionDenied) => return Err(error),
            _ => {}
        }
        Ok(entry)
    }

    /// The payment or payout that a transfer belongs to; `None` for one of Farthing's other transfers, such as a freeze.
    pub(super) async fn read(billing: &Billing, leg: &Leg) -> Result<Option<Self>, Error> {
        if !leg.view.payout_id.is_empty() {
            return Self::of_payout(billing, leg).await.map(Some);
        }
        let payment = match billing.payment(&leg.id()).await {
            Err(error) if error.is_archived() => None,
            found => found?,
        };
        Ok(match payment {
            // A payment has no labels for the accounts of Farthing's services.
            Some(payment) if payment.id == leg.id() => Some(Self {
                payer: leg.debit_link(),
                payee: leg.credit_link(),
                description: first_of(&[&payment.description, &leg.view.label]).to_owned(),
                ..Self::of_payment(&payment)
            }),
            // The list is that of an account which got only a share.
            Some(payment) if !leg.view.share_of.is_empty() => Some(Self {
                amount: leg.amount(),
                payer: leg.debit_link(),
                payee: leg.credit_link(),
                description: format!("Share of {}", main_amount(&payment)),
                ..Self::of_payment(&payment)
            }),
            Some(payment) => Some(Self::of_payment(&payment)),
            // Its payment started in an archive, or between accounts that the role may not read.
            None if leg.view.label.is_empty() => Some(Self::of_transfer(leg)),
            None => None,
        })
    }
}

/// Empty without entries.
pub(super) fn table(entries: &[Entry], zone: Zone) -> Markup {
    html! { @if !entries.is_empty() { div.wide tabindex="0" { table #payments {
        (head(&["Amount", "Status", "From", "To", "Description", "Key", "Time"], &["Amount"]))
        tbody { @for entry in entries { tr {
            td.number { a href=(entry.path) { (first_of(&[&entry.amount, "No amount"])) } }
            td { (badge(&entry.status)) }
            td.clip { (entry.payer) }
            td.clip { (entry.payee) }
            td.clip title=(entry.description) { (entry.description) }
            td.clip title=(entry.key) { (entry.key) }
            td.note { (moment_in(entry.time, zone)) }
        } } }
    } } } }
}
