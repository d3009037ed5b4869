//! What the phases of a run say together: the figure that its shape is for.

use serde::Serialize;

use super::report::PhaseReport;
use super::shape::Shape;
use super::timeline::Timeline;
use crate::output;

/// A step is kept up with when so much of it was answered in its time, in percent.
const KEPT_UP_PERCENT: u64 = 95;
/// Latency is normal again when its p99 is at most so many times that of before.
const NORMAL_TIMES: u64 = 2;

/// The figure that a shape is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Finding {
    /// The highest step of a ramp, in transfers a second, that the cluster kept up with, and all below it; 0 when not even
    /// with the first.
    KeptUpPerSecond(u64),
    /// Throughput of the last part of a soak, in percent of the first.
    LastOfFirstPercent(u64),
    /// Seconds after the end of a spike until p99 was at most twice that of before, and stayed there.
    NormalAgainS(u64),
    /// Throughput with hot accounts, in percent of that without: medians of the parts.
    HotOfUniformPercent(u64),
}

impl Finding {
    /// For people.
    pub(super) fn sentence(&self) -> String {
        match self {
            Self::KeptUpPerSecond(rate) => {
                format!("sustained {}/s", output::count(*rate))
            }
            Self::LastOfFirstPercent(percent) => {
                format!("the last part had {percent} % of the first part's throughput")
            }
            Self::NormalAgainS(seconds) => {
                format!("latency recovered {seconds} s after the spike")
            }
            Self::HotOfUniformPercent(percent) => {
                format!("hot accounts: {percent} % of uniform throughput")
            }
        }
    }

    /// The finding of a run; `None` when its shape has none, or it ended too early for it.
    pub(super) fn of(shape: Shape, phases: &[PhaseReport], timeline: &Timeline) -> Option<Self> {
        let percent = |rate: u64, of: u64| (rate * 100).checked_div(of);
        match shape {
            Shape::Baseline => None,
            Shape::Ramp => {
                let is_kept_up = |phase: &&PhaseReport| {
                    phase.transfers_per_second * 100 >= phase.rate.unwrap_or(0) * KEPT_UP_PERCENT
                };
                let kept_up = phases.iter().take_while(is_kept_up).last();
                Some(Self::KeptUpPerSecond(
                    kept_up.and_then(|phase| phase.rate).unwrap_or(0),
                ))
            }
            Shape::Soak => {
                let [first, .., last] = phases else {
                    return None;
                };
                percent(last.transfers_per_second, first.transfers_per_second)
                    .map(Self::LastOfFirstPercent)
            }
            Shape::Spike => {
                let [before, spike, _] = phases else {
                    return None;
                };
                // Both as they were offered: the spike ends then, however late its answers are.
                let offered = |phase: &PhaseReport| Some(phase.transfers / phase.rate?.max(1));
                let ended_s = offered(before)? + offered(spike)?;
                let normal = before.latency_us.p99 * NORMAL_TIMES;
                let last_slow = timeline.windows.iter().rposition(|it| it.p99 > normal);
                let normal_s = last_slow.map_or(0, |at| (at as u64 + 1) * timeline.window_s);
                Some(Self::NormalAgainS(normal_s.saturating_sub(ended_s)))
            }
            Shape::Contention => {
                let median = |name: &str| {
                    let phases = phases.iter().filter(|phase| phase.name == name);
                    let mut rates: Vec<u64> =
                        phases.map(|phase| phase.transfers_per_second).collect();
                    rates.sort_unstable();
                    rates.get(rates.len() / 2).copied()
                };
                percent(median("hot")?, median("uniform")?).map(Self::HotOfUniformPercent)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::timeline::Window;
    use super::*;
    use crate::latency::LatencyUs;

    fn phase(name: &str, rate: Option<u64>, transfers_per_second: u64) -> PhaseReport {
        PhaseReport {
            name: name.to_owned(),
            rate,
            transfers_per_second,
            transfers: rate.unwrap_or(0) * 10,
            latency_us: LatencyUs {
                p99: 1_000,
                ..LatencyUs::default()
            },
            elapsed_us: 10_000_000,
            nodes: Vec::new(),
        }
    }

    fn timeline(p99: impl IntoIterator<Item = u64>) -> Timeline {
        let window = |p99| Window {
            p99,
            ..Window::default()
        };
        Timeline {
            window_s: 1,
            windows: p99.into_iter().map(window).collect(),
        }
    }

    #[test]
    fn a_ramp_ends_with_the_first_step_that_was_too_much() {
        let steps = [100, 200, 300, 400].map(|rate| phase("step", Some(rate), rate.min(290)));
        let finding = |steps| Finding::of(Shape::Ramp, steps, &timeline([]));
        assert_eq!(finding(&steps), Some(Finding::KeptUpPerSecond(300)));
        let lost = [phase("step", Some(100), 50), phase("step", Some(200), 200)];
        assert_eq!(finding(&lost), Some(Finding::KeptUpPerSecond(0)));
    }

    #[test]
    fn parts_are_compared() {
        let parts = [200, 150, 100].map(|rate| phase("part", None, rate));
        let soak = Finding::of(Shape::Soak, &parts, &timeline([]));
        assert_eq!(soak, Some(Finding::LastOfFirstPercent(50)));
        let ended = Finding::of(Shape::Soak, &parts[..1], &timeline([]));
        assert_eq!(ended, None, "it was ended in its first part");
        let turns = [("uniform", 100), ("hot", 90), ("uniform", 110), ("hot", 88)];
        let turns = turns.map(|(name, rate)| phase(name, None, rate));
        let contention = Finding::of(Shape::Contention, &turns, &timeline([]));
        assert_eq!(contention, Some(Finding::HotOfUniformPercent(81)));
    }

    #[test]
    fn after_a_spike_the_last_slow_second_counts() {
        let phases = [
            phase("before", Some(10), 10),
            phase("spike", Some(100), 60),
            phase("after", Some(10), 10),
        ];
        let windows = (0..40).map(|second| match second {
            10..24 | 26 => 9_000,
            _ => 1_500,
        });
        let spike = Finding::of(Shape::Spike, &phases, &timeline(windows));
        assert_eq!(spike, Some(Finding::NormalAgainS(7)));
    }
}
