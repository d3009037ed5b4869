//! A backup that follows a cluster under load, restored to moments that nobody chose, and a cluster that has lost most nodes.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::Value;

use super::payments::named_or_made;
use super::support::{Cluster, finished, node_environment, nodes, succeeded};

/// Moments that are restored; `FARTHING_RESTORES` names another number.
const RESTORES: u64 = 3;

/// A cluster in another directory than the test's own.
struct Other(PathBuf);

impl Other {
    fn command(&self, args: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_farthing"));
        command
            .arg("--dir")
            .arg(&self.0)
            .args(args)
            .envs(node_environment());
        command.stdin(Stdio::null());
        command
    }

    fn ok(&self, args: &[&str]) -> String {
        succeeded(self.command(args).output().unwrap())
    }

    fn json(&self, args: &[&str]) -> Value {
        serde_json::from_str(&self.ok(&[&["-o", "json"], args].concat())).unwrap()
    }
}

impl Drop for Other {
    fn drop(&mut self) {
        let _ = self.command(&["cluster", "kill", "all"]).output();
    }
}

/// The lines of an export, its header first.
fn exported(ok: impl Fn(&[&str]) -> String, out: &Path, until: Option<u64>) -> Vec<String> {
    let until = until.map(|until| until.to_string());
    let mut args = vec!["events", "export", "--out", out.to_str().unwrap()];
    args.extend(until.iter().flat_map(|until| ["--until", until]));
    ok(&args);
    let text = std::fs::read_to_string(out).unwrap();
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    lines.pop();
    lines
}

fn stopped(mut follower: Child) {
    let pid = follower.id().to_string();
    let signal = Command::new("kill").arg(&pid).status().unwrap();
    assert!(signal.success());
    assert!(follower.wait().unwrap().success());
}

#[test]
fn a_backup_that_followed_is_restored_to_any_change() {
    let cluster = Cluster::start();
    // The oldest base shall hold a change: with an empty one any earlier moment can be had, as an empty cluster.
    cluster.open_ledger("840", "USD");
    let (file, rows) = named_or_made(cluster.path(), farthing_testkit::sized(35_000, 60_000));
    let place = cluster.path().join("backups");
    let place = place.to_str().unwrap();
    let said = cluster.path().join("said");
    let follow = |base_every| {
        let args = [
            "backup",
            "follow",
            place,
            "--every",
            "300ms",
            "--base-every",
            base_every,
        ];
        let mut command = cluster.command_of(&args);
        let said = File::options().append(true).create(true).open(&said);
        command.stderr(said.unwrap()).spawn().unwrap()
    };
    let mut follower = follow("2s");
    let import = cluster.begin_import(&file);
    for part in 1..=2 {
        cluster.wait_for_transfers(part * rows as u64 / 4);
        let leader = cluster.wait_for_leader().to_string();
        cluster.ok(["cluster", "kill", leader.as_str()]);
        cluster.ok(["cluster", "restart", leader.as_str()]);
        // So does whoever follows.
        follower.kill().unwrap();
        follower.wait().unwrap();
        follower = follow("1h");
    }
    assert_eq!(finished(import)["refused"], 0);
    cluster.wait_until_level();
    let whole = exported(|args| cluster.ok(args), &cluster.path().join("whole"), None);
    let last = whole.len() as u64 - 1;
    let begun = Instant::now();
    let bases = loop {
        let bases = cluster.json(["backup", "list", place]);
        let newest = bases.as_array().unwrap().last();
        if newest.is_some_and(|base| base["reaches_sequence"].as_u64() >= Some(last)) {
            break bases;
        }
        if begun.elapsed() > Duration::from_secs(60) {
            let said = std::fs::read_to_string(&said).unwrap();
            panic!("change {last} is not kept: {bases:#}\n{said}");
        }
        std::thread::sleep(Duration::from_millis(100));
    };
    stopped(follower);
    assert_eq!(
        cluster.json(["backup", "verify", place])["wrong"],
        Value::Array(vec![])
    );

    let first = bases[0]["sequence"].as_u64().unwrap();
    let restores = std::env::var("FARTHING_RESTORES").ok();
    let restores = restores.map_or(RESTORES, |count| count.parse().unwrap());
    let seed = std::process::id().into();
    eprintln!("{restores} moments between {first} and {last}, seed {seed}");
    for number in 0..restores {
        // The last one is the last there is.
        let part = (number + 1)
            .wrapping_mul(0x9e37_79b9_7f4a_7c15)
            .wrapping_add(seed)
            % 10_000;
        let wanted = match number + 1 == restores {
            true => last,
            false => first + (last - first) * part / 10_000,
        };
        let other = Other(cluster.path().join(format!("restored-{number}")));
        let until = wanted.to_string();
        let made = other.json(&[
            "backup",
            "restore",
            place,
            "--nodes",
            "1",
            "--insecure",
            "--until-sequence",
            &until,
        ]);
        // An import sends no chains, so that every change can be had.
        assert_eq!(made["sequence"], wanted, "{made:#}");
        other.ok(&["cluster", "up"]);
        other.ok(&["verify"]);
        let lines = exported(|args| other.ok(args), &other.0.join("export"), Some(wanted));
        let expected = &whole[1..=wanted as usize];
        assert!(lines[1..] == *expected, "the changes up to {wanted} differ");
    }
    // A cluster that came out of a backup is another one, and does not go on with that backup.
    let restored = Other(cluster.path().join(format!("restored-{}", restores - 1)));
    restored.ok(&["cluster", "up"]);
    let foreign = restored.command(&["backup", "follow", place]).output();
    let said = String::from_utf8_lossy(&foreign.unwrap().stderr).into_owned();
    assert!(said.contains("holds backups of cluster"), "{said}");
    // Without its description a cluster is still somebody's.
    restored.ok(&["cluster", "down"]);
    std::fs::remove_file(restored.0.join("cluster.toml")).unwrap();
    let over = restored.command(&["backup", "restore", place]).output();
    let said = String::from_utf8_lossy(&over.unwrap().stderr).into_owned();
    assert!(said.contains("restore cluster.toml"), "{said}");
    assert!(restored.0.join("node-1").exists());
    // What is there already is not touched, and a moment before the first base cannot be had, nor one after the last change.
    let taken = cluster.run(["backup", "restore", place]);
    assert_eq!(taken.status.code(), Some(2));
    let other = Other(cluster.path().join("early"));
    let mut early = other.command(&["backup", "restore", place, "--until-time", "2020-01-01"]);
    let early = early.output().unwrap();
    assert_eq!(early.status.code(), Some(2));
    let said = String::from_utf8_lossy(&early.stderr).into_owned();
    assert!(said.contains("oldest base"), "{said}");
    let mut late = other.command(&["backup", "restore", place, "--until-time", "2100-01-01"]);
    let said = late.output().unwrap().stderr;
    let said = String::from_utf8_lossy(&said).into_owned();
    assert!(said.contains("before the requested time"), "{said}");
}

