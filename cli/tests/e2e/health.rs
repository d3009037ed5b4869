//! Status and the health command report what is wrong.

use std::fs;
use std::process::Command;

use super::metrics;
use super::support::{Cluster, nodes, succeeded};

/// What a failing health check prints.
fn unhealthy(cluster: &Cluster, flags: &[&str]) -> String {
    let output = cluster.run([&["cluster", "health"], flags].concat());
    assert!(!output.status.success(), "{output:?}");
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[test]
fn a_missing_certificate_a_stalled_backup_and_a_lost_quorum_are_named() {
    let cluster = Cluster::start();
    cluster.ok(["cluster", "health"]);

    let mut stranger = Command::new(env!("CARGO_BIN_EXE_farthing"));
    stranger.current_dir(cluster.path()).args([
        "--endpoints",
        &cluster.way().endpoints[0],
        "cluster",
        "status",
    ]);
    let said = succeeded(stranger.output().unwrap());
    assert!(said.contains("client certificate"), "{said}");

    let backup = cluster.path().join("backup").display().to_string();
    cluster.open_ledger("840", "USD");
    cluster.ok(["backup", "create", &backup]);
    cluster.open_ledger("978", "EUR");
    cluster.ok(["cluster", "health", "--backup", &backup]);
    assert!(
        unhealthy(&cluster, &["--backup", &backup, "--backup-max-age", "1ms"])
            .contains("backup: stalled")
    );

    let leader = cluster.wait_for_leader();
    for id in (1..=3).filter(|id| *id != leader) {
        cluster.ok(["cluster", "kill", &id.to_string()]);
        unhealthy(&cluster, &[]);
    }
    cluster.wait_for("no quorum", |status| {
        status["leader"].is_null() && status.to_string().contains("no quorum (1 of 3")
    });
    assert!(unhealthy(&cluster, &[]).contains("no quorum"));
}

#[test]
fn a_follower_on_another_port_raises_an_alarm_until_its_address_is_changed() {
    let cluster = Cluster::start();
    let id = (cluster.wait_for_leader() % 3 + 1).to_string();
    let address = crate::port::free_address();
    let change = ["cluster", "set-address", &id, "--peer-address", &address];
    assert!(
        !cluster.run(change).status.success(),
        "nothing listens there yet"
    );

    cluster.ok(["cluster", "kill", &id]);
    let path = cluster.path().join(format!("cluster/node-{id}/node.toml"));
    let mut config: toml::Table = fs::read_to_string(&path).unwrap().parse().unwrap();
    config["peer_address"] = address.clone().into();
    fs::write(path, config.to_string()).unwrap();
    // It starts, and never becomes healthy.
    cluster.run(["cluster", "restart", &id, "--wait", "5s"]);
    cluster.open_ledger("978", "EUR");
    cluster.wait_for("an alarm", |status| {
        status
            .to_string()
            .contains(&format!("node {id} has been unreachable"))
    });

    let replaced = cluster.run("cluster replace 9 --host 127.0.0.1 --wait 1ms".split(' '));
    assert!(
        format!("{replaced:?}").contains("node 9 is not a member"),
        "{replaced:?}"
    );

    cluster.ok(change);
    cluster.wait_until_level();
    cluster.wait_for("no alarm", |status| {
        nodes(status).all(|node| node["alarms"][0].is_null())
    });
}

#[test]
fn a_client_certificate_is_reported_from_near_its_expiry_until_its_renewal() {
    let cluster = Cluster::start_nodes(1, &[]);
    let identity = cluster.path().join("cluster/certs/client-gateway");
    let endpoint = cluster.way().endpoints.remove(0);
    let connect = || {
        cluster.ok([
            "--identity",
            identity.to_str().unwrap(),
            "--endpoints",
            &endpoint,
            "cluster",
            "status",
        ])
    };
    let expiring = || {
        let (_, page) = metrics::get(metrics::addresses(&cluster)[&1], "/metrics");
        metrics::value(
            &page,
            "farthing_certificate_expiring{principal=\"client/gateway\"}",
        )
    };
    // Certificates are backdated by an hour, so this one is in its last quarter.
    cluster.ok("cert client gateway --valid-for 15m".split(' '));
    connect();
    let warning = "the certificate of client/gateway expires in";
    cluster.wait_for("the alarm and the log line", |status| {
        let log = fs::read_to_string(cluster.path().join("cluster/node-1/node.log")).unwrap();
        status.to_string().contains(warning) && log.contains(warning)
    });
    assert!(unhealthy(&cluster, &[]).contains(warning));
    assert_eq!(expiring(), 1.0);

    cluster.ok(["cert", "renew"]);
    connect();
    cluster.wait_for("no alarm", |status| !status.to_string().contains(warning));
    assert_eq!(expiring(), 0.0);
}

#[test]
fn the_command_in_the_alarm_accepts_a_large_clock_step() {
    let clock = tempfile::NamedTempFile::new().unwrap();
    let cluster = Cluster::start_nodes(
        1,
        &[("FARTHING_NODE_CLOCK_FILE", clock.path().to_str().unwrap())],
    );
    cluster.open_ledger("840", "USD");
    fs::write(&clock, "skew 3600000").unwrap();
    let command = "cluster accept-time --max-step 3610s";
    cluster.wait_for("the alarm", |status| status.to_string().contains(command));
    let refused = cluster.run("cluster accept-time --max-step 10m".split(' '));
    assert!(!refused.status.success(), "{refused:?}");
    assert!(format!("{refused:?}").contains("exceeds the given maximum"));
    for setup in [
        "cert client backup",
        "role set backup operate",
        "role assign client/backup backup",
    ] {
        cluster.ok(setup.split(' '));
    }
    let backup = cluster.path().join("cluster/certs/client-backup");
    let denied = cluster.run(
        command
            .split(' ')
            .chain(["--identity", backup.to_str().unwrap()]),
    );
    assert!(
        format!("{denied:?}").contains("needs `transfer`"),
        "{denied:?}"
    );
    for expected_ms in [3_600_000, 0] {
        let step_ms = cluster.json(command.split(' '))["step_ms"]
            .as_i64()
            .unwrap();
        assert!(step_ms.abs_diff(expected_ms) < 1_000, "{step_ms}");
    }
    assert!(!cluster.status().to_string().contains("clock skew"));
}
