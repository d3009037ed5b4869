//! `farthing-edge`: one edge.

use std::path::PathBuf;
use std::time::Duration;

use clap::parser::ValueSource;
use clap::{CommandFactory as _, FromArgMatches as _, Parser};
use farthing_client::Client;
use farthing_edge::{
    Access, Config, PaymentTime, ScorerOptions, Service, Settings, WarmStart, listen,
    metrics_registry, replay, serve,
};
use farthing_risk::{Costs, Model, Policy};
use farthing_support::{logs, machine, service};

/// Authorise payments close to the payer, against funds reserved in the ledger.
///
/// Prints one line with its address when ready. Create its certificate with `farthing cert edge NAME`, and give it its role
/// with `farthing role assign edge/NAME service.edge`.
#[derive(Debug, Parser)]
#[command(name = "farthing-edge", version = farthing_version::version!(), max_term_width = 100)]
#[command(
    mut_arg("metrics", |arg| arg.env("FARTHING_EDGE_METRICS")),
    mut_arg("metrics_public", |arg| arg.env("FARTHING_EDGE_METRICS_PUBLIC")),
    mut_arg("log_format", |arg| arg.env("FARTHING_EDGE_LOG_FORMAT"))
)]
struct Flags {
    /// Data directory for accepted, unsettled payments. Losing it loses those payments.
    #[arg(long, env = "FARTHING_EDGE_DIR")]
    dir: PathBuf,
    /// Listen address for payers, host:port.
    #[arg(long, env = "FARTHING_EDGE_ADDRESS", default_value = "127.0.0.1:4001")]
    address: String,
    /// Cluster nodes, comma-separated host:port. One is enough.
    #[arg(long, env = "FARTHING_EDGE_ENDPOINTS")]
    endpoints: String,
    /// Certificate directory, created by `farthing cert edge`.
    #[arg(
        long,
        env = "FARTHING_EDGE_CERTIFICATES",
        required_unless_present = "insecure"
    )]
    certificates: Option<PathBuf>,
    /// Disable TLS and authentication, for clients and to the cluster (loopback only).
    #[arg(
        long,
        env = "FARTHING_EDGE_INSECURE",
        conflicts_with = "certificates",
        requires = "name"
    )]
    insecure: bool,
    /// Edge name [default: the name in its certificate].
    #[arg(long, env = "FARTHING_EDGE_NAME", requires = "insecure")]
    name: Option<String>,
    /// Principals that may manage allowances on this edge.
    #[arg(
        long = "operator",
        env = "FARTHING_EDGE_OPERATORS",
        value_delimiter = ',',
        default_value = "client/admin"
    )]
    operators: Vec<String>,
    /// Principals that may pay without a token, such as client/gateway. PRINCIPAL=PREFIX limits one to keyed payments,
    /// scores and reports of accounts with that name prefix.
    #[arg(long = "trust", env = "FARTHING_EDGE_TRUST", value_delimiter = ',')]
    trusted: Vec<String>,
    /// Approximate time until accepted payments settle in the ledger, in milliseconds.
    #[arg(long, env = "FARTHING_EDGE_SETTLE_MS", default_value_t = 1_000)]
    settle_ms: u64,
    /// Code of the transfers that reserve funds.
    #[arg(long, env = "FARTHING_EDGE_CODE", default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..))]
    code: u16,
    #[command(flatten)]
    service: service::Flags,
    /// Memory budget in bytes. A quarter is the store's cache; the rest is left for allowances and risk baselines
    /// [default: half of the machine's memory or cgroup limit].
    #[arg(long, env = "FARTHING_EDGE_MEMORY_BYTES", value_parser = clap::value_parser!(u64).range(64 << 20..))]
    memory_bytes: Option<u64>,
    /// Threads that serve payers [default: one per CPU, at least 2].
    #[arg(long, env = "FARTHING_EDGE_WORKER_THREADS", value_parser = clap::value_parser!(u16).range(1..=1024))]
    worker_threads: Option<u16>,
    /// Connections to the leader, 1 to 64 [default: one per four CPUs, at most 8].
    #[arg(long, env = "FARTHING_EDGE_NODE_CONNECTIONS", value_parser = clap::value_parser!(u8).range(1..=64))]
    node_connections: Option<u8>,
    /// Exit when standard input closes, such as when the parent process exits.
    #[arg(long, hide = true)]
    end_with_stdin: bool,
    #[command(flatten)]
    risk: RiskFlags,
    /// Recompute this edge's recorded risk verdicts with the given model and costs, report whether they match, and exit.
    #[arg(long)]
    replay: bool,
    /// With --replay, the `sequence` to start at: the first payment that the edge scored with this model and these costs.
    #[arg(
        long,
        value_name = "SEQUENCE",
        default_value_t = 1,
        requires = "replay"
    )]
    replay_from: u64,
}

