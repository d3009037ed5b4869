//! The legs of a transaction.

use farthing_client::billing::{LegKind, wire};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::scalars::{AccountRef, Amount, Code, Id, Positive};

/// If funds or limits do not cover the amount: decline (the default), collect what there is, or record debt (for a settlement or refund).
#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum OnShortfall {
    Decline,
    Collect,
    Debt,
}

#[derive(Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "snake_case", deny_unknown_fields)]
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
        original_id: Id,
        amount: Option<Amount>,
    },
    /// Releases a hold.
    Void { original_id: Id },
    /// Refunds a transfer or capture, by default all that remains.
    Refund {
        original_id: Id,
        amount: Option<Amount>,
        on_shortfall: Option<OnShortfall>,
    },
    /// Ends a hold at its actual cost, also above it or after its expiry.
    Settle {
        original_id: Id,
        amount: Amount,
        on_shortfall: Option<OnShortfall>,
    },
}

fn policy(on_shortfall: Option<OnShortfall>) -> i32 {
    i32::from(match on_shortfall {
        None | Some(OnShortfall::Decline) => wire::OnShortfall::Decline,
        Some(OnShortfall::Collect) => wire::OnShortfall::Collect,
        Some(OnShortfall::Debt) => wire::OnShortfall::Debt,
    })
}

fn follow_up(kind: LegKind, original: Id, amount: Option<Amount>) -> wire::Leg {
    wire::Leg {
        kind: kind.into(),
        original_id: original.0,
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
                amount,
            } => follow_up(LegKind::Capture, original_id, amount),
            Leg::Settle {
                original_id,
                amount,
                on_shortfall,
            } => Self {
                settle: true,
                on_shortfall: policy(on_shortfall),
                ..follow_up(LegKind::Capture, original_id, Some(amount))
            },
            Leg::Void { original_id } => follow_up(LegKind::Void, original_id, None),
            Leg::Refund {
                original_id,
                amount,
                on_shortfall,
            } => Self {
                on_shortfall: policy(on_shortfall),
                ..follow_up(LegKind::Refund, original_id, amount)
            },
        }
    }
}
