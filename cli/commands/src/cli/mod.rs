//! The command line: flags in, answers out. Each subcommand is one file that parses its flags, calls the library and
//! prints the report; no decision is made here that a test of the library could not see.

mod account;
mod account_ref;
mod account_rows;
mod account_state;
mod account_statement;
mod account_update;
mod api_key;
mod archive;
mod audit;
mod backup;
mod bank;
mod bench;
mod calendar;
mod cert;
mod chain;
mod cluster;
mod config;
pub mod connectors;
mod console;
mod dev;
mod edge;
mod elsewhere;
mod env;
mod events;
mod explain;
mod gateway;
mod globals;
mod grant;
mod health;
mod help;
mod hold;
mod id;
mod import;
mod inspect;
mod items;
mod key_spaces;
mod keyed;
mod ledger;
mod ledger_ref;
mod leg;
mod listing;
mod man;
mod member;
mod metered;
pub mod metrics;
mod new_id;
mod notes;
mod original;
mod past_rows;
mod payee;
mod payment;
mod payment_rows;
mod probe;
mod prompt;
mod rails;
mod reconcile;
mod refund;
mod report;
mod resources;
mod risk;
mod role;
mod rows;
mod service;
mod service_roles;
mod share;
mod sink;
mod statement;
mod stream;
mod stream_rows;
mod support;
mod top;
mod transaction;
mod transfer;
mod transfer_list;
mod transfer_rows;
mod treasury;
mod values;
mod verify;
mod views;
mod wallet;
mod workflow;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{ArgMatches, Command, CommandFactory, FromArgMatches, Parser, Subcommand};

use crate::failure::{Code, Failure};
use crate::output::{self, Format};

use globals::{Globals, OutputFlag};
use resources::Resources;

/// Command line for Farthing, a replicated double-entry ledger.
#[derive(Debug, Parser)]
#[command(name = "farthing", version, max_term_width = 100)]
#[command(
    after_help = "Every flag has an environment variable, shown by `--help`. Exit status: 0 success, 1 negative \
                        result, 2 usage error, 3 cluster unreachable or request refused, 4 outcome unknown, 5 invalid input \
                        file, 6 local error, 7 already applied and archived."
)]
struct Cli {
    #[command(flatten)]
    globals: Globals,
    #[command(subcommand)]
    command: Subcommands,
}

#[derive(Debug, Subcommand)]
#[allow(clippy::large_enum_variant)] // A process parses one.
enum Subcommands {
    #[command(flatten)]
    Everyday(Everyday),
    /// Run commands in an interactive shell with completion and history.
    Repl(prompt::ReplArgs),
    Dev(dev::DevArgs),
    /// Print a shell completion script.
    Completions {
        /// The shell.
        shell: clap_complete::Shell,
    },
    /// Write a man page for each command.
    Man {
        /// Output directory, such as ~/.local/share/man/man1; created if missing.
        #[arg(value_name = "DIR")]
        pages: PathBuf,
    },
}

impl Subcommands {
    fn worker_threads(&self) -> usize {
        /// Enough for a command that mostly waits for the cluster.
        const ONE_SHOT: usize = 2;
        match self {
            // A load on two CPUs shares them with the nodes, and a second thread would mostly be woken in vain.
            Self::Everyday(Everyday::Bench(_)) if farthing_support::machine::cpus() <= 2 => 1,
            Self::Everyday(command) => command
                .resources()
                .map_or(ONE_SHOT, Resources::worker_threads),
            _ => ONE_SHOT,
        }
    }
}

