//! Lookups of stored rows.

use crate::billing::wallet::{Draw, PostedCredit};
use crate::{Account, AccountId, Transfer, TransferId};

/// The lookups that audits and the seal need.
pub trait Rows {
    /// Why a lookup failed.
    type Error;
    /// An account, if it exists.
    fn find_account(&self, id: AccountId) -> Result<Option<Account>, Self::Error>;
    /// A transfer, if it was applied.
    fn find_transfer(&self, id: TransferId) -> Result<Option<Transfer>, Self::Error>;
    /// A transfer's wallet details, if it has any.
    fn find_draw(&self, id: TransferId) -> Result<Option<Draw>, Self::Error>;
    /// A wallet's newest row of posted credit, or the default if it has none. `None` skips the check of that row.
    fn find_posted_credit(&self, _id: AccountId) -> Result<Option<PostedCredit>, Self::Error> {
        Ok(None)
    }
}
