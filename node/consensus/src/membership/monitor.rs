//! Watches reachability, latency and replication progress for status, metrics, alarms and admission. Raft does not depend on it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use farthing_proto::peer::v1::{ProbeReply, ProbeRequest};
use futures::future::{join, join_all};
use tokio::time::{Instant, sleep, timeout};

use crate::transport::network::Network;
use crate::{Handle, MemberStatus, Role, Status};

const PERIOD: Duration = Duration::from_millis(500);
/// Longer than Raft's timeouts, so that a slow link is told apart from a dead one.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a condition must last before it is reported.
const NO_QUORUM: Duration = Duration::from_secs(3);
const UNREACHABLE_OR_SLOW: Duration = Duration::from_secs(10);
const STALLED: Duration = Duration::from_secs(30);
/// The receiver verifies a snapshot after its last chunk.
const SNAPSHOT_STALLED: Duration = Duration::from_secs(3_600);
const SNAPSHOT_FAILURES: u32 = 3;

/// The result of the last round.
#[derive(Clone, Debug, Default)]
pub struct Health {
    pub lacks_quorum: bool,
    pub(crate) is_apply_stalled: bool,
    pub alarms: Vec<String>,
    pub peers: Vec<PeerHealth>,
}

#[derive(Clone, Debug)]
pub struct PeerHealth {
    pub id: u64,
    /// `None` if the last probe failed.
    pub round_trip: Option<Duration>,
    pub is_stalled: bool,
}

/// When a condition began.
#[derive(Default)]
struct Since(Option<Instant>);

impl Since {
    /// For how long it has held without a break.
    fn holds(&mut self, holds: bool) -> Duration {
        self.0 = holds.then(|| self.0.unwrap_or_else(Instant::now));
        self.0.map(|since| since.elapsed()).unwrap_or_default()
    }
}

#[derive(Default)]
struct Peer {
    down: Since,
    slow: Since,
    /// The shortest recent round trip. It rises slowly, so load does not look like distance.
    floor: Option<Duration>,
    behind: Since,
    matched: Option<u64>,
    last_chunk: Option<Instant>,
    /// Consecutive failures, and the last cause.
    snapshot_failures: (u32, String),
    /// From the last probe that succeeded.
    feature_level_max: Option<u32>,
}

impl Peer {
    /// Why replication to this member does not advance.
    fn stall(&mut self, member: &MemberStatus, status: &Status) -> Option<String> {
        let before = std::mem::replace(&mut self.matched, member.matched_index);
        let is_behind =
            status.role == Role::Leader && before == self.matched && before < status.last_log_index;
        let lasted = self.behind.holds(is_behind);
        if !is_behind {
            (self.last_chunk, self.snapshot_failures) = Default::default();
        }
        match (&self.snapshot_failures, self.last_chunk) {
            ((count @ SNAPSHOT_FAILURES.., cause), _) => {
                Some(format!("{count} snapshot transfers failed ({cause})"))
            }
            (_, Some(sent)) => (sent.elapsed() >= SNAPSHOT_STALLED)
                .then(|| format!("no snapshot progress for {} s", sent.elapsed().as_secs())),
            _ => (lasted >= STALLED)
                .then(|| format!("no entry acknowledged for {} s", lasted.as_secs())),
        }
    }
}

#[derive(Default)]
struct State {
    peers: BTreeMap<u64, Peer>,
    applied: Option<u64>,
    not_applying: Since,
    /// When a peer last reached this node's listener.
    called: Option<Instant>,
    quorum_round_trip: Duration,
    health: Health,
}

type Probed<'a> = (&'a MemberStatus, Result<Duration, String>);

