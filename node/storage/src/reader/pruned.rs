//! Reads what remains of the pruned history.

use std::sync::LazyLock;

use farthing_ledger::archive::Seal;
use farthing_ledger::{AccountId, Event, Pending, TransferId};

use super::{Change, Reader};
use crate::error::Error;
use crate::rows::pruned::{Kept, Opening, Pruned, is_permanent};
use crate::rows::{current, events, family, u64_key};

static WHOLE: LazyLock<Pruned> = LazyLock::new(Pruned::default);

impl Reader {
    pub fn pruned(&self) -> &Pruned {
        self.disk.pruned.as_deref().unwrap_or(&WHOLE)
    }

    /// The last change that this node has pruned; 0 if there is none.
    pub fn pruned_sequence(&self) -> u64 {
        self.lookup.floor
    }

    pub fn seal(&self) -> Result<Seal, Error> {
        Seal::read(|setting| self.setting(setting))
    }

    /// Fails unless every change from this sequence on is here.
    pub(super) fn require_from(&self, sequence: u64) -> Result<(), Error> {
        match sequence.max(1) {
            sequence if sequence <= self.pruned_sequence() => Err(Error::Archived(sequence)),
            _ => Ok(()),
        }
    }

    /// Like [`Reader::pendings`], but an archived hold is an error, so that it cannot pass for one that never existed.
    pub fn pendings_unless_archived(
        &self,
        ids: &[TransferId],
    ) -> Result<Vec<Option<Pending>>, Error> {
        let holds = self.pendings(ids)?;
        if self.pruned_sequence() != 0 {
            let missing: Vec<_> = ids
                .iter()
                .zip(&holds)
                .filter(|(_, hold)| hold.is_none())
                .map(|(id, _)| *id)
                .collect();
            self.transfers(&missing)?;
        }
        Ok(holds)
    }

    pub fn kept(&self, sequence: u64) -> Result<Option<Kept>, Error> {
        let key = Kept::key(sequence);
        self.current_row("kept change", &key, |value| Kept::read(&key, value))
    }

    pub fn opening(&self, account: AccountId) -> Result<Option<Opening>, Error> {
        self.current_row("opening balance", &Opening::key(account), Opening::read)
    }

    /// A change up to the pruned sequence; `None` if it is archived.
    pub(crate) fn old_change(&self, sequence: u64) -> Result<Option<Change>, Error> {
        if let Some(row) = self
            .multi_get(family::EVENTS, &[sequence.to_be_bytes()])?
            .pop()
            .flatten()
        {
            let event = events::read_value(sequence, &row).ok_or_else(malformed)?;
            if is_permanent(&event) {
                return Ok(Some(Change::Event(event)));
            }
        }
        Ok(self.kept(sequence)?.map(|kept| kept.change))
    }

    /// The permanent events up to the pruned sequence, in order.
    pub(crate) fn permanent_events(
        &self,
    ) -> Result<impl Iterator<Item = Result<Event, Error>>, Error> {
        let mut options = self.options();
        options.fill_cache(false);
        options.set_iterate_upper_bound((self.pruned_sequence() + 1).to_be_bytes());
        let database = self.database();
        let rows = database.db()?.iterator_cf_opt(
            database.family(family::EVENTS)?,
            options,
            rocksdb::IteratorMode::Start,
        );
        let events = rows.map(|row| {
            let (key, value) = row.map_err(Error::database("scan events"))?;
            u64_key(&key)
                .and_then(|sequence| events::read_value(sequence, &value))
                .ok_or_else(malformed)
        });
        Ok(events.filter(|event| !event.as_ref().is_ok_and(|event| !is_permanent(event))))
    }

    /// Every change up to the pruned sequence that is still here, in order.
    pub(crate) fn old_changes(&self) -> Result<impl Iterator<Item = Result<Change, Error>>, Error> {
        let mut events = self
            .permanent_events()?
            .map(|event| event.map(Change::Event))
            .peekable();
        let mut kept = self
            .current_rows(&[current::TAG_KEPT], |key, value| {
                Some(Kept::read(key, value)?.change)
            })?
            .peekable();
        Ok(std::iter::from_fn(move || {
            // An error comes first.
            let rank = |next: Option<&Result<Change, Error>>| {
                next.map_or(u64::MAX, |next| next.as_ref().map_or(0, Change::sequence))
            };
            match rank(events.peek()) < rank(kept.peek()) {
                true => events.next(),
                false => kept.next(),
            }
        }))
    }
}

fn malformed() -> Error {
    Error::damaged(family::EVENTS, "malformed row")
}
