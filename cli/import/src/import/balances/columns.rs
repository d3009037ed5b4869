//! Finds the columns of a file of balances.

use std::collections::HashMap;

use farthing_client::billing::Period;
use farthing_table::{Column, Header, OwnedRow, list, short};

use super::Options;
use crate::failure::{Code, Failure};
use crate::import::rows::unreadable;

pub(super) const ACCOUNT: &str = "account";
pub(super) const BALANCE: &str = "balance";
pub(super) const CREDIT: &str = "credit";
pub(super) const PAYEES: &str = "credit_payees";
pub(super) const EXPIRY: &str = "credit_expires_at";
pub(super) const OVERDRAFT: &str = "overdraft_limit";
pub(super) const CURRENCY: &str = "currency";

/// The columns of a limit's amount and of its counter.
pub(super) const fn limit_names(period: Period) -> [&'static str; 2] {
    match period {
        Period::Hour => ["hourly_limit", "hourly_spent"],
        Period::Day => ["daily_limit", "daily_spent"],
        Period::Week => ["weekly_limit", "weekly_spent"],
        Period::Month => ["monthly_limit", "monthly_spent"],
        Period::Lifetime => ["lifetime_limit", "lifetime_spent"],
    }
}

fn amount_names() -> impl Iterator<Item = &'static str> {
    let limits = Period::ALL.into_iter().flat_map(limit_names);
    [BALANCE, CREDIT, OVERDRAFT].into_iter().chain(limits)
}

fn names() -> impl Iterator<Item = &'static str> {
    let texts = [PAYEES, EXPIRY, CURRENCY];
    [ACCOUNT].into_iter().chain(amount_names()).chain(texts)
}

/// The header of a standard column: the one that `--column` gives, or its own name.
pub(super) fn header_of<'a>(name: &'a str, options: &'a Options) -> &'a str {
    let given = options.columns.iter().rfind(|(field, _)| field == name);
    given.map_or(name, |(_, header)| header)
}

/// The columns that the file has, by standard name.
pub(super) struct Columns {
    found: HashMap<&'static str, Column>,
    pub(super) account: Column,
}

impl Columns {
    pub(super) fn find(
        header: &Header,
        rows: &[OwnedRow],
        options: &Options,
    ) -> Result<Self, Failure> {
        let standard = Vec::from_iter(names()).join(", ");
        for (field, _) in &options.columns {
            if !names().any(|name| name == field) {
                let what = format!("--column: {:?} is not a column name", short(field));
                return Err(Failure::new(Code::Usage, what).advise(format!("use {standard}")));
            }
        }
        let invalid = |problem: String| {
            let what = format!("line {}: invalid header: {problem}", header.line().max(1));
            Failure::new(Code::BadInput, what)
        };
        let mut ignored = Vec::new();
        for name in &options.settings.ignored_columns {
            ignored.push(header.column(name).map_err(unreadable)?);
        }
        let missing = |name: &str| {
            invalid(format!("`{}` is missing", short(header_of(name, options))))
                .because(format!("the file has {}", list(header.names())))
                .advise(format!("pass --column {name}=NAME. If those are not its columns, set --delimiter, --skip-lines or --no-header"))
        };
        let mut found = HashMap::<_, Column>::new();
        for name in names() {
            let wanted = header_of(name, options);
            let column = header.find_with_unit(wanted).map_err(unreadable)?;
            match column.filter(|column| !ignored.contains(column)) {
                Some(column) if found.values().any(|used| *used == column) => {
                    let problem = format!("`{}` has two meanings", short(&column.name));
                    return Err(invalid(problem).advise("rename it, or correct --column"));
                }
                Some(column) => _ = found.insert(name, column),
                None if wanted != name || [ACCOUNT, BALANCE].contains(&name) => {
                    return Err(missing(name));
                }
                None => {}
            }
        }
        let account = found.get(ACCOUNT).ok_or_else(|| missing(ACCOUNT))?.clone();
        let columns = Self { found, account };

        let currency = &options.plan.currency;
        for column in columns.amounts() {
            let name = short(&column.name);
            let unit = column.unit();
            if unit.is_some_and(|unit| !options.plan.has_currency(unit)) {
                return Err(invalid(format!("`{name}` is not in {currency}"))
                    .advise("select its ledger with --ledger"));
            }
            if column.has_minor_unit() && options.settings.implied_decimals.is_none() {
                return Err(invalid(format!("`{name}` seems to count fractions of {currency}"))
                    .advise("pass --implied-decimals 2 if 3000 means 30.00, or --implied-decimals 0 if it means 3000.00"));
            }
        }

        // A misspelt limit would be lost for good, and a column such as `side` would change what the balance means.
        let has_values = |column: &Column| {
            let is_filled = |row: &OwnedRow| !matches!(row.as_row().text(column), Ok(""));
            rows.iter().any(is_filled)
        };
        let unknown: Vec<_> = header
            .columns()
            .filter(|column| {
                !columns
                    .found
                    .values()
                    .chain(&ignored)
                    .any(|it| it == column)
            })
            .filter(has_values)
            .map(|column| match column.name.as_str() {
                "" => (column.index + 1).to_string(),
                _ => column.name,
            })
            .collect();
        if !unknown.is_empty() {
            return Err(invalid(format!("unknown columns: {}", list(&unknown)))
                .because(format!("the import reads {standard}"))
                .advise("give each a meaning, as in --column monthly_limit=NAME, or leave it out with --ignore-column NAME"));
        }
        Ok(columns)
    }

    pub(super) fn get(&self, name: &str) -> Option<&Column> {
        self.found.get(name)
    }

    pub(super) fn amounts(&self) -> impl Iterator<Item = &Column> {
        amount_names().filter_map(|name| self.get(name))
    }
}
