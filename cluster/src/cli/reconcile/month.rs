//! A calendar month as a period.

use chrono::{Datelike as _, Months, NaiveDate, NaiveTime};

#[derive(Clone, Copy, Debug)]
pub(super) struct Month(NaiveDate);

impl Month {
    pub(super) fn parse(text: &str) -> Result<Self, &'static str> {
        let first = NaiveDate::parse_from_str(&format!("{text}-01"), "%Y-%m-%d").ok();
        first
            .filter(|day| (1970..2262).contains(&day.year()))
            .map(Self)
            .ok_or("expected a month such as 2026-11, from 1970 to 2261")
    }

    /// Its first and last nanosecond in a zone.
    pub(super) fn bounds(self, utc_offset_s: i32) -> (u64, u64) {
        let start = |day: NaiveDate| {
            let seconds =
                day.and_time(NaiveTime::MIN).and_utc().timestamp() - i64::from(utc_offset_s);
            u64::try_from(seconds).unwrap_or(0) * 1_000_000_000
        };
        (start(self.0), start(self.0 + Months::new(1)) - 1)
    }
}
