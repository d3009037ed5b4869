//! `farthing account`: accounts made and shown.

use std::process::ExitCode;

use super::account_ref::AccountRef;
use super::account_rows::Accounts;
use super::account_state::StateCommand;
use super::account_statement::AccountStatement;
use super::account_update::Update;
use super::globals::Globals;
use super::items::{Freshness, UserData, created_or_refused};
use super::keyed::declined;
use super::ledger_ref::LedgerRef;
use super::listing::AccountList;
use super::notes::Notes;
use super::statement::{Statement, Sums};
use super::transfer_list::History;
use crate::cli::new_id::{NewId, chosen_id};
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::Printer;
use clap::{Args, Subcommand};
use farthing_client::billing::{AccountResult, wire};
use farthing_client::{Client, convert};
use farthing_ledger::{Account, AccountFlags, AccountId};

#[derive(Debug, Subcommand)]
pub(super) enum AccountCommand {
    /// Create an account, such as revenue. For a customer who prepays, use `farthing wallet create`.
    Create(Box<Create>),
    /// Change an account's description, metadata or overdraft limit, or name it.
    Update(Box<Update>),
    #[command(flatten)]
    State(Box<StateCommand>),
    /// Show accounts with their balances.
    Get {
        /// Names, or ids: UUID, hexadecimal or decimal.
        #[arg(required = true, value_parser = AccountRef::parse)]
        accounts: Vec<AccountRef>,
    },
    /// List accounts that match the filters, by default oldest first.
    List(Box<AccountList>),
    /// List the transfers of an account, oldest first.
    History(Box<History>),
    /// Show the changes of a period, with opening and closing balances and totals.
    Statement(Box<AccountStatement>),
    /// List an account's declined transactions with their reasons, newest first. Needs `support`.
    Declines(super::support::Declines),
    /// Show an account's balance history, or its balances at a given time.
    Balances(Box<Statement>),
    /// Count and sum an account's settled transfers, by code and period.
    Sums(Box<Sums>),
}

#[derive(Debug, Args)]
pub(super) struct Create {
    /// A unique, permanent name such as revenue:api. Commands take it in place of the id.
    #[arg(value_name = "NAME")]
    account: Option<String>,
    /// Its currency, such as USD, or its ledger's number.
    #[arg(long, value_parser = LedgerRef::parse, value_name = "LEDGER")]
    ledger: LedgerRef,
    /// User-defined account type, from 1.
    #[arg(long, default_value_t = 1, value_name = "NUMBER")]
    code: u16,
    /// How far debits may exceed credits; 0 makes a prepaid wallet. Implies --debits-must-not-exceed-credits.
    #[arg(
        long,
        conflicts_with = "credits_must_not_exceed_debits",
        value_name = "AMOUNT"
    )]
    overdraft_limit: Option<String>,
    #[command(flatten)]
    notes: Notes,
    /// The id [default: derived from the name, or generated and printed before sending].
    #[arg(long, value_parser = NewId::parse, value_name = "ID")]
    id: Option<NewId>,
    /// Decline transfers that would make its debits exceed its credits.
    #[arg(long)]
    debits_must_not_exceed_credits: bool,
    /// Decline transfers that would make its credits exceed its debits.
    #[arg(long)]
    credits_must_not_exceed_debits: bool,
    /// Set the `history` flag. It has no effect, because every account keeps its balance history.
    #[arg(long)]
    history: bool,
    /// Create the account closed.
    #[arg(long)]
    closed: bool,
    #[command(flatten)]
    user_data: UserData,
}

impl Create {
    fn has_details(&self) -> bool {
        self.account.is_some() || self.overdraft_limit.is_some() || !self.notes.is_empty()
    }

    /// Creates the account together with its details.
    async fn open(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let metadata = self.notes.metadata()?;
        let name = self.account.clone();
        let ledger = self.ledger.resolve(client).await?;
        let id = match (&name, self.id) {
            (Some(_), None) => String::new(),
            _ => crate::output::uuid(chosen_id(client, "account", self.id).await?),
        };
        let plain = convert::account::to_wire(&self.account(0, ledger), 0);
        let account = wire::NewAccount {
            id,
            name: name.unwrap_or_default(),
            ledger: plain.ledger,
            code: plain.code,
            flags: plain.flags,
            description: self.notes.description.unwrap_or_default(),
            metadata,
            overdraft_limit: self.overdraft_limit,
            user_data_128: plain.user_data_128,
            user_data_64: plain.user_data_64,
            user_data_32: plain.user_data_32,
        };
        open(client, printer, account).await
    }