/// Commands that work from a shell and at a prompt alike.
#[derive(Debug, Subcommand)]
enum Everyday {
    /// Start, stop and manage a cluster.
    #[command(subcommand)]
    Cluster(cluster::ClusterCommand),
    Top(top::TopArgs),
    Probe(probe::ProbeArgs),
    Console(Box<console::ConsoleArgs>),
    Gateway(Box<gateway::GatewayArgs>),
    /// Issue, renew and revoke TLS certificates.
    #[command(subcommand)]
    Cert(cert::CertCommand),
    /// Manage roles and client permissions (RBAC).
    #[command(subcommand)]
    Role(role::RoleCommand),
    /// Create, list and revoke keys for the HTTP API.
    #[command(subcommand)]
    ApiKey(api_key::ApiKeyCommand),
    Audit(audit::AuditArgs),
    /// Manage allowances for payments authorised at an edge.
    #[command(subcommand)]
    Edge(edge::EdgeCommand),
    /// Score payments for fraud, and evaluate models on your own data.
    #[command(subcommand)]
    Risk(risk::RiskCommand),
    /// Back up and restore a cluster, using a directory or object storage.
    #[command(subcommand)]
    Backup(backup::BackupCommand),
    /// Move old history to a backup destination, and read it there.
    #[command(subcommand)]
    Archive(archive::ArchiveCommand),
    /// Register and list ledgers, each with a currency and scale.
    #[command(subcommand)]
    Ledger(ledger::LedgerCommand),
    /// Create accounts, and show their balances, statements and declines.
    #[command(subcommand)]
    Account(account::AccountCommand),
    /// Create prepaid wallets, and show what they can spend.
    #[command(subcommand)]
    Wallet(wallet::WalletCommand),
    /// Charge, top up, refund, and look up by key.
    #[command(subcommand)]
    Transaction(transaction::TransactionCommand),
    /// Reserve funds, then settle, capture or void.
    #[command(subcommand)]
    Hold(hold::HoldCommand),
    /// Show or refund a payment, by any of its keys or ids.
    #[command(subcommand)]
    Payment(payment::PaymentCommand),
    /// List transfers, and create plain ones with numeric ids.
    #[command(subcommand)]
    Transfer(transfer::TransferCommand),
    /// Pay continuously, at a rate per second.
    #[command(subcommand)]
    Stream(stream::StreamCommand),
    /// Grant, list and revoke credit, which a wallet spends before its cash.
    #[command(subcommand)]
    Credit(wallet::CreditCommand),
    /// Set, list, reset and remove spending limits.
    #[command(subcommand)]
    Limit(wallet::LimitCommand),
    /// Report balances, liabilities and usage, and write the journal for a general ledger.
    #[command(subcommand)]
    Report(Box<report::ReportCommand>),
    /// Follow, export and prove ledger events.
    #[command(subcommand)]
    Events(events::EventsCommand),
    /// Stream events to files, webhooks, NATS JetStream or Kafka (CDC).
    #[command(subcommand)]
    Sink(sink::SinkCommand),
    /// Pay to bank accounts, and follow each payout.
    #[command(subcommand)]
    Payout(workflow::WorkflowCommand),
    /// Store the bank accounts that payout schedules pay.
    #[command(subcommand)]
    Payee(payee::PayeeCommand),
    /// Show payment rails, fees and routing.
    #[command(subcommand)]
    Rails(rails::RailsCommand),
    /// List, fund and prove bank accounts, and resolve unmatched deposits and quarantined files.
    #[command(subcommand)]
    Bank(bank::BankCommand),
    /// Monitor, forecast and rebalance liquidity.
    #[command(subcommand)]
    Treasury(treasury::TreasuryCommand),
    /// Import payments from a CSV or xlsx file (idempotent).
    Import(Box<import::ImportArgs>),
    /// Reconcile a bank or rail statement with an account.
    ///
    /// Matches statement entries to settled transfers one-to-one, one-to-many and many-to-one, by id, user data, amount
    /// and time. Read-only.
    ///
    /// Each entry is matched, different, missing (not in the ledger), extra (not in the statement), ambiguous (needs
    /// review) or outside (in the ledger, outside the statement period). Exits with 0 if everything the statement
    /// covers is matched and its own balances and totals are correct, and 1 if not. Any other status means nothing was
    /// compared.
    ///
    /// Reads a consistent view of the transfers in the period and the window around it. Both sides are held in memory:
    /// about 400 bytes per entry and its transfer, 2 GB at the default --entries-max.
    Reconcile(Box<reconcile::ReconcileArgs>),
    /// Verify that debits equal credits and that all nodes have the same digest.
    Verify(verify::VerifyArgs),
    /// Measure throughput and latency, then verify the balances.
    Bench(Box<bench::BenchArgs>),
    /// Generate an id, or derive the id of an imported name.
    #[command(subcommand)]
    Id(id::IdCommand),
    /// Explain a status or error code: meaning, cause and fix.
    Explain(explain::ExplainArgs),
    /// Validate and show a node's configuration.
    #[command(subcommand)]
    Config(config::ConfigCommand),
    /// Inspect a stopped node's data directory (read-only).
    Inspect(inspect::InspectArgs),
}

