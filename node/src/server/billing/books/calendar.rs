//! Hours, days and months in a named time zone. Times are ns since 1970.

use chrono::{
    DateTime, Datelike as _, Days, Months, NaiveDate, NaiveDateTime, NaiveTime, TimeDelta,
    TimeZone as _, Timelike as _,
};
use chrono_tz::Tz;
use farthing_ledger::{NS_PER_S, TIMESTAMP_MAX};
use farthing_proto::v1;

use super::super::Failure;
use super::super::input::invalid;

const PERIODS_MAX: usize = 10_000;
const HOUR_NS: u64 = 3_600 * NS_PER_S;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Period {
    Hour,
    Day,
    Month,
}

/// What a text names: a month or day from its start up to its end, or an instant.
#[derive(Clone, Copy)]
pub(super) struct Named {
    pub(super) start: u64,
    pub(super) end: u64,
}

#[derive(Clone, Copy)]
pub(super) struct Calendar {
    zone: Tz,
    period: Option<Period>,
}

impl Calendar {
    pub(super) fn new(field: &str, zone: &str) -> Result<Self, Failure> {
        let zone = if zone.is_empty() {
            Ok(Tz::UTC)
        } else {
            zone.parse()
        };
        Ok(Self {
            zone: zone
                .map_err(|_| invalid(field, "expected an IANA time zone, such as Europe/Berlin"))?,
            period: None,
        })
    }

    /// The calendar of a range, its start if it has one, and its end.
    pub(super) fn of(range: &v1::ReportRange) -> Result<(Self, Option<u64>, u64), Failure> {
        let calendar = Self {
            period: match range.period.as_str() {
                "" => None,
                "hour" => Some(Period::Hour),
                "day" => Some(Period::Day),
                "month" => Some(Period::Month),
                _ => return Err(invalid("range.period", "expected hour, day or month")),
            },
            ..Self::new("range.time_zone", &range.time_zone)?
        };
        let start = calendar
            .parse("range.since", &range.since)?
            .map(|it| it.start);
        let (last, end) = calendar
            .parse("range.until", &range.until)?
            .map_or((TIMESTAMP_MAX, TIMESTAMP_MAX), |it| (it.start, it.end));
        if start.is_some_and(|start| start >= end && start > last) {
            return Err(invalid("range.until", "the range ends before it starts"));
        }
        Ok((calendar, start, end))
    }

    /// `None` for empty text.
    pub(super) fn parse(self, field: &str, text: &str) -> Result<Option<Named>, Failure> {
        if text.is_empty() {
            return Ok(None);
        }
        let expected = "expected a month (2026-12), a day (2026-12-01), a local time (2026-12-01T08:00), \
                        an RFC 3339 time or a timestamp in ns";
        self.named(text)
            .map(Some)
            .ok_or_else(|| invalid(field, expected))
    }

    fn named(self, text: &str) -> Option<Named> {
        let instant = |time| Named {
            start: time,
            end: time,
        };
        if let Ok(time) = text.parse::<u64>() {
            // A year, a compact date, seconds or milliseconds would be taken for 1970.
            return (time == 0 || time >= 10_u64.pow(16))
                .then_some(instant(time.min(TIMESTAMP_MAX)));
        }
        if text.len() > 40 || text.find('-') != Some(4) {
            return None;
        }
        let with_offset = DateTime::parse_from_rfc3339(text)
            .or_else(|_| DateTime::parse_from_str(text, "%FT%R%#z"));
        if let Ok(time) = with_offset {
            return Some(instant(timestamp(&time)));
        }
        for format in ["%FT%T%.f", "%F %T%.f", "%FT%R", "%F %R"] {
            if let Ok(local) = NaiveDateTime::parse_from_str(text, format) {
                return Some(instant(self.at(local)));
            }
        }
        let date = |text: &str| NaiveDate::parse_from_str(text, "%F").ok();
        let (first, next) = match date(text) {
            Some(day) => (day, day.succ_opt()?),
            None => date(&format!("{text}-01")).map(|first| (first, first + Months::new(1)))?,
        };
        Some(Named {
            start: self.midnight(first),
            end: self.midnight(next),
        })
    }

    /// The first instant at which the clocks show this time or, if they skip it, a later one.
    fn at(self, local: NaiveDateTime) -> u64 {
        // Samoa has skipped a whole day.
        let later = (0..=25 * 60).map(|minutes| local + TimeDelta::minutes(minutes));
        let mut instants =
            later.filter_map(|local| self.zone.from_local_datetime(&local).earliest());
        instants
            .next()
            .map_or(TIMESTAMP_MAX, |time| timestamp(&time))
    }

    fn midnight(self, day: NaiveDate) -> u64 {
        self.at(day.and_time(NaiveTime::MIN))
    }

    fn local(self, time: u64) -> DateTime<Tz> {
        self.zone.timestamp_nanos(time.min(TIMESTAMP_MAX) as i64)
    }

    /// The period that contains `time`. Without periods, it is all of time.
    pub(super) fn around(self, time: u64) -> Named {
        let local = self.local(time);
        let day = local.date_naive();
        let (first, next) = match self.period {
            None => {
                return Named {
                    start: 0,
                    end: TIMESTAMP_MAX,
                };
            }
            Some(Period::Hour) => {
                let past = u64::from(local.minute() * 60 + local.second()) * NS_PER_S
                    + u64::from(local.nanosecond());
                return Named {
                    start: time.saturating_sub(past),
                    end: time.saturating_add(HOUR_NS - past),
                };
            }
            Some(Period::Day) => (day, day + Days::new(1)),
            Some(Period::Month) => {
                let first = day - Days::new(day.day0().into());
                (first, first + Months::new(1))
            }
        };
        let end = self.midnight(next);
        // Clocks that go back across midnight show a day again after the next has begun.
        Named {
            start: self.midnight(first),
            end: if end > time {
                end
            } else {
                self.around(time.saturating_add(HOUR_NS)).end
            },
        }
    }

