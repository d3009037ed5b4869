//! Looks at all nodes every second, for whoever has the console open.

use std::sync::Arc;
use std::time::{Duration, Instant};

use farthing_client::{AccountId, Client, Role, StatusReply};

use super::operations::Operations;
use super::viewer::is_denied;

const PAUSE: Duration = Duration::from_secs(1);
/// The nodes audit each denial, so an identity without `read` rarely tries the lookup.
const PAUSE_AFTER_DENIAL: Duration = Duration::from_secs(3_600);

/// A node as it was seen.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Node {
    pub(super) id: u64,
    pub(super) address: String,
    /// `leader`, `follower` and the like; `no response` when there was none.
    pub(super) role: &'static str,
    /// Entries that the furthest log has and it has not applied.
    pub(super) behind: u64,
    pub(super) memory_bytes: u64,
    pub(super) disk_bytes: u64,
    pub(super) free_bytes: u64,
    pub(super) version: String,
    pub(super) alarms: Vec<String>,
}

/// The cluster at one moment.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Look {
    pub(super) transfers: u64,
    pub(super) accounts: u64,
    pub(super) transfers_per_s: u64,
    /// How long a linearizable lookup took; none when it failed.
    pub(super) read_ms: Option<f64>,
    /// No node leads, or the lookup got no response.
    pub(super) is_unavailable: bool,
    pub(super) nodes: Vec<Node>,
}

/// Never ends.
pub(super) async fn keep(client: Client, operations: Arc<Operations>) {
    let (mut transfers, mut accounts, mut at) = (None, 0, Instant::now());
    let mut next_read = Instant::now();
    loop {
        let mut look = look(&client, &mut next_read).await;
        let (seen, now) = (look.transfers, Instant::now());
        if let Some(before) = transfers {
            let seconds = (now - at).as_secs_f64();
            let more = seen.saturating_sub(before) as f64;
            look.transfers_per_s = (more / seconds.max(0.001)) as u64;
        }
        // While no node answers nothing is known, also not that there are fewer: what was seen last stays.
        if look.nodes.iter().any(|node| node.id != 0) {
            (transfers, accounts, at) = (Some(seen), look.accounts, now);
        } else {
            (look.transfers, look.accounts) = (transfers.unwrap_or(0), accounts);
        }
        operations.saw(look);
        tokio::time::sleep(PAUSE).await;
    }
}

async fn look(client: &Client, next_read: &mut Instant) -> Look {
    let client = client.with_deadline(PAUSE);
    let begun = Instant::now();
    let (mut read_ms, mut has_failed) = (None, false);
    if begun >= *next_read {
        let read = client.lookup_accounts(&[AccountId(1)]).await;
        if is_denied(&read) {
            *next_read = begun + PAUSE_AFTER_DENIAL;
        }
        has_failed = read.is_err() && !is_denied(&read);
        read_ms = read.ok().map(|_| begun.elapsed().as_secs_f64() * 1e3);
    }
    let statuses = client.statuses().await;
    let answers = || {
        statuses
            .iter()
            .filter_map(|(_, status)| status.as_ref().ok())
    };
    let last = answers()
        .map(|status| status.last_log_index)
        .max()
        .unwrap_or(0);
    let mut nodes: Vec<Node> = statuses
        .iter()
        .map(|(address, status)| match status {
            Ok(status) => node(status, last),
            Err(_) => Node {
                address: address.clone(),
                role: "no response",
                ..Node::default()
            },
        })
        .collect();
    nodes.sort_by(|a, b| (a.id == 0, a.id, &a.address).cmp(&(b.id == 0, b.id, &b.address)));
    let has_leader = answers().any(|status| status.role() == Role::Leader);
    Look {
        transfers: answers()
            .map(|status| status.transfer_count)
            .max()
            .unwrap_or(0),
        accounts: answers()
            .map(|status| status.account_count)
            .max()
            .unwrap_or(0),
        transfers_per_s: 0,
        read_ms,
        is_unavailable: has_failed || !has_leader,
        nodes,
    }
}

fn node(status: &StatusReply, last: u64) -> Node {
    Node {
        id: status.node_id,
        address: status.client_address.clone(),
        role: match status.role() {
            Role::Leader => "leader",
            Role::Follower => "follower",
            Role::Candidate => "candidate",
            Role::Learner => "learner",
            Role::Starting | Role::Unspecified => "starting",
        },
        behind: last.saturating_sub(status.applied_index),
        memory_bytes: status.rss_bytes,
        disk_bytes: status.disk_bytes,
        free_bytes: status.disk_free_bytes,
        version: status.version.clone(),
        alarms: status.alarms.clone(),
    }
}
