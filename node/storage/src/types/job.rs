//! Jobs for the run writer.

use std::sync::Arc;

use super::ticket::SealTicket;
use crate::AppliedState;
use crate::window::Window;

/// What the apply thread asks for.
pub(crate) enum Job {
    /// Write a sealed window and commit it.
    Run(Box<Sealed>),
    /// Link the state as it is now.
    Checkpoint(SealTicket),
}

/// A window that will not change any more.
pub(crate) struct Sealed {
    pub(crate) window: Arc<Window>,
    /// The state before its first entry.
    pub began: AppliedState,
    /// The state after its last entry.
    pub end: AppliedState,
}
