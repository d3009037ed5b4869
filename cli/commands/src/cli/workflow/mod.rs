//! `farthing payout`: payments out of the ledger, from their start to their end.

mod list;
mod rows;
mod run;
mod schedule;
mod schedule_rows;
mod start;

use std::process::ExitCode;

use clap::Subcommand;
use farthing_client::{Client, Reason};
use farthing_rails::payee::Details;
use farthing_rails::workflow::{Clock, Desk, DeskError};

use self::rows::{Listed, Shown};
use super::globals::Globals;
use super::new_id::{KeyScope, id_of_key};
use super::original::Original;
use super::rows::Rows;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Printer, uuid};

#[derive(Debug, Subcommand)]
pub(super) enum WorkflowCommand {
    /// Create a payout: reserve its funds for a worker to send over the best rail.
    #[command(name = "create")]
    Start(Box<start::StartArgs>),
    /// List payouts that are in progress, need an operator, or failed and were not dismissed.
    List(list::List),
    /// Show a payout with its failures and recovery actions.
    #[command(name = "get")]
    Show(Named),
    /// Retry a waiting, in-review or failed payout now.
    Retry(Named),
    /// Cancel a payout and release its funds, unless a rail has its order.
    Cancel(Named),
    /// Remove a failed payout from the list.
    Dismiss(Named),
    /// Record the outcome that the bank confirmed.
    Tell {
        #[command(flatten)]
        named: Named,
        /// The outcome that the rail reported.
        #[arg(value_parser = ["paid", "unpaid", "returned"], value_name = "paid|unpaid|returned")]
        outcome: String,
        /// The rail that paid a payout which is held after a restore.
        #[arg(long, value_name = "RAIL")]
        rail: Option<String>,
        /// The end-to-end id or ACH identification of that payment, so that its return can be matched.
        #[arg(long, requires = "rail", value_name = "TEXT")]
        reference: Option<String>,
        /// Amount of a partial return, such as 98.50.
        #[arg(long, value_name = "AMOUNT")]
        amount: Option<String>,
    },
    /// Pay every wallet under a prefix once a day, week or month.
    #[command(subcommand)]
    Schedule(schedule::ScheduleCommand),
    /// After a restore: confirm that the payouts it lost have been entered again, so that new ones are no longer held.
    Reconciled,
    /// Run a payout worker until SIGTERM or Ctrl-C. Workers can run concurrently and are safe to kill.
    Run(run::RunArgs),
}

#[derive(Debug, clap::Args)]
pub(super) struct Named {
    /// The payout: its id, or key:KEY if it was created in this client's key space.
    #[arg(value_parser = Original::parse, value_name = "PAYOUT")]
    payout: Original,
}

impl Named {
    async fn id(&self, client: &Client) -> Result<u128, Failure> {
        match &self.payout {
            Original::Id(id) => Ok(*id),
            Original::Key(key) => id_of_key(client, KeyScope::Payout, key).await,
        }
    }
}

impl WorkflowCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let (client, _position) = match &self {
            Self::Run(args) => args.state.connect(globals).await?,
            _ => (globals.connect().await?, None),
        };
        let desk = Desk::new(&client);
        let clock = Clock::of_cluster();
        // Only looking needs no right to write, and a wrong clock spoils nothing there.
        if !matches!(&self, Self::List(_) | Self::Show(_) | Self::Run(_)) {
            clock.set(&client).await.map_err(failure)?;
        }
        let now = clock.now();
        let mut details = Details::default();
        let found = match self {
            Self::Start(args) => {
                let shown = args.run(&client, &desk, now, printer).await?;
                printer.print(&shown)?;
                return Ok(ExitCode::SUCCESS);
            }
            Self::Run(args) => return args.run(&client, printer).await,
            Self::Schedule(command) => return command.run(&client, now, printer).await,
            Self::Reconciled => {
                desk.reconciled().await.map_err(refused)?;
                printer.say("new payouts are sent again; see `farthing payout list --unresolved` for held ones")?;
                return Ok(ExitCode::SUCCESS);
            }
            Self::List(list) => {
                match list.find(&client, &desk).await {
                    Err(error) if is_denied(&error) => {
                        printer.print(&Rows(list.views(&client).await.map_err(failure)?))?
                    }
                    found => printer.print(&Listed::new(found.map_err(refused)?, now))?,
                }
                return Ok(ExitCode::SUCCESS);
            }
            Self::Show(named) => {
                let id = named.id(&client).await?;
                let found = desk.show(id).await;
                if found.as_ref().is_err_and(is_denied) {
                    let view = client
                        .billing()
                        .find_payout(&uuid(id))
                        .await
                        .map_err(failure)?;
                    printer.print(&Rows(vec![
                        view.ok_or_else(|| refused(DeskError::NotFound))?,
                    ]))?;
                    return Ok(ExitCode::SUCCESS);
                }
                details = desk.details(id).await.map_err(refused)?;
                found
            }
            Self::Retry(named) => desk.retry(named.id(&client).await?, now).await,
            Self::Cancel(named) => desk.cancel(named.id(&client).await?, now).await,
            Self::Dismiss(named) => desk.dismiss(named.id(&client).await?).await,
            Self::Tell {
                named,
                outcome,
                rail,
                reference,
                amount,
            } => {
                let id = named.id(&client).await?;
                match (outcome.as_str(), rail, amount) {
                    ("paid", Some(rail), None) => {
                        desk.tell_paid_by(id, &rail, reference.as_deref(), now)
                            .await
                    }
                    ("returned", None, amount) => {
                        let currency = desk
                            .show(id)
                            .await
                            .map_err(refused)?
                            .workflow
                            .payment
                            .currency;
                        let amount = amount
                            .map(|it| start::minor_units("--amount", &it, currency))
                            .transpose()?;
                        desk.tell_returned(id, amount, now).await
                    }
                    (_, None, None) => desk.tell(id, outcome == "paid", now).await,
                    _ => {
                        return Err(Failure::new(
                            Code::Usage,
                            "--rail requires `paid`, and --amount requires `returned`",
                        ));
                    }
                }
            }
        };
        printer.print(&Shown::new(&client, &desk, found.map_err(refused)?, details, now).await)?;
        Ok(ExitCode::SUCCESS)
    }
}

/// A payout's record needs `settle` or `request_payouts`. With `support`, a role still gets the nodes' summary.
fn is_denied(error: &DeskError) -> bool {
    matches!(error, DeskError::Client(error) if error.reason() == Some(Reason::PermissionDenied))
}

/// What a refusal at the desk means to a person.
pub(super) fn refused(error: DeskError) -> Failure {
    let text = error.to_string();
    match error {
        DeskError::Client(error) => failure(error),
        DeskError::NotFound => Failure::new(Code::NotFound, text).advise(
            "key:KEY finds only the payouts of this client's key space; `farthing payout list --account ACCOUNT` lists the others",
        ),
        DeskError::NoLedger(_) | DeskError::Missing(_) => Failure::new(Code::NotFound, text),
        DeskError::Suspended { .. } => Failure::new(Code::ItemRefused, text)
            .advise("`farthing payee resume WALLET --payout ID` ends the suspension"),
        DeskError::Refused(status) => Failure::new(Code::ItemRefused, format!("the payout was declined: {text}"))
            .advise(format!("see `farthing explain {}`", status.name())),
        DeskError::Phase { .. } | DeskError::Busy | DeskError::Full => {
            Failure::new(Code::RequestRefused, text)
        }
        _ => Failure::new(Code::Usage, text),
    }
}
