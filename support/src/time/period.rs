//! Hours, days and months in a time zone.

use chrono::{Datelike as _, Days, Months, Timelike as _};

use super::{NS_PER_S, Span, TIMESTAMP_MAX, Zone};

const HOUR_NS: u64 = 3_600 * NS_PER_S;

/// A unit of the calendar. Its length depends on the zone and the date.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Period {
    /// From one full hour on the local clock to the next.
    Hour,
    /// A local day.
    Day,
    /// A local week, from Monday.
    Week,
    /// A local month.
    Month,
}

impl Zone {
    /// The period that contains `time`.
    pub fn around(self, period: Period, time: u64) -> Span {
        let local = self.local(time.min(TIMESTAMP_MAX));
        let day = local.date_naive();
        let (first, next) = match period {
            Period::Hour => {
                let past = u64::from(local.minute() * 60 + local.second()) * NS_PER_S
                    + u64::from(local.nanosecond());
                return Span {
                    start: time.saturating_sub(past),
                    end: time.saturating_add(HOUR_NS - past),
                };
            }
            Period::Day => (day, day + Days::new(1)),
            Period::Week => {
                let first = day - Days::new(day.weekday().num_days_from_monday().into());
                (first, first + Days::new(7))
            }
            Period::Month => {
                let first = day - Days::new(day.day0().into());
                (first, first + Months::new(1))
            }
        };
        let (start, mut end) = (self.start_of(first), self.start_of(next));
        // Clocks that go back across midnight show a day again after the next has begun.
        if end <= time {
            end = self.around(period, time.saturating_add(HOUR_NS)).end;
        }
        Span { start, end }
    }

    /// The name of the period that contains `time`. An hour has its offset, because clocks can show it twice.
    pub fn period_name(self, period: Period, time: u64) -> String {
        let format = match period {
            Period::Hour => "%FT%H:00%:z",
            Period::Day => "%F",
            Period::Week => "%G-W%V",
            Period::Month => "%Y-%m",
        };
        self.local(time).format(format).to_string()
    }

    /// The name of a whole period, or else both ends of the span.
    pub fn describe(self, start: u64, end: u64) -> String {
        for period in [Period::Month, Period::Day, Period::Hour] {
            if self.around(period, start) == (Span { start, end }) {
                return self.period_name(period, start);
            }
        }
        let [first, last] = [(start, start), (end, end.saturating_sub(1))].map(|(time, within)| {
            match self.start_of(self.date(time)) == time {
                true => self.date(within).to_string(),
                false => self.local(time).format("%FT%T%:z").to_string(),
            }
        });
        match start {
            0 => format!("..{last}"),
            _ => format!("{first}..{last}"),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn periods_follow_the_clocks_of_their_zone() {
        use Period::{Day, Hour, Month};
        // The zone and a start, then each period's name and remaining minutes.
        for (period, row) in [
            (
                Day,
                "Europe/Berlin 2026-03-28 2026-03-28=1440 2026-03-29=1380",
            ),
            (Month, "Europe/Berlin 2026-10 2026-10=44700"),
            (Month, "UTC 2028-02 2028-02=41760"),
            (
                Hour,
                "Europe/Berlin 2026-10-25T02:00 2026-10-25T02:00+02:00=60 2026-10-25T02:00+01:00=60",
            ),
            (
                Hour,
                "Asia/Kathmandu 2026-01-01T00:00Z 2026-01-01T05:00+05:45=15 2026-01-01T06:00+05:45=60",
            ),
            // The second day has no midnight.
            (
                Day,
                "America/Santiago 2026-09-05 2026-09-05=1440 2026-09-06=1380",
            ),
            (
                Day,
                "Pacific/Apia 2011-12-29 2011-12-29=1440 2011-12-31=1440",
            ),
        ] {
            let words: Vec<&str> = row.split(' ').collect();
            let zone: Zone = words[0].parse().unwrap();
            let mut start = zone.span(words[1]).unwrap().start;
            for expected in &words[2..] {
                let end = zone.around(period, start).end;
                let (name, minutes) = (
                    zone.period_name(period, start),
                    (end - start) / NS_PER_S / 60,
                );
                assert_eq!(format!("{name}={minutes}"), *expected, "{row}");
                start = end;
            }
        }
    }
}
