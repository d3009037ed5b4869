//! Original times of imported rows.

use chrono::{DateTime, Datelike, NaiveDate, SecondsFormat, Utc};

const SECOND_NS: u64 = 1_000_000_000;
pub(super) const MINUTE_NS: u64 = 60 * SECOND_NS;
pub(super) const DAY_NS: u64 = 86_400 * SECOND_NS;

/// Nanoseconds since 1970 of an RFC 3339 time (`2018-04-01T00:00:31Z`, with any offset), or of a plain number of
/// seconds since 1970. `None` for anything else, for times before 1970 and after 2262.
#[must_use]
pub fn parse_ns(text: &str) -> Option<u64> {
    if !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit()) {
        return text.parse::<u64>().ok()?.checked_mul(1_000_000_000);
    }
    let time = DateTime::parse_from_rfc3339(text).ok()?;
    u64::try_from(time.timestamp_nanos_opt()?).ok()
}

fn utc(ns: u64) -> DateTime<Utc> {
    DateTime::from_timestamp((ns / SECOND_NS) as i64, (ns % SECOND_NS) as u32).unwrap_or_default()
}

/// A time in RFC 3339.
pub(super) fn text(ns: u64) -> String {
    utc(ns).to_rfc3339_opts(SecondsFormat::AutoSi, true)
}

/// The time that earlier releases stored for this day if it was written `YYYYMMDD`: they read it as seconds.
pub(super) fn legacy_ns(ns: u64) -> Option<u64> {
    ns.is_multiple_of(DAY_NS).then(|| {
        let day = utc(ns);
        u64::from(day.year_ce().1 * 10_000 + day.month() * 100 + day.day()) * SECOND_NS
    })
}

/// Whether a row's time can be a booked time that lost its seconds, hour or zone, or has day and month swapped.
pub(super) fn resembles(row_ns: u64, booked_ns: u64) -> bool {
    let row = utc(row_ns);
    row_ns.abs_diff(booked_ns) < DAY_NS
        || legacy_ns(row_ns) == Some(booked_ns)
        || NaiveDate::from_ymd_opt(row.year(), row.day(), row.month())
            == Some(utc(booked_ns).date_naive())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_and_seconds() {
        for (text, ns) in [
            ("1970-01-01T00:00:00Z", Some(0)),
            ("2018-04-01T00:00:31Z", Some(1_522_540_831_000_000_000)),
            ("2018-04-01T02:00:31+02:00", Some(1_522_540_831_000_000_000)),
            ("2018-04-01T00:00:31.25Z", Some(1_522_540_831_250_000_000)),
            ("1522540831", Some(1_522_540_831_000_000_000)),
            ("1969-12-31T23:59:59Z", None),
            ("2018-04-01", None),
            ("", None),
            ("-1", None),
            ("99999999999999999999", None),
        ] {
            assert_eq!(parse_ns(text), ns, "{text}");
        }
    }
}
