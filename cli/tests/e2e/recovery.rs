//! The runbooks for a local cluster that has lost its data or is stopped by a log entry.

use std::process::Child;
use std::time::{Duration, Instant};

use super::support::{Cluster, nodes};

/// A command that is killed when dropped.
struct Background(Child);

impl Drop for Background {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn fails(cluster: &Cluster, command: &str, expected: &str) {
    let output = cluster.run(command.split(' '));
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(
        !output.status.success() && said.contains(expected),
        "{command}: {said}"
    );
}

#[test]
fn a_cluster_without_its_data_starts_no_second_history() {
    let cluster = Cluster::start_nodes(1, &[]);
    cluster.open_ledger("840", "USD");
    cluster.ok(["cluster", "down"]);
    let (data, moved) = (
        cluster.path().join("cluster/node-1/data"),
        cluster.path().join("cluster/node-1/moved"),
    );
    std::fs::rename(&data, moved).unwrap();
    fails(&cluster, "cluster up", "has its data");
    fails(&cluster, "cluster restart all", "has its data");

    let config = data.with_file_name("node.toml");
    let text = std::fs::read_to_string(&config).unwrap();
    std::fs::write(config, text.replace("\"data\"", "\"moved\"")).unwrap();
    cluster.ok(["cluster", "up"]);
    assert!(cluster.ok(["ledger", "list"]).contains("USD"));
}

#[test]
fn a_fatal_entry_is_discarded_and_the_backup_continues() {
    let cluster = Cluster::start_with(&[(
        "FARTHING_NODE_FAILPOINTS",
        "state.poison=return(broken:666)",
    )]);
    let ok = |command: &str| cluster.ok(command.split(' '));
    let pay = |amount: &str| {
        format!("transaction create --debit cash --credit shop --key k{amount} --amount {amount}")
    };
    let credits = || cluster.json(["account", "get", "shop"])[0]["credits_posted"].clone();
    cluster.open_ledger("840", "USD");
    ok("account create --ledger 840 cash");
    ok("account create --ledger 840 shop");
    let backup = cluster.path().join("backup");
    let backup = backup.to_str().unwrap();
    cluster.ok(["backup", "create", backup]);
    let follower = Background(
        cluster
            .command_of(&["backup", "follow", backup, "--every", "200ms"])
            .spawn()
            .unwrap(),
    );
    ok(&pay("1.00"));
    fails(&cluster, "cluster discard-entry 5", "is running");

    let client = Background(
        cluster
            .command_of(&[])
            .args(pay("6.66").split(' '))
            .spawn()
            .unwrap(),
    );
    cluster.wait_for("the loss of quorum", |status| {
        nodes(status).filter(|node| node["pid"].is_null()).count() >= 2
    });
    drop(client);
    ok("cluster down");
    let (data, index) = (1..=3)
        .find_map(|id| {
            let data = format!("{}/cluster/node-{id}/data", cluster.path().display());
            let index = cluster.json(["inspect", &data])["fatal_entry"]["index"].as_u64()?;
            Some((data, index))
        })
        .unwrap();
    let shown = cluster.ok(["inspect", &data]);
    assert!(
        shown.contains(&format!("STOPPED: log entry {index} ")) && shown.contains("client/admin"),
        "{shown}"
    );
    fails(
        &cluster,
        &format!("cluster discard-entry {}", index - 1),
        "has applied",
    );
    fails(
        &cluster,
        &format!("cluster discard-entry {}", index + 1),
        "no node exited",
    );
    ok(&format!("cluster discard-entry {index}"));
    let saved = std::fs::read_to_string(format!("{data}/discarded/{index}/entries.jsonl")).unwrap();
    assert!(saved.contains(r#""key":"k6.66""#), "{saved}");
    ok("cluster up");
    ok(&pay("2.00"));
    assert_eq!(credits(), "3.00");
    ok("verify");

    let last = cluster.wait_until_level()["nodes"][0]["applied_index"]
        .as_u64()
        .unwrap();
    let begun = Instant::now();
    while cluster.json(["backup", "list", backup])[0]["reaches_index"].as_u64() < Some(last) {
        assert!(
            begun.elapsed() < Duration::from_secs(120),
            "the backup stalls"
        );
        std::thread::sleep(Duration::from_millis(100));
    }
    drop(follower);
    ok("cluster kill all");
    std::fs::remove_dir_all(cluster.path().join("cluster")).unwrap();
    cluster.ok(["backup", "restore", backup, "--nodes", "1"]);
    ok("cluster up");
    assert_eq!(credits(), "3.00");
}
