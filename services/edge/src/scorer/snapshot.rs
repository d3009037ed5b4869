//! Copies of a scorer's baselines in the event stream. They bound the history that a new scorer or an export reads.

use std::collections::BTreeSet;

use farthing_client::edge::ALLOWANCE_NAMESPACE;
use farthing_client::events::{EventBody, EventsOptions};
use farthing_client::{Client, VERSION_ANY, ids};
use farthing_ledger::RECORD_VALUE_BYTES_MAX;
use farthing_risk::{Baselines, Frozen};
use serde::{Deserialize, Serialize};

use super::Progress;
use super::feed::{Row, Source};
use super::records::{self, failed};
use crate::error::Error;
use crate::history::Learned;

const LATEST_KEY: &[u8] = b"risk/latest";
/// A part starts with its snapshot's id.
const PART_BYTES: usize = RECORD_VALUE_BYTES_MAX - 16;
/// Small requests keep payments from waiting behind a snapshot.
const PARTS_PER_REQUEST: usize = 32;
/// A scorer's snapshots add at most so many bytes per event, if their size is steady.
const BYTES_PER_EVENT: u64 = 4;
const DAY_NS: u64 = 86_400_000_000_000;
/// A ledger without a snapshot for so long has few events, and is read from the start.
const SEARCH_DAYS: u64 = 366;

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Snapshot {
    id: u128,
    source: Source,
    /// The last of its scorer's own rows that it includes.
    pub(crate) sequence: u64,
    pub(crate) progress: Progress,
    /// The number of reported transfer ids that precede the baselines.
    reports: usize,
    bytes: usize,
}

impl Snapshot {
    pub(crate) fn new(source: Source, sequence: u64, progress: Progress) -> Self {
        Self {
            id: ids::new(),
            source,
            sequence,
            progress,
            reports: 0,
            bytes: 0,
        }
    }

    pub(crate) async fn of(client: &Client, source: Source) -> Result<Option<Self>, Error> {
        records::get(client, &records::key("snapshot", source)).await
    }

    pub(super) async fn latest(client: &Client) -> Result<Option<Self>, Error> {
        records::get(client, LATEST_KEY).await
    }

    /// The last one of a day before this time.
    pub(super) async fn before(client: &Client, unix_ns: u64) -> Result<Option<Self>, Error> {
        let day = unix_ns / DAY_NS;
        for earlier in (day.saturating_sub(SEARCH_DAYS)..day).rev() {
            if let Some(snapshot) =
                records::get(client, &records::key("day", earlier.into())).await?
            {
                return Ok(Some(snapshot));
            }
        }
        Ok(None)
    }

    /// A scorer learns its own rows before they reach the ledger.
    pub(super) fn includes(&self, row: &Row) -> bool {
        row.source == self.source && row.lesson.sequence <= self.sequence
    }

    /// The event at which the next one is due.
    pub(crate) fn next_at(&self, events_min: u64) -> u64 {
        self.progress
            .cursor
            .saturating_add(events_min.max(self.bytes as u64 / BYTES_PER_EVENT))
    }

    /// Writes the parts, and then the records that point to them. A failure leaves the previous snapshot in use.
    pub(crate) async fn publish(
        mut self,
        client: &Client,
        baselines: Frozen,
        reports: BTreeSet<u128>,
        unix_ns: u64,
    ) -> Result<Self, Error> {
        self.reports = reports.len();
        let encode = move || {
            let mut bytes: Vec<u8> = reports.into_iter().flat_map(u128::to_le_bytes).collect();
            baselines.save(self.sequence, &mut bytes).map(|()| bytes)
        };
        let bytes = tokio::task::spawn_blocking(encode)
            .await
            .map_err(failed)?
            .map_err(failed)?;
        self.bytes = bytes.len();
        let key = records::key("part", self.source);
        for request in bytes.chunks(PART_BYTES * PARTS_PER_REQUEST) {
            let values: Vec<Vec<u8>> = request
                .chunks(PART_BYTES)
                .map(|part| [&self.id.to_le_bytes(), part].concat())
                .collect();
            let items: Vec<_> = values
                .iter()
                .map(|value| records::item(&key, value, VERSION_ANY))
                .collect();
            records::write(client, &items).await?;
        }
        let value = serde_json::to_vec(&self).map_err(failed)?;
        let keys = [
            records::key("snapshot", self.source),
            records::key("day", (unix_ns / DAY_NS).into()),
            LATEST_KEY.to_vec(),
        ];
        records::write(
            client,
            &keys
                .each_ref()
                .map(|key| records::item(key, &value, VERSION_ANY)),
        )
        .await?;
        tracing::info!(bytes = self.bytes, "published a risk snapshot");
        Ok(self)
    }

    pub(crate) async fn load(&self, client: &Client) -> Result<Learned, Error> {
        tracing::info!(bytes = self.bytes, "loading a risk snapshot");
        let options = EventsOptions {
            from: self.progress.cursor + 1,
            patience: Some(client.deadline()),
            ..EventsOptions::default()
        };
        let mut events = client.record_events(ALLOWANCE_NAMESPACE, options);
        let (key, mut bytes) = (records::key("part", self.source), Vec::new());
        while bytes.len() < self.bytes
            && let Some(event) = events.next_event().await?
        {
            if let EventBody::RecordWritten(written) = event.body
                && written.namespace == ALLOWANCE_NAMESPACE
                && written.key == key
                && let Some(part) = written.record.value.strip_prefix(&self.id.to_le_bytes())
            {
                bytes.extend_from_slice(part);
            }
        }
        let (reports, baselines) = bytes
            .split_at_checked(self.reports.saturating_mul(16))
            .ok_or_else(|| failed("a snapshot is corrupt"))?;
        Ok(Learned {
            baselines: Baselines::load(baselines).map_err(failed)?.0,
            frauds: reports
                .as_chunks()
                .0
                .iter()
                .copied()
                .map(u128::from_le_bytes)
                .collect(),
            progress: self.progress.clone(),
        })
    }
}
