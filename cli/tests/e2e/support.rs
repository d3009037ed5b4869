//! A cluster for one test, driven through the command line as a person would.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

use farthing_client::{AccountId, Transfer, TransferId};
use farthing_commands::connect::Way;
use farthing_testkit::sized;
use serde_json::Value;
use tempfile::TempDir;

/// How long anything may take before a test gives up on it.
const PATIENCE: Duration = Duration::from_secs(120);

/// Three nodes in a temporary directory, killed when dropped.
pub(crate) struct Cluster {
    dir: TempDir,
    environment: Vec<(&'static str, String)>,
}

/// Nodes that set little of the disk aside: three begin by writing a gigabyte otherwise, which takes longer than most tests.
/// They listen on this process's own loopback address, so that parallel tests cannot take their ports.
pub(crate) fn node_environment() -> [(&'static str, String); 3] {
    [
        ("FARTHING_NODE_LOG_SEGMENT_BYTES", "8388608".to_owned()),
        ("FARTHING_NODE_DISK_BALLAST_BYTES", "0".to_owned()),
        ("FARTHING_LOOPBACK", crate::port::host().to_string()),
    ]
}

/// Enough payments that an import is still in flight when a test injects its fault after a fifth of them.
pub(crate) fn fault_payments() -> u64 {
    sized(80_000, 200_000)
}

impl Cluster {
    /// Started and healthy.
    pub(crate) fn start() -> Self {
        Self::start_with(&[])
    }

    /// Started and healthy, with settings of the nodes as environment variables.
    pub(crate) fn start_with(environment: &[(&'static str, &str)]) -> Self {
        let cluster = Self {
            dir: tempfile::tempdir().unwrap(),
            environment: environment
                .iter()
                .map(|(name, value)| (*name, (*value).to_owned()))
                .collect(),
        };
        cluster.ok(["cluster", "up"]);
        cluster
    }

    pub(crate) fn start_nodes(count: usize, environment: &[(&'static str, &str)]) -> Self {
        Self::start_with(
            &[
                environment,
                &[("FARTHING_CLUSTER_UP_NODES", count.to_string().as_str())],
            ]
            .concat(),
        )
    }

    /// Three nodes on which an import of [`fault_payments`] takes some seconds. In the short form a delay for each log
    /// entry makes it that slow, and leaves the CPUs to other tests.
    pub(crate) fn start_for_faults() -> Self {
        let delay = ("FARTHING_NODE_FAILPOINTS", "state.before_apply=sleep(300)");
        Self::start_with(sized(Some(delay), None).as_slice())
    }

    /// Registers a ledger whose amounts have cents; what the command says.
    pub(crate) fn open_ledger(&self, number: &str, currency: &str) -> String {
        let unit = ["--currency", currency, "--scale", "2"];
        self.ok([&["ledger", "create", number][..], &unit].concat())
    }

    pub(crate) fn path(&self) -> &Path {
        self.dir.path()
    }

    /// A command to be driven by a test.
    pub(crate) fn command_of(&self, args: &[&str]) -> Command {
        let mut command = self.command();
        command.args(args);
        command
    }

    fn command(&self) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_farthing"));
        command
            .arg("--dir")
            .arg(self.path().join("cluster"))
            .envs(node_environment())
            .envs(self.environment.iter().map(|(name, value)| (name, value)))
            .stdin(Stdio::null());
        command
    }

    /// Runs a command to its end, whatever that is.
    pub(crate) fn run<S: AsRef<OsStr>>(&self, args: impl IntoIterator<Item = S>) -> Output {
        self.command().args(args).output().unwrap()
    }

    /// Runs a command that must succeed; returns what it wrote to standard output.
    pub(crate) fn ok<S: AsRef<OsStr>>(&self, args: impl IntoIterator<Item = S>) -> String {
        succeeded(self.run(args))
    }

    /// Runs a command that must succeed and answer in JSON.
    pub(crate) fn json<S: AsRef<OsStr>>(&self, args: impl IntoIterator<Item = S>) -> Value {
        let output = succeeded(
            self.command()
                .args(["-o", "json"])
                .args(args)
                .output()
                .unwrap(),
        );
        serde_json::from_str(&output).unwrap()
    }

    /// Begins an import, to be waited for with [`finished`].
    pub(crate) fn begin_import(&self, file: &Path) -> Child {
        self.command()
            .args(["-o", "json", "import", "--in-flight", "2"])
            .arg(file)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap()
    }

    pub(crate) fn status(&self) -> Value {
        self.json(["cluster", "status"])
    }

    /// Waits until the status is as wanted.
    pub(crate) fn wait_for(&self, what: &str, wanted: impl Fn(&Value) -> bool) -> Value {
        let begun = Instant::now();
        loop {
            let status = self.status();
            if wanted(&status) {
                return status;
            }
            assert!(begun.elapsed() < PATIENCE, "{what}: still {status:#}");
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Waits until a node leads; its id.
    pub(crate) fn wait_for_leader(&self) -> u64 {
        leader(&self.wait_for("a leader", |status| leader(status).is_some())).unwrap()
    }

    /// Waits until some node holds this many transfers.
    pub(crate) fn wait_for_transfers(&self, count: u64) {
        self.wait_for(&format!("{count} transfers"), |status| {
            nodes(status).any(|node| node["transfer_count"].as_u64() >= Some(count))
        });
    }

    /// Waits until every node answers and has applied the same index.
    pub(crate) fn wait_until_level(&self) -> Value {
        self.wait_for("all nodes at one index", |status| {
            let applied: Vec<u64> = nodes(status)
                .filter_map(|node| node["applied_index"].as_u64())
                .collect();
            let all_answer = nodes(status).all(|node| node["reachable"] == true);
            all_answer
                && !status["leader"].is_null()
                && applied.iter().all(|index| *index == applied[0])
        })
    }

    /// Where the nodes are, and as whom a test calls them.
    pub(crate) fn way(&self) -> Way {
        let status = self.status();
        let endpoints = nodes(&status)
            .map(|node| node["client_address"].as_str().unwrap().to_owned())
            .collect();
        Way {
            endpoints,
            identity: Some(self.path().join("cluster/certs/client-admin")),
        }
    }

    /// The end of every node's log, for a failing test.
    fn logs(&self) -> String {
        let mut text = String::new();
        for id in 1..=3 {
            let path: PathBuf = self.path().join(format!("cluster/node-{id}/node.log"));
            let log = std::fs::read_to_string(&path).unwrap_or_default();
            let lines: Vec<&str> = log.lines().collect();
            let end = &lines[lines.len().saturating_sub(15)..];
            text.push_str(&format!("--- node {id}\n{}\n", end.join("\n")));
        }
        text
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{}", self.logs());
        }
        let _ = self.command().args(["cluster", "kill", "all"]).output();
    }
}

/// Nodes of a status.
pub(crate) fn nodes(status: &Value) -> impl Iterator<Item = &Value> {
    status["nodes"].as_array().unwrap().iter()
}

/// The leader's id; `None` while nobody leads.
pub(crate) fn leader(status: &Value) -> Option<u64> {
    status["leader"].as_u64()
}

/// Standard output of a command that must have succeeded.
pub(crate) fn succeeded(output: Output) -> String {
    let text = String::from_utf8(output.stdout).unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.success(),
        "{}\n{text}\n{errors}",
        output.status
    );
    text
}

/// The report of an import that was begun.
pub(crate) fn finished(import: Child) -> Value {
    serde_json::from_str(&succeeded(import.wait_with_output().unwrap())).unwrap()
}

/// The smallest payment from account 1 to account 2.
pub(crate) fn payment(ledger: u32, id: u128) -> Transfer {
    Transfer {
        id: TransferId(id),
        debit_account_id: AccountId(1),
        credit_account_id: AccountId(2),
        amount: 1,
        ledger,
        code: 1,
        ..Transfer::default()
    }
}
