//! The time range and the time zone that a page is filtered by. The fields take the same text as the command line.

use farthing_client::billing::ReportRange;
use farthing_support::time::{Period, Span, Zone};
use maud::{Markup, html};

use super::Failed;

/// One end of the range: a month, a day or a time.
#[derive(Clone)]
struct Bound {
    text: String,
    span: Span,
}

#[derive(Clone)]
pub(super) struct Dates {
    since: Option<Bound>,
    /// A month or day is included in full.
    until: Option<Bound>,
    pub(super) zone: Zone,
}

impl Dates {
    /// Empty text leaves that end open, and an empty zone is UTC.
    pub(super) fn parse(since: &str, until: &str, zone: &str) -> Result<Self, Failed> {
        let zone = match zone.trim() {
            "" => Zone::UTC,
            name => name.parse().map_err(|_| {
                Failed::Invalid("The time zone must be an IANA name, such as Europe/Berlin.")
            })?,
        };
        let bound = |text: &str| match (text, zone.span(text)) {
            ("", _) => Ok(None),
            (text, Ok(span)) => Ok(Some(Bound {
                text: text.to_owned(),
                span,
            })),
            (_, Err(_)) => Err(Failed::Invalid(
                "A time must be a date such as 2026-11-30, a month such as 2026-11, or a local time such as 2026-11-30T08:00.",
            )),
        };
        let dates = Self {
            since: bound(since.trim())?,
            until: bound(until.trim())?,
            zone,
        };
        match dates.end() {
            Some(end) if end < dates.start() => {
                Err(Failed::Invalid("The range ends before it starts."))
            }
            _ => Ok(dates),
        }
    }

    /// Without a start, a report starts with the month before that of its end. `now` is in ns.
    pub(super) fn for_report(mut self, now: u64) -> Self {
        let month = self
            .zone
            .around(Period::Month, self.end().unwrap_or(now).min(now));
        let span = self
            .zone
            .around(Period::Month, month.start.saturating_sub(1));
        let text = self.zone.period_name(Period::Month, span.start);
        self.since.get_or_insert(Bound { text, span });
        self
    }

    pub(super) fn range(&self, period: &str) -> ReportRange {
        ReportRange {
            since: text(&self.since).to_owned(),
            until: text(&self.until).to_owned(),
            period: period.to_owned(),
            time_zone: self.zone.name().to_owned(),
        }
    }

    /// The first instant, in ns.
    pub(super) fn start(&self) -> u64 {
        self.since.as_ref().map_or(0, |since| since.span.start)
    }

    /// The last instant, in ns.
    pub(super) fn end(&self) -> Option<u64> {
        self.until.as_ref().map(|until| until.span.timestamp_max())
    }

    pub(super) fn describe(&self) -> String {
        let until = self.until.as_ref().map_or("now", |until| &until.text);
        format!("From {} to {until}, {}.", text(&self.since), self.zone)
    }

    /// Both ends and the time zone.
    pub(super) fn range_fields(&self) -> Markup {
        html! {
            (field("First day or month", "since", &self.since))
            (field("Last day or month", "until", &self.until))
            (self.zone_field())
        }
    }

    /// The time of a past balance, under this parameter, and the time zone.
    pub(super) fn as_of_fields(&self, name: &str) -> Markup {
        html! { (field("End of day or month", name, &self.until)) (self.zone_field()) }
    }

    fn zone_field(&self) -> Markup {
        html! {
            label { "Time zone " input name="zone" size="14" list="zones" value=(self.zone.name()); }
            datalist #zones {}
        }
    }
}

fn field(label: &str, name: &str, bound: &Option<Bound>) -> Markup {
    html! { label { (label) " " input name=(name) size="14" placeholder="YYYY-MM[-DD]" value=(text(bound)); } }
}

fn text(bound: &Option<Bound>) -> &str {
    bound.as_ref().map_or("", |bound| &bound.text)
}
