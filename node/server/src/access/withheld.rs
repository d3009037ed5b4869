//! Bank details and rail fees are in the records of payouts, bank files and the treasury. Their events are withheld from
//! callers that may not read them.

use std::borrow::Cow;

use farthing_ledger::EventBody;
use farthing_proofs::Change;
use farthing_proto::access::Verb;
use farthing_proto::services::schedule::Wallet;

use super::Rights;
use super::contents::is_settlement;
use crate::storage::Error;

/// The position of the kind in a packed event, and the kind of a record's write.
const KIND_OFFSET: usize = 9;
const KIND_RECORD: u8 = 3;

impl Rights {
    /// A backup has every record anyway.
    fn follows_every_record(&self) -> bool {
        self.may(Verb::Settle) || self.may_anywhere(Verb::Backup)
    }

    /// What the caller gets in place of this event, if it may not read it.
    pub(crate) fn withheld(&self, change: &Change) -> Option<Change> {
        let Change::Event(event) = change else {
            return None;
        };
        let EventBody::RecordWritten { key, .. } = &event.body else {
            return None;
        };
        let may_read = !is_settlement(key.namespace())
            || self.follows_every_record()
            || Wallet::of_record(key.namespace(), key.key())
                .is_some_and(|wallet| self.may_manage_payee(wallet));
        if may_read { None } else { change.withheld() }
    }

    /// A packed event as the caller may read it.
    pub(crate) fn readable_event<'a>(&self, event: &'a [u8]) -> Result<Cow<'a, [u8]>, Error> {
        if event.get(KIND_OFFSET) != Some(&KIND_RECORD) {
            return Ok(event.into());
        }
        let change = Change::from_bytes(event).ok_or_else(malformed)?;
        Ok(self.withheld(&change).map_or(event.into(), |withheld| {
            let mut bytes = Vec::new();
            withheld.write_to(&mut bytes);
            bytes.into()
        }))
    }

    /// The same for packed events that each follow their length.
    pub(crate) fn readable_events(&self, packed: Vec<u8>) -> Result<Vec<u8>, Error> {
        if self.follows_every_record() {
            return Ok(packed);
        }
        let (mut readable, mut rest) = (Vec::with_capacity(packed.len()), packed.as_slice());
        while let Some((length, events)) = rest.split_first_chunk() {
            let length = u32::from_le_bytes(*length) as usize;
            let event;
            (event, rest) = events.split_at_checked(length).ok_or_else(malformed)?;
            let event = self.readable_event(event)?;
            readable.extend((event.len() as u32).to_le_bytes());
            readable.extend_from_slice(&event);
        }
        Ok(readable)
    }
}

fn malformed() -> Error {
    Error::damaged("changes", "malformed event")
}
