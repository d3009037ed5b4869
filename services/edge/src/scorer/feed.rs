//! Reads the rows of all scorers from the ledger's events, in log order.
//!
//! A row and its note are in different records of one request. A batch never ends inside a request's records, so a reader can
//! resume after any batch.

use std::collections::{HashMap, VecDeque};

use farthing_client::Client;
use farthing_client::archives::Stored;
use farthing_client::edge::{
    ALLOWANCE_NAMESPACE, Lesson, LessonRow, RecordValue, lesson_key, read_lessons, read_verdicts,
    second_id,
};
use farthing_client::events::{EventBody, EventsOptions, RecordEvent, Subscription};
use farthing_ledger::{Transfer, TransferId};
use farthing_proto::limits::ITEMS_MAX;
use farthing_risk::Decision;

use super::mark::{self, Mark, MarkKind};
use crate::error::Error;
use crate::lesson::Taught;
use crate::note::{self, Note};

/// A batch ends at the first boundary after so many rows, because a scorer applies it under the lock of its decisions.
const BATCH_ROWS: usize = 1_000;

/// The timestamps within one request differ by less than this.
const REQUEST_NS: u64 = 100_000;

/// Identifies a scorer: its feedback key.
pub(crate) type Source = u128;

pub(crate) fn source(edge: &str) -> Source {
    lesson_key(edge).try_into().map_or(0, u128::from_be_bytes)
}

/// A payment or a label. A payment that an edge accepted appears as [`Lesson::Elsewhere`] too.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Row {
    pub(crate) source: Source,
    pub(crate) event: u64,
    /// Of its records, in ns.
    timestamp: u64,
    pub(crate) lesson: LessonRow,
    pub(crate) note: Option<Note>,
    /// False for a row of a settlement. Only feedback reaches the ledger in the order of its sequences.
    pub(crate) is_feedback: bool,
    total: Option<u128>,
    /// Set if the advice before booking was not that of the verdict.
    pub(crate) advice: Option<Decision>,
}

impl Row {
    /// Whether the ledger had the transfer when it stored this row. Unlike the result of a lookup, that never changes.
    pub(crate) fn was_booked(&self, transfer: &Transfer) -> bool {
        transfer.timestamp <= self.timestamp.saturating_add(REQUEST_NS)
    }
}

pub(crate) struct Seed {
    pub(crate) key: [u8; 16],
    pub(crate) value: u64,
}

#[derive(Default)]
pub(crate) struct Batch {
    pub(crate) rows: Vec<Row>,
    pub(crate) marks: Vec<(Source, Mark)>,
    pub(crate) seeds: Vec<Seed>,
    /// Every event up to this one has been read.
    pub(crate) through: u64,
    /// Of the last record, in ns; 0 without one.
    pub(crate) timestamp: u64,
}

/// Consecutive records of one allowance or one feedback key.
struct Group {
    owner: [u8; 16],
    last_event: u64,
    timestamp: u64,
    records: Vec<(u64, RecordEvent)>,
}

pub(crate) struct Feed {
    /// `None` after the end.
    events: Option<Subscription>,
    open: Option<Group>,
    complete: VecDeque<Group>,
    position: u64,
}

impl Feed {
    pub(crate) fn new(client: &Client, after: u64, until: Option<u64>) -> Self {
        let options = EventsOptions {
            from: after + 1,
            until,
            patience: Some(client.deadline()),
            ..EventsOptions::default()
        };
        Self {
            events: until
                .is_none_or(|until| until > after)
                .then(|| client.record_events(ALLOWANCE_NAMESPACE, options)),
            open: None,
            complete: VecDeque::new(),
            position: after,
        }
    }

    pub(crate) async fn next(&mut self) -> Result<Option<Batch>, Error> {
        if self.complete.is_empty() && !self.read().await? {
            return Ok(None);
        }
        let mut batch = Batch::default();
        while batch.rows.len() < BATCH_ROWS
            && let Some(group) = self.complete.pop_front()
        {
            group.decode(&mut batch);
        }
        let unread = self.complete.front().or(self.open.as_ref());
        batch.through = unread.map_or(self.position, |group| group.records[0].0 - 1);
        Ok(Some(batch))
    }

