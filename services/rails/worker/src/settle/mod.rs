//! Where payments leave the ledger: brings rails, workflows and the treasury together.

mod adapters;
mod banks;
pub mod metrics;
mod mover;

pub use self::adapters::{Adapters, OpenSftp, adapters, chooser, connect, open_accounts};
pub use self::mover::{BOOKS, LedgerMover};
