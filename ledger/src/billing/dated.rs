//! Idempotency keys that show their age, so that the ledger can forget them with the history.
//!
//! The id of such a key has its second, so every node knows the age of an id that it no longer stores.

use std::ops::Range;

use super::LEGS_MAX;
use crate::NS_PER_S;

/// What a dated key starts with. Ten digits of seconds since 1970 follow, then `~` and any text.
pub const PREFIX: &str = "dated~";
/// How far a key's date may be ahead of the cluster's clock, in seconds.
pub const AHEAD_MAX_S: u64 = 300;
/// The second from which keys are dated; earlier ones are permanent. The raise to feature level 5 writes it, and no request can.
pub const SETTING_FROM: u32 = 20;
/// The status of a transaction whose key is older than the seal. It may have been applied earlier. Clients get an error instead.
pub const KEY_EXPIRED: u32 = 2003;
/// The status of a transaction whose key is not valid yet. It leaves the key unused. Clients get an error instead.
pub const KEY_AHEAD: u32 = 2004;

/// The highest 32 bits of a dated id. The second follows in 32 bits, then 58 bits of the key's hash and 6 of the leg.
const TAG: u128 = 0xda7e_d0c1;
const DAY_S: u64 = 86_400;

/// A key in the dated form.
pub fn key(second: u32, text: &str) -> String {
    format!("{PREFIX}{second:010}~{text}")
}

/// The date of a key, if it has the dated form.
pub fn key_second(key: &str) -> Option<u32> {
    let (digits, rest) = key.strip_prefix(PREFIX)?.split_at_checked(10)?;
    let is_dated = rest.starts_with('~') && digits.bytes().all(|byte| byte.is_ascii_digit());
    digits.parse().ok().filter(|_| is_dated)
}

/// The id for a key of this second. It takes the low half of `hash`.
pub fn id(second: u32, hash: u128) -> u128 {
    TAG << 96 | u128::from(second) << 64 | first_leg(hash & u128::from(u64::MAX))
}

/// The permanent id that stands in for a dated one, if its key ends open holds after it has expired.
pub fn late_id(id: u128) -> u128 {
    id ^ 1 << 96
}

/// The date of an id, if it has the dated form.
#[inline]
pub fn id_second(id: u128) -> Option<u64> {
    u64::try_from(id >> 64 ^ TAG << 32)
        .ok()
        .filter(|second| second >> 32 == 0)
}

/// The id of the transaction that a leg with this id would belong to.
pub fn first_leg(id: u128) -> u128 {
    id & !(LEGS_MAX as u128 - 1)
}

/// The ids of a range of seconds.
pub fn ids(seconds: Range<u64>) -> Range<u128> {
    let first = |second: u64| (TAG << 96) + (u128::from(second.min(1 << 32)) << 64);
    first(seconds.start)..first(seconds.end)
}

/// The value of [`SETTING_FROM`] for a raise at `now` (ns).
///
/// Below feature level 5, a key of this form is permanent. If the cluster has taken keys, a day passes before a retry of one could be misread.
pub fn first_second(now: u64, has_taken_keys: bool) -> u64 {
    match has_taken_keys {
        true => now / NS_PER_S + DAY_S,
        false => (now / NS_PER_S).saturating_sub(DAY_S),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_exact_form_has_a_date() {
        assert_eq!(key(1_799_233_933, "a"), "dated~1799233933~a");
        assert_eq!(key_second("dated~1799233933~a:cost"), Some(1_799_233_933));
        for permanent in [
            "dated~179923393~a",
            "dated~17992339330~a",
            "dated~+799233933~a",
            "dated~9999999999~a",
            "dated~1799233933",
            "dated~179923393é~",
            "call/dated~1799233933~a",
            "0194d3a0-7b1c-7000-8000-000000000000",
        ] {
            assert_eq!(key_second(permanent), None, "{permanent}");
        }
    }

    #[test]
    fn an_id_keeps_its_second_in_every_leg() {
        let first = id(1_799_233_933, u128::MAX);
        assert_eq!(first, 0xda7e_d0c1_6b3e_218d_ffff_ffff_ffff_ffc0);
        assert_eq!(id_second(first + 63), Some(1_799_233_933));
        assert!(ids(1_799_233_933..1_799_233_934).contains(&(first + 63)));
        assert!(!ids(0..1_799_233_933).contains(&id(1_799_233_933, 0)));
        assert_eq!([0, late_id(first), u128::MAX].map(id_second), [None; 3]);
    }
}
