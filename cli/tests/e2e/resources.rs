//! Nodes size themselves from the machine and keep to their memory budget.

use farthing_commands::local::Layout;
use farthing_testkit::sized;

use super::metrics::{addresses, get, value};
use super::support::Cluster;

#[test]
fn local_nodes_share_the_machine() {
    let cluster = Cluster::start_with(&[("FARTHING_NODE_WORKER_THREADS", "5")]);
    let budget = (farthing_support::machine::memory_bytes() / 2 / 3).max(512 << 20);
    let log = Layout::new(cluster.path().join("cluster")).node_log(1);
    let log = std::fs::read_to_string(log).unwrap();
    assert!(
        log.contains(&format!("memory_bytes: {budget}, worker_threads: 5,")),
        "{log}"
    );
}

#[test]
fn more_accounts_than_the_cache_holds_stay_within_the_budget() {
    let mut settings = vec![
        ("FARTHING_NODE_MEMORY_BYTES", "536870912"),
        ("FARTHING_NODE_WORKER_THREADS", "3"),
    ];
    // A large block cache leaves the account cache its minimum.
    settings.extend(sized(
        Some(("FARTHING_NODE_BLOCK_CACHE_BYTES", "268435456")),
        None,
    ));
    let cluster = Cluster::start_nodes(1, &settings);
    let report = cluster.json([
        "bench",
        "--account-count",
        sized("350000", "1900000"),
        "--transfer-count",
        sized("30000", "100000"),
    ]);
    assert_eq!(report["balances_ok"], true);
    let (_, page) = get(addresses(&cluster)[&1], "/metrics");
    let cached = value(&page, "farthing_state_cached_accounts");
    assert!(
        sized(150_000.0..300_000.0, 1_000_000.0..1_200_000.0).contains(&cached),
        "{cached}"
    );
    let resident = value(&page, "farthing_memory_bytes");
    assert!(resident < f64::from(512 << 20), "{resident}");
}
