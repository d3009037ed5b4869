//! Figures that are read when somebody asks: where the node stands in its cluster, what it holds, what it has room for.

use farthing_proto::v1;
use farthing_support::metrics::Labels;
use farthing_tls::Acceptor;
use prometheus_client::metrics::MetricType as Kind;

use super::super::access::CURSORS;
use super::super::context::Context;
use super::super::status;
use crate::consensus::clocks::keeper::Problem;
use crate::consensus::monitor::PeerHealth;
use crate::consensus::{Role, Status};
use crate::listener::Readings;
use crate::{storage, telemetry};

/// Cursors told of at most.
const CURSORS_MAX: usize = 1_000;

/// A figure under one name, with the prefix `farthing_`.
#[derive(Debug)]
pub(super) struct Figure {
    pub(super) name: &'static str,
    pub(super) about: &'static str,
    pub(super) kind: Kind,
    pub(super) values: Vec<(Labels, f64)>,
}

/// Counts above 2^53 lose their last digits, as in every scraper.
fn real(number: u64) -> f64 {
    number as f64
}

fn one(kind: Kind, name: &'static str, about: &'static str, value: f64) -> Figure {
    let values = vec![(Vec::new(), value)];
    Figure {
        name,
        about,
        kind,
        values,
    }
}

fn gauge(name: &'static str, about: &'static str, value: u64) -> Figure {
    one(Kind::Gauge, name, about, real(value))
}

fn counter(name: &'static str, about: &'static str, value: u64) -> Figure {
    one(Kind::Counter, name, about, real(value))
}

/// One value for each of several things.
fn each(
    kind: Kind,
    name: &'static str,
    about: &'static str,
    label: &'static str,
    values: impl IntoIterator<Item = (String, f64)>,
) -> Figure {
    let values = values.into_iter();
    let values = values.map(|(of, value)| (vec![(label, of)], value));
    Figure {
        name,
        about,
        kind,
        values: values.collect(),
    }
}

/// All of them.
///
/// # Errors
/// When the state does not say how large it is.
pub(super) fn of(context: &Context) -> Result<Vec<Figure>, storage::Error> {
    let reply = status::of(context)?;
    let raft = context.consensus().status();
    let mut figures = standing(&reply, &raft);
    figures.extend(peers(&raft));
    figures.extend(health(context, &reply));
    figures.extend(held(context, &reply)?);
    figures.extend(connections(context));
    figures.extend(certificates(context));
    figures.push(cursors(context)?);
    figures.push(counter(
        "rows_examined",
        "Rows and index entries that queries have read, whether or not they matched",
        context.storage().rows_examined(),
    ));
    Ok(figures)
}

/// Consumers of the events that keep their place in the ledger.
fn cursors(context: &Context) -> Result<Figure, storage::Error> {
    let reader = context.storage().reader()?;
    let newest = reader.applied().clock.sequence;
    let records = reader.records(CURSORS)?.take(CURSORS_MAX);
    let records = records.collect::<Result<Vec<_>, _>>()?;
    let kept = records.iter().filter(|(_, record)| !record.deleted);
    let behind = kept.filter_map(|(key, record)| {
        let name = key.key().strip_prefix(b"cursor/")?;
        let sequence: [u8; 8] = record.value.get(8..)?.try_into().ok()?;
        let behind = newest.saturating_sub(u64::from_le_bytes(sequence));
        Some((String::from_utf8_lossy(name).into_owned(), real(behind)))
    });
    Ok(each(
        Kind::Gauge,
        "cursor_behind_events",
        "Consumer lag: events after the consumer's saved cursor",
        "cursor",
        behind,
    ))
}

