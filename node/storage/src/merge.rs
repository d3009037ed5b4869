//! Keeps the file count low in the families that are keyed in log order. Their files never overlap, so RocksDB would leave each as
//! its run wrote it.

use std::ops::Range;

use rocksdb::{BottommostLevelCompaction, CompactOptions};

use super::error::Error;
use super::families::LARGE_FILE_BYTES;
use super::gauges;
use super::rows::family;
use super::shared::Shared;

/// A quiet node's newest files are merged when this many are small. The output fits the space that runs leave free.
const SMALL_FILES: usize = 16;
const SMALL_BYTES: usize = 4 << 20;
/// The newest files are not merged into large ones, so a young or small state never pays for it.
const RECENT_FILES: usize = 256;
/// Inputs of one merge, which delays the next run by a few seconds at most.
const INPUT_FILES_MAX: usize = 1_000;

/// Merges at most one group of new files and one of old files in each family.
pub(super) fn after_run(shared: &Shared) -> Result<(), Error> {
    let database = shared.published().database.clone();
    if !database.is_merging() {
        return Ok(());
    }
    let mut files = database
        .db()?
        .live_files()
        .map_err(Error::database("list the files"))?;
    files.sort_unstable_by(|one, other| one.start_key.cmp(&other.start_key));
    let mut options = CompactOptions::default();
    options.set_exclusive_manual_compaction(false);
    options.set_bottommost_level_compaction(BottommostLevelCompaction::Force);
    for name in family::ORDERED {
        let own: Vec<_> = files
            .iter()
            .filter(|file| file.column_family_name == name)
            .collect();
        let sizes: Vec<usize> = own.iter().map(|file| file.size).collect();
        let old = match old_group(&sizes) {
            Some(group) if has_spare_space(shared)? => Some(group),
            _ => None,
        };
        for group in new_group(&sizes).into_iter().chain(old) {
            let (from, to) = (
                own[group.start].start_key.as_ref(),
                own[group.end - 1].end_key.as_ref(),
            );
            database
                .db()?
                .compact_range_cf_opt(database.family(name)?, from, to, &options);
        }
    }
    Ok(())
}

/// A snapshot keeps the inputs on disk until it is replaced, so merging stops well above the low-water mark.
fn has_spare_space(shared: &Shared) -> Result<bool, Error> {
    let (gauges, config) = (gauges::read(shared)?, &shared.config);
    let needed = gauges.compaction_bytes()
        + config.free_bytes_min
        + (4 * config.run_bytes_max + LARGE_FILE_BYTES) as u64;
    Ok(gauges.free_bytes / 3 * 2 > needed)
}

/// `sizes` are in log order.
fn new_group(sizes: &[usize]) -> Option<Range<usize>> {
    let small = sizes
        .iter()
        .rev()
        .take_while(|size| **size < SMALL_BYTES)
        .take(2 * SMALL_FILES)
        .count();
    (small >= SMALL_FILES).then(|| sizes.len() - small..sizes.len())
}

/// The oldest group of neighbours that cannot grow any more. A file of half the target size is final.
fn old_group(sizes: &[usize]) -> Option<Range<usize>> {
    let (mut start, mut bytes) = (0, 0);
    for (at, &size) in sizes[..sizes.len().saturating_sub(RECENT_FILES)]
        .iter()
        .enumerate()
    {
        let is_final = size >= LARGE_FILE_BYTES / 2;
        if at - start >= 2
            && (is_final || bytes + size > LARGE_FILE_BYTES || at - start == INPUT_FILES_MAX)
        {
            return Some(start..at);
        }
        (start, bytes) = if is_final {
            (at + 1, 0)
        } else {
            (start, bytes + size)
        };
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backlog_shrinks_and_each_byte_is_merged_once() {
        const FILE: usize = 15 << 20;
        let (mut sizes, mut rewritten) = (vec![FILE; 26_000], 0);
        // A week of runs at 1,000 transfers a second.
        for _ in 0..1_008 {
            sizes.extend([FILE; 2]);
            if let Some(group) = old_group(&sizes) {
                let merged = sizes[group.clone()].iter().sum();
                assert!(merged <= LARGE_FILE_BYTES);
                rewritten += merged;
                sizes.splice(group, [merged]);
            }
        }
        assert!(sizes.len() < 1_150, "{} files", sizes.len());
        assert!(rewritten <= sizes.iter().sum());
        assert_eq!(old_group(&[FILE; RECENT_FILES + 30]), None);
    }
}
