//! The tables of period and usage reports, which a customer's page shows too.

use farthing_client::billing::{PeriodRow, UsageRow};
use farthing_support::time::Zone;
use farthing_views::quantity_columns;

use super::sheet::{Cell, Rows, Sheet};
use crate::text::moment_in;

/// A group's name, linked if it is one account.
pub(super) fn group(name: &str, account_id: &str) -> Cell {
    match account_id {
        "" => name.to_owned().into(),
        id => Cell::link(name, format!("/accounts/{id}")),
    }
}

pub(super) fn periods_sheet(rows: &Rows<PeriodRow>) -> Sheet {
    rows.sheet()
        .text("Period", |row| &row.period)
        .text("Group", |row| group(&row.group, &row.account_id))
        .number("Ledger", |row| row.ledger.to_string())
        .text("Currency", |row| &row.currency)
        .number("Opening balance", |row| &row.opening_balance)
        .number("Debits", |row| &row.debits)
        .number("Credits", |row| &row.credits)
        .number("Closing balance", |row| &row.closing_balance)
        .build()
}

/// `keys` are the metadata keys that the report is grouped by.
pub(super) fn usage_sheet(rows: &Rows<UsageRow>, keys: &[String], zone: Zone) -> Sheet {
    let mut sheet = rows
        .sheet()
        .text("Period", |row| &row.period)
        .text("Time", |row| match row.transaction_id.as_str() {
            "" => String::new().into(),
            id => Cell::link(
                &moment_in(row.timestamp, zone),
                format!("/transactions/{id}"),
            ),
        })
        .text("Group", |row| group(&row.group, &row.account_id))
        .text("Type", |row| match row.label.as_str() {
            "" => "Payment".to_owned(),
            label => label.to_owned(),
        })
        .text("Description", |row| &row.description)
        .text("Spender", |row| &row.spender);
    for key in keys {
        sheet = sheet.text(key, |row| {
            row.metadata.get(key).cloned().unwrap_or_default()
        });
    }
    sheet = sheet
        .number("Ledger", |row| row.ledger.to_string())
        .text("Currency", |row| &row.currency)
        .number("Transactions", |row| row.transaction_count.to_string())
        .number("Debits", |row| &row.debits)
        .number("Credits", |row| &row.credits)
        .number("Refunded debits", |row| &row.refunded_debits)
        .number("Refunded credits", |row| &row.refunded_credits)
        .number("Net", |row| &row.net)
        .number("Balance", |row| &row.balance)
        .number("Paid by credit", |row| &row.paid_by_credit);
    for (name, cells) in quantity_columns(&rows.rows) {
        sheet = sheet.numbers(name, cells);
    }
    sheet.build()
}

/// The keys in a form's field, which commas separate.
pub(super) fn metadata_keys(field: &str) -> Vec<String> {
    let keys = field.split(',').map(str::trim);
    keys.filter(|key| !key.is_empty())
        .map(str::to_owned)
        .collect()
}
