//! `farthing wallet`.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use farthing_client::Client;
use farthing_client::billing::wire;
use farthing_views::{Account, Plain};
use serde::Serialize;

use super::{AccountRef, Alert, get};
use crate::cli::account::open;
use crate::cli::globals::Globals;
use crate::cli::ledger_ref::LedgerRef;
use crate::cli::notes::Notes;
use crate::connect::failure;
use crate::failure::Failure;
use crate::output::{Printer, Report, Table};

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum WalletCommand {
    /// Create a prepaid wallet: an account that cannot spend more than it has.
    Create(Box<Create>),
    /// Show a wallet's cash, credit and holds.
    Get {
        /// The wallet's name or id.
        #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
        account: AccountRef,
    },
    /// Show or set the level below which a wallet emits a low-balance event.
    Alert(Box<Alert>),
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Create {
    /// A unique, permanent name such as users:42.
    name: String,
    /// Its currency, such as USD, or its ledger's number.
    #[arg(long, value_parser = LedgerRef::parse, value_name = "LEDGER")]
    ledger: LedgerRef,
    /// How far the balance may fall below zero.
    #[arg(long, default_value = "0", value_name = "AMOUNT")]
    overdraft_limit: String,
    /// User-defined account type, from 1.
    #[arg(long, default_value_t = 1, value_name = "NUMBER")]
    code: u16,
    #[command(flatten)]
    notes: Notes,
}

impl WalletCommand {
    pub(in crate::cli) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let client = globals.connect().await?;
        match self {
            Self::Create(create) => {
                let account = wire::NewAccount {
                    ledger: create.ledger.resolve(&client).await?,
                    code: create.code.into(),
                    metadata: create.notes.metadata()?,
                    name: create.name,
                    description: create.notes.description.unwrap_or_default(),
                    overdraft_limit: Some(create.overdraft_limit),
                    ..Default::default()
                };
                open(&client, printer, account).await
            }
            Self::Get { account } => {
                printer.print(&Shown::read(&client, &account).await?)?;
                Ok(ExitCode::SUCCESS)
            }
            Self::Alert(alert) => alert.run(&client, printer).await,
        }
    }
}

#[derive(Serialize)]
struct Shown {
    id: String,
    name: String,
    currency: String,
    state: String,
    balance: String,
    cash: String,
    credit: String,
    held: String,
    available: String,
    overdraft_limit: Option<String>,
}

impl Shown {
    async fn read(client: &Client, account: &AccountRef) -> Result<Self, Failure> {
        let wallet = get(client, account, "").await?;
        let found = client.billing().account(&wallet.account_id).await;
        let view = found.map_err(failure)?.ok_or_else(|| account.not_found())?;
        let view = Account::<Plain>::from(view);
        Ok(Self {
            balance: view.balance.0,
            cash: wallet.cash.0,
            credit: wallet.credit.0,
            held: view.totals.debits_pending.0,
            available: view.available.0,
            overdraft_limit: view.details.overdraft_limit.map(|limit| limit.0),
            state: view.state,
            id: wallet.account_id,
            name: wallet.name,
            currency: wallet.currency,
        })
    }
}

impl Report for Shown {
    fn table(&self) -> Table {
        let overdraft_limit = self.overdraft_limit.as_deref().unwrap_or("unlimited");
        let rows = [
            ("name", self.name.as_str()),
            ("currency", &self.currency),
            ("state", &self.state),
            ("balance", &self.balance),
            ("held", &self.held),
            ("free cash", &self.cash),
            ("free credit", &self.credit),
            ("overdraft limit", overdraft_limit),
            ("available", &self.available),
        ];
        Table::pairs(rows.map(|(name, value)| (name, value.to_owned())))
    }
}
