//! What `make up` and its neighbours do, twice each.

use std::path::Path;
use std::time::{Duration, Instant};

use farthing_testkit::sized;

use super::payments::assert_books;
use super::support::{Cluster, leader, nodes};

fn sample() -> &'static Path {
    Path::new(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../cluster/sample/payments.csv"
    ))
}

#[test]
fn the_sample_is_imported_once_and_found_again() {
    let cluster = Cluster::start();
    let file = sample().to_str().unwrap();
    let report = cluster.json(["import", "--top", "5", file]);
    assert_eq!(report["created"], 20_000);
    assert_eq!(report["refused"], 0);
    assert_eq!(report["top"].as_array().unwrap().len(), 5);
    assert!(report["transfers_per_second"].as_u64() > Some(0));
    assert!(report["batch_latency_us"]["p50"].as_u64() > Some(0));
    assert_books(&cluster.way(), sample());

    // The five largest, from the file alone.
    let text = std::fs::read_to_string(sample()).unwrap();
    let mut credits = std::collections::BTreeMap::<&str, u64>::new();
    for line in text.lines().skip(1) {
        let fields: Vec<&str> = line.split(',').collect();
        *credits.entry(fields[3]).or_default() +=
            fields[4].replace('.', "").parse::<u64>().unwrap();
    }
    let mut largest: Vec<_> = credits.into_iter().collect();
    largest.sort_by_key(|(name, cents)| (std::cmp::Reverse(*cents), *name));
    for (listed, (name, cents)) in report["top"].as_array().unwrap().iter().zip(&largest) {
        assert_eq!(listed["name"], format!("terminal {name}"));
        assert_eq!(
            listed["credits_posted"],
            format!("{}.{:02}", cents / 100, cents % 100)
        );
    }

    // A second run changes nothing, and says so.
    let before = cluster.wait_until_level();
    let again = cluster.ok(["import", file]);
    assert!(again.contains("Nothing changed"), "{again}");
    let after = cluster.wait_until_level();
    for (before, after) in nodes(&before).zip(nodes(&after)) {
        assert_eq!(before["transfer_count"], after["transfer_count"]);
        assert_eq!(before["account_count"], after["account_count"]);
    }

    // So does one that cannot rely on the progress record, since the file grew at its front.
    let (header, rows) = text.split_once('\n').unwrap();
    let longer = cluster.path().join("longer.csv");
    std::fs::write(
        &longer,
        format!("{header}\n999999,2024-03-01T00:00:00Z,1,1,1.00,0,0\n{rows}"),
    )
    .unwrap();
    let report = cluster.json(["import", longer.to_str().unwrap()]);
    assert_eq!(
        (&report["created"], &report["existed"]),
        (&1.into(), &20_000.into())
    );

    let report = cluster.json(["verify"]);
    assert_eq!(report["ok"], true);
    assert_eq!(report["nodes"].as_array().unwrap().len(), 3);
    let sums = &report["ledgers"][0];
    assert_eq!(sums["debits_posted"], sums["credits_posted"]);

    // Down and up again finds the data.
    cluster.ok(["cluster", "down"]);
    let status = cluster.status();
    assert!(
        nodes(&status).all(|node| node["process"] == "stopped"),
        "{status:#}"
    );
    cluster.ok(["cluster", "up"]);
    assert_books(&cluster.way(), &longer);
    cluster.ok(["verify"]);
}

