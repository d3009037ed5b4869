//! Refuses clients that have seen another history under this cluster id. See [`farthing_proto::history`].
//!
//! It runs before authorisation, because an empty ledger has no roles and would report a missing permission instead.

use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context as TaskContext, Poll};
use std::time::{Duration, Instant};

use farthing_ledger::billing::LEGS_MAX;
use farthing_ledger::{AccountFlags, EventBody, TransferFlags};
use farthing_proofs::Change;
use farthing_proto::convert::consistency::Consistency;
use farthing_proto::error::{Reason, Refused};
use farthing_proto::history::{METADATA, POSITIONS_MAX, Position};
use futures::future::{BoxFuture, Either};
use http::{HeaderMap, HeaderValue, Request, Response};
use quick_cache::sync::Cache;
use tonic::body::Body;
use tower::{Layer, Service};

use super::context::{Context, storage_failed};
use crate::events::{self, Asked};
use crate::storage::{self, Reader};

/// Clients find the leader with this call, so it must work on a node that is behind.
const STATUS: &str = "/farthing.v1.Admin/Status";
const CATCH_UP_MAX: Duration = Duration::from_secs(2);
const CACHED_MAX: usize = 1_024;

#[derive(Clone)]
pub(super) struct Guard {
    context: Context,
    /// Positions in this history. Most requests carry one that this node has just sent.
    confirmed: Arc<Cache<Position, ()>>,
}

impl Guard {
    pub(super) fn new(context: Context) -> Self {
        Self {
            context,
            confirmed: Arc::new(Cache::new(CACHED_MAX)),
        }
    }

    async fn check(&self, headers: &HeaderMap) -> Result<(), Refused> {
        for (count, value) in headers.get_all(METADATA).iter().enumerate() {
            let position = value.to_str().ok().and_then(Position::parse);
            let Some(position) = position.filter(|_| count < POSITIONS_MAX) else {
                let message = format!(
                    "{METADATA} takes at most {POSITIONS_MAX} values of the form CLUSTER/SEQUENCE/TIMESTAMP"
                );
                return Err(Refused::new(Reason::InvalidField, message));
            };
            if position.cluster_id == self.context.identity().cluster_id
                && position.sequence != 0
                && self.confirmed.get(&position).is_none()
            {
                self.confirm(position).await?;
                self.confirmed.insert(position, ());
            }
        }
        Ok(())
    }

    async fn confirm(&self, position: Position) -> Result<(), Refused> {
        let deadline = Instant::now() + CATCH_UP_MAX;
        // This node may only be behind, so a refusal needs a current read view.
        for consistency in [Consistency::Stale, Consistency::Linearizable] {
            let reader = self
                .context
                .reader(consistency, deadline)
                .await
                .map_err(|refused| {
                    Refused::new(
                        Reason::NoLeader,
                        format!("this node cannot confirm the client's history: {refused}"),
                    )
                })?;
            let found = tokio::task::block_in_place(|| contains(&reader, position));
            if found.map_err(|error| storage_failed(self.context.storage(), &error))? {
                return Ok(());
            }
        }
        let message = format!(
            "the cluster has another history under the same id: change {} is missing or differs. Its nodes may have started on empty or rolled-back disks",
            position.sequence
        );
        Err(Refused::new(Reason::HistoryMismatch, message))
    }

    /// `None` if the state is suspect, because the other nodes might refuse its position.
    fn current(&self) -> Option<HeaderValue> {
        if !self.context.consensus().verdict().serves() {
            return None;
        }
        let clock = self.context.storage().applied().clock;
        let position = Position::new(
            self.context.identity().cluster_id,
            clock.sequence,
            clock.timestamp,
        );
        self.confirmed.insert(position, ());
        position.to_string().try_into().ok()
    }
}

fn contains(reader: &Reader, position: Position) -> Result<bool, storage::Error> {
    let Position {
        sequence,
        timestamp,
        ..
    } = position;
    let clock = reader.applied().clock;
    if sequence > clock.sequence || timestamp > clock.timestamp {
        return Ok(false);
    }
    let oldest = reader.pruned_sequence() + 1;
    if oldest > 1 && sequence < oldest {
        // Only the order of the times is left to check.
        let next = changes(reader, oldest, oldest + 1)?;
        return Ok(next
            .iter()
            .any(|change| change.timestamp() >= timestamp || is_backdated(change)));
    }
    // A decoded event has the sequence of its last change and the time of its first.
    let before = changes(
        reader,
        sequence.saturating_sub(LEGS_MAX as u64 + 1).max(oldest),
        sequence,
    )?;
    if before.iter().any(|change| change.timestamp() == timestamp) {
        return Ok(true);
    }
    // Otherwise it is a reading of the clock, and must fall between this change and the next. Imports are backdated, so the
    // first change counts too, and so does the transfer that follows an import's details.
    let first = changes(reader, oldest, oldest)?;
    let after = changes(reader, sequence + 1, sequence + 2)?;
    Ok(first
        .iter()
        .chain(&before)
        .all(|change| change.timestamp() < timestamp)
        && (after
            .first()
            .is_none_or(|change| change.timestamp() >= timestamp)
            || after.iter().any(is_backdated)))
}

fn changes(reader: &Reader, from: u64, until: u64) -> Result<Vec<Change>, storage::Error> {
    let until = until.min(reader.applied().clock.sequence);
    let mut asked = Asked {
        from,
        until: Some(until),
        filter: Default::default(),
        packed: false,
    };
    let mut changes = Vec::new();
    loop {
        let part = events::read(reader, &asked)?;
        if part.changes.is_empty() {
            return Ok(changes);
        }
        asked.from = part.last + 1;
        changes.extend(part.changes);
    }
}

fn is_backdated(change: &Change) -> bool {
    match change {
        Change::Transfer(row) => row.transfer.flags.contains(TransferFlags::IMPORTED),
        Change::Event(event) => {
            matches!(event.body, EventBody::AccountCreated(account) if account.flags.contains(AccountFlags::IMPORTED))
        }
    }
}

impl<S> Layer<S> for Guard {
    type Service = Guarded<S>;

    fn layer(&self, inner: S) -> Guarded<S> {
        Guarded {
            inner,
            guard: self.clone(),
        }
    }
}

#[derive(Clone)]
pub(super) struct Guarded<S> {
    inner: S,
    guard: Guard,
}

impl<S> Service<Request<Body>> for Guarded<S>
where
    S: Service<Request<Body>, Response = Response<Body>, Error = Infallible>
        + Clone
        + Send
        + 'static,
    S::Future: Send + 'static,
{
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = Either<S::Future, BoxFuture<'static, Result<Response<Body>, Infallible>>>;

    fn poll_ready(&mut self, context: &mut TaskContext<'_>) -> Poll<Result<(), Infallible>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        if !request.headers().contains_key(METADATA) || request.uri().path() == STATUS {
            return Either::Left(self.inner.call(request));
        }
        // The call must go to the service that reported itself ready.
        let Self { mut inner, guard } = std::mem::replace(self, self.clone());
        Either::Right(Box::pin(async move {
            let (head, body) = request.into_parts();
            if let Err(refused) = guard.check(&head.headers).await {
                return Ok(refused.into_status().into_http());
            }
            let mut response = inner.call(Request::from_parts(head, body)).await?;
            if let Some(position) = guard.current() {
                response.headers_mut().insert(METADATA, position);
            }
            Ok(response)
        }))
    }
}
