//! The parts of a payment that its payee passes on. They round down, so the payee keeps every fraction.

use super::encoding::{layout, variants};
use crate::AccountId;

/// Shares of one leg.
pub const SHARES_MAX: usize = 16;
/// The decimals of a percentage.
pub const PERCENT_DECIMALS: u8 = 6;
/// 100 %, with [`PERCENT_DECIMALS`].
pub const PERCENT_WHOLE: u32 = 100_000_000;

/// A part of what a leg collects.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Share {
    /// The account that receives it.
    pub recipient: AccountId,
    /// How large it is.
    pub size: ShareSize,
}
layout!(@fields Share: recipient, size);

/// How large a [`Share`] is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ShareSize {
    /// Out of [`PERCENT_WHOLE`].
    Percent(u32),
    /// In minor units.
    Amount(u128),
}
variants!(ShareSize: 1 => Percent(rate), 2 => Amount(amount));

impl Share {
    /// Its part of this amount, which it never exceeds.
    pub fn of(&self, collected: u128) -> u128 {
        match self.size {
            ShareSize::Percent(rate) => proportion(collected, rate.into(), PERCENT_WHOLE.into()),
            ShareSize::Amount(amount) => amount.min(collected),
        }
    }
}

/// `amount * part / whole`, rounded down, with `part` cut to `whole`. The product may exceed 128 bits.
pub fn proportion(amount: u128, part: u128, whole: u128) -> u128 {
    if part >= whole {
        return amount;
    }
    if let Some(product) = amount.checked_mul(part) {
        return product / whole;
    }
    // Long multiplication by the bits of `amount`, with a remainder that stays below `whole`.
    let (mut quotient, mut remainder) = (0_u128, 0_u128);
    for bit in (0..u128::BITS).rev() {
        quotient <<= 1;
        for addend in [remainder, part * ((amount >> bit) & 1)] {
            let room = whole - remainder;
            if addend >= room {
                (quotient, remainder) = (quotient + 1, addend - room);
            } else {
                remainder += addend;
            }
        }
    }
    quotient
}

#[cfg(test)]
mod tests {
    use super::proportion;

    #[test]
    fn a_proportion_is_exact_beyond_128_bits() {
        let most = u128::MAX;
        for (amount, part, whole, expected) in [
            (10, 1, 3, 3),
            (7, 0, 0, 7),
            (most, 2, 3, most / 3 * 2),
            (most, most - 1, most, most - 1),
            (most - 1, most - 1, most, most - 2),
            (
                10_u128.pow(30) + 1,
                7 * 10_u128.pow(20),
                10_u128.pow(21),
                7 * 10_u128.pow(29),
            ),
        ] {
            assert_eq!(proportion(amount, part, whole), expected);
        }
    }
}
