//! `farthing payout schedule`.

use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand};
use farthing_client::Client;
use farthing_rails::workflow::schedule::{Every, FeeBearer, Schedules, Terms, Totals};
use farthing_rails::workflow::{DeskError, currency_of};
use farthing_support::time::Zone;
use farthing_views::{
    PayoutPreviewLine, PayoutRun, PayoutRunLine, PayoutRunReport, PayoutSchedule,
};
use futures::TryStreamExt as _;

use super::refused;
use super::schedule_rows::{Previewed, Reported, Shown};
use super::start::minor_units;
use crate::cli::ledger_ref::LedgerRef;
use crate::cli::rows::Rows;
use crate::cli::values::duration;
use crate::connect::failure;
use crate::failure::Failure;
use crate::output::Printer;

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum ScheduleCommand {
    /// Create a schedule, or replace all its terms. It first runs when the current period ends.
    Set(SetArgs),
    /// List schedules.
    List,
    /// Show what a run would pay and cost now.
    Preview(Named),
    /// Run the period that ended last, if it has had no run. Otherwise retry that run's failed payouts.
    Trigger(Named),
    /// List runs, newest first.
    Runs {
        /// Only runs of this schedule.
        #[arg(value_name = "SCHEDULE")]
        schedule: Option<String>,
        /// Only runs with this status.
        #[arg(long, value_parser = ["running", "waiting", "finished", "failed"], value_name = "STATUS")]
        status: Option<String>,
        /// Maximum runs.
        #[arg(long, default_value_t = 100, value_name = "COUNT")]
        limit: usize,
    },
    /// Show who a run paid, skipped or got back, and why.
    Report {
        /// A run, such as providers:2027-01, or a schedule for its newest run.
        #[arg(value_name = "RUN")]
        run: String,
    },
    /// Delete a schedule. Its runs stay, and its payouts continue.
    Delete(Named),
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Named {
    /// The schedule: lower-case letters, digits and hyphens.
    #[arg(value_name = "SCHEDULE")]
    name: String,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct SetArgs {
    #[command(flatten)]
    named: Named,
    /// Pay the wallets whose names have this prefix, such as providers:.
    #[arg(long, value_name = "PREFIX")]
    prefix: String,
    /// The wallets' ledger: its number or currency.
    #[arg(long, value_parser = LedgerRef::parse_nonzero, value_name = "LEDGER")]
    ledger: LedgerRef,
    /// Pay after each day, week or month [default: month].
    #[arg(long, value_name = "PERIOD")]
    period: Option<Every>,
    /// The time zone of the periods, such as Europe/Berlin [default: UTC].
    #[arg(long, value_name = "ZONE")]
    time_zone: Option<Zone>,
    /// A wallet with less free cash is paid in a later period [default: 1].
    #[arg(long, value_name = "AMOUNT")]
    minimum: Option<String>,
    /// Who bears the bank's fee: company or payee [default: company].
    #[arg(long, value_name = "WHO")]
    fees: Option<FeeBearer>,
    /// How long a changed payee waits for its first payout [default: 3d].
    #[arg(long, value_parser = duration, value_name = "TIME")]
    payee_wait: Option<Duration>,
    /// What the payee reads, followed by the period [default: Payout].
    #[arg(long, value_name = "TEXT")]
    remittance: Option<String>,
    /// Code of the payouts' transfers [default: 1].
    #[arg(long, value_name = "CODE")]
    code: Option<u16>,
}

impl SetArgs {
    async fn terms(self, client: &Client) -> Result<Terms, Failure> {
        let ledger = self.ledger.resolve(client).await?;
        let (currency, _) = currency_of(client, ledger).await.map_err(refused)?;
        let default = Terms::new(ledger, currency, self.prefix);
        let seconds = |wait: Duration| u32::try_from(wait.as_secs()).unwrap_or(u32::MAX);
        Ok(Terms {
            every: self.period.unwrap_or(default.every),
            zone: self.time_zone.unwrap_or(default.zone),
            minimum: match self.minimum {
                Some(amount) => minor_units("--minimum", &amount, currency)?,
                None => default.minimum,
            },
            fees: self.fees.unwrap_or(default.fees),
            payee_wait_s: self.payee_wait.map_or(default.payee_wait_s, seconds),
            remittance: self.remittance.unwrap_or(default.remittance),
            code: self.code.unwrap_or(default.code),
            ..default
        })
    }
}

impl ScheduleCommand {
    pub(super) async fn run(
        self,
        client: &Client,
        now: u64,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let schedules = Schedules::new(client);
        match self {
            Self::Set(args) => {
                let name = args.named.name.clone();
                let set = schedules.set(&name, args.terms(client).await?).await;
                printer.print(&Shown(PayoutSchedule::new(set.map_err(refused)?, now)))?;
            }
            Self::List => {
                let all = schedules.list().await.map_err(failure)?.into_iter();
                let all = all.map(|schedule| PayoutSchedule::new(schedule, now));
                printer.print(&Rows(all.collect()))?;
            }
            Self::Preview(Named { name }) => {
                let preview = schedules.preview(&name).await.map_err(refused)?;
                let currency = preview.schedule.currency;
                let lines = preview.lines.iter();
                let lines = lines.map(|line| PayoutPreviewLine::new(line, currency.as_str()));
                printer.print(&Previewed {
                    summary: (&preview).into(),
                    wallets: Rows(lines.collect()),
                })?;
            }
            Self::Trigger(Named { name }) => {
                let run = schedules.trigger(&name).await.map_err(refused)?;
                printer.print(&Shown(PayoutRun::from(run)))?;
            }
            Self::Runs {
                schedule,
                status,
                limit,
            } => {
                let runs = schedules.runs().await.map_err(failure)?.into_iter();
                let runs = runs.filter(|run| run.is_of(schedule.as_deref(), status.as_deref()));
                printer.print(&Rows(runs.take(limit).map(PayoutRun::from).collect()))?;
            }
            Self::Report { run } => {
                printer.print(&report(&schedules, &run).await.map_err(refused)?)?;
            }
            Self::Delete(Named { name }) => {
                schedules.delete(&name).await.map_err(refused)?;
                printer.say("deleted")?;
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}

async fn report(schedules: &Schedules, name: &str) -> Result<Reported, DeskError> {
    let run = schedules.find_run(name).await?;
    let (mut totals, mut wallets) = (Totals::default(), Vec::new());
    let mut lines = Box::pin(schedules.report(&run, 0));
    while let Some(line) = lines.try_next().await? {
        totals.add(&line);
        wallets.push(PayoutRunLine::new(line, &run.currency));
    }
    Ok(Reported {
        summary: PayoutRunReport::new(run, &totals),
        wallets: Rows(wallets),
    })
}
