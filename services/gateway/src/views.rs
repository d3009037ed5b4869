//! Accounts and transfers as responses show them.

use std::collections::BTreeMap;

use chrono::{DateTime, SecondsFormat};
use farthing_client::billing::wire::TransferFlag;
use farthing_client::billing::wire::transfer::AmountChoice;
use farthing_client::billing::{
    AccountFlag, AccountView, BalanceAmounts, HoldState, LegKind, TransferView,
};
use schemars::JsonSchema;
use serde::Serialize;

use crate::wallet_views::Draw;

pub(crate) fn non_empty(text: String) -> Option<String> {
    (!text.is_empty()).then_some(text)
}

/// An exact amount with all the decimals of its ledger.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(extend("pattern" = r"^-?[0-9]+(\.[0-9]+)?$"))]
pub(crate) struct Decimal(pub(crate) String);

impl Decimal {
    pub(crate) fn new(text: &str, scale: u32) -> Self {
        let (whole, decimals) = text.split_once('.').unwrap_or((text, ""));
        let point = if scale == 0 && decimals.is_empty() {
            ""
        } else {
            "."
        };
        Self(format!(
            "{whole:0>1}{point}{decimals:0<width$}",
            width = scale as usize
        ))
    }
}

/// A UTC time with nanoseconds.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(extend("format" = "date-time"))]
pub(crate) struct Timestamp(String);

