//! An entry's statement line (`:61:`) and its text (`:86:`).

use chrono::Datelike;

use crate::amount::NumberFormat;
use crate::bank::{Field, is_digits, short_date};
use crate::direction::Direction::{self, Credit, Debit};
use crate::error::StatementError;
use crate::reference::ids_in_words;
use crate::statement::Reading;
use crate::time::Span;

/// `R` marks a reversal, so `RC` takes money out. `E` marks an expected entry in MT942.
const MARKS: [(&str, Direction); 6] = [
    ("C", Credit),
    ("D", Debit),
    ("RC", Debit),
    ("RD", Credit),
    ("EC", Credit),
    ("ED", Debit),
];
const LINE_BYTES: usize = 65;
/// A line this long was probably wrapped mid-word.
const FULL_LINE_BYTES: usize = LINE_BYTES - ":86:".len();

pub(super) struct StatementLine<'a> {
    pub(super) value: Span,
    pub(super) booking: Span,
    pub(super) mark: &'static str,
    pub(super) direction: Direction,
    pub(super) amount: u128,
    /// The account owner's reference and the bank's.
    pub(super) references: [&'a str; 2],
    /// The transaction type is RTI, a returned item.
    pub(super) is_return: bool,
    pub(super) is_fee: bool,
    /// It is a direct debit, a cheque or a standing order.
    pub(super) is_single: bool,
}

impl<'a> StatementLine<'a> {
    pub(super) fn parse(
        field: Field<'_>,
        text: &'a str,
        reading: &Reading,
    ) -> Result<Self, StatementError> {
        let invalid = || {
            field.invalid(
                text,
                "a date, C or D, an amount and a type, such as 260131D12,50NTRF",
            )
        };
        let (date, rest) = text.split_at_checked(6).ok_or_else(invalid)?;
        let value = field.day(date, reading.zone())?;
        let (booking, rest) = match rest.split_at_checked(4) {
            Some((day, rest)) if is_digits(day) => {
                let date = nearest(date, day)
                    .ok_or_else(|| field.invalid(day, "a booking date as MMDD"))?;
                (field.day(&date, reading.zone())?, rest)
            }
            _ => (value, rest.trim_start()),
        };
        let (mark, direction) = MARKS
            .into_iter()
            .find(|(mark, _)| rest.starts_with(mark))
            .ok_or_else(invalid)?;
        let rest = &rest[mark.len()..];
        let is_letter = |c: char| c.is_ascii_alphabetic();
        // The optional funds code is the currency's third letter.
        let rest = rest.strip_prefix(is_letter).unwrap_or(rest);
        let (number, rest) = rest.split_at(
            rest.find(|c| is_letter(c) || c == '/')
                .ok_or_else(invalid)?,
        );
        // Skips the transaction type, which some banks omit.
        let references = if rest.starts_with("//") {
            rest
        } else {
            rest.get(4..).unwrap_or_default()
        };
        let (owner, bank) = references.split_once("//").unwrap_or((references, ""));
        // Some banks pad the reference and append the counterparty's name.
        let owner = owner.trim().split("  ").next().unwrap_or_default();
        let amount = amount(field, number, reading.scale)?;
        Ok(Self {
            value,
            booking,
            mark,
            direction,
            amount,
            references: [owner, bank],
            is_return: rest.get(1..4) == Some("RTI"),
            is_fee: matches!(rest.get(1..4), Some("CHG" | "COM")),
            is_single: matches!(rest.get(1..4), Some("DDT" | "CHK" | "STO")),
        })
    }
}

pub(super) fn amount(field: Field<'_>, text: &str, scale: u8) -> Result<u128, StatementError> {
    if text.contains(['-', '+', '(', '\u{2212}']) {
        return Err(field.invalid(text, "an unsigned amount"));
    }
    let text = text.trim();
    // The standard requires a comma. A point is accepted where it cannot separate thousands.
    let format = match text.split_once('.') {
        Some((_, decimals)) if decimals.len() < 3 => NumberFormat::POINT,
        _ => NumberFormat::COMMA,
    };
    Ok(field.amount(text, format, scale)?.amount)
}

/// Completes a booking date with the year that puts it nearest to the value date.
fn nearest(value: &str, month_day: &str) -> Option<String> {
    let value = short_date(value)?;
    let candidates = (value.year() - 1..=value.year() + 1).filter_map(|year| {
        let text = format!("{:02}{month_day}", year % 100);
        Some(((short_date(&text)? - value).abs(), text))
    });
    candidates.min().map(|(_, text)| text)
}

/// Joins wrapped lines, and the `?20` subfields that German banks use.
pub(super) fn description(text: &str) -> String {
    // A single space at the end of a full line is text. Other trailing spaces are padding.
    let lines = text.lines().map(|line| {
        if matches!(line.len(), FULL_LINE_BYTES | LINE_BYTES) && !line.ends_with("  ") {
            line
        } else {
            line.trim_end()
        }
    });
    let mut joined = String::new();
    if text.get(..3).is_some_and(is_digits) && text[3..].trim_start().starts_with('?') {
        for subfield in lines.collect::<String>().split('?').skip(1) {
            let (code, content) = subfield.split_at_checked(2).unwrap_or(("", subfield));
            let continues = matches!(code.parse(), Ok(21..=29_u8 | 33 | 61..=63));
            if !continues || content.get(4..5) == Some("+") {
                joined.push(' ');
            }
            joined.push_str(content);
        }
    } else {
        for line in lines {
            joined.push_str(line);
            if line.len() < FULL_LINE_BYTES && !text.starts_with('/') {
                joined.push(' ');
            }
        }
    }
    joined.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// SEPA end-to-end and batch references, and ids in free text.
pub(super) fn references(description: &str) -> impl Iterator<Item = &str> {
    let keywords = [
        ("EREF+", ' '),
        ("KREF+", ' '),
        ("/EREF/", '/'),
        ("/PREF/", '/'),
    ];
    let named = keywords
        .into_iter()
        .filter_map(|(keyword, end)| description.split_once(keyword)?.1.split(end).next());
    named.chain(description.split(['/', '+']).flat_map(ids_in_words))
}
