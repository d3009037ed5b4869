//! What the billing calls add to a transfer: names, notes, hold state and refunds.

use std::collections::BTreeMap;

use farthing_client::billing::{HoldState, LegKind, TransferView};
use serde::Serialize;

use super::values::moment_text;
use super::views::{metadata_text, padded};
use super::wallet::Draw;
use crate::output::Align;

/// The columns of [`Details::cells`].
pub(super) const COLUMNS: [(&str, Align); 9] = [
    ("hold", Align::Left),
    ("posted", Align::Right),
    ("resolved by", Align::Left),
    ("expires", Align::Left),
    ("refunded", Align::Right),
    ("refund of", Align::Left),
    ("key", Align::Left),
    ("description", Align::Left),
    ("metadata", Align::Left),
];

#[derive(Debug, Default, Serialize)]
pub(super) struct Details {
    pub(super) debit_account_name: String,
    pub(super) credit_account_name: String,
    hold: Option<Hold>,
    refunded: String,
    refund_of: Option<String>,
    key: String,
    description: String,
    metadata: BTreeMap<String, String>,
    #[serde(flatten)]
    draw: Option<Draw>,
    #[serde(skip_serializing_if = "String::is_empty")]
    spender: String,
    pub(super) currency: String,
    pub(super) transaction_id: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) label: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) debit_account_label: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) credit_account_label: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    payout_id: String,
}

#[derive(Clone, Debug, Default, Serialize)]
struct Hold {
    state: &'static str,
    posted_amount: Option<String>,
    resolved_by: Option<String>,
    expires_at: Option<u64>,
    payee_controls: bool,
}

impl Details {
    pub(super) fn new(view: TransferView) -> Self {
        let (scale, is_refund) = (view.scale, view.kind() == LegKind::Refund);
        let hold = view.hold.map(|hold| Hold {
            state: match hold.state() {
                HoldState::Open => "open",
                HoldState::Posted => "posted",
                HoldState::Voided => "voided",
                HoldState::Expired => "expired",
                HoldState::Unspecified => "unknown",
            },
            posted_amount: (!hold.posted_amount.is_empty())
                .then(|| padded(&hold.posted_amount, scale)),
            resolved_by: (!hold.resolved_by.is_empty()).then_some(hold.resolved_by),
            expires_at: (hold.expires_at != 0).then_some(hold.expires_at),
            payee_controls: hold.payee_controls,
        });
        Self {
            debit_account_name: view.debit_account_name,
            credit_account_name: view.credit_account_name,
            hold,
            refunded: padded(&view.refunded, scale),
            refund_of: is_refund.then_some(view.original_id),
            key: view.key,
            description: view.description,
            metadata: view.metadata,
            draw: view.draw.map(Draw::from),
            spender: view.spender,
            currency: view.currency,
            transaction_id: view.transaction_id,
            label: view.label,
            debit_account_label: view.debit_account_label,
            credit_account_label: view.credit_account_label,
            payout_id: view.payout_id,
        }
    }

    pub(super) fn wallet_text(&self) -> String {
        Draw::cell(self.draw.as_ref(), &self.spender)
    }

    pub(super) fn is_refund(&self) -> bool {
        self.refund_of.is_some()
    }

    pub(super) fn has_key(&self) -> bool {
        !self.key.is_empty()
    }

    /// `captured` is the word for a hold in that state.
    pub(super) fn cells(&self, captured: &'static str) -> [String; 9] {
        let mut hold = self.hold.clone().unwrap_or_default();
        if hold.state == "posted" {
            hold.state = captured;
        }
        let is_refunded = !self.refunded.trim_matches(['0', '.']).is_empty();
        [
            match hold.payee_controls {
                true => format!("{} (payee controls)", hold.state),
                false => hold.state.to_owned(),
            },
            hold.posted_amount.unwrap_or_default(),
            hold.resolved_by.unwrap_or_default(),
            hold.expires_at.map(moment_text).unwrap_or_default(),
            if is_refunded {
                self.refunded.clone()
            } else {
                String::new()
            },
            self.refund_of.clone().unwrap_or_default(),
            self.key.clone(),
            self.description.clone(),
            metadata_text(&self.metadata),
        ]
    }
}
