//! Amounts, times and names as people write them.

use std::collections::BTreeMap;

use chrono::NaiveDate;
use farthing_client::services::currency_digits;
use farthing_client::{Ledger, format_id};
use farthing_ledger::AccountId;
use farthing_support::time::Zone;
use farthing_views::Decimal;

/// Ids as text, of accounts and transfers alike.
pub(super) fn id(id: u128) -> String {
    format_id(id)
}

/// The first eight digits of a hashed id.
pub(super) fn short_id(id: u128) -> String {
    format!("{:08x}", id >> 96)
}

/// A time in ns, to the second and in UTC.
pub(super) fn moment(ns: u64) -> String {
    moment_in(ns, Zone::UTC)
}

/// The same in a time zone. It has its offset, because clocks can show a time twice.
pub(super) fn moment_in(ns: u64, zone: Zone) -> String {
    let local = zone.local(ns.min(i64::MAX as u64));
    let format = match local.offset().local_minus_utc() {
        0 => "%-d %b %Y, %T UTC",
        _ => "%-d %b %Y, %T %:z",
    };
    local.format(format).to_string()
}

/// A report's period, such as `2026-12` or `2026-12-01`. Other text stays as it is.
pub(super) fn period(name: &str) -> String {
    let date = |text: &str| NaiveDate::parse_from_str(text, "%F").ok();
    match (date(name), date(&format!("{name}-01"))) {
        (Some(day), _) => day.format("%-d %b %Y").to_string(),
        (_, Some(month)) => month.format("%B %Y").to_string(),
        _ => name.replacen('T', " ", 1),
    }
}

/// A name such as `partly_refunded` or `hold.created`, as the start of a sentence.
pub(super) fn words(name: &str) -> String {
    let mut words = name.replace(['_', '.'], " ");
    words.get_mut(..1).map(str::make_ascii_uppercase);
    words
}

/// Bytes in the unit that leaves one to three digits before the point.
pub(super) fn bytes(bytes: u64) -> String {
    const UNITS: [&str; 5] = ["B", "KiB", "MiB", "GiB", "TiB"];
    let mut value = bytes as f64;
    let mut unit = 0;
    while value >= 1_000.0 && unit + 1 < UNITS.len() {
        value /= 1_024.0;
        unit += 1;
    }
    match unit {
        0 => format!("{bytes} B"),
        _ => format!("{value:.1} {}", UNITS[unit]),
    }
}

/// A number with commas between thousands.
pub(super) fn count(count: u64) -> String {
    number(&count.to_string(), 0)
}

/// The decimals of this text without its trailing zeros.
pub(super) fn significant_decimals(text: &str) -> usize {
    let (_, decimals) = text.split_once('.').unwrap_or_default();
    decimals.trim_end_matches('0').len()
}

/// Decimal text with commas between thousands. It drops trailing zeros beyond `decimals_min`, and never rounds.
pub(super) fn number(text: &str, decimals_min: usize) -> String {
    let (whole, decimals) = text.split_once('.').unwrap_or((text, ""));
    let digits = whole.trim_start_matches('-');
    if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return text.to_owned();
    }
    let mut shown = whole[..whole.len() - digits.len()].to_owned();
    for (position, digit) in digits.chars().enumerate() {
        if position > 0 && (digits.len() - position).is_multiple_of(3) {
            shown.push(',');
        }
        shown.push(digit);
    }
    let kept = significant_decimals(text).max(decimals_min);
    match decimals.get(..kept).unwrap_or(decimals) {
        "" => shown,
        decimals => format!("{shown}.{decimals}"),
    }
}

/// Text that has all the decimals of its ledger, with its currency: `1,200.50 USD`. Empty text stays empty.
pub(super) fn amount(text: &str, currency: &str) -> String {
    match (
        number(text, currency_digits(currency.as_bytes()).into()),
        currency,
    ) {
        (number, _) if number.is_empty() || currency.is_empty() => number,
        (number, _) => format!("{number} {currency}"),
    }
}

/// The same for text that may lack trailing zeros.
pub(super) fn scaled(text: &str, scale: u32, currency: &str) -> String {
    match text {
        "" => String::new(),
        _ => amount(&Decimal::new(text, scale).0, currency),
    }
}

/// The same for the smallest units of a ledger.
pub(super) fn money(units: u128, ledger: u32, ledgers: &BTreeMap<u32, Ledger>) -> String {
    let known = ledgers.get(&ledger);
    let text = Decimal::of_units(units, known.map_or(0, |ledger| ledger.scale));
    amount(
        &text.0,
        known.and_then(Ledger::currency).unwrap_or_default(),
    )
}

/// The same for the minor units of a currency that has so many digits.
pub(super) fn minor(minor: i64, digits: u8, currency: &str) -> String {
    let sign = if minor < 0 { "-" } else { "" };
    let text = Decimal::of_units(minor.unsigned_abs().into(), digits);
    amount(&format!("{sign}{text}"), currency)
}

/// How long something takes, in the two largest units: `2 h 5 min`.
pub(super) fn span(ns: u64) -> String {
    let s = ns / 1_000_000_000;
    let (d, h, min) = (s / 86_400, s / 3_600 % 24, s / 60 % 60);
    match (d, h, min) {
        (0, 0, 0) => format!("{s} s"),
        (0, 0, _) => format!("{min} min {} s", s % 60),
        (0, ..) => format!("{h} h {min} min"),
        _ => format!("{} d {h} h", count(d)),
    }
}

/// The path of an account's page.
pub(super) fn account_path(account: AccountId) -> String {
    format!("/accounts/{}", id(account.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_read_as_people_write_them() {
        assert_eq!(
            (count(0), count(1_234_567)),
            ("0".into(), "1,234,567".into())
        );
        assert_eq!(
            (bytes(999), bytes(1_536)),
            ("999 B".into(), "1.5 KiB".into())
        );
        for (text, currency, expected) in [
            ("0.004200", "USD", "0.0042 USD"),
            ("-123456.500000", "USD", "-123,456.50 USD"),
            ("1200.000", "JPY", "1,200 JPY"),
            ("1000", "", "1,000"),
            ("", "USD", ""),
        ] {
            assert_eq!(amount(text, currency), expected);
        }
        assert_eq!(
            ["2026-12", "2026-12-01"].map(period),
            ["December 2026", "1 Dec 2026"]
        );
        assert_eq!(minor(-1_250, 2, "EUR"), "-12.50 EUR");
        let spans = [59, 61, 7_500, 100_000].map(|s| span(s * 1_000_000_000));
        assert_eq!(spans, ["59 s", "1 min 1 s", "2 h 5 min", "1 d 3 h"]);
        assert_eq!(
            moment(1_700_000_000_123_456_789),
            "14 Nov 2023, 22:13:20 UTC"
        );
    }
}
