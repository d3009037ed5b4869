//! Finds a statement's columns: by the given names, else by the usual ones.

use farthing_table::{Column, Error, Header, Marks, Row, currencies_in, currency_matches, short};

use super::TableOptions;
use super::amounts::Amounts;
use super::balances::End;
use super::names::{self, Words};

/// The columns of one file.
#[derive(Debug)]
pub(super) struct Places {
    pub(super) references: Vec<Column>,
    pub(super) amounts: Amounts,
    pub(super) currency: Option<Column>,
    pub(super) time: Option<Column>,
    pub(super) description: Option<Column>,
    pub(super) status: Option<Column>,
    pub(super) balance: Option<Column>,
    pub(super) fee: Option<Column>,
    /// The columns that are neither read nor ignored on purpose.
    pub(super) unread: Vec<Column>,
    pub(super) marks: Marks,
    balances: Vec<usize>,
    /// See [`Finder::detected`].
    pub(super) detected: bool,
}

/// Looks for columns in a header and the first rows.
pub(super) struct Finder<'a> {
    pub(super) header: &'a Header,
    pub(super) rows: &'a [Row<'a>],
    /// Whether some column has neither its standard name nor a given one. Otherwise only a status, a balance and a
    /// debit/credit indicator are looked for.
    pub(super) detected: bool,
}

impl Finder<'_> {
    /// The non-empty cells of a column in the first rows.
    pub(super) fn values(&self, column: &Column) -> impl Iterator<Item = &str> {
        self.rows
            .iter()
            .filter_map(|row| row.text(column).ok())
            .filter(|text| !text.is_empty())
    }

    /// The first column with one of these names that `fits`.
    pub(super) fn usual(
        &self,
        names: Words,
        fits: impl Fn(&Column) -> bool,
    ) -> Result<Option<Column>, Error> {
        let mut found = names
            .iter()
            .filter_map(|name| self.header.find_with_unit(name).transpose());
        found
            .find(|column| column.as_ref().map_or(true, &fits))
            .transpose()
    }

    /// The column of a given name; none for an empty name.
    pub(super) fn given(&self, name: &str) -> Result<Option<Column>, Error> {
        (!name.is_empty())
            .then(|| self.header.column(name))
            .transpose()
    }

    fn references(&self, given: Option<&[String]>) -> Result<Vec<Column>, Error> {
        match given {
            Some(names) => names.iter().map(|name| self.header.column(name)).collect(),
            None if self.detected => names::REFERENCE
                .iter()
                .filter_map(|name| self.header.find(name).transpose())
                .collect(),
            None => Ok(vec![self.header.column("id")?]),
        }
    }

    pub(super) fn balance(&self) -> Option<Column> {
        self.usual(names::RUNNING_BALANCE, |_| true).ok()?
    }

    fn status(&self) -> Result<Option<Column>, Error> {
        // German savings banks call it `Info`.
        let has_statuses =
            |column: &Column| self.values(column).any(|text| text.starts_with("Umsatz "));
        Ok(self
            .usual(names::STATUS, |_| true)?
            .or_else(|| self.header.find("info").ok()?.filter(has_statuses)))
    }

    fn time(&self) -> Result<Column, Error> {
        // Next to `Date`, a column `Time` holds only the time of day.
        let has_dates = |column: &Column| {
            self.values(column)
                .any(|text| text.len() > 5 && text.find(':').is_none_or(|at| at > 2))
        };
        let found = match self.usual(names::TIME, has_dates)? {
            None => self.usual(names::TIME, |_| true)?,
            found => found,
        };
        found.map_or_else(|| self.header.column("time"), Ok)
    }

    fn currency(&self, amount: &Column, own: Option<&str>) -> Result<Option<Column>, Error> {
        if self.detected && amount.unit().is_some() {
            // Beside `Amount (EUR)`, a currency column describes the original amount.
            return Ok(None);
        }
        // A file with a balance may have a currency column after each number.
        let index = amount.index + 1;
        let next = self
            .header
            .names()
            .get(index)
            .filter(|name| names::CURRENCY.contains(name));
        let usual = self.usual(names::CURRENCY, |_| true).or_else(|twice| {
            next.map(|name| {
                Some(Column {
                    index,
                    name: name.clone(),
                })
            })
            .ok_or(twice)
        })?;
        // `Valuta` is the currency in some languages and the value date in others.
        let holds_codes = |column: &Column| {
            self.values(column)
                .next()
                .is_some_and(farthing_table::is_currency)
        };
        Ok(usual
            .or_else(|| self.header.find("valuta").ok()?.filter(holds_codes))
            .or_else(|| self.other_currency(own?)))
    }

    /// A column of currencies under any header, if no such column has `own`. Beside one that has, it describes original amounts.
    fn other_currency(&self, own: &str) -> Option<Column> {
        let mut found = None;
        for column in self.header.columns() {
            match currencies_in(&column, self.rows, own) {
                Some(currencies) if currencies.iter().any(|text| currency_matches(text, own)) => {
                    return None;
                }
                Some(_) => found = found.or(Some(column)),
                None => {}
            }
        }
        found
    }
}

