//! Parses the whole input into a spool, and sums it up.

use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::FileTypeExt;
use std::path::Path;

use farthing_table::{Layout, NumberFormat, TimeFormat};
use tempfile::NamedTempFile;

use super::accounts::Name;
use super::columns::Places;
use super::derive::numbered;
use super::notes::NotesFile;
use super::plan::{Options, Settings};
use super::repeats;
use super::rows::{BadRow, ROWS_LISTED, Rows};
use super::spool::{BATCH_ITEMS, Spool, Writer, temporary};
use super::status::Statuses;
use crate::display::Display;
use crate::failure::{Code, Failure};
use crate::source;

/// The most that is taken from a pipe, before decompression.
const PIPE_BYTES_MAX: u64 = 1 << 30;

/// What a file holds.
#[derive(Debug)]
pub(super) struct Scan {
    pub(super) spool: Spool,
    /// Empty unless the import keeps notes.
    pub(super) notes: NotesFile,
    /// The id and line of each failed row.
    pub(super) failed: Option<Spool>,
    /// Each misreading of a row's id, with the real id in `debit`.
    pub(super) misread: Option<Spool>,
    pub(super) statuses: Statuses,
    pub(super) unread_columns: Vec<String>,
    pub(super) layout: Layout,
    pub(super) places: Places,
    pub(super) numbers: NumberFormat,
    pub(super) times: TimeFormat,
    /// Sum of the valid rows, in the ledger's smallest unit.
    pub(super) amount: u128,
    /// The earliest and the latest time.
    pub(super) period_ns: Option<(u64, u64)>,
    /// Each id is greater than the one before, so none is repeated.
    pub(super) ascending: bool,
    pub(super) bad: u64,
    /// The first bad rows.
    pub(super) bad_rows: Vec<BadRow>,
    pub(super) debits: Vec<Name>,
    pub(super) credits: Vec<Name>,
    /// There were too many accounts to remember all of them.
    pub(super) accounts_forgotten: bool,
}

pub(super) fn scan(options: &Options, settings: &Settings) -> Result<Scan, Failure> {
    let copy = copy_of_pipe(&options.file)?;
    let path = copy
        .as_ref()
        .map_or(options.file.as_path(), NamedTempFile::path);
    let mut position = None;
    let open = || {
        let (input, opened) = source::open(path)?;
        position = Some(opened);
        Ok(input)
    };
    let mut rows = Rows::open(open, &options.plan, settings)?;
    // The open handle outlives the name, so an interrupt from here on leaves no payment data behind.
    drop(copy);

    let mut display = Display::new("check", "rows", 0);
    let (mut spool, mut notes) = (Writer::new()?, NotesFile::new()?);
    let (mut count, mut amount, mut bad, mut bad_rows) = (0_u64, 0_u128, 0, Vec::new());
    let (mut first_ns, mut last_ns) = (u64::MAX, 0);
    let (mut ascending, mut last_id) = (true, 0);
    let (mut has_plain_ids, mut has_padded_ids) = (false, false);
    while let Some(row) = rows.next()? {
        count += 1;
        if count.is_multiple_of(BATCH_ITEMS as u64)
            && let Some(position) = &position
        {
            display.show(count, position.permille());
        }
        match row {
            Ok(payment) => {
                amount = amount.checked_add(payment.amount).ok_or_else(|| {
                    let what = format!("line {}: the total amount exceeds 2^128 - 1", payment.line);
                    Failure::new(Code::BadInput, what)
                })?;
                first_ns = first_ns.min(payment.time_ns);
                last_ns = last_ns.max(payment.time_ns);
                ascending &= payment.id > last_id;
                last_id = payment.id;
                let is_plain = numbered(payment.id).is_some();
                has_plain_ids |= is_plain;
                has_padded_ids |= !is_plain && payment.number.is_some();
                spool.push(payment)?;
                if settings.keeps_notes() {
                    notes.push(&rows.cells.notes)?;
                }
            }
            Err(row) => {
                bad += 1;
                if bad_rows.len() < ROWS_LISTED {
                    bad_rows.push(row);
                }
            }
        }
    }
    let spool = spool.finish()?;
    if has_plain_ids && has_padded_ids && !settings.exact_names {
        repeats::check_spellings(&spool)?;
    }
    notes.flush()?;
    let Rows {
        table,
        cells,
        failed,
    } = rows;
    Ok(Scan {
        spool,
        notes,
        failed: failed.map(Writer::finish).transpose()?,
        misread: cells.misread.map(Writer::finish).transpose()?,
        statuses: cells.statuses,
        unread_columns: cells.extras.unread,
        layout: table.layout(),
        places: cells.places,
        numbers: cells.numbers,
        times: cells.times,
        amount,
        period_ns: (first_ns <= last_ns).then_some((first_ns, last_ns)),
        ascending,
        bad,
        bad_rows,
        accounts_forgotten: cells.debits.forgot || cells.credits.forgot,
        debits: cells.debits.into_names(),
        credits: cells.credits.into_names(),
    })
}

/// Copies standard input or a pipe, because format detection reads the input twice.
pub(super) fn copy_of_pipe(path: &Path) -> Result<Option<NamedTempFile>, Failure> {
    let failed = |error| Failure::io("copy", path, &error);
    let pipe: Box<dyn Read> = match std::fs::metadata(path).map(|found| found.file_type()) {
        _ if path == Path::new("-") => Box::new(io::stdin()),
        Ok(kind) if kind.is_fifo() => Box::new(File::open(path).map_err(failed)?),
        Ok(kind) if !kind.is_file() => {
            let what = format!("{} is not a regular file or a pipe", path.display());
            return Err(Failure::new(Code::Usage, what));
        }
        _ => return Ok(None),
    };
    let mut copy = NamedTempFile::new().map_err(temporary)?;
    if io::copy(&mut pipe.take(PIPE_BYTES_MAX + 1), &mut copy).map_err(failed)? > PIPE_BYTES_MAX {
        return Err(Failure::new(
            Code::BadInput,
            format!("the piped input is longer than {PIPE_BYTES_MAX} bytes"),
        )
        .advise("write it to a file first, or compress it with zstd or gzip"));
    }
    Ok(Some(copy))
}
