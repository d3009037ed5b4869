//! `farthing transaction`: the main way to move money. Every write has an idempotency key.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use farthing_client::billing::{LegKind, wire};

use super::account_ref::AccountRef;
use super::globals::Globals;
use super::items::UserData;
use super::keyed::Charge;
use super::leg::parse_leg;
use super::metered::Metered;
use super::refund::Refund;
use super::share::Shares;
use super::support::Find;
use super::wallet::Sources;
use crate::failure::Failure;
use crate::output::Printer;

#[derive(Debug, Subcommand)]
pub(super) enum TransactionCommand {
    /// Move money: a charge, a top-up, or several legs that apply together or not at all.
    #[command(
        override_usage = "farthing transaction create --key <KEY> --debit <ACCOUNT> --credit <ACCOUNT> --amount <AMOUNT>\n       \
                          farthing transaction create --key <KEY> --leg <LEG>..."
    )]
    Create(Box<Create>),
    /// Refund a transaction, or with --amount part of one payment. Refunds never add up to more than was paid.
    Refund(Box<Refund>),
    /// Show a transaction with all its legs, or why it was declined.
    Get(Find),
}

#[derive(Debug, Args)]
pub(super) struct Create {
    /// The account that pays: its name or id.
    #[arg(long, value_parser = AccountRef::parse, required_unless_present = "leg", value_name = "ACCOUNT")]
    debit: Option<AccountRef>,
    /// The account that is paid: its name or id.
    #[arg(long, value_parser = AccountRef::parse, required_unless_present = "leg", value_name = "ACCOUNT")]
    credit: Option<AccountRef>,
    /// A decimal amount, such as 0.002.
    #[arg(long, required_unless_present = "leg", value_name = "AMOUNT")]
    amount: Option<String>,
    /// One leg, quoted; repeatable. It takes these flags without dashes: "debit=users:42 credit=revenue amount=9".
    ///
    /// Other kinds of leg are "hold debit=A credit=B amount=1 timeout=1h", "capture=key:KEY amount=1",
    /// "settle=key:KEY amount=1", "void=key:KEY" and "refund=key:KEY amount=1".
    #[arg(
        long,
        value_name = "LEG",
        conflicts_with_all = [
            "debit", "credit", "amount", "code", "fallback", "cash_only", "suspense", "on_shortfall", "incurred",
            "share", "user_data_128", "user_data_64", "user_data_32",
        ]
    )]
    leg: Vec<String>,
    #[command(flatten)]
    keyed: Charge,
    #[command(flatten)]
    metered: Metered,
    #[command(flatten)]
    sources: Sources,
    #[command(flatten)]
    shares: Shares,
    #[command(flatten)]
    labels: Labels,
}

/// The numeric fields of a leg that only the application reads.
#[derive(Debug, Args)]
pub(super) struct Labels {
    /// User-defined transfer type, from 1 [default: 1].
    #[arg(long, value_name = "NUMBER")]
    code: Option<u16>,
    #[command(flatten)]
    user_data: UserData,
}

impl Labels {
    pub(super) fn leg(&self, kind: LegKind) -> wire::Leg {
        wire::Leg {
            kind: kind.into(),
            code: self.code.map_or(0, u32::from),
            ..self.user_data.leg()
        }
    }
}

impl TransactionCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let client = globals.connect().await?;
        match self {
            Self::Create(create) => {
                let mut legs = Vec::new();
                for (place, text) in create.leg.iter().enumerate() {
                    legs.push(parse_leg(&client, place, text).await?);
                }
                if let (Some(debit), Some(credit)) = (&create.debit, &create.credit) {
                    let mut leg = wire::Leg {
                        debit_account: debit.to_string(),
                        credit_account: credit.to_string(),
                        amount: create.amount.clone(),
                        ..create.labels.leg(LegKind::Transfer)
                    };
                    create.sources.add_to(&mut leg);
                    create.shares.add_to(&mut leg);
                    legs.push(leg);
                }
                create
                    .keyed
                    .transact(&client, printer, legs, &create.metered)
                    .await
            }
            Self::Refund(refund) => refund.run(&client, printer).await,
            Self::Get(find) => find.run(&client, printer).await,
        }
    }
}
