//! What spreadsheets and editors do to ids, names and headers.

use std::collections::BTreeSet;

use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};

use super::columns::Columns;

/// Significant digits that a spreadsheet keeps.
const DIGITS_KEPT: usize = 15;
/// The widest zero padding that is looked for.
const PADDED_DIGITS_MAX: usize = 20;
/// Zeros that show rounding. Random digits give this many once in 1,000 files.
const ROUNDED_ZEROS_MIN: usize = 3;

pub(super) fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Whether this is what a database or a data frame writes for a missing value.
pub(super) fn is_placeholder(text: &str) -> bool {
    const PLACEHOLDERS: [&str; 11] = [
        "null",
        "(null)",
        "\\N",
        "nan",
        "none",
        "nil",
        "n/a",
        "na",
        "<na>",
        "undefined",
        "-",
    ];
    PLACEHOLDERS
        .iter()
        .any(|word| word.eq_ignore_ascii_case(text))
}

/// Why a value cannot be the id that was entered, if a spreadsheet has replaced it.
pub(super) fn mangled(text: &str) -> Option<&'static str> {
    const ERRORS: [&str; 7] = [
        "#N/A", "#REF!", "#VALUE!", "#NAME?", "#NUM!", "#DIV/0!", "#NULL!",
    ];
    match text.as_bytes() {
        [b'#', rest @ ..] => {
            let overflow = rest.len() >= 2 && rest.iter().all(|byte| *byte == b'#');
            (overflow || ERRORS.contains(&text)).then_some("is a spreadsheet error, not an id")
        }
        [b'0'..=b'9', b'.' | b',' | b'e' | b'E', ..] => {
            let (fraction, exponent) = text[1..].split_once(['e', 'E'])?;
            let signed = exponent.strip_prefix('+');
            // `1e234567` is a common hexadecimal id, so a sign or a fraction is required.
            let is_number = fraction.get(1..).map_or(signed.is_some(), is_digits);
            (is_number && is_digits(signed.unwrap_or(exponent)))
                .then_some("has lost its digits: a spreadsheet rounded it and wrote an exponent")
        }
        _ => None,
    }
}

/// Evidence that a column's long numbers were rounded: all of them have only zeros after the 15th digit.
#[derive(Debug, Default)]
pub(super) struct Rounding {
    disproved: bool,
    zeros: usize,
    /// Distinct values and their lines, until there are enough zeros.
    examples: Vec<(u64, String)>,
}

impl Rounding {
    pub(super) fn observe(&mut self, line: u64, text: &str) {
        if text.len() <= DIGITS_KEPT || self.disproved || !is_digits(text) {
            return;
        }
        let tail = &text[DIGITS_KEPT..];
        self.disproved = text.starts_with('0') || tail.bytes().any(|digit| digit != b'0');
        if self.zeros < ROUNDED_ZEROS_MIN && self.examples.iter().all(|(_, seen)| seen != text) {
            self.zeros += tail.len();
            self.examples.push((line, text.to_owned()));
        }
    }

    /// The first rounded value and its line.
    pub(super) fn found(&self) -> Option<&(u64, String)> {
        self.examples
            .first()
            .filter(|_| !self.disproved && self.zeros >= ROUNDED_ZEROS_MIN)
    }
}

/// The whole number in `42`, `0042`, `+42`, `42.0`, `'0042` or `="0042"`.
pub(super) fn number(text: &str) -> Option<u64> {
    let decorated = || {
        let text = text.trim_matches(['\'', '=', '"']);
        let whole = [".0", ".00", ",0", ",00"]
            .iter()
            .find_map(|end| text.strip_suffix(end));
        whole.unwrap_or(text).parse().ok()
    };
    text.parse()
        .ok()
        .or_else(decorated)
        .filter(|number| *number < u64::MAX)
}

/// The ways in which files write a number.
pub(super) fn of_number(number: u64) -> Vec<String> {
    let widths = number.to_string().len()..=PADDED_DIGITS_MAX;
    let padded = widths.map(|width| format!("{number:0width$}"));
    padded
        .chain([format!("{number}.0"), format!("+{number}")])
        .chain(exponents(number))
        .collect()
}

