//! The wallet flags of transfers, `farthing transfer settle`, and what results add.

use std::process::ExitCode;

use clap::{Args, ValueEnum};
use farthing_client::Client;
use farthing_client::billing::{LegKind, OnShortfall, TransactionResult, wire};
use serde::Serialize;

use super::{AccountRef, time_text, unless_never};
use crate::cli::keyed::Keyed;
use crate::cli::values::id;
use crate::failure::Failure;
use crate::output::{Align, Printer, Report, Table, uuid};

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Policy {
    Decline,
    Collect,
    Debt,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Shortfall {
    /// If funds or limits do not cover it: decline, collect what there is, or record debt (for a settlement or refund) [default: decline].
    #[arg(long, value_name = "POLICY")]
    on_shortfall: Option<Policy>,
}

impl Shortfall {
    pub(in crate::cli) fn policy(&self) -> i32 {
        i32::from(match self.on_shortfall {
            None | Some(Policy::Decline) => OnShortfall::Decline,
            Some(Policy::Collect) => OnShortfall::Collect,
            Some(Policy::Debt) => OnShortfall::Debt,
        })
    }
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Sources {
    /// An account that pays what the earlier ones cannot; repeatable.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    fallback: Vec<AccountRef>,
    /// Spend no granted credit. A transfer without a key never does.
    #[arg(long)]
    cash_only: bool,
    #[command(flatten)]
    shortfall: Shortfall,
}

impl Sources {
    pub(in crate::cli) fn need_key(&self) -> bool {
        !self.fallback.is_empty() || self.shortfall.on_shortfall.is_some()
    }

    pub(in crate::cli) fn add_to(&self, leg: &mut wire::Leg) {
        leg.fallback_accounts = self.fallback.iter().map(ToString::to_string).collect();
        leg.cash_only = self.cash_only;
        leg.on_shortfall = self.shortfall.policy();
    }
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Settle {
    /// The hold.
    #[arg(value_parser = id, value_name = "ID")]
    hold: u128,
    /// The actual cost.
    #[arg(long, value_name = "AMOUNT")]
    amount: String,
    #[command(flatten)]
    shortfall: Shortfall,
    #[command(flatten)]
    keyed: Keyed,
}

impl Settle {
    pub(in crate::cli) async fn run(
        self,
        client: &Client,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let leg = wire::Leg {
            kind: LegKind::Capture.into(),
            settle: true,
            original_id: uuid(self.hold),
            amount: Some(self.amount),
            on_shortfall: self.shortfall.policy(),
            ..Default::default()
        };
        self.keyed.transact(client, printer, vec![leg]).await
    }
}

/// What a transfer did beyond moving cash.
#[derive(Debug, Serialize)]
pub(in crate::cli) struct Draw {
    credit_amount: String,
    shortfall: String,
    debt: String,
}

impl From<wire::Draw> for Draw {
    fn from(draw: wire::Draw) -> Self {
        Self {
            credit_amount: draw.credit_amount,
            shortfall: draw.shortfall,
            debt: draw.debt,
        }
    }
}

impl Draw {
    pub(in crate::cli) fn text(&self) -> String {
        let parts = [
            ("granted credit", &self.credit_amount),
            ("shortfall", &self.shortfall),
            ("debt", &self.debt),
        ];
        let parts = parts
            .into_iter()
            .filter(|(_, amount)| !amount.trim_matches(['0', '.']).is_empty());
        parts
            .map(|(name, amount)| format!("{name} {amount}"))
            .collect::<Vec<_>>()
            .join(", ")
    }
}

fn balance_text(balance: &wire::AccountBalance) -> String {
    let account = if balance.name.is_empty() {
        &balance.account_id
    } else {
        &balance.name
    };
    format!(
        "the balance of {account} was {}, with {} held",
        balance.balance, balance.held
    )
}

#[derive(Serialize)]
struct Balances<'a> {
    transfer_ids: &'a [String],
    replayed: bool,
    balances: Vec<Balance<'a>>,
}

#[derive(Serialize)]
struct Balance<'a> {
    account_id: &'a str,
    name: &'a str,
    balance: &'a str,
    held: &'a str,
}

impl Report for Balances<'_> {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("id", Align::Left),
            ("name", Align::Left),
            ("balance", Align::Right),
            ("held", Align::Right),
        ]);
        for row in &self.balances {
            table.row(
                [row.account_id, row.name, row.balance, row.held]
                    .map(str::to_owned)
                    .to_vec(),
            );
        }
        table
    }
}

/// Prints the balances that a transaction left.
pub(in crate::cli) fn print_balances(
    printer: Printer,
    result: &TransactionResult,
) -> Result<ExitCode, Failure> {
    let balances = result.balances.iter().map(|row| Balance {
        account_id: &row.account_id,
        name: &row.name,
        balance: &row.balance,
        held: &row.held,
    });
    printer.print(&Balances {
        transfer_ids: &result.transfer_ids,
        replayed: result.replayed,
        balances: balances.collect(),
    })?;
    Ok(ExitCode::SUCCESS)
}

/// The limit or balance behind a decline for lack of funds.
pub(in crate::cli) fn circumstances(declined: &TransactionResult) -> Option<String> {
    let Some(limit) = &declined.exceeded_limit else {
        return declined
            .balances
            .first()
            .filter(|_| declined.status == "exceeds_credits")
            .map(balance_text);
    };
    let owner = if limit.spender.is_empty() {
        "the account"
    } else {
        &limit.spender
    };
    Some(format!(
        "{} remained of {owner}'s limit of {} per {}; resets: {}",
        limit.remaining,
        limit.amount,
        limit.period,
        time_text(unless_never(limit.resets_at))
    ))
}
