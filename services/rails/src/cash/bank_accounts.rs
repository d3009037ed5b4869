//! Cash belongs to a bank account. A rail pays from the one that its `bank_account` setting names, or from one with its own name.
//!
//! The functions of [`books`](crate::workflow::books) that take a rail's name take that of its bank account.

pub(crate) use super::accounts::list_in;
pub(crate) use super::accounts::position::position_in;
pub use super::accounts::position::{Position, position};
#[cfg(test)]
pub(crate) use super::accounts::register_in;
pub use super::accounts::settings::{complete, name_of};
pub use super::accounts::{BankAccount, list, register, resolve};
