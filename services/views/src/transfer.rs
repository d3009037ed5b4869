//! Transfers and holds, and what they drew from a wallet.

use std::collections::BTreeMap;

use farthing_client::billing::wire::transfer::AmountChoice;
use farthing_client::billing::wire::{self, TransferFlag};
use farthing_client::billing::{HoldState, LegKind, TransferView};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{Decimal, Format, Http, all, is_zero, non_empty};

#[derive(Debug, Serialize, JsonSchema)]
pub struct Hold<F: Format = Http> {
    #[schemars(extend("enum" = ["open", "posted", "voided", "expired", "unknown"]))]
    pub state: &'static str,
    pub posted_amount: Option<Decimal>,
    /// The capture or void that ended it.
    pub resolved_by: Option<String>,
    pub expires_at: Option<F::Time>,
    /// Whether only the credit account can capture or void it.
    pub payee_controls: bool,
    /// Whether it keeps an account closed while it is open.
    pub closes_account: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct Transfer<F: Format = Http> {
    pub id: String,
    #[schemars(extend("enum" = ["transfer", "hold", "capture", "void", "refund"]))]
    pub kind: &'static str,
    pub amount: Decimal,
    pub currency: F::Text,
    pub debit_account_id: String,
    pub debit_account_name: F::Text,
    pub credit_account_id: String,
    pub credit_account_name: F::Text,
    pub ledger: u32,
    pub code: u32,
    /// The idempotency key, shown only within its key space.
    pub key: F::Text,
    pub description: String,
    pub metadata: BTreeMap<String, String>,
    /// The current state of a hold. Null in events.
    pub hold: Option<Hold<F>>,
    /// What a capture, settlement, void or refund refers to.
    pub original_id: Option<String>,
    /// For a share: the transfer that collected it. Otherwise absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub share_of: Option<String>,
    /// The total of its refunds so far. Null in events.
    pub refunded: Option<Decimal>,
    #[serde(flatten)]
    pub draw: Draw,
    /// The first of `spenders`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub spender: Option<String>,
    /// The labels that it was spent under; absent if there are none, or the key may not read the wallet.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub spenders: Vec<String>,
    /// Those of its transaction, on the first transfer that is not a share; otherwise absent.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub quantities: BTreeMap<String, u64>,
    /// The time of use that its transaction stated; otherwise absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub used_at: Option<F::Time>,
    /// For `/v1/lookup/transactions/{id}`. Null until the nodes are upgraded.
    pub transaction_id: F::Text,
    /// What Farthing booked it for, such as "Payout"; absent for an ordinary payment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// What the debit account is for, if it belongs to one of Farthing's services.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub debit_account_label: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credit_account_label: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub payout_id: Option<String>,
    pub created_at: F::Time,
}

impl<F: Format> Transfer<F> {
    /// Without what changes after the event.
    #[must_use]
    pub fn in_event(view: TransferView) -> Self {
        Self {
            hold: None,
            refunded: None,
            ..view.into()
        }
    }
}

impl<F: Format> From<TransferView> for Transfer<F> {
    fn from(view: TransferView) -> Self {
        let scale = view.scale;
        let kind = match view.kind() {
            LegKind::Transfer => "transfer",
            LegKind::Hold => "hold",
            LegKind::Capture => "capture",
            LegKind::Void => "void",
            LegKind::Refund => "refund",
        };
        let closes_account = view
            .transfer
            .iter()
            .flat_map(|transfer| transfer.flags())
            .any(|flag| {
                matches!(
                    flag,
                    TransferFlag::ClosingDebit | TransferFlag::ClosingCredit
                )
            });
        let hold = view.hold.map(|hold| Hold {
            closes_account,
            payee_controls: hold.payee_controls,
            state: match hold.state() {
                HoldState::Open => "open",
                HoldState::Posted => "posted",
                HoldState::Voided => "voided",
                HoldState::Expired => "expired",
                HoldState::Unspecified => "unknown",
            },
            posted_amount: non_empty(hold.posted_amount).map(|it| Decimal::new(&it, scale)),
            resolved_by: non_empty(hold.resolved_by),
            expires_at: F::unless_never(hold.expires_at),
        });
        let transfer = view.transfer.unwrap_or_default();
        // The other choices occur only in requests.
        let amount = match &transfer.amount_choice {
            Some(AmountChoice::Amount(amount)) => amount.as_str(),
            _ => "",
        };
        Self {
            id: transfer.id,
            kind,
            amount: Decimal::new(amount, scale),
            currency: F::text(view.currency),
            debit_account_id: transfer.debit_account_id,
            debit_account_name: F::text(view.debit_account_name),
            credit_account_id: transfer.credit_account_id,
            credit_account_name: F::text(view.credit_account_name),
            ledger: transfer.ledger,
            code: transfer.code,
            key: F::text(view.key),
            description: view.description,
            metadata: view.metadata,
            hold,
            original_id: non_empty(view.original_id),
            share_of: non_empty(view.share_of),
            draw: Draw::new::<F>(view.draw),
            spender: non_empty(view.spender),
            spenders: view.spenders,
            quantities: view.quantities,
            used_at: F::unless_never(view.used_at),
            transaction_id: F::text(view.transaction_id),
            label: non_empty(view.label),
            debit_account_label: non_empty(view.debit_account_label),
            credit_account_label: non_empty(view.credit_account_label),
            payout_id: non_empty(view.payout_id),
            refunded: Some(Decimal::new(&view.refunded, scale)),
            created_at: transfer.timestamp.into(),
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct Draw {
    /// The part of the amount that is granted credit; absent if zero.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credit_amount: Option<Decimal>,
    /// How much less it moved than was asked for; absent if zero.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shortfall: Option<Decimal>,
    /// The part of the amount that became debt; absent if zero.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub debt: Option<Decimal>,
    /// The grants of `credit_amount`, in spending order; absent if there are none, or the key may not read the wallet.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub grants: Vec<GrantPart>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct GrantPart {
    pub grant_id: String,
    pub amount: Decimal,
}

impl From<wire::GrantPart> for GrantPart {
    fn from(part: wire::GrantPart) -> Self {
        Self {
            grant_id: part.grant_id,
            amount: Decimal(part.amount),
        }
    }
}

impl Draw {
    #[must_use]
    pub fn new<F: Format>(draw: Option<wire::Draw>) -> Self {
        let draw = draw.unwrap_or_default();
        Self {
            credit_amount: F::part(draw.credit_amount),
            shortfall: F::part(draw.shortfall),
            debt: F::part(draw.debt),
            grants: all(draw.grants),
        }
    }

    /// The granted credit, the shortfall and the debt under these names, unless they are zero.
    pub fn parts<'a>(
        &'a self,
        names: [&'a str; 3],
    ) -> impl Iterator<Item = (&'a str, &'a Decimal)> {
        names
            .into_iter()
            .zip([&self.credit_amount, &self.shortfall, &self.debt])
            .filter_map(|(name, amount)| Some((name, amount.as_ref()?)))
            .filter(|(_, amount)| !is_zero(&amount.0))
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct Movement {
    /// What the transfer moved or reserved.
    pub amount: Decimal,
    #[serde(flatten)]
    pub draw: Draw,
    /// The first label that it was spent under; absent if there is none, or the key may not read the wallet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub spender: Option<String>,
    /// True if it went to the suspense account; otherwise absent.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub suspended: bool,
    /// True if it pays a share or takes one back; otherwise absent.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_share: bool,
}

impl From<wire::Movement> for Movement {
    fn from(movement: wire::Movement) -> Self {
        Self {
            amount: Decimal(movement.amount),
            draw: Draw::new::<Http>(movement.draw),
            spender: non_empty(movement.spender),
            suspended: movement.suspended,
            is_share: movement.is_share,
        }
    }
}
