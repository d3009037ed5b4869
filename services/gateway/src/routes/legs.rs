//! The legs of a transaction.

use farthing_client::billing::wire::share::Size;
use farthing_client::billing::{LegKind, wire};
use farthing_ledger::billing::LEGS_MAX;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::json::Object;
use crate::scalars::{AccountRef, Amount, Code, Id, Index, Key, Percent, Positive};

/// If funds or limits do not cover the amount: decline (the default), collect what there is, or record debt (for a settlement or refund). A settlement collects unless it records debt.
#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum OnShortfall {
    Decline,
    Collect,
    Debt,
}

/// A part of what a leg collects, which its payee passes on to `account`.
#[derive(Deserialize, JsonSchema)]
#[serde(
    untagged,
    deny_unknown_fields,
    expecting = "expected a share: an `account`, and either a `percent` or an `amount` as a decimal string"
)]
pub(super) enum NewShare {
    /// A percentage of what was collected, rounded down.
    Percent {
        account: AccountRef,
        percent: Percent,
    },
    /// At most this amount.
    Amount { account: AccountRef, amount: Amount },
}

#[derive(Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "snake_case", deny_unknown_fields)]
#[schemars(transform = crate::original::split_legs)]
pub(super) enum Leg {
    /// Moves the amount from the debit account to the credit account.
    Transfer {
        debit_account: AccountRef,
        credit_account: AccountRef,
        amount: Amount,
        code: Option<Code>,
        /// Accounts that pay, in order, what the debit account cannot. Each adds a transfer.
        fallback_accounts: Option<Vec<AccountRef>>,
        on_shortfall: Option<OnShortfall>,
        /// Whether it spends no granted credit; false by default.
        cash_only: Option<bool>,
        /// It has already happened: book it in full despite limits, freezes and closures, as debt if necessary. Needs `record_debt`.
        incurred: Option<bool>,
        /// Receives the amount if the credit account cannot take it. The movement is then `suspended`.
        suspense_account: Option<AccountRef>,
        /// What the payee passes on, in order, from what was collected. Up to 16, and each adds a transfer.
        shares: Option<Vec<Object<NewShare>>>,
    },
    /// Reserves the amount, for ever unless it has a timeout.
    Hold {
        debit_account: AccountRef,
        credit_account: AccountRef,
        amount: Amount,
        code: Option<Code>,
        timeout_s: Option<Positive>,
        /// Whether only the credit account can capture or void it; false by default.
        payee_controls: Option<bool>,
        on_shortfall: Option<OnShortfall>,
        /// Whether it spends no granted credit; false by default.
        cash_only: Option<bool>,
    },
    /// Posts a hold, in full by default, and releases the rest.
    Capture {
        original_id: Option<Id>,
        /// In place of `original_id`: the idempotency key of your transaction.
        original_key: Option<Key>,
        /// The original's position in the `transfer_ids` of its key. Required if several transfers qualify.
        original_index: Option<Index>,
        amount: Option<Amount>,
        /// What the payee passes on, in order, from what was collected. Up to 16, and each adds a transfer.
        shares: Option<Vec<Object<NewShare>>>,
    },
    /// Releases a hold.
    Void {
        original_id: Option<Id>,
        /// In place of `original_id`: the idempotency key of your transaction.
        original_key: Option<Key>,
        /// The original's position in the `transfer_ids` of its key. Required if several transfers qualify.
        original_index: Option<Index>,
    },
    /// Refunds a payment, by default all that remains.
    Refund {
        original_id: Option<Id>,
        /// In place of `original_id`: the idempotency key of your transaction.
        original_key: Option<Key>,
        /// The original's position in the `transfer_ids` of its key. Required if several transfers qualify.
        original_index: Option<Index>,
        amount: Option<Amount>,
        on_shortfall: Option<OnShortfall>,
        /// It has already happened: book it in full despite limits, freezes and closures, as debt if necessary. Needs `record_debt`.
        incurred: Option<bool>,
        /// Whether the payee pays all of it. By default, the payment's shares come back in proportion.
        payee_bears: Option<bool>,
    },
    /// Ends a hold at its actual cost, also above it or after its expiry. What it cannot collect is its `shortfall`.
    Settle {
        original_id: Option<Id>,
        /// In place of `original_id`: the idempotency key of your transaction.
        original_key: Option<Key>,
        /// The original's position in the `transfer_ids` of its key. Required if several transfers qualify.
        original_index: Option<Index>,
        amount: Amount,
        on_shortfall: Option<OnShortfall>,
        /// It has already happened: book it in full despite limits, freezes and closures, as debt if necessary. Needs `record_debt`.
        incurred: Option<bool>,
        /// What the payee passes on, in order, from what was collected. Up to 16, and each adds a transfer.
        shares: Option<Vec<Object<NewShare>>>,
    },
}

