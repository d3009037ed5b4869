//! A run's report: its lines, with the current state of their payouts.

use std::collections::HashMap;

use farthing_client::AccountId;
use farthing_client::services::payout::reason;
use farthing_client::services::schedule::Run;
use futures::{Stream, StreamExt as _, TryStreamExt as _, stream};

use super::line::{Line, Lines, Outcome};
use super::{RunStatus, Schedules};
use crate::adapter::Now;
use crate::files::records::{LOOKUP_MAX, Stored, list};
use crate::workflow::operator::{self, Action};
use crate::workflow::payout::Payout;
use crate::workflow::{DeskError, Phase};

/// Failed payouts that are retried at once.
const RETRIES_MAX: usize = 64;

/// What became of a wallet in a run. A divided payout has the last status, in this order, that one of its parts has.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Status {
    /// It gets no payout in this run.
    #[default]
    Skipped,
    /// It gets a payout if its obstacle ends before the period does.
    Waiting,
    /// The bank has paid.
    Paid,
    /// An operator cancelled its payout.
    Cancelled,
    /// The bank paid, and the money came back.
    Returned,
    /// Its payout was not paid.
    Failed,
    /// Its payout has not ended.
    InFlight,
}

impl Status {
    /// In the order of a report's totals.
    pub const ALL: [Self; 7] = [
        Self::Paid,
        Self::InFlight,
        Self::Waiting,
        Self::Skipped,
        Self::Returned,
        Self::Failed,
        Self::Cancelled,
    ];

    /// As in reports.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Skipped => "skipped",
            Self::Waiting => "waiting",
            Self::Paid => "paid",
            Self::Cancelled => "cancelled",
            Self::Returned => "returned",
            Self::Failed => "failed",
            Self::InFlight => "in_flight",
        }
    }
}

/// One wallet in a run's report. Amounts are in minor units.
#[derive(Debug, Clone, Default)]
pub struct ReportLine {
    /// Orders the lines. Pass it as `after` to continue a report.
    pub position: u64,
    /// The wallet.
    pub account: AccountId,
    /// Its name.
    pub name: String,
    /// Its whole minor units of free cash when the run decided.
    pub cash: u64,
    /// What became of it.
    pub status: Status,
    /// Why it is not paid: the name of a [`super::Skip`], or the reason of its payout's last failure.
    pub reason: Option<&'static str>,
    /// More about the reason, such as the bank's code.
    pub detail: Option<String>,
    /// Its payout.
    pub payout: Option<u128>,
    /// The payout's amount.
    pub amount: u64,
    /// How much of it the bank has returned.
    pub returned: u64,
    /// What the bank charged for a paid or returned payout.
    pub fee: u64,
    /// What the wallet bears of the fee.
    pub payee_fee: u64,
    /// The rail that has or paid the order.
    pub rail: Option<String>,
    /// Its failed payouts or parts that a retry could pay, and that no operator has dismissed.
    retriable: Vec<u128>,
}

/// The sums of a report. Amounts are in minor units.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Totals {
    wallets: [u64; 7],
    amounts: [u64; 7],
    /// The amounts of all payouts.
    pub(super) ordered: u64,
    /// What banks charged for the paid and returned payouts.
    pub fees: u64,
    /// What the wallets bore of that.
    pub payee_fees: u64,
    pub(super) retriable: u64,
}

impl Totals {
    /// Counts a line.
    pub fn add(&mut self, line: &ReportLine) {
        let amount = match line.status {
            Status::Skipped | Status::Waiting => line.cash,
            Status::Returned => line.returned,
            _ => line.amount,
        };
        self.ordered += line.amount;
        let sum = &mut self.amounts[line.status as usize];
        *sum = sum.saturating_add(amount);
        self.wallets[line.status as usize] += 1;
        self.fees += line.fee;
        self.payee_fees += line.payee_fee.min(line.fee);
        self.retriable += u64::from(!line.retriable.is_empty());
    }

    /// The number of wallets with this status.
    #[must_use]
    pub fn wallets(&self, status: Status) -> u64 {
        self.wallets[status as usize]
    }

    /// The amounts of their payouts, what came back of returned ones, or their cash if they have none.
    #[must_use]
    pub fn amount(&self, status: Status) -> u64 {
        self.amounts[status as usize]
    }
}