impl Places {
    pub(super) fn find(
        options: &TableOptions,
        header: &Header,
        rows: &[Row<'_>],
        own_currency: Option<&str>,
    ) -> Result<Self, Error> {
        let standard = [
            ("id", options.references.is_some()),
            (
                "amount",
                options.amount.is_some() || options.sides.is_some(),
            ),
            ("currency", options.currency.is_some()),
            ("time", options.time.is_some()),
            ("description", options.description.is_some()),
        ];
        let detected = standard
            .iter()
            .any(|(name, given)| !given && matches!(header.find(name), Ok(None)));
        let finder = Finder {
            header,
            rows,
            detected,
        };
        let mut references = finder.references(options.references.as_deref())?;
        let amounts = Amounts::find(options, &finder)?;
        let currency = match &options.currency {
            Some(name) => finder.given(name)?,
            None => finder.currency(amounts.columns().0, own_currency)?,
        };
        let time = match &options.time {
            Some(name) => finder.given(name)?,
            None => Some(finder.time()?),
        };
        let description = match &options.description {
            Some(name) => finder.given(name)?,
            None => finder.usual(names::DESCRIPTION, |_| true)?,
        };
        let status = match &options.status {
            Some(name) => finder.given(name)?,
            None => finder.status()?,
        };
        let fee = names::FEE
            .iter()
            .find_map(|name| header.find_with_unit(name).ok()?);
        let reads_only_fees = fee.as_ref() == Some(amounts.columns().0);
        let balance = match &options.balance {
            Some(name) => finder.given(name)?,
            None if reads_only_fees => None,
            None => finder.balance(),
        };
        if references.is_empty() && options.references.is_none() {
            references.extend(description.clone());
        }
        let (first, second) = amounts.columns();
        let mut read: Vec<usize> = [&currency, &time, &description, &status, &balance, &fee]
            .into_iter()
            .flatten()
            .chain(&references)
            .chain([first])
            .chain(second)
            .map(|column| column.index)
            .collect();
        if let Amounts::Directed { direction, .. } = &amounts {
            read.push(direction.index);
        }
        for name in &options.ignored_columns {
            read.push(header.column(name)?.index);
        }
        let unread: Vec<_> = header
            .columns()
            .filter(|column| !read.contains(&column.index))
            .collect();
        Ok(Self {
            marks: match options.status.as_deref() {
                Some("") => Marks::default(),
                _ => Marks::new(unread.clone()),
            },
            unread,
            references,
            amounts,
            currency,
            time,
            description,
            status,
            balance,
            fee: fee.filter(|_| !reads_only_fees),
            balances: (0..header.names().len())
                .filter(|at| names::BALANCE.occur_in(&header.names()[*at]))
                .collect(),
            detected,
        })
    }

    /// Whether a row is a section heading or a balance: it has no amount, and no digit outside the balance columns.
    pub(super) fn is_heading(&self, row: Row<'_>) -> bool {
        self.detected
            && self.has_no_amount(row)
            && row.cells().enumerate().all(|(index, cell)| {
                !cell.iter().any(u8::is_ascii_digit) || self.balances.contains(&index)
            })
    }

    fn has_no_amount(&self, row: Row<'_>) -> bool {
        let (first, second) = self.amounts.columns();
        [first]
            .into_iter()
            .chain(second)
            .all(|column| matches!(row.text(column), Ok("" | "-")))
    }

    /// The balance that a row states in place of an entry. A row with an amount needs exactly a balance's description.
    pub(super) fn balance_row(&self, row: Row<'_>) -> Option<End> {
        let has_no_amount = self.has_no_amount(row);
        let description = self
            .description
            .as_ref()
            .and_then(|column| row.text(column).ok());
        let says = |words: Words| match has_no_amount {
            true => row
                .cells()
                .any(|cell| words.occur_in(&String::from_utf8_lossy(cell))),
            false => self.detected && description.is_some_and(|text| words.contains(text)),
        };
        if says(names::OPENING_ROWS) {
            return Some(End::Opening);
        }
        if says(names::CLOSING_ROWS) {
            return Some(End::Closing);
        }
        let has_balance = |column| {
            row.text(column)
                .is_ok_and(|text| text.contains(|c: char| c.is_ascii_digit()))
        };
        // A row with an id is an entry that lost its amount.
        let is_id = |column: &Column| {
            Some(column) != self.description.as_ref() && !matches!(row.text(column), Ok("" | "-"))
        };
        (has_no_amount
            && !self.references.iter().any(is_id)
            && description.is_some_and(|text| !text.is_empty())
            && self.balance.as_ref().is_some_and(has_balance)
            && !self.is_heading(row))
        .then_some(End::Interim)
    }

    /// What the user should know about columns that were detected.
    pub(super) fn remarks(&self, options: &TableOptions) -> Vec<String> {
        let found_direction =
            options.direction.is_none() && matches!(self.amounts, Amounts::Directed { .. });
        if !self.detected && !found_direction {
            return Vec::new();
        }
        let mut parts = vec![self.amounts.to_string()];
        for (role, columns) in [
            ("time", self.time.as_slice()),
            ("currency", self.currency.as_slice()),
            ("references", &self.references),
            ("description", self.description.as_slice()),
            ("balance", self.balance.as_slice()),
        ] {
            let names: Vec<_> = columns.iter().map(quoted).collect();
            parts.push(if names.is_empty() {
                format!("no {role}")
            } else {
                format!("{role} {}", names.join(", "))
            });
        }
        vec![format!("columns: {}", parts.join("; "))]
    }
}

pub(super) fn quoted(column: &Column) -> String {
    format!("`{}`", short(&column.name))
}
