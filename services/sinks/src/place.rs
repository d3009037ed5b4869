//! A sink's position in the ledger. It holds back archiving, and lets a filtered sink resume after its last match.

use std::time::Duration;

use farthing_client::events::Cursor;
use farthing_client::{Client, Reason};
use tokio::time::Instant;

use crate::delivery::Delivery;
use crate::error::Error;
use crate::record;
use crate::source::from_client;

/// A cursor is saved so long after the first delivered event that was not saved.
const SAVE_AFTER: Duration = Duration::from_secs(1);
/// What sinks' cursors begin with, so that they do not meet those of other consumers.
const PREFIX: &str = "sink/";
/// With this much of the client's name, a default name has at most 52 bytes.
const CLIENT_CHARS_MAX: usize = 34;

/// A cursor under the sink's name. The sink that opened it last owns it: one that opened it earlier is fenced when it saves.
#[derive(Debug)]
pub struct Place {
    /// `None` if the position is kept only in memory.
    client: Option<Client>,
    cursor: Option<Cursor>,
    /// The fingerprint of this sink's destination.
    destination: u64,
    /// Another destination whose position this sink may continue from.
    pub replaces: Option<u64>,
    /// Every event up to here was delivered or is not selected.
    position: u64,
    /// Where the destination ends at that position. It is saved atomically with the cursor.
    pub checkpoint: Vec<u64>,
    saved_checkpoint: Vec<u64>,
    /// Delivered since the last save, cursors not counted.
    unsaved: u64,
    due: Option<Instant>,
}

impl Place {
    pub fn new(client: Option<&Client>, destination: u64) -> Place {
        Place {
            client: client.cloned(),
            cursor: None,
            destination,
            replaces: None,
            position: 0,
            checkpoint: Vec::new(),
            saved_checkpoint: Vec::new(),
            unsaved: 0,
            due: None,
        }
    }

    /// The client, unless the position is kept only in memory.
    pub fn client(&self) -> Option<&Client> {
        self.client.as_ref()
    }

    pub fn position(&self) -> u64 {
        self.position
    }

    pub(crate) fn unsaved(&self) -> u64 {
        self.unsaved
    }

    /// Takes the cursor over and loads the position. Later calls do nothing.
    pub async fn open(&mut self, name: &str) -> Result<(), Error> {
        let (Some(client), None) = (&self.client, &self.cursor) else {
            return Ok(());
        };
        let name = format!("{PREFIX}{name}");
        // The cursor is read first, so the claim fails if another sink changes the other records meanwhile.
        let mut cursor = Cursor::open(client, &name).await.map_err(from_client)?;
        let target = record::target_key(&name);
        // A cursor of an earlier release has no target, and belongs to the first sink that opens it.
        if let [other, ..] = record::read(client, &target).await?[..]
            && cursor.exists()
            && other != self.destination
            && Some(other) != self.replaces
        {
            return Err(Error::permanent(
                format!("cursor {name} belongs to another destination or filter"),
                format!(
                    "give this sink its own --name, or run `farthing archive forget-cursor {name}` if the other sink is gone for good. To continue a webhook at a new URL or with new filters, pass --replaces {other:016x}"
                ),
            ));
        }
        self.saved_checkpoint = record::read(client, &record::checkpoint_key(&name)).await?;
        self.checkpoint.clone_from(&self.saved_checkpoint);
        self.position = cursor.sequence();
        let value = record::value(&[self.destination]);
        match cursor
            .claim_with(self.position, Some((target.as_bytes(), value.as_slice())))
            .await
        {
            Ok(()) => self.cursor = Some(cursor),
            // A served archive stores no cursor, and is never pruned.
            Err(error) if is_read_only(&error) => self.client = None,
            Err(error) => return Err(from_client(error)),
        }
        Ok(())
    }

    /// Loads the position of the sink `name`, whose destination was copied. That sink's cursor is not changed.
    pub(crate) async fn inherit(&mut self, name: &str) -> Result<(), Error> {
        if let Some(client) = &self.client {
            let name = format!("{PREFIX}{name}");
            // The cursor is read first, so that a checkpoint that still matches also covers its position.
            let cursor = Cursor::open(client, &name).await.map_err(from_client)?;
            self.checkpoint = record::read(client, &record::checkpoint_key(&name)).await?;
            self.position = cursor.sequence();
        }
        Ok(())
    }

    /// Where to resume in a destination that ends with the event `last`, or 0. `checkpoint` describes that end, and
    /// starts with the fingerprint of the events' source and with `last`.
    pub async fn resume_at(&mut self, last: u64, checkpoint: Vec<u64>) -> Result<u64, Error> {
        // The position skips no selected event only if the destination still ends where it did.
        let position = match self.checkpoint.get(..2) == checkpoint.get(..2) {
            true => self.position.max(last),
            false => last,
        };
        self.checkpoint = checkpoint;
        self.move_to(position).await?;
        Ok(position)
    }

    /// Saves a position that the destination reported.
    pub async fn move_to(&mut self, sequence: u64) -> Result<(), Error> {
        self.position = sequence;
        self.save().await
    }

    /// These were delivered, and must be saved soon.
    pub fn handled(&mut self, batch: &[Delivery]) {
        self.advance(batch.last().map_or(0, |event| event.sequence));
        self.unsaved += batch.iter().filter(|event| !event.is_cursor).count() as u64;
        if self.unsaved > 0 && self.due.is_none() {
            self.due = Instant::now().checked_add(SAVE_AFTER);
        }
    }

    /// Moves to a position that needs saving only so that it does not delay archiving.
    pub fn advance(&mut self, sequence: u64) {
        self.position = self.position.max(sequence);
    }

    /// Saves when it is time. With [`Error::Fenced`] another sink owns the name.
    pub async fn save_if_due(&mut self) -> Result<(), Error> {
        let skipped = self
            .cursor
            .as_ref()
            .and_then(|cursor| cursor.skip_due_at(self.position));
        if self
            .due
            .into_iter()
            .chain(skipped)
            .any(|due| due <= Instant::now())
        {
            self.save().await?;
        }
        Ok(())
    }

    /// Saves whatever has changed.
    pub async fn save(&mut self) -> Result<(), Error> {
        if let Some(cursor) = &mut self.cursor {
            let saved = if self.checkpoint == self.saved_checkpoint {
                cursor.save(self.position).await
            } else {
                let key = record::checkpoint_key(cursor.name());
                let value = record::value(&self.checkpoint);
                // A failed write may still be applied, so the next save must write the checkpoint whatever it is.
                self.saved_checkpoint.clear();
                cursor
                    .claim_with(self.position, Some((key.as_bytes(), value.as_slice())))
                    .await
            };
            saved.map_err(from_client)?;
            self.saved_checkpoint.clone_from(&self.checkpoint);
        }
        self.unsaved = 0;
        self.due = None;
        Ok(())
    }
}

/// A name for a sink that was given none. It starts with the client's name, as a restricted role requires.
pub async fn default_name(client: &Client, kind: &str, id: u64) -> Result<String, Error> {
    let principal = client.billing().identify().await.map_err(from_client)?;
    let suffix = format!("{kind}-{:012x}", id >> 16);
    Ok(match principal.rsplit_once('/') {
        Some((_, name)) => format!("{name:.CLIENT_CHARS_MAX$}-{suffix}"),
        None => suffix,
    })
}

fn is_read_only(error: &farthing_client::Error) -> bool {
    error.reason() == Some(Reason::PermissionDenied) && error.to_string().contains("read-only")
}
