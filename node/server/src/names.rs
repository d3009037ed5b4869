//! Account names, cached in both directions. A name is permanent, so nothing is ever invalidated. Misses are not cached.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use farthing_ledger::{Account, AccountFlags, AccountId};
use quick_cache::Weighter;
use quick_cache::sync::Cache;

use crate::storage::{self, Error, Reader};

/// For names by account: about 100,000. Every payment needs the other direction, so that follows the memory budget.
const BYTES_MAX: u64 = 12 << 20;
/// An entry without its name.
const ENTRY_BYTES: u64 = 96;

/// What never changes about a named account.
#[derive(Clone, Copy)]
pub(super) struct Named {
    pub(super) id: AccountId,
    pub(super) ledger: u32,
    is_wallet: bool,
}

impl From<Account> for Named {
    fn from(account: Account) -> Self {
        Self {
            id: account.id,
            ledger: account.ledger,
            is_wallet: account
                .flags
                .contains(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS),
        }
    }
}

#[derive(Clone)]
struct Bytes;

impl Weighter<Box<str>, Named> for Bytes {
    fn weight(&self, name: &Box<str>, _: &Named) -> u64 {
        ENTRY_BYTES + name.len() as u64
    }
}

impl Weighter<AccountId, Arc<str>> for Bytes {
    fn weight(&self, _: &AccountId, name: &Arc<str>) -> u64 {
        ENTRY_BYTES + name.len() as u64
    }
}

pub(super) struct Names {
    storage: storage::Handle,
    accounts: Cache<Box<str>, Named, Bytes>,
    names: Cache<AccountId, Arc<str>, Bytes>,
}

impl Names {
    pub(super) fn new(storage: storage::Handle) -> Self {
        let items = |bytes: u64| (bytes / ENTRY_BYTES) as usize;
        let by_name = storage.name_cache_bytes() as u64;
        Self {
            storage,
            accounts: Cache::with_weighter(items(by_name), by_name, Bytes),
            names: Cache::with_weighter(items(BYTES_MAX), BYTES_MAX, Bytes),
        }
    }

    /// The account with a name. It may be newer than `reader`.
    pub(super) fn account(&self, reader: &Reader, name: &str) -> Result<Option<Named>, Error> {
        if let Some(cached) = self.accounts.get(name) {
            return Ok(Some(cached));
        }
        let account = reader
            .account_named(name)?
            .map(|id| reader.account(id))
            .transpose()?
            .flatten();
        let named = account.map(Named::from);
        Ok(named.inspect(|named| self.accounts.insert(name.into(), *named)))
    }

    /// Whether the cache has this name as that of a wallet.
    pub(super) fn is_known_wallet(&self, name: &str) -> bool {
        self.accounts.get(name).is_some_and(|named| named.is_wallet)
    }

    /// An account's name on this node now; empty without one. A failed read gives `None` and sets `has_failed`.
    pub(super) fn name(&self, id: AccountId, has_failed: &AtomicBool) -> Option<Arc<str>> {
        if let Some(cached) = self.names.get(&id) {
            return Some(cached);
        }
        self.storage
            .reader()
            .and_then(|reader| self.name_in(&reader, id))
            .inspect_err(|error| {
                tracing::error!(%error, "cannot read an account's name");
                self.storage.note_damage(error);
                has_failed.store(true, Ordering::Relaxed);
            })
            .ok()
    }

    /// The same from a given read view. It may return a name that the account got later.
    pub(super) fn name_in(&self, reader: &Reader, id: AccountId) -> Result<Arc<str>, Error> {
        if let Some(cached) = self.names.get(&id) {
            return Ok(cached);
        }
        let name: Arc<str> = reader.account_row(id)?.details().name.into();
        if !name.is_empty() {
            self.names.insert(id, Arc::clone(&name));
        }
        Ok(name)
    }
}
