//! An edge's program, started beside a cluster.

use std::io::{BufRead as _, BufReader};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use farthing_testkit::Process;
use serde_json::Value;
use tokio::runtime::Runtime;

use crate::e2e::metrics::get;
use crate::e2e::support::Cluster;

/// An edge that dies with the test.
pub(crate) struct Edge {
    process: Process,
    pub(crate) address: String,
}

impl Edge {
    pub(crate) fn start(cluster: &Cluster, address: &str) -> Self {
        Self::spawn(command(cluster, "berlin").args(["--address", address]))
    }

    pub(crate) fn spawn(command: &mut Command) -> Self {
        let program = command.get_program().to_owned();
        let process = command.stdout(Stdio::piped()).spawn().map(Process);
        let mut process = process.unwrap_or_else(|error| panic!("{program:?}: {error}"));
        let mut line = String::new();
        BufReader::new(process.stdout.take().unwrap())
            .read_line(&mut line)
            .unwrap();
        let ready: Value = serde_json::from_str(&line).unwrap();
        let address = ready["address"].as_str().unwrap().to_owned();
        Self { process, address }
    }

    pub(crate) fn kill(mut self) -> String {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
        self.address.clone()
    }
}

/// An edge's program with its certificate, and all that it needs but an address.
pub(crate) fn command(cluster: &Cluster, name: &str) -> Command {
    settling_every(cluster, name, "200")
}

pub(crate) fn settling_every(cluster: &Cluster, name: &str, ms: &str) -> Command {
    let program = Path::new(env!("CARGO_BIN_EXE_farthing")).with_file_name("farthing-edge");
    let certificates = cluster.path().join(format!("cluster/certs/edge-{name}"));
    let mut command = Command::new(program);
    command
        .args(["--endpoints", &cluster.way().endpoints.join(",")])
        .args(["--settle-ms", ms, "--trust", "client/gateway"])
        .arg("--dir")
        .arg(cluster.path().join(format!("edge-{name}")))
        .arg("--certificates")
        .arg(certificates);
    command
}

/// What an edge tells scrapers.
pub(crate) fn metrics(cluster: &Cluster) -> String {
    cluster.ok(["cert", "edge", "oslo"]);
    let address: SocketAddr = crate::port::free_address().parse().unwrap();
    let served = [
        "--address",
        "127.0.0.1:0",
        "--metrics",
        &address.to_string(),
    ];
    let _edge = Edge::spawn(command(cluster, "oslo").args(served));
    let begun = Instant::now();
    while TcpStream::connect(address).is_err() || get(address, "/readyz").1 != "ok\n" {
        assert!(begun.elapsed() < Duration::from_secs(10));
    }
    get(address, "/metrics").1
}

/// What an edge and those who pay there need: accounts, certificates, a role.
pub(crate) fn prepared(nodes: usize, name: &str) -> (Cluster, Runtime) {
    let cluster = Cluster::start_nodes(nodes, &[]);
    cluster.open_ledger("31", "EUR");
    cluster.ok(["cert", "edge", name]);
    cluster.ok([
        "role",
        "set",
        "edge",
        "transfer,open_accounts,read,reserve,follow",
    ]);
    cluster.ok(["role", "assign", &format!("edge/{name}"), "edge"]);
    for name in ["gateway", "stranger"] {
        cluster.ok(["cert", "client", name]);
    }
    (cluster, Runtime::new().unwrap())
}
