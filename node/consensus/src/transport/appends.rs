//! Appends on their way in: what the leader says with them, and what this node adds to Raft's own answers.

use std::sync::{Arc, Mutex, PoisonError};

use farthing_proto::peer::v1 as wire;
use futures::Stream;
use openraft::raft::{AppendEntriesRequest, AppendResult};
use tonic::{Status, Streaming};

use super::convert;
use super::identity::speaks_for_itself;
use crate::Suspicion;
use crate::adapter::clocks::{Clock, Clocks};
use crate::adapter::types::TypeConfig;
use crate::vitals::{self, Level};

/// What the leader said with an append: its term, and up to where it has committed.
pub(crate) type FromLeader = (u64, Option<u64>);

/// The same of the newest append of a stream. It may be newer than the one that is answered, which only asks more of a
/// node that wants to be whole.
pub(crate) type Heard = Arc<Mutex<FromLeader>>;

pub(crate) fn lock(heard: &Heard) -> std::sync::MutexGuard<'_, FromLeader> {
    heard.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(crate) fn leader_of(request: &AppendEntriesRequest<TypeConfig>) -> FromLeader {
    let committed = request.leader_commit.as_ref().map(|id| id.index);
    (request.vote.leader_id.term, committed)
}

/// What a node adds to Raft's own answers to appends.
pub(crate) struct Voice {
    pub clock: Arc<dyn Clock>,
    pub clocks: Arc<Clocks>,
    pub suspicion: Suspicion,
    pub incarnation: u64,
}

impl Voice {
    pub(crate) fn reply(
        &self,
        result: &AppendResult<TypeConfig>,
        (term, committed): FromLeader,
    ) -> wire::AppendReply {
        if let Ok(Some(matched)) = result {
            let matched = (matched.leader_id.term, matched.index);
            self.suspicion.matched(term, committed, matched);
        }
        let clock = self.clocks.own(&*self.clock);
        wire::AppendReply {
            clock_confirmed: clock.is_confirmed,
            system_clock_ns: clock.system_ns,
            incarnation: self.incarnation,
            suspect: self.suspicion.is_active(),
            ..convert::append_result_to_wire(result, clock.time_ns)
        }
    }
}

/// Entries are not taken when the log may not find room for them: a log that fails to write ends its node, and one that
/// is behind is filled up when there is room again.
pub(crate) fn check_room(vitals: &vitals::Handle) -> Result<(), Status> {
    if vitals.level() == Level::Full {
        return Err(Status::unavailable("no disk space for entries"));
    }
    Ok(())
}

/// The appends of one stream, on their way to Raft.
pub(crate) struct Requests {
    pub from: u64,
    pub messages: Streaming<wire::AppendRequest>,
    pub vitals: vitals::Handle,
    pub(crate) heard: Heard,
}

impl Requests {
    /// The appends up to the first error: a broken stream is started again by the leader, so what was read before the
    /// error is still good.
    pub(crate) fn accepted(
        self,
    ) -> impl Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + 'static {
        futures::stream::unfold(self, |mut requests| async move {
            let request = requests.next().await?;
            Some((request, requests))
        })
    }

    async fn next(&mut self) -> Option<AppendEntriesRequest<TypeConfig>> {
        let message = match self.messages.message().await {
            Ok(message) => message?,
            Err(status) => {
                tracing::debug!(%status, "append stream ended");
                return None;
            }
        };
        if !message.entries.is_empty() && check_room(&self.vitals).is_err() {
            return None;
        }
        let request = match convert::append_from_wire(message) {
            Ok(request) => request,
            Err(error) => {
                tracing::error!(%error, "a peer sent a malformed append");
                return None;
            }
        };
        if let Err(status) = speaks_for_itself(self.from, &request.vote) {
            tracing::error!(%status, "append stream refused");
            return None;
        }
        *lock(&self.heard) = leader_of(&request);
        Some(request)
    }
}
