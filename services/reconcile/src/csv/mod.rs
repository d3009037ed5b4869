//! Statements as CSV or xlsx tables.
//!
//! [`read_table`] detects the layout, the formats and the usual column names, and refuses a column that has two readings.
//! [`read`] detects nothing: [`CsvOptions`] describes the whole file.

mod amounts;
mod balances;
mod columns;
mod entries;
mod fees;
mod names;
mod options;
mod signs;
mod status;
mod stream;

use std::io::Read;

use crate::amount::NumberFormat;
use crate::direction::Direction;
use crate::error::{Problem, StatementError};
use crate::statement::{Reading, Statement};
use crate::time::TimeFormat;

pub use options::{Detected, TableOptions};

/// What a CSV file looks like.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CsvOptions {
    /// Which column is what.
    pub columns: Columns,
    /// Between the columns of a row: one ASCII character.
    pub delimiter: u8,
    /// How amounts are written.
    pub number_format: NumberFormat,
    /// How times are written.
    pub time_format: TimeFormat,
    /// Lines before the header row that are no part of the table.
    pub skip_lines: u32,
}

/// Which column is what, by the names of the header row. Spaces around names do not count; upper and lower case do only
/// if there are names that differ in nothing else.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Columns {
    /// What an entry is called; several columns may be, also one that is the description. A cell may hold several references,
    /// with commas, semicolons or bars between them, and ids among words.
    pub references: Vec<String>,
    /// How much, and in which direction.
    pub amount: AmountColumns,
    /// The currency of each entry. `None`: the ledger's.
    pub currency: Option<String>,
    /// When. `None`: entries are found by their references only.
    pub time: Option<String>,
    /// What it is about.
    pub description: Option<String>,
}

/// How a file says how much, and in which direction.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum AmountColumns {
    /// One column, with a sign.
    Signed {
        /// Its name.
        amount: String,
        /// What a number without a minus is. A bank's statement is written for its customer: there, a credit.
        positive: Direction,
    },
    /// Two columns, of which each row fills one. The other is empty or zero.
    Split {
        /// Name of the column of debits.
        debit: String,
        /// Name of the column of credits.
        credit: String,
        /// Whether debits have a minus.
        debits_are_negative: bool,
    },
    /// An amount without a sign and a word that says the direction.
    Directed {
        /// Name of the column of amounts.
        amount: String,
        /// Name of the column of directions.
        direction: String,
        /// Words that mean debit, in any case.
        debit_words: Vec<String>,
        /// Words that mean credit, in any case.
        credit_words: Vec<String>,
    },
}

impl AmountColumns {
    /// One column with a sign, in which money that came in is positive.
    #[must_use]
    pub fn signed(amount: &str) -> Self {
        Self::Signed {
            amount: amount.to_owned(),
            positive: Direction::Credit,
        }
    }

    /// A column of debits and one of credits, both without signs.
    #[must_use]
    pub fn split(debit: &str, credit: &str) -> Self {
        Self::Split {
            debit: debit.to_owned(),
            credit: credit.to_owned(),
            debits_are_negative: false,
        }
    }

    /// A column of amounts and one of directions, with the usual words.
    #[must_use]
    pub fn directed(amount: &str, direction: &str) -> Self {
        let words = |words: [&str; 4]| words.map(str::to_owned).to_vec();
        Self::Directed {
            amount: amount.to_owned(),
            direction: direction.to_owned(),
            debit_words: words(["debit", "dbit", "dr", "d"]),
            credit_words: words(["credit", "crdt", "cr", "c"]),
        }
    }
}

impl CsvOptions {
    /// The columns `id`, `amount` (with a sign, credits positive), `currency`, `time` and `description`; commas and
    /// decimal points; times of ISO 8601.
    #[must_use]
    pub fn standard() -> Self {
        let name = |name: &str| Some(name.to_owned());
        Self::new(Columns {
            references: vec!["id".to_owned()],
            amount: AmountColumns::signed("amount"),
            currency: name("currency"),
            time: name("time"),
            description: name("description"),
        })
    }

    /// With these columns; commas and decimal points; times of ISO 8601.
    #[must_use]
    pub fn new(columns: Columns) -> Self {
        Self {
            columns,
            delimiter: b',',
            number_format: NumberFormat::POINT,
            time_format: TimeFormat::Iso,
            skip_lines: 0,
        }
    }
}

/// Reads a statement, row by row. The input may be compressed or huge: no more than 100 rows are held beside what is kept.
///
/// # Errors
/// The first thing that is wrong; see [`Problem`]. A statement is read whole or not at all: money that
/// stands in a row that cannot be read would be missing without anybody noticing.
pub fn read(
    input: impl Read,
    options: &CsvOptions,
    reading: &Reading,
) -> Result<Statement, StatementError> {
    let (statement, _) = read_table(input, &options.into(), reading).map_err(|mut error| {
        // These options have no encoding to set.
        error.problem = match error.problem {
            Problem::Table(farthing_table::Problem::Encoding { .. }) => Problem::NotUtf8,
            Problem::NoSuchColumn { found } if found.contains('\u{fffd}') => Problem::NotUtf8,
            other => other,
        };
        error
    })?;
    Ok(statement)
}

/// Reads a CSV or xlsx statement, detecting whatever `options` leaves open. Show [`Detected::notes`] to the user.
///
/// # Errors
/// As [`read`], and [`Problem::Table`] for a column that has two readings.
pub fn read_table(
    mut input: impl Read,
    options: &TableOptions,
    reading: &Reading,
) -> Result<(Statement, Detected), StatementError> {
    stream::read(&mut input, options, reading)
}
