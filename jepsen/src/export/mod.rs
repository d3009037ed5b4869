//! Exports a history for Porcupine, an external linearizability checker.
//!
//! **The append view.** An account is a list of the transfers that touched it, in the order in which they took effect;
//! a transfer from A to B is appended to the lists of both A and B. The ledger does not hand such lists
//! out, but two things that clients saw fix them: the timestamp of every transfer, which orders all of them, and the
//! balance in a read, which says how much of the list that read saw. So a read of an account is exported as the list
//! of the transfers whose sum is the balance that was read; if no prefix of the list has that sum, the read saw
//! something impossible and is exported with an element of its own that nobody appended, which every checker refuses.
//! Only accounts without a limit flag, single-phase transfers and reads of accounts are in the view: a workload for it
//! uses nothing else.
//!
//! It knows the format of histories and nothing about what is right. Start at [`export`].

mod append;
mod elements;
mod porcupine;

use std::io::{self, Write};

use crate::history::Event;

/// Writes the append view of a history as JSON lines.
///
/// # Errors
/// When `out` cannot be written.
pub fn export(history: &[Event], out: &mut impl Write) -> io::Result<()> {
    porcupine::lines(&append::calls(history), out)
}
