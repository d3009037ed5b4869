//! Refuses clients that have seen another history under this cluster id. See [`farthing_proto::history`].
//!
//! It runs before authorisation, because an empty ledger has no roles and would report a missing permission instead.

mod stored;

use std::convert::Infallible;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context as TaskContext, Poll};
use std::time::{Duration, Instant};

use farthing_proto::convert::consistency::Consistency;
use farthing_proto::error::{Reason, Refused};
use farthing_proto::history::{LAST_SEEN, METADATA, POSITIONS_MAX, Position};
use futures::future::{BoxFuture, Either};
use http::{HeaderMap, HeaderValue, Request, Response};
use quick_cache::sync::Cache;
use tonic::body::Body;
use tower::{Layer, Service};

use self::stored::contains;
use super::context::{Context, storage_failed};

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

    async fn admit(&self, headers: &HeaderMap) -> Result<Check, Refused> {
        for (count, value) in headers.get_all(METADATA).iter().enumerate() {
            let Some(position) = parse(value).filter(|_| count < POSITIONS_MAX) else {
                let message = format!(
                    "{METADATA} takes at most {POSITIONS_MAX} values of the form CLUSTER/SEQUENCE/TIMESTAMP"
                );
                return Err(Refused::new(Reason::InvalidField, message));
            };
            self.confirm(position).await?;
        }
        let progress = Progress {
            unconfirmed: self.check_last_seen(headers).await?,
            at_leader: Position::default(),
        };
        Ok(Check {
            guard: self.clone(),
            progress: Arc::new(Mutex::new(progress)),
        })
    }

    /// Returns the client's position if this node cannot tell yet. A stale read must not wait for the leader.
    async fn check_last_seen(&self, headers: &HeaderMap) -> Result<Option<Position>, Refused> {
        let Some(value) = headers.get(LAST_SEEN) else {
            return Ok(None);
        };
        let position = parse(value).ok_or_else(|| {
            let message = format!("{LAST_SEEN} must have the form CLUSTER/SEQUENCE/TIMESTAMP");
            Refused::new(Reason::InvalidField, message)
        })?;
        let is_confirmed = if self.context.consensus().is_leader() {
            match self.confirm(position).await {
                Err(refused) if refused.reason == Some(Reason::HistoryMismatch) => {
                    return Err(refused);
                }
                result => result.is_ok(),
            }
        } else {
            matches!(self.has(position, Consistency::Stale).await, Ok(true))
        };
        Ok((!is_confirmed).then_some(position))
    }

    async fn confirm(&self, position: Position) -> Result<(), Refused> {
        // This node may only be behind, so a refusal needs a current read view.
        for consistency in [Consistency::Stale, Consistency::Linearizable] {
            if self.has(position, consistency).await? {
                return Ok(());
            }
        }
        let message = format!(
            "the cluster has another history under the same id: change {} is missing or differs. Its nodes may have started on empty or rolled-back disks",
            position.sequence
        );
        Err(Refused::new(Reason::HistoryMismatch, message))
    }

    async fn has(&self, position: Position, consistency: Consistency) -> Result<bool, Refused> {
        if position.cluster_id != self.context.identity().cluster_id
            || position.sequence == 0
            || self.confirmed.get(&position).is_some()
        {
            return Ok(true);
        }
        let reader = self
            .context
            .reader(consistency, Instant::now() + CATCH_UP_MAX)
            .await
            .map_err(|refused| {
                Refused::new(
                    Reason::NoLeader,
                    format!("this node cannot confirm the client's history: {refused}"),
                )
            })?;
        let is_found = tokio::task::block_in_place(|| contains(&reader, position))
            .map_err(|error| storage_failed(self.context.storage(), &error))?;
        if is_found {
            self.confirmed.insert(position, ());
        }
        Ok(is_found)
    }
}

fn parse(value: &HeaderValue) -> Option<Position> {
    Position::parse(value.to_str().ok()?)
}

/// Request extension: how far the history of one call or stream has been checked.
#[derive(Clone)]
pub(super) struct Check {
    guard: Guard,
    progress: Arc<Mutex<Progress>>,
}

#[derive(Clone, Copy)]
struct Progress {
    /// The client's position, until this node or the leader has confirmed it.
    unconfirmed: Option<Position>,
    /// The leader's position after a forwarded write, which this node may not have applied yet.
    at_leader: Position,
}

impl Check {
    pub(super) fn of<T>(request: &tonic::Request<T>) -> Result<Self, Refused> {
        let check = request.extensions().get::<Self>().cloned();
        check.ok_or_else(|| Refused::new(Reason::Internal, "the client's history was not checked"))
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The position that the leader must confirm before it serves a forwarded write.
    pub(super) fn unconfirmed(&self) -> Option<Position> {
        self.progress().unconfirmed
    }

    /// Must pass before this node serves a write itself.
    pub(super) async fn before_write(&self) -> Result<(), Refused> {
        if let Some(position) = self.unconfirmed() {
            self.guard.confirm(position).await?;
            self.progress().unconfirmed = None;
        }
        Ok(())
    }

    /// Takes the headers of the leader's response to a forwarded write. They have a position only if it confirmed the client's.
    pub(super) fn note_forwarded(&self, headers: &HeaderMap) {
        if let Some(position) = headers.get(METADATA).and_then(parse) {
            let mut progress = self.progress();
            progress.unconfirmed = None;
            progress.at_leader = later(progress.at_leader, position);
        }
    }

    /// The position for a response. There is none while the client's is unconfirmed, because it could replace that with one of
    /// another history. There is none either if the state is suspect, because the other nodes might refuse it.
    pub(super) fn position(&self) -> Option<String> {
        let (context, progress) = (&self.guard.context, *self.progress());
        if progress.unconfirmed.is_some() || !context.consensus().verdict().serves() {
            return None;
        }
        let clock = context.storage().applied().clock;
        let applied = Position::new(
            context.identity().cluster_id,
            clock.sequence,
            clock.timestamp,
        );
        let position = later(progress.at_leader, applied);
        // Many responses share a position, and a lookup takes no exclusive lock.
        if self.guard.confirmed.get(&position).is_none() {
            self.guard.confirmed.insert(position, ());
        }
        Some(position.to_string())
    }
}

fn later(one: Position, other: Position) -> Position {
    std::cmp::max_by_key(one, other, |position| {
        (position.sequence, position.timestamp)
    })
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
        if request.uri().path() == STATUS {
            return Either::Left(self.inner.call(request));
        }
        // The call must go to the service that reported itself ready.
        let Self { mut inner, guard } = std::mem::replace(self, self.clone());
        Either::Right(Box::pin(async move {
            let (mut head, body) = request.into_parts();
            let check = match guard.admit(&head.headers).await {
                Ok(check) => check,
                Err(refused) => return Ok(refused.into_status().into_http()),
            };
            head.extensions.insert(check.clone());
            let mut response = inner.call(Request::from_parts(head, body)).await?;
            if let Some(position) = check.position().and_then(|text| text.try_into().ok()) {
                response.headers_mut().insert(METADATA, position);
            }
            Ok(response)
        }))
    }
}
