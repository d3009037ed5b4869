//! The rule to beat: it flags ten minutes' spend above five times the customer's peak of earlier days.

use std::collections::VecDeque;

use super::traffic::Call;

const DAY_S: f64 = 86_400.0;
const WINDOW_S: f64 = 600.0;
/// It flags nothing until it has seen a customer on so many days.
const WARM_UP_DAYS: u32 = 3;

/// One customer's state.
#[derive(Default)]
pub(crate) struct Trivial {
    /// The times and prices of the last ten minutes.
    window: VecDeque<(f64, f64)>,
    spent: f64,
    day: Option<u32>,
    days_seen: u32,
    peak_today: f64,
    peak: f64,
}

impl Trivial {
    pub(crate) fn flags(&mut self, call: &Call) -> bool {
        let day = Some((call.time_s / DAY_S) as u32);
        if day != self.day {
            (self.day, self.peak) = (day, self.peak.max(self.peak_today));
            self.days_seen += 1;
        }
        let is_old = |(time_s, _): &mut (f64, f64)| *time_s < call.time_s - WINDOW_S;
        while let Some((_, price)) = self.window.pop_front_if(is_old) {
            self.spent -= price;
        }
        let known_price = call.estimate.map_or(call.price, |_| 0.0);
        self.days_seen > WARM_UP_DAYS && self.spent + known_price > 5.0 * self.peak
    }

    pub(crate) fn learn(&mut self, call: &Call) {
        self.window.push_back((call.time_s, call.price));
        self.spent += call.price;
        self.peak_today = self.peak_today.max(self.spent);
    }
}
