//! Statements against the account of real nodes: what agrees, what does not, and what is said of what cannot be read.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::Output;

use serde_json::Value;

use super::support::Cluster;

mod agreement;
mod camt;
mod cut;
mod refusals;

const HEADER: &str = "id,amount,currency,time,description\n";

/// Account 1 is our money at the bank, 100 and 101 are customers. Deposits 11 to 15, a payout, a hold that is open, and one
/// that was posted in part.
fn bank() -> Cluster {
    let cluster = Cluster::start_nodes(1, &[]);
    cluster.ok("ledger create 840 --currency EUR --scale 2".split(' '));
    for id in ["1", "100", "101"] {
        cluster.ok(format!("account create --id {id} --ledger 840 --code 10").split(' '));
    }
    for (id, debit, credit, amount, more) in [
        (11, 1, 100, "12.50", ""),
        (12, 1, 101, "7.00", ""),
        (13, 1, 100, "1.00", ""),
        (14, 1, 100, "2.25", ""),
        (20, 100, 1, "3.00", ""),
        (30, 1, 100, "99.00", " --pending"),
        (31, 1, 101, "10.00", " --pending"),
        (15, 1, 100, "0.40", ""),
    ] {
        cluster.ok(format!(
            "transfer create --id {id} --debit {debit} --credit {credit} --amount {amount} --ledger 840 --code 1{more}"
        )
        .split(' '));
    }
    cluster.ok("transfer create --id 32 --post 31 --amount 4.00".split(' '));
    cluster
}

/// The settled transfers of account 1 as the bank would write them: id, amount with a sign, time.
fn rows(cluster: &Cluster) -> Vec<[String; 3]> {
    let history = cluster.json("account history 1".split(' '));
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let settled = history.as_array().unwrap().iter().filter(|row| {
        let flags = row["flags"].as_array().unwrap();
        !flags.contains(&"pending".into())
    });
    settled
        .map(|row| {
            let debited = text(&row["debit_account_id"]).ends_with("-000000000001");
            let sign = if debited { "" } else { "-" };
            [
                text(&row["id"]),
                format!("{sign}{}", text(&row["amount"])),
                time(row["timestamp"].as_u64().unwrap()),
            ]
        })
        .collect()
}

fn time(ns: u64) -> String {
    chrono::DateTime::from_timestamp_nanos(i64::try_from(ns).unwrap()).to_rfc3339()
}

fn write(cluster: &Cluster, name: &str, text: &str) -> PathBuf {
    let path = cluster.path().join(name);
    std::fs::write(&path, text).unwrap();
    path
}

fn csv_of(rows: &[[String; 3]]) -> String {
    let mut text = HEADER.to_owned();
    for [id, amount, time] in rows {
        writeln!(text, "{id},{amount},EUR,{time},").unwrap();
    }
    text
}

fn reconcile(cluster: &Cluster, file: &Path, more: &[&str]) -> Output {
    let file = file.to_str().unwrap();
    let call = [
        "-o",
        "json",
        "reconcile",
        "--account",
        "1",
        "--statement",
        file,
    ];
    cluster.run(call.iter().chain(more))
}

/// The report, and the status.
fn report(cluster: &Cluster, file: &Path, more: &[&str]) -> (Value, i32) {
    let output = reconcile(cluster, file, more);
    let errors = String::from_utf8_lossy(&output.stderr).into_owned();
    let report = serde_json::from_slice(&output.stdout);
    (
        report.unwrap_or_else(|error| panic!("{error}: {errors}")),
        output.status.code().unwrap(),
    )
}

/// `class why: lines = ids` of every item, ids in decimal.
fn items(report: &Value) -> Vec<String> {
    let numbers = |side: &Value, number: &dyn Fn(&Value) -> String| -> String {
        let numbers: Vec<String> = side.as_array().unwrap().iter().map(number).collect();
        numbers.join(" ")
    };
    let shown = |item: &Value| {
        let why = ["rule", "named_by", "doubt"];
        let why = why.iter().find_map(|name| item[name].as_str());
        let lines = numbers(&item["statement"], &|entry| entry["line"].to_string());
        let ids = numbers(&item["ledger"], &|transfer| {
            let hex = transfer["id"].as_str().unwrap().replace('-', "");
            u128::from_str_radix(&hex, 16).unwrap().to_string()
        });
        let class = item["class"].as_str().unwrap();
        format!("{class} {}: {lines} = {ids}", why.unwrap_or(""))
    };
    let items = report["items"].as_array().unwrap();
    items.iter().map(shown).collect()
}
