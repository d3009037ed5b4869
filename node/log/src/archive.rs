//! Entries as a backup keeps them: blocks that verify by themselves, one behind the other in whatever files they stand.
//! The bytes are described in `docs/internals/disk.md`.
//!
//! Besides entries a block has marks: what the state was after an entry, so that whoever applies them again learns whether it
//! has come to the same.

use std::io::{self, ErrorKind, Read};

use bytes::Bytes;

use super::{ENTRY_BYTES_MAX, Entry, EntryKind, LogId};

const MAGIC: [u8; 4] = *b"FARC";
const VERSION: u16 = 1;
/// Bytes before a block's records.
const BLOCK_HEADER_BYTES: usize = 40;
/// Bytes before a record's payload.
const RECORD_HEADER_BYTES: usize = 32;
/// Bytes of a block's records at most: an entry of the largest size, and what was gathered before it.
const BODY_BYTES_MAX: usize = 4 * ENTRY_BYTES_MAX;
const MARK: u8 = 4;
const MARK_BYTES: usize = 32;

/// What the state was after an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Mark {
    /// The entry.
    pub index: u64,
    /// The digest that nodes compare.
    pub digest: u128,
    /// The last change.
    pub sequence: u64,
    /// ns, the clock of the log.
    pub timestamp: u64,
}

/// A record of a block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Record {
    /// An entry of the log.
    Entry(Entry),
    /// Something to compare.
    Mark(Mark),
}

/// Why a file is no archive of a log.
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    /// The file cannot be read.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// It is damaged, or something else.
    #[error("{0}")]
    Damaged(String),
    /// It belongs to another cluster.
    #[error("it belongs to cluster {0:032x}")]
    Foreign(u128),
}

/// Gathers the records of one block.
pub struct BlockBuilder {
    bytes: Vec<u8>,
    count: u32,
}

impl BlockBuilder {
    /// An empty block of a cluster.
    pub fn new(cluster_id: u128) -> Self {
        let mut bytes = vec![0; BLOCK_HEADER_BYTES];
        bytes[..4].copy_from_slice(&MAGIC);
        bytes[4..6].copy_from_slice(&VERSION.to_le_bytes());
        bytes[8..24].copy_from_slice(&cluster_id.to_le_bytes());
        Self { bytes, count: 0 }
    }

    /// Appends an entry.
    pub fn entry(&mut self, entry: &Entry) {
        let kind = match entry.kind {
            EntryKind::Normal => 1,
            EntryKind::Blank => 2,
            EntryKind::Membership => 3,
        };
        self.record(kind, &entry.log_id, &entry.payload);
    }

    /// Appends a mark.
    pub fn mark(&mut self, mark: &Mark) {
        let mut payload = [0; MARK_BYTES];
        payload[..16].copy_from_slice(&mark.digest.to_le_bytes());
        payload[16..24].copy_from_slice(&mark.sequence.to_le_bytes());
        payload[24..].copy_from_slice(&mark.timestamp.to_le_bytes());
        let log_id = LogId {
            term: 0,
            node: 0,
            index: mark.index,
        };
        self.record(MARK, &log_id, &payload);
    }

    fn record(&mut self, kind: u8, log_id: &LogId, payload: &[u8]) {
        // No entry is longer than the log takes.
        let length = u32::try_from(payload.len()).unwrap_or(u32::MAX);
        self.bytes.extend_from_slice(&[kind, 0, 0, 0]);
        self.bytes.extend_from_slice(&length.to_le_bytes());
        for part in [log_id.term, log_id.node, log_id.index] {
            self.bytes.extend_from_slice(&part.to_le_bytes());
        }
        self.bytes.extend_from_slice(payload);
        self.count += 1;
    }

    /// The block.
    pub fn finish(mut self) -> Vec<u8> {
        let body = &self.bytes[BLOCK_HEADER_BYTES..];
        let (length, sum) = (body.len(), crc32c::crc32c(body));
        let length = u32::try_from(length).unwrap_or(u32::MAX);
        self.bytes[24..28].copy_from_slice(&length.to_le_bytes());
        self.bytes[28..32].copy_from_slice(&self.count.to_le_bytes());
        self.bytes[32..36].copy_from_slice(&sum.to_le_bytes());
        let sum = crc32c::crc32c(&self.bytes[..36]);
        self.bytes[36..40].copy_from_slice(&sum.to_le_bytes());
        self.bytes
    }
}

/// The next block of an archive; `None` at its end.
///
/// # Errors
/// See [`ArchiveError`]; hostile bytes never make it allocate more than a block may have.
pub fn read_block(
    source: &mut impl Read,
    cluster_id: u128,
) -> Result<Option<Vec<Record>>, ArchiveError> {
    let mut header = [0; BLOCK_HEADER_BYTES];
    match source.read(&mut header[..1])? {
        0 => return Ok(None),
        _ => whole(source.read_exact(&mut header[1..]))?,
    }
    let u32_at = |at: usize| {
        let bytes = [header[at], header[at + 1], header[at + 2], header[at + 3]];
        u32::from_le_bytes(bytes)
    };
    if header[..4] != MAGIC || header[6..8] != [0, 0] || crc32c::crc32c(&header[..36]) != u32_at(36)
    {
        return Err(ArchiveError::Damaged("missing block header".into()));
    }
    let version = u16::from_le_bytes([header[4], header[5]]);
    if version != VERSION {
        let why = format!("version {version} is unknown; this build reads version {VERSION}");
        return Err(ArchiveError::Damaged(why));
    }
    let mut id = [0; 16];
    id.copy_from_slice(&header[8..24]);
    let id = u128::from_le_bytes(id);
    if id != cluster_id {
        return Err(ArchiveError::Foreign(id));
    }
    let length = u32_at(24) as usize;
    if length > BODY_BYTES_MAX {
        return Err(ArchiveError::Damaged(format!("a block of {length} bytes")));
    }
    let mut body = Vec::new();
    // As much memory as there are bytes, whatever the header says.
    source.take(length as u64).read_to_end(&mut body)?;
    if body.len() != length || crc32c::crc32c(&body) != u32_at(32) {
        return Err(ArchiveError::Damaged(
            "block length or checksum mismatch".into(),
        ));
    }
    records(&Bytes::from(body), u32_at(28)).map(Some)
}

