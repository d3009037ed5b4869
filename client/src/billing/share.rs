//! Shares of a payment.

use super::Money;
use super::wire::{self, share::Size};

/// A part of what a leg collects, which its payee passes on to another account. Shares are paid in order, each from what the
/// earlier ones have left.
#[derive(Debug, Clone, PartialEq)]
#[must_use]
pub struct Share(pub(super) wire::Share);

impl Share {
    /// A percentage of what was collected, rounded down. It is text from `"0"` to `"100"`, with up to six decimals.
    pub fn percent(account: impl Into<String>, percent: impl Into<String>) -> Self {
        Self::new(account.into(), Size::Percent(percent.into()))
    }

    /// At most this amount.
    pub fn amount(account: impl Into<String>, amount: impl Into<Money>) -> Self {
        Self::new(account.into(), Size::Amount(amount.into().0))
    }

    fn new(account: String, size: Size) -> Self {
        Self(wire::Share {
            account,
            size: Some(size),
        })
    }
}

impl From<Share> for wire::Share {
    fn from(builder: Share) -> Self {
        builder.0
    }
}
