//! The rows of the tree against the changes that they were hashed from.

use farthing_proofs::{Change, Frontier, Hash, Leaves, change};

use crate::error::Error;
use crate::reader::Reader;
use crate::rows::{family, merkle};

/// A tree that grows again beside what is stored.
pub(super) struct Regrown<'a> {
    reader: &'a Reader,
    frontier: Frontier,
    leaves: Leaves,
    /// The next leaves, which share their stored subtree with pruned ones and cannot be checked.
    skipped: u64,
    /// Level and index of the first subtree whose row is not what it should be.
    wrong: Option<(u32, u64)>,
}

impl<'a> Regrown<'a> {
    /// Continues after the change `sequence`, from the stored subtrees before it.
    pub(super) fn after(reader: &'a Reader, sequence: u64) -> Result<Self, Error> {
        let lowest = merkle::LEVELS_APART;
        let size = sequence.min(reader.committed_sequence()) >> lowest << lowest;
        let size = size.max(reader.pruned_sequence().next_multiple_of(1 << lowest));
        let levels = (0..u64::BITS).rev().filter(|level| size >> level & 1 == 1);
        let peaks = levels.map(|level| subtree(reader, level, (size >> level) - 1));
        let frontier = Frontier::from_peaks(size, peaks.collect::<Result<_, _>>()?);
        let mut tree = Self {
            reader,
            frontier: frontier.ok_or_else(|| Error::Broken(format!("no tree of {size} leaves")))?,
            leaves: Leaves::default(),
            skipped: size.saturating_sub(sequence),
            wrong: None,
        };
        let mut added = Ok(());
        reader.each_body(size + 1, &mut |at, kind, body| {
            if at <= sequence {
                added = tree.add_stored(at, kind, body);
            }
            at < sequence && added.is_ok()
        })?;
        added.map(|()| tree)
    }

    /// Takes the next change.
    pub(super) fn add(&mut self, change: &Change) -> Result<(), Error> {
        self.add_leaf(|out| change.write_to(out))
    }

    /// The same of one that was not read.
    pub(super) fn add_stored(&mut self, sequence: u64, kind: u8, body: &[u8]) -> Result<(), Error> {
        self.add_leaf(|out| change::write(sequence, kind, body, out))
    }

    fn add_leaf(&mut self, write: impl FnOnce(&mut Vec<u8>)) -> Result<(), Error> {
        if self.skipped > 0 {
            self.skipped -= 1;
            return Ok(());
        }
        self.leaves.push(write);
        match self.leaves.is_full() {
            true => self.compare(),
            false => Ok(()),
        }
    }

    /// Hashes the leaves that wait, and looks at the rows of what they complete.
    fn compare(&mut self) -> Result<(), Error> {
        let on_disk = self.reader.committed_sequence();
        let mut complete = vec![];
        self.frontier
            .extend(&mut self.leaves, |level, index, hash| {
                if merkle::is_kept(level) && (index + 1) << level <= on_disk {
                    complete.push((level, index, *hash));
                }
            });
        for (level, index, hash) in complete {
            if stored(self.reader, level, index)? != Some(hash) {
                self.wrong.get_or_insert((level, index));
            }
        }
        Ok(())
    }

    /// What is wrong, in words, with the changes so far.
    pub(super) fn finding(&mut self) -> Result<Option<String>, Error> {
        self.compare()?;
        Ok(self.wrong.take().map(|(level, index)| {
            let (first, last) = ((index << level) + 1, (index + 1) << level);
            format!("Merkle tree hash mismatch for changes {first} to {last}")
        }))
    }
}

fn stored(reader: &Reader, level: u32, index: u64) -> Result<Option<Hash>, Error> {
    let rows = reader.multi_get(family::MERKLE, &[merkle::key(level, index)])?;
    let row = rows.first().and_then(|row| row.as_ref());
    Ok(row.and_then(|row| merkle::read_value(row)))
}

/// The root of a subtree at or above the lowest stored level.
fn subtree(reader: &Reader, level: u32, index: u64) -> Result<Hash, Error> {
    let above = level % merkle::LEVELS_APART;
    let mut tree = Frontier::new();
    for child in index << above..(index + 1) << above {
        let missing = || Error::damaged("state", "a row of the Merkle tree is missing");
        let hash = stored(reader, level - above, child)?.ok_or_else(missing)?;
        tree.push(hash, |_, _, _| ());
    }
    Ok(tree.root())
}
