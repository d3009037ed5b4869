//! `farthing import`: payments from a file.

mod balances;

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::{ArgGroup, Args};
use farthing_client::Client;
use farthing_support::time::Zone;
use farthing_table::TableFlags;
use serde::Serialize;

use super::globals::Globals;
use super::items::Freshness;
use super::ledger_ref::{LedgerRef, optional_ledger};
use super::values::duration;
use crate::failure::{Code, Failure};
use crate::import::{self, Columns, ImportReport, Options, Plan, Settings};
use crate::output::{self, Printer, Report, Table};

/// Loads payments from a CSV or xlsx file as ordinary transfers.
///
/// Ids are derived from the file's own names, so a second run changes nothing, and an import that was interrupted is
/// finished by running it again. It goes on by itself when the leader dies.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("keeps_notes").multiple(true)))]
pub(super) struct ImportArgs {
    /// CSV or xlsx: plain, .zst or .gz (auto-detected). `-` reads standard input.
    file: PathBuf,
    /// Check the file and show its format, totals, and new, existing and changed rows. Books nothing.
    #[arg(long)]
    dry_run: bool,
    /// Treat payers and payees as account names, and open the missing accounts. Keeps descriptions and references.
    #[arg(long, group = "keeps_notes")]
    named_accounts: bool,
    /// Text before each payer's name, such as `users:`.
    #[arg(long, value_name = "TEXT", requires = "named_accounts")]
    debit_prefix: Option<String>,
    /// Text before each payee's name, such as `shops:`.
    #[arg(long, value_name = "TEXT", requires = "named_accounts")]
    credit_prefix: Option<String>,
    /// Book each row at its own time, to migrate history into a cluster without later transfers. Keeps descriptions and references.
    #[arg(long, group = "keeps_notes")]
    original_times: bool,
    /// Column with the unique payment id.
    #[arg(
        long,
        default_value = "payment_id",
        value_name = "NAME",
        help_heading = "Columns"
    )]
    id_column: String,
    /// Column of the original time, kept in `user_data_64` (ns since 1970).
    #[arg(
        long,
        default_value = "time",
        value_name = "NAME",
        help_heading = "Columns"
    )]
    time_column: String,
    /// Time zone of the times and dates that have no offset, such as America/Los_Angeles [default: UTC].
    #[arg(long, value_name = "ZONE", help_heading = "Columns")]
    time_zone: Option<Zone>,
    /// Column with the payer.
    #[arg(
        long,
        default_value = "customer_id",
        value_name = "NAME",
        help_heading = "Columns"
    )]
    debit_column: String,
    /// Column with the payee.
    #[arg(
        long,
        default_value = "terminal_id",
        value_name = "NAME",
        help_heading = "Columns"
    )]
    credit_column: String,
    /// Column of the amount, decimal text in the ledger's unit.
    #[arg(
        long,
        default_value = "amount",
        value_name = "NAME",
        help_heading = "Columns"
    )]
    amount_column: String,
    /// Decimals that the amounts leave out: with 2, for a column of cents, 3000 is 30.00 [default: 0].
    #[arg(long, value_name = "DIGITS", value_parser = clap::value_parser!(u8).range(..=38), help_heading = "Columns")]
    implied_decimals: Option<u8>,
    /// Column with each row's currency, which must be the ledger's [default: `currency` or similar, if present].
    #[arg(long, value_name = "NAME", help_heading = "Columns")]
    currency_column: Option<String>,
    /// Ignore a column or header that seems to name the currency.
    #[arg(long, conflicts_with = "currency_column", help_heading = "Columns")]
    no_currency_column: bool,
    /// Column with the description [default: `description` or similar, if present].
    #[arg(
        long,
        value_name = "NAME",
        requires = "keeps_notes",
        help_heading = "Columns"
    )]
    description_column: Option<String>,
    /// Column to keep as the metadata `reference` [default: `reference` or similar, if present].
    #[arg(
        long,
        value_name = "NAME",
        requires = "keeps_notes",
        help_heading = "Columns"
    )]
    reference_column: Option<String>,
    /// Another column to keep as metadata, with NAME as its key; repeatable.
    #[arg(
        long,
        value_name = "NAME",
        requires = "keeps_notes",
        help_heading = "Columns"
    )]
    metadata_column: Vec<String>,
    /// Column with the status. Failed, cancelled and pending rows are not booked [default: `status` or similar, if present].
    #[arg(long, value_name = "NAME", help_heading = "Columns")]
    status_column: Option<String>,
    /// Book only the rows with one of these statuses, separated by commas.
    #[arg(
        long,
        value_name = "TEXT",
        value_delimiter = ',',
        help_heading = "Columns"
    )]
    book_status: Vec<String>,
    /// Column with the type, which marks refunds [default: `type` or similar, if present].
    #[arg(long, value_name = "NAME", help_heading = "Columns")]
    type_column: Option<String>,
    /// Book rows of these types from the payee to the payer. Separate the types with commas.
    #[arg(
        long,
        value_name = "TEXT",
        value_delimiter = ',',
        help_heading = "Columns"
    )]
    refund_type: Vec<String>,
    /// Book rows with these values as written, although they look like refunds or unpaid rows.
    #[arg(
        long,
        value_name = "TEXT",
        value_delimiter = ',',
        help_heading = "Columns"
    )]
    payment_type: Vec<String>,
    /// Do not take this column for a status, type, time zone, description or reference; repeatable.
    #[arg(long, value_name = "NAME", help_heading = "Columns")]
    ignore_column: Vec<String>,
    /// The currency of an existing ledger, or a ledger number, which is created if missing [default: the ledger that has
    /// --currency, else 840].
    #[arg(long, value_parser = LedgerRef::parse, value_name = "LEDGER")]
    ledger: Option<LedgerRef>,
    /// Currency of the ledger [default: that of --ledger, else USD].
    #[arg(long, value_name = "CODE")]
    currency: Option<String>,
    /// Decimal places of the ledger, 0 to 38 [default: those of the existing ledger, else 2].
    #[arg(long, value_name = "DIGITS")]
    scale: Option<u8>,
    /// Code of the transfers.
    #[arg(long, default_value_t = 1, value_name = "NUMBER")]
    code: u16,
    /// Code of payer accounts.
    #[arg(long, default_value_t = 10, value_name = "NUMBER")]
    debit_code: u16,
    /// Code of payee accounts.
    #[arg(long, default_value_t = 20, value_name = "NUMBER")]
    credit_code: u16,
    /// Namespace that separates this import's ids from others.
    #[arg(long, default_value = "payments", value_name = "TEXT")]
    namespace: String,
    /// Kind used to derive payer account ids [default: the column without `_id`].
    #[arg(long, value_name = "TEXT")]
    debit_kind: Option<String>,
    /// Like --debit-kind, for payee accounts.
    #[arg(long, value_name = "TEXT")]
    credit_kind: Option<String>,
    /// Skip invalid rows instead of refusing the file.
    #[arg(long)]
    skip_bad: bool,
    /// Skip rows whose id is already used with other values, instead of refusing the file.
    #[arg(long)]
    skip_changed: bool,
    /// Book new rows even if they look like booked transfers with other ids, or are from archived periods. On a copy, this pays twice.
    #[arg(long)]
    allow_similar: bool,
    /// Accept ids that look mangled (1.2E+15) or missing (NULL), and new accounts that resemble existing ones (42 and 0042).
    #[arg(long)]
    exact_names: bool,
    /// Maximum batches in flight.
    #[arg(long, default_value_t = 4, value_name = "COUNT", value_parser = clap::value_parser!(u64).range(1..=64))]
    in_flight: u64,
    /// List the largest credit accounts.
    #[arg(long, default_value_t = 0, value_name = "COUNT")]
    top: usize,
    /// Retry timeout while the cluster has no leader or is overloaded.
    #[arg(long, visible_alias = "timeout", default_value = "120s", value_parser = duration, value_name = "TIME")]
    patience: Duration,
    #[command(flatten, next_help_heading = "File format")]
    table: TableFlags,
    #[command(flatten, next_help_heading = "Opening balances")]
    opening: balances::BalanceArgs,
}