#[test]
fn a_restored_cluster_of_three_goes_on_and_damage_is_found() {
    let cluster = Cluster::start();
    let sample = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../cluster/sample/payments.csv"
    );
    cluster.ok(["import", sample]);
    let place = cluster.path().join("backups");
    let named = place.to_str().unwrap();
    let one = cluster.json(["backup", "create", named]);
    let two = cluster.json(["backup", "create", named]);
    assert_eq!(one[0]["transfer_count"], 20_000);
    assert!(two[0]["log_index"].as_u64() >= one[0]["log_index"].as_u64());

    let other = Other(cluster.path().join("restored"));
    other.ok(&["backup", "restore", named]);
    let up = other.json(&["cluster", "up"]);
    assert_eq!(up["nodes"].as_array().unwrap().len(), 3);
    other.ok(&["verify"]);
    // The same file again: everything exists, by the ids of the old cluster.
    let again = other.json(&["import", sample]);
    assert_eq!(again["created"], 0, "{again:#}");
    let added = other.json(&["cluster", "add"]);
    assert!(added.to_string().contains('4'), "{added:#}");

    let pruned = cluster.json(["backup", "prune", named, "--keep", "1"]);
    assert!(pruned["bases"].as_u64() <= Some(1), "{pruned:#}");
    cluster.ok(["backup", "verify", named]);
    let bases = std::fs::read_dir(place.join("bases")).unwrap();
    let kept = bases.map(|base| base.unwrap().path()).next().unwrap();
    let kept: Value = serde_json::from_slice(&std::fs::read(kept).unwrap()).unwrap();
    let mut files = kept["files"].as_array().unwrap().iter();
    let file = files.find(|file| file["name"].as_str().unwrap().ends_with(".sst"));
    let file = file.unwrap();
    let damaged = place.join("files").join(format!(
        "{}/{:08x}-{}",
        kept["source"].as_str().unwrap(),
        file["crc32c"].as_u64().unwrap(),
        file["name"].as_str().unwrap()
    ));
    let mut bytes = std::fs::read(&damaged).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(&damaged, bytes).unwrap();
    let refused = cluster.run(["backup", "verify", named]);
    assert_eq!(refused.status.code(), Some(1));
    cluster.ok(["backup", "verify", "--quick", named]);
    let third = Other(cluster.path().join("third"));
    let refused = third
        .command(&["backup", "restore", named])
        .output()
        .unwrap();
    assert_eq!(refused.status.code(), Some(1));
    let status = third.command(&["cluster", "status"]).output().unwrap();
    assert_eq!(status.status.code(), Some(2), "there is no cluster");
}

