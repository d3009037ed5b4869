//! How a run goes in time: its phases, one after another.

use std::time::Duration;

use serde::Serialize;

use super::options::BenchOptions;

/// Parts of a ramp and of a soak.
const PARTS: u64 = 10;
/// Parts of a contention run: enough that a machine whose speed drifts slows both kinds alike.
const CONTENTION_PARTS: u64 = 8;
/// How much more a spike is than what is usual.
const SPIKE_TIMES: u64 = 10;

/// How a run goes in time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
pub enum Shape {
    /// Constant load.
    #[default]
    Baseline,
    /// Ten steps up to --rate, to find the sustainable rate; 100 s by default.
    Ramp,
    /// Constant load, compared across ten intervals; 10 min by default.
    Soak,
    /// --rate, ten times as much for a fifth of the time, and --rate again; 60 s by default.
    Spike,
    /// Alternate between uniform debits and hot accounts (one by default).
    Contention,
}

impl Shape {
    /// How long a run takes of which neither the time nor the number of transfers is given, in seconds.
    #[must_use]
    pub const fn duration_default_s(self) -> Option<u64> {
        match self {
            Self::Baseline | Self::Contention => None,
            Self::Ramp => Some(100),
            Self::Soak => Some(600),
            Self::Spike => Some(60),
        }
    }

    /// Whether it is made of offered rates.
    pub(super) const fn needs_rate(self) -> bool {
        matches!(self, Self::Ramp | Self::Spike)
    }
}

/// A stretch of a run in which nothing changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Phase {
    pub(super) name: String,
    /// Transfers at most.
    pub(super) count: u64,
    /// Ends after this time.
    pub(super) time: Option<Duration>,
    /// Transfers a second, whatever the answers take; as many as go when `None`.
    pub(super) rate: Option<u64>,
    /// Whether hot accounts get their share.
    pub(super) hot: bool,
}

/// The phases of a run.
pub(super) fn phases(options: &BenchOptions) -> Vec<Phase> {
    let time = options.duration_s.map(Duration::from_secs);
    let whole = Phase {
        name: "all".to_owned(),
        count: options.transfer_count,
        time,
        rate: options.rate,
        hot: options.account_count_hot > 0,
    };
    // Boundaries, and not a quotient, so that the last part has the rest.
    let part = |number: u64, of: u64| Phase {
        name: format!("part {}", number + 1),
        count: whole.count * (number + 1) / of - whole.count * number / of,
        time: time.map(|time| time / of as u32),
        ..whole.clone()
    };
    let phases: Vec<Phase> = match options.shape {
        Shape::Baseline => vec![whole],
        Shape::Soak => (0..PARTS).map(|number| part(number, PARTS)).collect(),
        Shape::Contention => (0..CONTENTION_PARTS)
            .map(|number| {
                let hot = number % 2 == 1;
                let name = if hot { "hot" } else { "uniform" };
                Phase {
                    name: name.to_owned(),
                    hot,
                    ..part(number, CONTENTION_PARTS)
                }
            })
            .collect(),
        Shape::Ramp => (1..=PARTS)
            .map(|step| Phase {
                name: format!("step {step}"),
                rate: whole.rate.map(|rate| (rate * step / PARTS).max(1)),
                time: time.map(|time| time / PARTS as u32),
                ..whole.clone()
            })
            .collect(),
        Shape::Spike => [("before", 2, 1), ("spike", 1, SPIKE_TIMES), ("after", 2, 1)]
            .into_iter()
            .map(|(name, fifths, times)| Phase {
                name: name.to_owned(),
                rate: whole.rate.map(|rate| rate * times),
                time: time.map(|time| time / 5 * fifths),
                ..whole.clone()
            })
            .collect(),
    };
    phases.into_iter().map(Phase::counted).collect()
}

impl Phase {
    /// What is offered is a number of transfers, so that none is left out when the cluster is late.
    fn counted(self) -> Self {
        let Some((rate, time)) = self.rate.zip(self.time) else {
            return self;
        };
        let offered = u128::from(rate) * time.as_millis() / 1_000;
        let offered = u64::try_from(offered).unwrap_or(u64::MAX).max(1);
        Self {
            count: self.count.min(offered),
            time: None,
            ..self
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(shape: Shape, rate: Option<u64>, duration_s: Option<u64>) -> Vec<Phase> {
        phases(&BenchOptions {
            shape,
            rate,
            duration_s,
            transfer_count: 1_000_003,
            ..BenchOptions::default()
        })
    }

    fn counts(phases: &[Phase]) -> Vec<u64> {
        phases.iter().map(|phase| phase.count).collect()
    }

    #[test]
    fn parts_add_up() {
        for shape in [Shape::Baseline, Shape::Soak, Shape::Contention] {
            let phases = of(shape, None, None);
            assert_eq!(counts(&phases).iter().sum::<u64>(), 1_000_003, "{shape:?}");
        }
        let contention = of(Shape::Contention, None, None);
        let hot = contention.iter().filter(|phase| phase.hot).count();
        assert_eq!((hot, contention.len()), (4, 8));
    }

    #[test]
    fn a_ramp_goes_up_to_the_rate() {
        let steps = of(Shape::Ramp, Some(1_000), Some(20));
        let rates: Vec<_> = steps.iter().filter_map(|step| step.rate).collect();
        assert_eq!((rates[0], rates[9], rates.len()), (100, 1_000, 10));
        assert_eq!(counts(&steps)[9], 2_000, "two seconds of it");
    }

    #[test]
    fn a_spike_is_ten_times_as_much_for_a_fifth_of_the_time() {
        let phases = of(Shape::Spike, Some(100), Some(50));
        assert_eq!(counts(&phases), [2_000, 10_000, 2_000]);
        assert!(phases.iter().all(|phase| phase.time.is_none()));
    }

    #[test]
    fn without_a_rate_the_time_decides() {
        let phases = of(Shape::Soak, None, Some(60));
        assert_eq!(phases[3].time, Some(Duration::from_secs(6)));
    }
}
