//! Transfers as they are shown.

use std::collections::BTreeMap;

use farthing_client::billing::{TransferView, wire};
use farthing_client::{Client, convert};
use farthing_ledger::{Transfer, TransferFlags};
use farthing_views::{Decimal, Plain, non_empty};
use serde::{Serialize, Serializer};

use super::items::{Freshness, scales_at};
use super::values::moment_text;
use super::views::{
    LOOKUP_MAX, cell, fields_except, metadata_text, or, quantities_text, unless_zero, unreadable,
};
use super::wallet::draw_text;
use crate::connect::failure;
use crate::failure::Failure;
use crate::output::{Align, Report, Table, uuid};

/// A transfer, its amount in the ledger's unit.
#[derive(Debug, Serialize)]
pub(super) struct TransferRow {
    id: String,
    debit_account_id: String,
    credit_account_id: String,
    amount: Decimal,
    ledger: u32,
    code: u16,
    flags: Vec<&'static str>,
    pending_id: String,
    timeout_s: u32,
    user_data_128: String,
    user_data_64: u64,
    user_data_32: u32,
    timestamp: u64,
    /// Events have none, and neither has a client that may not read the transfer.
    #[serde(flatten, serialize_with = "view_fields")]
    details: Option<Details>,
}

#[derive(Debug, Serialize)]
struct Details {
    #[serde(flatten)]
    view: View,
    refund_of: Option<String>,
}

type View = farthing_views::Transfer<Plain>;

fn view_fields<S: Serializer>(view: &impl Serialize, serializer: S) -> Result<S::Ok, S::Error> {
    let names = [
        "id",
        "debit_account_id",
        "credit_account_id",
        "amount",
        "ledger",
        "code",
    ];
    fields_except(view, &names, serializer)
}

