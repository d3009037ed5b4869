//! Points that many seeds together must reach: a simulation in which nothing happens proves nothing.

use std::collections::BTreeMap;

use farthing_models::wallets;

/// Seeds from which on a campaign that misses a point has failed.
pub const SEEDS_MIN: u64 = 200;

/// All but those of the wallets' checker.
pub const REQUIRED: [&str; 55] = [
    "all lost power",
    "archive setting refused",
    "archived hold refused",
    "archived id repeated",
    "archived key repeated",
    "archived refund refused",
    "archived settlement refused",
    "caller gave up",
    "chain rolled back",
    "clock jumped",
    "datagrams held",
    "duplicate answered",
    "history archived",
    "history sealed",
    "hold expired after archiving",
    "hold resolved after archiving",
    "key replayed",
    "leader changed",
    "leadership handed over",
    "learner added",
    "limit refused",
    "log purged",
    "log truncated",
    "node pruned",
    "node restarted",
    "one-way cut",
    "outcome unknown",
    "partition",
    "post after expiry refused",
    "power lost",
    "power lost in the middle of a disk operation",
    "process killed",
    "pruned id looked up",
    "pruned snapshot installed",
    "pruned state reopened",
    "pulse expired a pending transfer",
    "read answered",
    "read at a follower",
    "refused id answered again",
    "request tried again at another node",
    "retained id repeated",
    "slow disk",
    "snapshot built",
    "snapshot installed",
    "stream paid",
    "stream refunded",
    "sync failed",
    "torn tail recovered",
    "transfer balanced",
    "transfer created",
    "transfer refunded",
    "unproven tail written again",
    "unsynced bytes at a power loss",
    "voter added",
    "voter removed",
];

/// Those that were not reached.
pub fn missing(reached: &BTreeMap<String, u64>) -> Vec<&'static str> {
    let is_missing = |point: &&str| !reached.contains_key(*point);
    // Streams and freezes rarely overlap in so short a run. The checker's own test requires that point.
    let is_common = |point: &&str| *point != "stream paused by a freeze";
    let of_wallets = wallets::POINTS.into_iter().filter(is_common);
    REQUIRED
        .into_iter()
        .chain(of_wallets)
        .filter(is_missing)
        .collect()
}
