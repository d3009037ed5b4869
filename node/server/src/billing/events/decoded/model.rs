//! The JSON form of decoded events. `proto/decoded-event.schema.json` describes each field.

use std::borrow::Cow;
use std::collections::BTreeMap;

use farthing_proto::convert::id::format_id;
use farthing_proto::decoded::Kind;
use serde::Serialize;

use super::scalars::{Decimal, Id, Metadata, Time};
use super::schedule::{Payee, PayoutRun};
use super::wallet::Wallet;

/// The protocol promises that `kind` comes first.
#[derive(Serialize)]
pub(super) struct Event<'a> {
    pub(super) kind: Kind,
    pub(super) sequence: u64,
    pub(super) time: Time,
    #[serde(flatten)]
    pub(super) object: Object<'a>,
    pub(super) legs: &'a [Leg],
    pub(super) balances: &'a [Balance],
}

/// What an event is about.
#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Object<'a> {
    Ledger(Ledger),
    Account(Account<'a>),
    Transaction(Transaction<'a>),
    Stream(Box<Stream>),
    Payout(Payout),
    Deposit(Deposit),
    Wallet(Box<Wallet>),
    Payee(Payee),
    PayoutRun(PayoutRun),
}

impl Object<'_> {
    pub(super) fn subject(&self) -> String {
        let (prefix, id) = match self {
            Self::Ledger(ledger) => return format!("ledger/{}", ledger.number),
            Self::Account(account) => ("account/", account.id),
            Self::Transaction(transaction) => ("transaction/", transaction.id),
            Self::Stream(stream) => ("stream/", stream.id),
            Self::Payout(payout) => ("payout/", payout.id),
            Self::Deposit(deposit) => ("deposit/", deposit.id),
            Self::Wallet(wallet) => ("account/", wallet.account_id),
            Self::Payee(payee) => ("account/", payee.account_id),
            Self::PayoutRun(run) => return format!("payout_run/{}", run.id),
        };
        [prefix, &format_id(id.0)].concat()
    }
}

#[derive(Serialize)]
pub(super) struct Ledger {
    pub(super) number: u32,
    pub(super) currency: Option<String>,
    pub(super) scale: u8,
}

#[derive(Serialize)]
pub(super) struct Account<'a> {
    pub(super) id: Id,
    pub(super) name: Option<String>,
    pub(super) ledger: u32,
    pub(super) currency: Option<String>,
    pub(super) code: u16,
    pub(super) description: &'a str,
    pub(super) metadata: Metadata<'a>,
    pub(super) overdraft_limit: Option<Decimal>,
    pub(super) credits_must_not_exceed_debits: bool,
    pub(super) closed: bool,
    pub(super) version: u64,
    #[serde(flatten)]
    pub(super) user_data: UserData,
}

#[derive(Serialize)]
pub(super) struct Transaction<'a> {
    pub(super) id: Id,
    pub(super) key: Option<Cow<'a, str>>,
    pub(super) principal: Option<&'a str>,
    pub(super) description: &'a str,
    pub(super) metadata: Metadata<'a>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) quantities: BTreeMap<&'a str, u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) used_at: Option<Time>,
    pub(super) linked: bool,
}

#[derive(Clone, Copy, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum LegKind {
    Transfer,
    Refund,
    Hold,
    Capture,
    Void,
    Expiry,
    Share,
}

#[derive(Serialize)]
pub(super) struct Leg {
    pub(super) id: Id,
    pub(super) kind: LegKind,
    /// It only marks the beginning or end of a freeze.
    #[serde(skip)]
    pub(super) marks_freeze: bool,
    pub(super) amount: Decimal,
    pub(super) currency: Option<String>,
    pub(super) ledger: u32,
    pub(super) code: u16,
    pub(super) debit_account_id: Id,
    pub(super) debit_account_name: Option<String>,
    pub(super) credit_account_id: Id,
    pub(super) credit_account_name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) original_id: Option<Id>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) expires_at: Option<Time>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) payout_id: Option<Id>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) credit_amount: Option<Decimal>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) shortfall: Option<Decimal>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) debt: Option<Decimal>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) grants: Vec<GrantPart>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) spender: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) spenders: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) label: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) debit_account_label: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) credit_account_label: Option<String>,
    #[serde(flatten)]
    pub(super) user_data: UserData,
}

#[derive(Serialize)]
pub(super) struct GrantPart {
    pub(super) grant_id: Id,
    pub(super) amount: Decimal,
}

#[derive(Serialize)]
pub(super) struct UserData {
    #[serde(skip_serializing_if = "Option::is_none")]
    user_data_128: Option<Id>,
    #[serde(skip_serializing_if = "Option::is_none")]
    user_data_64: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    user_data_32: Option<u32>,
}

impl UserData {
    pub(super) fn new(bits_128: u128, bits_64: u64, bits_32: u32) -> Self {
        Self {
            user_data_128: Id::unless_zero(bits_128),
            user_data_64: (bits_64 != 0).then(|| bits_64.to_string()),
            user_data_32: (bits_32 != 0).then_some(bits_32),
        }
    }
}

#[derive(Serialize)]
pub(super) struct Balance {
    pub(super) account_id: Id,
    pub(super) name: Option<String>,
    pub(super) ledger: u32,
    pub(super) balance: Decimal,
    pub(super) debits_posted: Decimal,
    pub(super) credits_posted: Decimal,
    pub(super) debits_pending: Decimal,
    pub(super) credits_pending: Decimal,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) state: Option<State>,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum State {
    Open,
    Frozen,
    Closed,
}

#[derive(Serialize)]
pub(super) struct Stream {
    pub(super) id: Id,
    pub(super) state: &'static str,
    pub(super) ledger: u32,
    pub(super) currency: Option<String>,
    pub(super) payer_id: Id,
    pub(super) payer_name: Option<String>,
    pub(super) payee_id: Id,
    pub(super) payee_name: Option<String>,
    pub(super) rate: Decimal,
    pub(super) funded: Decimal,
    pub(super) paid: Decimal,
    pub(super) due: Decimal,
    pub(super) remaining: Decimal,
    pub(super) refunded: Decimal,
    pub(super) arrears: Decimal,
    pub(super) runs_dry_at: Option<Time>,
}

#[derive(Serialize)]
pub(super) struct Payout {
    pub(super) id: Id,
    pub(super) status: String,
    pub(super) amount: Decimal,
    pub(super) currency: Option<String>,
    pub(super) ledger: u32,
    pub(super) debit_account_id: Id,
    pub(super) debit_account_name: Option<String>,
    pub(super) payee_name: String,
    pub(super) remittance: String,
    pub(super) rail: Option<String>,
    pub(super) last_failure: Option<String>,
    pub(super) parts: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) run_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) payee_fee: Option<Decimal>,
}

#[derive(Serialize)]
pub(super) struct Deposit {
    pub(super) id: Id,
    pub(super) rail: Option<String>,
    pub(super) bank_reference: Option<String>,
    pub(super) remittance: Option<String>,
    pub(super) reason: Option<String>,
}
