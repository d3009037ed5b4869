//! Builders of new payouts and filters. The gateway checks their fields.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::escape;
use crate::billing::Money;

/// The sender or recipient, as banks know it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[must_use]
pub struct Party {
    name: String,
    account: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    bank: Option<String>,
}

impl Party {
    /// `account` is an IBAN or an account number.
    pub fn new(name: impl Into<String>, account: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            account: account.into(),
            bank: None,
        }
    }

    /// Sets the BIC or routing number, which an IBAN does not need.
    pub fn bank(mut self, bank: impl Into<String>) -> Self {
        self.bank = Some(bank.into());
        self
    }
}

/// A postal address in Latin script. Only the town and country are required.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PostalAddress {
    /// Up to 70 characters.
    pub street: String,
    /// Up to 16 characters.
    pub building_number: String,
    /// Up to 16 characters.
    pub postal_code: String,
    /// Up to 35 characters.
    pub town: String,
    /// The state or province, of up to 35 characters.
    pub region: String,
    /// An upper-case ISO 3166-1 code, such as `CH`.
    pub country: String,
}

/// A payout to start.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[must_use]
pub struct NewPayout {
    debit_account: String,
    amount: String,
    currency: String,
    payer: Party,
    payee: Party,
    #[serde(skip_serializing_if = "Option::is_none")]
    payee_address: Option<PostalAddress>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reference: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    remittance: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<u16>,
    #[serde(skip_serializing_if = "Option::is_none")]
    deadline_s: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rail: Option<String>,
}

impl NewPayout {
    /// Pays from an account, given by name or id. `currency` is the ISO 4217 code of its ledger.
    pub fn new(
        debit_account: impl Into<String>,
        amount: impl Into<Money>,
        currency: impl Into<String>,
        payer: Party,
        payee: Party,
    ) -> Self {
        Self {
            debit_account: debit_account.into(),
            amount: amount.into().to_string(),
            currency: currency.into(),
            payer,
            payee,
            payee_address: None,
            reference: None,
            remittance: None,
            code: None,
            deadline_s: None,
            rail: None,
        }
    }

    /// Sets the payee's address.
    pub fn payee_address(mut self, address: PostalAddress) -> Self {
        self.payee_address = Some(address);
        self
    }

    /// Sets an ISO 11649 creditor reference, which ISO 20022 rails send instead of the remittance text.
    pub fn reference(mut self, reference: impl Into<String>) -> Self {
        self.reference = Some(reference.into());
        self
    }

    /// Sets the text that the payee sees, of up to 140 characters.
    pub fn remittance(mut self, text: impl Into<String>) -> Self {
        self.remittance = Some(text.into());
        self
    }

    /// Sets the code of its transfers. Default: 1.
    pub fn code(mut self, code: u16) -> Self {
        self.code = Some(code);
        self
    }

    /// Sets how long workers keep trying, up to 30 days. Default: one day.
    pub fn deadline_s(mut self, seconds: u32) -> Self {
        self.deadline_s = Some(seconds);
        self
    }

    /// Allows only this rail.
    pub fn rail(mut self, rail: impl Into<String>) -> Self {
        self.rail = Some(rail.into());
        self
    }
}

/// Selects payouts. The default is all of the caller's, oldest first.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[must_use]
pub struct PayoutFilter(BTreeMap<&'static str, String>);

impl PayoutFilter {
    /// Selects a debit account, by name or id.
    pub fn account(mut self, account: impl Into<String>) -> Self {
        self.0.insert("account", account.into());
        self
    }

    /// Selects a [status](super::Payout::status).
    pub fn status(mut self, status: impl Into<String>) -> Self {
        self.0.insert("status", status.into());
        self
    }

    /// Selects a ledger.
    pub fn ledger(mut self, ledger: u32) -> Self {
        self.0.insert("ledger", ledger.to_string());
        self
    }

    /// Lists the newest first.
    pub fn reversed(mut self) -> Self {
        self.0.insert("order", "desc".to_owned());
        self
    }

    /// Sets the rows per page, 1 to 250. Default: 100.
    pub fn page_size(mut self, rows: u32) -> Self {
        self.0.insert("limit", rows.to_string());
        self
    }

    /// Continues at a page's `next_cursor`.
    pub fn cursor(mut self, cursor: impl Into<String>) -> Self {
        self.0.insert("cursor", cursor.into());
        self
    }

    pub(super) fn query(&self) -> String {
        let pairs: Vec<_> = self
            .0
            .iter()
            .map(|(name, value)| format!("{name}={}", escape(value)))
            .collect();
        format!("?{}", pairs.join("&"))
    }
}
