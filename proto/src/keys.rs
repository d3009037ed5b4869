//! The ids and content fingerprints of keyed requests, which nodes and edges derive alike. Both are stored, so they must never change.

use farthing_ledger::billing::{LEGS_MAX, Notes, dated};
use sha2::{Digest as _, Sha256};
use xxhash_rust::xxh3::xxh3_128;

use crate::convert::id::parse_id;
use crate::v1::{self, share::Size};

/// The id of a key of this kind. A key space has no zero byte. The id leaves room for the legs of a transaction.
pub fn derive(secret: u128, kind: u8, key_space: &str, key: &str) -> u128 {
    let hash = Sha256::new_with_prefix(secret.to_le_bytes())
        .chain_update([kind])
        .chain_update(key_space)
        .chain_update([0])
        .chain_update(key)
        .finalize();
    u128::from_le_bytes(std::array::from_fn(|at| hash[at])) & !(LEGS_MAX as u128 - 1)
}

/// `dated_from` is [`dated::SETTING_FROM`]; `None` below feature level 5.
pub fn transaction_id(secret: u128, dated_from: Option<u64>, key_space: &str, key: &str) -> u128 {
    let permanent = derive(secret, b't', key_space, key);
    let is_dated = |second: &u32| dated_from.is_some_and(|from| from <= (*second).into());
    let second = dated::key_second(key).filter(is_dated);
    second.map_or(permanent, |second| dated::id(second, permanent))
}

/// What a transaction stores of its fingerprint from feature level 5, and so what a repeat compares.
pub fn short(fingerprint: u128) -> u128 {
    fingerprint & u128::from(u64::MAX)
}

/// The content of a request as written, so that it is the same whether or not its accounts exist. It only tells one
/// principal's requests apart, and need not resist attacks.
#[derive(Clone)]
pub struct Fingerprint(Vec<u8>);

impl Fingerprint {
    /// Starts with the description and metadata.
    pub fn new(notes: &Notes<'_>) -> Self {
        let mut content = notes.to_bytes();
        // Enough for a settlement with a share.
        content.reserve(320);
        Self(content)
    }

    /// Adds a number.
    pub fn number(&mut self, number: impl Into<u64>) -> &mut Self {
        self.0.extend_from_slice(&number.into().to_le_bytes());
        self
    }

    /// Adds text, or its absence.
    pub fn text(&mut self, text: Option<&str>) -> &mut Self {
        self.number(text.map_or(0, |it| it.len() as u64 + 1));
        self.0
            .extend_from_slice(text.unwrap_or_default().as_bytes());
        self
    }

    /// A name, or an id in any spelling.
    pub fn reference(&mut self, text: &str) -> &mut Self {
        match parse_id(text) {
            Ok(id) => self.text(None).number(id as u64).number((id >> 64) as u64),
            Err(_) => self.text(Some(text)),
        }
    }

    /// Ignores zeros that do not change the value.
    pub fn amount(&mut self, text: Option<&str>) -> &mut Self {
        let parts = text.map(|it| it.split_once('.').unwrap_or((it, "")));
        self.text(parts.map(|it| it.0.trim_start_matches('0')))
            .text(parts.map(|it| it.1.trim_end_matches('0')))
    }

    /// The hash.
    pub fn finish(&self) -> u128 {
        xxh3_128(&self.0)
    }
}

/// The fingerprint of a transaction with these notes. A risk decline does not count.
pub fn fingerprint(sent: &v1::Transaction, notes: &Notes<'_>) -> u128 {
    let mut content = Fingerprint::new(notes);
    for leg in &sent.legs {
        for reference in [
            &leg.debit_account,
            &leg.credit_account,
            &leg.original_id,
            &leg.user_data_128,
        ] {
            content.reference(reference);
        }
        for number in [
            leg.kind.unsigned_abs(),
            leg.code,
            leg.timeout_s,
            leg.ledger,
            leg.user_data_32,
        ] {
            content.number(number);
        }
        let declined = leg.risk_decline.as_ref().map(|it| it.amount.as_str());
        content
            .number(leg.user_data_64)
            .amount(declined.or(leg.amount.as_deref()));
        if !leg.controlling_payee.is_empty() {
            content.reference(&leg.controlling_payee);
        }
    }
    add_wallet_terms(sent, &mut content);
    add_usage(sent, &mut content);
    content.finish()
}

/// The transaction that a keyed payment at an edge stands for. Each account is given by its name if it has one.
pub fn edge_payment(payer: &str, payee: &str, amount: &str, code: u16) -> v1::Transaction {
    let leg = v1::Leg {
        debit_account: payer.to_owned(),
        credit_account: payee.to_owned(),
        amount: Some(amount.to_owned()),
        code: if code == 1 { 0 } else { code.into() },
        ..Default::default()
    };
    v1::Transaction {
        legs: vec![leg],
        ..Default::default()
    }
}

/// Adds the wallet fields. A request without any keeps its released fingerprint.
fn add_wallet_terms(sent: &v1::Transaction, content: &mut Fingerprint) {
    for (number, leg) in (0_u8..).zip(&sent.legs) {
        if leg.incurred || !leg.suspense_account.is_empty() || !leg.original_key.is_empty() {
            content
                .text(Some("wallet rules"))
                .number(number)
                .number(leg.incurred)
                .reference(&leg.suspense_account)
                .text(Some(&leg.original_key))
                .number(leg.original_index.map_or(u64::MAX, u64::from));
        }
        if leg.payee_bears {
            content.text(Some("payee bears")).number(number);
        }
        for share in &leg.shares {
            let (unit, size) = match &share.size {
                Some(Size::Percent(percent)) => ("percent share", percent.as_str()),
                Some(Size::Amount(amount)) => ("share", amount.as_str()),
                None => ("share", ""),
            };
            content
                .text(Some(unit))
                .number(number)
                .reference(&share.account)
                .amount(Some(size));
        }
    }
    if sent.spender().is_empty()
        && !sent
            .legs
            .iter()
            .any(|leg| leg.is_flexible() || leg.cash_only)
    {
        return;
    }
    content
        .text(Some("wallet terms"))
        .text(Some(sent.spender()));
    for leg in &sent.legs {
        content
            .number(leg.on_shortfall.unsigned_abs())
            .number(leg.cash_only)
            .number(leg.settle)
            .number(leg.fallback_accounts.len() as u64);
        for account in &leg.fallback_accounts {
            content.reference(account);
        }
    }
}

/// Adds the labels, quantities, time of use and nonce. A request without any keeps its released fingerprint.
fn add_usage(sent: &v1::Transaction, content: &mut Fingerprint) {
    for label in &sent.spenders {
        content.text(Some("spender")).text(Some(label));
    }
    for (name, value) in &sent.quantities {
        content
            .text(Some("quantity"))
            .text(Some(name))
            .number(*value);
    }
    for (name, number) in [("used at", sent.used_at), ("nonce", sent.nonce)] {
        if number != 0 {
            content.text(Some(name)).number(number);
        }
    }
}