impl State {
    fn update(&mut self, status: &Status, probed: Vec<Probed<'_>>, heartbeat_timeout: Duration) {
        self.peers
            .retain(|id, _| status.members.iter().any(|member| member.id == *id));
        let voters = status.members.iter().filter(|member| member.voter).count();
        let (mut reachable, mut alarms, mut peers) = (voters, vec![], vec![]);
        let mut floors = vec![Duration::ZERO];
        for (member, probe) in probed {
            let (id, peer) = (member.id, self.peers.entry(member.id).or_default());
            let round_trip = probe.as_ref().ok().copied();
            if let Some(time) = round_trip {
                peer.floor = Some(peer.floor.map_or(time, |floor| time.min(floor + floor / 8)));
                floors.extend(peer.floor.filter(|_| member.voter));
            }
            let down = peer.down.holds(probe.is_err());
            let slow = peer
                .slow
                .holds(round_trip > Some(heartbeat_timeout * 9 / 10));
            let stall = peer.stall(member, status);
            reachable -= usize::from(member.voter && down >= NO_QUORUM);
            peers.push(PeerHealth {
                id,
                round_trip,
                is_stalled: stall.is_some(),
            });
            alarms.extend(match probe {
                Err(cause) => (down >= UNREACHABLE_OR_SLOW).then(|| format!(
                    "node {id} has been unreachable at {} for {} s ({cause}); if it has moved, run `farthing cluster set-address`",
                    member.member.peer_address, down.as_secs())),
                Ok(time) if slow >= UNREACHABLE_OR_SLOW => Some(format!(
                    "the round trip to node {id} is {} ms and heartbeats time out after {} ms; raise election_timeout_min_ms to at least {}",
                    time.as_millis(), heartbeat_timeout.as_millis(), 3 * time.as_millis())),
                Ok(_) => stall.map(|cause| format!("replication to node {id} is stalled: {cause}; check its log and disk")),
            });
        }
        floors.sort_unstable();
        self.quorum_round_trip = floors.get(voters / 2).copied().unwrap_or_default();
        let before = std::mem::replace(&mut self.applied, status.applied_index);
        let available = status.committed_index.min(status.last_log_index);
        let lasted = self
            .not_applying
            .holds(before == self.applied && before < available);
        if lasted >= STALLED {
            alarms.push(format!(
                "no committed entry was applied for {} s; check this node's log and disk",
                lasted.as_secs()
            ));
        }
        let lacks_quorum = voters > 0 && 2 * reachable <= voters
            || status.quorum_silent >= Some(NO_QUORUM + PROBE_TIMEOUT);
        if lacks_quorum {
            // `farthing cluster status` recognises this prefix.
            alarms.insert(0, format!("no quorum ({reachable} of {voters} voters reachable); writes and linearizable reads fail"));
        }
        self.health = Health {
            lacks_quorum,
            is_apply_stalled: lasted >= STALLED,
            alarms,
            peers,
        };
    }
}

#[derive(Clone, Default)]
pub struct Monitor(Arc<Mutex<State>>);

impl Monitor {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn note_call(&self) {
        self.lock().called = Some(Instant::now());
    }

    /// Whether no peer has reached this node lately. Each calls twice a second.
    pub(crate) fn is_unreachable(&self) -> bool {
        self.lock()
            .called
            .is_none_or(|at| at.elapsed() >= NO_QUORUM)
    }

    pub(crate) fn snapshot_advanced(&self, target: u64) {
        self.lock().peers.entry(target).or_default().last_chunk = Some(Instant::now());
    }

    /// Attempts that sent nothing do not count: the peer was unreachable.
    pub(crate) fn snapshot_ended(&self, target: u64, failure: Option<String>) {
        let mut state = self.lock();
        let peer = state.peers.entry(target).or_default();
        if let Some((_, cause)) = peer.last_chunk.take().zip(failure) {
            peer.snapshot_failures = (peer.snapshot_failures.0.saturating_add(1), cause);
        }
    }
}

impl Handle {
    /// The network round trip to the nearest quorum; zero if unknown.
    pub fn quorum_round_trip(&self) -> Duration {
        self.network.monitor.lock().quorum_round_trip
    }

    /// The highest feature level of each other member, or an error if it is unreachable.
    pub async fn supported_levels(&self) -> Vec<(u64, Result<u32, String>)> {
        let others = self
            .status()
            .members
            .into_iter()
            .filter(|member| member.id != self.node_id);
        join_all(others.map(|peer| async move {
            let reply = ask(&self.network, peer.id, &peer.member.peer_address).await;
            (peer.id, reply.map(|reply| reply.feature_level_max))
        }))
        .await
    }

    /// The highest feature level that each other member last reported; `None` if it has not responded since this node started.
    pub fn reported_levels(&self) -> Vec<(u64, Option<u32>)> {
        let members = self.status().members;
        let state = self.network.monitor.lock();
        let reported = |id| state.peers.get(&id)?.feature_level_max;
        let others = members.iter().filter(|member| member.id != self.node_id);
        others
            .map(|member| (member.id, reported(member.id)))
            .collect()
    }