/// The report, with the findings of the checks for scripts. People read those on standard error.
#[derive(Serialize)]
struct Summary<'a> {
    #[serde(flatten)]
    report: &'a ImportReport,
    unpaid: u64,
    unread_columns: &'a [String],
    warnings: &'a [String],
}

impl Report for Summary<'_> {
    fn table(&self) -> Table {
        self.report.table()
    }

    fn notes(&self) -> Vec<String> {
        self.report.notes()
    }
}

impl ImportArgs {
    fn settings(&self) -> Settings {
        let mut settings = Settings::default();
        settings.table = self.table.options();
        settings.currency_column.clone_from(&self.currency_column);
        settings.no_currency_column = self.no_currency_column;
        settings.exact_names = self.exact_names;
        settings.allow_similar = self.allow_similar;
        settings.skip_changed = self.skip_changed;
        settings.named_accounts = self.named_accounts;
        settings.debit_prefix = self.debit_prefix.clone().unwrap_or_default();
        settings.credit_prefix = self.credit_prefix.clone().unwrap_or_default();
        settings.original_times = self.original_times;
        settings
            .description_column
            .clone_from(&self.description_column);
        settings.reference_column.clone_from(&self.reference_column);
        settings.metadata_columns.clone_from(&self.metadata_column);
        settings.status_column.clone_from(&self.status_column);
        settings.book_statuses.clone_from(&self.book_status);
        settings.type_column.clone_from(&self.type_column);
        settings.refund_types.clone_from(&self.refund_type);
        settings.payment_types.clone_from(&self.payment_type);
        settings.has_chosen_kinds = self.debit_kind.is_some() && self.credit_kind.is_some();
        settings.ignored_columns.clone_from(&self.ignore_column);
        settings.time_zone = self.time_zone;
        settings.implied_decimals = self.implied_decimals;
        settings
    }

