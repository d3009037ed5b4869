//! Who seals a window gets a ticket for the snapshot of it.

use std::path::PathBuf;
use std::sync::{Arc, Condvar, Mutex, PoisonError};

use crate::AppliedState;
use crate::files;
use crate::mutex::lock;

/// A window sealed for a snapshot; its checkpoint is taken when its run is committed.
#[derive(Clone)]
pub struct SealTicket {
    pub inner: Arc<Ticket>,
}

pub struct Ticket {
    applied: AppliedState,
    pub state: Mutex<TicketState>,
    pub changed: Condvar,
}

pub enum TicketState {
    Waiting,
    /// Linked into a directory, nothing else.
    Taken(PathBuf),
    Cancelled(String),
}

impl Drop for Ticket {
    fn drop(&mut self) {
        let state = self.state.get_mut().unwrap_or_else(PoisonError::into_inner);
        // Not there any more when a snapshot was made of it.
        if let TicketState::Taken(dir) = state
            && let Err(error) = files::remove_dir(dir)
        {
            tracing::warn!(%error, "cannot remove an unused checkpoint until restart");
        }
    }
}

impl SealTicket {
    /// A ticket for the snapshot of exactly what is applied now.
    pub fn new(applied: AppliedState) -> Self {
        let inner = Ticket {
            applied,
            state: Mutex::new(TicketState::Waiting),
            changed: Condvar::new(),
        };
        Self {
            inner: Arc::new(inner),
        }
    }

    /// What the snapshot will contain.
    pub fn applied(&self) -> &AppliedState {
        &self.inner.applied
    }

    pub fn settle(&self, state: TicketState) {
        *lock(&self.inner.state) = state;
        self.inner.changed.notify_all();
    }

    pub fn cancel(&self, why: &str) {
        self.settle(TicketState::Cancelled(why.into()));
    }

    /// Whether nobody waits for its snapshot any more.
    pub(crate) fn is_unwanted(&self) -> bool {
        Arc::strong_count(&self.inner) == 1
    }
}
