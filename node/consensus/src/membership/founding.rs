//! How a cluster begins: once, by agreement.
//!
//! A node with an empty log founds its cluster only if it is the lowest of the initial members and every other one
//! answers that it has no history either. A node whose data was lost therefore never founds a second cluster beside
//! the first: its peers have a history.
//!
//! That does not help when every disk is missing, so the node also needs a permit. The permit is a file in the data
//! directory: unlike a setting, it goes missing with the data.

use std::path::Path;
use std::time::Duration;

use farthing_proto::peer::v1 as wire;
use openraft::async_runtime::watch::WatchReceiver as _;

use crate::Config;
use crate::adapter::types::Raft;
use crate::log::Log;
use crate::storage;
use crate::transport::network::Network;

/// The file that `farthing-node init` writes into the data directory.
pub const INIT_PERMIT: &str = "init";
/// A node that waits for the permit logs that every 30 seconds.
const ROUNDS_PER_WARNING: u64 = 300;
/// Pause between two rounds of asking.
const PAUSE: Duration = Duration::from_millis(100);
/// A peer that does not answer within this is asked again in the next round.
const ANSWER_MAX: Duration = Duration::from_secs(1);

/// Whether this node has ever taken part in a cluster.
pub(crate) fn has_history(log: &Log, storage: &dyn storage::Store) -> bool {
    let state = log.state();
    state.last.is_some()
        || state.last_purged.is_some()
        || log.vote().is_some()
        || storage.applied().log_id.is_some()
}

/// Founds the cluster, or ends when somebody else did.
pub(crate) async fn found(raft: Raft, network: Network, config: Config) {
    wait_for_permit(&raft, &config).await;
    initialize(&raft, &network, &config).await;
    remove_permit(&config.dir);
}

/// Removes a permit that has been used or is not needed.
pub(crate) fn remove_permit(dir: &Path) {
    if let Err(error) = std::fs::remove_file(dir.join(INIT_PERMIT))
        && error.kind() != std::io::ErrorKind::NotFound
    {
        tracing::warn!(%error, "cannot remove the init permit");
    }
}

fn has_begun(raft: &Raft) -> bool {
    raft.metrics().borrow_watched().last_log_index.is_some()
}

/// Resolves when this node may create the cluster, or has received entries from a leader.
async fn wait_for_permit(raft: &Raft, config: &Config) {
    let Some(&lowest) = config.initial_members.keys().next() else {
        return;
    };
    let is_permitted = || lowest == config.node_id && config.dir.join(INIT_PERMIT).exists();
    let mut round = 0;
    while !is_permitted() && !has_begun(raft) {
        // After two seconds, so that an ordinary first start logs no warning.
        if round % ROUNDS_PER_WARNING == 20 {
            tracing::warn!(
                dir = %config.dir.display(),
                "the data directory is empty: waiting. If the cluster has run before, mount its disks or restore a backup. For a new cluster, run `farthing-node init DIR` on node {lowest}"
            );
        }
        round += 1;
        tokio::time::sleep(PAUSE).await;
    }
}

async fn initialize(raft: &Raft, network: &Network, config: &Config) {
    if config.initial_members.keys().next() != Some(&config.node_id) {
        return; // the lowest founds; the others hear from it
    }
    while !has_begun(raft) {
        match survey(network, config).await {
            Survey::Pristine => match raft.initialize(config.initial_members.clone()).await {
                Ok(()) => {
                    tracing::info!(
                        members = config.initial_members.len(),
                        "bootstrapped the cluster"
                    );
                    return;
                }
                Err(error) => tracing::warn!(%error, "cannot bootstrap the cluster"),
            },
            Survey::HasHistory(peer) => {
                tracing::warn!(
                    peer,
                    "this node is empty but the cluster exists: waiting to be added or to catch up from the leader"
                );
                return;
            }
            Survey::Waiting(peer) => {
                tracing::debug!(
                    peer,
                    "waiting for a member before bootstrapping the cluster"
                )
            }
        }
        tokio::time::sleep(PAUSE).await;
    }
}

enum Survey {
    Pristine,
    HasHistory(u64),
    Waiting(u64),
}

async fn survey(network: &Network, config: &Config) -> Survey {
    for (id, member) in config
        .initial_members
        .iter()
        .filter(|(id, _)| **id != config.node_id)
    {
        let Ok(mut client) = network.control(&member.peer_address) else {
            return Survey::Waiting(*id);
        };
        let probe = client.probe(network.request(*id, wire::ProbeRequest {}));
        match tokio::time::timeout(ANSWER_MAX, probe).await {
            Ok(Ok(reply)) if reply.get_ref().initialized => return Survey::HasHistory(*id),
            Ok(Ok(_)) => {}
            Ok(Err(status)) => {
                tracing::debug!(peer = id, %status, "no response to a probe");
                return Survey::Waiting(*id);
            }
            Err(_) => return Survey::Waiting(*id),
        }
    }
    Survey::Pristine
}
