//! Reads a whole file of balances, and checks it against itself.

use std::collections::{BTreeSet, HashMap};

use farthing_client::billing::Period;
use farthing_ledger::billing::wallet::PAYEES_MAX;
use farthing_ledger::billing::{METADATA_VALUE_BYTES_MAX, is_name};
use farthing_table::{
    Column, Error, Layout, NumberEvidence, NumberFormat, OwnedRow, Row as Cells, Table,
    TimeEvidence, TimeFormat, ZoneCheck, short,
};
use tempfile::NamedTempFile;

use super::Options;
use super::columns::{
    ACCOUNT, BALANCE, CREDIT, CURRENCY, Columns, EXPIRY, OVERDRAFT, PAYEES, header_of, limit_names,
};
use super::report::Problems;
use super::row::{Credit, Limit, Row, folded};
use crate::failure::{Code, Failure};
use crate::import::rows::{cell, unreadable};
use crate::import::scan::copy_of_pipe;
use crate::import::spelling::{self, Rounding};
use crate::source;

/// Labels of a row that sums the others.
const TOTAL_LABELS: [&str; 6] = ["total", "totals", "grand total", "subtotal", "sum", "summe"];

pub(super) struct File {
    pub(super) layout: Layout,
    pub(super) numbers: NumberFormat,
    /// No sum of their balances and credit overflows.
    pub(super) rows: Vec<Row>,
}

pub(super) fn read(options: &Options) -> Result<File, Failure> {
    let copy = copy_of_pipe(&options.file)?;
    let path = copy.as_ref().map_or(&*options.file, NamedTempFile::path);
    let (input, _) = source::open(path)?;
    drop(copy);
    // Only the required columns count as expected, because a row that leaves an expected column empty may be taken for a footer.
    let required = [ACCOUNT, BALANCE].map(|name| header_of(name, options));
    let mut table = Table::open(input, &options.settings.table, &required).map_err(unreadable)?;
    let mut lines = Vec::new();
    while let Some(cells) = table.next_row().map_err(unreadable)? {
        lines.push(cells.to_owned_row());
    }
    let columns = Columns::find(table.header(), &lines, options)?;
    let reader = Reader::new(columns, &lines, options).map_err(unreadable)?;
    let mut layout = table.layout();

    let footer = lines.pop_if(|last| {
        options.settings.table.skip_footer.is_none() && reader.is_total(last.as_row())
    });
    let rows = reader.rows(&lines)?;
    let sum: i128 = rows.iter().map(|row| row.balance).sum();
    if let Some(footer) = &footer {
        let cells = footer.as_row();
        if reader.amount(cells, BALANCE) != Ok(Some(sum)) {
            let (footer, sum) = (cells.to_skipped(), options.decimal(sum));
            let what = format!("{footer} does not have the sum of the balances, {sum}");
            return Err(Failure::new(Code::CheckFailed, what)
                .because("rows are missing or were changed, so nothing was booked")
                .advise("export the file again. --skip-footer 1 ignores the last row"));
        }
        layout.skipped.push(cells.to_skipped());
    } else if let ([_, _, .., last], Some(cells)) = (&rows[..], lines.last())
        && options.settings.table.skip_footer.is_none()
        && last.balance != 0
        && last.balance == sum - last.balance
        && let Ok(label) = cells.as_row().text(&reader.columns.account)
        && label.chars().all(char::is_alphabetic)
    {
        let what = format!(
            "line {}: {label:?} has the sum of the other rows",
            last.line
        );
        return Err(Failure::new(Code::BadInput, what).advise(
            "pass --skip-footer 1 if it is a total, or --skip-footer 0 if it is an account",
        ));
    }
    if rows.is_empty() {
        return Err(Failure::new(Code::BadInput, "the file has no balances"));
    }
    Ok(File {
        layout,
        numbers: reader.numbers,
        rows,
    })
}

fn explained(error: Error) -> String {
    match error.advice() {
        Some(advice) => format!("{} ({advice})", error.message()),
        None => error.message(),
    }
}

fn bad(cells: Cells<'_>, column: &Column, cause: &str) -> String {
    cell(column, cells.text(column).unwrap_or_default(), cause)
}

struct Reader<'a> {
    options: &'a Options,
    columns: Columns,
    /// The decimals that the file's amounts may have.
    scale: u8,
    numbers: NumberFormat,
    times: TimeFormat,
}

