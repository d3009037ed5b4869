//! Helpers for showing what the billing calls return.

use std::collections::BTreeMap;

use farthing_client::FieldError;
use farthing_views::{Decimal, Format as _, Plain, is_zero};
use serde::{Serialize, Serializer};

use super::values::moment_text;
use crate::failure::{Code, Failure};

/// References in one billing lookup.
pub(super) const LOOKUP_MAX: usize = 1_000;

pub(super) fn unreadable(errors: Vec<FieldError>) -> Failure {
    let errors: Vec<String> = errors.iter().map(ToString::to_string).collect();
    Failure::new(Code::RequestRefused, "the node's response is invalid").because(errors.join("; "))
}

/// The text, or the other if it is empty: a name or else an id.
pub(super) fn or(text: &str, other: &str) -> String {
    if text.is_empty() { other } else { text }.to_owned()
}

/// A cell that is empty for an absent value.
pub(super) fn cell(value: Option<&impl ToString>) -> String {
    value.map(ToString::to_string).unwrap_or_default()
}

/// A cell that is empty for an amount of zero.
pub(super) fn unless_zero(amount: Option<&Decimal>) -> String {
    cell(amount.filter(|amount| !is_zero(&amount.0)))
}

/// Writes the fields of a view, except those that the row around it writes itself.
pub(super) fn fields_except<S: Serializer>(
    view: &impl Serialize,
    names: &[&str],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let view = serde_json::to_value(view).map_err(serde::ser::Error::custom)?;
    let fields = view.as_object().into_iter().flatten();
    serializer.collect_map(fields.filter(|(name, _)| !names.contains(&name.as_str())))
}

/// Quantities in one table cell, such as `input_tokens=12 output_tokens=3`.
pub(super) fn quantities_text(quantities: &BTreeMap<String, u64>) -> String {
    let pairs = quantities
        .iter()
        .map(|(name, count)| format!("{name}={count}"));
    pairs.collect::<Vec<_>>().join(" ")
}

/// A cell that is empty for a time that was not stated.
pub(super) fn stated_time(time: u64) -> String {
    cell(Plain::unless_never(time).map(moment_text).as_ref())
}

/// Metadata in one table cell. JSON keeps the pairs unambiguous whatever they contain.
pub(super) fn metadata_text(metadata: &BTreeMap<String, String>) -> String {
    if metadata.is_empty() {
        return String::new();
    }
    serde_json::json!(metadata).to_string()
}
