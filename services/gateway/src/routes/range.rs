//! The time range of a list or statement, and the time of a past balance. They take the same text as the range of a report.

use farthing_support::time::{Span, Zone};
use schemars::JsonSchema;
use serde::Deserialize;

use super::books::{LocalTime, TimeZone};
use crate::api::Operation;
use crate::input::{Input, Received};
use crate::problem::Problem;

#[derive(Deserialize, JsonSchema)]
struct RangeQuery {
    /// The start, which is included: a month such as 2026-12, a day, a local time such as 2026-12-01T08:00, or an RFC 3339 time.
    since: Option<LocalTime>,
    /// The end. A month or day is included in full, and a time is excluded.
    until: Option<LocalTime>,
    /// An IANA name, such as Europe/Berlin; UTC by default.
    time_zone: Option<TimeZone>,
}

/// `since` and `until`, as the bounds of a filter.
pub(super) struct Bounds {
    pub(super) timestamp_min: u64,
    pub(super) timestamp_max: u64,
}

impl Input for Bounds {
    fn read(received: &mut Received) -> Result<Self, Problem> {
        let query: RangeQuery =
            received.take_query(|name| matches!(name, "since" | "until" | "time_zone"))?;
        let zone = zone(query.time_zone)?;
        let start = span("since", query.since, zone)?.map_or(0, |since| since.start);
        let timestamp_max = span("until", query.until, zone)?.map(Span::timestamp_max);
        if timestamp_max.is_some_and(|last| last < start) {
            return Err(Problem::invalid(
                "until must be after since, because a range excludes its end",
            ));
        }
        Ok(Self {
            timestamp_min: start,
            timestamp_max: timestamp_max.unwrap_or(0),
        })
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.query::<RangeQuery>();
    }
}

#[derive(Deserialize, JsonSchema)]
pub(super) struct AsOf {
    /// The balances at the end of a month such as 2026-12 or of a day, or just before a local or RFC 3339 time. Now by default.
    pub(super) as_of: Option<LocalTime>,
    /// An IANA name, such as Europe/Berlin; UTC by default.
    pub(super) time_zone: Option<TimeZone>,
}

impl Input for AsOf {
    fn read(received: &mut Received) -> Result<Self, Problem> {
        received.take_query(|name| matches!(name, "as_of" | "time_zone"))
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.query::<Self>();
    }
}

impl AsOf {
    /// The first timestamp that does not count, or 0 for now.
    pub(super) fn timestamp(self) -> Result<u64, Problem> {
        let span = span("as_of", self.as_of, zone(self.time_zone)?)?;
        Ok(span.map_or(0, |span| span.end.max(1)))
    }
}

pub(super) fn zone(name: Option<TimeZone>) -> Result<Zone, Problem> {
    name.map_or(Ok(Zone::UTC), |name| name.0.parse())
        .map_err(|error| Problem::invalid(format!("time_zone: {error}")))
}

fn span(field: &str, text: Option<LocalTime>, zone: Zone) -> Result<Option<Span>, Problem> {
    text.map(|text| zone.span(&text.0))
        .transpose()
        .map_err(|error| Problem::invalid(format!("{field}: {error}")))
}
