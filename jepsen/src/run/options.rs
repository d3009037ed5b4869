//! What a run is made of, and the words that repeat it.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use clap::ValueEnum;

use crate::nemesis::{Name as Nemesis, Target};
use crate::workload::Name as Workload;

/// What is between hosts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub enum HostsMode {
    /// Loopback addresses, with a proxy in front of every listener. Needs no privileges.
    Proxy,
    /// Network namespaces, veth pairs and a bridge; the proxy for clients only. Needs root, iproute2 and iptables.
    Netns,
}

/// Everything a run is made of.
#[derive(Clone, Debug)]
pub struct Options {
    /// What clients do.
    pub workloads: Vec<Workload>,
    /// What is broken.
    pub nemeses: Vec<Nemesis>,
    /// Which nodes; empty = any.
    pub targets: Vec<Target>,
    /// Seconds of load and faults.
    pub time_s: u64,
    /// Seed of every choice.
    pub seed: u64,
    /// Number of nodes.
    pub nodes: u64,
    /// Requests a second that the clients try, all together; W11 tries ten times as many.
    pub rate: u32,
    /// The node program.
    pub program: PathBuf,
    /// The program of another version, which nodes may run after an upgrade.
    pub next_program: Option<PathBuf>,
    /// Nodes speak TLS, whether anything is done to certificates or not.
    pub secure: bool,
    /// Prefix of the namespaces this process is in, if it is.
    pub namespaces: Option<String>,
    /// Every node's data lies on a disk that can be broken, whether anything breaks it or not.
    pub has_disks: bool,
    /// Disks say that the log is synced and lose it with their power: such a run must fail.
    pub disks_lie: bool,
    /// Mean time from the end of a fault to the next of the same nemesis, and longest time one lasts; left out: a few
    /// seconds.
    pub faults_every: Option<Duration>,
    /// Files that are damaged before a node is started again.
    pub damages: u32,
    /// The node program can read its clock's error from a file.
    pub has_clocks: bool,
    /// Latency between nodes before any fault.
    pub round_trip: Duration,
    /// Recorded requests go through one load balancer.
    pub balancer: bool,
    /// Billing clients run beside the workloads.
    pub billing: bool,
    /// Callers race on wallets beside the workloads.
    pub wallets: bool,
    /// Long faults of one node at a time replace the random ones.
    pub partial: bool,
    /// What the run leaves behind.
    pub dir: PathBuf,
}

fn names<T>(list: &[T], text: impl Fn(&T) -> &'static str) -> String {
    list.iter().map(text).collect::<Vec<_>>().join(",")
}

/// The nemeses of a run, with those that its workloads bring along.
#[must_use]
pub fn accompanied(workloads: &[Workload], nemeses: &[Nemesis]) -> Vec<Nemesis> {
    let mut nemeses = nemeses.to_vec();
    if workloads.contains(&Workload::Membership) && !nemeses.contains(&Nemesis::Members) {
        nemeses.retain(|name| *name != Nemesis::None);
        nemeses.push(Nemesis::Members);
    }
    let pays = workloads.contains(&Workload::Edges);
    if pays && !nemeses.contains(&Nemesis::Edges) && !nemeses.contains(&Nemesis::None) {
        nemeses.push(Nemesis::Edges);
    }
    nemeses
}

impl Options {
    /// Workloads as on the command line.
    #[must_use]
    pub fn workload_names(&self) -> String {
        names(&self.workloads, |name| name.text())
    }

    /// Nemeses as on the command line.
    #[must_use]
    pub fn nemesis_names(&self) -> String {
        names(&self.nemeses, |name| name.text())
    }

    /// What is between hosts.
    #[must_use]
    pub fn hosts(&self) -> HostsMode {
        match self.namespaces {
            Some(_) => HostsMode::Netns,
            None => HostsMode::Proxy,
        }
    }

    /// The command that repeats the run.
    #[must_use]
    pub fn command(&self) -> String {
        let mut command = format!(
            "jepsen run --workload {} --nemesis {} --time {} --seed {} --nodes {} --rate {} --node-bin {}",
            self.workload_names(),
            self.nemesis_names(),
            self.time_s,
            self.seed,
            self.nodes,
            self.rate,
            self.program.display(),
        );
        if self.secure {
            command.push_str(" --secure");
        }
        if let Some(next) = &self.next_program {
            command.push_str(&format!(" --next-node-bin {}", next.display()));
        }
        if self.has_disks && !self.breaks_disks() {
            command.push_str(" --disks");
        }
        if self.disks_lie {
            command.push_str(" --lying-disks");
        }
        if let Some(every) = self.faults_every {
            command.push_str(&format!(" --faults-every {}", every.as_secs_f64()));
        }
        if self.damages != 1 {
            command.push_str(&format!(" --damages {}", self.damages));
        }
        // Always: who repeats it may have other rights.
        command.push_str(match self.hosts() {
            HostsMode::Proxy => " --hosts proxy",
            HostsMode::Netns => " --hosts netns",
        });
        for target in &self.targets {
            if let Some(value) = target.to_possible_value() {
                command.push_str(&format!(" --target {}", value.get_name()));
            }
        }
        if !self.round_trip.is_zero() {
            command.push_str(&format!(" --round-trip {}", self.round_trip.as_millis()));
        }
        if self.balancer {
            command.push_str(" --balancer");
        }
        if self.partial {
            command.push_str(" --partial");
        }
        if self.wallets {
            command.push_str(" --wallets");
        }
        if self.billing {
            command.push_str(" --billing");
        }
        command
    }

