//! A new edge's first baselines, learned from the ledger's history.
//!
//! The ledger records which history that was, so that replay and the rebuild after a lost disk start from the same baselines.

use std::collections::HashSet;
use std::path::Path;

use farthing_client::Client;
use farthing_client::edge::{
    ALLOWANCE_NAMESPACE, Lesson, LessonRow, RecordValue, read_lessons, seed_key,
};
use farthing_client::events::{EventBody, EventFilter, EventKind, EventsOptions};
use farthing_ledger::billing::wallet::SUSPENSE_CODE;
use farthing_ledger::edge::has_reservation_mark;
use farthing_ledger::{Transfer, TransferFlags, TransferId};
use farthing_risk::{Context, Label, PaymentKind};
use serde::{Deserialize, Serialize};

use crate::error::Error;
use crate::history::Learned;
use crate::note;
use crate::risk::PaymentTime;
use crate::scorer::records;
use crate::turn::is_bookkeeping;

/// An empty file that says that the baselines include history, so that a restart needs no cluster.
const MARKER: &str = "history-loaded";
/// Of the records with feedback. Those with verdicts have longer keys.
const FEEDBACK_KEY_BYTES: usize = 16;

/// Which history a new edge learns from.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct WarmStart {
    /// The last event.
    through: u64,
    codes: Vec<u16>,
    label_delay_s: u32,
    /// False for a scorer of 0.4.0, which learned a hold's amount and no settlement. Replay must do the same.
    #[serde(default)]
    learns_costs: bool,
}

impl WarmStart {
    /// Payments with one of these transfer codes, or all if there are none. Use the edge's label delay.
    #[must_use]
    pub fn new(codes: Vec<u16>, label_delay_days: u32) -> Self {
        Self {
            through: 0,
            codes,
            learns_costs: true,
            label_delay_s: label_delay_days.saturating_mul(86_400),
        }
    }

    /// The record of a warm start from the events up to this one.
    pub(crate) fn record(&self, through: u64) -> Result<Vec<u8>, Error> {
        serde_json::to_vec(&Self {
            through,
            ..self.clone()
        })
        .map_err(failed)
    }

    /// `None` if the transfer is no payment.
    fn kind(&self, transfer: &Transfer) -> Option<PaymentKind> {
        let is = |flag| self.learns_costs && transfer.flags.contains(flag);
        if is(TransferFlags::PENDING) {
            Some(PaymentKind::Hold)
        } else if is(TransferFlags::POST_PENDING_TRANSFER) {
            Some(PaymentKind::Settlement)
        } else {
            (!transfer.flags.resolves_pending()).then_some(PaymentKind::Charge)
        }
    }

    fn includes(&self, transfer: &Transfer) -> bool {
        transfer.amount > 0 && (self.codes.is_empty() || self.codes.contains(&transfer.code))
    }
}

pub(crate) fn record_key(seed_key: &[u8]) -> Vec<u8> {
    [seed_key, b"history"].concat()
}

/// A reservation, or funds that wait for their payee.
fn is_edge_hold(transfer: &Transfer) -> bool {
    has_reservation_mark(transfer)
        || (transfer.code == SUSPENSE_CODE && transfer.flags.contains(TransferFlags::PENDING))
}

fn failed(why: impl std::fmt::Display) -> Error {
    Error::Risk {
        what: "cannot load history".to_owned(),
        why: why.to_string(),
    }
}

async fn recorded(client: &Client, seed_key: &[u8]) -> Result<Option<WarmStart>, Error> {
    records::get(client, &record_key(seed_key)).await
}

/// Fails if the edge was registered without history.
pub(crate) async fn check(dir: &Path, client: &Client, edge: &str) -> Result<(), Error> {
    if dir.join(MARKER).exists() {
        return Ok(());
    }
    if recorded(client, &seed_key(edge)).await?.is_none() {
        return Err(failed(format!(
            "edge {edge} already started without it, and its verdicts would no longer replay; use a new edge name and directory"
        )));
    }
    std::fs::create_dir_all(dir)
        .and_then(|()| std::fs::write(dir.join(MARKER), []))
        .map_err(|error| Error::Store(error.into()))
}

