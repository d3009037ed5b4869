//! Which column of a file means what.

use farthing_table::{Column, Error, Header, Problem, short};

use super::plan::{Plan, Settings};
use crate::failure::{Code, Failure};

/// Names of the columns that are read; the others are ignored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Columns {
    /// What tells one payment from another: the transfer's id is derived from it.
    pub id: String,
    /// When it happened; kept in `user_data_64`, in ns since 1970.
    pub time: String,
    /// Who pays: the debit account's id is derived from it.
    pub debit: String,
    /// Who is paid: the credit account's id is derived from it.
    pub credit: String,
    /// Decimal text in the ledger's unit.
    pub amount: String,
}

impl Default for Columns {
    fn default() -> Self {
        Self {
            id: "payment_id".into(),
            time: "time".into(),
            debit: "customer_id".into(),
            credit: "terminal_id".into(),
            amount: "amount".into(),
        }
    }
}

/// Headers that are taken to name the currency of each row, in order of preference.
const CURRENCY_HEADERS: [&str; 12] = [
    "currency",
    "currency_code",
    "amount_currency",
    "payment_currency",
    "transaction_currency",
    "iso_currency_code",
    "ccy",
    "curr",
    "währung",
    "waehrung",
    "devise",
    "moneda",
];
/// Columns that an error lists.
const COLUMNS_LISTED: usize = 30;

/// Where the columns stand in the file at hand.
#[derive(Clone, Debug)]
pub(super) struct Places {
    pub(super) id: Column,
    pub(super) time: Column,
    pub(super) debit: Column,
    pub(super) credit: Column,
    pub(super) amount: Column,
    pub(super) currency: Option<Column>,
}

impl Places {
    /// Finds the columns in a header. The error names each missing or repeated column, and its flag.
    pub(super) fn find(header: &Header, plan: &Plan, settings: &Settings) -> Result<Self, Failure> {
        let mut problems = Vec::new();
        let mut place = |wanted: &str, flag: &str| {
            let found = if wanted == plan.columns.amount {
                header.find_with_unit(wanted)
            } else {
                header.find(wanted)
            };
            problems.push(match found {
                Ok(Some(column)) => return column,
                Ok(None) => format!("`{wanted}` is missing (name it with {flag})"),
                Err(Error {
                    problem: Problem::ColumnTwice,
                    ..
                }) => format!("`{wanted}` appears twice (give its number with {flag})"),
                Err(error) => error.message(),
            });
            Column {
                index: 0,
                name: String::new(),
            }
        };
        let detected = || {
            CURRENCY_HEADERS
                .into_iter()
                .find(|name| !matches!(header.find(name), Ok(None)))
        };
        let currency = settings
            .currency_column
            .as_deref()
            .or(detected())
            .filter(|_| !settings.no_currency_column);
        let columns = &plan.columns;
        let places = Self {
            id: place(&columns.id, "--id-column"),
            time: place(&columns.time, "--time-column"),
            debit: place(&columns.debit, "--debit-column"),
            credit: place(&columns.credit, "--credit-column"),
            amount: place(&columns.amount, "--amount-column"),
            currency: currency.map(|name| place(name, "--currency-column")),
        };
        if let Some(unit) = places.amount.unit()
            && !settings.no_currency_column
            && !plan.has_currency(unit)
        {
            problems.push(format!(
                "`{}` is not in {} (if {unit} is no currency, pass --no-currency-column)",
                short(&places.amount.name),
                plan.currency
            ));
        }
        if problems.is_empty()
            && places.amount.has_minor_unit()
            && settings.implied_decimals.is_none()
        {
            let what = format!(
                "`{}` seems to count fractions of {}",
                short(&places.amount.name),
                plan.currency
            );
            return Err(Failure::new(Code::BadInput, what)
                .because("its amounts would be booked as whole units, so nothing was booked")
                .advise("pass --implied-decimals 2 if 3000 means 30.00, or --implied-decimals 0 if it means 3000.00"));
        }
        if problems.is_empty() {
            return Ok(places);
        }
        problems.dedup();
        let names: Vec<String> = header
            .names()
            .iter()
            .take(COLUMNS_LISTED)
            .map(|name| short(name))
            .collect();
        Err(Failure::new(
            Code::BadInput,
            format!(
                "line {}: invalid header: {}",
                header.line().max(1),
                problems.join(", ")
            ),
        )
        .because(format!("the columns of the file are: {}", names.join(", ")))
        .advise("if those are not its columns, set --delimiter, --skip-lines or --no-header"))
    }
}

impl Columns {
    /// The kind of account a column names: its name without `_id`, so `customer_id` holds customers.
    #[must_use]
    pub fn kind_of(column: &str) -> &str {
        column
            .strip_suffix("_id")
            .filter(|kind| !kind.is_empty())
            .unwrap_or(column)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kinds_are_named_after_columns() {
        assert_eq!(Columns::kind_of("customer_id"), "customer");
        assert_eq!(Columns::kind_of("payer"), "payer");
        assert_eq!(Columns::kind_of("_id"), "_id");
    }
}