#[test]
fn one_node_of_three_goes_on_when_it_is_told_to() {
    let cluster = Cluster::start();
    let sample = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../cluster/sample/payments.csv"
    );
    cluster.ok(["import", sample]);
    let refused = cluster.run(["cluster", "recover", "1", "--confirm", "x"]);
    assert_eq!(refused.status.code(), Some(2), "while it serves");
    // During an election nobody leads, and nothing is lost.
    let leader = cluster.wait_for_leader().to_string();
    cluster.ok(["cluster", "kill", leader.as_str()]);
    let refused = cluster.run(["cluster", "recover", "1", "--confirm", "x"]);
    assert_eq!(refused.status.code(), Some(2), "during an election");
    assert!(
        nodes(&cluster.status())
            .filter(|node| node["reachable"] == true)
            .count()
            == 2
    );
    // Nor is it when all are stopped and have their data.
    cluster.ok(["cluster", "down"]);
    let refused = cluster.run(["cluster", "recover", "1", "--confirm", "x"]);
    let said = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert!(said.contains("3 of 3 nodes have their data"), "{said}");
    // A leader takes a write only if a majority has answered it within the longest election timeout, and
    // one second is too little for a busy machine to start four programs.
    let mut up = cluster.command_of(&["cluster", "up"]);
    up.env("FARTHING_NODE_ELECTION_TIMEOUT_MAX_MS", "5000");
    succeeded(up.output().unwrap());
    cluster.ok(["cluster", "transfer-leader", "1"]);
    // The handover is reported before anybody has answered the new leader; a write waits for that.
    cluster.open_ledger("978", "EUR");
    let before = cluster.wait_until_level();
    let old = before["cluster_id"].as_str().unwrap().to_owned();
    // Written at node 1 alone, and acknowledged by nobody.
    for silent in ["2", "3"] {
        cluster.ok(["cluster", "pause", silent]);
    }
    let last = |status: &Value| {
        nodes(status)
            .map(|node| node["last_log_index"].as_u64())
            .max()
    };
    let there = last(&cluster.status());
    let args = [
        "account", "create", "--id", "77", "--ledger", "840", "--code", "1",
    ];
    let mut unanswered = cluster.command_of(&args).spawn().unwrap();
    let begun = Instant::now();
    while last(&cluster.status()) == there {
        assert!(begun.elapsed() < Duration::from_secs(10), "not written");
        std::thread::sleep(Duration::from_millis(20));
    }
    cluster.ok(["cluster", "kill", "1"]);
    unanswered.kill().unwrap();
    unanswered.wait().unwrap();
    for lost in ["2", "3"] {
        cluster.ok(["cluster", "kill", lost]);
        let dir = cluster.path().join(format!("cluster/node-{lost}"));
        std::fs::remove_dir_all(dir).unwrap();
    }
    let refused = cluster.run(["cluster", "recover", "1", "--confirm", "yes"]);
    assert_eq!(refused.status.code(), Some(2));
    let said = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert!(said.contains("nothing was done"), "{said}");

    // Killed when the new directory has taken the old one's place and nothing else is done.
    let args = ["cluster", "recover", "1", "--confirm", &old[..8]];
    let mut interrupted = cluster.command_of(&args);
    interrupted.env("FARTHING_NODE_FAILPOINTS", "recover.exchanged=panic");
    assert!(!interrupted.output().unwrap().status.success());
    let refused = cluster.run(["cluster", "up"]);
    let said = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert!(said.contains("farthing cluster recover 1"), "{said}");
    let made = cluster.json(["cluster", "recover", "1"]);
    assert_eq!(made["transfer_count"], 20_000);
    // The new cluster has it, and the old directory is what it was: the others could still come back.
    let kept = cluster.path().join("cluster/node-1/data.before-recovery.1");
    assert!(kept.ends_with(made["kept"].as_str().unwrap()));
    let kept = cluster.json(["inspect", kept.to_str().unwrap()]);
    let (applied, has) = (&kept["state"]["commit"]["applied"], &kept["log"]["last"]);
    assert!(
        applied["index"].as_u64() < has["index"].as_u64(),
        "{kept:#}"
    );
    cluster.ok(["cluster", "up"]);
    let status = cluster.wait_until_level();
    assert_ne!(status["cluster_id"], old.as_str());
    assert_eq!(nodes(&status).count(), 1);
    cluster.ok(["verify"]);
    cluster.ok(["account", "get", "77"]);
    // Ids of nodes that are gone are not given out again.
    cluster.ok(["cluster", "add"]);
    let ids: Vec<u64> = nodes(&cluster.status())
        .filter_map(|node| node["id"].as_u64())
        .collect();
    assert_eq!(ids, [1, 4]);
}