/// Adds the history that the edge with this seed key loaded, if any, to empty baselines.
pub(crate) async fn initial(
    client: &Client,
    seed_key: &[u8],
    time: PaymentTime,
    mut learned: Learned,
) -> Result<Learned, Error> {
    let Some(start) = recorded(client, seed_key)
        .await?
        .filter(|start| start.through > 0)
    else {
        return Ok(learned);
    };
    tracing::info!(
        events = start.through,
        "loading risk baselines from history"
    );
    learned.baselines.set_label_delay_s(start.label_delay_s);
    let archived = client
        .newest_archive()
        .await?
        .map_or(0, |archive| archive.last_sequence);
    let mut events = client.events(EventsOptions {
        from: archived + 1,
        until: Some(start.through),
        patience: Some(client.deadline()),
        filter: EventFilter {
            kinds: vec![EventKind::RecordWritten, EventKind::TransferCreated],
            ..EventFilter::default()
        },
        ..EventsOptions::default()
    });
    // An allowance's record directly precedes the transfers of its settlement.
    let mut settlement = None;
    let mut payments = 0_u64;
    let mut with_context = HashSet::new();
    while let Some(batch) = events.next().await? {
        for event in batch.events {
            match event.body {
                EventBody::TransferCreated(created) => {
                    let transfer = created.transfer;
                    if start.includes(&transfer)
                        && let Some(kind) = start.kind(&transfer)
                        && !is_edge_hold(&transfer)
                        && !settlement.is_some_and(|base| is_bookkeeping(base, transfer.id))
                    {
                        learned.baselines.learn_as(
                            kind,
                            &time.payment(&transfer, transfer.timestamp),
                            &Context::default(),
                        );
                        payments += 1;
                    }
                }
                EventBody::RecordWritten(written) if written.namespace == ALLOWANCE_NAMESPACE => {
                    if written.key.len() == FEEDBACK_KEY_BYTES {
                        // A label with a context is imported later, with its device. Its note precedes it.
                        let notes = note::read(&written.record.value).filter(|(_, note)| {
                            learned.baselines.is_upgraded() && !note.context.is_empty()
                        });
                        with_context.extend(notes.map(|(sequence, _)| sequence));
                        let mut rows = read_lessons(&written.record.value).unwrap_or_default();
                        rows.retain(|row| !with_context.remove(&row.sequence));
                        learned.label(client, &start, time, rows).await?;
                    } else if RecordValue::from_bytes(&written.record.value).is_some() {
                        settlement = Some(written.record.operation_id);
                    }
                }
                _ => {}
            }
        }
    }
    tracing::info!(payments, frauds = learned.frauds.len(), "loaded history");
    Ok(learned)
}

impl Learned {
    /// Applies the labels in another edge's feedback record.
    async fn label(
        &mut self,
        client: &Client,
        start: &WarmStart,
        time: PaymentTime,
        mut rows: Vec<LessonRow>,
    ) -> Result<(), Error> {
        rows.retain(|row| matches!(row.lesson, Lesson::Fraud | Lesson::Genuine));
        if rows.is_empty() {
            return Ok(());
        }
        let ids: Vec<TransferId> = rows.iter().map(|row| TransferId(row.transfer)).collect();
        let found = client.lookup_retained(&ids).await?;
        for (row, transfer) in rows.iter().zip(found) {
            let fraud = row.lesson == Lesson::Fraud;
            if let Some(transfer) = transfer
                && start.includes(&transfer)
                && (!fraud || self.frauds.insert(row.transfer))
            {
                self.baselines.label(&Label {
                    payment: time.payment(&transfer, transfer.timestamp),
                    fraud,
                });
            }
        }
        Ok(())
    }
}
