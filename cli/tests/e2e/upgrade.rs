//! Nodes started anew one after another, under a load that must not notice.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use farthing_client::{Account, AccountId, Client, Ledger, ids};
use tokio::runtime::Runtime;

use super::payments::write_file;
use super::support::{Cluster, finished, nodes, payment, succeeded};

const LEDGER: u32 = 3;
/// Payments in a request of those that are offered by the clock.
const BATCH: u32 = 100;

/// Offers `FARTHING_OFFERED` payments a second (1,000), whatever the answers take: how many were made, and the longest wait of one.
async fn offer(client: &Client, stop: &AtomicBool) -> (u128, Duration) {
    let rate = std::env::var("FARTHING_OFFERED").map_or(1_000, |rate| rate.parse().unwrap());
    let mut clock = tokio::time::interval(Duration::from_secs(1) * BATCH / rate);
    let mut calls = vec![];
    while !stop.load(Ordering::Relaxed) {
        let (due, client) = (clock.tick().await, client.clone());
        calls.push(tokio::spawn(async move {
            let batch = (0..BATCH).map(|_| payment(LEDGER, ids::new())).collect();
            let outcomes = client.create_transfers(batch).await.unwrap();
            assert!(outcomes.iter().all(|it| it.is_success()), "{outcomes:?}");
            due.elapsed()
        }));
    }
    let count = calls.len() as u128 * u128::from(BATCH);
    let waits = futures::future::try_join_all(calls).await.unwrap();
    (count, waits.into_iter().max().unwrap())
}

/// Pays one by one until told to stop: how often, and the longest time between two answers.
async fn pay(client: &Client, stop: &AtomicBool) -> (u128, Duration) {
    let (mut count, mut longest, mut last) = (0, Duration::ZERO, Instant::now());
    while !stop.load(Ordering::Relaxed) {
        count += 1;
        // An error would end the test: the SDK goes on at another node by itself.
        let outcomes = client
            .create_transfers(vec![payment(LEDGER, count)])
            .await
            .unwrap();
        assert!(outcomes[0].is_success(), "{outcomes:?}");
        longest = longest.max(last.elapsed());
        last = Instant::now();
    }
    (count, longest)
}

/// A client, with two accounts to pay with.
fn prepared(cluster: &Cluster, runtime: &Runtime) -> Client {
    runtime.block_on(async {
        let client = cluster.way().client().connect().await.unwrap();
        let ledger = Ledger::new(LEDGER, "EUR", 2);
        client.create_ledgers(&[ledger]).await.unwrap();
        let account = |id| Account {
            id: AccountId(id),
            ledger: LEDGER,
            code: 1,
            ..Account::default()
        };
        let accounts = vec![account(1), account(2)];
        client.create_accounts(accounts).await.unwrap();
        client
    })
}

/// The next version's program beside this one's, as `make mixed` builds it.
#[test]
#[ignore = "needs a node of the next version: make mixed"]
fn two_versions_serve_together_until_all_are_new() {
    let next = std::env::var("FARTHING_NEXT_NODE_BIN").unwrap();
    let cluster = Cluster::start();
    let runtime = Runtime::new().unwrap();
    let client = prepared(&cluster, &runtime);
    let levels = || {
        let statuses = runtime.block_on(client.statuses()).into_iter();
        let levels = statuses.map(|(_, status)| {
            let status = status.unwrap();
            (status.feature_level, status.feature_level_max)
        });
        let mut levels: Vec<_> = levels.collect();
        levels.sort_unstable();
        levels
    };
    cluster.wait_until_level();
    let level = u32::from(farthing_ledger::FEATURE_LEVEL_MAX);
    assert_eq!(levels(), [(level, level); 3]);
    let stop = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let paying = scope.spawn(|| {
            let runtime = Runtime::new().unwrap();
            let client = runtime.block_on(async { cluster.way().client().connect().await });
            runtime.block_on(pay(&client.unwrap(), &stop))
        });
        cluster.ok(["cluster", "restart", "1", "--node-bin", &next]);
        // Either may lead the other.
        for leader in ["1", "2", "1"] {
            cluster.ok(["cluster", "transfer-leader", leader]);
            std::thread::sleep(Duration::from_millis(500));
        }
        assert_eq!(
            levels(),
            [(level, level), (level, level), (level, level + 1)]
        );
        let raised = cluster.json(["cluster", "raise-level"]);
        assert_eq!(raised["feature_level"], level, "two nodes would stop");
        cluster.ok(["verify"]);
        cluster.ok(["cluster", "upgrade", "--node-bin", &next]);
        let is_raised = |_: &serde_json::Value| levels() == [(level + 1, level + 1); 3];
        cluster.wait_for("the new level on every node", is_raised);
        stop.store(true, Ordering::Relaxed);
        let (count, _) = paying.join().unwrap();
        assert!(count > 100, "{count}");
    });
    cluster.ok(["verify"]);
    // There is no way back, and the program of before says so.
    let old = cluster.run(["cluster", "restart", "3"]);
    let said = String::from_utf8_lossy(&old.stderr).into_owned();
    assert!(said.contains("this binary supports at most"), "{said}");
    cluster.ok(["cluster", "restart", "3", "--node-bin", &next]);
    cluster.ok(["verify"]);
}

#[test]
fn an_upgrade_fails_nobodys_payment() {
    let cluster = Cluster::start();
    let runtime = Runtime::new().unwrap();
    let client = prepared(&cluster, &runtime);
    let before = cluster.status();
    let stop = AtomicBool::new(false);
    let (count, longest) = std::thread::scope(|scope| {
        let paying = scope.spawn(|| runtime.block_on(offer(&client, &stop)));
        let report = cluster.json(["cluster", "upgrade"]);
        assert_eq!(report["nodes"].as_array().unwrap().len(), 3);
        let led = before["leader"].as_u64();
        assert_eq!(report["nodes"][2]["id"].as_u64(), led, "the leader is last");
        stop.store(true, Ordering::Relaxed);
        paying.join().unwrap()
    });
    eprintln!("{count} payments, the longest wait {longest:.0?}");
    for (before, after) in nodes(&before).zip(nodes(&cluster.status())) {
        assert_ne!(before["pid"], after["pid"]);
    }
    let found = runtime.block_on(client.lookup_accounts(&[AccountId(2)]));
    let credited = found.unwrap()[0].unwrap().credits_posted;
    assert_eq!(credited, count);

    // With one down already, no other is touched.
    cluster.ok(["cluster", "kill", "2"]);
    let refused = cluster.run(["cluster", "upgrade"]);
    assert_eq!(refused.status.code(), Some(3));
    assert_eq!(
        nodes(&cluster.status())
            .filter(|node| node["reachable"] == true)
            .count(),
        2
    );
}

#[test]
fn nobody_is_stopped_while_another_is_behind() {
    let cluster = Cluster::start();
    cluster.ok(["cluster", "kill", "follower"]);
    let file = write_file(cluster.path(), 200_000);
    finished(cluster.begin_import(&file));
    // It comes back, and needs seconds for what it lacks.
    let mut up = cluster.command_of(&["cluster", "up"]);
    up.env("FARTHING_NODE_FAILPOINTS", "state.before_apply=sleep(300)");
    succeeded(up.output().unwrap());
    let before = cluster.status();
    let refused = cluster.run(["cluster", "upgrade", "--wait", "100ms"]);
    assert_eq!(refused.status.code(), Some(3));
    for (before, after) in nodes(&before).zip(nodes(&cluster.status())) {
        assert_eq!(before["pid"], after["pid"]);
        assert_eq!(after["suspect"], "");
    }
}
