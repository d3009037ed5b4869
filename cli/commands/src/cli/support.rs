//! Lookups for support staff: any transaction, an account's declines, and payouts as a read-only role sees them.

use std::process::ExitCode;

use clap::{ArgGroup, Args};
use farthing_client::billing::{
    DeclineView, ListDeclinesRequest, PageRequest, PayoutView, TransactionView,
};
use farthing_client::{Client, Reason};
use farthing_views::payout_amount;
use futures::{StreamExt as _, TryStreamExt as _};
use serde::Serialize;

use super::account_ref::AccountRef;
use super::keyed::show_key;
use super::original::Original;
use super::report::Dates;
use super::rows::{Column, Row, Rows};
use super::transfer_rows::Transfers;
use super::values::moment_text;
use super::views::{metadata_text, or, quantities_text, stated_time};
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::Align::{Left, Right};
use crate::output::{self, Printer, Report, Table, printable, uuid};

/// The same key in another key space is a new payment.
pub(super) const NOT_FOUND_ADVICE: &str = "a request may still be in flight. Only a client of the same key space can safely repeat it: from any other, it would be paid twice";

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("what").required(true).args(["id", "key"]))]
pub(super) struct Find {
    /// The id of the transaction or of any of its transfers, or key:KEY.
    #[arg(value_parser = Original::parse)]
    id: Option<Original>,
    /// Its idempotency key. With the `support` permission, every client's keys are searched. A client that
    /// may only write gets the result of its own write, with that exit status.
    #[arg(long, value_name = "KEY")]
    key: Option<String>,
    /// Search only this client's keys.
    #[arg(long, requires = "key", conflicts_with = "id", value_name = "NAME")]
    client: Option<String>,
}

impl Find {
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let billing = client.billing();
        let Self {
            id,
            key,
            client: owner,
        } = self;
        let key = match &id {
            Some(Original::Key(key)) => Some(key.clone()),
            _ => key,
        };
        let found = match key {
            Some(key) => {
                let found = match billing.find_by_key(&key, owner.as_deref()).await {
                    Err(error)
                        if owner.is_none() && error.reason() == Some(Reason::PermissionDenied) =>
                    {
                        return show_key(client, printer, &key).await;
                    }
                    found => found.map_err(failure)?,
                };
                if found.transactions.is_empty() {
                    let failure = Failure::new(Code::NotFound, format!("key {key:?} not found"));
                    return Err(failure.because(found.searched).advise(NOT_FOUND_ADVICE));
                }
                found.transactions
            }
            None => {
                let id = uuid(id.as_ref().and_then(Original::id).unwrap_or_default());
                let found = billing.find_transaction(&id).await.map_err(failure)?;
                vec![found.ok_or_else(|| {
                    Failure::new(Code::NotFound, format!("transaction {id} not found"))
                })?]
            }
        };
        let all_legs = Transfers::from_views(found.iter().flat_map(|view| view.legs.clone()))?;
        let prose = found
            .iter()
            .map(|view| describe(printer, view))
            .collect::<Result<Vec<_>, _>>()?;
        printer.print(&Found {
            transactions: found,
            all_legs,
            prose: prose.join("\n"),
        })?;
        Ok(ExitCode::SUCCESS)
    }
}

#[derive(Serialize)]
#[serde(transparent)]
struct Found {
    transactions: Vec<TransactionView>,
    #[serde(skip)]
    all_legs: Transfers,
    #[serde(skip)]
    prose: String,
}

impl Report for Found {
    fn table(&self) -> Table {
        self.all_legs.table()
    }

    fn prose(&self) -> Option<String> {
        Some(self.prose.clone())
    }
}