    pub fn health(&self) -> Health {
        self.network.monitor.lock().health.clone()
    }
}

/// The round trip to node `id`, if that node listens at `address`.
pub async fn probe(network: &Network, id: u64, address: &str) -> Result<Duration, String> {
    let began = Instant::now();
    let reply = ask(network, id, address).await?;
    let mut state = network.monitor.lock();
    state.peers.entry(id).or_default().feature_level_max = Some(reply.feature_level_max);
    Ok(began.elapsed())
}

pub(super) async fn ask(network: &Network, id: u64, address: &str) -> Result<ProbeReply, String> {
    let mut client = network.control(address)?;
    match timeout(
        PROBE_TIMEOUT,
        client.probe(network.request(id, ProbeRequest {})),
    )
    .await
    {
        Ok(Ok(reply)) => Ok(reply.into_inner()),
        Ok(Err(status)) => Err(status.message().to_owned()),
        Err(_) => Err(format!("timed out after {PROBE_TIMEOUT:?}")),
    }
}

/// Runs until its runtime stops.
pub async fn run(handle: Handle, heartbeat_timeout: Duration) {
    let network = &handle.network;
    loop {
        let status = handle.status();
        let others = status
            .members
            .iter()
            .filter(|member| member.id != status.node_id);
        let probes: Vec<_> = others
            .map(|it| async move { (it, probe(network, it.id, &it.member.peer_address).await) })
            .collect();
        let round = async {
            let probed = join_all(probes).await;
            network
                .monitor
                .lock()
                .update(&status, probed, heartbeat_timeout);
        };
        join(round, sleep(PERIOD)).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Member;

    /// The alarms of a leader at index 9 after a minute in which both followers behave alike.
    async fn alarms(
        matched: impl Fn(u64) -> u64,
        round_trip_ms: Option<u64>,
        each_second: impl Fn(&Monitor),
    ) -> String {
        let monitor = Monitor::default();
        for second in 0..60 {
            let member = |id| MemberStatus {
                id,
                member: Member {
                    client_address: String::new(),
                    peer_address: format!("host{id}:4002"),
                },
                voter: true,
                matched_index: Some(matched(second)),
                clock_offset_ns: None,
            };
            let status = Status {
                node_id: 1,
                role: Role::Leader,
                term: 1,
                leader: Some(1),
                last_log_index: Some(9),
                committed_index: None,
                applied_index: None,
                snapshot_index: None,
                purged_index: None,
                quorum_silent: None,
                members: (1..=3).map(member).collect(),
            };
            let probe = round_trip_ms
                .map(Duration::from_millis)
                .ok_or("refused".to_owned());
            let probed = status.members[1..]
                .iter()
                .map(|it| (it, probe.clone()))
                .collect();
            each_second(&monitor);
            monitor
                .lock()
                .update(&status, probed, Duration::from_millis(300));
            sleep(Duration::from_secs(1)).await;
        }
        assert_eq!(
            monitor.lock().quorum_round_trip,
            Duration::from_millis(round_trip_ms.unwrap_or(0))
        );
        monitor.lock().health.alarms.join("\n")
    }

    #[tokio::test(start_paused = true)]
    async fn each_alarm_names_its_cause() {
        assert_eq!(alarms(|_| 9, Some(220), |_| {}).await, "");
        assert_eq!(alarms(|second| second / 10, Some(1), |_| {}).await, "");
        let sending = |it: &Monitor| (2..=3).for_each(|id| it.snapshot_advanced(id));
        assert_eq!(alarms(|_| 0, Some(1), sending).await, "");
        let failing = |it: &Monitor| {
            sending(it);
            it.snapshot_ended(3, Some("disk full".into()));
        };
        for (found, expected) in [
            (alarms(|_| 9, None, |_| {}).await, "no quorum (1 of 3"),
            (
                alarms(|_| 9, None, |_| {}).await,
                "unreachable at host2:4002",
            ),
            (
                alarms(|_| 9, Some(400), |_| {}).await,
                "round trip to node 2 is 400 ms",
            ),
            (
                alarms(|_| 5, Some(1), |_| {}).await,
                "node 2 is stalled: no entry",
            ),
            (
                alarms(|_| 0, Some(1), failing).await,
                "snapshot transfers failed (disk full)",
            ),
        ] {
            assert!(found.contains(expected), "{expected}: {found}");
        }
    }
}
