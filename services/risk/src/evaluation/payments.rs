//! Reads labelled payments from a CSV or xlsx file.

use farthing_ledger::AccountId;
use farthing_table::{
    Column, Error, NumberEvidence, NumberFormat, Options, SkippedRow, Table, TimeEvidence,
    TimeFormat, short,
};
use xxhash_rust::xxh3::xxh3_128;

use super::{DAY_NS, SEED, served};
use crate::{Context, ContextText, Inputs, Payment};

const CONTEXT_COLUMNS: [&str; 4] = ["device_id", "network", "country", "channel"];
/// Payees are numbered like payers; these keep them apart.
const PAYEES_FROM: u128 = 1 << 64;

/// The columns of a file and the unit of its amounts.
#[derive(Clone, Debug)]
pub struct Schema<'a> {
    /// The columns of the time, payer, payee, amount and label.
    pub columns: [&'a str; 5],
    /// The columns of the device, network, country and channel. `None` uses the default name if the file has it.
    pub context_columns: [Option<&'a str>; 4],
    /// Decimal places of the ledger that the model will score.
    pub scale: u8,
}

impl Default for Schema<'_> {
    fn default() -> Self {
        Self {
            columns: ["time", "customer_id", "terminal_id", "amount", "fraud"],
            context_columns: [None; 4],
            scale: 2,
        }
    }
}

/// A labelled payment.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Row {
    /// The payment.
    pub payment: Payment,
    /// Its context, empty if the file has none.
    pub context: Context,
    /// Its label.
    pub fraud: bool,
    /// Since the day of the first payment, UTC.
    pub day: u32,
}

/// The contents of a file.
#[derive(Debug)]
#[non_exhaustive]
pub struct Dataset {
    /// The payments, sorted by time.
    pub rows: Vec<Row>,
    /// Title and footer rows.
    pub skipped: Vec<SkippedRow>,
    /// The time and the served features of each row, or empty.
    pub(super) served: Vec<(u64, Inputs)>,
}

/// Why a file cannot be read. The message names the line and column.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct ReadError(pub(super) String);

impl From<Error> for ReadError {
    fn from(error: Error) -> Self {
        Self(match error.advice() {
            Some(advice) => format!("{error}; {advice}"),
            None => error.to_string(),
        })
    }
}

fn detect(
    bytes: &[u8],
    options: &Options,
    schema: &Schema<'_>,
) -> Result<(NumberFormat, TimeFormat), Error> {
    let mut table = Table::open(bytes, options, &schema.columns)?;
    let [time, _, _, amount, _] = schema.columns;
    let (time, amount) = (table.header().column(time)?, table.header().column(amount)?);
    let mut numbers = NumberEvidence::new(options, schema.scale);
    let mut times = TimeEvidence::new(options);
    while !(numbers.is_settled() && times.is_settled())
        && let Some(row) = table.next_row()?
    {
        row.check()?;
        numbers.observe(row, &amount);
        times.observe(row, &time);
    }
    Ok((numbers.decide()?, times.decide()?))
}

/// Reads a CSV or xlsx file.
///
/// # Errors
/// When a column is missing, or a value is invalid or ambiguous.
pub fn read(bytes: &[u8], options: &Options, schema: &Schema<'_>) -> Result<Dataset, ReadError> {
    let (number_format, time_format) = detect(bytes, options, schema)?;
    let mut table = Table::open(bytes, options, &schema.columns)?;
    let [time, payer, payee, amount, fraud] =
        schema.columns.map(|name| table.header().column(name));
    let (time, payer, payee, amount, fraud) = (time?, payer?, payee?, amount?, fraud?);
    let optional = |at: usize| match schema.context_columns[at] {
        Some(name) => table.header().column(name).map(Some),
        None => table.header().find(CONTEXT_COLUMNS[at]),
    };
    let (device, network, country, channel) =
        (optional(0)?, optional(1)?, optional(2)?, optional(3)?);
    let mut rows: Vec<Row> = Vec::new();
    let served_columns = served::find(table.header())?;
    let mut served = Vec::new();
    let currency = table.header().find("currency")?;
    let (mut first_symbol, mut first_currency) = (None, None);
    while let Some(row) = table.next_row()? {
        row.check()?;
        let invalid = |column: &Column, cause: &str| {
            let (line, name) = (row.line(), &column.name);
            let value = short(row.text(column).unwrap_or_default());
            ReadError(format!("line {line}, `{name}`: {value:?} {cause}"))
        };
        let account = |column: &Column, offset: u128| -> Result<AccountId, ReadError> {
            account_id(row.id(column)?, offset)
                .ok_or_else(|| invalid(column, "is empty or was rounded by a spreadsheet"))
        };
        let timestamp = row.time(&time, time_format)?.ns(0);
        let timestamp = timestamp.ok_or_else(|| invalid(&time, "is out of range"))?;
        let money = row.amount(&amount, number_format, schema.scale)?;
        if money.negative {
            return Err(invalid(&amount, "is negative"));
        }
        if let Some(symbol) = money.currency
            && differs(&mut first_symbol, symbol)
        {
            return Err(invalid(&amount, "is in a second currency"));
        }
        if let Some(column) = &currency
            && differs(&mut first_currency, row.text(column)?)
        {
            return Err(invalid(column, "is a second currency"));
        }
        let text = |column: Option<&Column>| column.map_or(Ok(""), |column| row.text(column));
        let context = ContextText {
            device: text(device.as_ref())?,
            network: text(network.as_ref())?,
            country: text(country.as_ref())?,
            channel: text(channel.as_ref())?,
        };
        if let Some(columns) = &served_columns {
            served.push((timestamp, served::read(row, columns, money.units)?));
        }
        rows.push(Row {
            payment: Payment {
                payer: account(&payer, 0)?,
                payee: account(&payee, PAYEES_FROM)?,
                amount: money.units,
                timestamp,
                segment: 1,
            },
            context: Context::new(&context, SEED),
            fraud: label(row.text(&fraud)?)
                .ok_or_else(|| invalid(&fraud, "is not 1, true, yes, 0, false or no"))?,
            day: (timestamp / DAY_NS) as u32,
        });
    }
    // Both sorts are stable, so the two stay aligned.
    served.sort_by_key(|(timestamp, _)| *timestamp);
    rows.sort_by_key(|row| row.payment.timestamp);
    let first_day = rows.first().map_or(0, |row| row.day);
    for row in &mut rows {
        row.day -= first_day;
    }
    Ok(Dataset {
        rows,
        served,
        skipped: table.layout().skipped,
    })
}

/// Remembers the first value that is not empty, and compares later ones with it.
fn differs(first: &mut Option<String>, value: &str) -> bool {
    !value.is_empty() && !value.eq_ignore_ascii_case(first.get_or_insert_with(|| value.to_owned()))
}

/// A number is used as it is, and any other id is hashed.
fn account_id(text: &str, offset: u128) -> Option<AccountId> {
    let is_rounded = text.contains('+') && text.contains(['e', 'E']) && text.parse::<f64>().is_ok();
    let number = text.parse().unwrap_or_else(|_| xxh3_128(text.as_bytes()));
    (!text.is_empty() && !is_rounded).then_some(AccountId(offset.wrapping_add(number)))
}

fn label(text: &str) -> Option<bool> {
    match text.to_ascii_lowercase().as_str() {
        "1" | "1.0" | "true" | "t" | "yes" | "y" => Some(true),
        "0" | "0.0" | "false" | "f" | "no" | "n" => Some(false),
        _ => None,
    }
}
