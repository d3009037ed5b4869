//! The archived log of a backup: what is read is written the same again, and never costs more than there is.

use farthing_node_log::archive::{BlockBuilder, Mark, Record, read_block};
use farthing_node_log::{Entry, EntryKind, LogId};

use super::Part;
use crate::budget::within;

pub(super) const PART: Part = Part {
    name: "archive",
    run,
    seeds,
    words: &["FARC", "\u{1}\u{0}\u{0}\u{0}", "\u{4}\u{0}\u{0}\u{0}\u{20}"],
};

const CLUSTER: u128 = 0xC1;
const HEADER_BYTES: usize = 40;
const BUDGET_BYTES: usize = 1 << 20;

/// The first byte says whether the rest is a file, or records that are to stand in a block which verifies.
fn run(bytes: &[u8]) {
    let Some((selector, bytes)) = bytes.split_first() else {
        return;
    };
    let file = match selector & 1 {
        0 => seal(bytes),
        _ => bytes.to_vec(),
    };
    let mut rest = file.as_slice();
    let budget = BUDGET_BYTES + 8 * file.len();
    while let Ok(Some(records)) = within(budget, || read_block(&mut rest, CLUSTER)) {
        let mut again = BlockBuilder::new(CLUSTER);
        for record in &records {
            match record {
                Record::Entry(entry) => again.entry(entry),
                Record::Mark(mark) => again.mark(mark),
            }
        }
        let again = again.finish();
        let end = file.len() - rest.len();
        assert_eq!(file[end - again.len()..end], again, "{records:?}");
    }
}

/// A block of any records, as many as their lengths say.
fn seal(records: &[u8]) -> Vec<u8> {
    let (mut count, mut at) = (0_u32, 0);
    while let Some(length) = records.get(at + 4..at + 8) {
        let length = u32::from_le_bytes([length[0], length[1], length[2], length[3]]);
        at = at.saturating_add(32).saturating_add(length as usize);
        count += 1;
    }
    let mut block = BlockBuilder::new(CLUSTER).finish();
    block.extend_from_slice(records);
    let length = u32::try_from(records.len()).unwrap_or(u32::MAX);
    block[24..28].copy_from_slice(&length.to_le_bytes());
    block[28..32].copy_from_slice(&count.to_le_bytes());
    block[32..36].copy_from_slice(&crc32c::crc32c(records).to_le_bytes());
    let sum = crc32c::crc32c(&block[..36]);
    block[36..HEADER_BYTES].copy_from_slice(&sum.to_le_bytes());
    block
}

fn seeds() -> Vec<Vec<u8>> {
    let mut block = BlockBuilder::new(CLUSTER);
    for (index, kind, payload) in [
        (7, EntryKind::Normal, &b"items"[..]),
        (8, EntryKind::Blank, b""),
        (9, EntryKind::Membership, b"voters"),
    ] {
        block.entry(&Entry {
            log_id: LogId {
                term: 2,
                node: 0,
                index,
            },
            kind,
            payload: bytes::Bytes::from_static(payload),
        });
    }
    block.mark(&Mark {
        index: 9,
        digest: 1,
        sequence: 2,
        timestamp: 3,
    });
    let block = block.finish();
    vec![
        [&[0], &block[HEADER_BYTES..]].concat(),
        [&[1], &block[..]].concat(),
        [&[1], &block[..], &block[..]].concat(),
    ]
}
