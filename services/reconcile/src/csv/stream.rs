//! Reads a statement in one pass. Rows wait only while a value in them has two readings.

use std::io::Read;

use farthing_table::{self as table, NumberEvidence, OwnedRow, Table, TimeEvidence, TimeFormat};

use super::columns::{Places, quoted};
use super::entries::Entries;
use super::{Detected, TableOptions, names};
use crate::error::{Place, Problem, StatementError};
use crate::statement::{Reading, Statement};

/// A row may have this many times the bytes of its longest field.
const FIELDS_PER_ROW: usize = 16;
/// Section headings and balance rows that are skipped. Each is reported.
const HEADINGS_MAX: usize = 100;
/// Memory for rows that wait. When it is full, the evidence so far decides.
const WAITING_BYTES_MAX: usize = 64 << 20;

pub(super) fn read(
    input: &mut dyn Read,
    options: &TableOptions,
    reading: &Reading,
) -> Result<(Statement, Detected), StatementError> {
    let mut overrides = options.table.clone();
    overrides.limits.row_bytes_max = reading
        .limits
        .field_bytes_max
        .saturating_mul(FIELDS_PER_ROW);
    let whole = |error| convert(error, 0);
    let mut table = Table::open(input, &overrides, &names::expected(options)).map_err(whole)?;
    let preview: Vec<_> = table.preview().collect();
    let places = Places::find(
        options,
        table.header(),
        &preview,
        reading.currency.as_deref(),
    )
    .map_err(whole)?;
    let mut entries = Entries::new(&places, options, reading)?;
    let mut numbers = NumberEvidence::new(&overrides, reading.scale);
    let mut times = TimeEvidence::new(&overrides);
    let (mut waiting, mut waiting_bytes) = (Vec::<OwnedRow>::new(), 0);
    let mut headings = Vec::new();
    for number in 1.. {
        let entry = number - headings.len() as u64;
        let row = table.next_row().map_err(|error| convert(error, entry))?;
        if let Some(row) = row {
            let is_balance = places.balance_row(row).is_some();
            if headings.len() < HEADINGS_MAX && (is_balance || places.is_heading(row)) {
                headings.push(row.to_skipped());
                if !is_balance || row.check().is_err() {
                    continue;
                }
            } else if is_balance {
                return Err(StatementError {
                    place: Place {
                        line: row.to_skipped().line,
                        entry,
                    },
                    field: None,
                    problem: Problem::TooMuch {
                        what: "headings and balance rows",
                        max: HEADINGS_MAX,
                    },
                });
            }
            row.check().map_err(|error| convert(error, entry))?;
            let (first, second) = places.amounts.columns();
            let fee = places.fee.as_ref().filter(|_| places.balance.is_some());
            for column in [first]
                .into_iter()
                .chain(second)
                .chain(fee)
                .chain(&places.balance)
            {
                numbers.observe(row, column);
            }
            if let Some(column) = &places.time {
                times.observe(row, column);
            }
            if (numbers.is_pending() || times.is_pending()) && waiting_bytes < WAITING_BYTES_MAX {
                let row = row.to_owned_row();
                waiting_bytes += row.size();
                waiting.push(row);
                continue;
            }
        }
        entries.number_format = numbers.decide().map_err(whole)?;
        entries.time_format = times.decide().map_err(whole)?;
        // Once a value with two readings is used, later rows must not change the format.
        if numbers.is_pending() {
            overrides.decimal = Some(entries.number_format.decimal);
            numbers = NumberEvidence::new(&overrides, reading.scale);
        }
        if times.is_pending() {
            overrides.time_format = Some(entries.time_format);
            times = TimeEvidence::new(&overrides);
        }
        waiting_bytes = 0;
        for row in waiting.drain(..) {
            entries.push(row.as_row())?;
        }
        let Some(row) = row else { break };
        entries.push(row)?;
    }
    let mut remarks = places.remarks(options);
    if options.table.time_format.is_none() && entries.time_format != TimeFormat::Iso {
        remarks.push(format!(
            "times are read as {} (--time-format)",
            entries.time_format
        ));
    }
    let statement = entries.finish(&mut remarks)?;
    if let (Some(column), count @ 1..) = (
        places.status.as_ref().or(places.time.as_ref()),
        statement.skipped().status,
    ) {
        remarks.push(format!(
            "rows skipped because {} says that no money moved: {count} (--status-column)",
            quoted(column)
        ));
    }
    let mut layout = table.layout();
    layout.skipped.append(&mut headings);
    layout.skipped.sort_by_key(|row| row.line);
    Ok((statement, Detected { layout, remarks }))
}

/// A table's error as a statement's, using the statement's own variant where it has one.
pub(super) fn convert(error: table::Error, entry: u64) -> StatementError {
    let problem = match error.problem {
        table::Problem::Io(error) => Problem::Io(error),
        table::Problem::Options(reason) => Problem::Options(reason),
        table::Problem::RowTooLong { max } => Problem::TooMuch {
            what: "bytes of a row (is a quote never closed?)",
            max,
        },
        table::Problem::Quote => Problem::Quote,
        table::Problem::NoHeader => Problem::NoHeader,
        table::Problem::NoSuchColumn { found } => Problem::NoSuchColumn { found },
        table::Problem::ColumnTwice => Problem::ColumnTwice,
        table::Problem::Width { found, expected } => Problem::Width { found, expected },
        table::Problem::Amount { text, scale, error } => Problem::Amount { text, scale, error },
        table::Problem::Time { text, expected } => Problem::Time { text, expected },
        other => Problem::Table(other),
    };
    StatementError {
        place: Place {
            line: error.line,
            entry,
        },
        field: error.column,
        problem,
    }
}
