//! Tells apart the causes that share a status, such as `exceeds_credits`.

use std::fmt;

use farthing_ledger::billing::wallet::spender_of;

use super::{Billing, StreamResult, TransactionResult, wire};
use crate::Decimal;

const STATUS: &str = "exceeds_credits";

/// Why a debit was declined. It displays as a message for users.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub enum DeclineCause {
    /// The funds cover the amount, but this spending limit does not.
    Limit(wire::SpendingLimit),
    /// The funds cover the amount only with granted credit that this payment cannot use.
    UnusableCredit,
    /// The funds that this payment can use do not cover the amount.
    InsufficientFunds,
    /// The caller may not read the account, or it has changed since.
    Unknown,
    /// A spending limit that the caller may not read does not cover the amount.
    UnreadableLimit,
    /// The debit account is frozen.
    Freeze,
    /// An account is closed.
    Closure,
}

impl DeclineCause {
    /// The cause with this name in a result, decline or error, which may also have an exceeded limit; `None` if the name is
    /// empty or unknown.
    #[must_use]
    pub fn stored(name: &str, limit: Option<&wire::SpendingLimit>) -> Option<Self> {
        Some(match name {
            "funds" => Self::InsufficientFunds,
            "unusable_credit" => Self::UnusableCredit,
            "limit" => limit.cloned().map_or(Self::UnreadableLimit, Self::Limit),
            "freeze" => Self::Freeze,
            "closure" => Self::Closure,
            _ => return None,
        })
    }

    /// The name of the cause, such as `funds`; `None` if it is unknown.
    #[must_use]
    pub fn name(&self) -> Option<&'static str> {
        Some(match self {
            Self::InsufficientFunds => "funds",
            Self::UnusableCredit => "unusable_credit",
            Self::Limit(_) | Self::UnreadableLimit => "limit",
            Self::Freeze => "freeze",
            Self::Closure => "closure",
            Self::Unknown => return None,
        })
    }

    /// A result's stored cause. For `exceeds_credits` without one, it is inferred from the result's balances and from
    /// `first_amount`, the amount of the transaction's first leg, if known. Otherwise `None`.
    #[must_use]
    pub fn of(result: &TransactionResult, first_amount: Option<&str>) -> Option<Self> {
        if let Some(stored) = Self::stored(&result.cause, result.exceeded_limit.as_ref()) {
            return Some(stored);
        }
        if result.status != STATUS {
            return None;
        }
        if let Some(limit) = &result.exceeded_limit {
            return Some(Self::Limit(limit.clone()));
        }
        // A node hides the limit from the same callers as the balance.
        let Some(account) = result.balances.first() else {
            return Some(Self::Unknown);
        };
        let free = number(&account.balance)
            .and_then(|balance| balance.checked_sub(number(&account.held)?));
        // Earlier legs change the funds that a later one finds.
        let amount = first_amount
            .filter(|_| result.failed_leg == Some(0))
            .and_then(number);
        Some(match free.zip(amount) {
            Some((free, amount)) if amount <= free => Self::UnusableCredit,
            _ => Self::InsufficientFunds,
        })
    }
}

impl fmt::Display for DeclineCause {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Limit(limit) => {
                return write!(
                    formatter,
                    "{} remains of a spending limit of {} per {}",
                    limit.remaining, limit.amount, limit.period
                );
            }
            Self::UnusableCredit => {
                "the debit account's funds include granted credit that this payment cannot use"
            }
            Self::InsufficientFunds => {
"the debit account has insufficient funds, not counting credit that this payment cannot use"
}
            Self::Unknown => {
                "the amount exceeds the debit account's usable funds or one of its spending limits"
            }
            Self::UnreadableLimit => "the amount exceeds a spending limit of the debit account",
            Self::Freeze => "the debit account is frozen",
            Self::Closure => "the account is closed",
        })
    }
}

impl Billing {
    /// Why a plain transfer, payout or other debit without a stored cause has just got `exceeds_credits`. Such a status has no details, so this
    /// reads the account as it is now. `amount` is decimal text. A failed read gives [`DeclineCause::Unknown`].
    pub async fn explain_debit(&self, account: &str, amount: &str) -> DeclineCause {
        let cause = Box::pin(self.read_cause(account, amount)).await;
        cause.unwrap_or(DeclineCause::Unknown)
    }

    /// Why a stream's funding got `exceeds_credits`; `None` for any other status. It may read the payer's account.
    pub async fn explain_stream(
        &self,
        sent: &wire::StreamChange,
        result: &StreamResult,
    ) -> Option<DeclineCause> {
        if result.status != STATUS {
            return None;
        }
        if let Some(limit) = &result.exceeded_limit {
            return Some(DeclineCause::Limit(limit.clone()));
        }
        // The account as it is now does not explain an earlier decline.
        if result.replayed {
            return Some(DeclineCause::Unknown);
        }
        if !sent.payer.is_empty() {
            return Some(self.explain_debit(&sent.payer, &sent.amount).await);
        }
        Some(match self.payment_stream(&sent.stream_id).await {
            Ok(Some(stream)) => self.explain_debit(&stream.payer_id, &sent.amount).await,
            _ => DeclineCause::Unknown,
        })
    }

    async fn read_cause(&self, account: &str, amount: &str) -> Option<DeclineCause> {
        let amount = number(amount)?;
        let view = self.account(account).await.ok()??;
        let mut needs_credit = false;
        if view.overdraft_limit.is_some() {
            let available = number(&view.available)?;
            if amount > available {
                return Some(DeclineCause::InsufficientFunds);
            }
            needs_credit = number(&view.credit)
                .is_some_and(|credit| credit > available.saturating_sub(amount));
        }
        // The debit may have been able to use the credit, but an exceeded limit is certain.
        let limit = self.exceeded_limit(account, amount).await;
        limit
            .map(DeclineCause::Limit)
            .or(needs_credit.then_some(DeclineCause::UnusableCredit))
    }

    async fn exceeded_limit(&self, account: &str, amount: Decimal) -> Option<wire::SpendingLimit> {
        let mut wallet = self.wallet(account).await.ok()??;
        let principal = self.identify().await.ok()?;
        let spender = spender_of(&principal).unwrap_or_default();
        if !wallet.next_spender.is_empty() {
            wallet
                .limits
                .extend(self.wallet_page(account, spender).await.ok()??.limits);
        }
        // Like the ledger, name the limit that resets last.
        wallet
            .limits
            .into_iter()
            .filter(|limit| limit.spender.is_empty() || limit.spender == spender)
            .filter(|limit| number(&limit.remaining).is_some_and(|remaining| amount > remaining))
            .max_by_key(|limit| (limit.resets_at == 0, limit.resets_at))
    }
}

fn number(text: &str) -> Option<Decimal> {
    Decimal::from_str_exact(text).ok()
}
