//! One import from beginning to end.

use std::time::{Duration, Instant};

use farthing_client::Client;
use farthing_ledger::{CreateLedgerStatus, Ledger};
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;

use super::batches;
use super::check::{Checked, joined, ledger_refused};
use super::plan::Options;
use super::report::ImportReport;
use super::sending::Sending;
use super::tally::Tally;
use super::top::largest;
use crate::connect::patiently;
use crate::display::Display;
use crate::failure::{Code, Failure};
use crate::output;

/// Batches read ahead of the sending.
const BATCHES_AHEAD: usize = 4;

impl Checked {
    /// The report of a file that is refused for bad or changed rows.
    #[must_use]
    pub fn refused_rows(&self) -> Option<ImportReport> {
        let is_bad = self.scan.bad > 0 && !self.options.skip_bad;
        let mut tally = Tally::default();
        if !self.settings.skip_changed {
            tally.refused = self.counts.changes.count;
            tally.refusals.clone_from(&self.counts.changes.by_status);
        }
        (is_bad || tally.refused > 0).then(|| self.report(tally, Duration::ZERO))
    }

    /// Books the new rows. When it returns a report, each was created, found to exist, or refused with a status.
    ///
    /// # Errors
    /// The [`refusal`](Self::refusal), with nothing booked. [`Code::NotReachable`] and [`Code::OutcomeUnknown`] after the
    /// timeout, when the import can be run again.
    pub async fn book(self, client: &Client) -> Result<ImportReport, Failure> {
        if let Some(refusal) = self.refusal() {
            return Err(refusal);
        }
        let options = &self.options;
        if !self.has_ledger {
            ensure_ledger(client, options).await?;
        }
        let (resumed, payments) = (self.resumed.rows, self.scan.spool.count);
        if resumed > 0 {
            output::tell(format!(
                "import: resuming after {} rows already imported",
                output::count(resumed)
            ));
        }
        let mut sending = Sending {
            client,
            options,
            key: self.key.clone(),
            tally: Tally::default(),
            display: Display::new("import", "transfers", resumed * 1_000 / payments.max(1)),
            payments,
            begun_at: 0,
            skipped: self.counts.changes.count,
            answered_to: (resumed, self.resumed.now()),
            recorded_at: Instant::now(),
        };
        let sent = if self.settings.keeps_notes() {
            sending.send_detailed(&self).await
        } else {
            let (sender, receiver) = mpsc::channel(BATCHES_AHEAD);
            let (spool, plan, prefix) = (
                self.scan.spool.clone(),
                options.plan.clone(),
                self.resumed.clone(),
            );
            let reading = spawn_blocking(move || batches::read(&spool, &plan, prefix, &sender));
            let sent = sending.send_all(receiver).await;
            joined(reading).await.and(sent)
        };
        let Sending { tally, display, .. } = sending;
        drop(display);
        let mut report = self.report(tally, sent?);
        super::parties::remember(client, &self).await?;
        report.top = largest(client, &self).await?;
        Ok(report)
    }

    fn report(&self, tally: Tally, elapsed: Duration) -> ImportReport {
        let preview = self.preview();
        ImportReport {
            file: preview.file,
            rows: preview.rows,
            rows_passed_over: self.resumed.rows,
            bad: preview.bad,
            bad_rows: preview.bad_rows,
            created: tally.created,
            existed: preview.existing + preview.repeated + tally.existed - self.resumed.rows,
            refused: tally.refused,
            transfers_per_second: if elapsed.is_zero() {
                0
            } else {
                output::rate(tally.answered(), elapsed)
            },
            refusals: tally.refusals,
            accounts_created: tally.accounts_created,
            amount: preview.amount,
            currency: preview.currency,
            debit_accounts: preview.debit_accounts,
            credit_accounts: preview.credit_accounts,
            elapsed_us: u64::try_from(elapsed.as_micros()).unwrap_or(u64::MAX),
            batch_latency_us: tally.latencies.percentiles(),
            top: Vec::new(),
        }
    }
}

async fn ensure_ledger(client: &Client, options: &Options) -> Result<(), Failure> {
    let plan = &options.plan;
    let ledgers = [Ledger::new(plan.ledger, &plan.currency, plan.scale)];
    let outcomes = patiently(options.patience, |_| {}, || client.create_ledgers(&ledgers)).await?;
    match outcomes.first().map(|outcome| outcome.status) {
        Some(CreateLedgerStatus::Created | CreateLedgerStatus::Exists) => Ok(()),
        Some(status) => Err(ledger_refused(plan, status)),
        None => Err(Failure::new(Code::Internal, "an item got no result")),
    }
}
