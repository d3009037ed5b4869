//! The records that an entry has read or written. The map holds only slot numbers, so an insertion moves little.

use std::collections::BTreeMap;

use farthing_ledger::{Record, RecordChange, RecordKey};

use super::journal::Undo;
use super::{Overlay, View};

#[derive(Default)]
struct Slot {
    before: Option<Record>,
    written: Option<Record>,
}

impl Slot {
    fn current(&self) -> Option<&Record> {
        self.written.as_ref().or(self.before.as_ref())
    }
}

#[derive(Default)]
pub(super) struct Records {
    numbers: BTreeMap<RecordKey, usize>,
    slots: Vec<Slot>,
}

impl Records {
    fn slot(&mut self, key: RecordKey, before: impl FnOnce() -> Option<Record>) -> usize {
        *self.numbers.entry(key).or_insert_with(|| {
            self.slots.push(Slot {
                before: before(),
                written: None,
            });
            self.slots.len() - 1
        })
    }

    pub(super) fn get(&self, key: &RecordKey) -> Option<&Record> {
        self.slots[*self.numbers.get(key)?].current()
    }

    pub(super) fn undo(&mut self, slot: usize, former: Option<Record>) {
        self.slots[slot].written = former;
    }

    /// In key order.
    pub(super) fn changes(mut self) -> Vec<RecordChange> {
        let mut changes = Vec::with_capacity(self.slots.len());
        for (key, slot) in self.numbers {
            let Slot { before, written } = std::mem::take(&mut self.slots[slot]);
            if written != before
                && let Some(after) = written
            {
                changes.push(RecordChange { key, before, after });
            }
        }
        changes
    }
}

impl<V: View> Overlay<'_, V> {
    pub(in crate::state) fn record(&mut self, key: &RecordKey) -> Option<&Record> {
        let slot = self.records.slot(*key, || self.view.record(key));
        self.records.slots[slot].current()
    }

    /// The caller has read the record, or knows that it is new.
    pub(in crate::state) fn set_record(&mut self, key: RecordKey, record: Record) {
        let slot = self.records.slot(key, || None);
        let former = self.records.slots[slot].written.replace(record);
        self.journal(|_| Undo::Record { slot, former });
    }
}
