//! Validates request fields.

use std::collections::BTreeMap;
use std::fmt::Display;

use farthing_ledger::billing::{KEY_BYTES_MAX, Name, Notes, is_name};
use farthing_ledger::{AMOUNT_MAX, amount};
use farthing_proto::convert::query::PAGE_MAX;
use farthing_proto::error::{FieldError, Reason, Refused};

use super::Failure;

pub(super) fn invalid(field: &str, why: impl Display) -> Failure {
    Refused::invalid(vec![FieldError::new(field, why.to_string())]).into()
}

pub(super) fn timestamp(field: &str, time: u64) -> Result<u64, Failure> {
    farthing_proto::convert::time::timestamp(time).map_err(|why| invalid(field, why))
}

/// Changes the field paths of a failure.
pub(super) fn renamed(failure: Failure, path: impl Fn(&str) -> String) -> Failure {
    match failure {
        Failure::Refused(it) if !it.violations.is_empty() => Refused::invalid(
            it.violations
                .into_iter()
                .map(|it| FieldError::new(path(&it.field), it.description))
                .collect(),
        )
        .into(),
        other => other,
    }
}

/// The length of a list whose response has a view for each item.
pub(super) fn count(field: &str, count: usize) -> Result<(), Failure> {
    match count {
        0 => Err(invalid(field, "at least one is required")),
        1..=PAGE_MAX => Ok(()),
        _ => Err(Refused::new(
            Reason::TooLarge,
            format!("{count} {field}; the limit per request is {PAGE_MAX}: split it"),
        )
        .into()),
    }
}

pub(super) fn key(text: &str) -> Result<&str, Failure> {
    match text.len() {
        1..=KEY_BYTES_MAX => Ok(text),
        _ => Err(invalid(
            "key",
            "an idempotency key must have 1 to 255 bytes",
        )),
    }
}

pub(super) fn name(text: &str) -> Result<Name<'_>, Failure> {
    let rule = "a name has up to 255 ASCII letters, digits and characters of \":_-.@+\", starts with a letter and does not look like an id";
    is_name(text)
        .then(|| crate::storage::query::name(text))
        .ok_or_else(|| invalid("name", rule))
}

pub(super) fn notes<'a>(
    description: &'a str,
    metadata: &'a BTreeMap<String, String>,
) -> Result<Notes<'a>, Failure> {
    let notes = Notes {
        description,
        metadata: metadata
            .iter()
            .map(|(key, value)| (key.as_str(), value.as_str()))
            .collect(),
    };
    notes
        .violation()
        .map_or(Ok(notes), |(field, why)| Err(invalid(field, why)))
}

pub(super) fn code(code: u32) -> Result<u16, Failure> {
    u16::try_from(code).map_err(|_| invalid("code", "a code must be at most 65535"))
}

/// A prefix may look like an id, which a whole name may not.
pub(super) fn name_prefix(field: &str, prefix: &str) -> Result<(), Failure> {
    if is_name(prefix) || is_name(&format!("{prefix}:")) {
        return Ok(());
    }
    let expected = "expected the start of an account name, such as users:, without wildcards";
    Err(invalid(field, expected))
}

/// Without a scale, only the syntax is checked.
pub(super) fn amount(field: &str, text: &str, scale: Option<u8>) -> Result<u128, Failure> {
    let decimals = text.split_once('.').map_or(0, |(_, it)| it.len());
    let scale = scale.unwrap_or(decimals.min(farthing_ledger::SCALE_MAX.into()) as u8);
    // Zeros beyond the scale round nothing.
    let extra = decimals.saturating_sub(scale.into());
    let text = match text.split_at_checked(text.len() - extra) {
        Some((head, tail)) if extra > 0 && tail.bytes().all(|it| it == b'0') => {
            &head[..head.len() - usize::from(scale == 0)]
        }
        _ => text,
    };
    match amount::parse(text, scale) {
        Ok(AMOUNT_MAX) => Err(invalid(field, amount::AmountError::Overflow)),
        other => other.map_err(|error| invalid(field, error)),
    }
}
