//! What a statement looks like, as flags.

use clap::{Args, ValueEnum};
use farthing_reconcile::camt::{CamtOptions, EntryDate};
use farthing_reconcile::file::Kind;
use farthing_support::time::Zone;

pub(super) use super::table_flags::CsvFlags;
use crate::cli::values::utc_offset;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum FormatFlag {
    /// CSV or xlsx.
    #[value(alias = "xlsx")]
    Csv,
    /// ISO 20022 camt.052, camt.053 or camt.054.
    Camt,
    /// SWIFT MT940 or MT942.
    Mt940,
    /// BAI version 2.
    Bai2,
    /// OFX 1 or 2.
    Ofx,
    /// A zip archive of camt, MT940, BAI2 or OFX files.
    Zip,
}

impl From<FormatFlag> for Kind {
    fn from(flag: FormatFlag) -> Self {
        match flag {
            FormatFlag::Csv => Self::Table,
            FormatFlag::Camt => Self::Camt,
            FormatFlag::Mt940 => Self::Mt940,
            FormatFlag::Bai2 => Self::Bai2,
            FormatFlag::Ofx => Self::Ofx,
            FormatFlag::Zip => Self::Zip,
        }
    }
}

#[derive(Debug, Args)]
pub(super) struct ReadingFlags {
    /// The statement's name for the ledger currency [default: the ledger's].
    #[arg(long, value_name = "CODE")]
    pub(super) currency: Option<String>,
    /// Skip and count entries in other currencies.
    #[arg(long)]
    pub(super) skip_other_currencies: bool,
    /// Time zone of the statement and the period, such as Europe/Berlin [default: UTC].
    #[arg(long, value_name = "ZONE")]
    pub(super) time_zone: Option<Zone>,
    /// A fixed UTC offset, such as +01:00, in place of --time-zone.
    #[arg(long, conflicts_with = "time_zone", value_parser = utc_offset, allow_hyphen_values = true, value_name = "OFFSET")]
    pub(super) utc_offset: Option<i32>,
}

#[derive(Debug, Args)]
#[command(next_help_heading = "camt, MT940, BAI2 and OFX statements")]
pub(super) struct CamtFlags {
    /// The account's IBAN or other id in the statement [default: the only one in the file].
    #[arg(long, value_name = "TEXT")]
    statement_account: Option<String>,
    /// Entry statuses to include.
    #[arg(
        long,
        default_value = "BOOK",
        value_delimiter = ',',
        value_name = "CODES"
    )]
    statuses: Vec<String>,
    /// Entry date to match on.
    #[arg(long, value_enum, default_value = "booking", value_name = "DATE")]
    entry_date: DateFlag,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum DateFlag {
    /// Booking date.
    Booking,
    /// Value date.
    Value,
}

impl CamtFlags {
    pub(super) fn options(self) -> CamtOptions {
        CamtOptions {
            account: self.statement_account,
            statuses: self.statuses,
            date: match self.entry_date {
                DateFlag::Booking => EntryDate::Booking,
                DateFlag::Value => EntryDate::Value,
            },
        }
    }
}
