//! Credit grants, spending limits and low-balance alerts.

pub use farthing_ledger::billing::wallet::Period;
use farthing_proto::v1::wallets_client::WalletsClient;

use super::item::{Item, Results};
use super::wire::{self, wallet_change::Action};
use super::write::only;
use super::{Billing, ItemResult, Money, TransactionResult, WalletView};
use crate::Error;

/// The terms of a grant.
#[derive(Debug, Clone, PartialEq)]
#[must_use]
pub struct CreditGrant(wire::NewCreditGrant);

impl CreditGrant {
    /// Credit that never expires. The account `from` pays for it, and gets back what is not used. It needs a [`Self::payee`].
    pub fn new(from: impl Into<String>, amount: impl Into<Money>) -> Self {
        Self(wire::NewCreditGrant {
            from_account: from.into(),
            amount: amount.into().0,
            ..Default::default()
        })
    }

    /// Makes it usable from a time, in nanoseconds since 1970. It is booked at once.
    pub fn starts_at(mut self, time: u64) -> Self {
        self.0.starts_at = time;
        self
    }

    /// Makes it expire this long after it starts.
    pub fn expires_in_s(mut self, seconds: u32) -> Self {
        self.0.expires_in_s = Some(seconds);
        self
    }

    /// Makes it expire at a time, in nanoseconds since 1970.
    pub fn expires_at(mut self, time: u64) -> Self {
        self.0.expires_at = Some(time);
        self
    }

    /// 0 to 100; lower numbers are spent first. Default: 50.
    pub fn priority(mut self, priority: u8) -> Self {
        self.0.priority = Some(priority.into());
        self
    }

    /// Lets it pay an account, or all accounts with a name prefix that ends with punctuation, such as `revenue:`. A grant needs
    /// 1 to 8 of these.
    pub fn payee(mut self, account: impl Into<String>) -> Self {
        if self.0.payee.is_empty() {
            self.0.payee = account.into();
        } else {
            self.0.payees.push(account.into());
        }
        self
    }

    /// Appends several accounts or prefixes, as [`Self::payee`] does.
    pub fn payees(self, accounts: impl IntoIterator<Item = impl Into<String>>) -> Self {
        accounts.into_iter().fold(self, Self::payee)
    }

    /// Marks credit that was sold: this account receives what expires or is revoked, and the grant can be refunded.
    pub fn remainder_to(mut self, account: impl Into<String>) -> Self {
        self.0.remainder_to = account.into();
        self
    }

    /// Credits this account, in cash, if the wallet cannot take the grant.
    pub fn suspense_account(mut self, account: impl Into<String>) -> Self {
        self.0.suspense_account = account.into();
        self
    }
}

/// A limit on an account's debits. Its period and spender identify it.
#[derive(Debug, Clone, PartialEq)]
#[must_use]
pub struct SpendingLimit(wire::SpendingLimitChange);

impl SpendingLimit {
    /// The account's own limit. A new one follows the calendar in UTC.
    pub fn per(period: Period) -> Self {
        Self(wire::SpendingLimitChange {
            period: period.name().to_owned(),
            ..Default::default()
        })
    }

    /// Makes it the limit of one spender: a label, or a client such as `client/agent`.
    pub fn spender(mut self, label: impl Into<String>) -> Self {
        self.0.spender = label.into();
        self
    }

    /// Sets the start of any one window, in nanoseconds since 1970. That has no time zone, so for months in local time also
    /// set [`Self::utc_offset_minutes`].
    pub fn anchor(mut self, time: u64) -> Self {
        self.0.anchor = time;
        self
    }

    /// Sets the fixed offset of its calendar.
    pub fn utc_offset_minutes(mut self, minutes: i16) -> Self {
        self.0.utc_offset_minutes = Some(minutes.into());
        self
    }

    /// Emits an event when posted spending reaches each of up to 8 percentages of the amount, from 1 to 100. An empty list
    /// removes them. Default: an existing limit keeps its thresholds.
    pub fn thresholds(mut self, percents: impl IntoIterator<Item = u32>) -> Self {
        self.0.thresholds = Some(wire::Thresholds {
            percents: percents.into_iter().collect(),
        });
        self
    }

    /// Sets the counter of the current window. Default: an existing limit keeps its counter.
    pub fn spent(mut self, amount: impl Into<Money>) -> Self {
        self.0.spent = Some(amount.into().0);
        self
    }
}

/// A change of a wallet. Each constructor takes an idempotency key first.
#[derive(Debug, Clone, PartialEq)]
#[must_use]
pub struct WalletChange(wire::WalletChange);

impl WalletChange {
    fn new(key: String, account: String, action: Action) -> Self {
        Self(wire::WalletChange {
            key,
            account,
            action: Some(action),
            ..Default::default()
        })
    }

    /// Grants credit. The result's transfer id is the grant's id.
    pub fn grant(key: impl Into<String>, account: impl Into<String>, grant: CreditGrant) -> Self {
        Self::new(key.into(), account.into(), Action::Grant(grant.0.guarded()))
    }

