//! `farthing treasury`: what is where, what will be needed, and what is moved.

mod queue;
mod rows;
mod trades;

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use clap::{Args, Subcommand};
use farthing_rails::workflow::Clock;
use farthing_treasury::gridlock::Order;
use farthing_treasury::operate::{MOVES_CODE, Rules, Treasurer, TreasuryError};
use farthing_treasury::queue::Queue;

use self::rows::{Decided, Flows, Settled, Status};
use super::globals::Globals;
use super::ledger_ref::LedgerRef;
use super::values::{duration, id};
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Printer, tell};
use crate::settle::LedgerMover;
use crate::settle::metrics::{Looks, of_treasury};

#[derive(Debug, Subcommand)]
pub(super) enum TreasuryCommand {
    /// Show pools, their bands, in-flight moves and today's costs.
    Status,
    /// Forecast each pool's outflow for the coming hours.
    Forecast {
        /// Only this pool.
        pool: Option<String>,
    },
    /// Show the planned moves (dry run). Review them for a while before using `run`.
    Plan,
    /// Explain the planned moves.
    Explain,
    /// Rebalance the pools until SIGTERM or Ctrl-C.
    Run(RunArgs),
    /// Show the rules, or replace them from a file.
    Rules {
        /// New rules, as TOML.
        #[arg(value_name = "FILE")]
        file: Option<PathBuf>,
    },
    /// Suspend new moves on all treasury workers.
    Stop {
        /// Reason, shown to other operators.
        reason: String,
    },
    /// Resume moves after `stop`, or with --from and --to, a way that was suspended because a bank refused it.
    Resume {
        /// The pool that the suspended way pays from.
        #[arg(long, requires = "to", value_name = "POOL")]
        from: Option<String>,
        /// The pool that it pays.
        #[arg(long, requires = "from", value_name = "POOL")]
        to: Option<String>,
        /// Only the way over this rail.
        #[arg(long, requires = "from", value_name = "RAIL")]
        rail: Option<String>,
    },
    /// List the currency conversions that wait for a trade at the bank.
    Trades,
    /// Book a conversion after the bank has made the trade.
    Confirm {
        /// The conversion's id.
        #[arg(value_parser = id, value_name = "ID")]
        id: u128,
        /// The amount that the bank delivered, such as 1159.60.
        #[arg(long, value_name = "AMOUNT")]
        received: String,
        /// Accept an amount below half or above twice the planned one.
        #[arg(long)]
        any_rate: bool,
    },
    /// Release a conversion that will not be traded.
    Reject {
        /// The conversion's id.
        #[arg(value_parser = id, value_name = "ID")]
        id: u128,
    },
    /// Queue an internal payment until the payer has funds.
    Queue(queue::Payment),
    /// List queued payments.
    Waiting,
    /// Cancel a queued payment.
    TakeBack {
        /// Payment id.
        #[arg(value_parser = id, value_name = "ID")]
        id: u128,
    },
    /// Settle interdependent queued payments together (gridlock resolution).
    Settle {
        /// The currency or ledger number.
        #[arg(value_parser = LedgerRef::parse)]
        ledger: LedgerRef,
        /// Allow a payer's payments to settle out of order, which settles many more.
        #[arg(long)]
        overtake: bool,
    },
}

#[derive(Debug, Args)]
pub(super) struct RunArgs {
    /// Interval between cycles.
    #[arg(long, default_value = "30s", value_parser = duration, value_name = "TIME")]
    interval: Duration,
    /// Code for treasury transfers. Forecasts exclude the default code.
    #[arg(long, default_value_t = MOVES_CODE, value_name = "CODE")]
    code: u16,
    /// Settle queued payments on these ledgers (currencies or numbers) in every cycle.
    #[arg(long, value_parser = LedgerRef::parse, value_delimiter = ',', value_name = "LEDGERS")]
    settle: Vec<LedgerRef>,
    /// Run one cycle and exit.
    #[arg(long, conflicts_with = "metrics")]
    pub(super) once: bool,
    #[command(flatten)]
    pub(super) state: super::service::StateFlags,
    #[command(flatten)]
    service: super::service::Flags,
}

fn refused(error: TreasuryError) -> Failure {
    let text = error.to_string();
    match error {
        TreasuryError::Client(error) => failure(error),
        TreasuryError::NoRules => Failure::new(Code::NotFound, "this cluster's treasury has no rules yet")
            .advise("set them with `farthing treasury rules FILE`; see services/treasury/rules.example.toml"),
        TreasuryError::Changed | TreasuryError::Inspection(_) => Failure::new(Code::RequestRefused, text),
        _ => Failure::new(Code::Usage, text),
    }
}

