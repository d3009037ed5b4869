//! What a scraper and a service manager see of nodes.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use farthing_client::events::Cursor;
use farthing_commands::cli::metrics::{BackupMetrics, SinkMetrics};
use farthing_commands::local::Layout;
use farthing_support::metrics::page;

use super::edge::process;
use super::support::Cluster;

/// The status line and the body of an answer.
pub(crate) fn get(address: SocketAddr, path: &str) -> (String, String) {
    let mut stream = TcpStream::connect(address).unwrap();
    let request = format!("GET {path} HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    let (head, body) = answer.split_once("\r\n\r\n").unwrap();
    let status = head.lines().next().unwrap().to_owned();
    (status, body.to_owned())
}

/// Where the nodes answer scrapers, by id.
pub(super) fn addresses(cluster: &Cluster) -> BTreeMap<u64, SocketAddr> {
    let layout = Layout::new(cluster.path().join("cluster"));
    let nodes = layout.existing().unwrap().nodes;
    let addresses = nodes
        .iter()
        .map(|node| (node.id, node.admin_address.unwrap()));
    addresses.collect()
}

/// The value of a sample, named with its labels.
pub(crate) fn value(page: &str, sample: &str) -> f64 {
    let found = page.lines().find_map(|line| {
        let (name, value) = line.rsplit_once(' ')?;
        (name == sample).then(|| value.parse().unwrap())
    });
    found.unwrap_or_else(|| panic!("no {sample} in\n{page}"))
}

/// Waits until the leader's gauges of peers have samples. The reference takes its labels from them.
fn await_probes(addresses: &BTreeMap<u64, SocketAddr>) {
    let is_complete = |address: &SocketAddr| {
        let (_, page) = get(*address, "/metrics");
        let gauges = [
            "behind_entries",
            "clock_offset_seconds",
            "round_trip_seconds",
        ];
        gauges
            .iter()
            .all(|gauge| page.matches(&format!("\nfarthing_peer_{gauge}{{")).count() == 2)
    };
    let begun = Instant::now();
    while !addresses.values().any(is_complete) {
        assert!(begun.elapsed() < Duration::from_secs(30));
        std::thread::sleep(Duration::from_millis(50));
    }
}

#[test]
fn a_scraper_sees_what_happens_and_a_probe_whether_clients_are_served() {
    let cluster = Cluster::start();
    let addresses = addresses(&cluster);
    cluster.ok([
        "bench",
        "--transfer-count",
        "20000",
        "--account-count",
        "100",
    ]);
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let client = cluster.way().client().connect().await.unwrap();
        let mut cursor = Cursor::open(&client, "receipts").await.unwrap();
        cursor.claim(1).await.unwrap();
    });
    await_probes(&addresses);
    let pages = addresses.values().map(|address| {
        let (status, page) = get(*address, "/metrics");
        assert!(status.contains("200"), "{status}");
        assert!(page.ends_with("# EOF\n"), "{page}");
        page
    });
    let pages: Vec<String> = pages.collect();
    let leads = |page: &&String| value(page, "farthing_leads") == 1.0;
    let leaders: Vec<&String> = pages.iter().filter(leads).collect();
    let [leader] = leaders.as_slice() else {
        panic!("{} lead", leaders.len());
    };
    assert!(value(leader, "farthing_transfers_total") >= 20_000.0);
    assert_eq!(value(leader, "farthing_accounts"), 100.0);
    for stage in [
        "queue",
        "commit",
        "replicate",
        "sync",
        "apply",
        "reply",
        "write",
    ] {
        let count = format!("farthing_stage_seconds_count{{stage=\"{stage}\"}}");
        assert!(value(leader, &count) >= 3.0, "{stage}");
    }
    let late = value(leader, "farthing_cursor_behind_events{cursor=\"receipts\"}");
    assert!(late >= 20_000.0, "{late}");
    let behind = leader
        .lines()
        .filter(|line| line.starts_with("farthing_peer_behind_entries{"));
    assert_eq!(behind.count(), 2);
    // Whether this gauge has samples yet depends on how long the test took.
    let steady: String = leader
        .split_inclusive('\n')
        .filter(|line| !line.starts_with("farthing_record_namespace_used_ratio{"))
        .collect();
    reference(&steady, &process::metrics(&cluster));

    let others: Vec<u64> = addresses.keys().copied().skip(1).collect();
    let first = *addresses.values().next().unwrap();
    assert_eq!(get(first, "/ready").1, "yes\n");
    for id in others {
        cluster.ok(["cluster", "kill", &id.to_string()]);
    }
    let begun = Instant::now();
    while !get(first, "/ready").0.contains("503") {
        assert!(begun.elapsed() < Duration::from_secs(10));
    }
    assert_eq!(get(first, "/live").1, "yes\n");
    assert!(get(first, "/accounts").0.contains("404"));
}

/// The page about metrics tells those that there are.
fn reference(node: &str, edge: &str) {
    let text = format!(
        "# Metrics\n\n<!-- Generated. Regenerate with `REWRITE_GOLDEN=1 make test ONLY=metrics`. -->\n\n\
         A node serves `/metrics` at its `admin_address`, and an edge or another service at its `--metrics` address. \
         The format is OpenMetrics 1.0. Counters end in `_total`. Times are in seconds, and sizes in bytes.\n\n## Nodes\n\n{}\n## Edges\n\n{}",
        table(node),
        table(edge)
    );
    let text = format!(
        "{text}\n## Sinks\n\nFrom `farthing sink run KIND --metrics ADDRESS`.\n\n{}\n## Backups\n\nFrom `farthing backup follow --metrics ADDRESS`.\n\n{}",
        table(&page(&SinkMetrics::default().registry())),
        table(&page(&BackupMetrics::default().registry()))
    );
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/metrics.md");
    let there = std::fs::read_to_string(path).unwrap();
    // What follows is about programs that are not in this test.
    let end = there.find("\n## Payouts\n");
    let rest = &there[end.unwrap_or(there.len())..];
    farthing_testkit::golden::check(path, text + rest);
}

/// A row for each metric of a page for scrapers.
fn table(page: &str) -> String {
    let mut text = String::from("| metric | kind | labels | what it is |\n|---|---|---|---|\n");
    let mut about = "";
    for line in page.lines() {
        if let Some(help) = line.strip_prefix("# HELP ") {
            about = help.split_once(' ').unwrap().1.trim_end_matches('.');
        }
        let Some((name, kind)) = line
            .strip_prefix("# TYPE ")
            .and_then(|line| line.split_once(' '))
        else {
            continue;
        };
        let sample = page.lines().find(|line| line.starts_with(name));
        let labels = sample.and_then(|sample| sample.split_once('{'));
        let labels = labels.map_or("", |(_, labels)| labels.split_once('}').unwrap().0);
        let labels = labels.split(',').filter_map(|label| label.split_once('='));
        let labels: Vec<String> = labels
            .filter(|(label, _)| *label != "le")
            .map(|(label, _)| format!("`{label}`"))
            .collect();
        // OpenMetrics names a counter without its suffix.
        let name = name.trim_end_matches("_total");
        let suffix = if kind == "counter" { "_total" } else { "" };
        let labels = labels.join(", ");
        let _ = writeln!(text, "| `{name}{suffix}` | {kind} | {labels} | {about} |");
    }
    text
}
