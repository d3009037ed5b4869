//! Family `transfers`: key = first sequence of the block, u64 BE; value = block.
//!
//! A block is `version u8 (1), reserved u8, count u16, reserved u32, log_index u64`, then `count` packed rows of 256
//! bytes (the transfer and both balances after it) of consecutive sequences. It never spans two entries.
//!
//! Version 2 also holds the event before each keyed transaction, which would otherwise end the block. A `u64` after the header has
//! a bit for each item that is such an event: `length u16` and its [`Details`]. A transfer always follows it in the same block.

use farthing_ledger::{Event, TransferRow, packed};
use farthing_proofs::Change;

use super::details::{self, Details};

/// Rows in a block, at most.
pub(crate) const BLOCK_ROWS_MAX: usize = 64;
const VERSION: u8 = 1;
const VERSION_WITH_DETAILS: u8 = 2;
const HEADER_BYTES: usize = 16;
/// A block takes no more details beyond this size, because a point read decompresses all of it.
const BLOCK_BYTES_MAX: usize = 16 << 10;

/// Where a block stands in the bytes that [`write_blocks`] appended to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct BlockAt {
    /// Sequence of its first row: its key.
    pub first_sequence: u64,
    /// First byte.
    pub start: u32,
    /// Rows of the same entry before it.
    pub(crate) rows_before: u32,
}

/// Appends the blocks of one entry's transfers and their places; `each` sees every row's 256 bytes once. Returns the sequences
/// of those `events` that the blocks hold.
pub(crate) fn write_blocks(
    log_index: u64,
    rows: &[TransferRow],
    mut events: &[Event],
    out: &mut Vec<u8>,
    blocks: &mut Vec<BlockAt>,
    mut each: impl FnMut(&TransferRow, &[u8; 256]),
) -> Vec<u64> {
    let mut details_before = |row: &TransferRow| {
        while events.first()?.sequence + 1 < row.sequence {
            events = &events[1..];
        }
        details::value_of(&events[0], row)
    };
    let (mut next, mut held) = (0, Vec::new());
    while next < rows.len() {
        let first = rows[next].sequence - u64::from(details_before(&rows[next]).is_some());
        let start = out.len();
        blocks.push(BlockAt {
            first_sequence: first,
            start: start as u32,
            rows_before: next as u32,
        });
        out.extend_from_slice(&[VERSION, 0, 0, 0, 0, 0, 0, 0]);
        out.extend_from_slice(&log_index.to_le_bytes());
        let (mut count, mut mask) = (0_usize, 0_u64);
        while let Some(row) = rows.get(next) {
            let offset = row.sequence - first;
            if offset >= BLOCK_ROWS_MAX as u64 {
                break;
            }
            if offset != count as u64 {
                let fits = offset == count as u64 + 1 && out.len() - start < BLOCK_BYTES_MAX;
                let Some(value) = details_before(row).filter(|_| fits) else {
                    break;
                };
                out.extend_from_slice(&(value.len() as u16).to_le_bytes());
                out.extend_from_slice(value);
                held.push(row.sequence - 1);
                mask |= 1 << count;
                count += 1;
            }
            let bytes = row.to_bytes();
            each(row, &bytes);
            packed::pack(&bytes, out);
            count += 1;
            next += 1;
        }
        super::put(out, start + 2, (count as u16).to_le_bytes());
        if mask != 0 {
            out[start] = VERSION_WITH_DETAILS;
            out.splice(
                start + HEADER_BYTES..start + HEADER_BYTES,
                mask.to_le_bytes(),
            );
        }
    }
    held
}

/// Whether a value is of version 3, which [`super::compact`] reads.
pub(crate) fn is_compact(value: &[u8]) -> bool {
    value.first() == Some(&super::compact::VERSION)
}

/// What a block holds for one sequence.
#[derive(Clone, Copy)]
pub enum Item<'a> {
    /// A packed row.
    Transfer(&'a [u8]),
    Details(Details<'a>),
}

impl Item<'_> {
    /// `None` if it is malformed.
    pub fn change(self, sequence: u64) -> Option<Change> {
        Some(match self {
            Self::Transfer(row) => {
                Change::Transfer(TransferRow::from_bytes(sequence, &packed::unpack(row)?.0))
            }
            Self::Details(details) => Change::Event(details.event(sequence)),
        })
    }
}

/// A block as read.
#[derive(Clone, Copy, Debug)]
pub struct Block<'a> {
    /// The entry that made its rows.
    pub log_index: u64,
    /// Sequences in it. The last is a transfer's.
    pub count: usize,
    /// A bit for each item that is [`Item::Details`].
    mask: u64,
    items: &'a [u8],
}

