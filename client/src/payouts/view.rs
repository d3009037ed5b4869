//! Payouts as the gateway reports them.

use serde::{Deserialize, Serialize};

use super::PostalAddress;

/// A payout and its progress.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Payout {
    /// A UUID.
    pub id: String,
    /// `ready`, `sent`, `review`, `paid`, `divided`, `failed`, `cancelled` or `returned`.
    pub status: String,
    /// Decimal text in the major unit.
    pub amount: String,
    /// An ISO 4217 code.
    pub currency: String,
    /// The account that pays.
    pub debit_account_id: String,
    /// The recipient.
    pub payee_name: String,
    /// The recipient's IBAN or account number.
    pub payee_account: String,
    /// The text that the payee sees.
    pub remittance: String,
    /// The recipient's address.
    pub payee_address: Option<PostalAddress>,
    /// The ISO 11649 creditor reference.
    pub reference: Option<String>,
    /// The rail that has or paid the order.
    pub rail: Option<String>,
    /// The most recent failure, which a later attempt may have overcome.
    pub last_failure: Option<String>,
    /// The parts of a divided payout.
    pub parts: Vec<PayoutPart>,
    /// An RFC 3339 time.
    pub created_at: String,
}

/// A part of a divided payout, which is paid separately.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PayoutPart {
    /// `ready`, `sent`, `review`, `paid`, `divided`, `failed`, `cancelled` or `returned`.
    pub status: String,
    /// Decimal text in the major unit.
    pub amount: String,
    /// The rail that has or paid the order.
    pub rail: Option<String>,
    /// The most recent failure, which a later attempt may have overcome.
    pub last_failure: Option<String>,
}

/// A payout in a list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PayoutSummary {
    /// A UUID.
    pub id: String,
    /// `ready`, `sent`, `review`, `paid`, `divided`, `failed`, `cancelled` or `returned`.
    pub status: String,
    /// Decimal text in the major unit.
    pub amount: String,
    /// An ISO 4217 code.
    pub currency: String,
    /// The account that pays.
    pub debit_account_id: String,
    /// The recipient.
    pub payee_name: String,
    /// The recipient's IBAN or account number.
    pub payee_account: String,
    /// The text that the payee sees.
    pub remittance: String,
    /// When its funds were reserved, as an RFC 3339 time.
    pub reserved_at: String,
}

/// One page of a list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PayoutPage {
    /// The rows.
    pub data: Vec<PayoutSummary>,
    /// `None` on the last page.
    pub next_cursor: Option<String>,
}
