//! The file and the split that `risk evaluate` and `risk features` share.

use std::io::Read as _;
use std::path::{Path, PathBuf};

use clap::{Args, value_parser};
use farthing_risk::evaluation::{self, Schema, Window};
use farthing_table::TableFlags;

use crate::failure::{Code, Failure};
use crate::{output, source};

const FILE_BYTES_MAX: u64 = 1 << 30;

#[derive(Debug, Args)]
pub(super) struct Dataset {
    /// The output of `farthing risk export`, or labelled payments of one currency: CSV (plain, gzip or zstd) or xlsx, up to 1 GiB uncompressed.
    file: PathBuf,
    /// Most decimal places in an amount.
    #[arg(long, default_value_t = 2, value_parser = value_parser!(u8).range(0..=38), value_name = "DIGITS")]
    scale: u8,
    /// Days until a fraud is reported. Other payments then count as genuine.
    #[arg(long, default_value_t = 7, value_parser = value_parser!(u32).range(1..=365), value_name = "DAYS")]
    pub(super) label_delay_days: u32,
    /// Days at the end of the file that are held out for testing.
    #[arg(long, default_value_t = 7, value_parser = value_parser!(u32).range(1..), value_name = "DAYS")]
    test_days: u32,
    /// Column of the payment time.
    #[arg(long, default_value = "time", value_name = "COLUMN")]
    time_column: String,
    /// Column of the payer's id.
    #[arg(long, default_value = "customer_id", value_name = "COLUMN")]
    payer_column: String,
    /// Column of the payee's id.
    #[arg(long, default_value = "terminal_id", value_name = "COLUMN")]
    payee_column: String,
    /// Column of the amount.
    #[arg(long, default_value = "amount", value_name = "COLUMN")]
    amount_column: String,
    /// Column of the label: 1, true or yes; 0, false or no.
    #[arg(long, default_value = "fraud", value_name = "COLUMN")]
    fraud_column: String,
    /// Column of the device [default: device_id, if present].
    #[arg(long, value_name = "COLUMN")]
    device_column: Option<String>,
    /// Column of the network [default: network, if present].
    #[arg(long, value_name = "COLUMN")]
    network_column: Option<String>,
    /// Column of the country [default: country, if present].
    #[arg(long, value_name = "COLUMN")]
    country_column: Option<String>,
    /// Column of the channel [default: channel, if present].
    #[arg(long, value_name = "COLUMN")]
    channel_column: Option<String>,
    #[command(flatten)]
    table: TableFlags,
}

impl Dataset {
    pub(super) fn read(&self, train_days: u32) -> Result<(evaluation::Dataset, Window), Failure> {
        let schema = Schema {
            columns: [
                &self.time_column,
                &self.payer_column,
                &self.payee_column,
                &self.amount_column,
                &self.fraud_column,
            ]
            .map(String::as_str),
            context_columns: [
                self.device_column.as_deref(),
                self.network_column.as_deref(),
                self.country_column.as_deref(),
                self.channel_column.as_deref(),
            ],
            scale: self.scale,
        };
        let bytes = read_at_most(&self.file, FILE_BYTES_MAX)?;
        let dataset =
            evaluation::read(&bytes, &self.table.options(), &schema).map_err(|error| {
                unusable(&self.file)
                    .because(error)
                    .advise("--scale sets the decimal places; --help lists the column flags")
            })?;
        for skipped in &dataset.skipped {
            output::tell(format!("skipped {skipped}"));
        }
        let days = dataset.rows.last().map_or(0, |row| row.day + 1);
        let test_days = days.saturating_sub(self.test_days)..days;
        let window = Window::new(&dataset.rows, test_days, self.label_delay_days, train_days);
        Ok((dataset, window))
    }
}

pub(super) fn unusable(path: &Path) -> Failure {
    Failure::new(Code::BadInput, format!("cannot use {}", path.display()))
}

pub(super) fn read_at_most(path: &Path, bytes_max: u64) -> Result<Vec<u8>, Failure> {
    let too_large = || unusable(path).because(format!("it exceeds {} MiB", bytes_max >> 20));
    if path.metadata().is_ok_and(|it| it.len() > bytes_max) {
        return Err(too_large());
    }
    let (reader, _) = source::open(path)?;
    let mut bytes = Vec::new();
    reader
        .take(bytes_max + 1)
        .read_to_end(&mut bytes)
        .map_err(|error| unusable(path).because(error))?;
    if bytes.len() as u64 > bytes_max {
        return Err(too_large());
    }
    Ok(bytes)
}

/// Training and testing both need fraud and genuine payments.
pub(super) fn check_labels(period: &str, payments: usize, frauds: usize) -> Result<(), Failure> {
    if (1..payments).contains(&frauds) {
        return Ok(());
    }
    let what = format!("the {period} period needs both fraud and genuine payments");
    Err(Failure::new(Code::BadInput, what)
        .because(format!("it has {frauds} frauds in {payments} payments"))
        .advise("use a longer file, or change --test-days or --label-delay-days"))
}
