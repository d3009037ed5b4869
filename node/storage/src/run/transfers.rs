//! The blocks of a run. From feature level 5, most entries become compact blocks, which also take the rows that are now final.

use std::collections::HashSet;

use farthing_ledger::billing::Row;
use farthing_ledger::{
    Pending, PendingStatus, Record, TransferFlags, TransferId, TransferRow, packed,
};

use super::file::{RunFile, ingest, warm};
use super::write::{ORDERED_FILE_BYTES, Run};
use crate::error::{Error, step};
use crate::rows::compact::{CompactRow, Encoder, Final, FinalName};
use crate::rows::transfers::{Block, Item};
use crate::rows::{current, family};
use crate::window::chunk::Chunk;

/// The rows of a window that its blocks have taken.
#[derive(Default)]
pub(super) struct Finals {
    pub(super) names: HashSet<FinalName>,
    /// The holds among them that an earlier run left open in `current`.
    pub(super) older_holds: Vec<Pending>,
    /// The keys that those holds and their draws have there.
    pub(super) older_keys: Vec<Vec<u8>>,
}

pub(super) fn write(run: &mut Run<'_>) -> Result<Finals, Error> {
    let mut options = run.shared.resources.family(family::TRANSFERS);
    // Keys and metadata are text, which gains enough to be worth it at once.
    let chunks = run.view.chunks();
    let keyed = chunks.filter(|chunk| chunk.has_details || chunk.is_compact);
    if 2 * keyed.map(Chunk::transfer_count).sum::<usize>() > run.sealed.window.transfer_count() {
        super::file::use_zstandard(&mut options);
    }
    let mut file = RunFile::new(&options, ORDERED_FILE_BYTES, run.path(family::TRANSFERS));
    let (mut encoder, mut finals) = (Encoder::new(run.shared.hash.seed()), Finals::default());
    let view = run.view.clone();
    let finish = |encoder: &mut Encoder, file: &mut RunFile<'_>, run: &mut Run<'_>| {
        let block = encoder.finish();
        block.map_or(Ok(()), |(key, value)| file.put(&key, &value, &mut run.pace))
    };
    for chunk in view.chunks() {
        for (first, bytes) in chunk.blocks() {
            if !chunk.is_compact {
                finish(&mut encoder, &mut file, run)?;
                file.put(&first.to_be_bytes(), bytes, &mut run.pace)?;
                continue;
            }
            let broken = || Error::Broken(format!("block {first} cannot be read back"));
            let mut details = None;
            for (offset, item) in Block::read(bytes).ok_or_else(broken)?.items() {
                let bytes = match item {
                    Item::Transfer(bytes) => packed::unpack_all(bytes).ok_or_else(broken)?,
                    Item::Details(event) => {
                        details = Some(event.value.into());
                        continue;
                    }
                };
                let row = TransferRow::from_bytes(first + u64::from(offset), &bytes);
                let row = CompactRow {
                    log_index: chunk.log_index,
                    details: details.take(),
                    finals: finals.take(run, &row)?,
                    row,
                };
                if encoder.ends_before(&row) {
                    finish(&mut encoder, &mut file, run)?;
                }
                encoder.add(&row);
            }
        }
    }
    finish(&mut encoder, &mut file, run)?;
    let files = file.finish()?;
    step("storage.run.transfers.written")?;
    if run.sealed.window.was_listed() {
        warm(&files, &mut run.pace)?;
    }
    ingest(&run.database, family::TRANSFERS, &files)?;
    Ok(finals)
}

impl Finals {
    /// The final rows that belong with a transfer.
    fn take(&mut self, run: &Run<'_>, row: &TransferRow) -> Result<Vec<Final>, Error> {
        let (transfer, mut rows) = (&row.transfer, Vec::new());
        if transfer.flags.contains(TransferFlags::PENDING) {
            add_hold(run, transfer.id, &mut rows)?;
        } else {
            add_draw(run, transfer.id, &mut rows)?;
        }
        // The index of ends leads from the hold to this transfer.
        if transfer.flags.resolves_pending()
            && row.sequence > run.holds_after
            && !self.names.contains(&FinalName::Hold(transfer.pending_id))
        {
            let own = rows.len();
            let hold = add_hold(run, transfer.pending_id, &mut rows)?;
            if let Some(hold) = hold.filter(|hold| hold.sequence <= run.sealed.began.clock.sequence)
            {
                self.older_holds.push(hold);
                self.older_keys.extend(rows[own..].iter().map(Final::key));
            }
        }
        self.names.extend(rows.iter().map(Final::name));
        Ok(rows)
    }
}

fn window_row<'a>(run: &'a Run<'_>, key: &[u8]) -> Option<&'a [u8]> {
    run.view.row(key, run.shared.hash.key(key))
}

/// Returns the hold if it has ended.
fn add_hold(
    run: &Run<'_>,
    id: TransferId,
    rows: &mut Vec<Final>,
) -> Result<Option<Pending>, Error> {
    let hold = window_row(run, &current::pending_key(id)).and_then(current::read_pending);
    let hold = hold.ok_or_else(|| Error::Broken(format!("hold {id} cannot be read back")))?;
    if hold.status == PendingStatus::Pending {
        return Ok(None);
    }
    rows.push(Final::Hold(hold));
    if hold.status == PendingStatus::Posted {
        add_draw(run, id, rows)?;
    }
    Ok(Some(hold))
}

fn add_draw(run: &Run<'_>, id: TransferId, rows: &mut Vec<Final>) -> Result<(), Error> {
    if let Some(value) = window_row(run, &current::RecordRowKey::new(&Row::Draw(id).key())) {
        let record = Record::from_bytes(value).filter(Encoder::takes_draw);
        let broken = || Error::Broken(format!("the draw of {id} cannot be read back"));
        rows.push(Final::Draw(id, record.ok_or_else(broken)?));
    }
    Ok(())
}
