//! The time range and the time zone that a page is filtered by. The fields take the same text as the command line.

use farthing_client::billing::{ReportRange, TransferFilter};
use farthing_support::time::{Period, Span, Zone};
use maud::{Markup, html};

use super::Failed;
use super::filter::Filter;
use crate::text::period;

const DAY_NS: u64 = 86_400 * 1_000_000_000;
/// A chart of a longer range has a bar for each month.
const DAILY_BARS_MAX: u64 = 93;
/// Empty periods in a chart.
const PERIODS_MAX: usize = 120;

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

/// What a page shows when no range is given.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Unset {
    AllTime,
    ThisMonth,
}

impl Dates {
    /// Empty text leaves that end open, and an empty zone is UTC.
    fn parse(since: &str, until: &str, zone: &str) -> Result<Self, Failed> {
        let zone = match zone {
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
            since: bound(since)?,
            until: bound(until)?,
            zone,
        };
        match dates.end() {
            Some(end) if end < dates.start() => {
                Err(Failed::Invalid("The range ends before it starts."))
            }
            _ => Ok(dates),
        }
    }

    pub(super) fn of(filter: &Filter) -> Result<Self, Failed> {
        Self::parse(filter.get("since"), filter.get("until"), filter.get("zone"))
    }

    /// For balances, which have no start.
    pub(super) fn as_of(filter: &Filter) -> Result<Self, Failed> {
        Self::parse("", filter.get("until"), filter.get("zone"))
    }

    /// Without a start, a report starts with the month of its end. `now` is in ns.
    pub(super) fn for_report(filter: &Filter, now: u64) -> Result<Self, Failed> {
        let mut dates = Self::of(filter)?;
        let span = dates.zone.around(Period::Month, dates.last(now));
        let text = dates.zone.period_name(Period::Month, span.start);
        dates.since.get_or_insert(Bound { text, span });
        Ok(dates)
    }

    pub(super) fn range(&self, period: &str) -> ReportRange {
        ReportRange {
            since: text(&self.since).to_owned(),
            until: text(&self.until).to_owned(),
            period: period.to_owned(),
            time_zone: self.zone.name().to_owned(),
        }
    }

    /// The transfers of this range. An empty account is any.
    pub(super) fn transfers(&self, account: &str) -> TransferFilter {
        TransferFilter {
            account_id: account.to_owned(),
            timestamp_min: self.start(),
            timestamp_max: self.end().unwrap_or(0),
            ..Default::default()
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

    pub(super) fn contains(&self, time: u64) -> bool {
        (self.start()..=self.end().unwrap_or(u64::MAX)).contains(&time)
    }

    fn last(&self, now: u64) -> u64 {
        self.end().unwrap_or(now).min(now)
    }

    /// The period that suits a chart of this range, and the name of each one so far.
    pub(super) fn bars(&self, now: u64) -> (&'static str, Vec<String>) {
        let (name, unit) = match self.last(now).saturating_sub(self.start()) / DAY_NS {
            ..DAILY_BARS_MAX => ("day", Period::Day),
            _ => ("month", Period::Month),
        };
        let starts = std::iter::successors(Some(self.start()), |time| {
            Some(self.zone.around(unit, *time).end)
        });
        let starts = starts.take_while(|time| *time <= self.last(now));
        (
            name,
            starts
                .take(PERIODS_MAX)
                .map(|time| self.zone.period_name(unit, time))
                .collect(),
        )
    }

    pub(super) fn describe(&self) -> String {
        let range = match (text(&self.since), text(&self.until)) {
            ("", "") => "As of now".to_owned(),
            ("", until) => format!("As of the end of {}", period(until)),
            (since, "") => format!("Since the start of {}", period(since)),
            (since, until) if since == until => period(since),
            (since, until) => format!("From {} to {}", period(since), period(until)),
        };
        format!("{range}, {}.", self.zone)
    }
}

fn text(bound: &Option<Bound>) -> &str {
    bound.as_ref().map_or("", |bound| &bound.text)
}

/// Links to the common ranges.
pub(super) fn ranges(filter: &Filter, now: u64, unset: Unset) -> Markup {
    let zone = filter.get("zone").parse().unwrap_or(Zone::UTC);
    let day = |days_ago: u64| (zone.date(now) - chrono::Days::new(days_ago)).to_string();
    let month = zone.period_name(Period::Month, now);
    let last_month = zone.around(Period::Month, now).start.saturating_sub(1);
    let last_month = zone.period_name(Period::Month, last_month);
    let mut ranges = vec![
        ("Today", day(0), day(0)),
        ("Last 7 days", day(6), day(0)),
        ("This month", month.clone(), month.clone()),
        ("Last month", last_month.clone(), last_month),
        (
            "This year",
            zone.date(now).format("%Y-01").to_string(),
            String::new(),
        ),
    ];
    let mut chosen = (filter.get("since"), filter.get("until"));
    match unset {
        Unset::AllTime => ranges.insert(0, ("All time", String::new(), String::new())),
        Unset::ThisMonth if chosen == ("", "") => chosen = (&month, &month),
        Unset::ThisMonth => {}
    }
    html! { nav.ranges aria-label="Time ranges" { @for (name, since, until) in &ranges {
        a href=(filter.link("", &[("since", since), ("until", until)])) aria-current=[(chosen == (since, until)).then_some("true")] { (name) }
    } } }
}

/// Both ends and the time zone.
pub(super) fn range_fields(filter: &Filter) -> Markup {
    html! {
        (filter.input("First day or month", "since", "YYYY-MM-DD"))
        (filter.input("Last day or month", "until", "YYYY-MM-DD"))
        (zone_field(filter))
    }
}

/// The time of a past balance. The start stays in the form for the other tabs.
pub(super) fn as_of_fields(filter: &Filter) -> Markup {
    html! {
        input type="hidden" name="since" value=(filter.get("since"));
        (filter.input("End of day or month", "until", "YYYY-MM-DD"))
        (zone_field(filter))
    }
}

fn zone_field(filter: &Filter) -> Markup {
    html! { label { "Time zone" input name="zone" list="zones" placeholder="UTC" value=(filter.get("zone")); } datalist #zones {} }
}
