//! Where workflows are found: by their ids, and by when they are due.
//!
//! A workflow's record lies in a namespace of its day, so that no namespace fills up and every payment can be read for ever. The
//! directory has a place for each open workflow, with its id and when it is due. Both are written in one chain with the money, so that no
//! worker has to remember anything.

use farthing_client::places::{Place, Places};
use farthing_client::{Client, Error, RecordFlags, RecordItem, RecordKey, VERSION_ABSENT, ids};

use super::payout::Payout;
use crate::adapter::Now;

/// The namespace of the directory and of what all workers share.
pub const DIRECTORY_NAMESPACE: u32 = 8;

/// Where the record of a workflow is. Ids that begin with the time, as those of the SDK do, lie by day.
#[must_use]
pub fn workflow_key(id: u128) -> Option<RecordKey> {
    farthing_ledger::custody::payout_key(id)
}

/// A record that all workers share.
pub(super) fn shared_key(key: &[u8]) -> Option<RecordKey> {
    RecordKey::new(DIRECTORY_NAMESPACE, key)
}

/// The places of the directory.
#[must_use]
pub fn places(client: &Client) -> Places {
    Places::new(client, DIRECTORY_NAMESPACE)
}

/// A place of the directory that is taken.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Entry {
    /// The version of its record.
    pub version: u64,
    /// The workflow.
    pub id: u128,
    /// When it is due, in ns.
    pub due: Now,
}

impl Entry {
    /// What stands in a place; `None` when it is of a newer version.
    #[must_use]
    pub fn read(place: &Place) -> Option<Self> {
        let (due, id) = place.value.split_at_checked(8)?;
        Some(Entry {
            version: place.version,
            id: u128::from_le_bytes(id.try_into().ok()?),
            due: u64::from_le_bytes(due.try_into().ok()?),
        })
    }

    fn value(id: u128, due: Now) -> [u8; 24] {
        let mut value = [0; 24];
        value[..8].copy_from_slice(&due.to_le_bytes());
        value[8..].copy_from_slice(&id.to_le_bytes());
        value
    }
}

/// All open workflows, a million at most, without their records: 4,096 with each call.
///
/// # Errors
/// See [`Error`].
pub async fn entries(places: &Places) -> Result<Vec<Entry>, Error> {
    let mut entries = Vec::new();
    for page in 0..places.pages().await? {
        entries.extend(places.page(page).await?.iter().filter_map(Entry::read));
    }
    Ok(entries)
}

/// Versions of a workflow's two records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Versions {
    pub(crate) workflow: u64,
    pub(crate) slot: u64,
}

impl Versions {
    /// Of a workflow that begins.
    pub(crate) const NEW: Self = Versions {
        workflow: VERSION_ABSENT,
        slot: VERSION_ABSENT,
    };
}

/// What a step writes beside money.
pub(crate) struct Written {
    key: RecordKey,
    value: Vec<u8>,
    slot: [u8; 4],
    place: Option<[u8; 24]>,
    versions: Versions,
    operations: [u128; 2],
}

impl Written {
    pub(crate) fn new(payout: &Payout) -> Option<Self> {
        let workflow = &payout.workflow;
        Some(Written {
            key: workflow_key(workflow.id)?,
            value: payout.to_bytes(),
            slot: Places::key(workflow.slot),
            place: payout.due().map(|due| Entry::value(workflow.id, due)),
            versions: payout.versions,
            operations: [ids::new(), ids::new()],
        })
    }

    /// The items, linked to each other; the last is linked to what follows when something does.
    pub(crate) fn items(&self, is_followed: bool) -> Vec<RecordItem<'_>> {
        let mut items = vec![RecordItem {
            operation_id: self.operations[0],
            expected_version: self.versions.workflow,
            namespace: self.key.namespace(),
            flags: RecordFlags::LINKED,
            reserved: 0,
            key: self.key.key(),
            value: &self.value,
        }];
        let place = RecordItem {
            operation_id: self.operations[1],
            expected_version: self.versions.slot,
            namespace: DIRECTORY_NAMESPACE,
            flags: RecordFlags::LINKED,
            reserved: 0,
            key: &self.slot,
            value: &[],
        };
        match &self.place {
            Some(value) => items.push(RecordItem { value, ..place }),
            // A place that is free already stays so: to delete nothing is refused.
            None if self.versions.slot == VERSION_ABSENT => {}
            None => items.push(RecordItem {
                flags: RecordFlags::LINKED.with(RecordFlags::DELETE),
                ..place
            }),
        }
        if let Some(last) = items.last_mut().filter(|_| !is_followed) {
            last.flags = last.flags.without(RecordFlags::LINKED);
        }
        items
    }
}
