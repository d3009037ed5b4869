//! The state for whoever asks, unless this node doubts it.

use std::time::Instant;

use farthing_proto::convert::consistency::Consistency;
use farthing_proto::error::{Reason, Refused};

use super::Context;
use crate::{query, storage};

impl Context {
    /// A consistent cut as new as asked.
    pub async fn reader(
        &self,
        consistency: Consistency,
        deadline: Instant,
    ) -> Result<storage::Reader, Refused> {
        let reader = self
            .query_for(consistency)
            .await?
            .reader(how_new(consistency), deadline);
        reader.await.map_err(|error| self.unread(error))
    }

    /// Such a cut, and what `ask` finds in it.
    pub async fn read<T>(
        &self,
        consistency: Consistency,
        deadline: Instant,
        ask: impl Fn(&storage::Reader) -> T,
    ) -> Result<(storage::Reader, T), Refused> {
        let read = self
            .query_for(consistency)
            .await?
            .read(how_new(consistency), deadline, ask);
        read.await.map_err(|error| self.unread(error))
    }

    /// A cut-off follower would wait in vain for the leader's index, and its clients would stay with it.
    async fn query_for(&self, consistency: Consistency) -> Result<&query::Handle, Refused> {
        let query = self.query()?;
        if consistency == Consistency::Linearizable
            && self.stale_alarm().is_some()
            && !self.consensus().is_leader()
            && !self.consensus().health().lacks_quorum
        {
            self.require_fresh().await?;
        }
        Ok(query)
    }

    /// The way to the state, while it may be trusted.
    fn query(&self) -> Result<&query::Handle, Refused> {
        if !self.consensus().verdict().serves() {
            let message = "this node's state is corrupt or differs from the majority's, so it serves no reads; try another node";
            return Err(Refused::new(Reason::NodeSuspect, message));
        }
        if self.consensus().is_rebuilding() {
            let message = "this node is rebuilding its corrupt state and serves no reads yet; try another node";
            return Err(Refused::new(Reason::NodeSuspect, message));
        }
        Ok(&self.inner.query)
    }
}

fn how_new(consistency: Consistency) -> query::Consistency {
    match consistency {
        Consistency::Linearizable => query::Consistency::Linearizable,
        Consistency::MinLogIndex(index) => query::Consistency::AtLeast(index),
        Consistency::Stale => query::Consistency::Stale,
    }
}
