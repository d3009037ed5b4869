//! What is scored, and what is learned from.

use farthing_ledger::{AccountId, Transfer};

use crate::math::mix;

const NS_PER_HOUR: u64 = 3_600_000_000_000;

/// A payment as far as behaviour is concerned.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Payment {
    /// Who pays: the debit account.
    pub payer: AccountId,
    /// Who is paid: the credit account.
    pub payee: AccountId,
    /// In the ledger's smallest unit.
    pub amount: u128,
    /// ns since 1970, of the payment itself and not of when somebody looks at it.
    pub timestamp: u64,
    /// Payers of one segment are alike before they are known: their habits begin as the segment's. Amounts of one
    /// segment must have one unit, so payments of two ledgers never share one.
    pub segment: u64,
}

impl Payment {
    /// The payment that a transfer is, or nothing: posting or voiding a pending transfer is no new payment.
    ///
    /// The segment is the transfer's ledger and code. A caller who knows more of the payer sets its own.
    pub fn of(transfer: &Transfer) -> Option<Self> {
        if transfer.flags.resolves_pending() {
            return None;
        }
        Some(Self {
            payer: transfer.debit_account_id,
            payee: transfer.credit_account_id,
            amount: transfer.amount,
            timestamp: transfer.timestamp,
            segment: u64::from(transfer.ledger) << 16 | u64::from(transfer.code),
        })
    }
}

/// What the amount of a [`Payment`] means. The numbers are stored.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[repr(u8)]
pub enum PaymentKind {
    /// The cost, known before the work.
    #[default]
    Charge = 0,
    /// An estimate, whose cost a settlement gives later.
    Hold = 1,
    /// The cost of work that a hold allowed.
    Settlement = 2,
}

/// What became known of a payment afterwards, be it a complaint or that none came in time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Label {
    /// The payment, as it was observed.
    pub payment: Payment,
    /// Whether it was fraud.
    pub fraud: bool,
}

/// A payment in the terms of the profiles, made once for all of them.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Seen {
    pub(crate) timestamp: u64,
    /// In the smallest unit; finite, whatever the amount is.
    pub(crate) amount: f32,
    /// Of the day, UTC, 0 to 23.
    pub(crate) hour: usize,
    pub(crate) payer_bits: u64,
    pub(crate) payee_bits: u64,
}

impl Seen {
    /// The seed is that of the filters and sketches, so that nobody can choose ids that look known.
    pub(crate) fn new(payment: &Payment, seed: u64) -> Self {
        Self {
            timestamp: payment.timestamp,
            amount: (payment.amount as f32).min(f32::MAX),
            hour: (payment.timestamp / NS_PER_HOUR % 24) as usize,
            payer_bits: mix(payment.payer.0, seed),
            payee_bits: mix(payment.payee.0, seed),
        }
    }
}
