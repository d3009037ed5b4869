//! `farthing rails`: which ways lead out of the ledger, what they cost, and which one a payment would take.

mod batch;
mod rows;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};
use farthing_ledger::amount::{self, AmountError};
use farthing_rails::order::Currency;
use farthing_rails::registry::Registry;
use farthing_rails::route::{self, Preference, Priority, RailSet, Route, Router};
use farthing_rails::workflow::{Clock, Worth, learned};

use self::rows::{Chosen, Explained, Listed, Quotes};
use super::globals::Globals;
use super::values::{duration, moment};
use crate::failure::{Code, Failure};
use crate::output::{Printer, tell};

/// How long a payment has, unless it is said otherwise; that of `farthing payout create`.
const A_DAY: Duration = Duration::from_secs(86_400);
/// The price lists are an answer too: nobody waits long for more.
const KNOWN_WITHIN: Duration = Duration::from_secs(2);

#[derive(Debug, Subcommand)]
pub(super) enum RailsCommand {
    /// List rails, what they accept and whether they are open.
    List(RailsFile),
    /// Quote a payout's fee and arrival time on each rail.
    Quote(Question),
    /// Show which rail a payout would use.
    Route(Question),
    /// Explain the routing decision in detail.
    Explain(Question),
    /// Advise whether to send a batch of small payments to one payee now, or how long to wait for more.
    Batch(batch::Collected),
}

#[derive(Debug, Clone, Copy, Default, ValueEnum)]
pub(super) enum Prefer {
    /// Weigh fees against delay and the risk of failure.
    #[default]
    Balanced,
    /// The lowest fee. A payout with the default deadline may arrive after it.
    Cheapest,
    /// The earliest arrival.
    Fastest,
}

impl From<Prefer> for Preference {
    fn from(prefer: Prefer) -> Self {
        match prefer {
            Prefer::Balanced => Self::Balanced,
            Prefer::Cheapest => Self::Cheapest,
            Prefer::Fastest => Self::Fastest,
        }
    }
}

#[derive(Debug, Args)]
pub(super) struct RailsFile {
    /// Rails file (TOML).
    #[arg(long, value_name = "FILE")]
    rails: PathBuf,
}

#[derive(Debug, Args)]
pub(super) struct Question {
    /// Amount, such as 12.50.
    #[arg(value_name = "AMOUNT")]
    amount: String,
    /// The currency, such as EUR.
    #[arg(value_name = "CURRENCY")]
    currency: Currency,
    /// Cost of a failed payout, such as 0.30 [default: the worker's estimate: 1% of the amount, or less while there is
    /// time to retry].
    #[arg(long, value_name = "AMOUNT")]
    value: Option<String>,
    /// Delivery deadline [default: a day].
    #[arg(long, value_parser = duration, value_name = "TIME")]
    within: Option<Duration>,
    /// The preference of the workers; see `farthing payout run`.
    #[arg(long, value_enum, default_value_t, value_name = "GOAL")]
    prefer: Prefer,
    /// Send time [default: now].
    #[arg(long, value_parser = moment, value_name = "TIME")]
    at: Option<u64>,
    #[command(flatten)]
    file: RailsFile,
}

/// Reads a registry of rails.
pub(super) fn registry(path: &Path) -> Result<Registry, Failure> {
    let text = std::fs::read_to_string(path).map_err(|error| {
        Failure::new(Code::Io, format!("cannot read {}", path.display())).because(error)
    })?;
    Registry::load(&text).map_err(|error| {
        Failure::new(Code::Usage, format!("{}: {error}", path.display()))
            .advise("services/rails/rails.example.toml is a worked example")
    })
}

/// An amount as people write it, in minor units.
fn minor(text: &str, currency: Currency) -> Result<u64, Failure> {
    let digits = currency.digits();
    let amount = amount::parse(text, digits).map_err(|error| match error {
        AmountError::TooManyDecimals => format!("at most {digits} decimals are expected"),
        other => other.to_string(),
    });
    amount
        .and_then(|amount| u64::try_from(amount).map_err(|_| "amount too large".to_owned()))
        .map_err(|error| Failure::new(Code::Usage, format!("{text} {currency}: {error}")))
}

impl RailsCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        match self {
            Self::List(file) => printer.print(&Listed::new(
                &registry(&file.rails)?,
                Clock::of_cluster().now(),
            ))?,
            Self::Quote(question) => {
                let (registry, route) = question.route(globals).await?;
                printer.print(&Quotes::new(&registry, &route))?;
            }
            Self::Route(question) => {
                let (_, route) = question.route(globals).await?;
                let Some((rail, _)) = route.choice() else {
                    return Err(
                        Failure::new(Code::CheckFailed, "no rail accepts the payout now")
                            .advise("see `farthing rails explain`"),
                    );
                };
                printer.print(&Chosen {
                    rail: rail.to_owned(),
                })?;
            }
            Self::Batch(collected) => printer.print(&collected.advice()?)?,
            Self::Explain(question) => printer.print(&Explained(
                question.route(globals).await?.1,
                question.prefer.into(),
            ))?,
        }
        Ok(ExitCode::SUCCESS)
    }
}

impl Question {
    /// Asks a router as a worker does, with what workers have learned if the cluster answers.
    async fn route(&self, globals: &Globals) -> Result<(Registry, Route), Failure> {
        let registry = registry(&self.file.rails)?;
        let amount = minor(&self.amount, self.currency)?;
        let now = self.at.unwrap_or_else(|| Clock::of_cluster().now());
        let within = self.within.unwrap_or(A_DAY).as_nanos();
        let within = u64::try_from(within).unwrap_or(u64::MAX);
        let worth = Worth::default();
        let value = match &self.value {
            Some(value) => minor(value, self.currency)?,
            None => worth.at_stake(amount, within),
        };
        // A question is not answered by chance: nothing is tried out.
        let config = route::Config {
            exploration_share_max: 0.0,
            ..route::Config::default()
        };
        let router = Router::new(&registry, config, 0);
        let mut router = router.map_err(|error| Failure::new(Code::Usage, error.to_string()))?;
        if let Some(known) = known(globals).await {
            router.take_over(known);
        }
        router.prefer(self.prefer.into());
        let reserved = registry
            .rails
            .iter()
            .filter(|rail| rail.only_if_named)
            .filter_map(|rail| router.rail(&rail.name));
        let mut payment = route::Payment {
            currency: self.currency,
            amount,
            value,
            retry_cost: worth.retry_cost,
            now,
            deadline: Some(now.saturating_add(within)),
            priority: Priority::High,
            tried: reserved.fold(RailSet::default(), RailSet::with),
        };
        payment.deadline = router.settlement_deadline(&payment, within);
        let chosen = router.replay(&payment, 0).chosen;
        // A rail that must be named is quoted, but never chosen.
        payment.tried = RailSet::default();
        Ok((
            registry,
            Route {
                chosen,
                ..router.replay(&payment, 0)
            },
        ))
    }
}

/// What workers have learned about rails, when there is a cluster to ask.
async fn known(globals: &Globals) -> Option<route::State> {
    globals.certificate_way().ok()?;
    let asked = async { learned(&globals.connect().await.ok()?).await.ok() };
    let known = tokio::time::timeout(KNOWN_WITHIN, asked).await;
    match known.ok().flatten() {
        Some(known) => known,
        None => {
            tell("The cluster is unreachable: using the price lists alone.");
            None
        }
    }
}