/// A long number as Excel and LibreOffice save it. Earlier releases accepted such ids.
fn exponents(number: u64) -> Vec<String> {
    if number < 100_000_000_000 {
        return Vec::new();
    }
    let written = |(decimals, width): (usize, usize)| {
        let text = format!("{number:.decimals$E}");
        let (mantissa, exponent) = text.split_once('E')?;
        let mantissa = mantissa.trim_end_matches('0').trim_end_matches('.');
        Some(format!("{mantissa}E+{exponent:0>width$}"))
    };
    [(5, 2), (14, 2), (14, 3)]
        .into_iter()
        .filter_map(written)
        .collect()
}

/// The other Unicode normal forms of a name, which look the same.
pub(super) fn of_accents(name: &str) -> Vec<String> {
    if name.is_ascii() {
        return Vec::new();
    }
    let composed = ComposingNormalizerBorrowed::new_nfc().normalize(name);
    let decomposed = DecomposingNormalizerBorrowed::new_nfd().normalize(name);
    [composed, decomposed]
        .into_iter()
        .filter(|form| form != name)
        .map(String::from)
        .collect()
}

/// What is equal in all spellings of a name: `42` and `42.0`, `ZED` and `Zed`, or two Unicode forms.
pub(super) fn plain(name: &str) -> String {
    number(name).map_or_else(
        || {
            ComposingNormalizerBorrowed::new_nfc()
                .normalize(name)
                .to_lowercase()
        },
        |number| number.to_string(),
    )
}

fn capital(word: &str) -> String {
    let mut letters = word.chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(letters).collect()
}

/// A name in lower case, in upper case and capitalised, where that changes it.
pub(super) fn of_case(name: &str) -> Vec<String> {
    let lower = name.to_lowercase();
    let mut forms = vec![name.to_uppercase(), capital(&lower), lower];
    forms.retain(|form| form != name);
    forms
}

/// The account kinds that a column yields when its header has another case or spacing.
pub(super) fn of_kind(header: &str) -> BTreeSet<String> {
    let mut spaced = String::new();
    for letter in header.chars() {
        if letter.is_uppercase() && spaced.ends_with(char::is_lowercase) {
            spaced.push(' ');
        }
        spaced.push(letter);
    }
    let lower = spaced.to_lowercase();
    let mut words: Vec<&str> = lower
        .split([' ', '_', '-'])
        .filter(|word| !word.is_empty())
        .collect();
    words.pop_if(|word| *word == "id");
    let capitals: Vec<String> = words.iter().map(|word| capital(word)).collect();
    let mut kinds = BTreeSet::from([Columns::kind_of(header).to_owned()]);
    kinds.extend(lower.strip_suffix("id").map(str::to_owned));
    for gap in ["_", " ", "-", ""] {
        let stem = words.join(gap);
        for stem in [
            stem.to_uppercase(),
            capital(&stem),
            capitals.join(gap),
            stem,
        ] {
            kinds.extend(["id", "Id", "ID"].map(|id| format!("{stem}{gap}{id}")));
            kinds.insert(stem);
        }
    }
    kinds
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exponents_and_errors_are_mangled_but_hexadecimal_ids_are_not() {
        for text in [
            "4.00012E+15",
            "4,1e+018",
            "1E+15",
            "1.2345E15",
            "#REF!",
            "#####",
        ] {
            assert!(mangled(text).is_some(), "{text}");
        }
        for text in [
            "1e234567", "12E45", "#1001", "1.2", "1.east", "1.é", "1e+", "E+15",
        ] {
            assert_eq!(mangled(text), None, "{text}");
        }
    }

    #[test]
    fn rounding_needs_more_zeros_than_chance_gives() {
        let rounded = |values: &[&str]| {
            let mut rounding = Rounding::default();
            values.iter().for_each(|value| rounding.observe(2, value));
            rounding.found().is_some()
        };
        assert!(rounded(&["7", "4000123456789010000"]));
        assert!(rounded(&[
            "4000123456789010",
            "4000123456789020",
            "4000123456789030"
        ]));
        assert!(!rounded(&["4000123456789010"; 9]));
        assert!(!rounded(&["4000123456789010000", "4000123456789010001"]));
    }

    #[test]
    fn spellings_of_a_header_find_each_other() {
        let headers = [
            "customer_id",
            "Customer_ID",
            "CUSTOMER_ID",
            "Customer ID",
            "customerId",
        ];
        for now in headers {
            for before in headers {
                assert!(
                    of_kind(now).contains(Columns::kind_of(before)),
                    "{now} {before}"
                );
            }
        }
    }
}
