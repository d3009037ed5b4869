//! Aliases, the grouped help, fixed ports and exported connection settings.

use std::net::TcpListener;
use std::process::{Command, Output};
use std::time::Duration;

use farthing_commands::cli;
use serde_json::json;

use super::support::{Cluster, node_environment, succeeded};

const FARTHING: &str = env!("CARGO_BIN_EXE_farthing");

fn assert_fails(output: &Output, status: i32, message: &str) {
    let error = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(status), "{error}");
    assert!(error.contains(message), "{error}");
}

#[test]
fn the_help_lists_every_command_once() {
    let help = succeeded(Command::new(FARTHING).arg("-h").output().unwrap());
    let (_, first) = help.split_once(" commands:\n").unwrap();
    let first = first.lines().take_while(|line| !line.is_empty());
    let first: Vec<_> = first
        .filter_map(|line| line.split_whitespace().next())
        .collect();
    assert_eq!(
        first.join(" "),
        "ledger account wallet transaction hold payment payout report explain"
    );
    for command in cli::command().get_subcommands() {
        let row = format!("\n  {} ", command.get_name());
        assert_eq!(help.matches(&row).count(), 1, "{row}: {help}");
    }
}

#[test]
fn timeout_is_an_alias_of_patience_except_for_webhooks() {
    let words = ["farthing", "import", "a.csv", "--timeout", "7s"];
    let matches = cli::command().try_get_matches_from(words).unwrap();
    let import = matches.subcommand_matches("import").unwrap();
    assert_eq!(
        import.get_one::<Duration>("patience"),
        Some(&Duration::from_secs(7))
    );

    let root = cli::command();
    let sink = root.find_subcommand("sink").unwrap();
    for kind in sink.find_subcommand("run").unwrap().get_subcommands() {
        let patience = kind
            .get_arguments()
            .find(|arg| arg.get_long() == Some("patience"));
        let aliases = patience.unwrap().get_visible_aliases().unwrap_or_default();
        assert_eq!(aliases.contains(&"timeout"), kind.get_name() != "webhook");
    }
}

#[test]
fn role_list_shows_current_roles_and_assignments() {
    let cluster = Cluster::start_nodes(1, &[]);
    assert_eq!(cluster.json(["role", "list"]), json!([]));
    cluster.ok(["role", "set", "shop", "read"]);
    cluster.ok(["role", "set", "old", "read"]);
    cluster.ok(["role", "assign", "client/alice", "shop"]);
    cluster.ok(["role", "delete", "old"]);
    cluster.wait_until_level();
    assert_eq!(
        cluster.json(["role", "list"]),
        cluster.json(["role", "show", "shop", "client/alice"])
    );
}

#[test]
fn an_unusable_port_creates_no_cluster() {
    let dir = tempfile::tempdir().unwrap();
    let up = |port: &str| {
        let mut command = Command::new(FARTHING);
        command
            .envs(node_environment())
            .arg("--dir")
            .arg(dir.path());
        command
            .args(["cluster", "up", "--port", port])
            .output()
            .unwrap()
    };
    let taken = TcpListener::bind(crate::port::free_address()).unwrap();
    let address = taken.local_addr().unwrap();
    assert_fails(
        &up(&address.port().to_string()),
        6,
        &format!("cannot listen on {address}"),
    );
    assert_fails(&up("65530"), 2, "out of range");
    assert!(!dir.path().join("cluster.toml").exists());
}

#[test]
fn fixed_ports_are_exported_and_local_commands_still_work() {
    // Below the range that other tests use.
    let cluster = Cluster::start_with(&[("FARTHING_CLUSTER_UP_PORT", "9601")]);
    let host = crate::port::host();
    let endpoints = [9601, 9611, 9621].map(|port| format!("{host}:{port}"));
    assert_eq!(
        cluster.json(["cluster", "env"])["endpoints"],
        json!(endpoints)
    );
    cluster.ok(["cluster", "up", "--port", "9601"]);
    assert_fails(
        &cluster.run(["cluster", "up", "--port", "9611"]),
        2,
        "other ports",
    );

    // A shell that points at another cluster must not stop this one.
    let mut down = cluster.command_of(&["cluster", "down"]);
    down.env("FARTHING_ENDPOINTS", crate::port::free_address());
    assert_fails(&down.output().unwrap(), 2, "FARTHING_ENDPOINTS");

    let script = r#"
        eval "$("$0" --dir cluster cluster env)"
        (cd cluster && "$0" ledger list)
        "$0" --dir cluster cluster down
    "#;
    let mut shell = Command::new("sh");
    shell
        .args(["-ec", script, FARTHING])
        .current_dir(cluster.path());
    assert!(succeeded(shell.output().unwrap()).contains("stopped"));
}
