//! A payment as it is shown.

use farthing_client::billing::{PaymentShare, PaymentStep, PaymentView};
use farthing_views::{Plain, is_zero};
use serde::Serialize;

use super::values::moment_text;
use super::views::{metadata_text, or, quantities_text, stated_time};
use crate::output::Align::{Left, Right};
use crate::output::{Printer, Report, Table, printable};

/// Amounts that people see only if they are not zero.
const OPTIONAL_AMOUNTS: [&str; 6] = [
    "Held",
    "Paid by credit",
    "Shared",
    "Refunded",
    "Shortfall",
    "Debt",
];

#[derive(Serialize)]
#[serde(transparent)]
pub(super) struct Payment {
    json: farthing_views::Payment<Plain>,
    #[serde(skip)]
    fields: Vec<(&'static str, String)>,
    #[serde(skip)]
    prose: String,
}

impl Payment {
    pub(super) fn new(view: PaymentView, printer: Printer) -> Self {
        let fields = fields(&view);
        let mut prose = String::new();
        for (name, value) in &fields {
            let is_empty = value.is_empty() || (OPTIONAL_AMOUNTS.contains(name) && is_zero(value));
            if !is_empty {
                prose.push_str(&format!("{name:<14}  {}\n", printable(value)));
            }
        }
        for table in [shares(&view.shares), timeline(&view.timeline)] {
            if !table.is_empty() {
                prose.push('\n');
                prose.push_str(&printer.table(&table));
            }
        }
        Self {
            json: view.into(),
            fields,
            prose,
        }
    }
}

impl Report for Payment {
    fn table(&self) -> Table {
        let names: Vec<String> = self
            .fields
            .iter()
            .map(|(name, _)| name.to_lowercase())
            .collect();
        let values = self.fields.iter().map(|(_, value)| value.clone());
        Table::pairs(names.iter().map(String::as_str).zip(values))
    }

    fn prose(&self) -> Option<String> {
        Some(self.prose.clone())
    }
}

fn fields(view: &PaymentView) -> Vec<(&'static str, String)> {
    let decline = view.decline.clone().unwrap_or_default();
    vec![
        ("Payment", view.id.clone()),
        ("Status", view.status.clone()),
        ("Decline", decline.status),
        ("Cause", decline.cause),
        ("Reason", decline.reason),
        ("Payer", or(&view.payer_name, &view.payer_id)),
        ("Payee", or(&view.payee_name, &view.payee_id)),
        ("Currency", view.currency.clone()),
        ("Held", view.held.clone()),
        ("Charged", view.charged.clone()),
        ("Paid by credit", view.paid_by_credit.clone()),
        ("Shared", view.shared.clone()),
        ("Refunded", view.refunded.clone()),
        ("Shortfall", view.shortfall.clone()),
        ("Debt", view.debt.clone()),
        ("Client", view.client.clone()),
        ("Key", view.key.clone()),
        ("Description", view.description.clone()),
        ("Metadata", metadata_text(&view.metadata)),
        ("Quantities", quantities_text(&view.quantities)),
        ("Used at", stated_time(view.used_at)),
        ("Spenders", view.spenders.join(" ")),
    ]
}

fn shares(shares: &[PaymentShare]) -> Table {
    let mut table = Table::new(&[("share for", Left), ("amount", Right), ("refunded", Right)]);
    for share in shares {
        table.row(vec![
            or(&share.account_name, &share.account_id),
            share.amount.clone(),
            share.refunded.clone(),
        ]);
    }
    table
}

fn timeline(steps: &[PaymentStep]) -> Table {
    let mut table = Table::new(&[
        ("time", Left),
        ("step", Left),
        ("amount", Right),
        ("transfer", Left),
        ("key", Left),
        ("client", Left),
        ("description", Left),
    ]);
    for step in steps {
        table.row(vec![
            moment_text(step.timestamp),
            step.kind.clone(),
            step.amount.clone(),
            step.transfer_id.clone(),
            step.key.clone(),
            step.client.clone(),
            step.description.clone(),
        ]);
    }
    table.without_empty(&["transfer", "key", "client", "description"])
}
