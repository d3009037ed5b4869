//! Helpers for showing what the billing calls return.

use std::collections::BTreeMap;

use farthing_client::FieldError;

use crate::failure::{Code, Failure};

/// References in one billing lookup.
pub(super) const LOOKUP_MAX: usize = 1_000;

pub(super) fn unreadable(errors: Vec<FieldError>) -> Failure {
    let errors: Vec<String> = errors.iter().map(ToString::to_string).collect();
    Failure::new(Code::RequestRefused, "the node's response is invalid").because(errors.join("; "))
}

/// Decimal text with all decimals of its ledger: `-1.5` becomes `-1.50`.
pub(super) fn padded(amount: &str, scale: u32) -> String {
    let amount = if amount.is_empty() { "0" } else { amount };
    let (whole, decimals) = amount.split_once('.').unwrap_or((amount, ""));
    match scale as usize {
        0 => amount.to_owned(),
        width => format!("{whole}.{decimals:0<width$}"),
    }
}

/// Metadata in one table cell. JSON keeps the pairs unambiguous whatever they contain.
pub(super) fn metadata_text(metadata: &BTreeMap<String, String>) -> String {
    if metadata.is_empty() {
        return String::new();
    }
    serde_json::json!(metadata).to_string()
}
