//! Tells whether two references come from one numbering scheme.
//!
//! A bank's own number says nothing about an invoice number, but `INV-3` is evidence against `INV-2`.

use crate::reference::numbers;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Scheme {
    /// `inv-` of `INV-17`, or `ch_` of `ch_3Mml`.
    Prefix(String),
    /// A number of this many digits.
    Digits(u32),
    /// Other text of this length that starts with a digit, such as `2026/17`.
    Length(usize),
    /// A UUID or another number above 64 bits. Unrelated systems use these alike.
    Opaque,
}

impl Scheme {
    /// `None` for ordinary words.
    pub(super) fn of(text: &str) -> Option<Self> {
        if let Some(number) = numbers(text).next() {
            return Some(Self::of_number(number));
        }
        let at = text.find(|c: char| c.is_ascii_digit() || "-_:/".contains(c))?;
        Some(match (at, text.as_bytes()[at].is_ascii_digit()) {
            (0, _) => Self::Length(text.len()),
            (_, true) => Self::Prefix(text[..at].to_ascii_lowercase()),
            (_, false) => Self::Prefix(text[..=at].to_ascii_lowercase()),
        })
    }

    pub(super) fn of_number(number: u128) -> Self {
        u64::try_from(number).map_or(Self::Opaque, |number| {
            Self::Digits(number.max(1).ilog10() + 1)
        })
    }

    /// Itself, and for a counter the lengths next to it: 999 is followed by 1000.
    pub(super) fn with_neighbours(self) -> impl Iterator<Item = Self> {
        let neighbours = match self {
            Self::Digits(count) => Some([count - 1, count + 1].map(Self::Digits)),
            _ => None,
        };
        neighbours.into_iter().flatten().chain([self])
    }
}

/// The words of free text that may be a key or an invoice number: those with both a letter and a digit.
pub(super) fn codes_in_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c.is_whitespace() || ",;|".contains(c))
        .map(|word| word.trim_matches(|c: char| !c.is_alphanumeric()))
        .filter(|word| {
            word.contains(char::is_alphabetic) && word.contains(|c: char| c.is_ascii_digit())
        })
}
