//! History rows of a run: which transfers and expiries touched each account.
//!
//! They are found in the order of the log and needed in the order of accounts: touches are counted by account first
//! and then laid into place, which is linear; only the accounts themselves are sorted.

use farthing_ledger::EventBody;
use farthing_ledger::id_index::IdIndex;

use super::super::error::{Error, step};
use super::super::rows::history::{EXPIRY, key};
use super::super::rows::postings::{ITEMS_MAX, Posting, write_compact, write_value};
use super::super::rows::transfers::packed_accounts;
use super::super::rows::{events, family};
use super::super::window::chunk::Chunk;
use super::file::{RunFile, ingest, warm};
use super::leftovers::Leftovers;
use super::write::Run;

/// Touches in a row. Runs of tests are small, and shall have several rows for an account too.
const ROW_ITEMS: usize = if cfg!(test) { 3 } else { ITEMS_MAX };

/// A touch in its place among those of its account.
#[derive(Clone, Copy, Default)]
struct Laid {
    chunk: u32,
    /// Sequence minus that of the run's start.
    sequence: u32,
    side: u8,
    offset: u8,
}

/// A touch before it is laid into place.
#[derive(Clone, Copy)]
struct Entry {
    /// Number of the account in [`Touches::accounts`].
    account: u32,
    laid: Laid,
}

struct Touches {
    /// In order of appearance.
    accounts: Vec<u128>,
    numbers: IdIndex,
    /// By sequence.
    entries: Vec<Entry>,
    first_sequence: u64,
}

pub(super) fn write(run: &mut Run<'_>, mut leftovers: Leftovers<'_>) -> Result<(), Error> {
    let transfers = run.sealed.window.transfer_count();
    let mut touches = Touches {
        accounts: vec![],
        numbers: IdIndex::with_capacity(run.sealed.window.row_count(), run.shared.hash.seed()),
        entries: Vec::with_capacity(transfers * 2),
        first_sequence: run.sealed.began.clock.sequence,
    };
    for (number, chunk) in run.view.chunks().enumerate() {
        run.pace.check()?;
        touches.add(chunk, number as u32)?;
    }
    let mut sorted: Vec<(u128, u32)> = touches
        .accounts
        .iter()
        .enumerate()
        .map(|(number, &id)| (id, number as u32))
        .collect();
    sorted.sort_unstable_by_key(|&(id, _)| id);
    let (laid, ends) = touches.by_account(&sorted);

    let options = run.shared.resources.family(family::HISTORY);
    let mut file = RunFile::new(&options, usize::MAX, run.path(family::HISTORY));
    let mut value = vec![];
    let mut begin = 0;
    for ((id, _), end) in sorted.into_iter().zip(ends) {
        let own = &laid[std::mem::replace(&mut begin, end) as usize..end as usize];
        let mut left = leftovers.of(id)?.into_iter().peekable();
        for row in own.chunks(ROW_ITEMS) {
            let first = touches.touch(row[0]).sequence;
            while let Some(old) = left.next_if(|old| *old <= first) {
                if old < first {
                    file.delete(&key(id, old), &mut run.pace)?;
                }
            }
            let chunk = run.view.window().chunk(row[0].chunk as usize);
            let log_index = chunk.map_or(0, |chunk| chunk.log_index);
            let postings = row.iter().map(|&laid| touches.touch(laid));
            match run.is_compact && row.iter().all(|laid| laid.offset == 0) {
                true => write_compact(postings, &mut value),
                false => write_value(log_index, postings, &mut value),
            }
            file.put(&key(id, first), &value, &mut run.pace)?;
        }
        for old in left {
            file.delete(&key(id, old), &mut run.pace)?;
        }
    }
    let files = file.finish()?;
    step("storage.run.history.written")?;
    if run.sealed.window.was_listed() {
        warm(&files, &mut run.pace)?;
    }
    ingest(&run.database, family::HISTORY, &files)
}

impl Touches {
    fn add(&mut self, chunk: &Chunk, number: u32) -> Result<(), Error> {
        let begin = self.entries.len();
        self.numbers.warm(
            chunk
                .packed_rows()
                .flat_map(|(.., row)| <[u128; 2]>::from(packed_accounts(row))),
        );
        for (sequence, offset, row) in chunk.packed_rows() {
            let (debit, credit) = packed_accounts(row);
            self.touch_both(number, sequence, debit, credit, 0, offset)?;
        }
        let transfers = self.entries.len();
        for (sequence, value) in chunk
            .events()
            .filter(|(_, value)| !events::is_record(value))
        {
            let event = events::read_value(sequence, value);
            let event = event
                .ok_or_else(|| Error::Broken(format!("event {sequence} cannot be read back")))?;
            if let EventBody::TransferExpired { transfer, .. } = event.body {
                let (debit, credit) = (transfer.debit_account_id.0, transfer.credit_account_id.0);
                self.touch_both(number, sequence, debit, credit, EXPIRY, 0)?;
            }
        }
        if begin != transfers && transfers != self.entries.len() {
            self.entries[begin..].sort_by_key(|entry| entry.laid.sequence);
        }
        Ok(())
    }

    fn touch_both(
        &mut self,
        chunk: u32,
        sequence: u64,
        debit: u128,
        credit: u128,
        kind: u8,
        offset: u8,
    ) -> Result<(), Error> {
        let sequence = sequence
            .checked_sub(self.first_sequence)
            .and_then(|sequence| u32::try_from(sequence).ok());
        let sequence =
            sequence.ok_or_else(|| Error::Broken("a run spans too many changes".into()))?;
        for (side, account) in [(0, debit), (1, credit)] {
            let account = self.number(account);
            self.entries.push(Entry {
                account,
                laid: Laid {
                    chunk,
                    sequence,
                    side: side + kind,
                    offset,
                },
            });
        }
        Ok(())
    }

    #[inline]
    fn number(&mut self, account: u128) -> u32 {
        let holds = |number| self.accounts[number as usize] == account;
        if let Some(number) = self.numbers.get(account, holds) {
            return number;
        }
        let number = self.accounts.len() as u32;
        self.accounts.push(account);
        self.numbers.add(account, number);
        number
    }

    fn touch(&self, laid: Laid) -> Posting {
        Posting {
            sequence: self.first_sequence + u64::from(laid.sequence),
            side: laid.side,
            offset: laid.offset,
        }
    }

    /// The touches, grouped by account in the order of `sorted` and by sequence within it, and the end of each group.
    fn by_account(&mut self, sorted: &[(u128, u32)]) -> (Vec<Laid>, Vec<u32>) {
        let entries = std::mem::take(&mut self.entries);
        let mut next = vec![0_u32; self.accounts.len()];
        for entry in &entries {
            next[entry.account as usize] += 1;
        }
        let (mut ends, mut end) = (Vec::with_capacity(sorted.len()), 0);
        for &(_, number) in sorted {
            end += std::mem::replace(&mut next[number as usize], end);
            ends.push(end);
        }
        let mut laid = vec![Laid::default(); entries.len()];
        for entry in &entries {
            let place = &mut next[entry.account as usize];
            laid[*place as usize] = entry.laid;
            *place += 1;
        }
        (laid, ends)
    }
}
