//! Freezing and closing accounts, and refunding whole transactions. Each is one transaction and shares its idempotency keys.

use farthing_proto::v1::lifecycle_client::LifecycleClient;
use tonic::transport::Channel;

use super::item::{Item, Results};
use super::wire::{self, AccountAction};
use super::write::only;
use super::{Billing, ItemResult, RESPONSE_BYTES_MAX, TransactionResult};

/// Changes whether an account takes transfers. Each constructor takes an idempotency key, and the account's name or id.
#[derive(Debug, Clone, PartialEq)]
#[must_use]
pub struct AccountStateChange(wire::AccountStateChange);

impl AccountStateChange {
    fn new(action: AccountAction, key: String, account: String) -> Self {
        Self(wire::AccountStateChange {
            key,
            account,
            action: action.into(),
            ..Default::default()
        })
    }

    /// Stops money from leaving, and pauses streams and unsent payouts. Money still arrives, and earlier holds still settle.
    pub fn freeze(key: impl Into<String>, account: impl Into<String>) -> Self {
        Self::new(AccountAction::Freeze, key.into(), account.into())
    }

    /// Lifts a freeze.
    pub fn unfreeze(key: impl Into<String>, account: impl Into<String>) -> Self {
        Self::new(AccountAction::Unfreeze, key.into(), account.into())
    }

    /// Closes an account that has no funds, outgoing holds or unfinished streams. A debt stays on it.
    pub fn close(key: impl Into<String>, account: impl Into<String>) -> Self {
        Self::new(AccountAction::Close, key.into(), account.into())
    }

    /// Opens a closed account again.
    pub fn reopen(key: impl Into<String>, account: impl Into<String>) -> Self {
        Self::new(AccountAction::Reopen, key.into(), account.into())
    }

    /// Makes a closure move a positive balance to this account first.
    pub fn sweep_to(mut self, account: impl Into<String>) -> Self {
        self.0.sweep_to = account.into();
        self
    }

    /// Sets the description of its transaction, of up to 256 bytes.
    pub fn description(mut self, text: impl Into<String>) -> Self {
        self.0.description = text.into();
        self
    }

    /// Adds or replaces a metadata pair of its transaction.
    pub fn metadata(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.0.metadata.insert(key.into(), value.into());
        self
    }
}

impl From<AccountStateChange> for wire::AccountStateChange {
    fn from(builder: AccountStateChange) -> Self {
        builder.0
    }
}

/// Returns what remains of every leg of a transaction.
#[derive(Debug, Clone, PartialEq)]
#[must_use]
pub struct TransactionRefund(wire::TransactionRefund);

impl TransactionRefund {
    /// `key` is the refund's own idempotency key, and `transfer_id` is any transfer of the transaction.
    pub fn new(key: impl Into<String>, transfer_id: impl Into<String>) -> Self {
        Self(wire::TransactionRefund {
            key: key.into(),
            original_id: transfer_id.into(),
            ..Default::default()
        })
    }

    /// Refunds the transaction with `original_key`. An unknown key is an invalid request.
    pub fn by_key(key: impl Into<String>, original_key: impl Into<String>) -> Self {
        Self(wire::TransactionRefund {
            key: key.into(),
            original_key: original_key.into(),
            ..Default::default()
        })
    }

    /// Makes every refund [incurred](super::Leg::incurred), so an account that cannot cover its part goes into debt.
    pub fn incurred(mut self) -> Self {
        self.0.incurred = true;
        self
    }

    /// Sets the description of its transaction, of up to 256 bytes.
    pub fn description(mut self, text: impl Into<String>) -> Self {
        self.0.description = text.into();
        self
    }

    /// Adds or replaces a metadata pair of its transaction.
    pub fn metadata(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.0.metadata.insert(key.into(), value.into());
        self
    }
}

impl From<TransactionRefund> for wire::TransactionRefund {
    fn from(builder: TransactionRefund) -> Self {
        builder.0
    }
}

impl Billing {
    /// Applies an [`AccountStateChange`] at most once, retrying until the deadline.
    ///
    /// # Errors
    /// See [`ItemResult`].
    pub async fn change_account_state(
        &self,
        change: impl Into<wire::AccountStateChange>,
    ) -> ItemResult<TransactionResult> {
        only(
            self.write(&self.client.billing_queues().states, vec![change])
                .await?,
        )
    }

    /// Applies a [`TransactionRefund`] atomically and at most once, retrying until the deadline.
    ///
    /// # Errors
    /// See [`ItemResult`].
    pub async fn refund_transaction(
        &self,
        refund: impl Into<wire::TransactionRefund>,
    ) -> ItemResult<TransactionResult> {
        only(
            self.write(&self.client.billing_queues().refunds, vec![refund])
                .await?,
        )
    }
}

pub(super) fn service(channel: Channel) -> LifecycleClient<Channel> {
    LifecycleClient::new(channel).max_decoding_message_size(RESPONSE_BYTES_MAX)
}

impl Item for wire::AccountStateChange {
    type Result = TransactionResult;

    type Reply = wire::TransactionResults;
    const PATH: &'static str = "/farthing.v1.Lifecycle/ChangeAccountState";
    const FIELD: &'static str = "changes";
    const WEIGHT_MAX: usize = 1;

    fn only_ends(&self) -> bool {
        matches!(self.action(), AccountAction::Freeze | AccountAction::Close)
    }

    fn results(reply: Self::Reply) -> Results<Self::Result> {
        wire::Transaction::results(reply)
    }
}

impl Item for wire::TransactionRefund {
    type Result = TransactionResult;

    type Reply = wire::TransactionResults;
    const PATH: &'static str = "/farthing.v1.Lifecycle/RefundTransaction";
    const FIELD: &'static str = "refunds";
    const WEIGHT_MAX: usize = 1;

    fn results(reply: Self::Reply) -> Results<Self::Result> {
        wire::Transaction::results(reply)
    }
}