    async fn ledger(&self, client: &Client) -> Result<Plan, Failure> {
        let number = optional_ledger(self.ledger.as_ref(), client, Freshness::default()).await?;
        let currency = self.currency.as_deref().map(str::to_ascii_uppercase);
        import::choose_ledger(client, number, currency, self.scale, self.patience).await
    }

    async fn options(self, client: &Client) -> Result<Options, Failure> {
        let ledger = self.ledger(client).await?;
        let kind = |given: Option<String>, column: &str| {
            given.unwrap_or_else(|| Columns::kind_of(column).to_owned())
        };
        Ok(Options {
            plan: Plan {
                debit_kind: kind(self.debit_kind, &self.debit_column),
                credit_kind: kind(self.credit_kind, &self.credit_column),
                columns: Columns {
                    id: self.id_column,
                    time: self.time_column,
                    debit: self.debit_column,
                    credit: self.credit_column,
                    amount: self.amount_column,
                },
                code: self.code,
                debit_account_code: self.debit_code,
                credit_account_code: self.credit_code,
                namespace: self.namespace,
                ..ledger
            },
            file: self.file,
            skip_bad: self.skip_bad,
            in_flight: self.in_flight as usize,
            top: self.top,
            patience: self.patience,
        })
    }

    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let client = globals.connect().await?;
        let (settings, dry_run) = (self.settings(), self.dry_run);
        if self.opening.balances {
            let plan = self.ledger(&client).await?;
            let (file, timeout) = (self.file, self.patience);
            let options = self.opening.options(file, plan, settings, timeout);
            return balances::run(&client, options, dry_run, printer).await;
        }
        let checked = import::check(&client, &self.options(&client).await?, &settings).await?;
        let preview = checked.preview();
        if dry_run {
            printer.print(&preview)?;
            return checked.refusal().map_or(Ok(ExitCode::SUCCESS), Err);
        }
        for finding in preview.findings() {
            output::tell(format!("import: {finding}"));
        }
        let print = |report: &ImportReport| {
            printer.print(&Summary {
                report,
                unpaid: preview.unpaid,
                unread_columns: &preview.unread_columns,
                warnings: &preview.warnings,
            })
        };
        if let Some(report) = checked.refused_rows() {
            print(&report)?;
        }
        let report = checked.book(&client).await?;
        print(&report)?;
        let refused = report.refused;
        if refused > 0 {
            return Err(Failure::new(
                Code::ItemRefused,
                format!("the ledger declined {refused} of the payments"),
            )
            .advise("the report lists their statuses and lines. A decline for lack of funds or a closed account is final: to book such a row later, give it a new id"));
        }
        Ok(ExitCode::SUCCESS)
    }
}
