//! A new edge's first baselines, learned from the ledger's history.
//!
//! The ledger records which history that was, so that replay and the rebuild after a lost disk start from the same baselines.

use std::collections::BTreeSet;
use std::path::Path;

use farthing_client::edge::{ALLOWANCE_NAMESPACE, Lesson, RecordValue, read_lessons, seed_key};
use farthing_client::events::{EventBody, EventFilter, EventKind, EventsOptions, RecordEvent};
use farthing_client::{Client, RecordKey};
use farthing_ledger::{Transfer, TransferId};
use farthing_risk::{Baselines, Label};
use serde::{Deserialize, Serialize};

use crate::error::Error;
use crate::history::{choose_seed, find_baselines, find_seed};
use crate::risk::{PaymentTime, new_baselines};
use crate::service::has_baselines;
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
}

impl WarmStart {
    /// Payments with one of these transfer codes, or all if there are none. Use the edge's label delay.
    #[must_use]
    pub fn new(codes: Vec<u16>, label_delay_days: u32) -> Self {
        Self {
            through: 0,
            codes,
            label_delay_s: label_delay_days.saturating_mul(86_400),
        }
    }

    fn includes(&self, transfer: &Transfer) -> bool {
        transfer.amount > 0 && (self.codes.is_empty() || self.codes.contains(&transfer.code))
    }
}

pub(crate) fn record_key(edge: &str) -> Vec<u8> {
    [&seed_key(edge)[..], b"history"].concat()
}

fn failed(why: impl std::fmt::Display) -> Error {
    Error::Risk {
        what: "cannot load history".to_owned(),
        why: why.to_string(),
    }
}

async fn recorded(client: &Client, edge: &str) -> Result<Option<WarmStart>, Error> {
    let key = RecordKey::new(ALLOWANCE_NAMESPACE, &record_key(edge));
    let found = client.lookup_records(key.as_slice()).await?.pop().flatten();
    found
        .map(|record| serde_json::from_slice(&record.value).map_err(failed))
        .transpose()
}

/// Like [`find_baselines`], but a new edge first learns from the payments and fraud reports in the ledger.
///
/// # Errors
/// [`Error::Risk`] if an edge of this name already started without history. Otherwise as [`find_baselines`].
pub async fn load_history(
    dir: &Path,
    client: &Client,
    edge: &str,
    time: PaymentTime,
    mut start: WarmStart,
) -> Result<(), Error> {
    if has_baselines(dir) && dir.join(MARKER).exists() {
        return Ok(());
    }
    if !has_baselines(dir) && find_seed(client, edge).await?.is_none() {
        start.through = client.newest_sequence().await?;
        choose_seed(
            client,
            edge,
            Some(&serde_json::to_vec(&start).map_err(failed)?),
        )
        .await?;
    }
    if recorded(client, edge).await?.is_none() {
        return Err(failed(format!(
            "edge {edge} already started without it, and its verdicts would no longer replay; use a new edge name and directory"
        )));
    }
    find_baselines(dir, client, edge, time).await?;
    std::fs::write(dir.join(MARKER), []).map_err(|error| Error::Store(error.into()))
}

/// Baselines, and the transfers that they count as fraud.
pub(crate) struct Learned {
    pub(crate) baselines: Baselines,
    pub(crate) frauds: BTreeSet<u128>,
}

/// What an edge knew before its first payment.
pub(crate) async fn initial(
    client: &Client,
    edge: &str,
    time: PaymentTime,
    seed: u64,
) -> Result<Learned, Error> {
    let mut learned = Learned {
        baselines: new_baselines(seed),
        frauds: BTreeSet::new(),
    };
    let Some(start) = recorded(client, edge)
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
    let mut events = client.events(EventsOptions {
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
    while let Some(batch) = events.next().await? {
        for event in batch.events {
            match event.body {
                EventBody::TransferCreated(created) => {
                    let transfer = created.transfer;
                    if start.includes(&transfer)
                        && !transfer.flags.resolves_pending()
                        && !settlement.is_some_and(|base| is_bookkeeping(base, transfer.id))
                    {
                        learned
                            .baselines
                            .follow(&time.payment(&transfer, transfer.timestamp));
                        payments += 1;
                    }
                }
                EventBody::RecordWritten(written) if written.namespace == ALLOWANCE_NAMESPACE => {
                    if written.key.len() == FEEDBACK_KEY_BYTES {
                        learned.label(client, &start, time, &written).await?;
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
        written: &RecordEvent,
    ) -> Result<(), Error> {
        let mut rows = read_lessons(&written.record.value).unwrap_or_default();
        rows.retain(|row| matches!(row.lesson, Lesson::Fraud | Lesson::Genuine));
        if rows.is_empty() {
            return Ok(());
        }
        let ids: Vec<TransferId> = rows.iter().map(|row| TransferId(row.transfer)).collect();
        let found = client.lookup_transfers(&ids).await?;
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
