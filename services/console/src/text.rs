//! Figures as people read them.

use std::collections::BTreeMap;

use chrono::SecondsFormat;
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

/// A time of the cluster's clock, in ns, to the millisecond.
pub(super) fn moment(ns: u64) -> String {
    moment_in(ns, Zone::UTC)
}

/// The same in a time zone, with its offset.
pub(super) fn moment_in(ns: u64, zone: Zone) -> String {
    zone.local(ns.min(i64::MAX as u64))
        .to_rfc3339_opts(SecondsFormat::Millis, true)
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
pub(super) fn count(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::with_capacity(digits.len() * 4 / 3);
    for (place, digit) in digits.chars().enumerate() {
        if place > 0 && (digits.len() - place).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// An amount in the unit of its ledger, with its currency.
pub(super) fn money(units: u128, ledger: u32, ledgers: &BTreeMap<u32, Ledger>) -> String {
    let known = ledgers.get(&ledger);
    let scale = known.map_or(0, |ledger| ledger.scale);
    let text = Decimal::of_units(units, scale).0;
    let currency = known.and_then(Ledger::currency);
    match currency {
        Some(currency) if !currency.is_empty() => format!("{text} {currency}"),
        _ => text,
    }
}

/// An amount in minor units of a currency that is paid with so many digits.
pub(super) fn minor(minor: i64, digits: u8, currency: &str) -> String {
    let sign = if minor < 0 { "-" } else { "" };
    let text = Decimal::of_units(minor.unsigned_abs().into(), digits);
    format!("{sign}{text} {currency}")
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
        let amounts = [(5, 2), (1_250, 2), (7, 0), (1, 6)];
        let amounts = amounts.map(|(units, scale)| Decimal::of_units(units, scale).0);
        assert_eq!(amounts, ["0.05", "12.50", "7", "0.000001"]);
        assert_eq!(minor(-1_250, 2, "EUR"), "-12.50 EUR");
        let spans = [59, 61, 7_500, 100_000].map(|s| span(s * 1_000_000_000));
        assert_eq!(spans, ["59 s", "1 min 1 s", "2 h 5 min", "1 d 3 h"]);
        assert_eq!(
            moment(1_700_000_000_123_456_789),
            "2023-11-14T22:13:20.123Z"
        );
    }
}
