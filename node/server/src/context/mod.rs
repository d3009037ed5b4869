//! What every service needs: the layers below, who this node is, deadlines, and refusals in the words of the wire.

mod archive_end;
mod deadlines;
mod reads;
mod refusals;

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use farthing_ledger::edge::Directive;
use farthing_ledger::{RequestBuilder, SectionKind};
use farthing_proofs::KEY_NAMESPACE;
use farthing_proto::access::NAMESPACE as ROLES;
use farthing_proto::audit::NAMESPACE as DECISIONS;
use farthing_proto::error::{Reason, Refused};
use farthing_proto::metadata;
use farthing_support::quota::Quota;
use farthing_tls::Acceptor;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tonic::Status;
use tonic::metadata::MetadataMap;

pub(super) use self::deadlines::{deadline, message_deadline, unary_deadline};
pub(super) use self::refusals::storage_failed;
use super::access::{Access, Known, ServiceAccounts, Trail, namespaces, written};
use super::billing::{Pacing, RefundedQuantities, with_earlier_ids};
use super::freshness::Freshness;
use super::growth::Growth;
use super::names::Names;
use super::own_records::CLUSTER;
use super::scales::Scales;
use crate::admission::{self, Admitted, Answer, Permit, Priority, REQUEST_OVERHEAD_BYTES, Room};
use crate::listener::Gauges;
use crate::storage::events;
use crate::telemetry::slow;
use crate::telemetry::times::{self, Stage};
use crate::telemetry::traces::{self, Answered};
use crate::{consensus, query, storage};

/// Subscribers at a time: each may hold a few parts of the stream in memory.
const SUBSCRIBERS_MAX: usize = 1_000;

/// Streams of gRPC reflection at a time.
const REFLECTIONS_MAX: usize = 64;

/// Backups at a time, bases and logs together: each base keeps a snapshot's files from being removed.
const BACKUPS_MAX: usize = 8;

/// Questions at a time: each may read for half a second on a thread of its own, and whoever pays needs the processors too.
const QUESTIONS_MAX: usize = 32;
/// Bytes of forwarded requests in flight.
const FORWARDED_BYTES_MAX: usize = 16 << 20;

/// Which node of which cluster answers.
#[derive(Debug, Clone)]
pub struct Identity {
    /// Cluster id.
    pub cluster_id: u128,
    /// Node id.
    pub node_id: u64,
    /// Address told to clients.
    pub client_address: String,
    /// Address told to peers.
    pub peer_address: String,
    /// Raft term of the last start, before this one's elections.
    pub term_at_start: u64,
}

/// What the node's listeners count, for status.
#[derive(Debug, Clone)]
pub struct Doors {
    /// The clients' listener.
    pub clients: Gauges,
    /// The peers' listener.
    pub peers: Gauges,
    /// Who lets in whom, at each listener that speaks TLS.
    pub acceptors: Vec<Acceptor>,
}

/// The layers below, and the log for what its status says.
pub struct Layers {
    /// Requests that change something.
    pub admission: admission::Handle,
    /// Questions.
    pub query: query::Handle,
    /// The order of everything.
    pub consensus: consensus::Handle,
    /// The state.
    pub storage: storage::Handle,
    /// The node's own log.
    pub log: crate::log::Log,
    /// The event stream.
    pub events: events::Handle,
}

struct Inner {
    identity: Identity,
    doors: Doors,
    admission: admission::Handle,
    query: query::Handle,
    consensus: consensus::Handle,
    storage: storage::Handle,
    log: crate::log::Log,
    scales: Scales,
    known: Known,
    names: Arc<Names>,
    /// Mixed into derived ids. It never changes once it is stored.
    secret: OnceLock<super::billing::Secret>,
    /// The cluster is known to have the feature level that writes need. It is never lowered.
    has_level: AtomicBool,
    freshness: Freshness,
    service_accounts: ServiceAccounts,
    trail: Trail,
    events: events::Handle,
    subscribers: Quota,
    reflections: Room,
    backups: Arc<Semaphore>,
    questions: Room,
    pacing: Pacing,
    refunded_quantities: RefundedQuantities,
    forwarding: Room,
    growth: arc_swap::ArcSwap<Growth>,
    stopping: watch::Sender<bool>,
    is_read_only: bool,
    started: Instant,
}

/// Shared by all services. Cheap to clone.
#[derive(Clone)]
pub struct Context {
    inner: Arc<Inner>,
}

