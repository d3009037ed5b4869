//! The last addresses of the peers' host names. A call uses them at once, and lookups renew them in the background.
//!
//! A lookup can take longer than an election timeout. If calls waited for it, slow DNS would prevent a failover.

use std::collections::HashMap;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

/// The least time from one lookup of a name to the next. A peer that has moved is unreachable for about this long.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(1);

/// Sorted, and never empty.
pub(super) type Addresses = Arc<[SocketAddr]>;

#[derive(Debug, Default)]
struct State {
    /// The last successful lookup, or else the last failure.
    found: Option<Result<Addresses, String>>,
    is_looking: bool,
    looked_at: Option<Instant>,
}

/// One `host:port`.
#[derive(Debug)]
pub(super) struct Name {
    text: String,
    state: watch::Sender<State>,
}

/// The names of all peers. Every connection to a peer shares its entry, so one that is first used after a failover needs no lookup.
#[derive(Debug, Default)]
pub(super) struct Names(Mutex<HashMap<String, Arc<Name>>>);

impl Names {
    pub(super) fn get(&self, text: &str) -> Arc<Name> {
        let mut names = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(names.entry(text.to_owned()).or_insert_with(|| {
            Arc::new(Name {
                text: text.to_owned(),
                state: watch::Sender::default(),
            })
        }))
    }
}

impl Name {
    /// Waits only for the first lookup. A caller that gives up does not cancel it.
    pub(super) async fn addresses(self: &Arc<Self>) -> io::Result<Addresses> {
        self.state.send_if_modified(|state| {
            let is_due = |at: Instant| at.elapsed() >= RENEWAL_INTERVAL;
            if !state.is_looking && state.looked_at.is_none_or(is_due) {
                state.is_looking = true;
                tokio::spawn(Arc::clone(self).renew());
            }
            false
        });
        let mut changes = self.state.subscribe();
        let state = changes.wait_for(|state| state.found.is_some()).await;
        let found = state.ok().and_then(|state| state.found.clone());
        found
            .unwrap_or_else(|| Err("the lookup was abandoned".to_owned()))
            .map_err(|why| io::Error::other(format!("cannot look up {}: {why}", self.text)))
    }

    async fn renew(self: Arc<Self>) {
        let found = match tokio::net::lookup_host(&self.text).await {
            Ok(addresses) => {
                let mut addresses: Vec<SocketAddr> = addresses.collect();
                addresses.sort_unstable();
                addresses.dedup();
                Some(addresses.into())
                    .filter(|addresses: &Addresses| !addresses.is_empty())
                    .ok_or_else(|| "it has no address".to_owned())
            }
            Err(error) => Err(error.to_string()),
        };
        self.state.send_modify(|state| {
            (state.is_looking, state.looked_at) = (false, Some(Instant::now()));
            if found.is_ok() || !matches!(state.found, Some(Ok(_))) {
                state.found = Some(found);
            }
        });
    }
}
