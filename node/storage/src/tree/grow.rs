//! The thread that hashes what is applied.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread::JoinHandle;
use std::time::Duration;

use farthing_proofs::{Frontier, Leaves, change};

use super::{Complete, keep};
use crate::error::Error;
use crate::rows::merkle;
use crate::shared::{Published, Shared};
use crate::window::chunk::Chunk;

/// Between two looks at what is applied: what comes meanwhile is hashed together, and the thread is woken no oftener,
/// unless a run waits for it.
const PAUSE: Duration = Duration::from_millis(10);
/// Longest sleep when nothing comes, to see that storage stops.
const SLEEP_MAX: Duration = Duration::from_millis(200);

/// Starts the thread. It ends when storage stops, or with the first error, which everybody then gets to see.
pub(crate) fn start(shared: Arc<Shared>) -> Result<JoinHandle<()>, Error> {
    let dir = shared.config.dir.clone();
    let handle = std::thread::Builder::new()
        .name("event-tree".into())
        .spawn(move || {
            let _ = shared.tree.thread.set(std::thread::current());
            let mut growing = Growing::default();
            while !shared.is_stopping() {
                if let Err(error) = growing.catch_up(&shared) {
                    tracing::error!(%error, "cannot extend the Merkle tree; the node must stop");
                    shared.fail(&error);
                    return;
                }
                std::thread::park_timeout(PAUSE);
                sleep(&shared, &growing);
            }
        })
        .map_err(|error| Error::io("start a thread for", &dir, error))?;
    Ok(handle)
}

/// Until something is published.
fn sleep(shared: &Shared, growing: &Growing) {
    let tree = &shared.tree;
    tree.asleep.store(true, Ordering::Release);
    // Whatever is published from here on wakes; what was published before is seen now.
    if growing.is_at_the_end(&shared.published()) {
        std::thread::park_timeout(SLEEP_MAX);
    }
    tree.asleep.store(false, Ordering::Release);
}

/// How far the thread is.
#[derive(Default)]
struct Growing {
    generation: Option<u32>,
    frontier: Frontier,
    /// The window that is hashed, and how many of its chunks are.
    window: u64,
    chunks: usize,
    complete: Vec<Complete>,
    leaves: Leaves,
}

impl Growing {
    fn is_at_the_end(&self, published: &Published) -> bool {
        let last = published.windows.last();
        self.generation == Some(published.generation)
            && last.is_none_or(|(window, chunks)| {
                (window.number, *chunks) <= (self.window, self.chunks)
            })
    }

    fn catch_up(&mut self, shared: &Shared) -> Result<(), Error> {
        let published = shared.published();
        if self.generation != Some(published.generation) {
            self.begin(shared, Arc::clone(&published))?;
        }
        for (window, chunk_count) in &published.windows {
            if window.number < self.window {
                continue;
            }
            if window.number > self.window {
                (self.window, self.chunks) = (window.number, 0);
            }
            while self.chunks < *chunk_count {
                if let Some(chunk) = window.chunk(self.chunks) {
                    self.hash(chunk)?;
                }
                self.chunks += 1;
                // Publishing costs as much as hashing a small entry.
                if self.chunks == *chunk_count || !self.complete.is_empty() {
                    let tree = &shared.tree;
                    tree.publish(published.generation, &self.frontier, &mut self.complete);
                }
            }
        }
        Ok(())
    }

    /// Computes the right edge of what is committed.
    fn begin(&mut self, shared: &Shared, published: Arc<Published>) -> Result<(), Error> {
        self.generation = Some(published.generation);
        self.complete.clear();
        self.frontier = keep::frontier(Arc::clone(&published))?;
        (self.window, self.chunks) = (0, 0);
        shared
            .tree
            .publish(published.generation, &self.frontier, &mut self.complete);
        Ok(())
    }

    fn hash(&mut self, chunk: &Chunk) -> Result<(), Error> {
        let mut wrong = None;
        chunk.each_body(0, &mut |sequence, kind, body| {
            let next = self.frontier.size() + self.leaves.count() + 1;
            // What a run committed between two looks is in the edge already.
            if sequence <= self.frontier.size() {
                return true;
            }
            if sequence != next {
                wrong = Some((sequence, next));
                return false;
            }
            self.leaves
                .push(|out| change::write(sequence, kind, body, out));
            if self.leaves.is_full() {
                self.extend(chunk.log_index);
            }
            true
        })?;
        self.extend(chunk.log_index);
        match wrong {
            Some((sequence, next)) => Err(Error::Broken(format!(
                "got change {sequence}, expected {next}"
            ))),
            None => Ok(()),
        }
    }

    /// Takes in the leaves that wait, which are of one entry.
    fn extend(&mut self, log_index: u64) {
        let keep = |level, index, hash: &_| {
            if merkle::is_kept(level) {
                self.complete.push(Complete {
                    level,
                    index,
                    hash: *hash,
                    log_index,
                });
            }
        };
        self.frontier.extend(&mut self.leaves, keep);
    }
}
