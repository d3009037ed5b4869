//! The kinds and the schema of decoded events.

use serde::Serialize;

/// The JSON Schema of [`crate::v1::DecodedEvent::json`].
pub const SCHEMA: &str = include_str!("../decoded-event.schema.json");

macro_rules! kinds {
    ($($kind:ident = $name:literal,)+) => {
        /// The kind of a decoded event. Names never change, and new kinds go at the end.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
        #[non_exhaustive]
        pub enum Kind {
            $(#[doc = $name] #[serde(rename = $name)] $kind,)+
        }

        impl Kind {
            /// Every kind that this version knows.
            pub const ALL: &[Self] = &[$(Self::$kind,)+];

            /// Such as `hold.expired`.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$kind => $name,)+
                }
            }
        }
    };
}

kinds! {
    LedgerCreated = "ledger.created",
    AccountCreated = "account.created",
    AccountUpdated = "account.updated",
    AccountFrozen = "account.frozen",
    AccountClosed = "account.closed",
    AccountReopened = "account.reopened",
    TransactionCreated = "transaction.created",
    RefundCreated = "refund.created",
    HoldCreated = "hold.created",
    HoldCaptured = "hold.captured",
    HoldVoided = "hold.voided",
    HoldExpired = "hold.expired",
    StreamOpened = "stream.opened",
    StreamFunded = "stream.funded",
    StreamUpdated = "stream.updated",
    StreamSettled = "stream.settled",
    StreamClosed = "stream.closed",
    PayoutCreated = "payout.created",
    PayoutUpdated = "payout.updated",
    DepositCredited = "deposit.credited",
    DepositSuspended = "deposit.suspended",
    DepositReversed = "deposit.reversed",
    CreditGranted = "credit.granted",
    CreditExpired = "credit.expired",
    CreditRevoked = "credit.revoked",
    LimitSet = "limit.set",
    LimitRemoved = "limit.removed",
    WalletAlertSet = "wallet.alert_set",
    WalletLowBalance = "wallet.low_balance",
    LimitThresholdReached = "limit.threshold_reached",
    PayeeSet = "payee.set",
    PayeeErased = "payee.erased",
    PayeeSuspended = "payee.suspended",
    PayeeResumed = "payee.resumed",
    PayoutRunStarted = "payout_run.started",
    PayoutRunUpdated = "payout_run.updated",
    PayoutRunFinished = "payout_run.finished",
    PayoutRunFailed = "payout_run.failed",
}

impl Kind {
    /// The part of its name before the dot. Filters accept it too.
    #[must_use]
    pub fn family(self) -> &'static str {
        self.name().split('.').next().unwrap_or_default()
    }
}
