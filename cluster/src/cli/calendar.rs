//! Months, days and local times, for the calls that the nodes take instants for.

use chrono::{Days, Months, NaiveDate, NaiveDateTime, NaiveTime, TimeDelta, TimeZone as _};
use chrono_tz::Tz;

use super::values::moment;

const OUT_OF_RANGE: &str = "expected a time between 1970 and 2262";

/// The first day of a month or day, and the day after it.
fn days(text: &str) -> Option<[NaiveDate; 2]> {
    let date = |text: &str| NaiveDate::parse_from_str(text, "%Y-%m-%d").ok();
    if let Some(day) = date(text) {
        return Some([day, day.checked_add_days(Days::new(1))?]);
    }
    let first = date(&format!("{text}-01"))?;
    Some([first, first.checked_add_months(Months::new(1))?])
}

/// Nanoseconds since 1970. Some zones skip midnight, and one has skipped a whole day, so it takes the next time that exists.
fn instant(local: NaiveDateTime, zone: Tz) -> Result<u64, String> {
    let mut later =
        (0..=25 * 60).filter_map(|minutes| local.checked_add_signed(TimeDelta::minutes(minutes)));
    later
        .find_map(|local| zone.from_local_datetime(&local).earliest())
        .and_then(|time| u64::try_from(time.timestamp_nanos_opt()?).ok())
        .ok_or_else(|| OUT_OF_RANGE.to_owned())
}

/// The first nanosecond of a month or day, or the time that the text names.
pub(super) fn start(text: &str, zone: Tz) -> Result<u64, String> {
    let local = |format| NaiveDateTime::parse_from_str(text, format).ok();
    let midnight = days(text).map(|[first, _]| first.and_time(NaiveTime::MIN));
    match midnight
        .or(local("%Y-%m-%dT%H:%M"))
        .or(local("%Y-%m-%dT%H:%M:%S"))
    {
        Some(local) => instant(local, zone),
        None => moment(text),
    }
}

/// The last nanosecond of a month or day, or the time that the text names.
pub(super) fn end(text: &str, zone: Tz) -> Result<u64, String> {
    let Some([_, next]) = days(text) else {
        return start(text, zone);
    };
    let next = instant(next.and_time(NaiveTime::MIN), zone)?;
    next.checked_sub(1).ok_or_else(|| OUT_OF_RANGE.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_month_or_day_runs_from_local_midnight_to_local_midnight() {
        for (text, zone, first, next) in [
            (
                "2026-12",
                Tz::UTC,
                "2026-12-01T00:00:00Z",
                "2027-01-01T00:00:00Z",
            ),
            (
                "2026-12-31",
                Tz::UTC,
                "2026-12-31T00:00:00Z",
                "2027-01-01T00:00:00Z",
            ),
            (
                "2026-03",
                Tz::Europe__Berlin,
                "2026-02-28T23:00:00Z",
                "2026-03-31T22:00:00Z",
            ),
            (
                "2018-11-03",
                Tz::America__Sao_Paulo,
                "2018-11-03T03:00:00Z",
                "2018-11-04T03:00:00Z",
            ),
        ] {
            assert_eq!(start(text, zone), moment(first), "{text} {zone}");
            assert_eq!(
                end(text, zone),
                Ok(moment(next).unwrap() - 1),
                "{text} {zone}"
            );
        }
        for text in ["1970-01-01T00:01:00Z", "1970-01-01T09:01", "60000000000"] {
            assert_eq!(end(text, Tz::Asia__Tokyo), Ok(60_000_000_000), "{text}");
        }
        for wrong in ["2026-13", "1969-12", "9999-12", ""] {
            assert!(end(wrong, Tz::UTC).is_err(), "{wrong}");
        }
    }
}
