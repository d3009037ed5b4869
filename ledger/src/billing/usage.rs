//! What a transaction says about the usage that it bills.

use super::encoding::layout;
use crate::NS_PER_S;

/// Quantities of a transaction.
pub const QUANTITIES_MAX: usize = 8;
/// Bytes of a quantity's name.
pub const QUANTITY_NAME_BYTES_MAX: usize = 32;
/// The largest quantity, which every JSON parser reads exactly.
pub const QUANTITY_MAX: u64 = (1 << 53) - 1;
/// Transfers of a transaction with quantities. Its details then still fit one record.
pub const QUANTIFIED_TRANSFERS_MAX: usize = 32;
/// ns. The ledger takes an earlier time of use as this long ago. It is a day more than a node accepts, so that no delay matters.
pub const USAGE_AGE_MAX_NS: u64 = 91 * 86_400 * NS_PER_S;

/// Quantities and a time of use. Neither changes what is booked.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Usage<'a> {
    /// ns. When it happened; 0 = when it is booked.
    pub used_at: u64,
    /// In ascending order of their names.
    pub quantities: Vec<(&'a str, u64)>,
}
layout!(@fields Usage<'a>: used_at, quantities);

impl Usage<'_> {
    /// The first limit that its quantities break.
    pub fn violation(&self) -> Option<&'static str> {
        let is_name = |name: &str| {
            (1..=QUANTITY_NAME_BYTES_MAX).contains(&name.len())
                && name
                    .bytes()
                    .all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
        };
        let each = || self.quantities.iter();
        if self.quantities.len() > QUANTITIES_MAX {
            Some("the limit is 8 quantities")
        } else if !each().all(|(name, _)| is_name(name)) {
            Some("a name must have 1 to 32 ASCII letters, digits and underscores")
        } else if each().any(|(_, value)| *value > QUANTITY_MAX) {
            Some("a quantity must be below 2^53")
        } else if !self.quantities.is_sorted_by(|one, next| one.0 < next.0) {
            Some("names must be unique and ascending")
        } else {
            None
        }
    }

    /// Keeps the time of use between the oldest that is allowed and `now` (ns), which readers rely on.
    pub fn bound(&mut self, now: u64) {
        if self.used_at != 0 {
            self.used_at = self
                .used_at
                .clamp(now.saturating_sub(USAGE_AGE_MAX_NS), now);
        }
    }
}
