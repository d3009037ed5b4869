//! Waiting for a ticket's checkpoint.

use std::path::PathBuf;
use std::sync::PoisonError;

use crate::error::Error;
use crate::mutex::lock;
use crate::shared::Shared;
use crate::types::ticket::{SealTicket, TicketState};

impl SealTicket {
    pub fn wait(&self, shared: &Shared) -> Result<PathBuf, Error> {
        let mut state = lock(&self.inner.state);
        loop {
            match &*state {
                TicketState::Taken(dir) => return Ok(dir.clone()),
                TicketState::Cancelled(why) => return Err(Error::Snapshot(why.clone())),
                TicketState::Waiting => {}
            }
            shared.check()?;
            if lock(&shared.queue).stopping {
                return Err(Error::Cancelled("storage is shutting down"));
            }
            let pause = std::time::Duration::from_millis(50);
            state = self
                .inner
                .changed
                .wait_timeout(state, pause)
                .unwrap_or_else(PoisonError::into_inner)
                .0;
        }
    }
}