impl Everyday {
    /// Present for the commands that run as a service.
    fn resources(&self) -> Option<Resources> {
        match self {
            Self::Console(args) => Some(args.resources),
            Self::Gateway(args) => Some(args.state.resources),
            Self::Backup(backup::BackupCommand::Follow(args)) => Some(args.resources),
            Self::Sink(sink::SinkCommand::Run(kind)) => Some(kind.flags().state.resources),
            Self::Payout(workflow::WorkflowCommand::Run(args)) => Some(args.state.resources),
            Self::Treasury(treasury::TreasuryCommand::Run(args)) if !args.once => {
                Some(args.state.resources)
            }
            _ => None,
        }
    }

    async fn run(self, globals: &Globals) -> Result<ExitCode, Failure> {
        let printer = globals.output.printer();
        match self {
            Self::Cluster(command) => command.run(globals, printer).await,
            Self::Top(args) => args.run(globals, printer).await,
            Self::Probe(args) => args.run(printer).await,
            Self::Console(args) => args.run(globals, printer).await,
            Self::Gateway(args) => args.run(globals, printer).await,
            Self::ApiKey(command) => command.run(globals, printer).await,
            Self::Cert(command) => command.run(globals, printer),
            Self::Role(command) => command.run(globals, printer).await,
            Self::Audit(args) => args.run(globals, printer).await,
            Self::Edge(command) => command.run(globals, printer).await,
            Self::Risk(command) => command.run(globals, printer).await,
            Self::Backup(command) => command.run(globals, printer).await,
            Self::Archive(command) => command.run(globals, printer).await,
            Self::Ledger(command) => command.run(globals, printer).await,
            Self::Account(command) => command.run(globals, printer).await,
            Self::Transfer(command) => command.run(globals, printer).await,
            Self::Transaction(command) => command.run(globals, printer).await,
            Self::Hold(command) => command.run(globals, printer).await,
            Self::Payment(command) => command.run(globals, printer).await,
            Self::Wallet(command) => command.run(globals, printer).await,
            Self::Credit(command) => command.run(globals, printer).await,
            Self::Limit(command) => command.run(globals, printer).await,
            Self::Stream(command) => command.run(globals, printer).await,
            Self::Report(command) => command.run(globals, printer).await,
            Self::Events(command) => command.run(globals, printer).await,
            Self::Sink(command) => command.run(globals, printer).await,
            Self::Payout(command) => command.run(globals, printer).await,
            Self::Payee(command) => command.run(globals, printer).await,
            Self::Rails(command) => command.run(globals, printer).await,
            Self::Bank(command) => command.run(globals, printer).await,
            Self::Treasury(command) => command.run(globals, printer).await,
            Self::Import(args) => args.run(globals, printer).await,
            Self::Reconcile(args) => args.run(globals, printer).await,
            Self::Verify(args) => args.run(globals, printer).await,
            Self::Bench(args) => args.run(globals, printer).await,
            Self::Id(command) => command.run(printer),
            Self::Explain(args) => args.run(printer),
            Self::Config(command) => command.run(printer),
            Self::Inspect(args) => args.run(printer),
        }
    }
}

/// Gives each flag of a command and of its subcommands the variable `FARTHING_<SUBCOMMANDS>_<FLAG>`, unless the flag
/// names one itself. Done in one place so that no flag can be forgotten.
fn with_environment(command: Command, prefix: &str) -> Command {
    command
        .mut_args(|arg| {
            let Some(long) = arg.get_long() else {
                return arg;
            };
            if arg.get_env().is_some() || matches!(long, "help" | "version") {
                return arg;
            }
            let variable = format!("{prefix}_{}", long.replace('-', "_").to_uppercase());
            arg.env(variable)
        })
        .mut_subcommands(|subcommand| {
            let name = subcommand.get_name().replace('-', "_").to_uppercase();
            with_environment(subcommand, &format!("{prefix}_{name}"))
        })
}

/// The whole command line as clap sees it, with an environment variable for every flag.
#[must_use]
pub fn command() -> Command {
    help::grouped(with_environment(Cli::command(), "FARTHING"))
}