fn whole(read: io::Result<()>) -> Result<(), ArchiveError> {
    read.map_err(|error| match error.kind() {
        ErrorKind::UnexpectedEof => ArchiveError::Damaged("truncated block".into()),
        _ => error.into(),
    })
}

fn records(body: &Bytes, count: u32) -> Result<Vec<Record>, ArchiveError> {
    let malformed = || ArchiveError::Damaged("records do not match the block length".into());
    let mut records = Vec::new();
    let mut at = 0;
    while at < body.len() {
        let header = body.get(at..at + RECORD_HEADER_BYTES);
        let header = header.ok_or_else(malformed)?;
        let u64_at = |at: usize| {
            let mut bytes = [0; 8];
            bytes.copy_from_slice(&header[at..at + 8]);
            u64::from_le_bytes(bytes)
        };
        let length = (u64_at(0) >> 32) as usize;
        let is_mark = header[0] == MARK;
        if header[1..4] != [0; 3] || (is_mark && (u64_at(8), u64_at(16)) != (0, 0)) {
            return Err(malformed());
        }
        let begin = at + RECORD_HEADER_BYTES;
        if length > body.len() - begin {
            return Err(malformed());
        }
        let payload = body.slice(begin..begin + length);
        at = begin + length;
        let index = u64_at(24);
        records.push(match (header[0], length) {
            (1..=3, ..=ENTRY_BYTES_MAX) => Record::Entry(Entry {
                log_id: LogId {
                    term: u64_at(8),
                    node: u64_at(16),
                    index,
                },
                kind: match header[0] {
                    1 => EntryKind::Normal,
                    2 => EntryKind::Blank,
                    _ => EntryKind::Membership,
                },
                payload,
            }),
            (MARK, MARK_BYTES) => Record::Mark(mark(index, &payload)),
            _ => return Err(malformed()),
        });
    }
    if records.len() != count as usize {
        return Err(malformed());
    }
    Ok(records)
}

/// `payload` has [`MARK_BYTES`].
fn mark(index: u64, payload: &[u8]) -> Mark {
    let (mut digest, mut sequence, mut timestamp) = ([0; 16], [0; 8], [0; 8]);
    digest.copy_from_slice(&payload[..16]);
    sequence.copy_from_slice(&payload[16..24]);
    timestamp.copy_from_slice(&payload[24..32]);
    Mark {
        index,
        digest: u128::from_le_bytes(digest),
        sequence: u64::from_le_bytes(sequence),
        timestamp: u64::from_le_bytes(timestamp),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn entry(index: u64, kind: EntryKind, payload: &'static [u8]) -> Entry {
        let log_id = LogId {
            term: 3,
            node: 0,
            index,
        };
        Entry {
            log_id,
            kind,
            payload: Bytes::from_static(payload),
        }
    }

    const THE_MARK: Mark = Mark {
        index: 9,
        digest: 5,
        sequence: 6,
        timestamp: 7,
    };

    fn block() -> Vec<u8> {
        let mut builder = BlockBuilder::new(0xc1);
        builder.entry(&entry(8, EntryKind::Normal, b"items"));
        builder.entry(&entry(9, EntryKind::Blank, b""));
        builder.mark(&THE_MARK);
        builder.finish()
    }

    #[test]
    fn blocks_are_read_back_one_after_the_other() {
        let two = [block(), block()].concat();
        let mut source = two.as_slice();
        for _ in 0..2 {
            let records = read_block(&mut source, 0xc1).unwrap().unwrap();
            let expected = [
                Record::Entry(entry(8, EntryKind::Normal, b"items")),
                Record::Entry(entry(9, EntryKind::Blank, b"")),
                Record::Mark(THE_MARK),
            ];
            assert_eq!(records, expected);
        }
        assert!(read_block(&mut source, 0xc1).unwrap().is_none());
        let other = read_block(&mut two.as_slice(), 0xc2);
        assert!(matches!(other, Err(ArchiveError::Foreign(0xc1))));
    }

    /// The bytes are a promise to later versions.
    #[test]
    fn a_block_has_these_bytes() {
        let bytes = block();
        assert_eq!(&bytes[..8], b"FARC\x01\x00\x00\x00");
        assert_eq!(bytes.len(), 40 + (32 + 5) + 32 + (32 + 32));
        assert_eq!(bytes[24..32], [133, 0, 0, 0, 3, 0, 0, 0]);
        let record = [&[1, 0, 0, 0, 5, 0, 0, 0, 3][..], &[0; 15], &[8], &[0; 7]].concat();
        assert_eq!(bytes[40..72], record);
        assert_eq!(&bytes[72..77], b"items");
    }

    #[test]
    fn every_flipped_bit_and_every_cut_is_noticed() {
        let bytes = block();
        for bit in 0..bytes.len() * 8 {
            let mut damaged = bytes.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            assert!(read_block(&mut damaged.as_slice(), 0xc1).is_err(), "{bit}");
        }
        for length in 1..bytes.len() {
            assert!(read_block(&mut &bytes[..length], 0xc1).is_err(), "{length}");
        }
    }
}
