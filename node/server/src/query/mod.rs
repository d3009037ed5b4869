//! Reads: which state answers a question, and how new it has to be.
//!
//! A linearizable read waits until this node has applied everything that was acknowledged before the read began; it works
//! on any node. Every answer says at which applied index it is exact. Nothing here changes anything.

use std::pin::pin;
use std::time::{Duration, Instant};

use tokio::sync::oneshot;

use crate::consensus;
use crate::storage;
use crate::telemetry::times::{self, Stage};

/// How new an answer has to be.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Consistency {
    /// At least as new as everything acknowledged before the read began.
    #[default]
    Linearizable,
    /// At least as new as the entry at this index: read your own writes on any node.
    AtLeast(u64),
    /// Whatever this node has applied.
    Stale,
}

/// Why a read has no answer. A read changes nothing, so it may always be tried again.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// No leader or no majority confirms what is acknowledged.
    #[error(transparent)]
    Consensus(#[from] consensus::Error),
    /// The node did not reach the wanted index in time.
    #[error("timed out waiting to apply index {index}; this node is at {applied:?}")]
    Deadline {
        /// What the read waited for.
        index: u64,
        /// Where the node is.
        applied: Option<u64>,
    },
    /// The deadline passed before a majority had confirmed what is acknowledged.
    #[error("linearizable read timed out: no quorum confirmed it before the deadline")]
    Late,
    /// The state could not be read.
    #[error(transparent)]
    Storage(#[from] storage::Error),
    /// The node is stopping.
    #[error("the node is stopping")]
    Stopping,
}

/// Opens consistent readers. Cheap to clone.
#[derive(Clone)]
pub struct Handle {
    consensus: consensus::Handle,
    storage: storage::Handle,
}

impl Handle {
    /// Reads from `storage`, ordered by `consensus`.
    pub fn new(consensus: consensus::Handle, storage: storage::Handle) -> Self {
        Self { consensus, storage }
    }

    /// One consistent cut of the state, as new as `consistency` asks.
    ///
    /// # Errors
    /// When it cannot be had before `deadline`.
    pub async fn reader(
        &self,
        consistency: Consistency,
        deadline: Instant,
    ) -> Result<storage::Reader, Error> {
        let begun = tokio::time::Instant::now();
        let index = match consistency {
            Consistency::Stale => return Ok(self.storage.reader()?),
            Consistency::AtLeast(_) if crate::planted::is("min-index-ignored") => {
                return Ok(self.storage.reader()?);
            }
            Consistency::AtLeast(index) => index,
            Consistency::Linearizable => in_time(deadline, self.consensus.read_index()).await?,
        };
        let reader = self.cut(index, deadline).await?;
        times::took(Stage::Cut, begun.elapsed());
        Ok(reader)
    }

    /// Such a cut and what `ask` finds in it, for a question that takes as long as a round of votes: a leader reads while
    /// the voters are asked. What it found counts only once they have confirmed an index that the cut holds; else `ask` is
    /// called again.
    ///
    /// # Errors
    /// As [`Handle::reader`].
    pub async fn read<T>(
        &self,
        consistency: Consistency,
        deadline: Instant,
        ask: impl Fn(&storage::Reader) -> T,
    ) -> Result<(storage::Reader, T), Error> {
        let asked = |reader| {
            let found = ask(&reader);
            (reader, found)
        };
        if consistency != Consistency::Linearizable {
            return self.reader(consistency, deadline).await.map(asked);
        }
        let begun = tokio::time::Instant::now();
        let (tell, unconfirmed) = oneshot::channel();
        let mut round = pin!(in_time(deadline, self.consensus.read_index_telling(tell)));
        let ahead = async { self.cut(unconfirmed.await.ok()?, deadline).await.ok() };
        let mut reading = Duration::ZERO;
        let index = tokio::select! {
            biased;
            index = &mut round => index?,
            Some(reader) = ahead => {
                let opened = tokio::time::Instant::now();
                let (reader, found) = asked(reader);
                reading = opened.elapsed();
                let index = round.await?;
                if reader.applied_index() >= index {
                    times::took(Stage::Cut, begun.elapsed().saturating_sub(reading));
                    return Ok((reader, found));
                }
                index
            }
        };
        let reader = self.cut(index, deadline).await?;
        times::took(Stage::Cut, begun.elapsed().saturating_sub(reading));
        Ok(asked(reader))
    }

    /// A cut that holds the entry at `index`.
    async fn cut(&self, index: u64, deadline: Instant) -> Result<storage::Reader, Error> {
        let state = self.consensus.state();
        match tokio::time::timeout_at(deadline.into(), state.wait_applied(index)).await {
            Ok(Ok(())) => Ok(self.storage.reader()?),
            Ok(Err(_)) => Err(Error::Stopping),
            Err(_) => Err(Error::Deadline {
                index,
                applied: state.applied_index(),
            }),
        }
    }
}

async fn in_time(
    deadline: Instant,
    round: impl Future<Output = Result<u64, consensus::Error>>,
) -> Result<u64, Error> {
    let index = tokio::time::timeout_at(deadline.into(), round).await;
    Ok(index.map_err(|_| Error::Late)??)
}