#[derive(Debug, clap::Args)]
struct RiskFlags {
    /// Risk mode: no scoring, score but accept every payment, or take the lowest-cost action.
    #[arg(long, env = "FARTHING_EDGE_RISK", default_value = "off", value_enum)]
    risk: Stage,
    /// ONNX model that estimates fraud probability [default: the built-in model].
    #[arg(long, env = "FARTHING_EDGE_MODEL")]
    model: Option<PathBuf>,
    /// Payment time used by the baselines: decision time, or user_data_64 as Unix nanoseconds.
    #[arg(
        long,
        env = "FARTHING_EDGE_PAYMENT_TIME",
        default_value = "decided",
        value_enum
    )]
    payment_time: Time,
    /// Days after which an unreported payment counts as genuine. Use the value that the model was trained with, or 0 if you
    /// label every payment.
    #[arg(long, env = "FARTHING_EDGE_LABEL_DELAY_DAYS", value_name = "DAYS", default_value_t = Service::LABEL_DELAY_DAYS, value_parser = clap::value_parser!(u32).range(0..=365))]
    label_delay_days: u32,
    /// On a new edge's first start, learn the baselines from the payments and fraud reports in the ledger.
    #[arg(long, env = "FARTHING_EDGE_LOAD_HISTORY")]
    load_history: bool,
    /// With --load-history, the transfer codes to learn from [default: all].
    #[arg(
        long = "history-code",
        env = "FARTHING_EDGE_HISTORY_CODES",
        value_delimiter = ',',
        value_name = "CODE",
        requires = "load_history"
    )]
    history_codes: Vec<u16>,
    /// Do not learn from other scorers. They still learn from this one.
    #[arg(long, env = "FARTHING_EDGE_RISK_ISOLATED")]
    risk_isolated: bool,
    /// Least number of ledger events between the snapshots that new scorers start from.
    #[arg(long, env = "FARTHING_EDGE_RISK_SNAPSHOT_EVENTS", value_name = "COUNT", default_value_t = ScorerOptions::default().snapshot_events)]
    risk_snapshot_events: u64,
    /// Cost of denying a genuine payment, in millionths of its amount. Any cost flag replaces the model's default policy with
    /// one that weighs each payment alone.
    #[arg(long, env = "FARTHING_EDGE_DENIAL_SHARE", default_value_t = 50_000)]
    denial_share: u32,
    /// Additional fixed cost of a denial, in the smallest unit.
    #[arg(long, env = "FARTHING_EDGE_DENIAL_COST", default_value_t = 200)]
    denial_cost: u128,
    /// Cost of reviewing a payment, in the smallest unit.
    #[arg(long, env = "FARTHING_EDGE_REVIEW_COST", default_value_t = 300)]
    review_cost: u128,
    #[arg(skip)]
    has_costs: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Stage {
    Off,
    Watch,
    Act,
}

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
enum Time {
    Decided,
    #[value(name = "user-data-64")]
    UserData64,
}

fn main() {
    farthing_support::private::restrict_new_files();
    let matches = Flags::command().get_matches();
    let mut flags = Flags::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    flags.risk.has_costs = ["denial_share", "denial_cost", "review_cost"]
        .iter()
        .any(|flag| matches.value_source(flag) != Some(ValueSource::DefaultValue));
    logs::start(flags.service.log_format, "info");
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(
            flags
                .worker_threads
                .map_or(machine::cpus().max(2), usize::from),
        )
        .enable_all()
        .build();
    let ended = match runtime {
        Ok(runtime) => runtime.block_on(run(flags)),
        Err(error) => Err(error.into()),
    };
    let status = match ended {
        Ok(()) => 0,
        Err(error) => {
            tracing::error!(%error, "edge failed");
            1
        }
    };
    logs::flush();
    // Returning would run C++'s static destructors under threads that still use RocksDB.
    signal_hook::low_level::exit(status)
}

/// One line for whoever started it.
#[allow(clippy::print_stdout)]
fn say(line: &serde_json::Value) {
    println!("{line}");
}

type Failure = Box<dyn std::error::Error + Send + Sync>;

impl RiskFlags {
    fn policy(&self, model: &Model) -> Result<Policy, Failure> {
        let draft = match self.has_costs {
            true => Policy::new(Costs {
                fraud_share: farthing_risk::MILLION,
                denial_share: self.denial_share,
                denial: self.denial_cost,
                review: self.review_cost,
            })?,
            false => Policy::default_for(model),
        };
        Ok(match self.risk {
            Stage::Act => draft.promoted().promoted(),
            Stage::Off | Stage::Watch => draft.promoted(),
        })
    }

    fn options(&self, time: PaymentTime) -> ScorerOptions {
        let mut options = ScorerOptions::default();
        options.time = time;
        options.label_delay_days = self.label_delay_days;
        options.history = self
            .load_history
            .then(|| WarmStart::new(self.history_codes.clone(), self.label_delay_days));
        options.is_isolated = self.risk_isolated;
        options.snapshot_events = self.risk_snapshot_events;
        options
    }

