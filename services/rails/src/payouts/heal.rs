//! What is changed before a payment is tried again.
//!
//! Trying the same again is what fails again. So each class of failure has its own few ways to go on, and every one of them changes
//! something: the time, the rail, the size, the patience, the funds. Which of them is taken first is learned, within bounds: the
//! table's order is the opinion to begin with, and no way is ever given up for good.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::failure::{Class, Failure};

/// What is done differently.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Adjustment {
    /// The same rail, after a while that doubles, or that the rail has named.
    Wait,
    /// Another rail.
    Switch,
    /// The same rail, with more time for its answer.
    Patience,
    /// The same rail when its next window opens.
    NextWindow,
    /// Several smaller payments in place of this one.
    Split,
    /// Money is moved to the rail's account first.
    TopUp,
    /// Somebody looks at it.
    Review,
    /// It ends here, and its money is given back.
    Stop,
}

impl Adjustment {
    /// All of them, in the order of their numbers in lessons.
    pub const ALL: [Adjustment; 8] = [
        Adjustment::Wait,
        Adjustment::Switch,
        Adjustment::Patience,
        Adjustment::NextWindow,
        Adjustment::Split,
        Adjustment::TopUp,
        Adjustment::Review,
        Adjustment::Stop,
    ];

    /// Its name in records, metrics and answers.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Adjustment::Wait => "wait",
            Adjustment::Switch => "switch",
            Adjustment::Patience => "patience",
            Adjustment::NextWindow => "next_window",
            Adjustment::Split => "split",
            Adjustment::TopUp => "top_up",
            Adjustment::Review => "review",
            Adjustment::Stop => "stop",
        }
    }
}

/// Ways to go on after a failure of this class, the one that usually helps first.
#[must_use]
pub fn ways(class: Class) -> &'static [Adjustment] {
    use Adjustment::{NextWindow, Patience, Review, Split, Stop, Switch, TopUp, Wait};
    match class {
        Class::Network => &[Switch, Wait],
        Class::UnknownOutcome => &[Switch, Patience],
        Class::Throttled => &[Wait, Switch],
        // Money is asked for either way, and there is no need to wait for it where another rail has some.
        Class::InsufficientFunds => &[Switch, TopUp],
        Class::LimitExceeded => &[Switch, Split],
        Class::RailDown => &[Switch, Wait],
        Class::CutoffMissed => &[Switch, NextWindow],
        // Another rail would find the same account closed.
        Class::InvalidDestination => &[Stop],
        Class::RiskReview => &[Review],
        // Rails say so of what another takes; one that is closed now may be that other.
        Class::Permanent => &[Switch, Wait, Stop],
    }
}

/// How long to wait before attempt number `attempt` (from 1) on the same rail: 1 s, doubled each time, an hour at most; or as long as
/// the rail has asked for, a day at most.
#[must_use]
pub fn pause(failure: &Failure, attempt: u32) -> Duration {
    if let Some(asked) = failure.retry_after_ms {
        return Duration::from_millis(asked.clamp(1, 86_400_000));
    }
    let doubled = 1_u64 << attempt.saturating_sub(1).min(12);
    Duration::from_secs(doubled.min(3_600))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_class_has_a_way_on_and_only_hopeless_ones_begin_with_an_end() {
        for class in Class::ALL {
            let ways = ways(class);
            assert!(!ways.is_empty(), "{class:?}");
            let ends = matches!(ways[0], Adjustment::Stop | Adjustment::Review);
            let hopeless = matches!(class, Class::InvalidDestination | Class::RiskReview);
            assert_eq!(ends, hopeless, "{class:?}");
        }
    }

    #[test]
    fn pauses_double_up_to_an_hour_unless_the_rail_names_one() {
        let failure = Failure::new(Class::RailDown, "", "");
        let seconds = |attempt| pause(&failure, attempt).as_secs();
        assert_eq!(
            [seconds(0), seconds(1), seconds(2), seconds(5)],
            [1, 1, 2, 16]
        );
        assert_eq!(seconds(u32::MAX), 3_600);
        let told = Failure {
            retry_after_ms: Some(1_500),
            ..failure
        };
        assert_eq!(pause(&told, 9).as_millis(), 1_500);
    }
}
