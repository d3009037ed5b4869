//! The logs that releases recorded, in `ledger/tests/released`. Never rewrite them.
//!
//! Each entry is `digest u64, length u32` and its bytes in packed blocks of 128.

use std::path::Path;

use farthing_ledger::packed;

/// One recorded log.
#[derive(Debug)]
pub struct Log {
    /// The name of its file.
    pub name: String,
    /// Its entries, in order.
    pub entries: Vec<Entry>,
}

/// An entry of a recorded log.
#[derive(Debug)]
pub struct Entry {
    /// The entry as the log stores it.
    pub bytes: Vec<u8>,
    /// The release's hash of its results and changes.
    pub digest: u64,
}

/// The logs of the release at this commit, by name.
pub fn logs(commit: &str) -> Vec<Log> {
    let releases = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../ledger/tests/released");
    let files = std::fs::read_dir(releases.join(commit)).unwrap();
    let mut logs = Vec::from_iter(files.map(|file| {
        let file = file.unwrap();
        Log {
            name: file.file_name().into_string().unwrap(),
            entries: entries(&std::fs::read(file.path()).unwrap()),
        }
    }));
    logs.sort_by(|left, right| left.name.cmp(&right.name));
    logs
}

fn entries(mut rest: &[u8]) -> Vec<Entry> {
    let mut entries = Vec::new();
    while let Some(header) = rest.split_off(..12) {
        let digest = u64::from_le_bytes(*header.first_chunk().unwrap());
        let length = u32::from_le_bytes(*header.last_chunk().unwrap()) as usize;
        let mut bytes = Vec::new();
        while bytes.len() < length {
            let (block, used) = packed::unpack::<128>(rest).unwrap();
            bytes.extend(block);
            rest = &rest[used..];
        }
        bytes.truncate(length);
        entries.push(Entry { bytes, digest });
    }
    entries
}
