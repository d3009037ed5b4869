//! Payment streams: their command, their rows, and what accrues between writes.

use super::LEGS_MAX;
use super::encoding::{Field, layout};
use crate::{NS_PER_S, TIMESTAMP_MAX};

/// The code of escrow accounts and their transfers. It is a label and grants nothing.
pub const STREAM_CODE: u16 = 60_020;
/// A rate is in minor units per second, with this many decimals.
pub const RATE_DECIMALS: u8 = 9;
/// One minor unit, as a rate multiplied by nanoseconds.
const UNIT: u128 = 10_u128.pow(RATE_DECIMALS as u32) * NS_PER_S as u128;

/// An enum that is stored as one byte.
macro_rules! byte_enum {
    ($(#[$doc:meta])* $name:ident { $($(#[$variant_doc:meta])* $variant:ident = $code:literal,)+ }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum $name {
            $($(#[$variant_doc])* $variant = $code,)+
        }

        impl Field<'_> for $name {
            fn put(&self, out: &mut Vec<u8>) {
                out.push(*self as u8);
            }

            fn take(bytes: &mut &[u8]) -> Option<Self> {
                match <u8 as Field<'_>>::take(bytes)? {
                    $($code => Some(Self::$variant),)+
                    _ => None,
                }
            }
        }
    };
}

byte_enum! {
    /// What a [`StreamChange`] does.
    StreamAction {
        /// Creates and funds a running stream.
        Open = 1,
        /// Adds funding from the payer.
        TopUp = 2,
        /// Changes the rate from now on.
        SetRate = 3,
        /// Stops accrual.
        Pause = 4,
        /// Restarts accrual.
        Resume = 5,
        /// Pays what is due.
        Settle = 6,
        /// Ends accrual for ever, pays what is due and refunds the rest.
        Close = 7,
    }
}

impl StreamAction {
    /// Whether it takes an amount from the payer.
    pub fn has_amount(self) -> bool {
        matches!(self, Self::Open | Self::TopUp)
    }

    /// Whether it sets the rate.
    pub fn has_rate(self) -> bool {
        matches!(self, Self::Open | Self::SetRate)
    }
}

byte_enum! {
    /// Whether a stream accrues.
    StreamState {
        /// It accrues, also beyond its funding.
        Running = 1,
        /// It can be resumed.
        Paused = 2,
        /// It can only be settled.
        Closed = 3,
    }
}

/// Opens or changes a stream. Three items.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StreamChange {
    /// Derived from its key: a multiple of [`LEGS_MAX`]. A payment to the payee has this id, and a deposit or refund the next.
    pub id: u128,
    /// Hash of its content.
    pub fingerprint: u128,
    /// The status if the leader could not find the stream or an account.
    pub declined: Option<u32>,
    /// What to do.
    pub action: StreamAction,
    /// The id of the stream and of its escrow account.
    pub stream: u128,
    /// Every change names the stream's accounts, so that one round of reads is enough.
    pub payer: u128,
    /// The account that is paid.
    pub payee: u128,
    /// The ledger of both.
    pub ledger: u32,
    /// The deposit in minor units, or 0.
    pub amount: u128,
    /// The new rate, or 0. See [`RATE_DECIMALS`].
    pub rate: u128,
}
layout!(StreamChange: id, fingerprint, declined, action, stream, payer, payee, ledger, amount, rate);

impl StreamChange {
    pub(super) fn is_valid(&self) -> bool {
        let is_complete = ![self.stream, self.payer, self.payee].contains(&0)
            && self.action.has_amount() == (self.amount > 0)
            && self.action.has_rate() == (self.rate > 0);
        self.id != 0
            && self.id.is_multiple_of(LEGS_MAX as u128)
            && self.declined.map_or(is_complete, |status| status != 0)
    }
}

/// The first result of a change's key, with the minor units that it moved.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct StreamReceipt {
    /// Hash of the content.
    pub fingerprint: u128,
    /// See [`super::BillingStatus`].
    pub status: u32,
    /// To the payee.
    pub paid: u128,
    /// Back to the payer.
    pub refunded: u128,
}
layout!(StreamReceipt, then Option<super::wallet::Exceeded>: fingerprint, status, paid, refunded);

/// A stream at one time. Amounts are totals since it was opened, in minor units.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Stream {
    /// The account that funds it.
    pub payer: u128,
    /// The account that it pays.
    pub payee: u128,
    /// The ledger of both.
    pub ledger: u32,
    /// Whether it accrues.
    pub state: StreamState,
    /// See [`RATE_DECIMALS`].
    pub rate: u128,
    /// The time of `earned` and `remainder`, in ns.
    pub as_of: u64,
    /// Rate times running time, whether funded or not. It saturates.
    pub earned: u128,
    /// The fraction beyond `earned`, in 10^-18 minor units.
    pub remainder: u128,
    /// All deposits.
    pub funded: u128,
    /// The largest deposit.
    pub deposit_max: u128,
    /// Transferred to the payee.
    pub paid: u128,
    /// Transferred back to the payer.
    pub refunded: u128,
    /// ns. How long its payer had been frozen in all at `as_of`.
    pub frozen_ns: u64,
}
layout!(Stream: payer, payee, ledger, state, rate, as_of, earned, remainder, funded, deposit_max, paid, refunded; frozen_ns);

impl Stream {
    /// The stream at a later time, without accrual for the time that its payer was frozen.
    #[must_use]
    pub fn under(mut self, freeze: &super::Freeze, now: u64) -> Self {
        let frozen_ns = freeze.total_ns(now).max(self.frozen_ns);
        self.as_of += frozen_ns - self.frozen_ns;
        Self { frozen_ns, ..self }.at(now)
    }

    /// The stream at a later time. Nothing is rounded away, so intermediate steps do not change the result.
    #[must_use]
    pub fn at(mut self, now: u64) -> Self {
        if self.state == StreamState::Running {
            let elapsed = u128::from(now.saturating_sub(self.as_of));
            // Splitting the rate keeps this product below 2^124.
            let fraction = (self.rate % UNIT * elapsed).saturating_add(self.remainder);
            let whole = (self.rate / UNIT).saturating_mul(elapsed);
            self.earned = self
                .earned
                .saturating_add(whole)
                .saturating_add(fraction / UNIT);
            self.remainder = fraction % UNIT;
        }
        self.as_of = self.as_of.max(now);
        self
    }

    /// The funding that belongs to the payee, paid or not. It never falls.
    pub fn accrued(&self) -> u128 {
        self.earned.min(self.funded)
    }

    /// What a settlement pays the payee.
    pub fn due(&self) -> u128 {
        self.accrued().saturating_sub(self.paid)
    }

    /// What closing refunds to the payer.
    pub fn remaining(&self) -> u128 {
        (self.funded - self.accrued()).saturating_sub(self.refunded)
    }

    /// What was earned beyond the funding. A top-up covers it first, and closing cancels it.
    pub fn arrears(&self) -> u128 {
        self.earned - self.accrued()
    }

    /// The first nanosecond at which all funding has accrued; `None` if it already has, or never will.
    pub fn runs_dry_at(&self) -> Option<u64> {
        let is_dry = |time| self.at(time).earned >= self.funded;
        let (mut funded, mut dry) = (self.as_of, TIMESTAMP_MAX);
        if is_dry(funded) || !is_dry(dry) {
            return None;
        }
        // Dividing the funding by the rate would need 188 bits.
        while dry - funded > 1 {
            let middle = funded.midpoint(dry);
            if is_dry(middle) {
                dry = middle;
            } else {
                funded = middle;
            }
        }
        Some(dry)
    }
}
