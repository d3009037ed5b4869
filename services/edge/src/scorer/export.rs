//! The scored payments of all scorers with their labels and features, for training.

use std::collections::{HashMap, HashSet};

use farthing_client::Client;
use farthing_client::edge::Lesson;
use farthing_ledger::Transfer;
use farthing_risk::{Baselines, Context, Decision, Inputs, PaymentKind, Verdict};

use super::feed::{self, Feed, Source};
use super::snapshot::Snapshot;
use super::{ScorerOptions, search};
use crate::error::Error;
use crate::history::Learned;
use crate::risk::PaymentTime;
use crate::{note, warm_start};

/// One row of an [`Export`].
#[non_exhaustive]
pub struct ExportedPayment {
    /// For a split payment: its largest transfer, with the total amount.
    pub transfer: Transfer,
    /// The payment's time, in ns since 1970.
    pub timestamp: u64,
    /// Its hashed context.
    pub context: Context,
    /// What its scorer advised.
    pub advice: Option<Decision>,
    /// Whether its latest label is fraud.
    pub is_fraud: bool,
    /// The features of version 2, from what the scorers knew before it.
    pub inputs: Inputs,
}

/// Learns the ledger's history as a scorer does, and returns each payment on the way.
pub struct Export {
    client: Client,
    feed: Feed,
    baselines: Baselines,
    snapshot: Option<Snapshot>,
    frauds: HashSet<u128>,
    /// The sequence of each scorer's latest feedback.
    latest: HashMap<Source, u64>,
    time: PaymentTime,
    since_ns: u64,
}

impl Export {
    /// Exports the payments that were scored from `since_ns` on. Use the scorers' payment time and label delay.
    /// `None` if no scorer has run.
    ///
    /// # Errors
    /// If the ledger cannot be read. The client needs `read`, `follow` and `reserve`.
    pub async fn open(
        client: &Client,
        options: &ScorerOptions,
        since_ns: u64,
    ) -> Result<Option<Self>, Error> {
        let newest = client.newest_sequence().await?;
        let snapshot = Snapshot::before(client, since_ns).await?;
        let start = match &snapshot {
            Some(snapshot) => Some(snapshot.load(client).await?),
            None => first_baselines(client, options.time, newest).await?,
        };
        let Some(Learned {
            mut baselines,
            progress,
            ..
        }) = start
        else {
            return Ok(None);
        };
        baselines.set_label_delay_s(options.label_delay_days.saturating_mul(86_400));
        Ok(Some(Self {
            client: client.clone(),
            feed: Feed::new(client, progress.cursor, Some(newest)),
            baselines,
            snapshot,
            frauds: frauds(client, since_ns, newest).await?,
            latest: HashMap::new(),
            time: options.time,
            since_ns,
        }))
    }

    /// The next payments in log order, possibly none. `None` at the end.
    ///
    /// # Errors
    /// If the ledger cannot be read. The export cannot be resumed.
    pub async fn next(&mut self) -> Result<Option<Vec<ExportedPayment>>, Error> {
        let Some(mut batch) = self.feed.next().await? else {
            return Ok(None);
        };
        if let Some(snapshot) = &self.snapshot {
            batch.rows.retain(|row| !snapshot.includes(row));
        }
        let mut payments = Vec::new();
        for (row, taught) in feed::resolve(&self.client, &batch.rows).await? {
            if row.is_feedback {
                // Earlier releases wrote recent feedback again after a restart.
                let latest = self.latest.entry(row.source).or_default();
                if row.lesson.sequence <= *latest {
                    continue;
                }
                *latest = row.lesson.sequence;
            }
            let context = note::context(row.note);
            if let Lesson::Elsewhere {
                decided_at,
                verdict,
                ..
            } = taught.row.lesson
                && decided_at >= self.since_ns
                // Its settlement has the cost.
                && taught.kind() != PaymentKind::Hold
            {
                let payment = self.time.payment(&taught.transfer, decided_at);
                payments.push(ExportedPayment {
                    transfer: taught.transfer,
                    timestamp: payment.timestamp,
                    context,
                    advice: row
                        .advice
                        .or(Verdict::from_bytes(&verdict).map(|verdict| verdict.advice)),
                    is_fraud: [taught.row.transfer, taught.transfer.pending_id.0]
                        .iter()
                        .any(|id| self.frauds.contains(id)),
                    inputs: self.baselines.inputs_v2(&payment, &context),
                });
            }
            taught.teach_with(&mut self.baselines, self.time, &context);
        }
        Ok(Some(payments))
    }
}

/// What the ledger's first scorer started with.
async fn first_baselines(
    client: &Client,
    time: PaymentTime,
    newest: u64,
) -> Result<Option<Learned>, Error> {
    let mut feed = Feed::new(client, 0, Some(newest));
    while let Some(batch) = feed.next().await? {
        if let Some(seed) = batch.seeds.first() {
            return warm_start::initial(client, &seed.key, time, Learned::new(seed.value, true))
                .await
                .map(Some);
        }
    }
    Ok(None)
}

async fn frauds(client: &Client, since_ns: u64, newest: u64) -> Result<HashSet<u128>, Error> {
    let mut feed = Feed::new(
        client,
        search::event_before(client, since_ns, newest).await?,
        Some(newest),
    );
    let mut frauds = HashSet::new();
    while let Some(batch) = feed.next().await? {
        for row in batch.rows {
            match row.lesson.lesson {
                Lesson::Fraud => frauds.insert(row.lesson.transfer),
                Lesson::Genuine => frauds.remove(&row.lesson.transfer),
                Lesson::Elsewhere { .. } => continue,
            };
        }
    }
    Ok(frauds)
}
