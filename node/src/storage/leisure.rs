//! Merges take their time while windows fill slowly.
//!
//! The nodes of a cluster merge after the same runs. At full speed that takes a processor from each for seconds, and leaves none for a
//! follower's applying, which then stops deferring along with everything else. RocksDB's ceiling on writing cannot be changed while it
//! runs, but it asks a compaction filter about every row: ours keeps them all, and sleeps now and then.

use std::ffi::CStr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use rocksdb::compaction_filter::{CompactionFilter, Decision};
use rocksdb::compaction_filter_factory::{CompactionFilterContext, CompactionFilterFactory};

const NAME: &CStr = c"farthing.leisure";
/// A window that took less to fill is of a node that has no time to lose.
const FILLED_IN_MIN: Duration = Duration::from_secs(10);
/// Bytes of rows between two sleeps: half a millisecond of work.
const TURN_BYTES: usize = 16 << 10;
/// A sleep is so many times as long as the work before it.
const SLEEP_TIMES: u32 = 7;
/// Longest sleep, should the work have waited for a processor or the disk.
const SLEEP_MAX: Duration = Duration::from_millis(5);

/// Whether merges have time. Clones share the answer, which is no until a run says otherwise.
#[derive(Clone, Default)]
pub(crate) struct Leisure(Arc<AtomicBool>);

impl Leisure {
    /// Decides anew, also for merges under way. They hurry well before runs would have to wait for them at `files_max`.
    pub(crate) fn decide(&self, filled_in: Duration, files: u64, files_max: u64) {
        let has_time = filled_in >= FILLED_IN_MIN && files < files_max / 2;
        self.0.store(has_time, Ordering::Relaxed);
    }

    /// Somebody waits for them.
    pub(crate) fn end(&self) {
        self.0.store(false, Ordering::Relaxed);
    }

    fn merge(&self, is_asked_for: bool) -> Merge {
        Merge {
            leisure: (!is_asked_for).then(|| self.clone()),
            bytes: 0,
            woke: Instant::now(),
        }
    }
}

impl CompactionFilterFactory for Leisure {
    type Filter = Merge;

    fn create(&mut self, context: CompactionFilterContext) -> Merge {
        self.merge(context.is_manual_compaction)
    }

    fn name(&self) -> &CStr {
        NAME
    }
}

/// The pace of one merge.
pub(crate) struct Merge {
    leisure: Option<Leisure>,
    bytes: usize,
    woke: Instant,
}

impl Merge {
    /// How long to sleep after a row of so many bytes.
    fn sleep_after(&mut self, bytes: usize) -> Option<Duration> {
        self.bytes += bytes;
        if self.bytes < TURN_BYTES {
            return None;
        }
        self.bytes = 0;
        let has_time = self.leisure.as_ref()?.0.load(Ordering::Relaxed);
        has_time.then(|| (SLEEP_TIMES * self.woke.elapsed()).min(SLEEP_MAX))
    }
}

impl CompactionFilter for Merge {
    fn filter(&mut self, _level: u32, key: &[u8], value: &[u8]) -> Decision {
        if let Some(sleep) = self.sleep_after(key.len() + value.len()) {
            std::thread::sleep(sleep);
            self.woke = Instant::now();
            #[cfg(test)]
            tests::SLEEPS.fetch_add(1, Ordering::Relaxed);
        }
        Decision::Keep
    }

    fn name(&self) -> &CStr {
        NAME
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use std::sync::atomic::AtomicUsize;

    use rocksdb::{IteratorMode, SstFileWriter};

    use super::*;
    use crate::storage::Config;
    use crate::storage::database::Database;
    use crate::storage::families::Resources;
    use crate::storage::rows::family::HISTORY;

    /// Sleeps of all merges of this process; no other test lets a window fill for so long.
    pub(super) static SLEEPS: AtomicUsize = AtomicUsize::new(0);

    #[test]
    fn a_real_merge_is_slowed_down_and_keeps_every_row() {
        const FILES: u8 = 8;
        const ROWS: u8 = 64;
        let dir = tempfile::tempdir().unwrap();
        let resources = Resources::new(&Config::new(dir.path())).unwrap();
        let database = Database::open(&dir.path().join("state"), &resources, true).unwrap();
        resources.leisure.decide(FILLED_IN_MIN, 0, 24);
        let options = resources.family(HISTORY);
        for file in 0..FILES {
            let path = dir.path().join(format!("{file}.sst"));
            let mut writer = SstFileWriter::create(&options);
            writer.open(&path).unwrap();
            (0..ROWS).for_each(|row| writer.put([row, file], [row; 1 << 10]).unwrap());
            writer.finish().unwrap();
            database.ingest(HISTORY, &[path]).unwrap();
        }
        let db = database.db().unwrap();
        let began = Instant::now();
        while db.live_files().unwrap().len() >= FILES.into() {
            assert!(began.elapsed() < Duration::from_secs(60), "no merge");
            std::thread::sleep(Duration::from_millis(5));
        }
        let sleeps = SLEEPS.load(Ordering::Relaxed);
        assert!(sleeps >= 8, "{sleeps} sleeps");
        let rows = db.iterator_cf(database.family(HISTORY).unwrap(), IteratorMode::Start);
        assert_eq!(rows.count(), usize::from(FILES) * usize::from(ROWS));
    }

    #[test]
    fn a_merge_sleeps_only_while_windows_fill_slowly_files_are_few_and_nobody_waits() {
        let leisure = Leisure::default();
        let (mut merge, mut asked_for) = (leisure.merge(false), leisure.merge(true));
        let mut sleeps = || {
            assert_eq!(merge.sleep_after(TURN_BYTES - 1), None);
            merge.sleep_after(1).is_some_and(|sleep| sleep <= SLEEP_MAX)
        };
        assert!(!sleeps(), "nothing is known yet");
        leisure.decide(FILLED_IN_MIN, 11, 24);
        assert!(sleeps());
        assert_eq!(asked_for.sleep_after(TURN_BYTES), None);
        leisure.decide(FILLED_IN_MIN, 12, 24);
        assert!(!sleeps(), "files gather");
        leisure.decide(FILLED_IN_MIN / 2, 0, 24);
        assert!(!sleeps(), "the node is busy");
        leisure.decide(FILLED_IN_MIN, 0, 24);
        leisure.end();
        assert!(!sleeps());
    }
}
