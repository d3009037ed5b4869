//! What is learned about ways to go on: which of them led to a payment that was made, and how soon.

use serde::{Deserialize, Serialize};

use super::heal::{Adjustment, ways};
use crate::failure::Class;

/// Weight that what was known before keeps with each new result: about the last 200 count.
const KEPT: f64 = 0.995;
/// How many results the table's own order is worth.
const PRIOR: f64 = 4.0;
/// Success that is believed of the first way and of each next one, before anything is known.
const PRIOR_RATES: [f64; 3] = [0.7, 0.5, 0.3];
/// An hour of delay is worth as much as this probability of success.
const DELAY_PER_HOUR: f64 = 0.1;

/// How one way has worked.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
struct Count {
    /// Results, the older the less.
    #[serde(skip_serializing_if = "is_zero")]
    tries: f64,
    /// Those of them in which the next attempt went through.
    #[serde(skip_serializing_if = "is_zero")]
    successes: f64,
    /// Hours that it took, all together.
    #[serde(skip_serializing_if = "is_zero")]
    hours: f64,
}

fn is_zero(number: &f64) -> bool {
    *number == 0.0
}

/// Results by class of failure and way to go on.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Lessons {
    /// By the place of the class in [`Class::ALL`], then of the way in [`Adjustment::ALL`].
    counts: Vec<[Count; Adjustment::ALL.len()]>,
}

impl Lessons {
    /// What a way is worth after a failure of this class: its success less what its delay costs.
    fn worth(&self, class: Class, place: usize, way: Adjustment) -> f64 {
        let count = self
            .counts
            .get(class as usize)
            .map_or_else(Count::default, |of| of[way as usize]);
        let believed = PRIOR_RATES[place.min(PRIOR_RATES.len() - 1)];
        let tries = count.tries + PRIOR;
        let rate = (count.successes + believed * PRIOR) / tries;
        rate - DELAY_PER_HOUR * count.hours / tries
    }

    /// The ways to go on, the best first. `spread` is any number, such as the payment's id: one in 32 tries the last way first, so that
    /// what has stopped working for a while is found out to work again.
    #[must_use]
    pub fn ranked(&self, class: Class, spread: u128) -> Vec<Adjustment> {
        let mut ranked: Vec<(f64, Adjustment)> = ways(class)
            .iter()
            .enumerate()
            .map(|(place, way)| (self.worth(class, place, *way), *way))
            .collect();
        ranked.sort_by(|one, other| other.0.total_cmp(&one.0));
        let mut ranked: Vec<Adjustment> = ranked.into_iter().map(|(_, way)| way).collect();
        let is_explored = spread.is_multiple_of(32);
        let may_lead = |way: &Adjustment| !matches!(way, Adjustment::Stop | Adjustment::Review);
        if is_explored && ranked.last().is_some_and(may_lead) {
            ranked.rotate_right(1);
        }
        // An end is what remains when nothing else does.
        ranked.sort_by_key(|way| !may_lead(way));
        ranked
    }

    /// Nothing was learned yet.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.counts.is_empty()
    }

    /// Takes over what others have seen more of.
    pub fn merge(&mut self, others: &Lessons) {
        self.counts.resize(Class::ALL.len(), Default::default());
        for (own, others) in self.counts.iter_mut().zip(&others.counts) {
            for (own, other) in own.iter_mut().zip(others) {
                if other.tries > own.tries {
                    *own = *other;
                }
            }
        }
    }

    /// With two decimals, which are enough and fit into a record.
    #[must_use]
    pub fn rounded(&self) -> Self {
        let mut rounded = self.clone();
        for count in rounded.counts.iter_mut().flatten() {
            for number in [&mut count.tries, &mut count.successes, &mut count.hours] {
                *number = (*number * 100.0).round() / 100.0;
            }
        }
        rounded
    }

    /// The value of a record.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        // Numbers and lists, which JSON can hold.
        serde_json::to_vec(self).unwrap_or_default()
    }

    /// The attempt after a failure has come to its end, so many ms after the failure.
    pub fn learn(&mut self, class: Class, way: Adjustment, succeeded: bool, took_ms: u64) {
        if self.counts.len() != Class::ALL.len() {
            self.counts.resize(Class::ALL.len(), Default::default());
        }
        let count = &mut self.counts[class as usize][way as usize];
        let hours = took_ms.min(86_400_000) as f64 / 3_600_000.0;
        count.tries = count.tries * KEPT + 1.0;
        count.successes = count.successes * KEPT + f64::from(u8::from(succeeded));
        count.hours = count.hours * KEPT + hours;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_helps_comes_first_and_what_helps_no_more_goes_back() {
        let mut lessons = Lessons::default();
        let first = |lessons: &Lessons| lessons.ranked(Class::RailDown, 1)[0];
        assert_eq!(first(&lessons), Adjustment::Switch);
        for _ in 0..20 {
            lessons.learn(Class::RailDown, Adjustment::Switch, false, 1_000);
            lessons.learn(Class::RailDown, Adjustment::Wait, true, 1_000);
        }
        assert_eq!(first(&lessons), Adjustment::Wait);
        // A way that works after ten hours is worth less than one that works at once most of the time.
        for _ in 0..300 {
            lessons.learn(Class::RailDown, Adjustment::Wait, true, 36_000_000);
            lessons.learn(Class::RailDown, Adjustment::Switch, true, 1_000);
        }
        assert_eq!(first(&lessons), Adjustment::Switch);
    }

    #[test]
    fn one_in_32_tries_another_way_but_never_an_end() {
        let lessons = Lessons::default();
        assert_eq!(lessons.ranked(Class::RailDown, 64)[0], Adjustment::Wait);
        assert_eq!(lessons.ranked(Class::Permanent, 64)[0], Adjustment::Switch);
        assert_eq!(
            lessons.ranked(Class::Permanent, 64).last(),
            Some(&Adjustment::Stop)
        );
    }
}
