//! Schedules, previews and runs as tables.

use farthing_views::{
    PayoutPreview, PayoutPreviewLine, PayoutRun, PayoutRunLine, PayoutRunReport, PayoutSchedule,
    is_zero,
};
use serde::Serialize;

use crate::cli::rows::{Column, Row, Rows};
use crate::output::Align::{Left, Right};
use crate::output::{Report, Table, count};

fn text(text: Option<impl AsRef<str>>) -> String {
    text.map(|text| text.as_ref().to_owned())
        .unwrap_or_default()
}

/// In the largest unit that `--payee-wait` takes and that divides it.
fn wait(seconds: u32) -> String {
    let units = [(86_400, "d"), (3_600, "h"), (60, "min")].into_iter();
    let mut dividing = units.filter(|(length, _)| seconds > 0 && seconds.is_multiple_of(*length));
    let (length, unit) = dividing.next().unwrap_or((1, "s"));
    format!("{}{unit}", seconds / length)
}

impl Row for PayoutSchedule {
    const COLUMNS: &[Column<Self>] = &[
        ("name", Left, |row| row.name.clone()),
        ("prefix", Left, |row| row.prefix.clone()),
        ("period", Left, |row| row.period.to_owned()),
        ("time zone", Left, |row| row.time_zone.to_owned()),
        ("minimum", Right, |row| row.minimum.to_string()),
        ("currency", Left, |row| row.currency.clone()),
        ("fees", Left, |row| row.fees.to_owned()),
        ("payee wait", Left, |row| wait(row.payee_wait_s)),
        ("remittance", Left, |row| row.remittance.clone()),
        ("code", Right, |row| row.code.to_string()),
        ("next run", Left, |row| row.next_run_at.to_string()),
    ];
}

impl Row for PayoutRun {
    const COLUMNS: &[Column<Self>] = &[
        ("run", Left, |row| row.id.clone()),
        ("status", Left, |row| row.status.to_owned()),
        ("payouts", Right, |row| row.payouts.to_string()),
        ("amount", Right, |row| row.amount.to_string()),
        ("currency", Left, |row| row.currency.clone()),
        ("waiting", Right, |row| row.waiting.to_string()),
        ("failed", Right, |row| row.failed.to_string()),
        ("started", Left, |row| row.started_at.to_string()),
        ("problem", Left, |row| text(row.problem.as_ref())),
    ];
}

impl Row for PayoutPreviewLine {
    const COLUMNS: &[Column<Self>] = &[
        ("wallet", Left, |row| row.account_name.clone()),
        ("cash", Right, |row| row.cash.to_string()),
        ("status", Left, |row| row.status.to_owned()),
        ("amount", Right, |row| row.amount.to_string()),
        ("fee", Right, |row| row.fee.to_string()),
        ("payee fee", Right, |row| row.payee_fee.to_string()),
        ("rail", Left, |row| text(row.rail.as_ref())),
        ("reason", Left, |row| text(row.reason)),
        ("detail", Left, |row| text(row.detail.as_ref())),
    ];
}

impl Row for PayoutRunLine {
    const COLUMNS: &[Column<Self>] = &[
        ("wallet", Left, |row| row.account_name.clone()),
        ("cash", Right, |row| row.cash.to_string()),
        ("status", Left, |row| row.status.to_owned()),
        ("amount", Right, |row| row.amount.to_string()),
        ("returned", Right, |row| row.returned.to_string()),
        ("fee", Right, |row| row.fee.to_string()),
        ("payee fee", Right, |row| row.payee_fee.to_string()),
        ("rail", Left, |row| text(row.rail.as_ref())),
        ("payout", Left, |row| text(row.payout_id.as_ref())),
        ("reason", Left, |row| text(row.reason)),
        ("detail", Left, |row| text(row.detail.as_ref())),
    ];
}

/// One row, with a line for each field.
#[derive(Serialize)]
#[serde(transparent)]
pub(super) struct Shown<T>(pub(super) T);

impl<T: Row> Report for Shown<T> {
    fn table(&self) -> Table {
        self.0.fields()
    }
}

#[derive(Serialize)]
pub(super) struct Previewed {
    #[serde(flatten)]
    pub(super) summary: PayoutPreview,
    pub(super) wallets: Rows<PayoutPreviewLine>,
}

impl Report for Previewed {
    fn table(&self) -> Table {
        self.wallets.table()
    }

    fn display_table(&self) -> Table {
        self.wallets.display_table()
    }

    fn notes(&self) -> Vec<String> {
        let (summary, currency) = (&self.summary, &self.summary.currency);
        let rails = summary.rails.iter().map(|rail| {
            let (payouts, amount, fees) = (count(rail.payouts), &rail.amount, &rail.fees);
            format!(
                "{}: {payouts} to pay, {amount} {currency}, fees {fees} {currency}",
                rail.rail
            )
        });
        let mut notes: Vec<String> = rails.collect();
        if summary.rails.len() != 1 {
            let (payouts, amount, fees) = (count(summary.payouts), &summary.amount, &summary.fees);
            notes.push(format!(
                "total: {payouts} to pay, {amount} {currency}, fees {fees} {currency}"
            ));
        }
        if !is_zero(&summary.unfunded.0) {
            let unfunded = &summary.unfunded;
            notes.push(format!(
                "Payouts of {unfunded} {currency} would wait for funds; see `farthing bank accounts`."
            ));
        }
        notes
    }
}

#[derive(Serialize)]
pub(super) struct Reported {
    #[serde(flatten)]
    pub(super) summary: PayoutRunReport,
    pub(super) wallets: Rows<PayoutRunLine>,
}

impl Report for Reported {
    fn table(&self) -> Table {
        self.wallets.table()
    }

    fn display_table(&self) -> Table {
        self.wallets.display_table()
    }

    fn notes(&self) -> Vec<String> {
        let (summary, run) = (&self.summary, &self.summary.run);
        let totals = summary.totals.iter().map(|total| {
            let wallets = count(total.wallets);
            format!(
                "{}: {wallets}, {} {}",
                total.status, total.amount, run.currency
            )
        });
        let mut notes: Vec<String> = totals.collect();
        notes.push(format!("fees: {} {}", summary.fees, run.currency));
        notes.push(format!("run {}: {}", run.id, run.status));
        notes.extend(run.problem.clone());
        notes
    }
}
