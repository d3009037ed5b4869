//! The wallet flags of transfers, `farthing hold settle`, and what results add.

use std::process::ExitCode;

use clap::{Args, ValueEnum};
use farthing_client::Client;
use farthing_client::billing::{LegKind, OnShortfall, TransactionResult, wire};
use farthing_views::{AccountBalance, Draw, Plain, all};
use serde::Serialize;

use super::AccountRef;
use crate::cli::keyed::Keyed;
use crate::cli::metered::Usage;
use crate::cli::original::Original;
use crate::cli::share::Shares;
use crate::failure::Failure;
use crate::output::{Align, Printer, Report, Table};

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(in crate::cli) enum Policy {
    Decline,
    Collect,
    Debt,
}

impl Policy {
    pub(in crate::cli) fn to_wire(policy: Option<Self>) -> OnShortfall {
        match policy {
            None | Some(Self::Decline) => OnShortfall::Decline,
            Some(Self::Collect) => OnShortfall::Collect,
            Some(Self::Debt) => OnShortfall::Debt,
        }
    }
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Shortfall {
    /// If funds or limits do not cover it: decline, collect what there is, or record debt (for a settlement or refund). A settlement never declines: it
    /// collects, unless this is debt [default: decline].
    #[arg(long, value_name = "POLICY")]
    on_shortfall: Option<Policy>,
    /// It has already happened: book it in full despite limits, freezes and closures, as debt if necessary. Needs `record_debt`.
    #[arg(long)]
    incurred: bool,
}

impl Shortfall {
    pub(in crate::cli) fn add_to(&self, leg: &mut wire::Leg) {
        leg.incurred = self.incurred;
        leg.set_on_shortfall(Policy::to_wire(self.on_shortfall));
    }
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Sources {
    /// An account that pays what the earlier ones cannot; repeatable.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    fallback: Vec<AccountRef>,
    /// Spend no granted credit.
    #[arg(long)]
    cash_only: bool,
    /// Credit this account instead if the credit account cannot take the amount, for example if it is missing or closed.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    suspense: Option<AccountRef>,
    #[command(flatten)]
    shortfall: Shortfall,
}

impl Sources {
    pub(in crate::cli) fn add_to(&self, leg: &mut wire::Leg) {
        leg.fallback_accounts = self.fallback.iter().map(ToString::to_string).collect();
        leg.cash_only = self.cash_only;
        leg.suspense_account = self
            .suspense
            .as_ref()
            .map(ToString::to_string)
            .unwrap_or_default();
        self.shortfall.add_to(leg);
    }
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Settle {
    /// The hold: key:KEY, or its id.
    #[arg(value_parser = Original::parse, value_name = "HOLD")]
    hold: Original,
    #[command(flatten)]
    terms: SettleTerms,
    #[command(flatten)]
    usage: Usage,
    #[command(flatten)]
    keyed: Keyed,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct SettleTerms {
    /// The actual cost.
    #[arg(long, value_name = "AMOUNT")]
    amount: String,
    #[command(flatten)]
    shortfall: Shortfall,
    #[command(flatten)]
    shares: Shares,
    /// With key:KEY, the hold's position among that key's transfers, from 0. Required if the key has several holds.
    #[arg(long, value_name = "NUMBER")]
    original_index: Option<u32>,
}

impl SettleTerms {
    pub(in crate::cli) fn leg(&self, hold: &Original) -> wire::Leg {
        let mut leg = wire::Leg {
            kind: LegKind::Capture.into(),
            settle: true,
            original_index: self.original_index,
            amount: Some(self.amount.clone()),
            ..Default::default()
        };
        hold.add_to(&mut leg);
        self.shortfall.add_to(&mut leg);
        self.shares.add_to(&mut leg);
        leg
    }
}

impl Settle {
    pub(in crate::cli) async fn run(
        self,
        client: &Client,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let legs = vec![self.terms.leg(&self.hold)];
        self.keyed
            .transact(client, printer, legs, &self.usage.into())
            .await
    }
}

/// What a transfer did beyond moving cash, and under which spender.
pub(in crate::cli) fn draw_text(draw: &Draw, spender: Option<&str>) -> String {
    let mut texts: Vec<_> = draw
        .parts(["granted credit", "shortfall", "debt"])
        .map(|(name, amount)| format!("{name} {amount}"))
        .collect();
    for part in &draw.grants {
        texts.push(format!("{} of grant {}", part.amount, part.grant_id));
    }
    texts.extend(spender.map(|spender| format!("spender {spender}")));
    texts.join(", ")
}

#[derive(Serialize)]
struct Balances<'a> {
    transfer_ids: &'a [String],
    replayed: bool,
    balances: Vec<AccountBalance<Plain>>,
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
            table.row(vec![
                row.account_id.clone(),
                row.name.clone(),
                row.balance.to_string(),
                row.held.to_string(),
            ]);
        }
        table
    }
}

/// Prints the balances that a transaction left.
pub(in crate::cli) fn print_balances(
    printer: Printer,
    result: &TransactionResult,
) -> Result<ExitCode, Failure> {
    printer.print(&Balances {
        transfer_ids: &result.transfer_ids,
        replayed: result.replayed,
        balances: all(result.balances.clone()),
    })?;
    Ok(ExitCode::SUCCESS)
}