impl<'a> Reader<'a> {
    fn new(columns: Columns, lines: &[OwnedRow], options: &'a Options) -> Result<Self, Error> {
        let settings = &options.settings;
        let scale = options.plan.scale - settings.implied_decimals.unwrap_or(0);
        let mut numbers = NumberEvidence::new(&settings.table, scale);
        let mut times = TimeEvidence::new(&settings.table);
        for cells in lines.iter().map(OwnedRow::as_row) {
            for column in columns.amounts() {
                numbers.observe(cells, column);
            }
            if let Some(column) = columns.get(EXPIRY) {
                times.observe(cells, column);
            }
        }
        Ok(Self {
            options,
            columns,
            scale,
            numbers: numbers.decide()?,
            times: times.decide()?,
        })
    }

    fn is_total(&self, cells: Cells<'_>) -> bool {
        let text = cells.text(&self.columns.account).unwrap_or_default();
        let is_label = |label: &&str| label.eq_ignore_ascii_case(text.trim_end_matches(':'));
        TOTAL_LABELS.iter().any(is_label)
    }

    fn rows(&self, lines: &[OwnedRow]) -> Result<Vec<Row>, Failure> {
        let exact_names = self.options.settings.exact_names;
        let (mut rows, mut problems) = (Vec::<Row>::new(), Problems::default());
        let (mut seen, mut rounding) = (HashMap::new(), Rounding::default());
        let mut magnitude = Some(0_i128);
        for cells in lines.iter().map(OwnedRow::as_row) {
            let row = match self.row(cells) {
                Ok(row) => row,
                Err(problem) => {
                    problems.add(cells.line(), problem);
                    continue;
                }
            };
            rounding.observe(row.line, &row.account[self.options.account_prefix.len()..]);
            let identity = if exact_names {
                row.account.clone()
            } else {
                folded(&row.account)
            };
            if let Some(first) = rows.get(*seen.entry(identity).or_insert(rows.len())) {
                let (name, line) = (&first.account, first.line);
                let problem = if *name == row.account {
                    format!("{name} is also on line {line}, and an account has one row")
                } else {
                    let twin = &row.account;
                    format!("{twin} may be {name} of line {line} (if not, pass --exact-names)")
                };
                problems.add(row.line, problem);
            }
            let credit = row.credit.as_ref().map_or(0, |credit| credit.amount);
            magnitude =
                magnitude.and_then(|sum| sum.checked_add(row.balance.abs())?.checked_add(credit));
            rows.push(row);
        }
        if let Some((line, text)) = rounding.found().filter(|_| !exact_names) {
            let cause = "has lost its digits: a spreadsheet keeps 15 (if not, pass --exact-names)";
            problems.add(*line, cell(&self.columns.account, text, cause));
        }
        problems.refuse(Code::BadInput, "correct the file")?;
        let overflow = || Failure::new(Code::BadInput, "the total amount exceeds 2^127 - 1");
        magnitude.map(|_| rows).ok_or_else(overflow)
    }

    fn row(&self, cells: Cells<'_>) -> Result<Row, String> {
        cells.check().map_err(explained)?;
        let plan = &self.options.plan;
        let account = self.account(cells)?;
        if let Some(column) = self.columns.get(CURRENCY)
            && !plan.has_currency(cells.text(column).map_err(explained)?)
        {
            let cause = format!("is not the currency of the ledger, {}", plan.currency);
            return Err(bad(cells, column, &cause));
        }
        let mut limits = Vec::new();
        for period in Period::ALL {
            let [limit, counter] = limit_names(period);
            match (self.amount(cells, limit)?, self.amount(cells, counter)?) {
                (Some(amount), spent) => limits.push(Limit {
                    period,
                    amount,
                    spent,
                }),
                // An export has the usage of every customer, and only a limit has a counter.
                (None, _) if self.columns.get(limit).is_some() => {}
                (None, Some(_)) => return Err(format!("`{counter}` needs the column `{limit}`")),
                (None, None) => {}
            }
        }
        let balance = self.amount(cells, BALANCE)?;
        Ok(Row {
            line: cells.line(),
            balance: balance.ok_or("the balance is empty (write 0 if there is none)")?,
            credit: self.credit(cells)?,
            overdraft_limit: self.amount(cells, OVERDRAFT)?,
            limits,
            account,
        })
    }

