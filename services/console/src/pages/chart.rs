//! Charts in inline SVG. They use floats, so the exact amounts are in the figures beside them.

use std::collections::BTreeMap;

use maud::{Markup, html};

use super::budget::{End, Rows};
use crate::text::{number, period};

/// Of the plot's width, in percent.
const BAR_WIDTH_MAX: f64 = 8.0;
const BARS_MAX: usize = 750;
const LEDGERS_MAX: usize = 8;
/// The style sheet has this many colours. Smaller series share the last.
const SERIES_MAX: usize = 6;
/// As many as fit on a phone.
const LABELS_MAX: usize = 4;
const LABEL_CHARS_MAX: usize = 14;

/// An amount within one bar.
pub(super) struct Point {
    pub(super) ledger: u32,
    pub(super) currency: String,
    pub(super) bar: String,
    pub(super) series: String,
    pub(super) amount: String,
}

impl Point {
    fn value(&self) -> f64 {
        self.amount.parse().unwrap_or(0.0)
    }
}

/// One chart for each ledger. An incomplete report has none, because a bar would show part of a sum. Each of the
/// `periods` has a bar, also if it has no row.
pub(super) fn bars<T, P: IntoIterator<Item = Point>>(
    caption: &str,
    periods: &[String],
    rows: &Rows<T>,
    points: impl Fn(&T) -> P,
) -> Markup {
    let mut ledgers = BTreeMap::<u32, Vec<Point>>::new();
    if rows.end == End::Complete {
        for point in rows.rows.iter().flat_map(points) {
            ledgers.entry(point.ledger).or_default().push(point);
        }
    }
    ledgers.retain(|_, points| points.iter().any(|point| point.value() != 0.0));
    html! {
        @for (ledger, points) in ledgers.iter().take(LEDGERS_MAX) {
            @let unit = match ledgers.len() { 1 => points[0].currency.clone(), _ => format!("{}, ledger {ledger}", points[0].currency) };
            (figure(&format!("{caption} ({unit})"), periods, points))
        }
        @if ledgers.len() > LEDGERS_MAX { p { "Choose a ledger to see the other charts." } }
    }
}

/// The series that have an amount, largest first.
fn ranked(points: &[Point]) -> Vec<&str> {
    let mut sizes = BTreeMap::<&str, f64>::new();
    for point in points.iter().filter(|point| point.value() != 0.0) {
        *sizes.entry(&point.series).or_default() += point.value().abs();
    }
    let mut series: Vec<&str> = sizes.keys().copied().collect();
    series.sort_by(|one, other| sizes[other].total_cmp(&sizes[one]));
    series
}

/// The sum of each series in each bar, in the order of the report.
fn stacks<'a>(
    periods: &'a [String],
    points: &'a [Point],
    series: &[&str],
) -> Vec<(&'a str, [f64; SERIES_MAX])> {
    let mut bars = Vec::from_iter(
        periods
            .iter()
            .map(|name| (name.as_str(), [0.0; SERIES_MAX])),
    );
    let mut positions: BTreeMap<&String, usize> = periods.iter().zip(0..).collect();
    for point in points {
        let position = *positions.entry(&point.bar).or_insert_with(|| {
            bars.push((point.bar.as_str(), [0.0; SERIES_MAX]));
            bars.len() - 1
        });
        let colour = series.iter().position(|name| *name == point.series);
        bars[position].1[colour.unwrap_or(SERIES_MAX - 1)] += point.value();
    }
    bars
}

fn figure(caption: &str, periods: &[String], points: &[Point]) -> Markup {
    let mut series = ranked(points);
    if series.len() > SERIES_MAX {
        series.truncate(SERIES_MAX - 1);
        series.push("All others");
    }
    let bars = stacks(periods, points, &series);
    if bars.len() > BARS_MAX {
        return html! { p { "There are too many bars for a chart. Choose longer periods or fewer groups." } };
    }
    let extent = |side: fn(f64, f64) -> f64| {
        let heights = bars
            .iter()
            .map(|(_, values)| values.iter().map(|value| side(*value, 0.0)).sum::<f64>());
        heights.fold(0.0, side)
    };
    let (low, high) = (extent(f64::min), extent(f64::max));
    let y = |value: f64| (high - value) / (high - low).max(f64::MIN_POSITIVE) * 100.0;
    let step = 100.0 / bars.len() as f64;
    let width = (step * 0.75).min(BAR_WIDTH_MAX);
    let decimals = points[0].amount.split('.').nth(1).map_or(0, str::len);
    let amount = |value: f64| number(&format!("{value:.decimals$}"), 2);
    let percent = |position: f64| format!("{position:.2}%");
    let stride = bars.len().div_ceil(LABELS_MAX);
    html! { figure.chart {
        figcaption { (caption) }
        div.plot {
            div.axis { span { (amount(high)) } span { (amount(low)) } }
            svg role="img" aria-label=(caption) {
                @for tick in [high, 0.0, low] { line x1="0" x2="100%" y1=(percent(y(tick))) y2=(percent(y(tick))) {} }
                @for (position, (bar, values)) in bars.iter().enumerate() {
                    @let middle = (position as f64 + 0.5) * step;
                    @for (colour, value) in values.iter().enumerate().filter(|(_, value)| **value != 0.0) {
                        @let base: f64 = values[..colour].iter().filter(|other| other.signum() == value.signum()).sum();
                        @let top = y(base.max(base + value));
                        rect class={ "series-" (colour) } x=(percent(middle - width / 2.0)) y=(percent(top))
                            width=(percent(width)) height=(percent((y(base.min(base + value)) - top).max(0.5))) {
                            title { (period(bar)) ", " (series.get(colour).unwrap_or(&"")) ": " (amount(*value)) }
                        }
                    }
                    @if position % stride == (stride - 1) / 2 {
                        text x=(percent(middle)) y="100%" dy="16" text-anchor="middle" { (period(bar).chars().take(LABEL_CHARS_MAX).collect::<String>()) }
                    }
                }
            }
        }
        @if series.len() > 1 {
            ul.legend { @for (colour, name) in series.iter().enumerate() { li class={ "series-" (colour) } { (name) } } }
        }
    } }
}

/// Samples at equal intervals, oldest first. A missing sample interrupts the line.
pub(super) fn line(caption: &str, samples: &[Option<f64>]) -> Markup {
    let high = samples
        .iter()
        .flatten()
        .fold(1.0, |high, sample| sample.max(high))
        .ceil();
    let points = Vec::from_iter(samples.iter().enumerate().map(|(x, sample)| {
        sample.map(|value| format!("{x},{:.1} ", (high - value) / high * 100.0))
    }));
    html! { figure.chart {
        figcaption { (caption) }
        div.plot {
            div.axis { span { (number(&high.to_string(), 0)) } span { "0" } }
            svg viewBox={ "0 0 " (samples.len().max(2) - 1) " 100" } preserveAspectRatio="none" role="img" aria-label=(caption) {
                @for run in points.split(Option::is_none).filter(|run| !run.is_empty()) {
                    polyline points=(run.iter().flatten().cloned().collect::<String>()) {}
                }
            }
        }
    } }
}
