//! `farthing payee`, and the flags that name a payee.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use farthing_rails::order::Party;
use farthing_rails::payee::stored::Payees;
use farthing_rails::payee::{Address, Details};
use farthing_rails::workflow::Clock;
use farthing_views::{Payee, SuspendedPayee, all};
use futures::{StreamExt as _, TryStreamExt as _};
use serde::Serialize;

use super::account_ref::AccountRef;
use super::globals::Globals;
use super::rows::{Column, Row, Rows};
use super::values::id;
use super::workflow::refused;
use crate::failure::Failure;
use crate::output::Align::Left;
use crate::output::{Printer, Report, Table};

#[derive(Debug, Subcommand)]
pub(super) enum PayeeCommand {
    /// Store the bank account to which schedules pay a wallet. A changed payee waits before its first payout.
    Set {
        #[command(flatten)]
        wallet: Wallet,
        #[command(flatten)]
        payee: Box<PayeeArgs>,
    },
    /// Show a wallet's payee.
    Get(Wallet),
    /// List stored payees.
    List {
        /// Maximum payees.
        #[arg(long, default_value_t = 100, value_name = "COUNT")]
        limit: usize,
    },
    /// List the bank accounts that are suspended after a return, a rejection or a block.
    Suspended,
    /// Pay a suspended bank account again.
    Resume {
        #[command(flatten)]
        wallet: Wallet,
        /// The payout that suspended it [default: the wallet's stored payee].
        #[arg(long, value_parser = id, value_name = "ID")]
        payout: Option<u128>,
    },
    /// Remove a wallet's payee. Earlier payouts and the event history keep their copies.
    Erase(Wallet),
}

#[derive(Debug, Args)]
pub(super) struct Wallet {
    /// The wallet: its name or id.
    #[arg(value_parser = AccountRef::parse, value_name = "WALLET")]
    wallet: AccountRef,
}

#[derive(Debug, Args)]
pub(super) struct PayeeArgs {
    /// Payee name.
    #[arg(long, value_name = "NAME")]
    to: String,
    /// Payee's IBAN or account number.
    #[arg(long, value_name = "NUMBER")]
    to_account: String,
    /// Payee's BIC or routing number; not needed with an IBAN.
    #[arg(long, default_value = "", value_name = "BANK")]
    to_bank: String,
    /// Payee's street.
    #[arg(long, requires = "to_town", value_name = "STREET")]
    to_street: Option<String>,
    /// Payee's building number.
    #[arg(long, requires = "to_town", value_name = "NUMBER")]
    to_building_number: Option<String>,
    /// Payee's postal code.
    #[arg(long, requires = "to_town", value_name = "CODE")]
    to_postal_code: Option<String>,
    /// Payee's town; required in an address.
    #[arg(long, requires = "to_country", value_name = "TOWN")]
    to_town: Option<String>,
    /// Payee's state or province.
    #[arg(long, requires = "to_town", value_name = "REGION")]
    to_region: Option<String>,
    /// Payee's country, such as CH; required in an address.
    #[arg(long, requires = "to_town", value_name = "COUNTRY")]
    to_country: Option<String>,
    /// The payee's account is a savings account (ACH).
    #[arg(long)]
    savings: bool,
    /// ISO 11649 creditor reference, such as RF18539007547034. ISO 20022 rails send it instead of the remittance text.
    #[arg(long, value_name = "REFERENCE")]
    reference: Option<String>,
}

impl PayeeArgs {
    pub(super) fn into_parts(self) -> (Party, Details) {
        let kind = if self.savings { Party::SAVINGS } else { "" };
        let party = Party {
            name: self.to,
            account: format!("{kind}{}", self.to_account),
            bank: self.to_bank,
        };
        let address = self.to_town.zip(self.to_country).map(|(town, country)| {
            let mut address = Address::new(town, country);
            address.street = self.to_street.unwrap_or_default();
            address.building_number = self.to_building_number.unwrap_or_default();
            address.postal_code = self.to_postal_code.unwrap_or_default();
            address.region = self.to_region.unwrap_or_default();
            address
        });
        (party, Details::new(address, self.reference))
    }
}

impl PayeeCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let payees = Payees::new(&globals.connect().await?);
        match self {
            Self::Set { wallet, payee } => {
                let (party, details) = payee.into_parts();
                let set = payees.set(&wallet.wallet.to_string(), party, details).await;
                printer.print(&Shown(set.map_err(refused)?.into()))?;
            }
            Self::Get(Wallet { wallet }) => {
                let found = payees.get(&wallet.to_string()).await;
                printer.print(&Shown(found.map_err(refused)?.into()))?;
            }
            Self::List { limit } => {
                let found = payees.list(None).take(limit).try_collect().await;
                printer.print(&Rows::<Payee>(all(found.map_err(refused)?)))?;
            }
            Self::Suspended => {
                let found = payees.suspended(Clock::of_cluster().now()).await;
                printer.print(&Rows::<SuspendedPayee>(all(found.map_err(refused)?)))?;
            }
            Self::Resume { wallet, payout } => {
                let resumed = payees.resume(&wallet.wallet.to_string(), payout).await;
                printer.say(match resumed.map_err(refused)? {
                    true => "resumed",
                    false => "it is not suspended",
                })?;
            }
            Self::Erase(Wallet { wallet }) => {
                payees.erase(&wallet.to_string()).await.map_err(refused)?;
                printer.say("erased")?;
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}

impl Row for Payee {
    const COLUMNS: &[Column<Self>] = &[
        ("wallet", Left, |payee| {
            payee
                .account_name
                .as_ref()
                .unwrap_or(&payee.account_id)
                .clone()
        }),
        ("status", Left, |payee| match &payee.suspension_code {
            Some(code) => format!("{} ({code})", payee.status),
            None => payee.status.to_owned(),
        }),
        ("name", Left, |payee| payee.payee_name.clone()),
        ("account", Left, |payee| payee.payee_account.clone()),
        ("bank", Left, |payee| {
            payee.payee_bank.clone().unwrap_or_default()
        }),
        ("address", Left, |payee| {
            payee
                .payee_address
                .as_ref()
                .map(|address| address.text.clone())
                .unwrap_or_default()
        }),
        ("reference", Left, |payee| {
            payee.reference.clone().unwrap_or_default()
        }),
        ("set by", Left, |payee| payee.changed_by.clone()),
        ("set at", Left, |payee| payee.changed_at.to_string()),
    ];
}

impl Row for SuspendedPayee {
    const COLUMNS: &[Column<Self>] = &[
        ("wallet", Left, |row| {
            row.account_name.as_ref().unwrap_or(&row.account_id).clone()
        }),
        ("account ending", Left, |row| row.account_ending.clone()),
        ("stored", Left, |row| {
            if row.is_stored { "yes" } else { "no" }.to_owned()
        }),
        ("code", Left, |row| row.code.clone()),
        ("payout", Left, |row| row.payout_id.clone()),
        ("since", Left, |row| row.suspended_at.to_string()),
    ];
}

#[derive(Serialize)]
#[serde(transparent)]
struct Shown(Payee);

impl Report for Shown {
    fn table(&self) -> Table {
        self.0.fields()
    }

    fn notes(&self) -> Vec<String> {
        let note =
            "This payee replaced another. A schedule pays it once its --payee-wait has passed.";
        Vec::from_iter(self.0.is_change.then(|| note.to_owned()))
    }
}