fn standing(reply: &v1::StatusReply, raft: &Status) -> Vec<Figure> {
    let indexes = [
        ("last", reply.last_log_index),
        ("durable", reply.durable_log_index),
        ("committed", reply.committed_index),
        ("applied", reply.applied_index),
        ("state_durable", reply.state_durable_index),
        ("snapshot", reply.snapshot_index),
        ("purged", reply.purged_index),
    ];
    let version = vec![("version", reply.version.clone())];
    vec![
        Figure {
            name: "build",
            about: "Always 1; the label holds the version",
            kind: Kind::Gauge,
            values: vec![(version, 1.0)],
        },
        gauge("uptime_seconds", "Process uptime", reply.uptime_s),
        gauge(
            "leads",
            "1 on the leader; several leaders for long indicate a network partition",
            u64::from(raft.role == Role::Leader),
        ),
        gauge(
            "knows_leader",
            "0 while no leader is known: writes and linearizable reads fail",
            u64::from(raft.leader.is_some()),
        ),
        Figure {
            name: "quorum_silent_seconds",
            about: "Time since a quorum last responded; no write is acknowledged meanwhile (leader only)",
            kind: Kind::Gauge,
            values: raft
                .quorum_silent
                .map(|silent| (Vec::new(), silent.as_secs_f64()))
                .into_iter()
                .collect(),
        },
        gauge("term", "Raft term", reply.term),
        counter(
            "elections",
            "Raft terms since startup; each election pauses writes for a second or two",
            reply.election_count,
        ),
        each(
            Kind::Gauge,
            "log_index",
            "Log index by stage: last, locally durable, committed, applied, flushed to state files, in a snapshot, purged",
            "at",
            indexes.map(|(at, index)| (at.to_owned(), real(index))),
        ),
        gauge(
            "alarms",
            "Active alarms; `farthing cluster status` lists them",
            reply.alarms.len() as u64,
        ),
        gauge("accounts", "Accounts", reply.account_count),
        counter(
            "transfers",
            "Transfers since the cluster was created",
            reply.transfer_count,
        ),
        gauge(
            "requests_in_flight",
            "Writes in flight",
            reply.requests_in_flight,
        ),
    ]
}

/// What only the leader knows of the others.
fn peers(raft: &Status) -> Vec<Figure> {
    let last = raft.last_log_index.unwrap_or(0);
    let others = raft.members.iter().filter(|it| it.id != raft.node_id);
    let behind = others.clone().filter_map(|member| {
        let matched = member
            .matched_index
            .or((raft.role == Role::Leader).then_some(0))?;
        Some((member.id.to_string(), real(last.saturating_sub(matched))))
    });
    let clocks = others.filter_map(|member| {
        let offset_ns = member.clock_offset_ns?;
        Some((member.id.to_string(), offset_ns as f64 / 1e9))
    });
    vec![
        each(
            Kind::Gauge,
            "peer_behind_entries",
            "Replication lag: entries the peer has not acknowledged (leader only)",
            "peer",
            behind,
        ),
        each(
            Kind::Gauge,
            "peer_clock_offset_seconds",
            "Clock skew: how far the peer is ahead of this node",
            "peer",
            clocks,
        ),
    ]
}

fn health(context: &Context, reply: &v1::StatusReply) -> Vec<Figure> {
    let (health, growth) = (context.consensus().health(), context.growth().load());
    let peers = |name, about, value: fn(&PeerHealth) -> Option<f64>| {
        let values = health
            .peers
            .iter()
            .filter_map(|peer| Some((peer.id.to_string(), value(peer)?)));
        each(Kind::Gauge, name, about, "peer", values)
    };
    let skew = super::super::skew::Skew::of(context);
    vec![
        one(
            Kind::Gauge,
            "clock_skew_seconds",
            "How far this node's system clock is ahead of the cluster's time",
            skew.system_s,
        ),
        one(
            Kind::Gauge,
            "ledger_time_ahead_seconds",
            "How far the ledger's last timestamp is ahead of the cluster's time",
            skew.ledger_s,
        ),
        gauge(
            "clocks_disagree",
            "1 while writes fail because the reachable voters' clocks disagree",
            skew.has(Problem::Disagreement).into(),
        ),
        gauge(
            "clock_step_waiting",
            "1 while a step of the voters' system clocks waits for an operator",
            skew.has(Problem::Waiting).into(),
        ),
        one(
            Kind::Gauge,
            "disk_wait_seconds",
            "Age of the oldest write or fsync that has not returned",
            context.consensus().vitals().disk_wait().as_secs_f64(),
        ),
        one(
            Kind::Gauge,
            "staleness_seconds",
            "Time since this node's state was last confirmed to be current",
            context.staleness().as_secs_f64(),
        ),
        gauge(
            "has_quorum",
            "0 while this node cannot reach a quorum",
            u64::from(!health.lacks_quorum),
        ),
        peers(
            "peer_up",
            "1 if the peer responded to the last probe",
            |it| Some(it.round_trip.is_some().into()),
        ),
        peers(
            "peer_round_trip_seconds",
            "Round trip of the last probe",
            |it| Some(it.round_trip?.as_secs_f64()),
        ),
        peers(
            "peer_stalled",
            "1 while log replication or a snapshot transfer to the peer makes no progress",
            |it| Some(it.is_stalled.into()),
        ),
        gauge("state_files", "SST files of the state", growth.files),
        gauge(
            "state_files_limit",
            "Maximum files in a snapshot",
            super::super::growth::FILES_MAX,
        ),
        each(
            Kind::Gauge,
            "record_namespace_used_ratio",
            "Used share of the row or byte limit, for the ten fullest record namespaces",
            "record_namespace",
            growth
                .namespaces
                .iter()
                .map(|(id, used)| (id.to_string(), *used)),
        ),
        gauge(
            "scrub_duration_seconds",
            "Duration of the last complete scrub",
            reply.scrub_took_s,
        ),
    ]
}

