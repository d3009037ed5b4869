//! Ledgers, namespaces, settings and events of the entry.

use farthing_ledger::{Event, EventBody, Ledger, NamespaceTotals};

use super::journal::Undo;
use super::{Broken, Overlay, View, next};

impl<V: View> Overlay<'_, V> {
    pub(in crate::state) fn ledger(&mut self, ledger: u32) -> Option<Ledger> {
        let view = self.view;
        let pair = self.ledgers.entry(ledger).or_insert_with(|| {
            let row = view.ledger(ledger);
            (row, row)
        });
        pair.1
    }

    pub(in crate::state) fn set_ledger(&mut self, row: Ledger) {
        let former = self.ledger(row.ledger);
        self.journal(|_| Undo::Ledger {
            ledger: row.ledger,
            former,
        });
        if let Some(pair) = self.ledgers.get_mut(&row.ledger) {
            pair.1 = Some(row);
        }
    }

    pub(in crate::state) fn namespace(&mut self, namespace: u32) -> NamespaceTotals {
        let view = self.view;
        let pair = self.namespaces.entry(namespace).or_insert_with(|| {
            let totals = view.namespace(namespace);
            (totals, totals)
        });
        pair.1.unwrap_or_default()
    }

    pub(in crate::state) fn set_namespace(&mut self, namespace: u32, totals: NamespaceTotals) {
        let chained = self.chain.is_some();
        let pair = self.namespaces.entry(namespace).or_default();
        let former = pair.1.replace(totals);
        if chained {
            self.journal.push(Undo::Namespace { namespace, former });
        }
    }

    pub(in crate::state) fn setting(&mut self, setting: u32) -> Option<u64> {
        let view = self.view;
        let pair = self.settings.entry(setting).or_insert_with(|| {
            let value = view.setting(setting);
            (value, value)
        });
        pair.1
    }

    /// Whether the cluster has reached a feature level above the first.
    pub(in crate::state) fn has_level(&mut self, level: u16) -> bool {
        self.setting(farthing_ledger::SETTING_FEATURE_LEVEL) >= Some(level.into())
    }

    /// Settings are never part of a chain, so there is nothing to undo.
    pub(in crate::state) fn set_setting(&mut self, setting: u32, value: u64) {
        self.settings.entry(setting).or_default().1 = Some(value);
    }

    /// Makes room for this many transactions of one leg.
    pub(in crate::state) fn reserve(&mut self, count: usize) {
        self.events.reserve(count);
        self.transfers.reserve(count);
        self.accounts.reserve(2 * count);
    }

    /// Adds an event with the next sequence.
    pub(in crate::state) fn add_event(
        &mut self,
        timestamp: u64,
        body: EventBody,
    ) -> Result<(), Broken> {
        self.clock.sequence = next(self.clock.sequence)?;
        self.events.push(Event {
            sequence: self.clock.sequence,
            timestamp,
            body,
        });
        Ok(())
    }

    /// Takes back the last change, which must be an event.
    pub(in crate::state) fn remove_last_event(&mut self) {
        let removed = self.events.pop();
        debug_assert_eq!(
            removed.map(|event| event.sequence),
            Some(self.clock.sequence)
        );
        self.clock.sequence -= 1;
    }
}
