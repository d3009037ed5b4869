//! `jepsen run`.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, bail};
use clap::Args;
use rustix::process::{Pid, Signal, geteuid, kill_process};

use super::check::code;
use crate::disk;
use crate::hosts::Namespaces;
use crate::nemesis::{Name as Nemesis, Target};
use crate::run::{HostsMode, Options, Summary, accompanied, interrupted};
use crate::workload::Name as Workload;

const NO_NAMESPACES: &str =
    "cannot create network namespaces: they need root, iproute2 and iptables";

/// Start a cluster, run a workload, inject faults, recover, and check the history.
///
/// Exit code: 0 ok, 1 fail, 2 usage error or could not run, 3 unknown, 4 rejected, 5 harness failure.
#[derive(Debug, Args)]
pub(super) struct Run {
    /// Workloads to run, comma-separated.
    #[arg(
        short,
        long,
        value_enum,
        value_delimiter = ',',
        default_value = "transfer"
    )]
    workload: Vec<Workload>,
    /// Faults to inject, comma-separated.
    #[arg(short, long, value_enum, value_delimiter = ',', default_value = "none")]
    nemesis: Vec<Nemesis>,
    /// Seed [default: random].
    #[arg(short, long)]
    seed: Option<u64>,
    /// Output directory; must not contain a run [default: under jepsen/runs in the build directory].
    #[arg(short, long)]
    dir: Option<PathBuf>,
    /// Round trip between nodes for the whole run, with 10 % jitter. Needs `--hosts proxy`.
    #[arg(long, default_value_t = 0, value_name = "MS")]
    round_trip: u16,
    /// Send all recorded requests through one round-robin TCP balancer.
    #[arg(long)]
    balancer: bool,
    /// Also race refunds, idempotency keys, overdraft changes, account names and payment streams.
    #[arg(long)]
    billing: bool,
    /// Also race 64 callers on wallets with expiring credit and spending limits.
    #[arg(long)]
    wallets: bool,
    /// Run partition, clock and slow-sync as long faults of one node at a time, beside key revocation and a sink.
    #[arg(long, requires = "billing")]
    partial: bool,
    #[command(flatten)]
    shape: Shape,
}

/// What `run` and `matrix` have in common.
#[derive(Clone, Debug, Args)]
pub(super) struct Shape {
    /// Nodes to target, comma-separated [default: all kinds, but data-loss faults hit one node at a time].
    #[arg(long = "target", value_enum, value_delimiter = ',')]
    targets: Vec<Target>,
    /// Seconds of load and faults.
    #[arg(short, long, default_value_t = 30, value_parser = clap::value_parser!(u64).range(5..86_400))]
    time: u64,
    /// Number of nodes.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..=9))]
    nodes: u64,
    /// Target requests per second across all clients.
    #[arg(long, default_value_t = 300, value_parser = clap::value_parser!(u32).range(1..100_000))]
    rate: u32,
    /// Node binary.
    #[arg(long, env = "FARTHING_NODE_BIN")]
    node_bin: Option<PathBuf>,
    /// Node binary of another version. After an upgrade, a node runs either binary.
    #[arg(long, env = "FARTHING_NEXT_NODE_BIN")]
    next_node_bin: Option<PathBuf>,
    /// Enable mutual TLS. Needs `farthing` next to the node binary to issue certificates.
    #[arg(long)]
    secure: bool,
    /// Use fault-injecting disks even if no nemesis needs them.
    #[arg(long)]
    disks: bool,
    /// Make disks acknowledge log syncs but drop the data on power loss. The run must fail.
    #[arg(long, hide = true)]
    lying_disks: bool,
    /// Mean seconds between faults of one nemesis, and maximum fault duration unless a fault needs longer [default: 0.7 to 3
    /// s apart, up to 4 s each].
    #[arg(long, value_parser = seconds)]
    faults_every: Option<Duration>,
    /// Files to corrupt per corruption fault.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=50))]
    damages: u32,
    /// Network between hosts [default: netns if available, otherwise proxy].
    #[arg(long, value_enum)]
    pub(super) hosts: Option<HostsMode>,
    /// Prefix of the namespaces in which this process was re-executed.
    #[arg(long, hide = true)]
    inside: Option<String>,
}

impl Shape {
    /// With namespaces the whole harness has to live in one: starts this program again there and waits for it.
    pub(super) fn elsewhere(&self) -> anyhow::Result<Option<ExitCode>> {
        if self.hosts == Some(HostsMode::Proxy) || self.inside.is_some() {
            return Ok(None);
        }
        // One more, for a member that comes later.
        let made = match Namespaces::make(self.nodes + 1) {
            Err(why) if self.hosts.is_none() => {
                if geteuid().is_root() {
                    eprintln!("jepsen: using the proxy; {NO_NAMESPACES}: {why}");
                }
                return Ok(None);
            }
            made => made.with_context(|| format!("{NO_NAMESPACES}; try --hosts proxy"))?,
        };
        let mut command = tokio::process::Command::new("ip");
        command
            .args(["netns", "exec", &made.harness()])
            .arg(std::env::current_exe()?)
            .args(std::env::args_os().skip(1))
            .args(["--inside", made.prefix()]);
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let status = runtime.block_on(async {
            let mut child = command.spawn()?;
            tokio::select! {
                status = child.wait() => return status,
                () = interrupted() => {}
            }
            // The namespaces must outlive it. A polite kill reaches only us; to hear of Ctrl-C twice does no harm.
            let pid = child.id().and_then(|id| Pid::from_raw(id.cast_signed()));
            let _ = pid.map(|pid| kill_process(pid, Signal::TERM));
            child.wait().await
        })?;
        let code = status.code().and_then(|code| u8::try_from(code).ok());
        Ok(Some(ExitCode::from(code.unwrap_or(2))))
    }

