//! Stacked bar charts in inline SVG. They use floats, so the exact amounts are in the table beside them.

use std::collections::BTreeMap;

use maud::{Markup, html};

use super::sheet::{End, Rows};

const WIDTH: f64 = 900.0;
const HEIGHT: f64 = 200.0;
/// Space for the labels of the axes.
const LEFT: f64 = 80.0;
const MARGIN: f64 = 20.0;
const BAR_WIDTH_MAX: f64 = 60.0;
const BARS_MAX: usize = 750;
const LEDGERS_MAX: usize = 8;
/// The style sheet has this many colours. Smaller series share the last.
const SERIES_MAX: usize = 6;
const LABELS_MAX: usize = 8;
const LABEL_CHARS_MAX: usize = 16;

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

/// One chart for each ledger. An incomplete report has none, because a bar would show part of a sum.
pub(super) fn bars<T, P: IntoIterator<Item = Point>>(
    caption: &str,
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
            (figure(&format!("{caption} ({}, ledger {ledger})", points[0].currency), points))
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
fn stacks<'a>(points: &'a [Point], series: &[&str]) -> Vec<(&'a str, [f64; SERIES_MAX])> {
    let (mut bars, mut positions) = (Vec::new(), BTreeMap::new());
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

fn figure(caption: &str, points: &[Point]) -> Markup {
    let mut series = ranked(points);
    if series.len() > SERIES_MAX {
        series.truncate(SERIES_MAX - 1);
        series.push("All others");
    }
    let bars = stacks(points, &series);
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
    let y = |value: f64| MARGIN + (high - value) / (high - low).max(f64::MIN_POSITIVE) * HEIGHT;
    let step = (WIDTH - LEFT - MARGIN) / bars.len() as f64;
    let width = (step * 0.8).min(BAR_WIDTH_MAX);
    let decimals = points[0].amount.split('.').nth(1).map_or(0, str::len);
    let amount = |value: f64| format!("{value:.decimals$}");
    let round = |position: f64| format!("{position:.1}");
    // A label too close to zero would cover the zero's.
    let ticks = [high, low]
        .into_iter()
        .filter(|tick| (y(*tick) - y(0.0)).abs() > 12.0);
    html! { figure.chart {
        figcaption { (caption) }
        svg viewBox={ "0 0 " (WIDTH) " " (HEIGHT + 2.5 * MARGIN) } role="img" aria-label=(caption) {
            @for tick in ticks.chain([0.0]) {
                line x1=(LEFT) x2=(WIDTH) y1=(round(y(tick))) y2=(round(y(tick))) {}
                text x=(LEFT - 6.0) y=(round(y(tick) + 4.0)) text-anchor="end" { (amount(tick)) }
            }
            @for (number, (bar, values)) in bars.iter().enumerate() {
                @let middle = LEFT + (number as f64 + 0.5) * step;
                @for (colour, value) in values.iter().enumerate().filter(|(_, value)| **value != 0.0) {
                    @let base: f64 = values[..colour].iter().filter(|other| other.signum() == value.signum()).sum();
                    @let top = y(base.max(base + value));
                    rect class={ "series-" (colour) } x=(round(middle - width / 2.0)) y=(round(top))
                        width=(round(width)) height=(round((y(base.min(base + value)) - top).max(0.5))) {
                        title { (bar) ", " (series.get(colour).unwrap_or(&"")) ": " (amount(*value)) }
                    }
                }
                @if number.is_multiple_of(bars.len().div_ceil(LABELS_MAX)) {
                    text x=(round(middle)) y=(HEIGHT + 2.0 * MARGIN) text-anchor="middle" { (bar.chars().take(LABEL_CHARS_MAX).collect::<String>()) }
                }
            }
        }
        ul.legend { @for (colour, name) in series.iter().enumerate() { li class={ "series-" (colour) } { (name) } } }
    } }
}