fn certificates(context: &Context) -> [Figure; 2] {
    let mut all: Vec<_> = context
        .doors()
        .acceptors
        .iter()
        .flat_map(Acceptor::expiries)
        .collect();
    // Both listeners have a certificate of this node.
    all.sort_by_key(|expiry| (expiry.principal.clone(), !expiry.is_due, expiry.unix_s));
    all.dedup_by(|next, first| next.principal == first.principal);
    [
        each(
            Kind::Gauge,
            "certificate_expiry_timestamp_seconds",
            "Unix time at which the certificate of this node or of a recent client expires",
            "principal",
            all.iter()
                .map(|expiry| (expiry.principal.to_string(), real(expiry.unix_s))),
        ),
        each(
            Kind::Gauge,
            "certificate_expiring",
            "1 in the certificate's last 14 days, or the last quarter of its lifetime if that is shorter",
            "principal",
            all.iter()
                .map(|expiry| (expiry.principal.to_string(), expiry.is_due.into())),
        ),
    ]
}

fn held(context: &Context, reply: &v1::StatusReply) -> Result<Vec<Figure>, storage::Error> {
    let gauges = context.storage().gauges()?;
    let log = context.log().stats();
    let seconds = |micros: u64| real(micros) / 1e6;
    let families = gauges.families.iter();
    let families = families.map(|family| (family.name.to_owned(), real(family.disk_bytes)));
    Ok(vec![
        gauge("memory_bytes", "Resident memory", reply.rss_bytes),
        gauge("disk_free_bytes", "Free disk space", reply.disk_free_bytes),
        gauge(
            "log_bytes",
            "Size of the log segments, including spares",
            log.bytes_on_disk,
        ),
        gauge(
            "log_waiting_bytes",
            "Log bytes waiting for fsync",
            log.queued_bytes,
        ),
        counter(
            "log_written_bytes",
            "Bytes of records written to the log",
            log.bytes_written,
        ),
        each(
            Kind::Gauge,
            "state_bytes",
            "Size of the state files, by column family",
            "family",
            families,
        ),
        gauge(
            "state_window_bytes",
            "Memory used by applied changes not yet flushed",
            gauges.window_bytes as u64,
        ),
        gauge(
            "state_first_level_files",
            "Files awaiting compaction: reads slow down above 12, writes stall at 24",
            gauges.first_level_files,
        ),
        gauge(
            "state_cached_accounts",
            "Accounts in the cache; it stops growing when it has used its share of the memory budget",
            gauges.cached_accounts,
        ),
        counter("state_runs", "Sorted runs flushed", gauges.runs),
        one(
            Kind::Counter,
            "state_run_seconds",
            "Time spent flushing sorted runs",
            seconds(gauges.run_us),
        ),
        one(
            Kind::Counter,
            "apply_waited_seconds",
            "Time that apply stalled waiting for a flush",
            seconds(gauges.apply_wait_us),
        ),
        gauge(
            "scrub_finished_timestamp_seconds",
            "Unix time of the last complete scrub; 0 if none",
            reply.scrub_finished_unix_s,
        ),
        counter(
            "log_lines_dropped",
            "Dropped log lines",
            telemetry::dropped_lines(),
        ),
    ])
}

fn connections(context: &Context) -> Vec<Figure> {
    let doors = context.doors();
    let doors = [
        ("clients", doors.clients.read()),
        ("peers", doors.peers.read()),
    ];
    let of = |kind, name, about, value: fn(&Readings) -> u64| {
        let values = doors.iter();
        let values = values.map(|(whose, readings)| ((*whose).to_owned(), real(value(readings))));
        each(kind, name, about, "listener", values)
    };
    vec![
        of(Kind::Gauge, "connections", "Open connections", |it| {
            it.open as u64
        }),
        of(Kind::Gauge, "connections_limit", "Connection limit", |it| {
            it.limit as u64
        }),
        of(
            Kind::Counter,
            "connections_refused",
            "Connections refused at the connection limit",
            |it| it.refused,
        ),
    ]
}
