//! The fields of all requests. Each operation reads those that it needs.

use std::collections::BTreeMap;
use std::time::SystemTime;

use farthing_client::billing::Money;
use farthing_client::parse_id;
use serde::Deserialize;
use serde_json::Value;

pub(crate) type Fallible<T> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Request {
    pub(crate) op: String,
    pub(crate) deadline_ms: Option<u64>,
    pub(crate) text: String,
    pub(crate) scale: u8,
    pub(crate) endpoints: Vec<String>,
    pub(crate) identity: Option<String>,
    pub(crate) cluster_id: Option<String>,
    pub(crate) queue_bytes: Option<usize>,
    pub(crate) calls: Vec<Request>,
    pub(crate) items: Vec<Item>,
    pub(crate) ids: Vec<String>,
    pub(crate) references: Vec<String>,
    pub(crate) account: Option<String>,
    pub(crate) ledger: Option<u32>,
    pub(crate) name_prefix: String,
    pub(crate) metadata: BTreeMap<String, String>,
    pub(crate) size: u32,
    pub(crate) stale: bool,
    pub(crate) after: u64,
    pub(crate) kinds: Vec<String>,
    pub(crate) name_prefixes: Vec<String>,
    pub(crate) count: u64,
    pub(crate) edge: String,
    pub(crate) token: String,
    pub(crate) item: Item,
    pub(crate) resumed: bool,
    pub(crate) mode: String,
    pub(crate) callers: u64,
    pub(crate) batch: u64,
    pub(crate) first: u64,
    pub(crate) debit: String,
    pub(crate) credit: String,
    pub(crate) traceparent: String,
    pub(crate) api_key: Option<String>,
    pub(crate) pem: Option<Value>,
    pub(crate) numbers: Vec<u32>,
    pub(crate) transaction: Item,
    pub(crate) transfer: Item,
    /// The fields of wallets, streams, lifecycle, edge payments and payouts.
    #[serde(flatten)]
    pub(crate) more: Value,
}

impl Request {
    pub(crate) fn field(&self, name: &str) -> String {
        text(&self.more, name)
    }
}

/// An omitted text is empty.
pub(crate) fn text(object: &Value, name: &str) -> String {
    object[name].as_str().unwrap_or_default().to_owned()
}

pub(crate) fn money(object: &Value, name: &str) -> Fallible<Money> {
    Ok(text(object, name).parse()?)
}

pub(crate) fn time(text: &str) -> Fallible<SystemTime> {
    Ok(chrono::DateTime::parse_from_rfc3339(text)?.into())
}

/// A ledger, account, update, transfer, transaction or leg.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Item {
    pub(crate) number: u32,
    pub(crate) currency: String,
    pub(crate) scale: u8,
    pub(crate) id: String,
    pub(crate) ledger: u32,
    pub(crate) code: u16,
    pub(crate) flags: Vec<String>,
    pub(crate) user_data_64: u64,
    pub(crate) user_data_128: String,
    pub(crate) debit: String,
    pub(crate) credit: String,
    pub(crate) pending: String,
    pub(crate) units: Option<String>,
    pub(crate) timeout_s: u32,
    pub(crate) name: String,
    pub(crate) account: String,
    pub(crate) key: String,
    pub(crate) description: String,
    pub(crate) metadata: BTreeMap<String, String>,
    pub(crate) overdraft_limit: Option<String>,
    pub(crate) legs: Vec<Item>,
    pub(crate) kind: String,
    pub(crate) amount: Option<String>,
    pub(crate) original: String,
    pub(crate) controlling_payee: String,
    pub(crate) spender: String,
    pub(crate) fallback_accounts: Vec<String>,
    pub(crate) on_shortfall: String,
    pub(crate) cash_only: bool,
    pub(crate) settle: bool,
    pub(crate) include_balances: bool,
    pub(crate) incurred: bool,
    pub(crate) suspense_account: String,
    pub(crate) original_key: String,
    pub(crate) original_index: Option<u32>,
    pub(crate) shares: Vec<Value>,
    pub(crate) payee_bears: bool,
    pub(crate) quantities: BTreeMap<String, u64>,
    pub(crate) used_at: Option<String>,
    pub(crate) spenders: Vec<String>,
}

/// An omitted id is zero.
pub(crate) fn id(text: &str) -> Fallible<u128> {
    Ok(if text.is_empty() { 0 } else { parse_id(text)? })
}

pub(crate) fn each<T, U>(items: &[T], convert: impl Fn(&T) -> Fallible<U>) -> Fallible<Vec<U>> {
    items.iter().map(convert).collect()
}
