//! Payments that wait for each other's money: queued, listed, settled with every look of the treasury.

use clap::Args;
use farthing_client::{Client, format_id};
use farthing_ledger::amount;
use farthing_treasury::gridlock::Order;
use farthing_treasury::queue::{Queue, Queued, SettleError};
use serde::Serialize;

use crate::cli::account_ref::AccountRef;
use crate::cli::items::{Freshness, scales};
use crate::cli::ledger_ref::LedgerRef;
use crate::cli::new_id::{KeyScope, NewId, chosen_id, id_of_key, key};
use crate::cli::statement::existing;
use crate::cli::values::moment_text;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Align, Report, Table, scaled, tell};

/// A payment inside of the ledger whose payer lacks funds.
#[derive(Debug, Args)]
pub(in crate::cli) struct Payment {
    /// Payer account.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    debit: AccountRef,
    /// Payee account.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    credit: AccountRef,
    /// Amount, such as 12.50.
    #[arg(long, value_name = "AMOUNT")]
    amount: String,
    /// The currency or ledger number of both accounts [default: that of the payer].
    #[arg(long, value_parser = LedgerRef::parse, value_name = "LEDGER")]
    ledger: Option<LedgerRef>,
    /// User-defined transfer type.
    #[arg(long, default_value_t = 1, value_name = "NUMBER")]
    code: u16,
    /// Priority, 0 to 255; highest first.
    #[arg(long, default_value_t = 0, value_name = "NUMBER")]
    priority: u8,
    /// Idempotency key. A repeat queues nothing.
    #[arg(long, value_parser = key, value_name = "KEY")]
    key: Option<String>,
    /// The payment's id, in place of a key [default: generated and printed before sending].
    #[arg(long, conflicts_with = "key", value_parser = NewId::parse, value_name = "ID")]
    id: Option<NewId>,
}

pub(super) fn refused(error: SettleError) -> Failure {
    match error {
        SettleError::Client(error) => failure(error),
        error => Failure::new(Code::RequestRefused, error.to_string()),
    }
}

impl Payment {
    pub(super) async fn queue(self, client: &Client, now: u64) -> Result<(), Failure> {
        let ledger = match &self.ledger {
            Some(ledger) => ledger.resolve(client).await?,
            None => {
                existing(client, &self.debit, Freshness::default())
                    .await?
                    .0
                    .ledger
            }
        };
        let scale = scales(client, [ledger].into_iter()).await?[&ledger];
        let amount = amount::parse(&self.amount, scale).map_err(|error| {
            Failure::new(Code::Usage, format!("--amount {}: {error}", self.amount))
        })?;
        let id = match &self.key {
            Some(key) => {
                let id = id_of_key(client, KeyScope::Queue, key).await?;
                tell(format!("payment id: {}", format_id(id)));
                id
            }
            None => chosen_id(client, "payment", self.id).await?,
        };
        let payment = Queued {
            id,
            debit: self.debit.resolve(client).await?,
            credit: self.credit.resolve(client).await?,
            amount,
            ledger,
            code: self.code,
            priority: self.priority,
            queued_at: now,
        };
        Queue::new(client).add(payment).await.map_err(refused)
    }
}

/// Settles what can be. What goes wrong is told, and tried again with the next look.
pub(super) async fn settle(client: &Client, ledgers: &[u32]) {
    let queue = Queue::new(client);
    for ledger in ledgers {
        loop {
            match queue.settle(*ledger, Order::Kept).await {
                Ok(settled) if settled.more => {}
                Ok(_) | Err(SettleError::Changed) => break,
                Err(error) => {
                    tell(format!(
                        "settlement of the queue on ledger {ledger} is deferred: {error}"
                    ));
                    break;
                }
            }
        }
    }
}

#[derive(Debug, Serialize)]
struct Row {
    id: String,
    debit: String,
    credit: String,
    amount: String,
    ledger: u32,
    priority: u8,
    since: String,
}

/// What waits.
#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Waiting(Vec<Row>);

impl Waiting {
    pub(super) async fn read(client: &Client) -> Result<Self, Failure> {
        let queued = Queue::new(client).list().await.map_err(failure)?;
        let scales = scales(client, queued.iter().map(|it| it.ledger)).await?;
        let rows = queued.iter().map(|it| Row {
            id: format_id(it.id),
            debit: format_id(it.debit.0),
            credit: format_id(it.credit.0),
            amount: scaled(&it.amount.to_string(), scales[&it.ledger]),
            ledger: it.ledger,
            priority: it.priority,
            since: moment_text(it.queued_at),
        });
        Ok(Waiting(rows.collect()))
    }
}

impl Report for Waiting {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("id", Align::Left),
            ("debit", Align::Left),
            ("credit", Align::Left),
            ("amount", Align::Right),
            ("ledger", Align::Right),
            ("priority", Align::Right),
            ("since", Align::Left),
        ]);
        for row in &self.0 {
            table.row(vec![
                row.id.clone(),
                row.debit.clone(),
                row.credit.clone(),
                row.amount.clone(),
                row.ledger.to_string(),
                row.priority.to_string(),
                row.since.clone(),
            ]);
        }
        table
    }
}
