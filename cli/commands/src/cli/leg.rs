//! The quoted legs of `farthing transaction create --leg`: flags without their dashes.

use std::time::Duration;

use clap::{ArgGroup, Parser};
use farthing_client::Client;
use farthing_client::billing::{LegKind, wire};

use super::account_ref::AccountRef;
use super::items::Freshness;
use super::ledger_ref::{LedgerRef, optional_ledger};
use super::original::Original;
use super::prompt::words;
use super::refund::RefundTerms;
use super::share::Shares;
use super::transaction::Labels;
use super::transfer::timeout_s;
use super::values::duration;
use super::wallet::{SettleTerms, Sources};
use crate::failure::{Code, Failure};

/// A payment, hold, capture or void.
#[derive(Debug, Parser)]
#[command(name = "leg", no_binary_name = true, disable_help_flag = true)]
#[command(group = ArgGroup::new("kind").args(["hold", "capture", "void"]))]
struct Leg {
    #[arg(long, value_parser = AccountRef::parse, required_unless_present_any = ["capture", "void"])]
    debit: Option<AccountRef>,
    #[arg(long, value_parser = AccountRef::parse, required_unless_present_any = ["capture", "void"])]
    credit: Option<AccountRef>,
    #[arg(long, required_unless_present_any = ["capture", "void"])]
    amount: Option<String>,
    #[arg(long, value_parser = LedgerRef::parse)]
    ledger: Option<LedgerRef>,
    #[arg(long)]
    hold: bool,
    #[arg(long, requires = "hold", conflicts_with_all = ["capture", "void"])]
    payee_controls: bool,
    #[arg(long, value_parser = duration, requires = "hold")]
    timeout: Option<Duration>,
    #[arg(long, value_parser = Original::parse)]
    capture: Option<Original>,
    #[arg(long, value_parser = Original::parse)]
    void: Option<Original>,
    #[arg(long)]
    original_index: Option<u32>,
    #[command(flatten)]
    labels: Labels,
    #[command(flatten)]
    sources: Sources,
    #[command(flatten)]
    shares: Shares,
}

impl Leg {
    async fn into_wire(self, client: &Client) -> Result<wire::Leg, Failure> {
        let (kind, original) = match (self.capture, self.void) {
            (Some(hold), _) => (LegKind::Capture, Some(hold)),
            (_, Some(hold)) => (LegKind::Void, Some(hold)),
            _ if self.hold => (LegKind::Hold, None),
            _ => (LegKind::Transfer, None),
        };
        let text = |account: Option<AccountRef>| account.map_or(String::new(), |it| it.to_string());
        let ledger = optional_ledger(self.ledger.as_ref(), client, Freshness::default()).await?;
        let mut leg = wire::Leg {
            debit_account: text(self.debit),
            credit_account: text(self.credit),
            amount: self
                .amount
                .filter(|amount| original.is_none() || amount != "all"),
            ledger: ledger.unwrap_or(0),
            original_index: self.original_index,
            timeout_s: timeout_s(self.timeout)?,
            ..self.labels.leg(kind)
        };
        if let Some(original) = original {
            original.add_to(&mut leg);
        }
        self.sources.add_to(&mut leg);
        self.shares.add_to(&mut leg);
        if self.payee_controls {
            leg.controlling_payee = std::mem::take(&mut leg.credit_account);
        }
        Ok(leg)
    }
}

#[derive(Debug, Parser)]
#[command(name = "refund", no_binary_name = true, disable_help_flag = true)]
struct RefundLeg {
    #[arg(long, value_parser = Original::parse)]
    refund: Original,
    #[command(flatten)]
    terms: RefundTerms,
}

#[derive(Debug, Parser)]
#[command(name = "settle", no_binary_name = true, disable_help_flag = true)]
struct SettleLeg {
    #[arg(long, value_parser = Original::parse)]
    settle: Original,
    #[command(flatten)]
    terms: SettleTerms,
}

/// The leg at `index`, from 0, of a transaction.
pub(super) async fn parse_leg(
    client: &Client,
    index: usize,
    text: &str,
) -> Result<wire::Leg, Failure> {
    let has_word = |prefix: &str| text.split_whitespace().any(|word| word.starts_with(prefix));
    if has_word("refund=") {
        let leg: RefundLeg = parse(index, text)?;
        Ok(leg.terms.leg(&leg.refund))
    } else if has_word("settle=") {
        let leg: SettleLeg = parse(index, text)?;
        Ok(leg.terms.leg(&leg.settle))
    } else {
        parse::<Leg>(index, text)?.into_wire(client).await
    }
}

/// Parses a leg, or a transfer of a chain.
pub(super) fn parse<T: Parser>(index: usize, text: &str) -> Result<T, Failure> {
    let words = words::split(text).map_err(|why| wrong(index, &why))?;
    let words = words.iter().map(|word| format!("--{word}"));
    T::try_parse_from(words).map_err(|error| wrong(index, &error.to_string()))
}

fn wrong(index: usize, why: &str) -> Failure {
    // What clap says of usage would be that of another command.
    let why = why.split("\n\nUsage").next().unwrap_or(why).trim();
    let why = why.strip_prefix("error: ").unwrap_or(why);
    Failure::new(Code::Usage, format!("transfer {}: {why}", index + 1))
        .advise(
            "quote each transfer, and write its flags without dashes: \"debit=users:42 credit=revenue amount=5\"",
        )
}