    /// Time a call is given.
    #[must_use]
    pub fn deadline(&self) -> Duration {
        Duration::from_millis(2000)
    }

    /// Callers at a time.
    #[must_use]
    pub fn workers(&self) -> u64 {
        if self.overloads() { 200 } else { 20 }
    }

    /// True when something in it breaks disks under running nodes.
    #[must_use]
    pub fn breaks_disks(&self) -> bool {
        self.nemeses.iter().any(|name| name.breaks_disks())
    }

    /// The operator's tool, which stands beside the node program, when nodes speak TLS.
    #[must_use]
    pub fn tool(&self) -> Option<PathBuf> {
        let needs = |name: &Nemesis| name.needs_certificates();
        let secure = self.secure || self.nemeses.iter().any(needs);
        secure.then(|| self.program.with_file_name("farthing"))
    }

    /// True with W11.
    #[must_use]
    pub fn overloads(&self) -> bool {
        self.workloads.contains(&Workload::Overload)
    }

    /// True when subscribers follow the event stream.
    #[must_use]
    pub fn follows(&self) -> bool {
        self.workloads.contains(&Workload::Events)
    }

    /// True when somebody pays at edges.
    #[must_use]
    pub fn has_edges(&self) -> bool {
        self.workloads.contains(&Workload::Edges) || self.nemeses.contains(&Nemesis::Edges)
    }

    /// True when payments go out of the ledger.
    #[must_use]
    pub fn settles(&self) -> bool {
        self.workloads.contains(&Workload::Settlements)
    }

    /// Ledgers whose transfers are not in the history: they have judges of their own.
    #[must_use]
    pub fn other_ledgers(&self) -> Vec<u32> {
        let edges = self.has_edges().then_some(crate::payers::LEDGER);
        let rails = self.settles().then_some(crate::settlements::LEDGER);
        edges.into_iter().chain(rails).collect()
    }

    /// True when consumers save cursors.
    #[must_use]
    pub fn consumes(&self) -> bool {
        self.workloads.contains(&Workload::Cursors)
    }

    /// Mean time between two requests of one worker.
    #[must_use]
    pub fn pause(&self) -> Duration {
        let rate = if self.overloads() {
            10 * self.rate
        } else {
            self.rate
        };
        Duration::from_secs_f64(self.workers() as f64 / f64::from(rate.max(1)))
    }

    /// Flags of every node: small files and short intervals, so that a short run sees segments roll, runs, snapshots
    /// and purges.
    #[must_use]
    pub fn node_flags(&self) -> Vec<String> {
        let mut flags = vec![
            ("--log-segment-bytes", "8388608"),
            ("--run-interval-ms", "700"),
            ("--block-cache-bytes", "16777216"),
        ];
        let small_log = [Nemesis::Snapshot, Nemesis::Wipe, Nemesis::Stale];
        if self.nemeses.iter().any(|name| small_log.contains(name)) {
            flags.push(("--log-keep-bytes", "65536"));
        }
        if self.overloads() {
            flags.push(("--admission-bytes", "65536"));
        }
        // A node makes its filter of ids when they are many for the size of a run, and a wrong "new" from it would double a transfer.
        if self.workloads.contains(&Workload::Idempotence) {
            flags.push(("--run-transfers", "64"));
        }
        let flags = flags.into_iter();
        flags
            .flat_map(|(name, value)| [name.to_owned(), value.to_owned()])
            .collect()
    }

    /// Points without which a run proves nothing.
    #[must_use]
    pub fn required(&self) -> BTreeMap<String, u64> {
        let mut required = BTreeMap::from([("writes.ok".to_owned(), 10 * self.time_s)]);
        // Where many wait for the same nodes, the slow ones seldom get their turn.
        let each = match self.nemeses.len() {
            0..=3 => 1 + self.time_s / 30,
            _ => 1,
        };
        for name in self.nemeses.iter().filter(|name| **name != Nemesis::None) {
            required.insert(format!("fault.{}", name.text()), each);
        }
        if self.nemeses.contains(&Nemesis::Roles) {
            required.insert("roles.refused".to_owned(), self.time_s);
        }
        if self.overloads() {
            required.insert("calls.shed".to_owned(), 1);
        }
        if self.follows() {
            required.insert("events.followed".to_owned(), 10 * self.time_s);
        }
        if self.has_edges() {
            required.insert("edges.accepted".to_owned(), 10 * self.time_s);
        }
        if self.settles() {
            required.insert("settlements.paid".to_owned(), self.time_s);
            required.insert("settlements.killed".to_owned(), self.time_s);
        }
        if self.consumes() {
            required.insert("cursors.saved".to_owned(), self.time_s);
            required.insert("cursors.fenced".to_owned(), 1 + self.time_s / 30);
        }
        if self.workloads.contains(&Workload::Queries) {
            required.insert("queries.ok".to_owned(), self.time_s);
            required.insert("queries.followed".to_owned(), 1 + self.time_s / 10);
        }
        required
    }
}