    /// A run of this shape.
    pub(super) fn options(
        &self,
        workloads: &[Workload],
        nemeses: &[Nemesis],
        seed: u64,
        dir: &Path,
    ) -> anyhow::Result<Options> {
        let program = self.program()?;
        let nemeses = accompanied(workloads, nemeses);
        let secure = self.secure || nemeses.iter().any(|name| name.needs_certificates());
        if nemeses.contains(&Nemesis::Members) && secure {
            bail!("membership faults do not support TLS: new members would need certificates");
        }
        if nemeses.contains(&Nemesis::Failpoint) && !has_flag(&program, "--failpoint")? {
            bail!(
                "{} has no failpoints: build it with `cargo build --release -p farthing-node --features failpoints`",
                program.display()
            );
        }
        if self.disks || nemeses.iter().any(|name| name.breaks_disks()) {
            disk::sweep();
            disk::available().context("disk fault injection is unavailable")?;
        }
        let has_clocks = nemeses.contains(&Nemesis::Clock) && has_flag(&program, "--clock-file")?;
        std::fs::create_dir_all(dir).with_context(|| dir.display().to_string())?;
        Ok(Options {
            workloads: workloads.to_vec(),
            nemeses,
            targets: self.targets.clone(),
            time_s: self.time,
            seed,
            nodes: self.nodes,
            rate: self.rate,
            program,
            next_program: self.next_node_bin.clone(),
            secure: self.secure,
            namespaces: self.inside.clone(),
            has_disks: self.disks,
            disks_lie: self.lying_disks,
            has_clocks,
            damages: self.damages,
            faults_every: self.faults_every,
            round_trip: Duration::ZERO,
            balancer: false,
            billing: false,
            wallets: false,
            partial: false,
            dir: dir.canonicalize()?,
        })
    }

    /// Seconds of load.
    pub(super) fn time(&self) -> u64 {
        self.time
    }

    fn program(&self) -> anyhow::Result<PathBuf> {
        let own = std::env::current_exe()?;
        let beside = own.with_file_name("farthing-node");
        let program = self.node_bin.clone().unwrap_or(beside);
        let missing = || {
            format!(
                "{}: build farthing-node, or set --node-bin",
                program.display()
            )
        };
        program.canonicalize().with_context(missing)
    }
}

fn seconds(text: &str) -> Result<Duration, String> {
    let seconds: f64 = text.parse().map_err(|_| "not a number of seconds")?;
    if !(0.05..=3600.0).contains(&seconds) {
        return Err("must be 0.05 to 3600 seconds".into());
    }
    Ok(Duration::from_secs_f64(seconds))
}

/// Whether the node program knows a flag: those for tests are in builds for tests only.
fn has_flag(program: &Path, flag: &str) -> anyhow::Result<bool> {
    let help = std::process::Command::new(program).arg("--help").output()?;
    Ok(String::from_utf8_lossy(&help.stdout).contains(flag))
}

/// Carries a run out on a runtime of its own.
pub(super) fn carry_out(options: &Options) -> anyhow::Result<Summary> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(4)
        .enable_all()
        .build()?;
    runtime.block_on(crate::run::run(options))
}

/// One line on a run that has ended.
pub(super) fn say(summary: &Summary, out: &mut impl Write) -> io::Result<()> {
    let word = summary.report.verdict.text();
    let counts = &summary.report.counts;
    writeln!(
        out,
        "{word}: {} / {} seed {}: {} calls succeeded, {} failed, {} unknown, {} faults, {} operator interventions, {} s: {}",
        summary.workload,
        summary.nemesis,
        summary.seed,
        counts.ok,
        counts.fail,
        counts.info,
        summary.faults,
        summary.hands,
        summary.took_s,
        summary.report.reason
    )
}

impl Run {
    pub(super) fn run(&self) -> anyhow::Result<ExitCode> {
        let round_trip = Duration::from_millis(self.round_trip.into());
        if !round_trip.is_zero() && self.shape.hosts != Some(HostsMode::Proxy) {
            bail!("--round-trip needs --hosts proxy");
        }
        if let Some(code) = self.shape.elsewhere()? {
            return Ok(code);
        }
        let seed = self
            .seed
            .unwrap_or_else(|| u64::from(rand::random::<u32>()));
        let first = |list: &[&'static str]| list.join("+");
        let workloads: Vec<_> = self.workload.iter().map(|name| name.text()).collect();
        let nemeses: Vec<_> = self.nemesis.iter().map(|name| name.text()).collect();
        let dir = self.dir.clone().unwrap_or_else(|| {
            let name = format!("{}-{}-{seed}", first(&workloads), first(&nemeses));
            super::output_path("runs").join(name)
        });
        let options = Options {
            round_trip,
            balancer: self.balancer,
            billing: self.billing,
            wallets: self.wallets,
            partial: self.partial,
            ..self
                .shape
                .options(&self.workload, &self.nemesis, seed, &dir)?
        };
        let mut out = io::stdout().lock();
        let between = match options.hosts() {
            HostsMode::Proxy => "loopback addresses behind a fault proxy",
            HostsMode::Netns => {
                "network namespaces, veth and a bridge; iptables between nodes; the proxy for clients"
            }
        };
        writeln!(out, "seed {seed}, hosts: {between}")?;
        writeln!(out, "{}", options.command())?;
        let summary = carry_out(&options)?;
        say(&summary, &mut out)?;
        writeln!(out, "{}", options.dir.join("report.html").display())?;
        Ok(ExitCode::from(code(summary.report.verdict)))
    }
}
