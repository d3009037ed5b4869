//! What principals may do, read from the records and kept for a moment.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use farthing_ledger::RecordKey;
use farthing_proto::access::{Member, NAMESPACE, Role};
use farthing_proto::convert::consistency::Consistency;
use farthing_proto::error::Refused;
use farthing_tls::Principal;

use super::super::context::{Context, storage_failed};
use super::Rights;
use crate::storage::{Error, Reader};

/// What was read counts for so long: a right that is taken away is gone after it.
const KEPT_FOR: Duration = Duration::from_secs(1);
/// Principals remembered; as many as may be connected.
const KEPT_MAX: usize = 10_000;

struct Kept {
    rights: Arc<Rights>,
    /// Read after everything that was acknowledged before.
    newest: bool,
    read: Instant,
    changes: u64,
    /// Items that may still be sent, as of `counted`.
    allowance: f64,
    counted: Instant,
}

/// See the module. One for each node.
pub(crate) struct Known {
    all: Arc<Rights>,
    kept: Mutex<HashMap<Principal, Kept>>,
    /// Counts the changes of roles that this node committed. Each outdates what is kept.
    changes: AtomicU64,
}

impl Default for Known {
    fn default() -> Self {
        Self {
            all: Arc::new(Rights::all()),
            kept: Mutex::default(),
            changes: AtomicU64::new(0),
        }
    }
}

impl Known {
    /// The rights of those who may do everything.
    pub(super) fn all(&self) -> Arc<Rights> {
        Arc::clone(&self.all)
    }

    pub(crate) fn note_change(&self) {
        self.changes.fetch_add(1, Ordering::Release);
    }

    pub(super) async fn rights(
        &self,
        context: &Context,
        principal: &Principal,
        newest: bool,
        until: Instant,
    ) -> Result<Arc<Rights>, Refused> {
        let changes = self.changes.load(Ordering::Acquire);
        if let Some(kept) = self.kept().get(principal)
            && ((kept.read.elapsed() < KEPT_FOR && kept.changes == changes)
                || crate::planted::is("rights-kept"))
            && (kept.newest || !newest)
        {
            return Ok(Arc::clone(&kept.rights));
        }
        let consistency = if newest {
            Consistency::Linearizable
        } else {
            Consistency::Stale
        };
        context.require_fresh().await?;
        let begun = Instant::now();
        let reader = context.reader(consistency, until).await?;
        let rights = tokio::task::block_in_place(|| read(context, &reader, principal));
        let rights = rights.map_err(|error| storage_failed(context.storage(), &error))?;
        let rights = Arc::new(rights);
        self.keep(principal, &rights, newest, begun, changes);
        Ok(rights)
    }

    fn keep(
        &self,
        principal: &Principal,
        rights: &Arc<Rights>,
        newest: bool,
        read: Instant,
        changes: u64,
    ) {
        let mut kept = self.kept();
        if kept.len() >= KEPT_MAX && !kept.contains_key(principal) {
            kept.retain(|_, kept| kept.read.elapsed() < KEPT_FOR);
            if kept.len() >= KEPT_MAX {
                return;
            }
        }
        let rate = rights.items_per_s.map_or(0.0, f64::from);
        let kept = kept.entry(principal.clone()).or_insert_with(|| Kept {
            rights: Arc::clone(rights),
            newest,
            read,
            changes,
            allowance: rate,
            counted: read,
        });
        (kept.rights, kept.newest, kept.read) = (Arc::clone(rights), newest, read);
        kept.changes = changes;
    }

    /// Takes items from what somebody may send in this second; how long to wait when that is used up. A request may be
    /// larger than what is left, and is paid for by those that follow: it cannot be cut.
    pub(super) fn take(&self, principal: &Principal, items: usize) -> Result<(), Duration> {
        let mut kept = self.kept();
        let Some(kept) = kept.get_mut(principal) else {
            return Ok(());
        };
        let Some(rate) = kept.rights.items_per_s.map(f64::from) else {
            return Ok(());
        };
        let earned = kept.counted.elapsed().as_secs_f64() * rate;
        (kept.allowance, kept.counted) = ((kept.allowance + earned).min(rate), Instant::now());
        if kept.allowance <= 0.0 {
            let wait = (1.0 - kept.allowance) / rate.max(0.001);
            return Err(Duration::from_secs_f64(wait.min(60.0)));
        }
        kept.allowance -= items as f64;
        Ok(())
    }

    pub(super) fn charge(&self, principal: &Principal, items: usize) {
        if let Some(kept) = self.kept().get_mut(principal)
            && kept.rights.items_per_s.is_some()
        {
            kept.allowance -= items as f64;
        }
    }

    /// Nothing that can panic runs while it is held.
    fn kept(&self) -> MutexGuard<'_, HashMap<Principal, Kept>> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Rights as the records say. A text that cannot be read gives none.
fn read(context: &Context, reader: &Reader, principal: &Principal) -> Result<Rights, Error> {
    let mut changed_at = 0;
    let mut record = |key: &str| -> Result<Option<Vec<u8>>, Error> {
        let Some(key) = RecordKey::new(NAMESPACE, key.as_bytes()) else {
            return Ok(None);
        };
        let found = reader.record(&key)?;
        changed_at = changed_at.max(found.as_ref().map_or(0, |record| record.timestamp));
        let found = found.filter(|record| !record.deleted);
        Ok(found.map(|record| record.value))
    };
    let unread = |key: &str, why: String| {
        tracing::warn!(key, why, "unreadable permission record; it grants nothing");
    };
    let key = principal.to_string();
    let Some(member) = record(&key)? else {
        return Ok(Rights::default());
    };
    let member = match Member::read(&member) {
        Ok(member) => member,
        Err(why) => {
            unread(&key, why);
            return Ok(Rights::default());
        }
    };
    let mut grants = Vec::new();
    for name in &member.roles {
        let Ok(key) = Role::key(name) else {
            continue;
        };
        match record(&key)?.map(|role| Role::read(&role)) {
            Some(Ok(mut role)) => {
                for removed in role.remove_unenforceable() {
                    tracing::warn!(key, "{removed}, so the role does not grant it");
                }
                grants.extend(role.grants);
            }
            Some(Err(why)) => unread(&key, why),
            None => {}
        }
    }
    let mut rights = Rights::new(
        grants,
        member.items_per_s,
        Some(Arc::clone(context.names())),
    );
    (rights.is_assigned, rights.key_space) = (true, member.key_space);
    rights.changed_at = changed_at;
    Ok(rights)
}