#[test]
fn the_log_is_kept_while_bases_are_taken() {
    let cluster = Cluster::start_nodes(1, &[]);
    cluster.open_ledger("840", "USD");
    let place = cluster.path().join("backups");
    // One base after another: somebody who waited for them would never come to the log.
    let args = ["--every", "100ms", "--base-every", "1ms", "--keep", "2"];
    let follow = ["backup", "follow", place.to_str().unwrap()];
    let mut command = cluster.command_of(&[&follow[..], &args].concat());
    let follower = command.stderr(Stdio::null()).spawn().unwrap();
    let begun = Instant::now();
    let is_kept = || std::fs::read_dir(place.join("log")).is_ok_and(|mut log| log.next().is_some());
    while !is_kept() {
        assert!(begun.elapsed() < Duration::from_secs(30), "no log");
        std::thread::sleep(Duration::from_millis(50));
    }
    stopped(follower);
}

#[test]
fn a_restore_keeps_names_keys_limits_and_refunds() {
    use farthing_client::billing::{Leg, Money, NewAccount, Transaction};

    let cluster = Cluster::start_nodes(1, &[]);
    cluster.open_ledger("840", "USD");
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let cents = |amount| Money::from_minor_units(amount, 2);
    let charge = |key: &str, amount| {
        Transaction::new(key)
            .leg(Leg::transfer("users:1", "shop", cents(amount)))
            .metadata("order", "1")
    };
    let refund =
        |key: &str, id: &str| Transaction::new(key).leg(Leg::refund(id).amount(cents(600)));
    let original = runtime.block_on(async {
        let billing = cluster.way().client().connect().await.unwrap().billing();
        for account in [
            NewAccount::named("shop", 840),
            NewAccount::named("users:1", 840).overdraft_limit(cents(1_000)),
        ] {
            billing.open_account(account).await.unwrap();
        }
        let original = billing
            .transact(charge("paid", 1_000))
            .await
            .unwrap()
            .transfer_ids[0]
            .clone();
        billing.transact(charge("declined", 1)).await.unwrap_err();
        billing.transact(refund("refund", &original)).await.unwrap();
        original
    });

    let backups = cluster.path().join("backups");
    cluster.ok(["backup", "create", backups.to_str().unwrap()]);
    let other = Other(cluster.path().join("restored"));
    other.ok(&["backup", "restore", backups.to_str().unwrap()]);
    other.ok(&["cluster", "up"]);
    let mut way = cluster.way();
    way.endpoints = nodes(&other.json(&["cluster", "status"]))
        .map(|node| node["client_address"].as_str().unwrap().to_owned())
        .collect();
    way.identity = Some(other.0.join("certs/client-admin"));
    runtime.block_on(async {
        let billing = way.client().connect().await.unwrap().billing();
        let repeat = billing.transact(charge("paid", 1_000)).await.unwrap();
        assert_eq!(
            (repeat.replayed, &repeat.transfer_ids[0]),
            (true, &original)
        );
        for (transaction, status) in [
            (charge("paid", 1), "key_conflict"),
            (charge("declined", 1), "exceeds_credits"),
            (refund("again", &original), "exceeds_refundable"),
        ] {
            assert_eq!(
                billing.transact(transaction).await.unwrap_err().declined(),
                Some(status)
            );
        }
        assert!(
            billing
                .open_account(NewAccount::named("shop", 840))
                .await
                .unwrap()
                .replayed
        );
        billing.transact(charge("new", 600)).await.unwrap();
        assert_eq!(
            billing.account("users:1").await.unwrap().unwrap().balance,
            "-10"
        );
        assert_eq!(
            billing.transfer(&original).await.unwrap().unwrap().metadata["order"],
            "1"
        );
    });
    other.ok(&["verify"]);
}
