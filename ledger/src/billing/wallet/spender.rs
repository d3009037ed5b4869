//! Who a spending limit binds: a label that transactions carry, or a client.

use super::Limit;
use crate::billing::encoding::layout;

/// Bytes of a label, or of a client's principal.
pub const SPENDER_BYTES_MAX: usize = 100;
/// Labels of one transaction.
pub const SPENDERS_MAX: usize = 6;
/// Bytes of a spender that the key of its row contains in full. Below feature level 5, none was longer.
pub const SHORT_SPENDER_BYTES_MAX: usize = 47;

/// Whether `text` is a valid label.
pub fn is_spender(text: &str) -> bool {
    (1..=SPENDER_BYTES_MAX).contains(&text.len())
        && text
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b":_-.@+".contains(&byte))
}

/// Whether `text` is a client that a limit can bind, such as `client/agent`. No label has a slash, so the two never collide.
pub fn is_client(text: &str) -> bool {
    text.len() <= SPENDER_BYTES_MAX && text.strip_prefix("client/").is_some_and(is_spender)
}

/// The label that stood for a client below feature level 5: `agent` for `client/agent`.
pub fn spender_of(principal: &str) -> Option<&str> {
    principal
        .strip_prefix("client/")
        .filter(|name| is_spender(name) && name.len() <= SHORT_SPENDER_BYTES_MAX)
}

/// FNV-1a with 128 bits. A client that forges a collision only reaches a label of the same wallet, which it could name anyway.
pub fn spender_hash(spender: &str) -> u128 {
    const BASIS: u128 = 0x6c62_272e_07bb_0142_62b8_2175_6295_c58d;
    const PRIME: u128 = (1 << 88) + 0x13b;
    spender.bytes().fold(BASIS, |hash, byte| {
        (hash ^ u128::from(byte)).wrapping_mul(PRIME)
    })
}

/// The limits of one spender on one account.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct SpenderLimits {
    /// At most one for each period.
    pub limits: Vec<Limit>,
    /// Empty if the limits date from below feature level 5. They then bind both the label and the client of that name.
    pub spender: String,
}
layout!(SpenderLimits: limits; spender);

impl SpenderLimits {
    /// Whether the row of a label also binds the client of that name.
    pub fn binds_client(&self) -> bool {
        self.spender.is_empty() && !self.limits.is_empty()
    }
}