#[test]
fn commands_may_be_run_twice() {
    let cluster = Cluster::start();
    let again = cluster.ok(["cluster", "up"]);
    assert_eq!(again.matches("running already").count(), 3, "{again}");

    let follower = cluster.json(["cluster", "kill", "follower"])["nodes"][0]["id"].to_string();
    let again = cluster.ok(["cluster", "kill", follower.as_str()]);
    assert!(again.contains("not running"), "{again}");
    cluster.ok(["cluster", "up"]);

    cluster.ok(["cluster", "pause", follower.as_str()]);
    let status = cluster.status();
    assert!(
        nodes(&status).any(|node| node["process"] == "paused" && node["reachable"] == false),
        "{status:#}"
    );
    let again = cluster.ok(["cluster", "pause", follower.as_str()]);
    assert!(again.contains("nothing to do"), "{again}");
    cluster.ok(["cluster", "resume", follower.as_str()]);
    cluster.wait_until_level();

    let to: u64 = if cluster.wait_for_leader() == 3 { 1 } else { 3 };
    let moved = cluster.json(["cluster", "transfer-leader", &to.to_string()]);
    assert_eq!(moved["leader"], to);
    cluster.wait_for("the new leader", |status| leader(status) == Some(to));
    // Each counts from its own start, and one of them was restarted above.
    cluster.wait_for("the elections since each node's start", |status| {
        let counts = || nodes(status).filter_map(|node| node["election_count"].as_u64());
        counts().all(|count| count >= 1) && counts().max() >= Some(2)
    });

    cluster.ok(["cluster", "down"]);
    let again = cluster.ok(["cluster", "down"]);
    assert_eq!(again.matches("not running").count(), 3, "{again}");
}

#[test]
fn a_directory_of_another_size_is_refused() {
    let cluster = Cluster::start_nodes(1, &[]);
    let output = cluster.run(["cluster", "up", "--nodes", "5"]);
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&output.stderr).contains("[USAGE]"));
}

#[test]
fn a_short_measurement_balances() {
    let cluster = Cluster::start();
    let shape = ["bench", "--account-count", "100", "--transfer-count"];
    for further in [
        &[
            "20000",
            "--transfer-batch-size",
            "1000",
            "--clients",
            "2",
            "--warmup",
            "2000",
        ][..],
        &["2000", "--callers", "50", "--id-order", "random"],
        &[
            "5000",
            "--account-count-hot",
            "2",
            "--transfer-pending",
            "--id-order",
            "reversed",
        ],
        &[
            "1000",
            "--callers",
            "10",
            "--rate",
            "1000",
            "--id-order",
            "sequential",
        ],
    ] {
        let report = cluster.json(shape.iter().chain(further));
        assert_eq!(report["balances_ok"], true, "{report:#}");
        assert!(report["transfers_per_second"].as_u64() > Some(0));
        assert!(report["latency_us"]["p99"].as_u64() >= report["latency_us"]["p50"].as_u64());
        assert_eq!(report["settings"]["account_count"], 100);
        let nodes = report["nodes"].as_array().unwrap();
        assert_eq!(nodes.len(), 3, "what the run cost each node: {report:#}");
        for node in nodes {
            let bytes = |field: &str| node[field].as_u64().unwrap();
            assert!(bytes("rss_bytes") > 1 << 20);
            assert!(bytes("log_bytes") > 0 && bytes("log_bytes") < bytes("disk_bytes"));
        }
    }
    // A hundred calls a second, and room for 64 under way: one that was answered only when there were 64 would be late by
    // more than half a second.
    let paced = ["2000", "--transfer-batch-size", "10", "--rate", "1000"];
    let report = cluster.json(shape.iter().chain(&paced));
    assert_eq!(report["settings"]["in_flight"], 64);
    let p50 = report["latency_us"]["p50"].as_u64();
    assert!(p50 < Some(500_000), "{report:#}");
    for (shape, duration, phases, finding) in [
        ("ramp", sized("2s", "5s"), 10, "kept_up_per_second"),
        ("spike", "5s", 3, "normal_again_s"),
    ] {
        let offered = ["--rate", "200", "--callers", "50", "--duration", duration];
        let report = cluster.json(["bench", "--shape", shape].iter().chain(&offered));
        assert_eq!(report["phases"].as_array().map(Vec::len), Some(phases));
        assert!(report["finding"][finding].is_u64(), "{report:#}");
        assert_eq!(report["balances_ok"], true);
    }
    let contention =
        cluster.json(
            shape
                .iter()
                .chain(&[sized("20000", "100000"), "--shape", "contention"]),
        );
    assert!(contention["finding"]["hot_of_uniform_percent"].as_u64() > Some(0));
    let lookups = cluster.json(
        shape
            .iter()
            .chain(&["5000", "--lookups", "--callers", "20"]),
    );
    assert_eq!(
        (&lookups["transfers"], &lookups["amount_expected"]),
        (&5_000.into(), &"0".into())
    );
    assert_eq!(lookups["refused"], serde_json::json!({}));
    if cfg!(target_os = "linux") {
        assert!(
            lookups["nodes"][0]["cpu_us"].as_u64() > Some(0),
            "{lookups:#}"
        );
    }
    let began = Instant::now();
    let timed = cluster.json(["bench", "--account-count", "100", "--duration", "1s"]);
    assert!(began.elapsed() >= Duration::from_secs(1));
    assert!(timed["elapsed_us"].as_u64() >= Some(1_000_000), "{timed:#}");
    assert_eq!(timed["balances_ok"], true);
    cluster.ok(["verify"]);
}