    pub(super) fn check_length(self, mut start: u64, end: u64) -> Result<(), Failure> {
        for _ in 0..=PERIODS_MAX {
            if start >= end {
                return Ok(());
            }
            start = self.around(start).end;
        }
        Err(invalid(
            "range",
            format!("it has more than {PERIODS_MAX} periods: shorten it, or use longer periods"),
        ))
    }

    /// The name of the period that contains `time`. An hour has its offset, because clocks can show it twice.
    pub(super) fn name(self, time: u64) -> String {
        let format = match self.period {
            None => "",
            Some(Period::Hour) => "%FT%H:00%:z",
            Some(Period::Day) => "%F",
            Some(Period::Month) => "%Y-%m",
        };
        self.local(time).format(format).to_string()
    }

    pub(super) fn date(self, time: u64) -> String {
        self.local(time).format("%F").to_string()
    }

    /// The name of a whole period, or else both ends of the span.
    pub(super) fn describe(self, start: u64, end: u64) -> String {
        for period in [Period::Month, Period::Day, Period::Hour] {
            let calendar = Self {
                period: Some(period),
                ..self
            };
            let whole = calendar.around(start);
            if (whole.start, whole.end) == (start, end) {
                return calendar.name(start);
            }
        }
        let [first, last] = [(start, start), (end, end.saturating_sub(1))].map(|(time, within)| {
            match self.midnight(self.local(time).date_naive()) == time {
                true => self.date(within),
                false => self.local(time).format("%FT%T%:z").to_string(),
            }
        });
        match start {
            0 => format!("..{last}"),
            _ => format!("{first}..{last}"),
        }
    }
}

/// Times beyond those of the ledger become its first or last.
fn timestamp<Zone: chrono::TimeZone>(time: &DateTime<Zone>) -> u64 {
    match time.timestamp() < 0 {
        true => 0,
        false => time
            .timestamp_nanos_opt()
            .map_or(TIMESTAMP_MAX, i64::unsigned_abs),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// Each period's name and its length in minutes.
    fn periods(zone: &str, period: &str, since: &str, until: &str) -> Vec<(String, u64)> {
        let range = v1::ReportRange {
            since: since.into(),
            until: until.into(),
            period: period.into(),
            time_zone: zone.into(),
        };
        let (calendar, start, end) = Calendar::of(&range).ok().unwrap();
        let (mut start, mut found) = (start.unwrap(), Vec::new());
        while start < end {
            let next = calendar.around(start).end.min(end);
            found.push((calendar.name(start), (next - start) / NS_PER_S / 60));
            start = next;
        }
        found
    }

    #[test]
    fn periods_follow_the_clocks_of_their_zone() {
        for (zone, period, since, until, expected) in [
            (
                "Europe/Berlin",
                "day",
                "2026-03-28",
                "2026-03-29",
                &[("2026-03-28", 1_440), ("2026-03-29", 1_380)][..],
            ),
            (
                "Europe/Berlin",
                "month",
                "2026-10",
                "2026-10",
                &[("2026-10", 31 * 1_440 + 60)],
            ),
            (
                "Europe/Berlin",
                "hour",
                "2026-10-25T02:00",
                "2026-10-25T03:00",
                &[
                    ("2026-10-25T02:00+02:00", 60),
                    ("2026-10-25T02:00+01:00", 60),
                ],
            ),
            (
                "Asia/Kathmandu",
                "hour",
                "2026-01-01T00:00Z",
                "2026-01-01T07:00",
                &[
                    ("2026-01-01T05:00+05:45", 15),
                    ("2026-01-01T06:00+05:45", 60),
                ],
            ),
            // The day has no midnight.
            (
                "America/Santiago",
                "day",
                "2026-09-05",
                "2026-09-06",
                &[("2026-09-05", 1_440), ("2026-09-06", 1_380)],
            ),
            (
                "Pacific/Apia",
                "day",
                "2011-12-29",
                "2011-12-31",
                &[("2011-12-29", 1_440), ("2011-12-31", 1_440)],
            ),
            ("", "", "2028-02", "2028-02", &[("", 29 * 1_440)]),
        ] {
            let found = periods(zone, period, since, until);
            let found: Vec<_> = found
                .iter()
                .map(|(name, minutes)| (name.as_str(), *minutes))
                .collect();
            assert_eq!(found, expected, "{zone} {since}");
        }
    }

    #[test]
    fn doubtful_times_are_refused() {
        let calendar = Calendar::new("", "").ok().unwrap();
        for text in [
            "2026",
            "20261201",
            "1798761600",
            "1798761600000",
            "26-12-01",
            "2026-13",
            "2026-02-30",
            "December",
            "+262142-12",
        ] {
            assert!(calendar.named(text).is_none(), "{text}");
        }
        assert_eq!(calendar.named("1969-07").unwrap().end, 0);
        assert_eq!(calendar.named("9999-12-31").unwrap().end, TIMESTAMP_MAX);
    }
}
