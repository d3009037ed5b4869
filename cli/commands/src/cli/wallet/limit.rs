//! `farthing limit`.

use std::process::ExitCode;

use clap::{ArgGroup, Args, Subcommand};
use farthing_client::billing::Period;
use farthing_client::billing::wire::{SpendingLimitChange, Thresholds, wallet_change::Action};
use farthing_views::{Plain, SpendingLimit};
use serde::Serialize;

use super::{AccountRef, get, set, time_text};
use crate::cli::globals::Globals;
use crate::cli::values::{moment, utc_offset};
use crate::failure::Failure;
use crate::output::{Align, Printer, Report, Table};

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum LimitCommand {
    /// Limit what an account or one of its spenders may spend in a period. An edit keeps what it does not name.
    #[command(group = ArgGroup::new("change").required(true).multiple(true).args(["amount", "notify_at", "spent"]))]
    Set {
        #[command(flatten)]
        target: Target,
        /// Decimal text in the ledger's unit. Required for a new limit.
        #[arg(long, value_name = "AMOUNT")]
        amount: Option<String>,
        /// Emit an event, once a window, when posted spending reaches each of these percentages: up to 8, such as
        /// 50,80,100, or `none`.
        #[arg(long, value_parser = thresholds, value_name = "PERCENTS")]
        notify_at: Option<Thresholds>,
        /// Set the counter of the current window.
        #[arg(long, value_name = "AMOUNT")]
        spent: Option<String>,
        /// The start of any one window, in RFC 3339 [default: the calendar].
        #[arg(long, value_parser = Anchor::parse, value_name = "TIME")]
        anchor: Option<Anchor>,
        /// The fixed offset of the calendar, such as +01:00 [default: that of --anchor, or UTC].
        #[arg(long, value_parser = utc_offset, allow_hyphen_values = true, value_name = "OFFSET")]
        utc_offset: Option<i32>,
    },
    /// List an account's limits, with what remains and when they reset.
    List {
        /// The wallet's name or id.
        #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
        account: AccountRef,
    },
    /// Set a limit's counter to zero for the current window.
    Reset(Target),
    /// Remove a limit and its counter.
    Remove(Target),
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Target {
    /// The wallet's name or id.
    #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: AccountRef,
    /// The period.
    #[arg(long, value_parser = Period::ALL.map(Period::name), value_name = "PERIOD")]
    per: String,
    /// A spender's label, or a client such as client/agent [default: the whole account].
    #[arg(long, value_parser = clap::builder::NonEmptyStringValueParser::new(), value_name = "LABEL")]
    spender: Option<String>,
    /// Idempotency key [default: generated, and printed before sending].
    #[arg(long, value_name = "KEY")]
    key: Option<String>,
}

#[derive(Clone, Copy, Debug)]
pub(in crate::cli) struct Anchor {
    time: u64,
    /// The UTC offset that it was written with, unless that is zero.
    offset_s: Option<i32>,
}

impl Anchor {
    fn parse(text: &str) -> Result<Self, String> {
        let zoned = chrono::DateTime::parse_from_rfc3339(text).ok();
        Ok(Self {
            time: moment(text)?,
            offset_s: zoned
                .map(|time| time.offset().local_minus_utc())
                .filter(|seconds| *seconds != 0),
        })
    }
}

/// Nodes check the count and the range.
fn thresholds(text: &str) -> Result<Thresholds, &'static str> {
    if text == "none" {
        return Ok(Thresholds::default());
    }
    let percents: Result<_, _> = text.split(',').map(str::parse).collect();
    percents
        .map(|percents| Thresholds { percents })
        .map_err(|_| "expected whole percentages such as 50,80,100, or `none`")
}

impl LimitCommand {
    pub(in crate::cli) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let client = globals.connect_for(Default::default()).await?;
        let (target, change) = match self {
            Self::List { account } => {
                let (mut limits, mut from) = (Vec::new(), String::new());
                loop {
                    let page = get(&client, &account, &from).await?;
                    limits.extend(page.limits);
                    from = page.next_spender.unwrap_or_default();
                    if from.is_empty() {
                        return print(printer, limits);
                    }
                }
            }
            Self::Remove(target) => (target, SpendingLimitChange::default()),
            Self::Reset(target) => (
                target,
                SpendingLimitChange {
                    spent: Some("0".to_owned()),
                    ..Default::default()
                },
            ),
            Self::Set {
                target,
                amount,
                notify_at,
                spent,
                anchor,
                utc_offset,
            } => (
                target,
                SpendingLimitChange {
                    amount,
                    thresholds: notify_at,
                    spent,
                    anchor: anchor.map_or(0, |anchor| anchor.time.max(1)),
                    utc_offset_minutes: utc_offset
                        .or(anchor.and_then(|anchor| anchor.offset_s))
                        .map(|seconds| seconds / 60),
                    ..Default::default()
                },
            ),
        };
        let action = Action::Limit(SpendingLimitChange {
            period: target.per,
            spender: target.spender.clone().unwrap_or_default(),
            ..change
        });
        let mut limits = set(&client, printer, &target.account, target.key, action)
            .await?
            .limits;
        limits.retain(|limit| limit.spender == target.spender);
        print(printer, limits)
    }
}

#[derive(Serialize)]
struct Limits {
    limits: Vec<SpendingLimit<Plain>>,
}

fn print(printer: Printer, limits: Vec<SpendingLimit<Plain>>) -> Result<ExitCode, Failure> {
    printer.print(&Limits { limits })?;
    Ok(ExitCode::SUCCESS)
}

impl Report for Limits {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("spender", Align::Left),
            ("period", Align::Left),
            ("amount", Align::Right),
            ("spent", Align::Right),
            ("remaining", Align::Right),
            ("resets", Align::Left),
            ("notify at", Align::Left),
        ]);
        for limit in &self.limits {
            let percents: Vec<_> = limit.thresholds.iter().map(u32::to_string).collect();
            table.row(vec![
                limit.spender.clone().unwrap_or_default(),
                limit.period.clone(),
                limit.amount.to_string(),
                limit.spent.to_string(),
                limit.remaining.to_string(),
                time_text(limit.resets_at),
                percents.join(","),
            ]);
        }
        table
    }

    fn display_table(&self) -> Table {
        self.table().without_empty(&["spender", "notify at"])
    }
}
