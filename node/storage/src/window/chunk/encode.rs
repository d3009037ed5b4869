//! The changes of an entry become the bytes of its chunk.

use farthing_ledger::Changes;

use super::{Chunk, EventAt, ROW_HEADER_BYTES};
use crate::digest::{self, Digest};
use crate::error::Error;
use crate::rows::user_data::Field;
use crate::rows::{COMPACT_LEVEL, DENSE_LEVEL, current, events, put, transfers};
use crate::window::index::POSITIONS_MAX;

/// Plain transfers in an entry that keeps the blocks of version 1.
const PLAIN_BATCH_MIN: usize = if cfg!(test) { 8 } else { 64 };

impl Chunk {
    /// Encodes the changes of entry `log_index` and brings `digest` up to date with them.
    /// Accounts are the first of the mutable rows, in the order of the changes.
    pub(crate) fn encode(
        log_index: u64,
        changes: &Changes,
        level: u64,
        digest: &mut Digest,
    ) -> Result<Self, Error> {
        let is_dense = level >= DENSE_LEVEL;
        let mut bytes = Vec::with_capacity(encoded_estimate(changes));
        let mut blocks =
            Vec::with_capacity(changes.transfers.len() / transfers::BLOCK_ROWS_MAX + 1);
        let (mut sum, mut carried) = (*digest, [false; Field::ALL.len()]);
        let held = transfers::write_blocks(
            log_index,
            &changes.transfers,
            if is_dense { &changes.events } else { &[] },
            &mut bytes,
            &mut blocks,
            |row, encoded| {
                sum.add(digest::transfer(row.sequence, encoded));
                for (is_carried, field) in carried.iter_mut().zip(Field::ALL) {
                    *is_carried |= field.of_transfer(&row.transfer) != 0;
                }
            },
        );
        for id in &changes.refused {
            sum.add(digest::refused(id.0));
        }
        let mut event_places = Vec::with_capacity(changes.events.len() - held.len());
        let mut in_blocks = held.iter().peekable();
        for event in &changes.events {
            sum.add(digest::event(event));
            if in_blocks.next_if_eq(&&event.sequence).is_some() {
                continue;
            }
            let start = bytes.len() as u32;
            events::write_value(log_index, event, &mut bytes);
            event_places.push(EventAt {
                sequence: event.sequence,
                start,
                end: bytes.len() as u32,
            });
        }
        let rows = write_rows(changes, &mut bytes, &mut sum);
        let ids = changes.transfers.len() + changes.refused.len();
        if u32::try_from(bytes.len()).is_err() || rows.len() > POSITIONS_MAX || ids > POSITIONS_MAX
        {
            return Err(Error::Broken(format!(
                "entry {log_index} changes more than the format allows"
            )));
        }
        *digest = sum;
        Ok(Self {
            log_index,
            is_dense,
            // Large batches of plain transfers would pay more in time than they gain in bytes.
            is_compact: level >= COMPACT_LEVEL
                && (!held.is_empty()
                    || !changes.pendings.is_empty()
                    || changes.transfers.len() < PLAIN_BATCH_MIN),
            has_details: !held.is_empty(),
            has_holds: !changes.pendings.is_empty(),
            bytes: bytes.into(),
            blocks: blocks.into(),
            events: event_places.into(),
            refused: changes.refused.iter().map(|id| id.0).collect(),
            rows: rows.into(),
            transfer_count: changes.transfers.len() as u32,
            carried,
        })
    }
}

fn encoded_estimate(changes: &Changes) -> usize {
    const BLOCK_BYTES: usize = 16;
    let transfers = changes.transfers.len() * 112 + BLOCK_BYTES;
    let rows = changes.accounts.len() * 96 + changes.pendings.len() * 144;
    let records = changes
        .records
        .iter()
        .map(|change| 80 + change.key.key().len() + change.after.value.len());
    transfers + rows + changes.events.len() * 256 + records.sum::<usize>()
}

/// Appends every mutable row the entry changed and returns their starts.
fn write_rows(changes: &Changes, out: &mut Vec<u8>, digest: &mut Digest) -> Vec<u32> {
    let mut starts =
        Vec::with_capacity(changes.accounts.len() + changes.pendings.len() + changes.records.len());
    let mut row = |out: &mut Vec<u8>, key: &[u8], value: &mut dyn FnMut(&mut Vec<u8>)| {
        let start = out.len();
        starts.push(start as u32);
        out.extend_from_slice(&[0; ROW_HEADER_BYTES]);
        out.extend_from_slice(key);
        let value_start = out.len();
        value(out);
        let value_length = (out.len() - value_start) as u16;
        out[start + 8] = key.len() as u8;
        put(out, start + 9, value_length.to_le_bytes());
    };
    for change in &changes.accounts {
        let bytes = change.after.to_bytes();
        digest.replace(
            change.before.as_ref().map(digest::account),
            digest::account_bytes(&bytes),
        );
        row(out, &current::account_key(change.after.id), &mut |out| {
            current::write_account(&bytes, out);
        });
    }
    for change in &changes.pendings {
        digest.replace(
            change.before.as_ref().map(digest::pending),
            digest::pending(&change.after),
        );
        let key = current::pending_key(change.after.transfer.id);
        row(out, &key, &mut |out| {
            current::write_pending(&change.after, out)
        });
    }
    for change in &changes.ledgers {
        digest.replace(
            change.before.as_ref().map(digest::ledger),
            digest::ledger(&change.after),
        );
        let key = current::number_key(current::TAG_LEDGER, change.after.ledger);
        row(out, &key, &mut |out| change.after.write_to(out));
    }
    let mut scratch = Vec::new();
    for change in &changes.records {
        let before = change
            .before
            .as_ref()
            .map(|before| digest::record_in(&mut scratch, &change.key, before));
        digest.replace(
            before,
            digest::record_in(&mut scratch, &change.key, &change.after),
        );
        row(out, &current::RecordRowKey::new(&change.key), &mut |out| {
            change.after.write_to(out)
        });
    }
    for change in &changes.namespaces {
        let before = change
            .before
            .as_ref()
            .map(|before| digest::namespace(change.namespace, before));
        digest.replace(before, digest::namespace(change.namespace, &change.after));
        let key = current::number_key(current::TAG_NAMESPACE, change.namespace);
        row(out, &key, &mut |out| {
            out.extend_from_slice(&current::namespace_value(&change.after))
        });
    }
    for change in &changes.settings {
        let before = change
            .before
            .map(|before| digest::setting(change.setting, before));
        digest.replace(before, digest::setting(change.setting, change.after));
        let key = current::number_key(current::TAG_SETTING, change.setting);
        row(out, &key, &mut |out| {
            out.extend_from_slice(&change.after.to_le_bytes())
        });
    }
    starts
}
