//! The table of a usage report, which is also an account's statement.

use farthing_client::billing::UsageRow;
use farthing_support::time::Zone;
use farthing_views::quantity_columns;

use super::budget::Rows;
use super::filter::Filter;
use super::links::{account_link, first_of};
use super::sheet::{Cell, Kind, Sheet};

/// A group's name, linked if it is one account.
pub(super) fn group(name: &str, account_id: &str) -> Cell {
    match account_id {
        "" => name.to_owned().into(),
        id => Cell::shown(name, account_link(id, name)),
    }
}

/// `keys` are the metadata keys that the report is grouped by. With several accounts, a transaction counts in the row of each
/// side, so only money has a total.
pub(super) fn usage_sheet(
    rows: &Rows<UsageRow>,
    keys: &[String],
    zone: Zone,
    is_one_account: bool,
) -> Sheet {
    let mut sheet = rows
        .sheet()
        .column("Period", Kind::Text, |row| Cell::period(&row.period))
        .column("Time", Kind::Text, |row| {
            match row.transaction_id.as_str() {
                "" => Cell::default(),
                id => Cell::time(row.timestamp, zone, &format!("/payments/{id}")),
            }
        })
        .column("Group", Kind::Text, |row| {
            group(&row.group, &row.account_id)
        })
        .column("Type", Kind::Text, |row| {
            first_of(&[&row.label, "Payment"]).to_owned()
        })
        .column("Description", Kind::Text, |row| &row.description)
        .column("Spender", Kind::Text, |row| &row.spender);
    for key in keys {
        sheet = sheet.column(key, Kind::Text, |row| {
            row.metadata.get(key).cloned().unwrap_or_default()
        });
    }
    let per_transaction = if is_one_account {
        Kind::Sum
    } else {
        Kind::Number
    };
    sheet = sheet
        .column("Ledger", Kind::Unit, |row| row.ledger.to_string())
        .column("Currency", Kind::Unit, |row| &row.currency)
        .column("Transactions", per_transaction, |row| {
            row.transaction_count.to_string()
        })
        .column("Debits", Kind::Sum, |row| &row.debits)
        .column("Credits", Kind::Sum, |row| &row.credits)
        .column("Refunded debits", Kind::OptionalSum, |row| {
            &row.refunded_debits
        })
        .column("Refunded credits", Kind::OptionalSum, |row| {
            &row.refunded_credits
        })
        .column("Net", Kind::Sum, |row| &row.net)
        .column("Balance", Kind::Number, |row| &row.balance)
        .column("Paid by credit", per_transaction, |row| &row.paid_by_credit);
    for (name, cells) in quantity_columns(&rows.rows) {
        sheet = sheet.cells(&name, per_transaction, cells);
    }
    sheet.build()
}

/// The keys to group by, which commas separate.
pub(super) fn metadata_keys(filter: &Filter) -> Vec<String> {
    let keys = filter.get("fields").split(',').map(str::trim);
    keys.filter(|key| !key.is_empty())
        .map(str::to_owned)
        .collect()
}
