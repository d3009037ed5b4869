//! Months, days and local times, for the calls that the nodes take timestamps for.

use clap::Args;
use farthing_support::time::{Span, Zone};

use super::values::moment;
use crate::failure::{Code, Failure};

/// A time range, as flags.
#[derive(Debug, Args)]
pub(super) struct Range {
    /// Start: a month such as 2026-12, a day, a local time, an RFC 3339 time, or nanoseconds since 1970.
    #[arg(long, value_name = "TIME")]
    pub(super) from: Option<String>,
    /// End. A month or day is included in full, and a time is excluded.
    #[arg(long, value_name = "TIME")]
    pub(super) to: Option<String>,
    /// The time zone of months, days and local times, such as Europe/Berlin [default: UTC].
    #[arg(long, value_name = "ZONE")]
    time_zone: Option<Zone>,
}

impl Range {
    pub(super) fn zone(&self) -> Zone {
        self.time_zone.unwrap_or_default()
    }

    /// The first and the last timestamp that match.
    pub(super) fn bounds(&self) -> Result<(u64, Option<u64>), Failure> {
        let first = span("--from", self.from.as_deref(), self.zone())?.map_or(0, |it| it.start);
        let last = span("--to", self.to.as_deref(), self.zone())?.map(Span::timestamp_max);
        if last.is_some_and(|last| last < first) {
            return Err(Failure::new(Code::Usage, "--to must be after --from"));
        }
        Ok((first, last))
    }
}

/// The value of a flag that bounds a time range, if it was given.
pub(super) fn span(flag: &str, text: Option<&str>, zone: Zone) -> Result<Option<Span>, Failure> {
    let parse = |text: &str| {
        // For a number, `moment` names the cause.
        if text.parse::<u64>().is_ok() {
            moment(text)?;
        }
        zone.span(text).map_err(|why| why.to_string())
    };
    text.map(parse)
        .transpose()
        .map_err(|why| Failure::new(Code::Usage, format!("invalid value for {flag}: {why}")))
}
