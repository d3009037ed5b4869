//! Payout schedules, their previews and their runs. Amounts have the decimals of their currency.

use std::collections::BTreeMap;

use farthing_client::format_id;
use farthing_client::services::currency_digits;
use farthing_rails::workflow::schedule::{
    Preview, PreviewLine, ReportLine, Run, Schedule, Skip, Status, Totals,
};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{Decimal, Timestamp};

fn money(minor: u64, currency: &str) -> Decimal {
    Decimal::of_units(minor.into(), currency_digits(currency.as_bytes()))
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct PayoutSchedule {
    pub name: String,
    pub prefix: String,
    pub ledger: u32,
    pub currency: String,
    #[schemars(extend("enum" = ["day", "week", "month"]))]
    pub period: &'static str,
    pub time_zone: &'static str,
    pub minimum: Decimal,
    /// Who bears the bank's fee.
    #[schemars(extend("enum" = ["company", "payee"]))]
    pub fees: &'static str,
    /// How long a changed payee waits for its first payout.
    pub payee_wait_s: u32,
    pub remittance: String,
    pub code: u16,
    pub next_run_at: Timestamp,
}

impl PayoutSchedule {
    /// `now` is in ns.
    #[must_use]
    pub fn new(schedule: Schedule, now: u64) -> Self {
        Self {
            next_run_at: schedule.next_run_at(now).into(),
            name: schedule.name,
            prefix: schedule.terms.prefix,
            ledger: schedule.terms.ledger,
            currency: schedule.currency.to_string(),
            period: schedule.terms.every.name(),
            time_zone: schedule.terms.zone.name(),
            minimum: money(schedule.terms.minimum, schedule.currency.as_str()),
            fees: schedule.terms.fees.name(),
            payee_wait_s: schedule.terms.payee_wait_s,
            remittance: schedule.terms.remittance,
            code: schedule.terms.code,
        }
    }
}

/// What a run would do with one wallet.
#[derive(Debug, Serialize, JsonSchema)]
pub struct PayoutPreviewLine {
    pub account_id: String,
    pub account_name: String,
    /// Its whole cents of free cash.
    pub cash: Decimal,
    /// An `unfunded` payout would wait for funds in a bank account.
    #[schemars(extend("enum" = ["payable", "unfunded", "waiting", "skipped"]))]
    pub status: &'static str,
    /// What the payee would get.
    pub amount: Decimal,
    /// What the bank would charge.
    pub fee: Decimal,
    /// The part of the fee that the wallet would bear.
    pub payee_fee: Decimal,
    pub rail: Option<String>,
    /// Why it would wait or be skipped, such as `below_minimum`.
    pub reason: Option<&'static str>,
    pub detail: Option<String>,
}

impl PayoutPreviewLine {
    #[must_use]
    pub fn new(line: &PreviewLine, currency: &str) -> Self {
        Self {
            account_id: format_id(line.account.0),
            account_name: line.name.clone(),
            cash: money(line.cash, currency),
            status: match &line.skip {
                Some(skip) if skip.is_temporary() => "waiting",
                Some(_) => "skipped",
                None if line.is_unfunded => "unfunded",
                None => "payable",
            },
            amount: money(line.amount, currency),
            fee: money(line.fee, currency),
            payee_fee: money(line.payee_fee, currency),
            rail: line.rail.clone(),
            reason: line.skip.as_ref().map(Skip::name),
            detail: line.skip.as_ref().and_then(Skip::detail),
        }
    }
}

/// The payouts over one rail.
#[derive(Debug, Serialize, JsonSchema)]
pub struct RailTotal {
    pub rail: String,
    pub payouts: u64,
    pub amount: Decimal,
    pub fees: Decimal,
}

/// What a run would pay and cost now.
#[derive(Debug, Serialize, JsonSchema)]
pub struct PayoutPreview {
    pub schedule: String,
    pub currency: String,
    pub next_run_at: Timestamp,
    pub payouts: u64,
    pub amount: Decimal,
    pub fees: Decimal,
    /// The part of the fees that the wallets would bear.
    pub payee_fees: Decimal,
    /// The amounts and fees of the payouts that no bank account has the funds for.
    pub unfunded: Decimal,
    /// Wallets that would get no payout now.
    pub skipped: u64,
    pub rails: Vec<RailTotal>,
}

impl From<&Preview> for PayoutPreview {
    fn from(preview: &Preview) -> Self {
        let currency = preview.schedule.currency.as_str();
        let sum = |lines: &[&PreviewLine], part: fn(&PreviewLine) -> u64| {
            money(lines.iter().map(|line| part(line)).sum(), currency)
        };
        let mut by_rail = BTreeMap::<&String, Vec<&PreviewLine>>::new();
        for line in &preview.lines {
            if let Some(rail) = &line.rail {
                by_rail.entry(rail).or_default().push(line);
            }
        }
        let paid: Vec<&PreviewLine> = by_rail.values().flatten().copied().collect();
        let rails = by_rail.into_iter().map(|(rail, lines)| RailTotal {
            rail: rail.clone(),
            payouts: lines.len() as u64,
            amount: sum(&lines, |line| line.amount),
            fees: sum(&lines, |line| line.fee),
        });
        Self {
            schedule: preview.schedule.name.clone(),
            currency: currency.to_owned(),
            next_run_at: preview.schedule.next_run_at(preview.at).into(),
            payouts: paid.len() as u64,
            amount: sum(&paid, |line| line.amount),
            fees: sum(&paid, |line| line.fee),
            payee_fees: sum(&paid, |line| line.payee_fee),
            unfunded: sum(&paid, |line| {
                u64::from(line.is_unfunded) * (line.amount + line.fee)
            }),
            skipped: (preview.lines.len() - paid.len()) as u64,
            rails: rails.collect(),
        }
    }
}

/// One period of a schedule, as a worker last checked it.
#[derive(Debug, Serialize, JsonSchema)]
pub struct PayoutRun {
    /// Such as `providers:2027-01`.
    pub id: String,
    pub schedule: String,
    pub period: String,
    #[schemars(extend("enum" = ["running", "waiting", "finished", "failed"]))]
    pub status: &'static str,
    pub started_at: Timestamp,
    pub currency: String,
    /// The payouts that it has created.
    pub payouts: u64,
    /// Their total.
    pub amount: Decimal,
    /// Wallets that it pays if their obstacle ends before the next run.
    pub waiting: u64,
    /// Payouts that failed although their payee is valid.
    pub failed: u64,
    /// Why it cannot create payouts.
    pub problem: Option<String>,
}

impl From<Run> for PayoutRun {
    fn from(run: Run) -> Self {
        Self {
            id: run.id(),
            amount: money(run.amount, &run.currency),
            schedule: run.schedule,
            period: run.period,
            status: run.status.name(),
            started_at: run.started_at.into(),
            currency: run.currency,
            payouts: run.payouts,
            waiting: run.waiting,
            failed: run.failed,
            problem: run.problem,
        }
    }
}

/// The wallets of a run that have one status.
#[derive(Debug, Serialize, JsonSchema)]
pub struct StatusTotal {
    pub status: &'static str,
    pub wallets: u64,
    /// The amounts of their payouts, what came back of returned ones, or their cash if they have none.
    pub amount: Decimal,
}

/// A run, with the current sums of its wallets.
#[derive(Debug, Serialize, JsonSchema)]
pub struct PayoutRunReport {
    #[serde(flatten)]
    pub run: PayoutRun,
    /// For each status that a wallet has.
    pub totals: Vec<StatusTotal>,
    /// What banks charged for the paid and returned payouts.
    pub fees: Decimal,
    /// The part of that which the wallets bore.
    pub payee_fees: Decimal,
}

impl PayoutRunReport {
    #[must_use]
    pub fn new(run: Run, totals: &Totals) -> Self {
        let statuses = Status::ALL.into_iter();
        let by_status = statuses
            .filter(|status| totals.wallets(*status) > 0)
            .map(|status| StatusTotal {
                status: status.name(),
                wallets: totals.wallets(status),
                amount: money(totals.amount(status), &run.currency),
            });
        Self {
            totals: by_status.collect(),
            fees: money(totals.fees, &run.currency),
            payee_fees: money(totals.payee_fees, &run.currency),
            run: run.into(),
        }
    }
}

/// What a run did with one wallet.
#[derive(Debug, Serialize, JsonSchema)]
pub struct PayoutRunLine {
    pub account_id: String,
    pub account_name: String,
    /// Its whole cents of free cash when the run decided.
    pub cash: Decimal,
    #[schemars(extend("enum" = Status::ALL.map(Status::name)))]
    pub status: &'static str,
    pub payout_id: Option<String>,
    /// The payout's amount.
    pub amount: Decimal,
    /// How much of it the bank has returned.
    pub returned: Decimal,
    /// What the bank charged, once the payout is paid. A return does not refund it.
    pub fee: Decimal,
    /// What the wallet bears of the fee.
    pub payee_fee: Decimal,
    pub rail: Option<String>,
    /// Why it is not paid, such as `below_minimum` or `invalid_destination`.
    pub reason: Option<&'static str>,
    /// More about the reason, such as the bank's code.
    pub detail: Option<String>,
}

impl PayoutRunLine {
    #[must_use]
    pub fn new(line: ReportLine, currency: &str) -> Self {
        Self {
            account_id: format_id(line.account.0),
            account_name: line.name,
            cash: money(line.cash, currency),
            status: line.status.name(),
            payout_id: line.payout.map(format_id),
            returned: money(line.returned, currency),
            amount: money(line.amount, currency),
            fee: money(line.fee, currency),
            payee_fee: money(line.payee_fee, currency),
            rail: line.rail,
            reason: line.reason,
            detail: line.detail,
        }
    }
}
