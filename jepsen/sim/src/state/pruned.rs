//! A ledger that deletes archived rows. Nodes prune at different times, so a rule that reads a deleted row makes them diverge.

use std::collections::BTreeSet;

use farthing_ledger::archive::{
    SETTING_ARCHIVED, SETTING_RETENTION, SETTING_SEALED, SETTING_SEALED_TIME,
};
use farthing_ledger::billing::{Row, dated};
use farthing_ledger::{
    Account, AccountChange, AccountId, Changes, Clock, Ledger, LedgerChange, NamespaceChange,
    NamespaceTotals, Pending, PendingChange, Record, RecordChange, RecordKey,
    SETTING_FEATURE_LEVEL, SettingChange, TransferId,
};
use farthing_rules::{MemoryState, Seen, View};

use crate::trace;

const SETTINGS: [u32; 6] = [
    dated::SETTING_FROM,
    SETTING_FEATURE_LEVEL,
    SETTING_RETENTION,
    SETTING_SEALED_TIME,
    SETTING_SEALED,
    SETTING_ARCHIVED,
];
/// The records that are deleted with their transfer.
const ATTACHED: [fn(TransferId) -> Row<'static>; 4] =
    [Row::Draw, Row::Refunds, Row::HoldControl, Row::Supplement];

/// The rows that one node still has.
#[derive(Clone, Default)]
pub(super) struct PrunedLedger {
    /// It lists deleted transfers as refused ids, as a real node's prefetch does.
    pub(super) rows: MemoryState,
    /// The sequence up to which it has pruned.
    pub(super) pruned: u64,
    deleted: BTreeSet<TransferId>,
}

impl PrunedLedger {
    /// Deletes every archived transfer up to this sequence, with its hold and its records.
    pub(super) fn prune(&mut self, sequence: u64) {
        let rows = &self.rows;
        let ids: BTreeSet<TransferId> = rows
            .transfers()
            .iter()
            .take_while(|row| row.sequence <= sequence)
            .map(|row| row.transfer.id)
            .filter(|id| rows.is_archived(*id))
            .collect();
        let attached: BTreeSet<RecordKey> = ids
            .iter()
            .flat_map(|id| ATTACHED.map(|row| row(*id).key()))
            .collect();
        let mut kept = export(rows);
        kept.transfers.retain(|row| !ids.contains(&row.transfer.id));
        kept.pendings
            .retain(|hold| !ids.contains(&hold.after.transfer.id));
        kept.records.retain(|row| !attached.contains(&row.key));
        kept.refused.extend(&ids);
        self.rows = MemoryState::new();
        self.rows.absorb(&kept);
        self.deleted.extend(ids);
        self.pruned = sequence;
    }
}

/// The changes that rebuild everything that a [`View`] can read.
fn export(rows: &MemoryState) -> Changes {
    let namespaces: BTreeSet<u32> = rows.records().map(|(key, _)| key.namespace()).collect();
    let account = |&after| AccountChange {
        before: None,
        after,
    };
    let pending = |&after| PendingChange {
        before: None,
        after,
    };
    let ledger = |&after| LedgerChange {
        before: None,
        after,
    };
    let record = |(key, record): (&RecordKey, &Record)| RecordChange {
        key: *key,
        before: None,
        after: record.clone(),
    };
    let namespace = |namespace| {
        Some(NamespaceChange {
            namespace,
            before: None,
            after: rows.namespace(namespace)?,
        })
    };
    let setting = |setting| {
        Some(SettingChange {
            setting,
            before: None,
            after: rows.setting(setting)?,
        })
    };
    Changes {
        clock_after: rows.clock(),
        accounts: rows.accounts().iter().map(account).collect(),
        transfers: rows.transfers().to_vec(),
        refused: rows.refused().to_vec(),
        pendings: rows.pendings().iter().map(pending).collect(),
        ledgers: rows.ledgers().map(ledger).collect(),
        records: rows.records().map(record).collect(),
        namespaces: namespaces.into_iter().filter_map(namespace).collect(),
        settings: SETTINGS.into_iter().filter_map(setting).collect(),
        events: Vec::new(),
    }
}

impl View for PrunedLedger {
    fn is_archived(&self, id: TransferId) -> bool {
        let is_deleted = self.deleted.contains(&id);
        if is_deleted {
            trace::reached("pruned id looked up");
        }
        is_deleted || self.rows.is_archived(id)
    }

    fn clock(&self) -> Clock {
        self.rows.clock()
    }

    fn account(&self, id: AccountId) -> Option<Account> {
        self.rows.account(id)
    }

    fn transfer(&self, id: TransferId) -> Option<Seen> {
        self.rows.transfer(id)
    }

    fn pending(&self, id: TransferId) -> Option<Pending> {
        self.rows.pending(id)
    }

    fn ledger(&self, ledger: u32) -> Option<Ledger> {
        self.rows.ledger(ledger)
    }

    fn record(&self, key: &RecordKey) -> Option<Record> {
        self.rows.record(key)
    }

    fn namespace(&self, namespace: u32) -> Option<NamespaceTotals> {
        self.rows.namespace(namespace)
    }

    fn setting(&self, setting: u32) -> Option<u64> {
        self.rows.setting(setting)
    }

    fn due(&self, now: u64, limit: usize) -> Vec<Pending> {
        self.rows.due(now, limit)
    }

    fn account_at(&self, timestamp: u64) -> bool {
        self.rows.account_at(timestamp)
    }

    fn transfer_at(&self, timestamp: u64) -> bool {
        self.rows.transfer_at(timestamp)
    }
}
