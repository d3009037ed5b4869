//! The time zone, range and period of a report request. Times are ns since 1970.

use farthing_ledger::TIMESTAMP_MAX;
use farthing_proto::v1;
use farthing_support::time::{Period, Span, Zone};

use super::super::Failure;
use super::super::input::invalid;

const PERIODS_MAX: usize = 10_000;

#[derive(Clone, Copy)]
pub(super) struct Calendar {
    pub(super) zone: Zone,
    period: Option<Period>,
}

impl Calendar {
    pub(super) fn new(field: &str, zone: &str) -> Result<Self, Failure> {
        let zone = if zone.is_empty() {
            Ok(Zone::UTC)
        } else {
            zone.parse()
        };
        Ok(Self {
            zone: zone.map_err(|error| invalid(field, error))?,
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
    pub(super) fn parse(self, field: &str, text: &str) -> Result<Option<Span>, Failure> {
        if text.is_empty() {
            return Ok(None);
        }
        let span = self.zone.span(text);
        span.map(Some).map_err(|error| invalid(field, error))
    }

    /// The period that contains `time`. Without periods, it is all of time.
    pub(super) fn around(self, time: u64) -> Span {
        match self.period {
            Some(period) => self.zone.around(period, time),
            None => Span {
                start: 0,
                end: TIMESTAMP_MAX,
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

    /// The name of the period that contains `time`. Without periods, it is empty.
    pub(super) fn name(self, time: u64) -> String {
        let name = self
            .period
            .map(|period| self.zone.period_name(period, time));
        name.unwrap_or_default()
    }
}
