//! The program without a cluster: what it says when it cannot do what it is asked.
#![allow(clippy::unwrap_used)]

use std::process::{Command, Output};

fn farthing(args: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_farthing"))
        .args(args)
        .output()
        .unwrap()
}

fn errors(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[test]
fn no_cluster_is_said_with_its_code_and_what_to_do() {
    let dir = tempfile::tempdir().unwrap();
    let dir = dir.path().to_str().unwrap();
    for args in [
        &["verify"][..],
        &["cluster", "status"],
        &["cluster", "down"],
        &["account", "get", "1"],
    ] {
        let output = farthing(&[&["--dir", dir][..], args].concat());
        assert_eq!(output.status.code(), Some(2), "{args:?}");
        let errors = errors(&output);
        assert!(
            errors.contains("[NO_CLUSTER]") && errors.contains("farthing cluster up"),
            "{errors}"
        );
        assert!(
            !errors.contains('\u{1b}'),
            "no colours where there is no terminal"
        );
    }
}

#[test]
fn failures_are_json_when_answers_are() {
    let dir = tempfile::tempdir().unwrap();
    let output = farthing(&[
        "--dir",
        dir.path().to_str().unwrap(),
        "-o",
        "json",
        "verify",
    ]);
    let failure: serde_json::Value = serde_json::from_str(&errors(&output)).unwrap();
    assert_eq!(failure["error"]["code"], "NO_CLUSTER");
}

#[test]
fn nobody_at_an_address_is_not_reachable() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    drop(listener);
    let output = farthing(&[
        "--endpoints",
        &address,
        "--deadline",
        "500ms",
        "ledger",
        "list",
    ]);
    assert_eq!(output.status.code(), Some(3));
    assert!(errors(&output).contains("[NOT_REACHABLE]"));
}

#[test]
fn mistakes_in_flags_end_with_2() {
    for args in [
        &["transfer", "create", "--debit", "1"][..],
        &["account", "get", "not an id"],
        &["--deadline", "soon", "verify"],
        &["nonsense"],
    ] {
        assert_eq!(farthing(args).status.code(), Some(2), "{args:?}");
    }
}

#[test]
fn a_variable_stands_for_a_flag() {
    let output = Command::new(env!("CARGO_BIN_EXE_farthing"))
        .args(["id", "derive", "customer", "1"])
        .env("FARTHING_OUTPUT", "json")
        .env("FARTHING_ID_DERIVE_NAMESPACE", "elsewhere")
        .output()
        .unwrap();
    let derived: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    let by_flag = farthing(&[
        "-o",
        "json",
        "id",
        "derive",
        "customer",
        "1",
        "--namespace",
        "elsewhere",
    ]);
    let by_flag: serde_json::Value = serde_json::from_slice(&by_flag.stdout).unwrap();
    assert_eq!(derived, by_flag);
    let other = farthing(&["-o", "json", "id", "derive", "customer", "1"]);
    assert_ne!(other.stdout, output.stdout);
}

#[test]
fn every_shell_gets_a_completion_script() {
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let output = farthing(&["completions", shell]);
        assert!(output.status.success());
        assert!(
            String::from_utf8_lossy(&output.stdout).contains("transfer-leader"),
            "{shell}"
        );
    }
}

/// The answer to a question about the rails of the worked example, on a Monday at noon in Berlin.
fn rails(args: &[&str]) -> serde_json::Value {
    let example = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../services/rails/rails.example.toml"
    );
    let output = farthing(&[&["-o", "json", "rails"], args, &["--rails", example]].concat());
    assert!(output.status.success(), "{args:?}: {}", errors(&output));
    serde_json::from_slice(&output.stdout).unwrap()
}

const MONDAY: &str = "2026-09-21T10:00:00Z";

#[test]
fn rails_say_what_a_payment_costs_and_which_one_takes_it() {
    assert_eq!(rails(&["list"]).as_array().unwrap().len(), 7);
    let quotes = rails(&["quote", "250", "EUR", "--at", MONDAY]);
    let of = |name: &str| {
        let mut quotes = quotes.as_array().unwrap().iter();
        quotes.find(|quote| quote["rail"] == name).unwrap().clone()
    };
    assert_eq!(of("sepa-instant")["fee"], "0.20");
    assert_eq!(of("card-payout")["fee"], "1.10");
    let next_day = of("sepa-credit")["settles"].to_string();
    assert!(next_day.contains("2026-09-22"), "{next_day}");
    assert!(of("ach-same-day")["why_not"].is_string(), "{quotes}");
    let chosen = rails(&["route", "250", "EUR", "--at", MONDAY, "--within", "1h"]);
    assert_ne!(chosen["rail"], "sepa-credit", "it would be late");
    let large = rails(&["route", "200000", "EUR", "--at", MONDAY]);
    assert_eq!(large["rail"], "sepa-credit", "no other takes so much");
    // As a worker chooses: with a day left, a rail that settles tomorrow is as good as one that does at once.
    let cheap = rails(&["route", "250", "EUR", "--at", MONDAY, "--within", "36h"]);
    assert_eq!(cheap["rail"], "partner-ledger", "{cheap}");
}

#[test]
fn an_operator_can_prefer_the_cheapest_or_the_fastest_rail() {
    for (goal, within, rail) in [
        ("cheapest", "24h", "sepa-credit"),
        ("cheapest", "1h", "sepa-instant"),
        ("fastest", "240h", "sepa-instant"),
    ] {
        let friday = "2026-09-25T18:00:00Z";
        let chosen = rails(&[
            "route", "90000", "EUR", "--at", friday, "--within", within, "--prefer", goal,
        ]);
        assert_eq!(chosen["rail"], rail, "{goal} {within}");
    }
}

#[test]
fn small_payments_are_collected_until_they_are_worth_a_fee() {
    let advice = |count: &str, amount: &str| {
        let collected = [
            "batch",
            amount,
            "EUR",
            "--count",
            count,
            "--per-hour",
            "60",
            "--at",
            MONDAY,
        ];
        let rows = rails(&collected);
        let mut rows = rows.as_array().unwrap().iter();
        let row = rows.find(|row| row["rail"] == "sepa-instant").unwrap();
        row["advice"].clone()
    };
    // A fee of 20 cents is one percent of 20 euros: 200 payments of ten cents.
    assert_eq!(advice("50", "5.00")["wait"]["count"], 200);
    assert_eq!(advice("200", "20.00")["send"]["pays"], true);
}

#[tokio::test]
async fn the_worked_example_has_an_adapter_for_each_rail() {
    let text = include_str!("../../services/rails/rails.example.toml");
    let registry = farthing_rails::registry::Registry::load(text).unwrap();
    let adapters = farthing_commands::settle::adapters(&registry).unwrap();
    assert_eq!(adapters.len(), registry.rails.len());
}

#[test]
fn make_up_takes_a_cluster_as_it_is() {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).parent();
    let mut make = Command::new("make");
    make.args(["-n", "up"]).current_dir(root.unwrap());
    for variable in ["NODES", "MAKEFLAGS", "MFLAGS", "MAKELEVEL"] {
        make.env_remove(variable);
    }
    let said = String::from_utf8(make.output().unwrap().stdout).unwrap();
    assert!(
        said.contains("cluster up") && !said.contains("--nodes"),
        "{said}"
    );
}
