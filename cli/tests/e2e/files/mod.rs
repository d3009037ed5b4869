//! Files as banks and spreadsheets write them. Each is read correctly or refused with nothing booked.

mod books;
mod import;
mod output;
mod rails;
mod statements;

use std::path::{Path, PathBuf};
use std::process::Output;

use super::support::Cluster;

fn case(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/e2e/files/cases")
        .join(name)
}

/// One node with a ledger in EUR and the empty accounts 1 and 2.
fn empty_ledger() -> Cluster {
    let cluster = Cluster::start_nodes(1, &[]);
    cluster.open_ledger("978", "EUR");
    for id in [1, 2] {
        cluster.ok(format!("account create --id {id} --ledger 978 --code 1").split(' '));
    }
    cluster
}

fn reconcile(cluster: &Cluster, file: &Path, flags: &str) -> Output {
    let command = [
        "reconcile",
        "--account",
        "1",
        "--statement",
        file.to_str().unwrap(),
    ];
    cluster.run(command.into_iter().chain(flags.split_whitespace()))
}

/// Checks the exit status and that every phrase was printed. Returns all that was printed.
#[track_caller]
fn assert_says(output: &Output, status: i32, phrases: &[&str]) -> String {
    let printed = String::from_utf8([&output.stdout[..], &output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(status), "{printed}");
    for phrase in phrases {
        assert!(printed.contains(phrase), "no {phrase:?} in:\n{printed}");
    }
    printed
}
