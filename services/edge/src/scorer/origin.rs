//! Where a scorer's shared history begins. The record is written once, so that replay starts from the same baselines.

use farthing_client::Client;
use farthing_client::edge::seed_key;
use serde::{Deserialize, Serialize};

use super::feed::{self, Row, Source};
use super::snapshot::Snapshot;
use super::{Importer, records};
use crate::error::Error;
use crate::history::Learned;
use crate::risk::PaymentTime;
use crate::{note, warm_start};

/// The seed that new scorers adopt.
pub(super) const SEED_KEY: &[u8] = b"risk/seed";

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Origin {
    /// False for an edge that an earlier release started.
    pub(super) is_new: bool,
    pub(super) snapshot: Option<Snapshot>,
    /// The last event that it imported before its first verdict.
    pub(super) through: u64,
    /// Payments up to this event teach only their context. The baselines already count them, or later ones.
    pub(crate) contexts_through: u64,
    pub(super) label_delay_s: u32,
}

impl Origin {
    pub(super) fn key(own: Source) -> Vec<u8> {
        records::key("origin", own)
    }

    pub(crate) async fn find(client: &Client, own: Source) -> Result<Option<Self>, Error> {
        records::get(client, &Self::key(own)).await
    }

    /// The origin of a running scorer. An upgraded edge gets one here.
    pub(crate) async fn join(client: &Client, own: Source, seed: u64) -> Result<Self, Error> {
        if let Some(origin) = Self::find(client, own).await? {
            return Ok(origin);
        }
        records::get_or_insert(client, SEED_KEY, &seed).await?;
        let origin = Self {
            contexts_through: client.newest_sequence().await?,
            ..Self::default()
        };
        records::get_or_insert(client, &Self::key(own), &origin).await
    }

    /// Whether the first baselines hold payments that no scorer recorded.
    pub(crate) fn loaded_history(&self) -> bool {
        self.is_new && self.contexts_through > 0
    }

    /// Whether another scorer's row adds to the first baselines.
    pub(super) fn lacks(&self, row: &Row) -> bool {
        !self
            .snapshot
            .as_ref()
            .is_some_and(|snapshot| snapshot.includes(row))
            && (row.event > self.contexts_through || !note::context(row.note).is_empty())
    }

    /// What the scorer knew before its first verdict.
    pub(crate) async fn load(
        &self,
        client: &Client,
        edge: &str,
        time: PaymentTime,
        seed: u64,
    ) -> Result<Learned, Error> {
        let mut learned = match &self.snapshot {
            Some(snapshot) => snapshot.load(client).await?,
            None => {
                warm_start::initial(
                    client,
                    &seed_key(edge),
                    time,
                    Learned::new(seed, self.is_new),
                )
                .await?
            }
        };
        if self.is_new {
            learned.baselines.set_label_delay_s(self.label_delay_s);
        }
        let mut importer = Importer::new(
            client,
            feed::source(edge),
            self,
            learned.progress.cursor,
            Some(self.through),
        );
        learned.import(&mut importer, self.through, time).await?;
        Ok(learned)
    }
}
