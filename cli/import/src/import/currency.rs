//! Recognises a currency column by its values, whatever its header.

use std::io::Read;

use farthing_table::{Column, Table, currencies_in};

use super::columns::Places;
use super::plan::Plan;

/// An unused column in which most of the first rows name a currency.
///
/// Of several, one with another currency is chosen, so that the file is refused and the user decides.
pub(super) fn column<R: Read>(table: &Table<R>, places: &Places, plan: &Plan) -> Option<Column> {
    let used = [
        &places.id,
        &places.time,
        &places.debit,
        &places.credit,
        &places.amount,
    ];
    let rows: Vec<_> = table.preview().collect();
    let mut found = None;
    for column in table
        .header()
        .columns()
        .filter(|column| !used.contains(&column))
    {
        let Some(currencies) = currencies_in(&column, &rows, &plan.currency) else {
            continue;
        };
        if !currencies.iter().all(|text| plan.has_currency(text)) {
            return Some(column);
        }
        found.get_or_insert(column);
    }
    found
}
