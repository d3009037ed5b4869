//! The days and the time zone that a page is filtered by.

use chrono::{Datelike as _, Months, NaiveDate};
use farthing_client::billing::ReportRange;
use farthing_support::time::Zone;
use maud::{Markup, html};

use super::Failed;

#[derive(Clone, Copy)]
pub(super) struct Dates {
    since: Option<NaiveDate>,
    /// Included.
    until: Option<NaiveDate>,
    pub(super) zone: Zone,
}

impl Dates {
    /// Empty text leaves that end open, and an empty zone is UTC.
    pub(super) fn parse(since: &str, until: &str, zone: &str) -> Result<Self, Failed> {
        let day = |text: &str| {
            let day = text.parse::<NaiveDate>().ok();
            let day = day.filter(|day| (1971..=2261).contains(&day.year()));
            match day {
                None if !text.is_empty() => Err(Failed::Invalid(
                    "A day must be a date such as 2026-11-30, from 1971 to 2261.",
                )),
                day => Ok(day),
            }
        };
        let (since, until) = (day(since)?, day(until)?);
        if since.zip(until).is_some_and(|(since, until)| since > until) {
            return Err(Failed::Invalid("The last day is before the first."));
        }
        let zone = match zone.trim() {
            "" => Zone::UTC,
            name => name.parse().map_err(|_| {
                Failed::Invalid("The time zone must be an IANA name, such as Europe/Berlin.")
            })?,
        };
        Ok(Self { since, until, zone })
    }

    /// Without a first day, a report starts with the month before that of its last day. `now` is in ns.
    pub(super) fn for_report(self, now: u64) -> Self {
        let today = self.zone.date(now);
        let month = self.until.unwrap_or(today).min(today).with_day(1);
        let default = month.and_then(|month| month.checked_sub_months(Months::new(1)));
        Self {
            since: self.since.or(default),
            ..self
        }
    }

    pub(super) fn range(self, period: &str) -> ReportRange {
        ReportRange {
            since: text(self.since),
            until: text(self.until),
            period: period.to_owned(),
            time_zone: self.zone.name().to_owned(),
        }
    }

    /// The first instant, in ns.
    pub(super) fn start(self) -> Option<u64> {
        Some(self.zone.start_of(self.since?))
    }

    /// The last instant, in ns.
    pub(super) fn end(self) -> Option<u64> {
        self.zone.start_of(self.until?.succ_opt()?).checked_sub(1)
    }

    pub(super) fn describe(self) -> String {
        let until = self.until.map_or("now".to_owned(), |day| day.to_string());
        format!("From {} to {until}, {}.", text(self.since), self.zone)
    }

    pub(super) fn first_day_field(self) -> Markup {
        html! { label { "First day " input type="date" name="since" value=(text(self.since)); } }
    }

    /// The last day, under this label, and the time zone.
    pub(super) fn last_day_fields(self, label: &str) -> Markup {
        html! {
            label { (label) " " input type="date" name="until" value=(text(self.until)); }
            label { "Time zone " input name="zone" size="14" list="zones" value=(self.zone.name()); }
            datalist #zones {}
        }
    }
}

fn text(day: Option<NaiveDate>) -> String {
    day.map(|day| day.to_string()).unwrap_or_default()
}
