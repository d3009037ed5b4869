//! Payments as people and scripts read them.

use farthing_client::{Client, format_id};
use farthing_rails::payee::Details;
use farthing_rails::workflow::{Desk, Found, Phase, Workflow};
use farthing_views::PayoutProgress;
use serde::Serialize;

use super::super::values::moment_text;
use crate::output::{Align, Report, Table, duration, scaled};

/// A payment in a list.
#[derive(Debug, Serialize)]
pub(super) struct Row {
    id: String,
    phase: &'static str,
    amount: String,
    currency: String,
    creditor: String,
    rail: String,
    attempts: u32,
    /// When something is done next.
    due: String,
    last: String,
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Listed(Vec<Row>);

fn due(workflow: &Workflow, now: u64) -> String {
    match workflow.due() {
        None => String::new(),
        Some(due) if due <= now => "now".to_owned(),
        Some(due) => format!(
            "in {}",
            duration(std::time::Duration::from_nanos(due - now))
        ),
    }
}

impl Listed {
    pub(super) fn new(found: Vec<Found>, now: u64) -> Self {
        let rows = found.into_iter().map(|found| {
            let workflow = found.workflow;
            let last = workflow.history.last();
            let progress = PayoutProgress::from(&workflow);
            Row {
                id: format_id(workflow.id),
                phase: progress.status,
                amount: progress.amount.0,
                currency: workflow.payment.currency.to_string(),
                creditor: workflow.payment.creditor.name.clone(),
                rail: progress.rail.unwrap_or_default(),
                attempts: workflow.attempts,
                due: due(&workflow, now),
                last: last.map_or(String::new(), |note| {
                    format!("{}: {}", note.reason(), note.then.name())
                }),
            }
        });
        Listed(rows.collect())
    }
}

impl Report for Listed {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("id", Align::Left),
            ("phase", Align::Left),
            ("amount", Align::Right),
            ("", Align::Left),
            ("to", Align::Left),
            ("rail", Align::Left),
            ("attempts", Align::Right),
            ("due", Align::Left),
            ("last failure: what was done", Align::Left),
        ]);
        for row in &self.0 {
            table.row(vec![
                row.id.clone(),
                row.phase.to_owned(),
                row.amount.clone(),
                row.currency.clone(),
                row.creditor.clone(),
                row.rail.clone(),
                row.attempts.to_string(),
                row.due.clone(),
                row.last.clone(),
            ]);
        }
        table
    }

    fn display_table(&self) -> Table {
        self.table().reworded(&[("phase", "status")])
    }

    fn prose(&self) -> Option<String> {
        self.0.is_empty().then(|| "No payouts.\n".to_owned())
    }
}

/// One payment: its record as it stands, whole.
#[derive(Debug, Serialize)]
pub(super) struct Shown {
    #[serde(flatten)]
    workflow: Workflow,
    /// Unlike `since`, a retry does not change it.
    created_at: Option<u64>,
    #[serde(skip_serializing_if = "Details::is_empty")]
    details: Details,
    #[serde(skip)]
    account_name: String,
    #[serde(skip)]
    now: u64,
}

impl Shown {
    pub(super) async fn new(
        client: &Client,
        desk: &Desk,
        found: Found,
        details: Details,
        now: u64,
    ) -> Self {
        // The command has taken effect, so a failed read must not report it as failed.
        let created_at = desk.created_at(found.workflow.id).await;
        let payer = format_id(found.workflow.payment.account.0);
        let payer = client.billing().account(&payer).await.ok().flatten();
        Shown {
            created_at: created_at.ok(),
            account_name: payer.map(|view| view.name).unwrap_or_default(),
            workflow: found.workflow,
            details,
            now,
        }
    }
}

impl Report for Shown {
    fn table(&self) -> Table {
        let workflow = &self.workflow;
        let payment = &workflow.payment;
        let currency = payment.currency;
        let progress = PayoutProgress::from(workflow);
        let mut rows = vec![
            ("id", format_id(workflow.id)),
            ("stands", progress.status.to_owned()),
            ("amount", format!("{} {currency}", progress.amount)),
            ("out of account", format_id(payment.account.0)),
            ("account name", self.account_name.clone()),
            (
                "to",
                format!("{}, {}", payment.creditor.name, payment.creditor.account),
            ),
            (
                "address",
                self.details
                    .address
                    .as_ref()
                    .map(ToString::to_string)
                    .unwrap_or_default(),
            ),
            (
                "reference",
                self.details.reference.clone().unwrap_or_default(),
            ),
            ("about", payment.remittance.clone()),
            ("run", workflow.run.clone().unwrap_or_default()),
            (
                "started",
                self.created_at.map(moment_text).unwrap_or_default(),
            ),
            ("last attempt until", moment_text(workflow.deadline())),
            ("orders", workflow.attempts.to_string()),
            ("rail", progress.rail.unwrap_or_default()),
            ("due", due(workflow, self.now)),
        ];
        if let Phase::Sent(attempt) | Phase::Paid { attempt, .. } = &workflow.phase
            && attempt.order != 0
        {
            rows.push(("end-to-end id", workflow.order(attempt).reference()));
            rows.push((
                "ACH identification",
                farthing_rails::ach::outgoing::identification(attempt.order),
            ));
        }
        if let Phase::Paid { attempt, at, .. } = &workflow.phase {
            rows.push(("paid", moment_text(*at)));
            // Without `settle`, a client reads every fee as zero.
            if attempt.fee > 0 {
                let fee = scaled(&attempt.fee.to_string(), currency.digits());
                rows.push(("fee", format!("{fee} {currency}")));
            }
        }
        if workflow.payee_fee > 0 {
            let fee = scaled(&workflow.payee_fee.to_string(), currency.digits());
            rows.push(("payee fee", format!("{fee} {currency}")));
        }
        if let Phase::Divided { parts } = &workflow.phase {
            rows.extend(parts.iter().map(|part| ("part", format_id(*part))));
        }
        let mut table = Table::new(&[("", Align::Left), ("", Align::Left)]);
        for (name, value) in rows.into_iter().filter(|(_, value)| !value.is_empty()) {
            table.row(vec![name.to_owned(), value]);
        }
        table
    }

    fn display_table(&self) -> Table {
        self.table().reworded(&[
            ("stands", "status"),
            ("out of account", "account"),
            ("about", "remittance"),
        ])
    }

    fn notes(&self) -> Vec<String> {
        let notes = self.workflow.history.iter().map(|note| {
            let rail = if note.rail.is_empty() {
                "no rail"
            } else {
                &note.rail
            };
            let code = if note.code.is_empty() {
                String::new()
            } else {
                format!(" ({})", note.code)
            };
            format!(
                "{}  {rail}: {}{code}, {}; then: {}",
                moment_text(note.at),
                note.reason(),
                note.message,
                note.then.name()
            )
        });
        notes.collect()
    }
}