/// The columns of [`Details::cells`].
const COLUMNS: [(&str, Align); 9] = [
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

impl Details {
    fn new(view: TransferView) -> Self {
        let view = View::from(view);
        let refund_of = (view.kind == "refund").then(|| cell(view.original_id.as_ref()));
        Self { view, refund_of }
    }

    /// `captured` is the word for a hold in that state.
    fn cells(&self, captured: &str) -> [String; 9] {
        let (view, hold) = (&self.view, self.view.hold.as_ref());
        let state = match hold.map_or("", |hold| hold.state) {
            "posted" => captured,
            state => state,
        };
        [
            match hold.is_some_and(|hold| hold.payee_controls) {
                true => format!("{state} (payee controls)"),
                false => state.to_owned(),
            },
            cell(hold.and_then(|hold| hold.posted_amount.as_ref())),
            cell(hold.and_then(|hold| hold.resolved_by.as_ref())),
            hold.and_then(|hold| hold.expires_at)
                .map(moment_text)
                .unwrap_or_default(),
            unless_zero(view.refunded.as_ref()),
            cell(self.refund_of.as_ref()),
            view.key.clone(),
            view.description.clone(),
            metadata_text(&view.metadata),
        ]
    }

    /// The quantities and the time of use.
    fn usage_cells(&self) -> [String; 2] {
        [
            quantities_text(&self.view.quantities),
            self.view.used_at.map(moment_text).unwrap_or_default(),
        ]
    }
}

const FLAG_NAMES: [(TransferFlags, &str); 9] = [
    (TransferFlags::LINKED, "linked"),
    (TransferFlags::PENDING, "pending"),
    (
        TransferFlags::POST_PENDING_TRANSFER,
        "post_pending_transfer",
    ),
    (
        TransferFlags::VOID_PENDING_TRANSFER,
        "void_pending_transfer",
    ),
    (TransferFlags::BALANCING_DEBIT, "balancing_debit"),
    (TransferFlags::BALANCING_CREDIT, "balancing_credit"),
    (TransferFlags::CLOSING_DEBIT, "closing_debit"),
    (TransferFlags::CLOSING_CREDIT, "closing_credit"),
    (TransferFlags::IMPORTED, "imported"),
];

/// The flags that decide a transfer's kind.
const KINDS: [(&str, &str); 3] = [
    ("pending", "hold"),
    ("post_pending_transfer", "capture"),
    ("void_pending_transfer", "void"),
];

impl TransferRow {
    fn from_wire(transfer: &wire::Transfer, scale: u8) -> Result<Self, Failure> {
        let transfer = convert::transfer::stored_from_wire(transfer, scale).map_err(unreadable)?;
        Ok(Self::of(&transfer, scale))
    }

    fn from_view(view: TransferView) -> Result<Self, Failure> {
        let mut row =
            Self::from_wire(&view.transfer.clone().unwrap_or_default(), view.scale as u8)?;
        row.details = Some(Details::new(view));
        Ok(row)
    }

    pub(super) fn new(transfer: &Transfer, scales: &BTreeMap<u32, u8>) -> Self {
        Self::of(transfer, scales.get(&transfer.ledger).copied().unwrap_or(0))
    }

    /// Of a ledger with so many decimals.
    pub(super) fn of(transfer: &Transfer, scale: u8) -> Self {
        Self {
            id: uuid(transfer.id.0),
            debit_account_id: uuid(transfer.debit_account_id.0),
            credit_account_id: uuid(transfer.credit_account_id.0),
            amount: Decimal::of_units(transfer.amount, scale),
            ledger: transfer.ledger,
            code: transfer.code,
            flags: FLAG_NAMES
                .iter()
                .filter(|(flag, _)| transfer.flags.contains(*flag))
                .map(|(_, name)| *name)
                .collect(),
            pending_id: uuid(transfer.pending_id.0),
            timeout_s: transfer.timeout,
            user_data_128: uuid(transfer.user_data_128),
            user_data_64: transfer.user_data_64,
            user_data_32: transfer.user_data_32,
            timestamp: transfer.timestamp,
            details: None,
        }
    }

    /// Names of its flags.
    pub(super) fn flags(&self) -> &[&'static str] {
        &self.flags
    }
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Transfers(Vec<TransferRow>);

impl Transfers {
    /// Looks up the details of each transfer, if the node has the billing calls.
    pub(super) async fn describe(
        client: &Client,
        transfers: &[Transfer],
        freshness: Freshness,
    ) -> Result<Self, Failure> {
        let scales = scales_at(client, transfers.iter().map(|it| it.ledger), freshness).await?;
        let billing = freshness.billing(client);
        let mut rows = Vec::with_capacity(transfers.len());
        for part in transfers.chunks(LOOKUP_MAX) {
            let ids: Vec<String> = part.iter().map(|it| uuid(it.id.0)).collect();
            let views = billing.transfers(&ids).await.map_err(failure)?;
            for (transfer, view) in part.iter().zip(views) {
                rows.push(match view {
                    Some(view) => TransferRow::from_view(view)?,
                    None => TransferRow::new(transfer, &scales),
                });
            }
        }
        Ok(Self(rows))
    }

    pub(super) fn from_views(
        views: impl IntoIterator<Item = TransferView>,
    ) -> Result<Self, Failure> {
        let rows = views.into_iter().map(TransferRow::from_view);
        rows.collect::<Result<_, _>>().map(Self)
    }

    /// Transfers whose ledger is not known. Each amount keeps the decimals that it has.
    pub(super) fn from_wire(transfers: &[wire::Transfer]) -> Result<Self, Failure> {
        let rows = transfers.iter().map(|transfer| {
            let decimals = match &transfer.amount_choice {
                Some(wire::transfer::AmountChoice::Amount(text)) => {
                    text.split_once('.').map_or(0, |parts| parts.1.len())
                }
                _ => 0,
            };
            TransferRow::from_wire(transfer, decimals as u8)
        });
        rows.collect::<Result<_, _>>().map(Self)
    }

    /// The released columns of CSV.
    fn tabulate(&self) -> Table {
        let mut columns = vec![
            ("id", Align::Left),
            ("debit account", Align::Left),
            ("credit account", Align::Left),
            ("amount", Align::Right),
            ("ledger", Align::Right),
            ("code", Align::Right),
            ("flags", Align::Left),
        ];
        columns.extend(COLUMNS);
        let added = [
            "debit name",
            "credit name",
            "currency",
            "transaction",
            "label",
            "spenders",
            "quantities",
            "used at",
        ];
        columns.extend(added.map(|name| (name, Align::Left)));
        let mut table = Table::new(&columns);
        let none = Details::new(TransferView::default());
        for row in &self.0 {
            let details = row.details.as_ref().unwrap_or(&none);
            let view = &details.view;
            let mut cells = vec![
                row.id.clone(),
                row.debit_account_id.clone(),
                row.credit_account_id.clone(),
                row.amount.to_string(),
                row.ledger.to_string(),
                row.code.to_string(),
                row.flags.join(" "),
            ];
            cells.extend(details.cells("posted"));
            cells.extend([
                view.debit_account_name.clone(),
                view.credit_account_name.clone(),
                view.currency.clone(),
                view.transaction_id.clone(),
                cell(view.label.as_ref()),
                view.spenders.join(" "),
            ]);
            cells.extend(details.usage_cells());
            table.row(cells);
        }
        table
    }

    /// Names replace ids, and a kind replaces the flags that imply it.
    fn tabulate_for_people(&self) -> Table {
        let mut optional = vec![("code", Align::Right), ("flags", Align::Left)];
        optional.extend(COLUMNS.map(|(name, align)| match name {
            "posted" => ("captured", align),
            "resolved by" => ("ended by", align),
            _ => (name, align),
        }));
        optional.extend(["quantities", "used at", "wallet"].map(|name| (name, Align::Left)));
        let always = [
            ("id", Align::Left),
            ("kind", Align::Left),
            ("debit account", Align::Left),
            ("credit account", Align::Left),
            ("amount", Align::Right),
            ("ledger", Align::Left),
        ];
        let mut table = Table::new(&[&always[..], &optional].concat());
        let has_codes = self.0.iter().any(|row| row.code != 1);
        let none = Details::new(TransferView::default());
        for row in &self.0 {
            let details = row.details.as_ref().unwrap_or(&none);
            let view = &details.view;
            let kind = KINDS.iter().find(|(flag, _)| row.flags.contains(flag));
            let kind = match kind {
                Some((_, kind)) => kind,
                None if details.refund_of.is_some() => "refund",
                None if view.kind == "capture" => "capture",
                None if view.share_of.is_some() => "share",
                None => "transfer",
            };
            let is_implied = |flag: &str| {
                KINDS.iter().any(|(implied, _)| *implied == flag)
                    || (flag == "linked" && !view.key.is_empty())
            };
            let flags: Vec<_> = row
                .flags
                .iter()
                .copied()
                .filter(|flag| !is_implied(flag))
                .collect();
            let code = if has_codes {
                row.code.to_string()
            } else {
                String::new()
            };
            let mut cells = vec![
                row.id.clone(),
                kind.to_string(),
                or(
                    &view.debit_account_name,
                    view.debit_account_label
                        .as_ref()
                        .unwrap_or(&row.debit_account_id),
                ),
                or(
                    &view.credit_account_name,
                    view.credit_account_label
                        .as_ref()
                        .unwrap_or(&row.credit_account_id),
                ),
                row.amount.to_string(),
                or(&view.currency, &row.ledger.to_string()),
                view.label.clone().unwrap_or(code),
                flags.join(" "),
            ];
            cells.extend(details.cells("captured"));
            cells.extend(details.usage_cells());
            let spenders = non_empty(view.spenders.join(" "));
            cells.push(draw_text(
                &view.draw,
                spenders
                    .as_ref()
                    .or(view.spender.as_ref())
                    .map(String::as_str),
            ));
            table.row(cells);
        }
        let optional: Vec<_> = optional.iter().map(|(name, _)| *name).collect();
        table.without_empty(&optional)
    }

    fn times(&self) -> impl Iterator<Item = String> {
        self.0.iter().map(|row| moment_text(row.timestamp))
    }
}

impl Report for Transfers {
    fn table(&self) -> Table {
        self.tabulate()
    }

    fn display_table(&self) -> Table {
        self.tabulate_for_people()
    }
}

/// Transfers of a list: what happened, and when.
#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Listed(pub(super) Transfers);

impl Report for Listed {
    fn table(&self) -> Table {
        self.0.table().behind("time", self.0.times())
    }

    fn display_table(&self) -> Table {
        self.0.display_table().behind("time", self.0.times())
    }
}