/// Checks what the schema requires of a transaction's legs, beyond their types.
pub(super) fn check(legs: &[Object<Leg>]) -> Result<(), String> {
    if !(1..=LEGS_MAX).contains(&legs.len()) {
        return Err(format!("legs: expected 1 to {LEGS_MAX}"));
    }
    let lacks_original = |Object(leg): &Object<Leg>| match leg {
        Leg::Transfer { .. } | Leg::Hold { .. } => false,
        Leg::Capture {
            original_id,
            original_key,
            ..
        }
        | Leg::Void {
            original_id,
            original_key,
            ..
        }
        | Leg::Refund {
            original_id,
            original_key,
            ..
        }
        | Leg::Settle {
            original_id,
            original_key,
            ..
        } => original_id.is_none() && original_key.is_none(),
    };
    legs.iter()
        .position(lacks_original)
        .map_or(Ok(()), |index| {
            Err(format!(
                "legs[{index}]: missing field `original_id` or `original_key`"
            ))
        })
}

fn policy(on_shortfall: Option<OnShortfall>) -> i32 {
    i32::from(match on_shortfall {
        None | Some(OnShortfall::Decline) => wire::OnShortfall::Decline,
        Some(OnShortfall::Collect) => wire::OnShortfall::Collect,
        Some(OnShortfall::Debt) => wire::OnShortfall::Debt,
    })
}

fn wire_shares(shares: Option<Vec<Object<NewShare>>>) -> Vec<wire::Share> {
    let shares = shares.into_iter().flatten().map(|Object(share)| {
        let (account, size) = match share {
            NewShare::Percent { account, percent } => (account, Size::Percent(percent.0)),
            NewShare::Amount { account, amount } => (account, Size::Amount(amount.0)),
        };
        wire::Share {
            account: account.0,
            size: Some(size),
        }
    });
    shares.collect()
}

fn follow_up(
    kind: LegKind,
    id: Option<Id>,
    key: Option<Key>,
    index: Option<Index>,
    amount: Option<Amount>,
) -> wire::Leg {
    wire::Leg {
        kind: kind.into(),
        original_id: id.unwrap_or_default().0,
        original_key: key.unwrap_or_default().0,
        original_index: index.map(|index| index.0),
        amount: amount.map(|amount| amount.0),
        ..Default::default()
    }
}

impl From<Leg> for wire::Leg {
    fn from(leg: Leg) -> Self {
        match leg {
            Leg::Transfer {
                debit_account,
                credit_account,
                amount,
                code,
                fallback_accounts,
                on_shortfall,
                cash_only,
                incurred,
                suspense_account,
                shares,
            } => Self {
                debit_account: debit_account.0,
                credit_account: credit_account.0,
                amount: Some(amount.0),
                code: code.unwrap_or_default().0,
                fallback_accounts: fallback_accounts
                    .into_iter()
                    .flatten()
                    .map(|account| account.0)
                    .collect(),
                on_shortfall: policy(on_shortfall),
                cash_only: cash_only == Some(true),
                incurred: incurred == Some(true),
                suspense_account: suspense_account.unwrap_or_default().0,
                shares: wire_shares(shares),
                ..Self::default()
            },
            Leg::Hold {
                debit_account,
                credit_account,
                amount,
                code,
                timeout_s,
                payee_controls,
                on_shortfall,
                cash_only,
            } => {
                let mut hold = Self::from(Leg::Transfer {
                    debit_account,
                    credit_account,
                    amount,
                    code,
                    fallback_accounts: None,
                    incurred: None,
                    suspense_account: None,
                    shares: None,
                    on_shortfall,
                    cash_only,
                });
                hold.set_kind(LegKind::Hold);
                hold.timeout_s = timeout_s.unwrap_or_default().0;
                if payee_controls == Some(true) {
                    hold.controlling_payee = std::mem::take(&mut hold.credit_account);
                }
                hold
            }
            Leg::Capture {
                original_id,
                original_key,
                original_index,
                amount,
                shares,
            } => Self {
                shares: wire_shares(shares),
                ..follow_up(
                    LegKind::Capture,
                    original_id,
                    original_key,
                    original_index,
                    amount,
                )
            },
            Leg::Settle {
                original_id,
                original_key,
                original_index,
                amount,
                on_shortfall,
                incurred,
                shares,
            } => Self {
                incurred: incurred == Some(true),
                settle: true,
                shares: wire_shares(shares),
                on_shortfall: policy(on_shortfall),
                ..follow_up(
                    LegKind::Capture,
                    original_id,
                    original_key,
                    original_index,
                    Some(amount),
                )
            },
            Leg::Void {
                original_id,
                original_key,
                original_index,
            } => follow_up(
                LegKind::Void,
                original_id,
                original_key,
                original_index,
                None,
            ),
            Leg::Refund {
                original_id,
                original_key,
                original_index,
                amount,
                on_shortfall,
                incurred,
                payee_bears,
            } => Self {
                incurred: incurred == Some(true),
                payee_bears: payee_bears == Some(true),
                on_shortfall: policy(on_shortfall),
                ..follow_up(
                    LegKind::Refund,
                    original_id,
                    original_key,
                    original_index,
                    amount,
                )
            },
        }
    }
}
