//! Certificates as an operator handles them: renewed under load, revoked, and left out aloud.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use farthing_client::{Account, AccountId, Client};
use farthing_commands::connect::Way;
use farthing_testkit::sized;
use tokio::runtime::Runtime;

use super::edge::process::{Edge, prepared};
use super::support::{Cluster, payment, succeeded};

const LEDGER: u32 = 9;

async fn prepare(client: &Client) {
    let account = |id| Account {
        id: AccountId(id),
        ledger: LEDGER,
        code: 1,
        ..Account::default()
    };
    let outcomes = client.create_accounts(vec![account(1), account(2)]).await;
    assert!(outcomes.unwrap().iter().all(|it| it.is_success()));
}

/// Pays one at a time until it is told to stop; how many were paid. The first that fails ends it.
async fn pay(
    client: Client,
    from: u128,
    stop: Arc<AtomicBool>,
) -> Result<u128, farthing_client::Error> {
    let mut count = 0;
    while !stop.load(Ordering::Relaxed) {
        let transfer = payment(LEDGER, from + count);
        let outcomes = client.create_transfers(vec![transfer]).await?;
        assert!(outcomes[0].is_success(), "{outcomes:?}");
        count += 1;
    }
    Ok(count)
}

pub(crate) fn as_client(cluster: &Cluster, name: &str) -> Way {
    let folder = format!("cluster/certs/client-{name}");
    Way {
        identity: Some(cluster.path().join(folder)),
        ..cluster.way()
    }
}

fn may_pay(cluster: &Cluster, holder: &str) {
    cluster.ok(["role", "set", "payer", "transfer,read,open_accounts"]);
    cluster.ok(["role", "assign", holder, "payer"]);
}

/// Whom the first node trusts.
fn authorities(cluster: &Cluster) -> Vec<String> {
    let folder = cluster.path().join("cluster/certs/node-1");
    let sides = ["clients", "peers"].map(|side| folder.join(side).join("ca.pem"));
    sides
        .map(|path| std::fs::read_to_string(path).unwrap())
        .to_vec()
}

#[test]
fn every_certificate_is_renewed_under_load_and_nothing_fails() {
    let cluster = Cluster::start();
    cluster.ok(["cert", "client", "shop"]);
    may_pay(&cluster, "client/shop");
    let way = as_client(&cluster, "shop");
    let stop = Arc::new(AtomicBool::new(false));
    let runtime = Runtime::new().unwrap();
    let builder = way.client().deadline(Duration::from_secs(20));
    let client = runtime.block_on(builder.connect()).unwrap();
    runtime.block_on(prepare(&client));
    let paying: Vec<_> = (1..=sized(1_u128, 4))
        .map(|payer| runtime.spawn(pay(client.clone(), payer << 64, Arc::clone(&stop))))
        .collect();
    let all = ["node/1", "node/2", "node/3", "client/admin", "client/shop"];
    for _ in 0..sized(1, 3) {
        let renewed = cluster.json(["cert", "renew"].iter().chain(&all));
        assert!(renewed["certificates"].as_array().unwrap().len() >= 8);
        // Everybody connects anew to a node that starts, and to whoever leads then.
        cluster.ok(["cluster", "restart", "leader"]);
    }
    // Then whoever issued them. Nodes look every second.
    let before = authorities(&cluster);
    for step in ["trust", "issue", "forget"] {
        cluster.ok(["cert", "authority", step]);
        std::thread::sleep(Duration::from_millis(2_500));
        cluster.ok(["cluster", "restart", "leader"]);
    }
    let after = authorities(&cluster);
    assert!(!after.iter().any(|authority| before.contains(authority)));
    stop.store(true, Ordering::Relaxed);
    let mut paid = 0;
    for payer in paying {
        paid += runtime.block_on(payer).unwrap().expect("no payment fails");
    }
    let found = runtime.block_on(client.lookup_accounts(&[AccountId(2)]));
    assert_eq!(found.unwrap()[0].unwrap().credits_posted, paid);
    assert!(paid > 100, "{paid}");
    cluster.ok(["verify"]);
}

#[test]
fn whoever_is_revoked_is_out_within_five_seconds() {
    let cluster = Cluster::start();
    cluster.ok(["cert", "client", "mallory"]);
    may_pay(&cluster, "client/mallory");
    let way = as_client(&cluster, "mallory");
    let runtime = Runtime::new().unwrap();
    let client = runtime.block_on(way.client().connect()).unwrap();
    runtime.block_on(prepare(&client));
    let stop = Arc::new(AtomicBool::new(false));
    let quick = client.with_deadline(Duration::from_secs(1));
    let paying = runtime.spawn(pay(quick, 1, Arc::clone(&stop)));
    cluster.ok(["cert", "revoke", "client/mallory"]);
    let begun = Instant::now();
    let error = runtime.block_on(async {
        let end = tokio::time::timeout(Duration::from_secs(10), paying).await;
        end.expect("it still pays").unwrap().unwrap_err()
    });
    // A second of it is the deadline of the payment that was under way.
    assert!(begun.elapsed() < Duration::from_secs(5), "{error}");
    let error = runtime.block_on(way.client().deadline(Duration::from_secs(4)).connect());
    let error = error.unwrap_err().to_string();
    assert!(error.contains("it was revoked"), "{error}");
    cluster.ok(["verify"]);
    let listed = cluster.ok(["cert", "list"]);
    assert!(
        listed.contains("client/mallory") && listed.contains("revoked"),
        "{listed}"
    );
}

#[test]
fn who_has_no_certificate_is_told_what_to_do() {
    let cluster = Cluster::start_nodes(1, &[]);
    let endpoint = cluster.way().endpoints[0].clone();
    // From elsewhere, where no certificate is found by itself.
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_farthing"))
        .args(["--dir", "/nonexistent", "--deadline", "1s"])
        .args(["--endpoints", &endpoint, "ledger", "list"])
        .output()
        .unwrap();
    let errors = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(output.status.code(), Some(3), "{errors}");
    assert!(errors.contains("--identity"), "{errors}");
    let refused = cluster.run(["cluster", "up", "--insecure"]);
    let errors = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert!(errors.contains("created with TLS"), "{errors}");
}

#[test]
fn a_cluster_without_certificates_is_made_aloud() {
    let dir = tempfile::tempdir().unwrap();
    let run = |arguments: &[&str]| {
        let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_farthing"));
        command.arg("--dir").arg(dir.path()).args(arguments);
        command.output().unwrap()
    };
    succeeded(run(&["cluster", "up", "--insecure", "--nodes", "1"]));
    let listed = run(&["ledger", "list"]);
    succeeded(run(&["cluster", "kill", "all"]));
    succeeded(listed);
    assert!(!dir.path().join("certs").exists());
}

/// An edge looks at its folder as a node does.
#[test]
fn whoever_is_revoked_is_out_at_edges_too() {
    let (cluster, runtime) = prepared(1, "berlin");
    let edge = Edge::start(&cluster, "127.0.0.1:0");
    let way = as_client(&cluster, "stranger");
    let paying = runtime.block_on(async {
        let client = way.client().connect().await.unwrap();
        let client = client.with_deadline(Duration::from_secs(1));
        client.edge(&edge.address).unwrap()
    });
    runtime.block_on(paying.status()).unwrap();
    cluster.ok(["cert", "revoke", "client/stranger"]);
    let begun = Instant::now();
    while runtime.block_on(paying.status()).is_ok() {
        assert!(begun.elapsed() < Duration::from_secs(5), "it is served");
        std::thread::sleep(Duration::from_millis(100));
    }
}
