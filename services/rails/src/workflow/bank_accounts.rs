//! Cash belongs to a bank account. A rail pays from the one that its `bank_account` setting names, or from one with its own name.
//!
//! The functions of [`books`](super::books) that take a rail's name take that of its bank account.

pub(super) use super::files::accounts::list_in;
pub(super) use super::files::accounts::position::position_in;
pub use super::files::accounts::position::{Position, position};
#[cfg(test)]
pub(super) use super::files::accounts::register_in;
pub use super::files::accounts::settings::{complete, name_of};
pub use super::files::accounts::{BankAccount, list, register, resolve};