impl From<u64> for Timestamp {
    fn from(ns: u64) -> Self {
        let time = DateTime::from_timestamp_nanos(i64::try_from(ns).unwrap_or(i64::MAX));
        Self(time.to_rfc3339_opts(SecondsFormat::Nanos, true))
    }
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Totals {
    debits_pending: Decimal,
    debits_posted: Decimal,
    credits_pending: Decimal,
    credits_posted: Decimal,
}

impl Totals {
    pub(crate) fn new(amounts: Option<BalanceAmounts>, scale: u32) -> Self {
        let amounts = amounts.unwrap_or_default();
        Self {
            debits_pending: Decimal::new(&amounts.debits_pending, scale),
            debits_posted: Decimal::new(&amounts.debits_posted, scale),
            credits_pending: Decimal::new(&amounts.credits_pending, scale),
            credits_posted: Decimal::new(&amounts.credits_posted, scale),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct AccountDetails {
    id: String,
    name: Option<String>,
    /// What an unnamed account of Farthing's services is for.
    #[serde(skip_serializing_if = "Option::is_none")]
    label: Option<String>,
    ledger: u32,
    currency: Option<String>,
    code: u32,
    description: String,
    metadata: BTreeMap<String, String>,
    /// Null when debits are unlimited.
    overdraft_limit: Option<Decimal>,
    credits_must_not_exceed_debits: bool,
    closed: bool,
    /// Counts the writes of name, description, metadata and limit.
    version: u64,
    created_at: Timestamp,
}

impl From<AccountView> for AccountDetails {
    fn from(view: AccountView) -> Self {
        let account = view.account.unwrap_or_default();
        let has = |flag: AccountFlag| account.flags.contains(&i32::from(flag));
        Self {
            credits_must_not_exceed_debits: has(AccountFlag::CreditsMustNotExceedDebits),
            closed: has(AccountFlag::Closed),
            id: account.id,
            name: non_empty(view.name),
            label: non_empty(view.label),
            ledger: account.ledger,
            currency: non_empty(view.currency),
            code: account.code,
            description: view.description,
            metadata: view.metadata,
            overdraft_limit: view.overdraft_limit.map(|it| Decimal::new(&it, view.scale)),
            version: view.version,
            created_at: account.timestamp.into(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Account {
    #[serde(flatten)]
    details: AccountDetails,
    /// Posted credits minus posted debits.
    balance: Decimal,
    /// The balance minus open holds, plus the overdraft limit. With `credits_must_not_exceed_debits`: posted debits minus all credits.
    available: Decimal,
    /// The granted credit that is part of `available`. Absent without grants.
    #[serde(skip_serializing_if = "Option::is_none")]
    credit: Option<Decimal>,
    totals: Totals,
    /// What a payer quotes in a bank transfer to top it up (ISO 11649), if it is a wallet of a rail with deposits.
    deposit_reference: String,
    /// `open`, `frozen` or `closed`. `closed` is true for the last two.
    state: String,
}

impl From<AccountView> for Account {
    fn from(view: AccountView) -> Self {
        let amounts = view.account.clone().map(|it| BalanceAmounts {
            debits_pending: it.debits_pending,
            debits_posted: it.debits_posted,
            credits_pending: it.credits_pending,
            credits_posted: it.credits_posted,
        });
        let reference = view.account.as_ref().and_then(|account| {
            let id = farthing_client::AccountId(farthing_client::parse_id(&account.id).ok()?);
            Some(farthing_rails::cash::reference::of(
                id,
                account.timestamp,
            ))
        });
        Self {
            state: view.state.clone(),
            deposit_reference: reference.unwrap_or_default(),
            balance: Decimal::new(&view.balance, view.scale),
            available: Decimal::new(&view.available, view.scale),
            credit: (!view.credit.is_empty()).then(|| Decimal::new(&view.credit, view.scale)),
            totals: Totals::new(amounts, view.scale),
            details: view.into(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
struct Hold {
    #[schemars(extend("enum" = ["open", "posted", "voided", "expired", "unknown"]))]
    state: &'static str,
    posted_amount: Option<Decimal>,
    /// The capture or void that ended it.
    resolved_by: Option<String>,
    expires_at: Option<Timestamp>,
    /// Whether only the credit account can capture or void it.
    payee_controls: bool,
    /// Whether it keeps an account frozen or closed while it is open.
    closes_account: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Transfer {
    id: String,
    #[schemars(extend("enum" = ["transfer", "hold", "capture", "void", "refund"]))]
    kind: &'static str,
    amount: Decimal,
    currency: Option<String>,
    debit_account_id: String,
    debit_account_name: Option<String>,
    credit_account_id: String,
    credit_account_name: Option<String>,
    ledger: u32,
    code: u32,
    /// The idempotency key, shown only to the principal that sent it.
    key: Option<String>,
    description: String,
    metadata: BTreeMap<String, String>,
    /// The current state of a hold. Null in events.
    hold: Option<Hold>,
    /// What a capture, settlement, void or refund refers to.
    original_id: Option<String>,
    /// The total of its refunds so far. Null in events.
    refunded: Option<Decimal>,
    #[serde(flatten)]
    draw: Draw,
    /// The label that it was spent under; absent if there is none, or the key may not read the wallet.
    #[serde(skip_serializing_if = "Option::is_none")]
    spender: Option<String>,
    /// For `/v1/lookup/transactions/{id}`. Null until the nodes are upgraded.
    transaction_id: Option<String>,
    /// What Farthing booked it for, such as "Payout"; absent for an ordinary payment.
    #[serde(skip_serializing_if = "Option::is_none")]
    label: Option<String>,
    /// What the debit account is for, if it belongs to one of Farthing's services.
    #[serde(skip_serializing_if = "Option::is_none")]
    debit_account_label: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    credit_account_label: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    payout_id: Option<String>,
    created_at: Timestamp,
}

impl Transfer {
    pub(crate) fn in_event(view: TransferView) -> Self {
        Self {
            hold: None,
            refunded: None,
            ..view.into()
        }
    }
}

impl From<TransferView> for Transfer {
    fn from(view: TransferView) -> Self {
        let scale = view.scale;
        let kind = match view.kind() {
            LegKind::Transfer => "transfer",
            LegKind::Hold => "hold",
            LegKind::Capture => "capture",
            LegKind::Void => "void",
            LegKind::Refund => "refund",
        };
        let closes_account = view
            .transfer
            .iter()
            .flat_map(|transfer| transfer.flags())
            .any(|flag| {
                matches!(
                    flag,
                    TransferFlag::ClosingDebit | TransferFlag::ClosingCredit
                )
            });
        let hold = view.hold.map(|hold| Hold {
            closes_account,
            payee_controls: hold.payee_controls,
            state: match hold.state() {
                HoldState::Open => "open",
                HoldState::Posted => "posted",
                HoldState::Voided => "voided",
                HoldState::Expired => "expired",
                HoldState::Unspecified => "unknown",
            },
            posted_amount: non_empty(hold.posted_amount).map(|it| Decimal::new(&it, scale)),
            resolved_by: non_empty(hold.resolved_by),
            expires_at: (hold.expires_at != 0).then(|| hold.expires_at.into()),
        });
        let transfer = view.transfer.unwrap_or_default();
        // The other choices occur only in requests.
        let amount = match &transfer.amount_choice {
            Some(AmountChoice::Amount(amount)) => amount.as_str(),
            _ => "",
        };
        Self {
            id: transfer.id,
            kind,
            amount: Decimal::new(amount, scale),
            currency: non_empty(view.currency),
            debit_account_id: transfer.debit_account_id,
            debit_account_name: non_empty(view.debit_account_name),
            credit_account_id: transfer.credit_account_id,
            credit_account_name: non_empty(view.credit_account_name),
            ledger: transfer.ledger,
            code: transfer.code,
            key: non_empty(view.key),
            description: view.description,
            metadata: view.metadata,
            hold,
            original_id: non_empty(view.original_id),
            draw: view.draw.into(),
            spender: non_empty(view.spender),
            transaction_id: non_empty(view.transaction_id),
            label: non_empty(view.label),
            debit_account_label: non_empty(view.debit_account_label),
            credit_account_label: non_empty(view.credit_account_label),
            payout_id: non_empty(view.payout_id),
            refunded: Some(Decimal::new(&view.refunded, scale)),
            created_at: transfer.timestamp.into(),
        }
    }
}
