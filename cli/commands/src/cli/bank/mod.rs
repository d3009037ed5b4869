//! `farthing bank`: bank accounts, and what file rails leave for an operator.

mod accounts;
mod proof;

use std::process::ExitCode;

use clap::{Args, Subcommand};
use farthing_rails::cash::{deposits, reference, suspense};
use farthing_rails::files::{Error, collection, corrections, quarantine};
use serde::Serialize;

pub(super) use self::accounts::cash_account;
use super::account_ref::{AccountRef, resolve_optional};
use super::globals::Globals;
use super::values::id;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Align, Printer, Report, Table};

#[derive(Debug, Subcommand)]
pub(super) enum BankCommand {
    /// List the bank accounts and their cash. Other commands take one as the account `bank/NAME`.
    Accounts,
    /// Record money that you have paid into a bank account. It sends nothing to a bank.
    Fund(accounts::Fund),
    #[command(flatten)]
    Proof(proof::ProofCommand),
    /// Show the reference that payers use to top up a wallet (ISO 11649).
    Reference {
        /// The wallet, by id or name.
        #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
        account: AccountRef,
    },
    /// Show what the bank reported for a deposit.
    Deposit {
        /// The id of its transfer, or the bank's reference.
        #[arg(value_name = "ID")]
        id: String,
    },
    /// List incoming credits that matched no wallet or may be duplicates.
    Suspense,
    /// Move a credit out of suspense.
    Clear {
        /// Credit id, as listed by `suspense`.
        #[arg(value_parser = id, value_name = "ID")]
        id: u128,
        /// Account to credit, by id or name.
        #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT", required_unless_present = "already_booked")]
        to: Option<AccountRef>,
        /// Reverse the credit because the ledger already has this money, as a deposit, funding or a return.
        #[arg(long, conflicts_with = "to")]
        already_booked: bool,
    },
    /// List malformed or partly unusable reports, and uploads whose delivery was interrupted.
    Quarantine,
    /// Skip the unusable entries of a report, or send an upload that the bank has not received.
    Release(BankFile),
    /// Remove a file from quarantine without booking or sending it.
    Dismiss(BankFile),
    /// List the corrections of payees that ACH banks have sent.
    Corrections {
        /// Stop applying this correction.
        #[arg(long, value_parser = id, value_name = "ID")]
        remove: Option<u128>,
    },
    /// Forget a file rail that is no longer used.
    Retire {
        /// Rail name.
        #[arg(value_name = "RAIL")]
        rail: String,
    },
}

#[derive(Debug, Args)]
pub(super) struct BankFile {
    /// Rail name.
    #[arg(value_name = "RAIL")]
    rail: String,
    /// File name, as listed by `quarantine`.
    #[arg(value_name = "NAME")]
    name: String,
}

