//! Many connections, and one client that wants everything: the others must hardly notice.
//!
//! `FARTHING_CONNECTIONS` names how many the nodes have at least (300); every one of the SDK's clients has some. With it payments count that
//! are made within a second; without it, when other tests run beside, within the SDK's deadline.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use farthing_client::{Account, AccountId, Client, Error, Transfer, ids};
use futures::future::join_all;
use tokio::runtime::Runtime;
use tokio::time::interval;

use super::certificates::as_client;
use super::support::{Cluster, nodes, payment};

const LEDGER: u32 = 5;
/// What the modest one offers in a second.
const OFFERED: u64 = 100;
/// Whoever stands at a till does not wait longer.
const IN_TIME: Duration = Duration::from_secs(1);

/// How many payments it offers in all.
fn offers() -> u64 {
    OFFERED * farthing_testkit::sized(2, 5)
}

fn connections() -> Option<u64> {
    let named = std::env::var("FARTHING_CONNECTIONS").ok();
    named.map(|count| count.parse().unwrap())
}

fn transfer() -> Transfer {
    payment(LEDGER, ids::new())
}

/// Single payments by the clock, whatever the answers take: how many were made in time, and p50 and p99 of all, late ones too.
async fn modest(client: &Client) -> (u64, [Duration; 2]) {
    let mut due = interval(Duration::from_secs(1) / OFFERED as u32);
    let mut paying = Vec::new();
    for _ in 0..offers() {
        due.tick().await;
        let client = client.clone();
        paying.push(tokio::spawn(async move {
            let begun = Instant::now();
            let made = client.create_transfers(vec![transfer()]).await;
            (begun.elapsed(), made.is_ok_and(|made| made[0].is_success()))
        }));
    }
    let took = join_all(paying).await;
    let mut took: Vec<_> = took.into_iter().map(Result::unwrap).collect();
    took.sort_unstable();
    let counts =
        |(took, made): &&(Duration, bool)| *made && (connections().is_none() || *took <= IN_TIME);
    let percentiles = [50, 99].map(|percent| took[took.len() * percent / 100].0);
    (took.iter().filter(counts).count() as u64, percentiles)
}

/// Full batches, as many at a time as it can.
async fn greedy(client: Client, stop: Arc<AtomicBool>, made: Arc<AtomicU64>) {
    while !stop.load(Ordering::Relaxed) {
        let batch: Vec<Transfer> = (0..8_000).map(|_| transfer()).collect();
        match client.create_transfers(batch).await {
            Ok(outcomes) => drop(made.fetch_add(outcomes.len() as u64, Ordering::Relaxed)),
            Err(Error::Overloaded { .. } | Error::Deadline { .. }) => {}
            Err(error) => panic!("{error}"),
        }
    }
}

#[test]
fn whoever_wants_everything_costs_the_others_little() {
    let cluster = Cluster::start();
    cluster.ok(["role", "set", "payer", "transfer,read,open_accounts"]);
    for name in ["modest", "greedy"] {
        cluster.ok(["cert", "client", name]);
        cluster.ok(["role", "assign", &format!("client/{name}"), "payer"]);
    }
    let idle = connections().unwrap_or(300);
    let runtime = Runtime::new().unwrap();
    let connect = |name| {
        let way = as_client(&cluster, name);
        runtime.block_on(async { way.client().connect().await })
    };
    let (paying, hungry) = (connect("modest").unwrap(), connect("greedy").unwrap());
    let account = |id| Account {
        id: AccountId(id),
        ledger: LEDGER,
        code: 1,
        ..Account::default()
    };
    let accounts = vec![account(1), account(2)];
    let opened = runtime.block_on(async { paying.create_accounts(accounts).await });
    assert!(opened.unwrap().iter().all(|it| it.is_success()));
    let alone = runtime.block_on(modest(&paying));

    let way = as_client(&cluster, "modest");
    let mut others = Vec::new();
    let open = || {
        let statuses = runtime.block_on(paying.statuses()).into_iter();
        let open = statuses.map(|(_, status)| status.unwrap().connections.unwrap().open);
        open.sum::<u64>()
    };
    while open() < idle {
        let some = runtime.block_on(async {
            let some = (0..50).map(|_| way.client().connect());
            join_all(some).await
        });
        others.extend(some.into_iter().map(Result::unwrap));
    }
    let (stop, made) = (Arc::new(AtomicBool::new(false)), Arc::default());
    let hungry: Vec<_> = (0..32)
        .map(|_| greedy(hungry.clone(), Arc::clone(&stop), Arc::clone(&made)))
        .map(|greedy| runtime.spawn(greedy))
        .collect();
    std::thread::sleep(Duration::from_secs(1));
    let beside = runtime.block_on(modest(&paying));
    let status = cluster.status();
    let connections = open();
    stop.store(true, Ordering::Relaxed);
    runtime.block_on(join_all(hungry));
    let held = nodes(&status).filter_map(|node| node["rss_bytes"].as_u64());
    let held = held.max().unwrap() >> 20;
    eprintln!(
        "alone {alone:?}; beside {} connections and {} greedy payments {beside:?}; at most {held} MiB a node",
        connections,
        made.load(Ordering::Relaxed)
    );
    assert_eq!(alone.0, offers());
    assert!(beside.0 * 10 >= alone.0 * 9, "{beside:?} of {alone:?}");
    assert!(held < 2_048, "{held} MiB");
}