    /// Returns what is neither spent nor held of a grant.
    pub fn revoke(key: impl Into<String>, grant_id: impl Into<String>) -> Self {
        Self::new(key.into(), String::new(), Action::Revoke(grant_id.into()))
    }

    /// Sets a limit. An existing one keeps its counter, unless [`SpendingLimit::spent`] is set.
    pub fn set_limit(
        key: impl Into<String>,
        account: impl Into<String>,
        amount: impl Into<Money>,
        mut limit: SpendingLimit,
    ) -> Self {
        limit.0.amount = Some(amount.into().0);
        Self::new(key.into(), account.into(), Action::Limit(limit.0))
    }

    /// Sets the counter of an existing limit and keeps its amount. Zero resets the counter.
    pub fn set_spent(
        key: impl Into<String>,
        account: impl Into<String>,
        spent: impl Into<Money>,
        limit: SpendingLimit,
    ) -> Self {
        Self::new(
            key.into(),
            account.into(),
            Action::Limit(limit.spent(spent).0),
        )
    }

    /// Sets the [thresholds](SpendingLimit::thresholds) of an existing limit and keeps its amount.
    pub fn set_thresholds(
        key: impl Into<String>,
        account: impl Into<String>,
        percents: impl IntoIterator<Item = u32>,
        limit: SpendingLimit,
    ) -> Self {
        Self::new(
            key.into(),
            account.into(),
            Action::Limit(limit.thresholds(percents).0),
        )
    }

    /// Removes a limit and its counter.
    pub fn remove_limit(
        key: impl Into<String>,
        account: impl Into<String>,
        mut limit: SpendingLimit,
    ) -> Self {
        // With either of these, the node would keep the limit.
        (limit.0.spent, limit.0.thresholds) = (None, None);
        Self::new(key.into(), account.into(), Action::Limit(limit.0))
    }

    /// Asks for an event when the posted funds and the overdraft limit together fall below an amount; zero removes the alert. By
    /// default it re-arms at that amount.
    pub fn alert(
        key: impl Into<String>,
        account: impl Into<String>,
        below: impl Into<Money>,
        rearm_at: Option<Money>,
    ) -> Self {
        let alert = wire::LowBalanceAlert {
            below: below.into().0,
            rearm_at: rearm_at.map(|level| level.0).unwrap_or_default(),
            ..Default::default()
        };
        Self::new(key.into(), account.into(), Action::Alert(alert))
    }

    /// Sets the description of a grant's or revocation's transfer.
    pub fn description(mut self, text: impl Into<String>) -> Self {
        self.0.description = text.into();
        self
    }

    /// Adds or replaces a metadata pair of that transfer.
    pub fn metadata(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.0.metadata.insert(key.into(), value.into());
        self
    }
}

impl From<WalletChange> for wire::WalletChange {
    fn from(builder: WalletChange) -> Self {
        builder.0
    }
}

impl Billing {
    /// Applies a [`WalletChange`] at most once, retrying until the deadline.
    ///
    /// # Errors
    /// See [`ItemResult`].
    pub async fn change_wallet(
        &self,
        change: impl Into<wire::WalletChange>,
    ) -> ItemResult<TransactionResult> {
        only(self.change_wallets(vec![change]).await?)
    }

    /// Applies up to 1,000 independent changes in order, with one result each.
    ///
    /// # Errors
    /// The outer [`Error`] concerns every item.
    pub async fn change_wallets(
        &self,
        changes: Vec<impl Into<wire::WalletChange>>,
    ) -> Result<Vec<ItemResult<TransactionResult>>, Error> {
        self.write(&self.client.billing_queues().wallets, changes)
            .await
    }

    /// An account's cash, grants, alert and first page of limits; `None` if the caller cannot see it.
    ///
    /// # Errors
    /// If the read fails.
    pub async fn wallet(&self, account: &str) -> Result<Option<WalletView>, Error> {
        self.wallet_page(account, "").await
    }

    /// The same with the limits of the spenders from a label on, such as [`WalletView::next_spender`].
    ///
    /// # Errors
    /// If the read fails.
    pub async fn wallet_page(
        &self,
        account: &str,
        from_spender: &str,
    ) -> Result<Option<WalletView>, Error> {
        let request = wire::GetWalletRequest {
            account: account.to_owned(),
            from_spender: from_spender.to_owned(),
            consistency: self.consistency.into(),
        };
        let call =
            |channel, request| async { WalletsClient::new(channel).get_wallet(request).await };
        Ok(self.read(self.consistency, request, call).await?.wallet)
    }
}

impl Item for wire::WalletChange {
    type Result = TransactionResult;
    type Reply = wire::TransactionResults;
    const PATH: &'static str = "/farthing.v1.Wallets/ChangeWallets";
    const FIELD: &'static str = "changes";

    fn only_ends(&self) -> bool {
        matches!(self.action, Some(Action::Revoke(_) | Action::Limit(_)))
    }

    fn results(reply: Self::Reply) -> Results<Self::Result> {
        wire::Transaction::results(reply)
    }
}
