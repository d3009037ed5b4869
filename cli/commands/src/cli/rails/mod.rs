//! `farthing rails`: which ways lead out of the ledger, what they cost, and which one a payment would take.

mod batch;
mod rows;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};
use farthing_client::services::schedule::Wallet;
use farthing_ledger::amount::{self, AmountError};
use farthing_rails::order::{Currency, Party};
use farthing_rails::registry::Registry;
use farthing_rails::route::{self, Preference, Route};
use farthing_rails::workflow::{Chooser as _, Clock, Payment, Routing, learned};

use self::rows::{Chosen, Explained, Listed, Quotes};
use super::globals::Globals;
use super::values::{duration, moment};
use crate::failure::{Code, Failure};
use crate::output::{Printer, tell};
use crate::settle;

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
    /// The lowest fee.
    #[default]
    Cheapest,
    /// Weigh fees against delay and the risk of failure.
    Balanced,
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
    /// Delivery deadline [default: the next business day].
    #[arg(long, value_parser = duration, value_name = "TIME")]
    within: Option<Duration>,
    /// The routing goal [default: the workers', or cheapest].
    #[arg(long, value_enum, value_name = "GOAL")]
    prefer: Option<Prefer>,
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
                let decision = question.route(globals).await?;
                printer.print(&Quotes::new(&decision.registry, &decision.route))?;
            }
            Self::Route(question) => {
                let route = question.route(globals).await?.route;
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
            Self::Explain(question) => {
                let decision = question.route(globals).await?;
                printer.print(&Explained(decision.route, decision.preference))?;
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}

impl Question {
    /// Asks the workers' own chooser, with their settings and what they have learned if the cluster responds.
    async fn route(&self, globals: &Globals) -> Result<Decision, Failure> {
        let registry = registry(&self.file.rails)?;
        let amount = minor(&self.amount, self.currency)?;
        let value = self.value.as_ref().map(|value| minor(value, self.currency));
        let (routing, learned) = known(globals).await.unwrap_or_default();
        let preference = self.prefer.map(Preference::from);
        let preference = preference.or(routing.as_ref().map(|routing| routing.preference));
        let preference = preference.unwrap_or_default();
        let worth = routing.map(|routing| routing.worth).unwrap_or_default();
        let chooser = settle::chooser(registry.clone(), worth)?.preferring(preference);
        if let Some(learned) = learned {
            chooser.take_over(learned);
        }
        let mut payment =
            Payment::ordinary(Wallet::default(), self.currency, amount, Party::default());
        if let Some(within) = self.within {
            payment.deadline_s = u32::try_from(within.as_secs()).unwrap_or(u32::MAX);
        }
        let now = self.at.unwrap_or_else(|| Clock::of_cluster().now());
        Ok(Decision {
            route: chooser.preview(&payment, value.transpose()?, now),
            registry,
            preference,
        })
    }
}

struct Decision {
    registry: Registry,
    route: Route,
    preference: Preference,
}

/// How the workers route and what they have learned, when there is a cluster to ask.
async fn known(globals: &Globals) -> Option<(Option<Routing>, Option<route::State>)> {
    globals.certificate_way().ok()?;
    let asked = async {
        let client = globals.connect().await.ok()?;
        tokio::try_join!(Routing::load(&client), learned(&client)).ok()
    };
    let known = tokio::time::timeout(KNOWN_WITHIN, asked).await;
    let known = known.ok().flatten();
    if known.is_none() {
        tell("The cluster is unreachable: using the price lists alone.");
    }
    known
}
