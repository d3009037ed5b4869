//! `farthing hold`: reserve funds now, and move them later.

use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand};
use farthing_client::Client;
use farthing_client::billing::{LegKind, wire};

use super::account_ref::AccountRef;
use super::globals::Globals;
use super::items::Freshness;
use super::keyed::{Charge, Keyed};
use super::metered::{Metered, Spenders, Usage};
use super::original::Original;
use super::share::Shares;
use super::transaction::Labels;
use super::transfer::timeout_s;
use super::transfer_list::{Holds, closes_account};
use super::values::duration;
use super::wallet::{Policy, Settle};
use crate::failure::{Code, Failure};
use crate::output::{Printer, uuid};

#[derive(Debug, Subcommand)]
pub(super) enum HoldCommand {
    /// Reserve an amount, which the payer then cannot spend.
    Create(Box<Create>),
    /// End a hold at its actual cost, also above it or after its expiry. What the payer cannot cover is a shortfall.
    Settle(Box<Settle>),
    /// Move the held amount, or part of it, and release the rest.
    Capture {
        #[command(flatten)]
        target: Target,
        /// At most the held amount [default: all of it].
        #[arg(long, value_name = "AMOUNT")]
        amount: Option<String>,
        #[command(flatten)]
        shares: Shares,
        #[command(flatten)]
        usage: Usage,
    },
    /// Release a hold, and move nothing.
    Void(Target),
    /// List the open holds of an account, newest first.
    List(Holds),
}

#[derive(Debug, Args)]
pub(super) struct Create {
    /// The account that pays: its name or id.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    debit: AccountRef,
    /// The account that is paid: its name or id.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    credit: AccountRef,
    /// A decimal amount, such as 0.01.
    #[arg(long, value_name = "AMOUNT")]
    amount: String,
    /// Release the hold after this time, such as 1h [default: never].
    #[arg(long, value_parser = duration, value_name = "TIME")]
    timeout: Option<Duration>,
    #[command(flatten)]
    keyed: Charge,
    #[command(flatten)]
    spenders: Spenders,
    /// Only the payee can end the hold.
    #[arg(long)]
    payee_controls: bool,
    /// Reserve no granted credit.
    #[arg(long)]
    cash_only: bool,
    /// If funds or limits do not cover it: decline, or collect what there is [default: decline].
    #[arg(long, value_name = "POLICY", hide_possible_values = true)]
    on_shortfall: Option<Policy>,
    #[command(flatten)]
    labels: Labels,
}

impl Create {
    fn leg(&self) -> Result<wire::Leg, Failure> {
        let mut leg = wire::Leg {
            debit_account: self.debit.to_string(),
            amount: Some(self.amount.clone()),
            timeout_s: timeout_s(self.timeout)?,
            cash_only: self.cash_only,
            on_shortfall: Policy::to_wire(self.on_shortfall).into(),
            ..self.labels.leg(LegKind::Hold)
        };
        match self.payee_controls {
            true => leg.controlling_payee = self.credit.to_string(),
            false => leg.credit_account = self.credit.to_string(),
        }
        Ok(leg)
    }
}

#[derive(Debug, Args)]
pub(super) struct Target {
    /// The hold: key:KEY, or its id.
    #[arg(value_parser = Original::parse, value_name = "HOLD")]
    hold: Original,
    #[command(flatten)]
    keyed: Keyed,
    /// With key:KEY, the hold's position among that key's transfers, from 0. Required if the key has several holds.
    #[arg(long, value_name = "NUMBER")]
    original_index: Option<u32>,
}

impl Target {
    /// A caller that may not read the hold is left to the nodes' own check of its permissions.
    async fn refuse_closure(&self, client: &Client) -> Result<(), Failure> {
        let Some(id) = self.hold.id() else {
            return Ok(());
        };
        match client.billing().transfer(&uuid(id)).await {
            Ok(Some(view)) if closes_account(&view) => Err(Failure::new(
                Code::Usage,
                "this hold is the closure of an account",
            )
            .advise("to lift it, use `farthing account reopen`")),
            _ => Ok(()),
        }
    }

    fn leg(&self, kind: LegKind, amount: Option<String>) -> wire::Leg {
        let mut leg = wire::Leg {
            kind: kind.into(),
            amount,
            original_index: self.original_index,
            ..wire::Leg::default()
        };
        self.hold.add_to(&mut leg);
        leg
    }
}

impl HoldCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let freshness = match &self {
            Self::List(holds) => holds.extent.freshness,
            _ => Freshness::default(),
        };
        let client = globals.connect_for(freshness).await?;
        match self {
            Self::Create(create) => {
                let legs = vec![create.leg()?];
                create
                    .keyed
                    .transact(&client, printer, legs, &create.spenders.into())
                    .await
            }
            Self::Settle(settle) => settle.run(&client, printer).await,
            Self::Capture {
                target,
                amount,
                shares,
                usage,
            } => {
                let mut leg = target.leg(LegKind::Capture, amount);
                shares.add_to(&mut leg);
                target
                    .keyed
                    .transact(&client, printer, vec![leg], &usage.into())
                    .await
            }
            Self::Void(target) => {
                target.refuse_closure(&client).await?;
                let legs = vec![target.leg(LegKind::Void, None)];
                target
                    .keyed
                    .transact(&client, printer, legs, &Metered::default())
                    .await
            }
            Self::List(holds) => holds.run(&client, printer).await,
        }
    }
}
