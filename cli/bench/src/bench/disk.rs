//! The disk that a run will need, told before it begins.

use std::collections::BTreeMap;

use super::accounts::Accounts;
use super::options::BenchOptions;
use super::shape::Phase;
use super::streams::STREAM_BYTES;
use crate::failure::{Code, Failure};
use crate::local::ClusterHealth;
use crate::output;

/// Bytes that a node keeps for a transfer at most: 80 to 112 were measured, and files that are being merged are there
/// twice.
const TRANSFER_BYTES: u64 = 160;
/// Beside them, with user data of its own: three more lists.
const USER_DATA_BYTES: u64 = 120;
/// An estimate of how many times larger a transfer is with a key, metadata and their indexes.
const KEYED_FACTOR: u64 = 4;
/// The same for a metered call, which stores a hold, its settlement and a share.
const METERED_FACTOR: u64 = 8;
/// An estimate for a metered wallet's name, deposit, grant and limit, including the copy made by compaction.
const METERED_WALLET_BYTES: u64 = 1_600;
/// An estimate for an account and its indexes, including the copy made by compaction.
const ACCOUNT_BYTES: u64 = 200;
/// A node's log with the settings it is shipped with, spare segments included.
const LOG_BYTES: u64 = 1_280 << 20;
/// What shall be left: with less, nodes stop writing.
const LEFT_BYTES: u64 = 1 << 30;
/// Transfers a second of a run that ends by time.
const RATE_GUESSED: u64 = 200_000;
/// The same in metered calls.
const METERED_RATE_GUESSED: u64 = 50_000;

/// Bytes that the nodes of one machine need, and have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Room {
    nodes: u64,
    needed: u64,
    free: u64,
}

/// Tells what the run will need, in bytes for all nodes together.
///
/// # Errors
/// [`Code::Io`] when a machine has not as much.
pub(super) fn check(
    options: &BenchOptions,
    accounts: &Accounts,
    open_streams: u64,
    phases: &[Phase],
    health: &ClusterHealth,
) -> Result<u64, Failure> {
    let opening_bytes = if accounts.are_wallets {
        TRANSFER_BYTES
    } else if accounts.are_metered {
        METERED_WALLET_BYTES
    } else {
        0
    };
    let setup_bytes =
        accounts.total() * (ACCOUNT_BYTES + opening_bytes) + open_streams * STREAM_BYTES;
    let (factor, rate) = if accounts.are_metered {
        (METERED_FACTOR, METERED_RATE_GUESSED)
    } else if accounts.use_keys {
        (KEYED_FACTOR, RATE_GUESSED)
    } else {
        (1, RATE_GUESSED)
    };
    let rooms = rooms(
        bytes_per_node(options, phases, rate)
            .saturating_mul(factor)
            .saturating_add(setup_bytes),
        health,
    );
    for (host, room) in &rooms {
        let Room {
            nodes,
            needed,
            free,
        } = *room;
        let text = format!(
            "needs up to {} on {host} for {nodes} {}; {} are free",
            output::bytes(needed),
            if nodes == 1 { "node" } else { "nodes" },
            output::bytes(free)
        );
        if needed + LEFT_BYTES > free {
            return Err(Failure::new(Code::Io, format!("this run {text}")).advise(
                "free disk space, or reduce the account count, transfer count or duration",
            ));
        }
        output::tell(format!("bench: {text}"));
    }
    Ok(rooms.values().map(|room| room.needed).sum())
}

/// What the transfers of a run take on one node, without its log.
fn bytes_per_node(options: &BenchOptions, phases: &[Phase], rate: u64) -> u64 {
    let measured = phases.iter().map(|phase| match phase.time {
        Some(time) => phase.count.min(time.as_secs().max(1) * rate),
        None => phase.count,
    });
    let measured = if options.lookups { 0 } else { measured.sum() };
    let each = if options.user_data {
        TRANSFER_BYTES + USER_DATA_BYTES
    } else {
        TRANSFER_BYTES
    };
    (options.warmup + measured).saturating_mul(each)
}

/// Nodes with the same host share its disk, as far as one can tell from here.
fn rooms(bytes_per_node: u64, health: &ClusterHealth) -> BTreeMap<&str, Room> {
    let mut rooms = BTreeMap::<&str, Room>::new();
    for node in health.nodes.iter().filter(|node| node.reachable) {
        let host = node.client_address.rsplit_once(':');
        let room = rooms.entry(host.map_or("", |(host, _)| host)).or_default();
        room.free = match room.nodes {
            0 => node.disk_free_bytes,
            _ => room.free.min(node.disk_free_bytes),
        };
        room.nodes += 1;
        room.needed = room
            .needed
            .saturating_add(bytes_per_node)
            .saturating_add(LOG_BYTES.saturating_sub(node.log_bytes));
    }
    rooms
}

#[cfg(test)]
mod tests {
    use super::super::shape;
    use super::*;
    use crate::local::NodeHealth;

    fn node(address: &str, free: u64) -> NodeHealth {
        NodeHealth {
            reachable: true,
            client_address: address.to_owned(),
            disk_free_bytes: free,
            log_bytes: LOG_BYTES,
            ..NodeHealth::default()
        }
    }

    fn needed(options: &BenchOptions) -> u64 {
        bytes_per_node(options, &shape::phases(options), RATE_GUESSED)
    }

    #[test]
    fn nodes_of_one_machine_share_its_disk() {
        let health = ClusterHealth {
            cluster_id: String::new(),
            leader: None,
            nodes: vec![
                node("a:1", 9 << 30),
                node("a:2", 8 << 30),
                node("b:1", 7 << 30),
            ],
        };
        let rooms = rooms(1 << 30, &health);
        let of = |nodes, needed: u64, free: u64| Room {
            nodes,
            needed: needed << 30,
            free: free << 30,
        };
        assert_eq!((rooms["a"], rooms["b"]), (of(2, 2, 8), of(1, 1, 7)));
    }

    #[test]
    fn too_little_is_refused_before_anything_is_written() {
        let options = BenchOptions::default();
        let phases = shape::phases(&options);
        let on = |free| ClusterHealth {
            cluster_id: String::new(),
            leader: None,
            nodes: vec![node("a:1", free)],
        };
        let accounts = Accounts::new(10_000, crate::bench::Traffic::default());
        let needed = check(&options, &accounts, 0, &phases, &on(9 << 30)).unwrap();
        assert_eq!(needed, 1_000_000 * TRANSFER_BYTES + 10_000 * ACCOUNT_BYTES);
        let failure = check(&options, &accounts, 0, &phases, &on(needed)).unwrap_err();
        assert!(failure.what.contains("154.4 MiB on a"), "{}", failure.what);
    }

    #[test]
    fn time_and_lookups_count_for_what_they_are() {
        let timed = BenchOptions {
            duration_s: Some(10),
            transfer_count: super::super::TRANSFERS_MAX,
            ..BenchOptions::default()
        };
        assert_eq!(needed(&timed), 10 * RATE_GUESSED * TRANSFER_BYTES);
        let lookups = BenchOptions {
            lookups: true,
            ..timed
        };
        assert_eq!(needed(&lookups), 0);
    }
}
