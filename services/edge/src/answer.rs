//! What is said about a payment.

use farthing_ledger::billing::BillingStatus;
use farthing_risk::VERDICT_BYTES;
use serde::{Deserialize, Serialize};

/// What is said about a payment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    /// It is paid: the funds are reserved.
    Accepted {
        /// Its place among everything that this edge accepted, from 1.
        sequence: u64,
        /// What was thought of it.
        verdict: Option<[u8; VERDICT_BYTES]>,
    },
    /// It is not paid here.
    Refused {
        /// Why.
        why: Refusal,
        /// What was thought of it, when that was the reason or the ledger may still make it.
        verdict: Option<[u8; VERDICT_BYTES]>,
    },
}

/// Why a payment is not accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Refusal {
    /// Nothing is reserved for the account here.
    NoAllowance,
    /// What is reserved does not suffice.
    Exhausted,
    /// The ledger could not be reached for too long.
    Lapsed,
    /// More than one payment may take.
    PaymentTooLarge,
    /// More than may be paid within a time.
    OverCap,
    /// Not a reason for which the allowance pays.
    CodeNotAllowed,
    /// Fraud is too likely.
    TooRisky,
    /// Somebody should look at it first.
    NeedsReview,
    /// The caller may not debit the account.
    NotPermitted,
    /// Not an ordinary transfer.
    Invalid,
    /// Another payment was accepted under this id.
    IdTaken,
    /// More waits for the ledger than is kept.
    Overloaded,
}

impl Refusal {
    /// All of them.
    pub const ALL: [Self; 12] = [
        Self::NoAllowance,
        Self::Exhausted,
        Self::Lapsed,
        Self::PaymentTooLarge,
        Self::OverCap,
        Self::CodeNotAllowed,
        Self::TooRisky,
        Self::NeedsReview,
        Self::NotPermitted,
        Self::Invalid,
        Self::IdTaken,
        Self::Overloaded,
    ];

    /// Whether more funds may change the answer soon.
    #[must_use]
    pub fn wants_funds(self) -> bool {
        matches!(self, Self::NoAllowance | Self::Exhausted | Self::Lapsed)
    }

    /// The status that the ledger stores under the key, if this is a decline.
    pub(crate) fn decline(self) -> Option<BillingStatus> {
        match self {
            Self::OverCap => Some(BillingStatus::OverCap),
            Self::TooRisky => Some(BillingStatus::RiskDenied),
            Self::NeedsReview => Some(BillingStatus::RiskReview),
            _ => None,
        }
    }

    /// Whether whoever asked may go to the ledger with the payment.
    #[must_use]
    pub fn leaves_it_to_the_ledger(self) -> bool {
        self.wants_funds()
            || matches!(
                self,
                Self::PaymentTooLarge | Self::CodeNotAllowed | Self::Overloaded
            )
    }
}

impl Answer {
    pub(crate) const fn refused(why: Refusal) -> Self {
        Self::Refused { why, verdict: None }
    }

    /// Whether it is paid.
    #[must_use]
    pub const fn is_accepted(&self) -> bool {
        matches!(self, Self::Accepted { .. })
    }
}
