//! What a grant may pay.

use crate::AccountId;
use crate::billing::NAME_BYTES_MAX;
use crate::billing::encoding::variants;

/// Accounts and prefixes that one grant names.
pub const PAYEES_MAX: usize = 8;
/// The [`super::Grant::payee`] of a grant whose payees are in its own row. No account has this id.
pub const LISTED_PAYEES: u128 = u128::MAX;

/// Accounts that a grant may pay.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Payee {
    /// This one.
    Account(AccountId),
    /// Those whose names start with this text.
    Prefix(String),
}
variants!(Payee: 1 => Account(id), 2 => Prefix(text));

impl Payee {
    /// Whether it covers the account with this id and name.
    pub fn covers(&self, id: AccountId, name: &str) -> bool {
        match self {
            Self::Account(only) => *only == id,
            Self::Prefix(prefix) => name.starts_with(prefix),
        }
    }

    /// The payees in the value of a [`crate::billing::Row::Grant`].
    pub fn of_row(value: &[u8]) -> Option<Vec<Self>> {
        super::GrantState::from_bytes(value).map(|state| state.payees)
    }

    /// A single account needs no further row, so most charges read none.
    pub fn in_wallet_row(payees: &[Self]) -> u128 {
        match payees {
            [Self::Account(only)] => only.0,
            _ => LISTED_PAYEES,
        }
    }

    #[doc(hidden)]
    pub fn is_valid(&self) -> bool {
        match self {
            Self::Account(id) => *id != AccountId::MAX,
            Self::Prefix(prefix) => (1..=NAME_BYTES_MAX).contains(&prefix.len()),
        }
    }
}
