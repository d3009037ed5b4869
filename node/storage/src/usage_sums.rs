//! Rows that a node derives for usage reports. Storage does not read their values, and they are outside the digest.
//!
//! A grouping's first row, of account 0, says how far its other rows reach. It changes in the same file as they do.

use std::collections::BTreeMap;
use std::ops::Range;

use farthing_ledger::AccountId;
use farthing_ledger::archive::SETTING_ARCHIVED;

use super::rows::current::TAG_USAGE_SUMS;
use super::rows::family;
use super::run::file::{RunFile, ingest};
use super::run::pace::Pace;
use super::{Error, Handle, Reader};

/// The place of one row. Account 0 is the grouping's own.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
pub struct SumsKey {
    pub grouping: u64,
    pub account: u128,
    /// Since 1970.
    pub quarter: u32,
}

/// `None` deletes.
pub type SumsEdits = BTreeMap<SumsKey, Option<Vec<u8>>>;

impl SumsKey {
    pub fn first(grouping: u64) -> Self {
        Self {
            grouping,
            ..Self::default()
        }
    }

    fn to_bytes(self) -> Vec<u8> {
        let (grouping, account) = (self.grouping.to_be_bytes(), self.account.to_be_bytes());
        let quarter = self.quarter.to_be_bytes();
        [&[TAG_USAGE_SUMS][..], &grouping, &account, &quarter].concat()
    }

    fn read(key: &[u8], value: &[u8]) -> Option<(Self, Vec<u8>)> {
        let (grouping, rest) = key.get(1..)?.split_first_chunk()?;
        let (account, quarter) = rest.split_first_chunk()?;
        let key = Self {
            grouping: u64::from_be_bytes(*grouping),
            account: u128::from_be_bytes(*account),
            quarter: u32::from_be_bytes(quarter.try_into().ok()?),
        };
        Some((key, value.to_vec()))
    }
}

type Row = Result<(SumsKey, Vec<u8>), Error>;

impl Reader {
    pub fn usage_sums(&self, keys: &[SumsKey]) -> Result<Vec<Option<Vec<u8>>>, Error> {
        let keys: Vec<_> = keys.iter().map(|key| key.to_bytes()).collect();
        let rows = self.multi_get(family::CURRENT, &keys)?;
        Ok(rows
            .iter()
            .map(|row| row.as_deref().map(Vec::from))
            .collect())
    }

    pub fn usage_sums_of(
        &self,
        grouping: u64,
        account: AccountId,
        quarters: Range<u32>,
    ) -> Result<impl Iterator<Item = Row>, Error> {
        let [from, end] = [quarters.start, quarters.end].map(|quarter| SumsKey {
            grouping,
            account: account.0,
            quarter,
        });
        self.current_rows_between(&from.to_bytes(), end.to_bytes(), SumsKey::read)
    }

    /// The rows of all groupings, from this key on.
    pub fn usage_sums_from(&self, from: SumsKey) -> Result<impl Iterator<Item = Row>, Error> {
        self.current_rows_between(&from.to_bytes(), vec![TAG_USAGE_SUMS + 1], SumsKey::read)
    }

    /// Its rows no longer count as examined by requests.
    pub fn stop_counting(&mut self) {
        self.examined = None;
    }

    /// ns. The time of the last pruned transfer.
    pub fn pruned_time(&self) -> u64 {
        self.pruned().replayed.last_transfer_timestamp
    }

    pub fn has_pruned_all(&self) -> Result<bool, Error> {
        let archived = self.setting(SETTING_ARCHIVED)?.unwrap_or(0);
        let after = self.pruned_sequence();
        Ok(archived <= after
            || archived < self.committed_sequence() && self.entry_start(archived + 1)? - 1 <= after)
    }

    /// The end of a log entry about `length` sequences after `after`. It is flushed, so every copy of the files has it.
    pub fn flushed_entry_end(&self, after: u64, length: u64) -> Result<u64, Error> {
        let flushed = self.committed_sequence();
        if after + length >= flushed {
            return Ok(flushed);
        }
        match self.entry_start(after + length + 1)? - 1 {
            last if last > after => Ok(last),
            _ => self.flushed_entry_end(after, 2 * length),
        }
    }
}

impl Handle {
    /// Whether sums can be written now without making a flush wait.
    pub fn has_room_for_sums(&self) -> Result<bool, Error> {
        let (config, database) = (&self.shared.config, &self.shared.published().database);
        let files_max = (config.first_level_files_max / 2).max(super::prune::FILES_AT_REST);
        Ok(database.first_level_files()? <= files_max
            && self.shared.free_bytes()? >= config.free_bytes_min + 2 * config.run_bytes_max as u64)
    }

    /// Writes all edits or none, to the generation that `reader` sees.
    pub fn write_usage_sums(&self, reader: &Reader, edits: &SumsEdits) -> Result<(), Error> {
        let (shared, database) = (&self.shared, reader.database());
        if !database.is_merging() {
            database.begin_merging()?;
        }
        let (options, mut pace) = (shared.resources.family(family::CURRENT), Pace::new(shared));
        let mut file = RunFile::new(&options, usize::MAX, |_| {
            shared.layout.runs().join("usage-sums.sst")
        });
        for (key, value) in edits {
            match value {
                Some(value) => file.put(&key.to_bytes(), value, &mut pace)?,
                None => file.delete(&key.to_bytes(), &mut pace)?,
            }
        }
        ingest(database, family::CURRENT, &file.finish()?)
    }
}