impl<'a> Block<'a> {
    /// The block at the start of `bytes`; bytes behind its last row are not looked at.
    pub fn read(bytes: &'a [u8]) -> Option<Self> {
        let (header, rest) = bytes.split_at_checked(HEADER_BYTES)?;
        let count = usize::from(u16::from_le_bytes([header[2], header[3]]));
        let (mask, items) = match header[0] {
            VERSION => (0, rest),
            VERSION_WITH_DETAILS => (
                super::u64_at(rest, 0).filter(|mask| *mask != 0)?,
                &rest[8..],
            ),
            _ => return None,
        };
        if count == 0
            || count > BLOCK_ROWS_MAX
            || mask >> (count - 1) != 0
            || mask & (mask >> 1) != 0
        {
            return None;
        }
        Some(Self {
            log_index: super::u64_at(header, 8)?,
            count,
            mask,
            items,
        })
    }

    /// Every item with its offset, up to where the bytes are malformed.
    #[inline]
    pub fn items(&self) -> impl Iterator<Item = (u8, Item<'a>)> + use<'a> {
        let (mut rest, mask) = (self.items, self.mask);
        (0..self.count as u8).map_while(move |offset| {
            if mask >> offset & 1 == 0 {
                return Some((
                    offset,
                    Item::Transfer(rest.split_off(..packed::length(rest)?)?),
                ));
            }
            let length = usize::from(u16::from_le_bytes(*rest.first_chunk()?));
            let value = &rest.split_off(..2 + length)?[2..];
            Some((
                offset,
                Item::Details(Details {
                    value,
                    leg: &rest[..packed::length(rest)?],
                }),
            ))
        })
    }

    pub fn item(&self, offset: usize) -> Option<Item<'a>> {
        Some(self.items().nth(offset)?.1)
    }

    /// The transfer at an offset.
    pub fn row(&self, offset: usize) -> Option<[u8; 256]> {
        match self.item(offset)? {
            Item::Transfer(row) => Some(packed::unpack(row)?.0),
            Item::Details(_) => None,
        }
    }

