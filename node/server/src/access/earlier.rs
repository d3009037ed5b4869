//! The grants that a client had when it placed a hold or opened a stream. Narrowing its role must not hand those to a customer.

use std::collections::BTreeMap;

use farthing_ledger::EventBody;
use farthing_proofs::Change;
use farthing_proto::access::{Grant, Member, NAMESPACE, Role};

use super::Rights;
use crate::storage::{Error, Reader};

/// A client's grants from a time on.
pub(super) struct Period {
    /// In ns.
    since: u64,
    grants: Vec<Grant>,
}

impl Rights {
    /// Whether the client's assignment and roles are as they were at this time, in ns.
    pub(crate) fn is_unchanged_since(&self, time: u64) -> bool {
        self.changed_at <= time
    }

    /// The grants at a time (ns) of `principal`, whose permissions these are. Its history is read once while they are cached.
    pub(super) fn grants_at(
        &self,
        reader: &Reader,
        principal: &str,
        time: u64,
    ) -> Result<&[Grant], Error> {
        let periods = match self.periods.get() {
            Some(periods) => periods,
            None => {
                let periods = read_periods(reader, principal)?;
                self.periods.get_or_init(|| periods)
            }
        };
        let period = periods.iter().rfind(|period| period.since <= time);
        Ok(period.map_or(&[], |period| &period.grants))
    }
}

/// Replays the changes of roles and assignments, which archiving leaves on the nodes.
fn read_periods(reader: &Reader, principal: &str) -> Result<Vec<Period>, Error> {
    let (mut roles, mut assigned) = (BTreeMap::new(), Vec::new());
    let (mut periods, mut from) = (Vec::new(), 1);
    let newest = reader.applied().clock.sequence;
    while from <= newest
        && let Some(page) = reader.writes_to(NAMESPACE, from, newest)?
    {
        from = page.last + 1;
        for change in page.changes {
            let Change::Event(event) = change else {
                continue;
            };
            let EventBody::RecordWritten { key, record } = event.body else {
                continue;
            };
            // A deleted or unreadable record grants nothing.
            let key = String::from_utf8_lossy(key.key());
            if key == principal {
                assigned = Member::read(&record.value).map_or(Vec::new(), |member| member.roles);
            } else if let Some(name) = key.strip_prefix("role/") {
                let grants = Role::read(&record.value).map_or(Vec::new(), |role| role.grants);
                roles.insert(name.to_owned(), grants);
                if !assigned.iter().any(|role| role == name) {
                    continue;
                }
            } else {
                continue;
            }
            let grants = assigned.iter().filter_map(|name| roles.get(name));
            periods.push(Period {
                since: event.timestamp,
                grants: grants.flatten().cloned().collect(),
            });
        }
    }
    Ok(periods)
}