impl TreasuryCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let (client, _position) = match &self {
            Self::Run(args) if args.once => {
                args.state.bind(globals.connect().await?, globals).await?
            }
            Self::Run(args) => args.state.connect(globals).await?,
            _ => (globals.connect().await?, None),
        };
        let treasurer = Treasurer::new(&client);
        let clock = Arc::new(Clock::of_cluster());
        // Payments that it starts are due, and expire, by the cluster's time.
        if matches!(&self, Self::Run(_)) {
            clock.set(&client).await.map_err(failure)?;
        }
        let now = clock.now();
        let mover = LedgerMover::new(&client, MOVES_CODE, Arc::clone(&clock));
        let preview = async || treasurer.preview(&mover, now).await.map_err(refused);
        match self {
            Self::Status => printer.print(&Status::new(preview().await?, now))?,
            Self::Forecast { pool } => {
                let flows = treasurer
                    .forecasts(pool.as_deref(), now)
                    .await
                    .map_err(refused)?;
                if flows.is_empty() {
                    let what = "no pool of this name has a forecast";
                    return Err(Failure::new(Code::NotFound, what)
                        .advise("a forecast needs two days of transfers"));
                }
                let rules = treasurer.rules().await.map_err(refused)?;
                printer.print(&Flows::new(flows, &rules, now))?;
            }
            Self::Plan => printer.print(&Decided::moves(preview().await?))?,
            Self::Explain => printer.print(&Decided::words(preview().await?))?,
            Self::Run(args) => {
                let mut ledgers = Vec::new();
                for ledger in &args.settle {
                    ledgers.push(ledger.resolve(&client).await?);
                }
                let mover = Arc::new(LedgerMover::new(&client, args.code, Arc::clone(&clock)));
                if args.once {
                    let decided = treasurer
                        .round(mover.as_ref(), now)
                        .await
                        .map_err(refused)?;
                    queue::settle(&client, &ledgers).await;
                    printer.print(&Decided::moves(decided))?;
                    return Ok(ExitCode::SUCCESS);
                }
                treasurer.rules().await.map_err(refused)?;
                let (time, looks) = (|| clock.now(), Looks::default());
                let runtime = super::service::start_with(&args.service, &client).await?;
                let (exported, metrics) = of_treasury(&treasurer, time, &looks);
                runtime.monitor.started(exported);
                let settling = async {
                    loop {
                        queue::settle(&client, &ledgers).await;
                        tokio::time::sleep(args.interval).await;
                    }
                };
                tell("rebalancing the pools; `farthing treasury stop REASON` stops all moves");
                // Each look begins with the time.
                let now = async || {
                    // A machine that has slept is behind.
                    let _ = clock.set(&client).await;
                    looks.at(clock.now())
                };
                tokio::select! {
                    () = treasurer.run(mover, now, args.interval, runtime.stop.cancelled()) => {}
                    () = metrics, if args.service.metrics.is_some() => {}
                    () = settling => {}
                }
            }
            Self::Rules { file: None } => {
                let rules = treasurer.rules().await.map_err(refused)?;
                crate::output::write_stdout(rules.to_toml().as_bytes())?;
            }
            Self::Rules { file: Some(path) } => {
                let text = std::fs::read_to_string(&path).map_err(|error| {
                    Failure::new(Code::Io, format!("cannot read {}", path.display())).because(error)
                })?;
                let rules = Rules::load(&text);
                let rules = rules.map_err(|error| {
                    Failure::new(Code::Usage, format!("{}: {error}", path.display()))
                })?;

                let checked = mover.check(&rules).await;
                checked.map_err(|error| Failure::new(Code::Usage, error.to_string()))?;
                treasurer.set_rules(&rules).await.map_err(refused)?;
                printer.say(&format!(
                    "{} pools, {} routes between them",
                    rules.pools.len(),
                    rules.ways.len()
                ))?;
            }
            Self::Stop { reason } => {
                treasurer.stop(Some(&reason)).await.map_err(refused)?;
                printer.say("new moves are suspended until `farthing treasury resume`")?;
            }
            Self::Resume {
                from: Some(from),
                to: Some(to),
                rail,
            } => {
                let resumed = treasurer
                    .resume(&mover, &from, &to, rail.as_deref(), now)
                    .await;
                if resumed.map_err(refused)? == 0 {
                    let what = format!("no such route from {from} to {to} is suspended");
                    return Err(
                        Failure::new(Code::NotFound, what).advise("see `farthing treasury status`")
                    );
                }
                printer.say(&format!("moves from {from} to {to} resumed"))?;
            }
            Self::Resume { .. } => {
                treasurer.stop(None).await.map_err(refused)?;
                printer.say("moves resumed")?;
                for way in preview()
                    .await
                    .map(|round| round.closed)
                    .unwrap_or_default()
                {
                    tell(way.to_string());
                }
            }
            Self::Trades => printer.print(&trades::Trades::read(&client).await?)?,
            Self::Confirm {
                id,
                received,
                any_rate,
            } => {
                trades::confirm(&client, id, &received, any_rate).await?;
                printer.say("the conversion is booked")?;
            }
            Self::Reject { id } => {
                trades::reject(&client, id).await?;
                printer.say("the conversion is released")?;
            }
            Self::Queue(payment) => payment.queue(&client, now).await?,
            Self::Waiting => printer.print(&queue::Waiting::read(&client).await?)?,
            Self::TakeBack { id } => {
                let is_back = Queue::new(&client).take_back(id).await;
                printer.say(if is_back.map_err(queue::refused)? {
                    "removed from the queue"
                } else {
                    "not in the queue: it was settled, cancelled or never queued"
                })?;
            }
            Self::Settle { ledger, overtake } => {
                let ledger = ledger.resolve(&client).await?;
                let order = if overtake { Order::Free } else { Order::Kept };
                let settled = Queue::new(&client)
                    .settle(ledger, order)
                    .await
                    .map_err(queue::refused)?;
                printer.print(&Settled::new(&client, ledger, &settled).await?)?;
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}