    fn account(&self, id: u128, ledger: u32) -> Account {
        let flags = [
            (
                self.debits_must_not_exceed_credits,
                AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS,
            ),
            (
                self.credits_must_not_exceed_debits,
                AccountFlags::CREDITS_MUST_NOT_EXCEED_DEBITS,
            ),
            (self.history, AccountFlags::HISTORY),
            (self.closed, AccountFlags::CLOSED),
        ];
        Account {
            id: AccountId(id),
            ledger,
            code: self.code,
            flags: flags
                .into_iter()
                .filter(|(wanted, _)| *wanted)
                .fold(AccountFlags::default(), |all, (_, flag)| all.with(flag)),
            user_data_128: self.user_data.user_data_128,
            user_data_64: self.user_data.user_data_64,
            user_data_32: self.user_data.user_data_32,
            ..Account::default()
        }
    }
}

impl AccountCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let freshness = match &self {
            Self::List(list) => list.extent.freshness,
            Self::History(history) => history.extent.freshness,
            Self::Balances(statement) => statement.extent.freshness,
            Self::Sums(sums) => sums.freshness,
            Self::Statement(statement) => statement.freshness,
            _ => Freshness::default(),
        };
        let client = globals.connect_for(freshness).await?;
        match self {
            Self::Create(create) if create.has_details() => create.open(&client, printer).await,
            Self::Create(create) => {
                let ledger = create.ledger.resolve(&client).await?;
                let id = chosen_id(&client, "account", create.id).await?;
                let account = create.account(id, ledger);
                let outcomes = client
                    .create_accounts(vec![account])
                    .await
                    .map_err(failure)?;
                let answer = outcomes.first().map(|outcome| outcome.status.into());
                created_or_refused("account", printer, answer)?;
                warn_if_unregistered(&client, ledger).await;
                show(&client, printer, &[AccountRef::Id(account.id)]).await
            }
            Self::Update(update) => update.run(&client, printer).await,
            Self::State(change) => change.run(&client, printer).await,
            Self::Statement(statement) => statement.run(&client, printer).await,
            Self::Declines(declines) => declines.run(&client, printer).await,
            Self::Get { accounts } => show(&client, printer, &accounts).await,
            Self::List(list) => list.run(&client, printer).await,
            Self::History(history) => history.run(&client, printer).await,
            Self::Balances(statement) => statement.run(&client, printer).await,
            Self::Sums(sums) => sums.run(&client, printer).await,
        }
    }
}

pub(super) async fn open(
    client: &Client,
    printer: Printer,
    account: wire::NewAccount,
) -> Result<ExitCode, Failure> {
    let opened = client.billing().open_account(account).await;
    let opened = opened.map_err(|error| match error.declined() {
        Some(status) => declined("account", status, None),
        None => failure(error),
    })?;
    if opened.replayed {
        printer.say("An identical account already exists.")?;
    }
    print_result(printer, opened.result)
}

/// The account exists by now, so a failed lookup must not fail the command.
async fn warn_if_unregistered(client: &Client, number: u32) {
    let found = client.lookup_ledgers(&[number]).await.unwrap_or_default();
    let is_implicit = |ledger: &farthing_ledger::Ledger| {
        ledger.scale == 0 && ledger.currency().is_none_or(str::is_empty)
    };
    if found
        .iter()
        .any(|ledger| ledger.as_ref().is_none_or(is_implicit))
    {
        crate::output::tell(format!(
            "warning: ledger {number} has no currency and its scale is fixed at 0 (whole amounts only). \
             For decimals, run `farthing ledger create` before a ledger's first account."
        ));
    }
}

/// Prints the account that a successful write returned.
pub(super) fn print_result(printer: Printer, result: AccountResult) -> Result<ExitCode, Failure> {
    if result.account.is_none() {
        crate::output::tell(format!(
            "Account {} was saved. Showing it needs the `read` permission.",
            result.id
        ));
    }
    printer.print(&Accounts::from_views(result.account)?)?;
    Ok(ExitCode::SUCCESS)
}

async fn show(
    client: &Client,
    printer: Printer,
    wanted: &[AccountRef],
) -> Result<ExitCode, Failure> {
    let freshness = Freshness::default();
    let (mut ids, mut missing) = (Vec::new(), Vec::new());
    for account in wanted {
        match account.find(client, freshness).await? {
            Some(id) => ids.push(id),
            None => missing.push(account.to_string()),
        }
    }
    let found = client.lookup_accounts(&ids).await.map_err(failure)?;
    let absent = ids.iter().zip(&found).filter(|(_, found)| found.is_none());
    missing.extend(absent.map(|(id, _)| crate::output::uuid(id.0)));
    let accounts: Vec<Account> = found.into_iter().flatten().collect();
    printer.print(&Accounts::describe(client, &accounts, freshness).await?)?;
    if missing.is_empty() {
        return Ok(ExitCode::SUCCESS);
    }
    Err(Failure::new(
        Code::NotFound,
        format!("account {} not found", missing.join(", ")),
    ))
}