impl Context {
    /// Over the layers below.
    pub fn new(identity: Identity, doors: Doors, layers: Layers) -> Self {
        let Layers {
            admission,
            query,
            consensus,
            storage,
            log,
            events,
        } = layers;
        let scales = Scales::default();
        let inner = Inner {
            names: Arc::new(Names::new(storage.clone())),
            secret: OnceLock::new(),
            has_level: AtomicBool::new(false),
            is_read_only: super::is_read_only(&storage),
            identity,
            doors,
            admission,
            query,
            consensus,
            storage,
            log,
            scales,
            known: Known::default(),
            freshness: Freshness::default(),
            service_accounts: ServiceAccounts::default(),
            trail: Trail::default(),
            events,
            subscribers: Quota::new(SUBSCRIBERS_MAX),
            reflections: Room::new(REFLECTIONS_MAX * REQUEST_OVERHEAD_BYTES),
            backups: Arc::new(Semaphore::new(BACKUPS_MAX)),
            questions: Room::new(QUESTIONS_MAX * REQUEST_OVERHEAD_BYTES),
            pacing: Pacing::new(farthing_support::machine::cpus()),
            refunded_quantities: RefundedQuantities::default(),
            forwarding: Room::new(FORWARDED_BYTES_MAX),
            growth: arc_swap::ArcSwap::default(),
            stopping: watch::Sender::new(false),
            started: Instant::now(),
        };
        Self {
            inner: Arc::new(inner),
        }
    }

    pub(super) fn identity(&self) -> &Identity {
        &self.inner.identity
    }

    pub(super) fn doors(&self) -> &Doors {
        &self.inner.doors
    }

    pub(super) fn consensus(&self) -> &consensus::Handle {
        &self.inner.consensus
    }

    pub(super) fn storage(&self) -> &storage::Handle {
        &self.inner.storage
    }

    pub(super) fn log(&self) -> &crate::log::Log {
        &self.inner.log
    }

    pub(super) fn admission(&self) -> &admission::Handle {
        &self.inner.admission
    }

    pub(super) fn events(&self) -> &events::Handle {
        &self.inner.events
    }

    /// Streams that would not end by themselves end.
    pub(super) fn stop(&self) {
        let _ = self.inner.stopping.send_replace(true);
    }

    /// Resolves when they shall.
    pub(super) async fn stopping(&self) {
        let mut stopping = self.inner.stopping.subscribe();
        let _ = stopping.wait_for(|stopping| *stopping).await;
    }

    /// A place for one more subscriber, as long as it is held.
    pub(super) fn subscriber(&self, who: &str) -> Result<Permit, Refused> {
        self.inner.subscribers.take(who, 1).ok_or_else(|| {
            let message = format!(
                "this node is at its limit of {SUBSCRIBERS_MAX} subscribers, or this client at its share of them; try another node"
            );
            Refused::new(Reason::Overloaded, message).with_retry_after(Duration::from_secs(1))
        })
    }

    /// A place for one more backup, as long as it is held.
    pub(super) fn backup_place(&self) -> Result<OwnedSemaphorePermit, Refused> {
        let places = Arc::clone(&self.inner.backups);
        places.try_acquire_owned().map_err(|_| {
            let message = format!(
                "this node is at its limit of {BACKUPS_MAX} concurrent backups; try another node"
            );
            Refused::new(Reason::Overloaded, message).with_retry_after(Duration::from_secs(5))
        })
    }

    /// A place for one more question, as long as it is held. Nobody gets all of them.
    pub(super) fn question(&self, who: &str) -> Result<Permit, Refused> {
        let place = self.inner.questions.permit(who, 0);
        place.map_err(|refusal| self.refused(refusal))
    }

    pub(super) fn reflection_place(&self, who: &str) -> Result<Permit, Refused> {
        let place = self.inner.reflections.permit(who, 0);
        place.map_err(|refusal| self.refused(refusal))
    }

    pub(super) fn pacing(&self) -> &Pacing {
        &self.inner.pacing
    }

    pub(super) fn refunded_quantities(&self) -> &RefundedQuantities {
        &self.inner.refunded_quantities
    }

    pub(super) fn forwarding_permit(&self, who: &str, bytes: usize) -> Result<Permit, Refused> {
        self.inner
            .forwarding
            .permit(who, bytes)
            .map_err(|refusal| self.refused(refusal))
    }

