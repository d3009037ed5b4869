//! `farthing bank accounts` and `fund`.

use std::collections::BTreeSet;
use std::process::ExitCode;

use clap::Args;
use farthing_client::Client;
use farthing_client::billing::{LegKind, wire};
use farthing_client::services::PAYOUT_ACCOUNT_CODES;
use farthing_rails::cash::balances::{self, Balance, CashAccount};
use farthing_rails::cash::bank_accounts;
use farthing_rails::workflow::{Clock, Payment};
use farthing_treasury::operate::MOVES_CODE;
use serde::Serialize;

use super::refused;
use crate::cli::account_ref::AccountRef;
use crate::cli::items::Freshness;
use crate::cli::keyed::Keyed;
use crate::cli::ledger_ref::{LedgerRef, optional_ledger};
use crate::cli::metered::Metered;
use crate::cli::statement::existing;
use crate::failure::{Code, Failure};
use crate::output::{Align, Printer, Report, Table, uuid};

/// The cash account of a bank account or rail. Without a ledger, it must have only one.
pub(in crate::cli) async fn cash_account(
    client: &Client,
    name: &str,
    ledger: Option<u32>,
) -> Result<CashAccount, Failure> {
    let mut found = balances::cash_accounts(client, name)
        .await
        .map_err(refused)?;
    let ledgers = Vec::from_iter(found.iter().map(|account| account.ledger.to_string())).join(", ");
    found.retain(|account| ledger.is_none_or(|ledger| account.ledger == ledger));
    match (&found[..], ledger) {
        ([only], _) => Ok(*only),
        ([], Some(ledger)) if !ledgers.is_empty() => Err(Failure::new(
            Code::NotFound,
            format!("bank account {name} is not on ledger {ledger}, only on {ledgers}"),
        )),
        ([], _) => Err(Failure::new(Code::NotFound, format!("bank account {name} not found"))
            .advise("`farthing payout run` opens bank accounts, and `farthing bank accounts` lists them")),
        ([first, ..], _) => Err(Failure::new(Code::Usage, format!("bank account {name} is on ledgers {ledgers}"))
            .advise(format!("add the ledger, as in bank/{name}/{}", first.ledger))),
    }
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Fund {
    /// The bank account, or one of its rails.
    #[arg(value_name = "NAME")]
    name: String,
    /// Decimal amount in the account's currency.
    #[arg(long, value_name = "AMOUNT")]
    amount: String,
    /// The account that is credited for the money, such as equity: its name or id.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    from: AccountRef,
    /// The currency or ledger number of both accounts [default: that of --from].
    #[arg(long, value_parser = LedgerRef::parse, value_name = "LEDGER")]
    ledger: Option<LedgerRef>,
    #[command(flatten)]
    keyed: Keyed,
}

impl Fund {
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let (source, _) = existing(client, &self.from, Freshness::default()).await?;
        if PAYOUT_ACCOUNT_CODES.contains(&source.code) {
            let problem = format!(
                "--from {} is a bank account or another account of the payout workers",
                self.from
            );
            return Err(Failure::new(Code::Usage, problem)
                .because("funding only records money, and tells no bank to send it")
                .advise("use `farthing treasury` to move money between your bank accounts"));
        }
        let ledger = optional_ledger(self.ledger.as_ref(), client, Freshness::default()).await?;
        if let Some(ledger) = ledger.filter(|ledger| *ledger != source.ledger) {
            return Err(Failure::new(
                Code::Usage,
                format!(
                    "--from {} is on ledger {}, not {ledger}",
                    self.from, source.ledger
                ),
            ));
        }
        let name = self.name.strip_prefix("bank/").unwrap_or(&self.name);
        let target = cash_account(client, name, Some(source.ledger)).await?;
        // A ledger may have more decimals than any statement can show.
        Payment::parse_amount(&self.amount, target.currency)
            .map_err(|error| Failure::new(Code::Usage, error.to_string()))?;
        let leg = wire::Leg {
            kind: LegKind::Transfer.into(),
            debit_account: uuid(target.id.0),
            credit_account: uuid(source.id.0),
            amount: Some(self.amount),
            code: MOVES_CODE.into(),
            ..Default::default()
        };
        self.keyed
            .transact(client, printer, vec![leg], &Metered::default())
            .await
    }
}

#[derive(Serialize)]
struct Row {
    name: String,
    rails: BTreeSet<String>,
    number: Option<String>,
    #[serde(flatten)]
    cash: Balance,
}

/// One row for each bank account and ledger.
#[derive(Serialize)]
#[serde(transparent)]
pub(super) struct Accounts(Vec<Row>);

impl Accounts {
    pub(super) async fn read(client: &Client) -> Result<Self, Failure> {
        let (mut rows, now) = (Vec::new(), Clock::of_cluster().now());
        for account in bank_accounts::list(client).await.map_err(refused)? {
            for cash in balances::of(client, &account, now).await.map_err(refused)? {
                rows.push(Row {
                    name: account.name.clone(),
                    rails: account.rails.clone(),
                    number: account.party.as_ref().map(|party| party.account.clone()),
                    cash,
                });
            }
        }
        Ok(Self(rows))
    }
}

impl Report for Accounts {
    fn table(&self) -> Table {
        let texts = ["name", "rails", "number", "currency"].map(|name| (name, Align::Left));
        let numbers = ["balance", "reserved", "arriving", "confirmed", "ledger"]
            .map(|name| (name, Align::Right));
        let mut table =
            Table::new(&[&texts[..], &numbers, &[("account id", Align::Left)]].concat());
        for row in &self.0 {
            let cash = row.cash.clone();
            table.row(vec![
                row.name.clone(),
                Vec::from_iter(row.rails.iter().cloned()).join(", "),
                row.number.clone().unwrap_or_default(),
                cash.currency.to_string(),
                cash.balance,
                cash.reserved,
                cash.arriving,
                cash.confirmed.unwrap_or_default(),
                cash.ledger.to_string(),
                cash.account_id,
            ]);
        }
        table
    }

    fn prose(&self) -> Option<String> {
        self.0
            .is_empty()
            .then(|| "No bank accounts. `farthing payout run` opens them.\n".to_owned())
    }
}
