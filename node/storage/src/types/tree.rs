//! The in-memory part of the Merkle tree.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Condvar, Mutex, OnceLock, PoisonError};
use std::thread::Thread;
use std::time::Duration;

use farthing_proofs::{Frontier, Hash};

use crate::error::Error;
use crate::mutex::lock;

/// A subtree that is complete, of a level that is kept.
#[derive(Clone, Copy)]
pub struct Complete {
    pub level: u32,
    pub index: u64,
    pub hash: Hash,
    /// The entry that completed it.
    pub log_index: u64,
}

impl Complete {
    /// The last sequence in it.
    fn last(&self) -> u64 {
        (self.index + 1) << self.level
    }
}

/// How far the tree has grown.
#[derive(Default)]
struct Grown {
    /// Of which generation of the state; `None` before the first look at it.
    generation: Option<u32>,
    frontier: Frontier,
    /// Complete and not yet on disk, in the order of the entries that made them so.
    waiting: Vec<Complete>,
}

/// What the thread, the run writer and proofs share.
#[derive(Default)]
pub struct Tree {
    grown: Mutex<Grown>,
    /// Told of every growth.
    grew: Condvar,
    /// The thread has nothing to do and wants to be woken.
    pub(crate) asleep: AtomicBool,
    pub thread: OnceLock<Thread>,
}

impl Tree {
    /// Something was published.
    #[inline]
    pub(crate) fn wake(&self) {
        if self.asleep.load(Ordering::Acquire) && self.asleep.swap(false, Ordering::AcqRel) {
            self.hurry();
        }
    }

    /// Ends the thread's pause as well as its sleep.
    fn hurry(&self) {
        if let Some(thread) = self.thread.get() {
            thread.unpark();
        }
    }

    /// The right edge of the tree as it is now, with the generation of the state it belongs to.
    pub fn edge(&self) -> (Option<u32>, Frontier) {
        let grown = lock(&self.grown);
        (grown.generation, grown.frontier.clone())
    }

    /// The root of a subtree that is not on disk yet.
    pub fn waiting(&self, level: u32, index: u64) -> Option<Hash> {
        let grown = lock(&self.grown);
        let found = grown
            .waiting
            .iter()
            .find(|complete| complete.level == level && complete.index == index);
        found.map(|complete| complete.hash)
    }

    /// What is complete up to a sequence and not yet on disk, by key; waits for the thread as long as `go_on` allows.
    pub fn complete(
        &self,
        generation: u32,
        sequence: u64,
        mut go_on: impl FnMut() -> Result<(), Error>,
    ) -> Result<Vec<Complete>, Error> {
        let mut grown = lock(&self.grown);
        while grown.generation != Some(generation) || grown.frontier.size() < sequence {
            go_on()?;
            self.hurry();
            let look_again = Duration::from_millis(50);
            grown = self
                .grew
                .wait_timeout(grown, look_again)
                .unwrap_or_else(PoisonError::into_inner)
                .0;
        }
        let waiting = grown.waiting.iter();
        let mut complete: Vec<Complete> = waiting
            .take_while(|complete| complete.last() <= sequence)
            .copied()
            .collect();
        complete.sort_unstable_by_key(|complete| (complete.level, complete.index));
        Ok(complete)
    }

    /// What is complete up to a sequence is on disk.
    pub(crate) fn forget(&self, sequence: u64) {
        let mut grown = lock(&self.grown);
        grown.waiting.retain(|complete| complete.last() > sequence);
    }

    pub(crate) fn publish(
        &self,
        generation: u32,
        frontier: &Frontier,
        complete: &mut Vec<Complete>,
    ) {
        let mut grown = lock(&self.grown);
        if grown.generation != Some(generation) {
            grown.generation = Some(generation);
            grown.waiting.clear();
        }
        grown.frontier.clone_from(frontier);
        grown.waiting.append(complete);
        drop(grown);
        self.grew.notify_all();
    }
}
