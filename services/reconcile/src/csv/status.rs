//! Tells rows that moved money from those that did not.

use std::collections::BTreeSet;

use super::names::{BOOKED_WORDS, UNDATED_WORDS, VOID_WORDS, same_word};
use crate::error::{list, short};

/// Unknown statuses that are remembered for the note.
const UNKNOWN_MAX: usize = 100;

pub(super) struct Statuses<'a> {
    skipped: &'a [String],
    unknown: BTreeSet<String>,
}

pub(super) fn is_pending(status: Option<&str>) -> bool {
    status.is_some_and(|status| status.eq_ignore_ascii_case("pending"))
}

impl<'a> Statuses<'a> {
    pub(super) const fn new(skipped: &'a [String]) -> Self {
        Self {
            skipped,
            unknown: BTreeSet::new(),
        }
    }

    /// `time` is `None` in a file without times.
    pub(super) fn moved_money(&mut self, status: Option<&str>, time: Option<&str>) -> bool {
        let is_word =
            |time: &str| time.starts_with(char::is_alphabetic) && UNDATED_WORDS.contains(time);
        if time.is_some_and(is_word) || (time == Some("") && is_pending(status)) {
            return false;
        }
        let Some(status) = status else {
            return true;
        };
        if VOID_WORDS.contains(status) || self.skipped.iter().any(|word| same_word(word, status)) {
            return false;
        }
        if self.unknown.len() < UNKNOWN_MAX && !BOOKED_WORDS.contains(status) {
            self.unknown.insert(short(status));
        }
        true
    }

    pub(super) fn note(&self) -> Option<String> {
        let names = list(self.unknown.iter().map(String::as_str));
        (!names.is_empty()).then(|| {
            format!("rows with these unknown statuses count as money: {names} (--skip-statuses)")
        })
    }
}