impl BankCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let client = globals.connect().await?;
        match self {
            Self::Accounts => printer.print(&accounts::Accounts::read(&client).await?)?,
            Self::Fund(fund) => return fund.run(&client, printer).await,
            Self::Proof(command) => return command.run(&client, printer).await,
            Self::Reference { account } => {
                let id = account.resolve(&client).await?;
                let account = farthing_client::format_id(id.0);
                let found = client
                    .lookup_accounts(&[id])
                    .await
                    .map_err(failure)?
                    .pop()
                    .flatten();
                let found = found.ok_or_else(|| {
                    Failure::new(Code::NotFound, format!("there is no account {account}"))
                })?;
                printer.print(&Reference {
                    account,
                    reference: reference::of(id, found.timestamp),
                })?;
            }
            Self::Deposit { id } => {
                let found = deposits::find(&client, &id).await.map_err(refused)?;
                if found.is_empty() {
                    return Err(Failure::new(
                        Code::NotFound,
                        format!("no deposit has the id or bank reference {id:?}"),
                    ));
                }
                printer.print(&Credits(found))?;
            }
            Self::Corrections { remove: None } => printer.print(&Corrections(
                corrections::list(&client).await.map_err(refused)?,
            ))?,
            Self::Corrections { remove: Some(id) } => {
                let removed = corrections::remove(&client, id).await.map_err(refused)?;
                printer.say("removed")?;
                printer.print(&Corrections(vec![removed]))?;
            }
            Self::Retire { rail } => {
                collection::retire(&client, &rail).await.map_err(refused)?;
                printer.say("retired, until a worker serves it again")?;
            }
            Self::Suspense => {
                printer.print(&Credits(suspense::list(&client).await.map_err(refused)?))?;
            }
            Self::Clear {
                id,
                to,
                already_booked,
            } => {
                let to = resolve_optional(to.as_ref(), &client).await?;
                let credit = suspense::clear(&client, id, to).await.map_err(refused)?;
                printer.say(if already_booked {
                    "reversed"
                } else {
                    "cleared"
                })?;
                printer.print(&Credits(vec![credit]))?;
            }
            Self::Quarantine => {
                printer.print(&Files(quarantine::list(&client).await.map_err(refused)?))?;
            }
            Self::Release(file) => {
                quarantine::release(&client, &file.rail, &file.name)
                    .await
                    .map_err(refused)?;
                printer.say("released to the workers; a malformed file stays quarantined")?;
            }
            Self::Dismiss(file) => {
                quarantine::dismiss(&client, &file.rail, &file.name)
                    .await
                    .map_err(refused)?;
                printer.say("dismissed")?;
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}

fn refused(error: Error) -> Failure {
    match error {
        Error::Client(error) => failure(error),
        Error::NotFound(text) => Failure::new(Code::NotFound, text),
        error => Failure::new(Code::ItemRefused, error.to_string()),
    }
}

#[derive(Serialize)]
#[serde(transparent)]
struct Credits(Vec<suspense::Credit>);

impl Credits {
    /// CSV and JSON call the bank account `rail`.
    fn with_heading(&self, heading: &'static str) -> Table {
        let mut table = Table::new(&[
            ("id", Align::Left),
            (heading, Align::Left),
            ("amount", Align::Right),
            ("currency", Align::Left),
            ("bank reference", Align::Left),
            ("remittance", Align::Left),
            ("reason", Align::Left),
        ]);
        for it in self.0.iter().cloned() {
            table.row(vec![
                it.id,
                it.rail,
                it.amount,
                it.currency.to_string(),
                it.bank_reference,
                it.remittance,
                it.reason,
            ]);
        }
        table
    }
}

impl Report for Credits {
    fn table(&self) -> Table {
        self.with_heading("rail")
    }

    fn display_table(&self) -> Table {
        self.with_heading("bank account")
    }

    fn prose(&self) -> Option<String> {
        self.0
            .is_empty()
            .then(|| "No credits in suspense.\n".to_owned())
    }
}

#[derive(Serialize)]
#[serde(transparent)]
struct Files(Vec<quarantine::Quarantined>);

impl Report for Files {
    fn table(&self) -> Table {
        let mut table = Table::new(&["rail", "file", "reason"].map(|name| (name, Align::Left)));
        for it in self.0.iter().cloned() {
            table.row(vec![it.rail, it.file, it.reason]);
        }
        table
    }

    fn prose(&self) -> Option<String> {
        self.0
            .is_empty()
            .then(|| "No quarantined files.\n".to_owned())
    }
}

#[derive(Serialize)]
struct Reference {
    account: String,
    reference: String,
}

impl Report for Reference {
    fn table(&self) -> Table {
        let mut table = Table::new(&["account", "reference"].map(|name| (name, Align::Left)));
        table.row(vec![self.account.clone(), self.reference.clone()]);
        table
    }

    fn prose(&self) -> Option<String> {
        Some(format!("{}\n", self.reference))
    }
}

#[derive(Serialize)]
#[serde(transparent)]
struct Corrections(Vec<corrections::Correction>);

impl Report for Corrections {
    fn table(&self) -> Table {
        let mut table = Table::new(
            &[
                "id",
                "payer",
                "payee",
                "bank",
                "account",
                "corrected bank",
                "corrected account",
            ]
            .map(|name| (name, Align::Left)),
        );
        for corrections::Correction {
            id,
            payer,
            payee,
            corrected,
            ..
        } in self.0.iter().cloned()
        {
            table.row(vec![
                id,
                payer,
                payee.name,
                payee.bank,
                payee.account,
                corrected.bank,
                corrected.account,
            ]);
        }
        table
    }

    fn prose(&self) -> Option<String> {
        self.0.is_empty().then(|| "No corrections.\n".to_owned())
    }
}
