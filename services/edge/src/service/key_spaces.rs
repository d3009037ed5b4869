//! The key spaces of this edge's callers. A client keeps its key space, so the edge stores it and knows it during a partition.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use farthing_client::Reason;
use farthing_client::edge::own_keys_key;

use super::{Handle, Shared};
use crate::error::Error;
use crate::key::KeySpace;
use crate::scorer::records;
use crate::store::Write;

/// It always has a key space, so the ledger withholds that only from an edge that may not act for clients.
pub(crate) const PROBED_CLIENT: &str = "client/admin";
const ASKED_EVERY: Duration = Duration::from_secs(3);
const REPORT_AWAITED: Duration = Duration::from_millis(500);
const CACHED_MAX: usize = 10_000;

type Cached = HashMap<String, (Option<Arc<KeySpace>>, Instant)>;

#[derive(Default)]
pub(super) struct KeySpaces {
    /// What the ledger said of each client, and when it was last asked.
    cached: Mutex<Cached>,
    /// The clients whose own keys this process has reported.
    reported: Mutex<HashSet<String>>,
}

impl KeySpaces {
    fn lock(&self) -> MutexGuard<'_, Cached> {
        self.cached.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn keep(&self, principal: &str, space: Option<KeySpace>) -> Option<Arc<KeySpace>> {
        let (mut cached, space) = (self.lock(), space.map(Arc::new));
        if cached.len() >= CACHED_MAX {
            cached.clear();
        }
        cached.insert(principal.to_owned(), (space.clone(), Instant::now()));
        space
    }
}

async fn ask(shared: &Shared, principal: &str) -> Result<Option<KeySpace>, Error> {
    let found = match shared.client.billing().key_space_of(principal).await {
        Err(error) if error.reason() == Some(Reason::PermissionDenied) => return Ok(None),
        found => found?,
    };
    Ok(found.secret[..].try_into().ok().map(|secret| KeySpace {
        name: found.key_space,
        secret: u128::from_le_bytes(secret),
        dated_from: found.dated_from,
    }))
}

/// A key space that is known stays, because keys have been used in it.
async fn store(
    shared: &Shared,
    principal: &str,
    space: Option<KeySpace>,
) -> Result<Option<Arc<KeySpace>>, Error> {
    let stored = shared.lookups.key_space(principal)?;
    let space = stored.clone().flatten().or(space);
    if stored.as_ref() != Some(&space) {
        let write = Write::KeySpace(principal.to_owned(), space.clone());
        shared.writer.write(vec![write]).await?;
    }
    Ok(shared.key_spaces.keep(principal, space))
}

/// Asks whether this edge may act for clients.
pub(super) async fn probe(shared: &Shared) -> Result<bool, Error> {
    let space = ask(shared, PROBED_CLIENT).await?;
    let acts = space.is_some();
    store(shared, PROBED_CLIENT, space).await?;
    shared.engine().acts_for_clients = acts;
    Ok(acts)
}

/// Notices a new role. Ends only when the disk fails.
pub(super) async fn run(shared: &Shared) -> Result<(), Error> {
    loop {
        if let Err(Error::Lost(lost)) = probe(shared).await {
            return Err(lost.into());
        }
        tokio::time::sleep(ASKED_EVERY).await;
    }
}

impl Handle {
    /// Like [`Handle::key_space`], without the ledger.
    pub(crate) fn known_key_space(&self, principal: &str) -> Result<Option<Arc<KeySpace>>, Error> {
        Ok(self
            .shared
            .lookups
            .key_space(principal)?
            .flatten()
            .map(Arc::new))
    }

    /// `None` if this edge keeps the client's keys apart from those of transactions.
    pub(crate) async fn key_space(&self, principal: &str) -> Result<Option<Arc<KeySpace>>, Error> {
        let shared = &self.shared;
        if let Some((space, asked_at)) = shared.key_spaces.lock().get_mut(principal) {
            // The client may have got its first role.
            if space.is_none() && asked_at.elapsed() > ASKED_EVERY {
                *asked_at = Instant::now();
                let (shared, principal) = (Arc::clone(shared), principal.to_owned());
                tokio::spawn(async move {
                    store(&shared, &principal, ask(&shared, &principal).await?).await
                });
            }
            return Ok(space.clone());
        }
        if let Some(space) = shared.lookups.key_space(principal)? {
            return Ok(shared.key_spaces.keep(principal, space));
        }
        if shared.lookups.key_space(PROBED_CLIENT)? == Some(None) {
            return Ok(None);
        }
        store(shared, principal, ask(shared, principal).await?).await
    }

    /// Tells the ledger that a client pays without a key space. Its first role would make those keys pay again, so `farthing role`
    /// then asks for a confirmation. During a partition this continues in the background.
    pub(crate) async fn report_own_keys(&self, principal: &str) {
        let is_first = self.shared.engine().acts_for_clients && {
            let reported = self.shared.key_spaces.reported.lock();
            let mut reported = reported.unwrap_or_else(PoisonError::into_inner);
            if reported.len() >= CACHED_MAX {
                reported.clear();
            }
            reported.insert(principal.to_owned())
        };
        let Some(key) = is_first.then(|| own_keys_key(principal)).flatten() else {
            return;
        };
        let client = self.shared.client.clone();
        let report = tokio::spawn(async move {
            // A record that exists already is an outcome, not an error.
            let item = [records::item(key.key(), b"1", 0)];
            while client.write_records(&item).await.is_err() {
                tokio::time::sleep(ASKED_EVERY).await;
            }
        });
        let _ = tokio::time::timeout(REPORT_AWAITED, report).await;
    }

    /// Asks for these key spaces until it has them, so that a client's first call can come during a partition.
    pub(crate) async fn learn_key_spaces(self, mut principals: Vec<String>) {
        while let Some(principal) = principals.pop() {
            if let Ok(Some(space)) = ask(&self.shared, &principal).await
                && store(&self.shared, &principal, Some(space)).await.is_ok()
            {
                continue;
            }
            principals.insert(0, principal);
            tokio::time::sleep(ASKED_EVERY).await;
        }
    }
}
