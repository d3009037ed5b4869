//! The rows of other scorers, as this one learns them. Serving, rebuilding and replay all use this code.

use farthing_client::Client;
use farthing_client::edge::Lesson;
use farthing_risk::{Baselines, Context};

use super::feed::{self, Feed, Source};
use super::origin::Origin;
use super::{Mark, MarkKind};
use crate::error::Error;
use crate::lesson::Taught;
use crate::note;
use crate::risk::PaymentTime;

/// Each seed costs a hash per payment with an unknown context.
const SEEDS_MAX: usize = 64;

#[derive(Debug, Clone, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) struct Progress {
    /// The last event that was imported or skipped.
    pub(crate) cursor: u64,
    /// The seeds that scorers hash contexts with. Edges of earlier releases each chose their own.
    pub(crate) seeds: Vec<u64>,
}

impl Progress {
    pub(crate) fn merge(&mut self, other: &Self) {
        self.cursor = self.cursor.max(other.cursor);
        for seed in &other.seeds {
            if self.seeds.len() < SEEDS_MAX && !self.seeds.contains(seed) {
                self.seeds.push(*seed);
            }
        }
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Import {
    pub(crate) taught: Taught,
    context: Context,
    is_context_only: bool,
}

impl Import {
    pub(crate) const BYTES: usize = Taught::BYTES + Context::BYTES + 1;

    pub(crate) fn write_to(&self, bytes: &mut Vec<u8>) {
        bytes.extend(self.taught.to_bytes());
        bytes.extend(self.context.to_bytes());
        bytes.push(self.is_context_only.into());
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (taught, rest) = bytes.split_at_checked(Taught::BYTES)?;
        let (context, rest) = rest.split_first_chunk()?;
        Some(Self {
            taught: Taught::from_bytes(taught)?,
            context: Context::from_bytes(context),
            is_context_only: *rest.first()? != 0,
        })
    }

    pub(crate) fn teach(&self, baselines: &mut Baselines, time: PaymentTime) {
        match self.taught.row.lesson {
            Lesson::Elsewhere { decided_at, .. } if self.is_context_only => baselines
                .learn_context(
                    &time.payment(&self.taught.transfer, decided_at),
                    &self.context,
                ),
            _ => self.taught.teach_with(baselines, time, &self.context),
        }
    }
}

/// A mark with the rows that it stands for.
#[derive(Debug)]
pub(crate) struct Step {
    pub(crate) mark: Mark,
    pub(crate) imports: Vec<Import>,
}

impl Step {
    pub(crate) fn teach(&self, baselines: &mut Baselines, time: PaymentTime) {
        match self.mark.kind {
            MarkKind::Upgraded => {
                baselines.upgrade();
                baselines.forget_spending();
            }
            MarkKind::Imported { label_delay_s, .. } => baselines.set_label_delay_s(label_delay_s),
            MarkKind::Purchase { .. } => {}
        }
        for import in &self.imports {
            import.teach(baselines, time);
        }
    }
}

pub(crate) struct Importer {
    client: Client,
    own: Source,
    origin: Origin,
    feed: Feed,
    /// Read but not yet returned, with their events.
    ahead: Vec<(u64, Import)>,
    read: Progress,
}

impl Importer {
    pub(crate) fn new(
        client: &Client,
        own: Source,
        origin: &Origin,
        after: u64,
        until: Option<u64>,
    ) -> Self {
        Self {
            client: client.clone(),
            own,
            origin: origin.clone(),
            feed: Feed::new(client, after, until),
            ahead: Vec::new(),
            read: Progress {
                cursor: after,
                seeds: Vec::new(),
            },
        }
    }

    /// The next rows up to the event `through`, and the progress after them. `None` at the end of the feed.
    pub(crate) async fn next(
        &mut self,
        through: u64,
    ) -> Result<Option<(Vec<Import>, Progress)>, Error> {
        if self.ahead.is_empty() && self.read.cursor < through {
            let Some(mut batch) = self.feed.next().await? else {
                return Ok(None);
            };
            batch
                .rows
                .retain(|row| row.source != self.own && self.origin.lacks(row));
            for (row, taught) in feed::resolve(&self.client, &batch.rows).await? {
                if !row.was_booked(&taught.transfer) {
                    continue;
                }
                self.ahead.push((
                    row.event,
                    Import {
                        taught,
                        context: note::context(row.note),
                        is_context_only: row.event <= self.origin.contexts_through,
                    },
                ));
            }
            self.read.merge(&Progress {
                cursor: batch.through,
                seeds: batch.seeds.iter().map(|seed| seed.value).collect(),
            });
        }
        let due = self.ahead.partition_point(|(event, _)| *event <= through);
        let imports = self.ahead.drain(..due).map(|(_, import)| import).collect();
        Ok(Some((
            imports,
            Progress {
                cursor: self.read.cursor.min(through),
                seeds: self.read.seeds.clone(),
            },
        )))
    }
}