/// Runs the program: parses the command line, does what it says, prints what came of it.
/// `version` is the text of `--version`.
#[must_use]
pub fn main_with_version(version: &'static str) -> ExitCode {
    let matches = match command().version(version).try_get_matches() {
        Ok(matches) => matches,
        Err(error) => {
            // clap writes help and version to standard output and mistakes to standard error, and knows the status.
            let _ = error.print();
            return ExitCode::from(u8::try_from(error.exit_code()).unwrap_or(2));
        }
    };
    let format = format_of(&matches);
    service::start_logs_of(&matches);
    let outcome = run(&matches);
    farthing_support::logs::flush();
    match outcome {
        Ok(status) => status,
        Err(failure) => {
            output::print_failure(&failure, format);
            ExitCode::from(failure.code.exit_status())
        }
    }
}

fn format_of(matches: &ArgMatches) -> Format {
    matches
        .get_one::<OutputFlag>("output")
        .map(|flag| flag.format())
        .unwrap_or_default()
}

fn run(matches: &ArgMatches) -> Result<ExitCode, Failure> {
    let internal =
        |error: &dyn std::fmt::Display| Failure::new(Code::Internal, "cannot start").because(error);
    let mut cli = Cli::from_arg_matches(matches).map_err(|error| internal(&error))?;
    env::prefer_given_dir(&mut cli.globals, matches);
    let worker_threads = cli.command.worker_threads();
    // A Kafka client's threads must end before OpenSSL's exit handler frees what they use.
    let is_sink = matches!(cli.command, Subcommands::Everyday(Everyday::Sink(_)));
    let grace = std::time::Duration::from_secs(if is_sink { 2 } else { 0 });
    let runtime = || {
        tokio::runtime::Builder::new_multi_thread()
            .worker_threads(worker_threads)
            .enable_all()
            .build()
            .map_err(|error| internal(&error))
    };
    let (runtime, outcome) = match cli.command {
        Subcommands::Completions { shell } => {
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut command(), "farthing", &mut script);
            output::write_stdout(&script)?;
            return Ok(ExitCode::SUCCESS);
        }
        Subcommands::Man { pages } => return man::write(&pages),
        Subcommands::Everyday(everyday) => {
            let runtime = runtime()?;
            let outcome = runtime.block_on(everyday.run(&cli.globals));
            (runtime, outcome)
        }
        Subcommands::Repl(args) => {
            let runtime = runtime()?;
            let outcome = args.run(cli.globals, &runtime);
            (runtime, outcome)
        }
        Subcommands::Dev(args) => {
            let runtime = runtime()?;
            let outcome = runtime.block_on(args.run(&cli.globals));
            (runtime, outcome)
        }
    };
    // Whatever a background task still waits for must not keep the answer from the caller.
    runtime.shutdown_timeout(grace);
    outcome
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_line_is_well_formed() {
        command().debug_assert();
    }

    #[test]
    fn every_flag_has_a_variable_of_its_own() {
        fn collect(command: &Command, found: &mut Vec<(String, String)>) {
            for arg in command.get_arguments() {
                let Some(long) = arg
                    .get_long()
                    .filter(|long| !matches!(*long, "help" | "version"))
                else {
                    continue;
                };
                let variable = arg
                    .get_env()
                    .unwrap_or_default()
                    .to_string_lossy()
                    .into_owned();
                found.push((variable, format!("{} --{long}", command.get_name())));
            }
            command
                .get_subcommands()
                .for_each(|subcommand| collect(subcommand, found));
        }
        let mut found = Vec::new();
        collect(&command(), &mut found);
        assert!(found.len() > 30, "{found:?}");
        assert!(
            found
                .iter()
                .all(|(variable, _)| variable.starts_with("FARTHING_")),
            "{found:?}"
        );
        let mut variables: Vec<_> = found
            .iter()
            .map(|(variable, _)| variable.as_str())
            .collect();
        variables.sort_unstable();
        variables.dedup();
        // The node program and the state directory are what several commands share.
        let shared = ["FARTHING_NODE_BIN", "FARTHING_STATE_DIR"];
        let sharing = found
            .iter()
            .filter(|(variable, _)| shared.contains(&variable.as_str()));
        assert_eq!(
            variables.len(),
            found.len() + shared.len() - sharing.count()
        );
    }
}