    pub(super) fn growth(&self) -> &arc_swap::ArcSwap<Growth> {
        &self.inner.growth
    }

    pub(super) fn freshness(&self) -> &Freshness {
        &self.inner.freshness
    }

    pub(super) fn names(&self) -> &Arc<Names> {
        &self.inner.names
    }

    pub(super) fn secret(&self) -> &OnceLock<super::billing::Secret> {
        &self.inner.secret
    }

    pub(super) fn has_level(&self) -> &AtomicBool {
        &self.inner.has_level
    }

    pub(super) fn scales(&self) -> &Scales {
        &self.inner.scales
    }

    /// What principals may do, as this node knows it.
    pub(super) fn known(&self) -> &Known {
        &self.inner.known
    }

    pub(super) fn service_accounts(&self) -> &ServiceAccounts {
        &self.inner.service_accounts
    }

    /// What was decided about callers.
    pub(super) fn trail(&self) -> &Trail {
        &self.inner.trail
    }

    pub(super) fn uptime(&self) -> Duration {
        self.inner.started.elapsed()
    }

    /// Refuses a caller that names another cluster. One that names none is let in: it learns the id from the answer.
    pub(super) fn check_cluster(&self, metadata: &MetadataMap) -> Result<(), Status> {
        let own = self.inner.identity.cluster_id;
        let told = metadata::cluster_id(metadata);
        if matches!(told, Ok(None)) || told == Ok(Some(own)) {
            return Ok(());
        }
        let own = farthing_proto::convert::id::format_id(own);
        let message =
            format!("this node belongs to cluster {own}; check the endpoints or the cluster id");
        Err(Refused::new(Reason::ClusterIdMismatch, message).into_status())
    }

    /// An answer that carries the cluster's id.
    pub(super) fn reply<T>(&self, message: T) -> tonic::Response<T> {
        let mut response = tonic::Response::new(message);
        metadata::set_cluster_id(response.metadata_mut(), self.inner.identity.cluster_id);
        response
    }

    /// Carries out the sections of one request, if whoever sends them may.
    pub(super) async fn submit(
        &self,
        access: &Access,
        sections: &[(SectionKind, usize, &[u8])],
        deadline: Instant,
    ) -> Result<Answer, Refused> {
        if deadline <= Instant::now() {
            let message = "timed out before the request started; nothing was applied";
            return Err(Refused::new(Reason::Deadline, message));
        }
        let is_nodes = |namespace: u32| matches!(namespace, CLUSTER | KEY_NAMESPACE | DECISIONS);
        let only_records = sections
            .iter()
            .all(|(kind, ..)| *kind == SectionKind::Records);
        // An operator must be able to revoke access, and to replace a member that prevents the raise.
        if !(only_records
            && namespaces(sections).all(|namespace| namespace == ROLES || is_nodes(namespace)))
        {
            super::level::wait(self, deadline).await?;
        }
        // A failed read allows nothing.
        let requests_payout = |rights: &super::access::Rights| {
            let is_allowed = || {
                super::payouts::requests::is_allowed(&self.storage().reader()?, rights, sections)
            };
            super::payouts::requests::opens_shared_accounts(rights, sections)
                || (rights.only_requests_payouts() && is_allowed().unwrap_or(false))
        };
        let holds = access.check_holds(sections, deadline).await?;
        let rights = access
            .require(|rights| {
                holds
                    .refusal(rights, sections)
                    .filter(|_| !requests_payout(rights))
            })
            .await?;
        if !access.is_own() && namespaces(sections).any(is_nodes) {
            let message = "only nodes can write node ids, node keys and audit records";
            return Err(Refused::new(Reason::PermissionDenied, message));
        }
        let governs = namespaces(sections).any(|namespace| namespace == ROLES);
        super::access::check_roles(sections)?;

        let only_governs = only_records && namespaces(sections).all(|namespace| namespace == ROLES);
        let work = match only_governs || (access.is_own() && super::archives::is_step(sections)) {
            true => Priority::Protective,
            false => Priority::of(sections.iter().map(|(kind, _, items)| (*kind, *items))),
        };
        let permit = self.admit(
            access,
            work,
            sections.iter().map(|(_, _, items)| items.len()).sum(),
        )?;
        if requests_payout(&rights) {
            access.check_payer(&rights, sections, deadline).await?;
        } else if !rights.everything {
            access
                .check_reservations(&rights, sections, deadline)
                .await?;
        }
        access.check_cursors(sections, deadline).await?;
        access.check_payees(sections)?;
        access.check_closures(sections, deadline)?;
        super::access::check_key_spaces(self, sections, deadline).await?;
        // Last: nobody pays for what is refused anyway.
        let items = sections.iter().map(|(_, count, _)| count).sum();
        access.pay(items)?;
        let mut rewritten = None;
        if written(sections).any(|item| Directive::acts_for_client(&item)) {
            rewritten = Box::pin(with_earlier_ids(self, access, sections, deadline)).await?;
        }
        let request = sections.iter().enumerate().fold(
            Self::request(&access.principal(), &rights, sections)?,
            |builder, (at, (kind, count, sent))| {
                let items = rewritten.as_ref().map_or(*sent, |all| &all[at]);
                builder.section(*kind, *count, items)
            },
        );
        let answer = self
            .propose(access, permit, request, items, work, deadline)
            .await;
        self.service_accounts().note_applied(sections);
        if governs {
            self.known().note_change();
        }
        if !answer.as_ref().is_err_and(Refused::nothing_happened) {
            access.note_changes(sections, answer.as_ref().ok().map(|answer| &answer.results));
        }
        let mut answer = answer?;
        super::archives::check_results(sections, &mut answer.results)?;
        Ok(answer)
    }

