//! A freeze stops money from leaving an account, and stops the clock of its streams.

use super::encoding::layout;
use super::wallet::FROZEN_MARK;
use crate::Account;

/// The row of an account that has been frozen at least once, from feature level 5.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Freeze {
    /// ns. When the current freeze began; `None` if the account is not frozen.
    pub since: Option<u64>,
    /// ns. The length of all freezes that have ended.
    pub earlier_ns: u64,
    /// The principal of the last freeze.
    pub by: String,
}
layout!(Freeze, usually 64: since, earlier_ns, by);

impl Freeze {
    /// ns. How long the account has been frozen in all, up to `now`.
    pub fn total_ns(&self, now: u64) -> u64 {
        self.earlier_ns + self.since.map_or(0, |since| now.saturating_sub(since))
    }
}

impl Account {
    /// Whether this stored account is frozen. The mark is in `reserved`, so that a debit needs no further read.
    #[inline]
    pub fn is_frozen(&self) -> bool {
        self.reserved & FROZEN_MARK != 0
    }
}