#[test]
fn the_wallet_mix_hits_balance_limits_and_recognises_retries() {
    let cluster = Cluster::start_nodes(1, &[]);
    let command = "bench --mix wallet --account-distribution zipfian --account-count 9000 \
        --transfer-count 10000 --transfer-batch-size 250 --warmup 1000";
    let report = cluster.json(command.split(' '));
    assert_eq!(report["balances_ok"], true);
    assert_eq!(report["refused"], serde_json::json!({}));
    assert_eq!(report["transfers"], 10_000);
    assert_eq!(report["settings"]["id_order"], "random");
    for name in "payments holds captures declined overdrafts_declined retries reads".split(' ') {
        assert!(report["wallet"][name].as_u64() > Some(0), "{report:#}");
    }
    for flag in ["--lookups", "--transfer-pending", "--callers=1"] {
        let output = cluster.run(["bench", "--mix", "wallet", flag]);
        assert_eq!(output.status.code(), Some(2), "{flag}");
        assert!(String::from_utf8_lossy(&output.stderr).contains("--mix wallet cannot"));
    }
}

#[test]
fn slow_writes_are_told_of_with_where_the_time_went() {
    let cluster = Cluster::start_with(&[("FARTHING_NODE_LOG_SLOW_MS", "1")]);
    let leader = cluster.wait_for_leader();
    cluster.ok(["import", sample().to_str().unwrap()]);
    let log = cluster
        .path()
        .join(format!("cluster/node-{leader}/node.log"));
    let log = std::fs::read_to_string(log).unwrap();
    // Nodes write as well, and may be slow.
    let mut told = log.lines().filter(|line| line.contains("slow write"));
    let told = told.find(|line| line.contains("client/admin"));
    let told = told.expect("a batch takes more than 1 ms");
    for part in ["took_ms=", "queued_ms=", "committed_ms="] {
        assert!(told.contains(part), "{told}");
    }
    // Questions come on streams, whose messages are told of one by one.
    let shape = [
        "bench",
        "--account-count",
        "100",
        "--transfer-count",
        "5000",
    ];
    cluster.ok(shape.iter().chain(&["--lookups", "--callers", "300"]));
    let logs = (1..=3).map(|id| cluster.path().join(format!("cluster/node-{id}/node.log")));
    let told = logs.map(|log| std::fs::read_to_string(log).unwrap());
    let told = told.collect::<String>();
    let mut told = told.lines().filter(|line| line.contains("slow query"));
    assert!(told.any(|line| line.contains("Packed/LookupStream")));
}

#[test]
fn a_node_stops_when_its_data_directory_is_gone() {
    let cluster = Cluster::start();
    let node = cluster.path().join("cluster/node-2");
    std::fs::rename(node.join("data"), node.join("gone")).unwrap();
    cluster.wait_for("node 2 to stop", |status| {
        let log = std::fs::read_to_string(node.join("node.log")).unwrap();
        log.contains("was deleted or replaced")
            && super::support::nodes(status)
                .filter(|it| it["process"] == "running")
                .count()
                == 2
    });
}