    /// Every transfer as it is packed, with its offset, up to where the bytes are malformed.
    #[inline]
    pub(crate) fn packed_rows(&self) -> impl Iterator<Item = (u8, &'a [u8])> + use<'a> {
        self.items().filter_map(|(offset, item)| match item {
            Item::Transfer(row) => Some((offset, row)),
            Item::Details(_) => None,
        })
    }

    /// Every transfer of a block with the key `first`; `None` if the block is malformed.
    pub fn rows(&self, first: u64) -> Option<Vec<TransferRow>> {
        let row = |(offset, row)| {
            Some(TransferRow::from_bytes(
                first + u64::from(offset),
                &packed::unpack(row)?.0,
            ))
        };
        let rows: Vec<_> = self.packed_rows().map_while(row).collect();
        (rows.len() + self.mask.count_ones() as usize == self.count).then_some(rows)
    }

    /// The same with the events among them.
    pub fn changes(&self, first: u64) -> Option<Vec<Change>> {
        let changes: Vec<_> = self
            .items()
            .map_while(|(offset, item)| item.change(first + u64::from(offset)))
            .collect();
        (changes.len() == self.count).then_some(changes)
    }

    /// The offset of the last transfer up to an offset.
    pub(crate) fn last_transfer_up_to(&self, offset: u64) -> Option<u64> {
        let offset = offset.min(self.count as u64 - 1);
        offset.checked_sub(self.mask >> offset & 1)
    }
}

/// The timestamp (ns) in a packed row.
#[inline]
pub(crate) fn packed_time(row: &[u8]) -> u64 {
    packed::word(row, 15).unwrap_or_default()
}

/// The timestamp (ns) in the 256 bytes of a row, without decoding the rest.
#[inline]
pub(crate) fn row_time(row: &[u8; 256]) -> u64 {
    const TIMESTAMP: usize = 120;
    super::u64_at(row, TIMESTAMP).unwrap_or_default()
}

/// Two words of a packed row as one number. A row that [`Block::packed_rows`] gave is whole: there is no word it lacks.
#[inline]
fn number(row: &[u8], word: u32) -> u128 {
    let at = |index| u128::from(packed::word(row, index).unwrap_or_default());
    at(word + 1) << 64 | at(word)
}

/// The id in a packed row, without unpacking the rest.
#[inline]
pub(crate) fn packed_id(row: &[u8]) -> u128 {
    number(row, 0)
}

/// Debit and credit account ids in a packed row.
#[inline]
pub(crate) fn packed_accounts(row: &[u8]) -> (u128, u128) {
    (number(row, 2), number(row, 4))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use farthing_ledger::{AccountId, Transfer, TransferId};

    fn rows(sequences: impl IntoIterator<Item = u64>) -> Vec<TransferRow> {
        let row = |sequence: u64| TransferRow {
            sequence,
            transfer: Transfer {
                id: TransferId(u128::from(sequence) << 70 | 5),
                code: 7,
                ..Transfer::default()
            },
            debit_after: Default::default(),
            credit_after: Default::default(),
        };
        sequences.into_iter().map(row).collect()
    }

    #[test]
    fn blocks_are_cut_at_64_rows_and_at_every_gap() {
        let rows = rows((1..=130).chain(140..=141).chain(143..=143));
        let (mut bytes, mut blocks, mut seen) = (vec![], vec![], 0);
        write_blocks(9, &rows, &[], &mut bytes, &mut blocks, |_, _| seen += 1);
        assert_eq!(seen, rows.len());
        let firsts: Vec<u64> = blocks.iter().map(|block| block.first_sequence).collect();
        assert_eq!(firsts, [1, 65, 129, 140, 143]);
        let mut read = vec![];
        for at in &blocks {
            let block = Block::read(&bytes[at.start as usize..]).unwrap();
            assert_eq!((block.log_index, at.rows_before as usize), (9, read.len()));
            for (offset, row) in block
                .rows(at.first_sequence)
                .unwrap()
                .into_iter()
                .enumerate()
            {
                assert_eq!(block.row(offset), Some(row.to_bytes()));
                read.push(row);
            }
            assert_eq!(block.row(block.count), None);
        }
        assert_eq!(read, rows);
    }

    #[test]
    fn blocks_hold_the_events_of_transactions_and_restore_them_exactly() {
        let mut rows = rows((1..=40).map(|number| 2 * number));
        let mut events = vec![];
        for row in &mut rows {
            // The event at sequence 71 is older than its leg implies.
            let timestamp = if row.sequence == 72 {
                5
            } else {
                row.sequence + 99
            };
            row.transfer.timestamp = row.sequence + 100;
            let record = farthing_ledger::Record {
                version: 1,
                timestamp,
                value: vec![7; row.sequence as usize],
                ..Default::default()
            };
            let key = farthing_ledger::billing::Row::Transaction(row.transfer.id.0).key();
            events.push(Event {
                sequence: row.sequence - 1,
                timestamp,
                body: farthing_ledger::EventBody::RecordWritten { key, record },
            });
        }
        let (mut bytes, mut blocks) = (vec![], vec![]);
        let held = write_blocks(9, &rows, &events, &mut bytes, &mut blocks, |_, _| ());
        assert_eq!(
            blocks
                .iter()
                .map(|at| at.first_sequence)
                .collect::<Vec<_>>(),
            [1, 65, 72]
        );
        assert_eq!((held.len(), held.contains(&71)), (39, false));
        let header = [[2, 0, 64, 0, 0, 0, 0, 0], 9_u64.to_le_bytes(), [0x55; 8]].concat();
        assert_eq!(bytes[..28], [&header[..], &[2, 0, 7, 7]].concat());

        let read = |at: &BlockAt| {
            Block::read(&bytes[at.start as usize..])
                .unwrap()
                .changes(at.first_sequence)
                .unwrap()
        };
        let written = events
            .into_iter()
            .zip(rows)
            .flat_map(|(event, row)| [Change::Event(event), Change::Transfer(row)]);
        assert!(
            blocks
                .iter()
                .flat_map(read)
                .eq(written.filter(|change| change.sequence() != 71))
        );
        for end in 0..blocks[1].start as usize {
            assert_eq!(
                Block::read(&bytes[..end]).and_then(|block| block.changes(1)),
                None
            );
        }
    }

    #[test]
    fn ids_are_read_from_packed_rows() {
        let (mut bytes, mut blocks) = (vec![], vec![]);
        let mut rows = rows(1..=3);
        // Words that are zero, and are left out: high ones, low ones, all of them.
        let ids = [7, 7 << 64, u128::MAX, 1 << 64 | 5, 0];
        for (number, row) in rows.iter_mut().enumerate() {
            row.transfer.id = TransferId(ids[number]);
            row.transfer.debit_account_id = AccountId(ids[number + 1]);
            row.transfer.credit_account_id = AccountId(ids[number + 2]);
        }
        write_blocks(9, &rows, &[], &mut bytes, &mut blocks, |_, _| ());
        let block = Block::read(&bytes).unwrap();
        let read: Vec<_> = block
            .packed_rows()
            .map(|(_, row)| (packed_id(row), packed_accounts(row)))
            .collect();
        assert_eq!(read, [0, 1, 2].map(|n| (ids[n], (ids[n + 1], ids[n + 2]))));
    }

    #[test]
    fn a_block_cut_short_is_no_panic() {
        let (mut bytes, mut blocks) = (vec![], vec![]);
        write_blocks(9, &rows(1..=3), &[], &mut bytes, &mut blocks, |_, _| ());
        for end in 0..bytes.len() {
            if let Some(block) = Block::read(&bytes[..end]) {
                assert_eq!(block.rows(1), None);
            }
        }
    }
}