    /// Begins the request of a caller that has these permissions, and has been allowed these sections.
    pub(super) fn request(
        principal: &str,
        rights: &super::access::Rights,
        sections: &[(SectionKind, usize, &[u8])],
    ) -> Result<RequestBuilder, Refused> {
        let funded_only = rights.funded_only(sections);
        rights.check_complete()?;
        Ok(RequestBuilder::new(principal.as_bytes()).funded_only(&funded_only))
    }

    /// Whether this node serves an archive.
    pub(super) fn is_read_only(&self) -> bool {
        self.inner.is_read_only
    }

    /// Refuses on a node that serves an archive.
    pub(super) fn require_writable(&self) -> Result<(), Refused> {
        match self.inner.is_read_only {
            true => Err(Refused::new(
                Reason::PermissionDenied,
                "this node serves an archive, which is read-only",
            )),
            false => Ok(()),
        }
    }

    /// Reserves room in the admission queue.
    pub(super) fn admit(
        &self,
        access: &Access,
        work: Priority,
        bytes: usize,
    ) -> Result<Permit, Refused> {
        if !access.is_own() {
            self.require_writable()?;
        }
        let admission = &self.inner.admission;
        admission
            .check(work)
            .and_then(|()| admission.permit(&access.principal(), bytes))
            .map_err(|refusal| self.refused(refusal))
    }

    /// Commits an authorised request and waits for its results.
    pub(super) async fn propose(
        &self,
        access: &Access,
        admitted: impl Into<Admitted>,
        request: RequestBuilder,
        items: usize,
        work: Priority,
        deadline: Instant,
    ) -> Result<Answer, Refused> {
        let request = request
            .finish()
            .map_err(|error| Refused::new(Reason::TooLarge, error.to_string()))?;
        let (principal, bytes) = (access.principal(), request.len());
        let begun = Instant::now();
        let answer = self
            .inner
            .admission
            .submit(admitted, request, work, deadline)
            .await;
        let took = begun.elapsed();
        if let Ok(answer) = &answer {
            times::took(Stage::Write, took);
            let reply = took.saturating_sub(answer.queued + answer.committed);
            times::took(Stage::Reply, reply);

            traces::note(&Answered {
                call: access.call(),
                who: &principal,
                parent: access.parent(),
                took,
                parts: &[
                    ("queue", Duration::ZERO, answer.queued),
                    ("commit", answer.queued, answer.committed),
                ],
                numbers: &[
                    ("farthing.items", items as u64),
                    ("farthing.log_index", answer.log_index),
                ],
            });
            if slow::is(took) {
                tracing::warn!(
                    target: "slow",
                    who = principal,
                    items,
                    bytes,
                    took_ms = took.as_millis(),
                    queued_ms = answer.queued.as_millis(),
                    committed_ms = answer.committed.as_millis(),
                    log_index = answer.log_index,
                    "slow write"
                );
            }
        } else if slow::is(took) {
            let took_ms = took.as_millis();
            tracing::warn!(target: "slow", who = principal, bytes, took_ms, "slow write without a response");
        }
        answer.map_err(|refusal| self.refused(refusal))
    }
}