impl ReportLine {
    pub(in crate::workflow) fn add_payout(&mut self, payout: &Payout) {
        let workflow = &payout.workflow;
        let status = match &workflow.phase {
            Phase::Divided { .. } => return,
            Phase::Ready { .. } | Phase::Sent(_) | Phase::Review => Status::InFlight,
            Phase::Paid { .. } => Status::Paid,
            Phase::Failed { .. } => Status::Failed,
            Phase::Cancelled { .. } => Status::Cancelled,
            Phase::Returned { .. } => Status::Returned,
        };
        self.amount += workflow.payment.amount;
        if !matches!(status, Status::Failed | Status::Cancelled) {
            self.payee_fee += workflow.payee_fee;
        }
        self.fee += workflow.returned_fee;
        if status == Status::Returned {
            self.returned += workflow.payment.amount - payout.safety.shortfall;
            self.rail = workflow.history.last().map(|note| note.rail.clone());
        }
        if let Phase::Sent(attempt) | Phase::Paid { attempt, .. } = &workflow.phase {
            self.rail = Some(attempt.rail.clone());
            self.fee += if status == Status::Paid {
                attempt.fee
            } else {
                0
            };
        }
        if matches!(workflow.phase, Phase::Failed { seen: false, .. })
            && !payout.has_unusable_payee()
        {
            self.retriable.push(workflow.id);
        }
        let has_failure = match workflow.phase {
            // The bank has blocked its order, or its outcome is overdue.
            Phase::Sent(_) => payout.needs_operator(),
            Phase::Paid { .. } | Phase::Cancelled { .. } => false,
            _ => true,
        };
        if status >= self.status {
            let note = workflow.history.last().filter(|_| has_failure);
            self.status = status;
            self.reason = note.map(|note| reason::for_support(note.reason()));
            self.detail = note.map(|note| match note.code.as_str() {
                "" => note.message.clone(),
                code => format!("{code}: {}", note.message),
            });
        }
    }
}

impl Schedules {
    /// The lines of a run after the [position](ReportLine::position) `after`, oldest wallet first.
    pub fn report<'a>(
        &'a self,
        run: &Run,
        after: u64,
    ) -> impl Stream<Item = Result<ReportLine, DeskError>> + Send + use<'a> {
        let lines = Lines::of(&run.id());
        let after = lines.key(after).bytes;
        let may_wait = run.waiting > 0 || run.status == RunStatus::Running;
        list::<Line>(&self.store.client, lines.namespace, &lines.prefix, &after)
            .try_chunks(LOOKUP_MAX)
            .map_err(|error| DeskError::Client(error.1))
            .and_then(move |page| self.describe(page, may_wait))
            .map_ok(|page| stream::iter(page).map(Ok))
            .try_flatten()
    }

    /// The sums of a run's whole report.
    ///
    /// # Errors
    /// See [`DeskError::Client`].
    pub async fn totals(&self, run: &Run) -> Result<Totals, DeskError> {
        let (mut lines, mut totals) = (Box::pin(self.report(run, 0)), Totals::default());
        while let Some(line) = lines.try_next().await? {
            totals.add(&line);
        }
        Ok(totals)
    }

    async fn describe(
        &self,
        page: Vec<Stored<Line>>,
        may_wait: bool,
    ) -> Result<Vec<ReportLine>, DeskError> {
        let mut lines = Vec::with_capacity(page.len());
        // The index of the line of each payout that is still to be read.
        let mut unread = HashMap::new();
        for record in page {
            let position = record.key.bytes.last_chunk().copied();
            let mut line = ReportLine {
                position: position.map_or(0, u64::from_be_bytes),
                account: record.value.account,
                name: record.value.name,
                cash: record.value.cash,
                ..ReportLine::default()
            };
            match record.value.outcome {
                Outcome::Payout(id) => {
                    line.payout = Some(id);
                    unread.insert(id, lines.len());
                }
                Outcome::Skipped(skip) => {
                    (line.reason, line.detail) = (Some(skip.name()), skip.detail());
                    if may_wait && skip.is_temporary() {
                        line.status = Status::Waiting;
                    }
                }
            }
            lines.push(line);
        }
        while !unread.is_empty() {
            let ids: Vec<u128> = unread.keys().copied().take(LOOKUP_MAX).collect();
            let owners: HashMap<u128, usize> = ids
                .iter()
                .filter_map(|id| unread.remove_entry(id))
                .collect();
            for payout in Payout::load_all(&self.store, &ids).await? {
                let Some(&index) = owners.get(&payout.workflow.id) else {
                    continue;
                };
                lines[index].add_payout(&payout);
                if let Phase::Divided { parts } = &payout.workflow.phase {
                    unread.extend(parts.iter().map(|part| (*part, index)));
                }
            }
        }
        Ok(lines)
    }

    /// Retries the failed payouts.
    pub(super) async fn retry_failed(&self, run: &Run, now: Now) -> Result<(), DeskError> {
        let retry = async |id: u128| {
            match operator::apply(&self.store, id, Action::Retry, now).await {
                Err(DeskError::Client(error)) => Err(DeskError::Client(error)),
                // It stays in the report as failed, for example because its wallet has spent the money or changed its payee.
                _ => Ok(()),
            }
        };
        let failed: Vec<u128> = self
            .report(run, 0)
            .map_ok(|line| line.retriable)
            .try_concat()
            .await?;
        for ids in failed.chunks(RETRIES_MAX) {
            futures::future::try_join_all(ids.iter().map(|id| retry(*id))).await?;
        }
        Ok(())
    }
}