fn describe(printer: Printer, view: &TransactionView) -> Result<String, Failure> {
    let status = match &view.decline {
        Some(decline) => format!("declined ({}): {}", decline.status, decline.reason),
        None => "applied".to_owned(),
    };
    let payout = view.legs.iter().find(|leg| !leg.payout_id.is_empty());
    let fields = [
        ("Transaction", view.id.clone()),
        ("Time", moment_text(view.timestamp)),
        ("Status", status),
        ("Client", view.client.clone()),
        ("Key", view.key.clone()),
        ("Description", view.description.clone()),
        ("Metadata", metadata_text(&view.metadata)),
        ("Quantities", quantities_text(&view.quantities)),
        ("Used at", stated_time(view.used_at)),
        (
            "Payout",
            payout.map(|leg| leg.payout_id.clone()).unwrap_or_default(),
        ),
    ];
    let lines = fields.iter().filter(|(_, value)| !value.is_empty());
    let text: String = lines
        .map(|(name, value)| format!("{name:<11}  {}\n", printable(value)))
        .collect();
    let table = match &view.decline {
        Some(decline) => Rows(vec![decline.clone()])
            .display_table()
            .without(&["time", "reason", "client"]),
        None => Transfers::from_views(view.legs.clone())?.display_table(),
    };
    Ok(format!(
        "{text}\n{}",
        printer.table(&table.without(&["key", "description", "metadata", "quantities", "used at"]))
    ))
}

#[derive(Debug, Args)]
pub(super) struct Declines {
    /// The account's name or id.
    #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: AccountRef,
    #[command(flatten)]
    dates: Dates,
    /// Maximum rows.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..=1_000_000), value_name = "COUNT")]
    limit: u32,
}

impl Declines {
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let declines = client.billing().stream(ListDeclinesRequest {
            account: uuid(self.account.resolve(client).await?.0),
            range: self.dates.request(None),
            page: Some(PageRequest {
                size: self.limit + 1,
                ..Default::default()
            }),
            consistency: None,
        });
        let mut rows: Vec<_> = declines
            .take(self.limit as usize + 1)
            .try_collect()
            .await
            .map_err(failure)?;
        if rows.len() > self.limit as usize {
            rows.pop();
            output::tell(format!("Output truncated to {}: see --limit.", self.limit));
        }
        printer.print(&Rows(rows))?;
        Ok(ExitCode::SUCCESS)
    }
}

impl Row for DeclineView {
    const COLUMNS: &[Column<Self>] = &[
        ("time", Left, |row| moment_text(row.timestamp)),
        ("transaction", Left, |row| row.transaction_id.clone()),
        ("debit account", Left, |row| {
            or(&row.debit_account_name, &row.debit_account_id)
        }),
        ("credit account", Left, |row| {
            or(&row.credit_account_name, &row.credit_account_id)
        }),
        ("amount", Right, |row| row.amount.clone()),
        ("balance", Right, |row| {
            row.balance.clone().unwrap_or_default().balance
        }),
        ("held", Right, |row| {
            row.balance.clone().unwrap_or_default().held
        }),
        ("status", Left, |row| row.status.clone()),
        ("reason", Left, |row| row.reason.clone()),
        ("spender", Left, |row| row.spender.clone()),
        ("client", Left, |row| row.client.clone()),
        ("key", Left, |row| row.key.clone()),
        ("description", Left, |row| row.description.clone()),
        ("cause", Left, |row| row.cause.clone()),
    ];
    const HIDDEN: &[&str] = &["transaction", "status", "cause"];
}

impl Row for PayoutView {
    const COLUMNS: &[Column<Self>] = &[
        ("id", Left, |row| row.id.clone()),
        ("time", Left, |row| moment_text(row.timestamp)),
        ("status", Left, |row| row.status.clone()),
        ("account", Left, |row| {
            or(&row.debit_account_name, &row.debit_account_id)
        }),
        ("amount", Right, |row| payout_amount(row).0),
        ("currency", Left, |row| row.currency.clone()),
        ("payee", Left, |row| row.payee_name.clone()),
        ("payee account", Left, |row| row.payee_account.clone()),
        ("rail", Left, |row| row.rail.clone()),
        ("last failure", Left, |row| row.last_failure.clone()),
        ("remittance", Left, |row| row.remittance.clone()),
        ("parts", Left, |row| row.part_ids.join(" ")),
    ];
}
