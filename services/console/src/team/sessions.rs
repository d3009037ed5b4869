//! The sessions of team mode. They live in memory, so a restart ends them.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use crate::shared::{Shared, lock};
use crate::viewer::Viewer;

const SESSIONS_MAX: usize = 1_024;
/// A further sign-in ends the client's oldest session, so that one client cannot fill the table.
const SESSIONS_PER_CLIENT_MAX: usize = 16;

pub(super) struct Session {
    /// The cookie's value: random, and unrelated to the API key.
    pub(super) token: String,
    pub(super) viewer: Arc<Viewer>,
    /// Its own client and caches. Sessions share nothing that was read with a key.
    pub(super) shared: Arc<Shared>,
    started: Instant,
}

pub(super) struct Sessions {
    pub(super) lifetime: Duration,
    by_token: Mutex<HashMap<String, Arc<Session>>>,
}

impl Sessions {
    pub(super) fn new(lifetime: Duration) -> Self {
        Self {
            lifetime,
            by_token: Mutex::default(),
        }
    }

    /// Returns whether the table had space.
    pub(super) fn start(&self, token: String, viewer: Viewer, shared: Shared) -> bool {
        let mut sessions = lock(&self.by_token);
        sessions.retain(|_, session| session.started.elapsed() < self.lifetime);
        let own = sessions
            .values()
            .filter(|session| session.viewer.principal == viewer.principal);
        if own.clone().count() >= SESSIONS_PER_CLIENT_MAX
            && let Some(oldest) = own.min_by_key(|session| session.started).cloned()
        {
            sessions.remove(&oldest.token);
        }
        if sessions.len() >= SESSIONS_MAX {
            return false;
        }
        let session = Session {
            token: token.clone(),
            viewer: Arc::new(viewer),
            shared: Arc::new(shared),
            started: Instant::now(),
        };
        sessions.insert(token, Arc::new(session));
        true
    }

    pub(super) fn get(&self, token: &str) -> Option<Arc<Session>> {
        let session = lock(&self.by_token).get(token).cloned()?;
        (session.started.elapsed() < self.lifetime).then_some(session)
    }

    pub(super) fn end(&self, token: &str) {
        lock(&self.by_token).remove(token);
    }
}
