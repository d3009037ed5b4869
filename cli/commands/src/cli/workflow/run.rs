//! `farthing payout run`: a worker.

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use clap::Args;
use farthing_client::Client;
use farthing_rails::workflow::{Clock, Config, Progress, Worker, Worth};

use super::super::rails::{Prefer, registry};
use crate::cli::connectors::Connectors;
use crate::connect::failure;
use crate::failure::Failure;
use crate::output::{Printer, count, tell};
use crate::settle;
use crate::settle::metrics::{Calls, of_payments};

#[derive(Debug, Args)]
pub(in crate::cli) struct RunArgs {
    /// Rails file (TOML).
    #[arg(long, value_name = "FILE")]
    rails: PathBuf,
    /// How to choose among the healthy rails that meet a payout's deadline.
    #[arg(long, value_enum, default_value_t, value_name = "GOAL")]
    prefer: Prefer,
    /// Payouts to process concurrently.
    #[arg(long, default_value_t = 256, value_name = "COUNT")]
    concurrency: usize,
    /// Margin on a delivered payout, in basis points. Bounds the extra cost of a better rail.
    #[arg(long, default_value_t = Worth::default().margin_bps, value_name = "BPS")]
    margin_bps: u32,
    /// Cost of a minute's delay, in minor units. A payout waits for a cheaper rail to recover if that saves more in
    /// fees.
    #[arg(long, default_value_t = Worth::default().minute_cost, value_name = "AMOUNT")]
    minute_cost: u64,
    #[command(flatten)]
    pub(in crate::cli) state: crate::cli::service::StateFlags,
    #[command(flatten)]
    service: crate::cli::service::Flags,
}

const SHUTDOWN_MAX: Duration = Duration::from_secs(45);
/// How often it is told what was done.
const REPORT_INTERVAL: Duration = Duration::from_secs(10);

impl RunArgs {
    pub(super) async fn run(self, client: &Client, _: Printer) -> Result<ExitCode, Failure> {
        let registry = registry(&self.rails)?;
        let runtime = crate::cli::service::start_with(&self.service, client).await?;
        let calls = Calls::default();
        let clock = Arc::new(Clock::of_cluster());
        let (adapters, file_rails) =
            settle::connect(client, &registry, &clock, Connectors::sftp()).await?;
        let adapters = calls.count(adapters);
        settle::open_accounts(client, &registry).await?;
        let worth = Worth {
            margin_bps: self.margin_bps,
            minute_cost: self.minute_cost,
            ..Worth::default()
        };
        let config = Config {
            concurrency: self.concurrency,
            clock,
            ..Config::new(
                adapters,
                Arc::new(settle::chooser(registry, worth)?.preferring(self.prefer.into())),
            )
        };
        let worker = Worker::new(client, config);
        let progress = worker.progress();
        let stop = &runtime.stop;
        let reporting = async {
            let mut before = Progress::default();
            loop {
                tokio::time::sleep(REPORT_INTERVAL).await;
                let now = progress
                    .lock()
                    .unwrap_or_else(PoisonError::into_inner)
                    .clone();
                if now != before {
                    tell(line(&now));
                    before = now;
                }
            }
        };
        let (exported, metrics) = of_payments(client, Arc::clone(&progress), &calls);
        runtime.monitor.started(exported);
        // An interrupted upload needs an operator, so a shutdown waits for the exchanges in flight.
        let exchanges: Vec<_> = file_rails
            .iter()
            .map(|rail| rail.run_until(&progress, stop.cancelled()))
            .collect();
        let files = async {
            let overdue = async {
                stop.cancelled().await;
                tokio::time::sleep(SHUTDOWN_MAX).await;
            };
            tokio::select! {
                _ = futures::future::join_all(exchanges) => {}
                () = overdue => tell("a file exchange did not finish before the shutdown"),
            }
            Ok(())
        };
        tell("processing payouts; Ctrl-C stops this worker, and others take over its work");
        let done = tokio::select! {
            done = futures::future::try_join(worker.run(stop.cancelled()), files) => done.map_err(failure)?.0,
            () = reporting => Progress::default(),
            () = metrics, if self.service.metrics.is_some() => Progress::default(),
        };
        tell(line(&done));
        Ok(ExitCode::SUCCESS)
    }
}

fn line(progress: &Progress) -> String {
    format!(
        "{} open; {} paid, {} failed, {} in review, {} returned; {} orders, {} queries",
        count(progress.open),
        count(progress.paid),
        count(progress.failed),
        count(progress.reviews + progress.stuck),
        count(progress.returned),
        count(progress.orders),
        count(progress.questions)
    )
}
