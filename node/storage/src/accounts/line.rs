//! An account as two CPU cache lines, of which the second is usually zero.

use farthing_ledger::{Account, AccountFlags, AccountId};

#[derive(Clone, Copy)]
#[repr(align(64))]
pub(super) struct Line([u64; 8]);

#[inline]
fn wide(low: u64, high: u64) -> u128 {
    u128::from(low) | u128::from(high) << 64
}

impl Line {
    pub(super) const ZERO: Self = Self([0; 8]);

    /// The id in a first line.
    #[inline]
    pub(super) fn id(&self) -> AccountId {
        AccountId(wide(self.0[4], self.0[5]))
    }

    #[inline]
    pub(super) fn is_zero(&self) -> bool {
        self.0.iter().fold(0, |all, word| all | word) == 0
    }
}

#[inline]
pub(super) fn split(it: &Account) -> (Line, Line) {
    let high = |value: u128| (value >> 64) as u64;
    let first = [
        it.debits_pending as u64,
        it.debits_posted as u64,
        it.credits_pending as u64,
        it.credits_posted as u64,
        it.id.0 as u64,
        high(it.id.0),
        it.timestamp,
        u64::from(it.ledger) | u64::from(it.code) << 32 | u64::from(it.flags.0) << 48,
    ];
    let second = [
        high(it.debits_pending),
        high(it.debits_posted),
        high(it.credits_pending),
        high(it.credits_posted),
        it.user_data_128 as u64,
        high(it.user_data_128),
        it.user_data_64,
        u64::from(it.user_data_32) | u64::from(it.reserved) << 32,
    ];
    (Line(first), Line(second))
}

#[inline]
pub(super) fn join(Line(first): &Line, Line(second): &Line) -> Account {
    Account {
        debits_pending: wide(first[0], second[0]),
        debits_posted: wide(first[1], second[1]),
        credits_pending: wide(first[2], second[2]),
        credits_posted: wide(first[3], second[3]),
        id: AccountId(wide(first[4], first[5])),
        timestamp: first[6],
        ledger: first[7] as u32,
        code: (first[7] >> 32) as u16,
        flags: AccountFlags((first[7] >> 48) as u16),
        user_data_128: wide(second[4], second[5]),
        user_data_64: second[6],
        user_data_32: second[7] as u32,
        reserved: (second[7] >> 32) as u32,
    }
}
