//! A transaction's event inside a block of transfers. Only the record's value is stored; the first leg supplies the rest.

use farthing_ledger::billing::Row;
use farthing_ledger::{Event, EventBody, Record, TransferRow};

use super::transfers::{packed_id, packed_time};

/// The value of `event`, if [`Details::event`] would restore the event exactly from it and `leg`.
pub(super) fn value_of<'a>(event: &'a Event, leg: &TransferRow) -> Option<&'a [u8]> {
    let EventBody::RecordWritten { key, record } = &event.body else {
        return None;
    };
    let Record {
        version: 1,
        operation_id: 0,
        deleted: false,
        fingerprint: 0,
        timestamp,
        value,
    } = record
    else {
        return None;
    };
    let precedes = event.sequence + 1 == leg.sequence
        && event.timestamp == leg.transfer.timestamp.wrapping_sub(1);
    (precedes && *timestamp == event.timestamp && *key == Row::Transaction(leg.transfer.id.0).key())
        .then_some(value)
}

/// A stored value and the packed row that follows it.
#[derive(Clone, Copy)]
pub struct Details<'a> {
    pub value: &'a [u8],
    pub(super) leg: &'a [u8],
}

impl Details<'_> {
    pub fn event(self, sequence: u64) -> Event {
        let (id, timestamp) = (packed_id(self.leg), packed_time(self.leg));
        event(sequence, id, timestamp, self.value)
    }
}

/// The event before the first leg, which has this id and timestamp.
pub(super) fn event(sequence: u64, id: u128, leg_timestamp: u64, value: &[u8]) -> Event {
    let timestamp = leg_timestamp.wrapping_sub(1);
    let record = Record {
        version: 1,
        timestamp,
        value: value.to_vec(),
        ..Record::default()
    };
    Event {
        sequence,
        timestamp,
        body: EventBody::RecordWritten {
            key: Row::Transaction(id).key(),
            record,
        },
    }
}
