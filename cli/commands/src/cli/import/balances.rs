//! `farthing import --balances`: opening balances from a file.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use farthing_client::Client;

use crate::failure::Failure;
use crate::import::balances::{self, Options};
use crate::import::{Plan, Settings};
use crate::output::Printer;

/// The flags that mean nothing for balances, and so are refused.
const PAYMENT_FLAGS: [&str; 30] = [
    "named_accounts",
    "debit_prefix",
    "credit_prefix",
    "original_times",
    "id_column",
    "time_column",
    "debit_column",
    "credit_column",
    "amount_column",
    "currency_column",
    "no_currency_column",
    "description_column",
    "reference_column",
    "metadata_column",
    "status_column",
    "book_status",
    "type_column",
    "refund_type",
    "payment_type",
    "scale",
    "code",
    "debit_code",
    "credit_code",
    "namespace",
    "debit_kind",
    "credit_kind",
    "skip_bad",
    "allow_similar",
    "in_flight",
    "top",
];

#[derive(Debug, Args)]
pub(super) struct BalanceArgs {
    /// The file has opening balances: one row for each account, with the columns `account` and `balance`, and optionally
    /// credit and limits. Opens the missing wallets.
    #[arg(long, conflicts_with_all = PAYMENT_FLAGS)]
    pub(super) balances: bool,
    /// The sum that the balance column must have, net of debts.
    #[arg(
        long,
        requires = "balances",
        allow_negative_numbers = true,
        value_name = "AMOUNT"
    )]
    total: Option<String>,
    /// The sum that the credit column must have.
    #[arg(long, requires = "balances", value_name = "AMOUNT")]
    credit_total: Option<String>,
    /// The other side of every balance, which is opened if missing [default: opening-balances].
    #[arg(long, requires = "balances", value_name = "NAME")]
    opening_account: Option<String>,
    /// Text before each account's name, such as `users:`.
    #[arg(long, requires = "balances", value_name = "TEXT")]
    account_prefix: Option<String>,
    /// The file's name for a standard column, such as `account=customer_id`; repeatable.
    #[arg(long, requires = "balances", value_parser = column, value_name = "STANDARD=NAME")]
    column: Vec<(String, String)>,
    /// An account or prefix that credit may pay, if its row has no `credit_payees`; repeatable.
    #[arg(long, requires = "balances", value_name = "ACCOUNT")]
    credit_payee: Vec<String>,
    /// Add the balance to an account that already has transfers, instead of refusing the file.
    #[arg(long, requires = "balances")]
    add_to_existing: bool,
}

fn column(text: &str) -> Result<(String, String), &'static str> {
    let (standard, name) = text
        .split_once('=')
        .ok_or("expected STANDARD=NAME, such as account=customer_id")?;
    Ok((standard.to_owned(), name.to_owned()))
}

impl BalanceArgs {
    pub(super) fn options(
        self,
        file: PathBuf,
        plan: Plan,
        settings: Settings,
        timeout: Duration,
    ) -> Options {
        Options {
            file,
            plan,
            settings,
            opening_account: self.opening_account.unwrap_or("opening-balances".into()),
            account_prefix: self.account_prefix.unwrap_or_default(),
            columns: self.column,
            credit_payees: self.credit_payee,
            total: self.total,
            credit_total: self.credit_total,
            add_to_existing: self.add_to_existing,
            timeout,
        }
    }
}

pub(super) async fn run(
    client: &Client,
    options: Options,
    dry_run: bool,
    printer: Printer,
) -> Result<ExitCode, Failure> {
    let checked = balances::check(client, options).await?;
    let summary = if dry_run {
        checked.preview()
    } else {
        checked.book(client).await?
    };
    printer.print(&summary)?;
    summary.failure().map_or(Ok(ExitCode::SUCCESS), Err)
}