    fn account(&self, cells: Cells<'_>) -> Result<String, String> {
        let column = &self.columns.account;
        let text = cells.id(column).map_err(explained)?;
        if text.is_empty() {
            return Err(format!("`{}` is empty", column.name));
        }
        let doubt = spelling::mangled(text)
            .or(spelling::is_placeholder(text).then_some("stands for a missing value"))
            .or(self.is_total(cells).then_some("seems to sum other rows"));
        if let Some(doubt) = doubt.filter(|_| !self.options.settings.exact_names) {
            let cause = format!("{doubt} (if it is a real name, pass --exact-names)");
            return Err(bad(cells, column, &cause));
        }
        let name = [self.options.account_prefix.as_str(), text].concat();
        if !is_name(&name) {
            const RULE: &str = "is not an account name: a name has up to 255 ASCII letters, digits and characters of \":_-.@+\", \
                starts with a letter and is no UUID (for numbers and UUIDs, pass --account-prefix, such as users:)";
            return Err(cell(column, &name, RULE));
        }
        if name == self.options.opening_account {
            let cause = "is the opening account (leave the row out, or see --opening-account)";
            return Err(cell(column, &name, cause));
        }
        Ok(name)
    }

    /// The column, unless the file lacks it or the cell is empty.
    fn filled(&self, cells: Cells<'_>, name: &str) -> Option<&Column> {
        let column = self.columns.get(name)?;
        (!matches!(cells.text(column), Ok(""))).then_some(column)
    }

    fn amount(&self, cells: Cells<'_>, name: &str) -> Result<Option<i128>, String> {
        let Some(column) = self.filled(cells, name) else {
            return Ok(None);
        };
        let plan = &self.options.plan;
        let amount = cells.amount(column, self.numbers, self.scale);
        let amount = amount.map_err(explained)?;
        if amount.currency.is_some_and(|sign| !plan.has_currency(sign)) {
            return Err(bad(cells, column, &format!("is not in {}", plan.currency)));
        }
        if amount.negative && name != BALANCE {
            return Err(bad(cells, column, "is negative, as only a balance may be"));
        }
        let units = i128::try_from(amount.units).map_err(|_| bad(cells, column, "is too large"))?;
        Ok(Some(if amount.negative { -units } else { units }))
    }

    fn credit(&self, cells: Cells<'_>) -> Result<Option<Credit>, String> {
        let Some(amount) = self.amount(cells, CREDIT)?.filter(|amount| *amount > 0) else {
            return Ok(None);
        };
        let payees: BTreeSet<String> = match self.filled(cells, PAYEES) {
            Some(column) => {
                let text = cells.text(column).map_err(explained)?;
                let names = text.split(|it: char| it.is_whitespace() || ",;|".contains(it));
                let names = names.filter(|name| !name.is_empty());
                names.map(str::to_owned).collect()
            }
            None => self.options.credit_payees.iter().cloned().collect(),
        };
        if let Some(payee) = payees.iter().find(|payee| !is_name(payee)) {
            let payee = short(payee);
            return Err(format!("the payee {payee:?} is no account name or prefix"));
        }
        let expiry = self.filled(cells, EXPIRY);
        let credit = Credit {
            amount,
            payees,
            expires_at_ns: expiry.map(|it| self.time_ns(cells, it)).transpose()?,
        };
        if credit.payees.is_empty() {
            return Err(format!(
                "credit needs the accounts that it may pay (fill `{PAYEES}`, or pass --credit-payee)"
            ));
        }
        if credit.payees.len() > PAYEES_MAX || credit.payees_text().len() > METADATA_VALUE_BYTES_MAX
        {
            return Err(format!(
                "credit has up to {PAYEES_MAX} payees, of {METADATA_VALUE_BYTES_MAX} bytes together"
            ));
        }
        Ok(Some(credit))
    }

    fn time_ns(&self, cells: Cells<'_>, column: &Column) -> Result<u64, String> {
        let time = cells.time(column, self.times).map_err(explained)?;
        let mut ns = time.ns(0);
        if let Some(local) = time.local() {
            let zone = self.options.settings.time_zone;
            let named = ZoneCheck::new(column, [], zone.map(|zone| zone.name()));
            named.check(cells).map_err(explained)?;
            if let Some(zone) = zone.filter(|_| !named.is_utc()) {
                ns = ns.map(|_| zone.instants(local)[0]);
            }
        }
        ns.ok_or_else(|| bad(cells, column, "is before 1970 or too far in the future"))
    }
}