    fn settings(&self) -> Result<Option<(Model, Policy, PaymentTime)>, Failure> {
        if self.risk == Stage::Off {
            if self.load_history {
                return Err("--load-history needs --risk watch or --risk act".into());
            }
            return Ok(None);
        }
        let model = match &self.model {
            Some(path) => {
                let bytes =
                    std::fs::read(path).map_err(|error| format!("{}: {error}", path.display()))?;
                Model::load(&bytes).map_err(|error| format!("{}: {error}", path.display()))?
            }
            None => Model::built_in(),
        };
        let policy = self.policy(&model)?;
        let time = match self.payment_time {
            Time::Decided => PaymentTime::Decided,
            Time::UserData64 => PaymentTime::UserData64,
        };
        Ok(Some((model, policy, time)))
    }
}

/// Resolves when standard input ends; never unless that is asked for.
async fn stdin_ended(is_asked: bool) {
    if !is_asked {
        return std::future::pending().await;
    }
    let (ended, end) = tokio::sync::oneshot::channel::<()>();
    std::thread::spawn(move || {
        let _ = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
        drop(ended);
    });
    let _ = end.await;
}

async fn run(flags: Flags) -> Result<(), Failure> {
    let node_connections = flags.node_connections.map_or_else(
        || farthing_client::Builder::connections_for_cpus(machine::cpus()),
        usize::from,
    );
    let mut client = Client::builder()
        .endpoint(&flags.endpoints)
        .connections(node_connections);
    let name = match (&flags.certificates, flags.name) {
        (Some(folder), _) => {
            client = client.identity(folder);
            let credentials = farthing_tls::Credentials::read(folder)?;
            match &credentials.identity().principal {
                farthing_tls::Principal::Edge(name) => name.clone(),
                other => {
                    return Err(format!(
                        "{} identifies {other}, not an edge: run `farthing cert edge NAME`",
                        folder.display()
                    )
                    .into());
                }
            }
        }
        (None, name) => name.unwrap_or_default(),
    };
    let settings = Settings {
        settle_every: Duration::from_millis(flags.settle_ms),
        code: flags.code,
        ..Settings::new(&name)
    };
    let client = client.build()?;
    if flags.replay {
        let Some((model, policy, time)) = flags.risk.settings()? else {
            return Err("--replay needs --risk, --model and the costs that the edge used".into());
        };
        let from = flags.replay_from;
        let replayed = replay(&client, &name, &model, &policy, time, from).await?;
        let report = serde_json::json!({
            "equal": replayed.equal, "skipped": replayed.skipped, "labels": replayed.labels,
            "differs": replayed.differs, "missing": replayed.missing,
        });
        say(&report);
        if let Some(sequence) = replayed.differs.or(replayed.missing)
            && let Some(archive) = client.newest_archive().await?
        {
            return Err(format!(
                "the verdict at sequence {sequence} cannot be replayed; it may depend on payments that are archived in {}",
                archive.location
            )
            .into());
        }
        return match (replayed.differs, replayed.missing) {
            (None, None) => Ok(()),
            (Some(place), _) => {
                Err(format!("the verdict at sequence {place} does not match").into())
            }
            (None, Some(place)) => Err(format!(
                "the ledger has no verdict for sequence {place}: the payment was refused or is unsettled, or the edge \
                 accepted it with --net or without --risk. Later baselines are unknown, so later verdicts were not \
                 replayed"
            )
            .into()),
        };
    }
    let risk = flags.risk.settings()?;
    farthing_support::private::restrict_directory(&flags.dir);
    let (client, _position) = client.with_history_in(&flags.dir)?;
    let options = risk.as_ref().map(|(_, _, time)| flags.risk.options(*time));
    if let Some(options) = &options {
        options.prepare(&flags.dir, &client, &name).await?;
    }
    let memory_bytes = flags.memory_bytes.unwrap_or(machine::memory_bytes() / 2);
    let worker_threads = tokio::runtime::Handle::current().metrics().num_workers();
    tracing::info!(memory_bytes, worker_threads, node_connections, "resources");
    let config = Config {
        dir: flags.dir,
        client,
        settings,
        risk,
    };
    let mut service = Service::open(config, usize::try_from(memory_bytes / 4)?)?;
    if let Some(options) = options {
        service = service.with_scorer_options(options).await;
    }
    let runtime = service::Runtime::start(&flags.service).await?;
    let listener = listen(&flags.address, flags.certificates.as_deref())?;
    // An edge is ready without the cluster: it authorises from reserved funds.
    runtime.monitor.started(metrics_registry(service.handle()));
    // For whoever started it: the port may have been the system's choice.
    let ready = serde_json::json!({ "edge": name, "address": listener.local_addr()?.to_string() });
    say(&ready);
    let stop = &runtime.stop;
    let access = Access::new(flags.operators, flags.trusted);
    let serving = serve(
        listener,
        service.handle(),
        access,
        stop.clone().cancelled_owned(),
    );
    let signals = stop.run_until_cancelled(stdin_ended(flags.end_with_stdin));
    tokio::pin!(serving);
    let running = service.run(stop.cancelled());
    tokio::pin!(running);
    tokio::select! {
        biased;
        _ = signals => {
            stop.cancel();
            // Callers get a moment to hear what was decided.
            let _ = tokio::time::timeout(Duration::from_secs(2), serving).await;
            running.await?;
        }
        served = &mut serving => served?,
        ran = &mut running => ran?,
    }
    Ok(())
}
