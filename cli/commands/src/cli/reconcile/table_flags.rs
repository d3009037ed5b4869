//! Flags for the columns of a CSV or xlsx statement.

use clap::{Args, ValueEnum};
use farthing_reconcile::Direction;
use farthing_reconcile::csv::TableOptions;
use farthing_table::TableFlags;

#[derive(Debug, Args)]
#[command(next_help_heading = "CSV and xlsx statements")]
pub(super) struct CsvFlags {
    /// Reference columns; may include the description [default: id, or detected].
    #[arg(long, value_delimiter = ',', value_name = "NAMES")]
    reference_column: Option<Vec<String>>,
    /// Amount column, signed unless there is a direction column [default: amount, or detected].
    #[arg(long, value_name = "NAME")]
    amount_column: Option<String>,
    /// Direction of a positive amount; in OFX, of a DEBIT transaction with one [default: credit, or detected].
    #[arg(long, value_enum, value_name = "SIDE")]
    positive: Option<SideFlag>,
    /// Debit/credit indicator column; '' = none [default: detected].
    #[arg(long, value_name = "NAME", conflicts_with_all = ["debit_column", "credit_column"])]
    direction_column: Option<String>,
    /// Indicator values for debit, case-insensitive [default: debit, dbit, dr, d and similar].
    #[arg(long, value_delimiter = ',', value_name = "WORDS")]
    debit_words: Option<Vec<String>>,
    /// Indicator values for credit [default: credit, crdt, cr, c and similar].
    #[arg(long, value_delimiter = ',', value_name = "WORDS")]
    credit_words: Option<Vec<String>>,
    /// Debit column, for files with one column per side. Replaces --amount-column.
    #[arg(long, value_name = "NAME", requires = "credit_column")]
    debit_column: Option<String>,
    /// Credit column.
    #[arg(long, value_name = "NAME", requires = "debit_column")]
    credit_column: Option<String>,
    /// Amounts in the debit column are negative.
    #[arg(long, requires = "debit_column")]
    debits_are_negative: bool,
    /// Amounts in the debit column are positive, and negative ones are reversals [default: detected].
    #[arg(long, conflicts_with = "debits_are_negative")]
    debits_are_positive: bool,
    /// Currency column; '' = none, use the ledger's currency [default: currency, or detected].
    #[arg(long, value_name = "NAME")]
    currency_column: Option<String>,
    /// Time column; '' = none, match by reference only [default: time, or detected].
    #[arg(long, value_name = "NAME")]
    time_column: Option<String>,
    /// Description column; '' = none [default: description, or detected].
    #[arg(long, value_name = "NAME")]
    description_column: Option<String>,
    /// Status column, for skipping failed, cancelled and pending rows; '' = none [default: detected].
    #[arg(long, value_name = "NAME")]
    status_column: Option<String>,
    /// Further statuses of rows that moved no money, case-insensitive.
    #[arg(long, value_delimiter = ',', value_name = "WORDS")]
    skip_statuses: Vec<String>,
    /// Further statuses of rows that moved money, case-insensitive.
    #[arg(long, value_delimiter = ',', value_name = "WORDS")]
    include_statuses: Vec<String>,
    /// Do not check this unused column for statuses and time zones; repeatable.
    #[arg(long, value_name = "NAME")]
    ignore_column: Vec<String>,
    /// Running balance column; '' = read no balances [default: detected].
    #[arg(long, value_name = "NAME")]
    balance_column: Option<String>,
    #[command(flatten)]
    table: TableFlags,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum SideFlag {
    Debit,
    Credit,
}

impl CsvFlags {
    pub(super) fn options(self) -> TableOptions {
        let mut options = TableOptions::default();
        options.table = self.table.options();
        options.references = self.reference_column;
        if let Some(names) = &mut options.references {
            names.retain(|name| !name.is_empty());
        }
        options.amount = self.amount_column;
        options.positive = self.positive.map(|side| match side {
            SideFlag::Debit => Direction::Debit,
            SideFlag::Credit => Direction::Credit,
        });
        options.direction = self.direction_column;
        options.debit_words = self.debit_words;
        options.credit_words = self.credit_words;
        options.sides = self.debit_column.zip(self.credit_column);
        options.debits_are_negative = self.debits_are_negative;
        options.currency = self.currency_column;
        options.time = self.time_column;
        options.description = self.description_column;
        options.status = self.status_column;
        options.skip_statuses = self.skip_statuses;
        options.include_statuses = self.include_statuses;
        options.ignored_columns = self.ignore_column;
        options.balance = self.balance_column;
        options.debits_are_positive = self.debits_are_positive;
        options
    }
}