    /// Returns false at the end.
    async fn read(&mut self) -> Result<bool, Error> {
        let Some(events) = &mut self.events else {
            return Ok(false);
        };
        let Some(batch) = events.next().await? else {
            self.events = None;
            self.complete.extend(self.open.take());
            return Ok(true);
        };
        for event in batch.events {
            if let EventBody::RecordWritten(written) = event.body
                && written.namespace == ALLOWANCE_NAMESPACE
                && let Some((&owner, [] | [_])) = written.key.split_first_chunk()
            {
                self.complete.extend(self.open.take_if(|group| {
                    group.owner != owner || group.last_event + 1 != event.sequence
                }));
                let group = self.open.get_or_insert(Group {
                    owner,
                    last_event: 0,
                    timestamp: 0,
                    records: Vec::new(),
                });
                (group.last_event, group.timestamp) = (event.sequence, event.timestamp);
                group.records.push((event.sequence, written));
            }
        }
        self.position = batch.last_sequence;
        // A node applies a request at once, so its newest event is the end of one.
        self.complete.extend(self.open.take_if(|group| {
            group.last_event < batch.last_sequence || batch.last_sequence >= batch.newest_sequence
        }));
        Ok(true)
    }
}

impl Group {
    fn decode(self, batch: &mut Batch) {
        let mut scorer = u128::from_be_bytes(self.owner);
        let (mut notes, mut purchases, mut lessons) = (HashMap::new(), HashMap::new(), Vec::new());
        for (event, written) in &self.records {
            let value = &written.record.value[..];
            notes.extend(note::read(value));
            match (written.key.get(16), value.try_into()) {
                (None, Ok(seed)) => batch.seeds.push(Seed {
                    key: self.owner,
                    value: u64::from_le_bytes(seed),
                }),
                (None, Err(_)) => {
                    lessons.extend(
                        read_lessons(value)
                            .into_iter()
                            .flatten()
                            .map(|lesson| (*event, lesson)),
                    );
                    for mark in mark::read(value) {
                        match mark.kind {
                            MarkKind::Purchase { total, advice } => {
                                purchases.insert(mark.sequence, (total, advice));
                            }
                            _ => batch.marks.push((scorer, mark)),
                        }
                    }
                }
                (Some(0), _) => {
                    scorer =
                        RecordValue::from_bytes(value).map_or(scorer, |terms| source(&terms.edge))
                }
                (Some(_), _) => {
                    lessons.extend(read_verdicts(value).into_iter().flatten().map(|row| {
                        let lesson = Lesson::Elsewhere {
                            after: row.sequence.saturating_sub(1),
                            decided_at: row.decided_at,
                            verdict: row.verdict,
                        };
                        (
                            *event,
                            LessonRow {
                                sequence: row.sequence,
                                transfer: row.transfer,
                                lesson,
                            },
                        )
                    }))
                }
            }
        }
        batch.timestamp = self.timestamp;
        batch
            .rows
            .extend(lessons.into_iter().map(|(event, lesson)| {
                let (total, advice) = purchases.get(&lesson.sequence).copied().unzip();
                Row {
                    source: scorer,
                    is_feedback: scorer == u128::from_be_bytes(self.owner),
                    timestamp: self.timestamp,
                    event,
                    lesson,
                    note: notes.get(&lesson.sequence).copied(),
                    total,
                    advice: advice.flatten(),
                }
            }));
    }
}

/// Adds each row's transfer. Leaves out the rows whose transfer is not booked, archived, or not visible to the client.
pub(crate) async fn resolve(client: &Client, rows: &[Row]) -> Result<Vec<(Row, Taught)>, Error> {
    let mut resolved = Vec::with_capacity(rows.len());
    for chunk in rows.chunks(ITEMS_MAX) {
        let ids: Vec<TransferId> = chunk
            .iter()
            .map(|row| TransferId(row.lesson.transfer))
            .collect();
        let found = client.lookup_stored(&ids).await?;
        // A payment that could not be settled at once may have been booked under its second id.
        let missing = ids
            .iter()
            .zip(&found)
            .filter(|(_, found)| **found == Stored::Missing);
        let missing: Vec<TransferId> = missing.map(|(id, _)| second_id(*id)).collect();
        let mut renamed = client.lookup_retained(&missing).await?.into_iter();
        for (row, found) in chunk.iter().zip(found) {
            let found = match found {
                Stored::Missing => renamed.next().flatten(),
                found => found.retained(),
            };
            let Some(found) = found else {
                continue;
            };
            let transfer = Transfer {
                amount: row.total.unwrap_or(found.amount),
                ..found
            };
            resolved.push((
                *row,
                Taught {
                    row: row.lesson,
                    transfer,
                },
            ));
        }
    }
    Ok(resolved)
}
