//! The time of a trial balance or of totals, which the nodes take as an instant.

use chrono::{Days, Months, NaiveDate, NaiveTime, TimeDelta, TimeZone as _};
use chrono_tz::Tz;

use crate::cli::values::moment;

/// The last nanosecond of a month or day in `zone`, or the instant that the text names.
pub(super) fn instant(text: &str, zone: Tz) -> Result<u64, String> {
    let date = |text: &str| NaiveDate::parse_from_str(text, "%Y-%m-%d");
    let next_day = match (date(text), date(&format!("{text}-01"))) {
        (Ok(day), _) => day.checked_add_days(Days::new(1)),
        (_, Ok(first)) => first.checked_add_months(Months::new(1)),
        _ => return moment(text),
    };
    // Some zones skip midnight, and one has skipped a whole day.
    let start = next_day.and_then(|day| {
        let mut later = (0..=25 * 60).map(|minutes| {
            day.and_time(NaiveTime::MIN)
                .checked_add_signed(TimeDelta::minutes(minutes))
        });
        later.find_map(|local| zone.from_local_datetime(&local?).earliest())
    });
    start
        .and_then(|start| {
            u64::try_from(start.timestamp_nanos_opt()?)
                .ok()?
                .checked_sub(1)
        })
        .ok_or_else(|| "expected a time between 1970 and 2262".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_month_or_day_ends_at_local_midnight() {
        for (text, zone, next) in [
            ("2026-12", Tz::UTC, "2027-01-01T00:00:00Z"),
            ("2026-12-31", Tz::UTC, "2027-01-01T00:00:00Z"),
            ("2026-12", Tz::Europe__Berlin, "2026-12-31T23:00:00Z"),
            ("2026-03", Tz::Europe__Berlin, "2026-03-31T22:00:00Z"),
            ("2018-11-03", Tz::America__Sao_Paulo, "2018-11-04T03:00:00Z"),
        ] {
            assert_eq!(
                instant(text, zone),
                Ok(moment(next).unwrap() - 1),
                "{text} {zone}"
            );
        }
        assert_eq!(
            instant("1970-01-01T00:00:01Z", Tz::Asia__Tokyo),
            Ok(1_000_000_000)
        );
        for wrong in ["2026-13", "1969-12", "9999-12", ""] {
            assert!(instant(wrong, Tz::UTC).is_err(), "{wrong}");
        }
    }
}
