//! Escapes CSV cells so that a spreadsheet neither runs text as a formula nor converts it to a number.
//!
//! CSV quoting does not prevent either. A leading apostrophe does (OWASP ASVS 1.2.10). Cells that are safe stay unchanged.

use std::borrow::Cow;

/// Some locales also accept the full-width forms.
const FORMULA_STARTS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// A spreadsheet that expects another delimiter starts a new cell after these, even inside quotes.
const CELL_BREAKS: [char; 4] = [';', '\t', '\r', '\n'];

/// Excel displays and saves longer integers with an exponent.
const DIGITS_MAX: usize = 11;

/// Escapes a cell of text, such as a name or a reference.
pub fn text(cell: &str) -> Cow<'_, str> {
    let trimmed = cell.trim();
    let needs_prefix = trimmed.starts_with(FORMULA_STARTS)
        || cell.starts_with(|first: char| first == '\'' || first.is_control())
        || would_be_converted(trimmed);
    if !needs_prefix && !cell.contains(CELL_BREAKS) {
        return Cow::Borrowed(cell);
    }
    let mut escaped = String::with_capacity(cell.len() + 1);
    for (index, part) in cell.split_inclusive(CELL_BREAKS).enumerate() {
        if (index == 0 && needs_prefix) || part.trim_start_matches('"').starts_with(FORMULA_STARTS)
        {
            escaped.push('\'');
        }
        escaped.push_str(part);
    }
    Cow::Owned(escaped)
}

/// Leaves an amount or a count unchanged, and escapes anything else as text.
pub fn number_or_text(cell: &str) -> Cow<'_, str> {
    let unsigned = cell.strip_prefix(['-', '+']).unwrap_or(cell);
    let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, "0"));
    if whole.split(',').all(is_digits) && is_digits(fraction) && !has_leading_zero(whole) {
        Cow::Borrowed(cell)
    } else {
        text(cell)
    }
}

/// One line of CSV, from cells that are already escaped.
pub fn line<'a>(cells: impl IntoIterator<Item = Cow<'a, str>>) -> String {
    let mut writer = csv::Writer::from_writer(Vec::new());
    // Writing to memory cannot fail, and the cells are UTF-8.
    let _ = writer.write_record(cells.into_iter().map(Cow::into_owned));
    String::from_utf8(writer.into_inner().unwrap_or_default()).unwrap_or_default()
}

/// Whether a spreadsheet would read the text as a number or a date and then display something else.
fn would_be_converted(text: &str) -> bool {
    if is_digits(text) {
        return has_leading_zero(text) || text.len() > DIGITS_MAX;
    }
    if is_date_with_month_name(text) {
        return true;
    }
    let mantissa = match text.split_once(['e', 'E']) {
        Some((mantissa, power)) if is_digits(power.trim_start_matches(['+', '-'])) => mantissa,
        _ => text
            .trim_start_matches(['(', '.'])
            .trim_end_matches([')', '.']),
    };
    // UUIDs and IP addresses have more than three groups.
    let groups = || mantissa.split(['.', ',', '/', '-', ':']);
    let is_iso_date = || text.split('-').map(str::len).eq([4, 2, 2]);
    groups().all(is_digits) && groups().count() <= 3 && !is_iso_date()
}

/// Such as `MAR1`, `1-Sept` or `March 2026`.
fn is_date_with_month_name(text: &str) -> bool {
    const MONTHS: &str =
        "january february march april may june july august september october november december";
    let name = text.trim_matches(|it: char| it.is_ascii_digit() || " -/.,".contains(it));
    name.len() >= 3
        && text.contains(|it: char| it.is_ascii_digit())
        && MONTHS.split(' ').any(|month| {
            month
                .get(..name.len())
                .is_some_and(|start| start.eq_ignore_ascii_case(name))
        })
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn has_leading_zero(digits: &str) -> bool {
    digits.len() > 1 && digits.starts_with('0')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formulas_are_escaped_in_every_column() {
        for cell in [
            "=1+1",
            "+49 30 1234",
            "-5+3",
            "@home",
            " =1",
            "＝1",
            "\tx",
            "'x",
        ] {
            assert_eq!(text(cell), format!("'{cell}"));
            assert_eq!(number_or_text(cell), format!("'{cell}"));
        }
    }

    #[test]
    fn references_keep_their_digits() {
        for cell in [
            "000123",
            "400012345678",
            "12E4",
            "1.5e-3",
            "1.10",
            "3/4",
            "1-2-26",
            "(7)",
            "MAR1",
            "1-Sept",
            "March 2026",
            "-5",
        ] {
            assert_eq!(text(cell), format!("'{cell}"));
        }
    }

    #[test]
    fn safe_text_is_unchanged() {
        for cell in [
            "",
            "0",
            "7001",
            "E4",
            "May",
            "market-1",
            "Rent; March",
            "2026-03-04",
            "2026-03-04T10:15:00Z",
            "127.0.0.1:3000",
            "00000000-0000-0000-0000-000000000001",
            "00000000-0000-0000-0000-000000001e33",
        ] {
            assert_eq!(text(cell), cell);
        }
    }

    #[test]
    fn amounts_and_counts_are_unchanged() {
        for cell in [
            "-12.50",
            "0.000125",
            "-0.40",
            "1,236,698",
            "4000123456789012345",
        ] {
            assert_eq!(number_or_text(cell), cell);
        }
    }

    #[test]
    fn another_delimiter_does_not_expose_a_formula() {
        assert_eq!(text("a;=1+1\n@b"), "a;'=1+1\n'@b");
    }
}
