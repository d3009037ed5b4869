//! When a rail takes orders and when it settles them.
//!
//! Three steps, each of them optional: an order is *taken* while a window is open, goes with the next *cut-off*, and *settles* some
//! time after that. Times of day are local to the rail, summer time included; moments are ns since 1970, UTC.

mod holidays;
mod literal;
mod time_of_day;
pub(crate) mod zone;

use chrono::{Datelike, Days, NaiveDate, NaiveDateTime, NaiveTime, TimeDelta, Weekday};
use farthing_support::time::Zone;
use serde::{Deserialize, Serialize};

pub use holidays::HolidayRules;
pub use time_of_day::{NoTimeOfDay, TimeOfDay};

/// The longest time that a rail is closed without counting as never open, in days.
const CLOSED_DAYS_MAX: u64 = 60;

const DAY_S: u32 = 86_400;

/// Hours in which orders are taken, on some days of the week.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Window {
    /// On which days: `["Mon", "Tue"]`.
    pub days: Vec<Weekday>,
    /// The first second.
    pub from: TimeOfDay,
    /// The first second after it. A window over midnight is written as two.
    pub to: TimeOfDay,
}

/// Time that passes between two steps: business days first, then seconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Delay {
    /// So many business days later; 0 with a time of day is the first business day on which that time is still to come.
    pub business_days: u32,
    /// At this time of that day; without it, the time of day stays what it was.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at: Option<TimeOfDay>,
    /// And so many seconds later.
    pub seconds: u32,
}

/// A rail's hours. The default is a rail that never closes and settles at once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Calendar {
    /// Whose time of day it is: `UTC`, `+01:00`, or a name of the IANA time zone database, `Europe/Berlin`.
    #[serde(with = "zone")]
    pub zone: Zone,
    /// When orders are taken. None: always, also on holidays.
    pub windows: Vec<Window>,
    /// When that which was taken until then goes on its way, on business days. None: at once.
    pub cut_offs: Vec<TimeOfDay>,
    /// The days of the week that can be business days.
    pub business_days: Vec<Weekday>,
    /// Holidays by rule.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub holiday_rules: Option<HolidayRules>,
    /// Further holidays: `["2026-12-24"]`, with or without the quotes.
    #[serde(deserialize_with = "literal::dates")]
    pub holidays: Vec<NaiveDate>,
    /// From the cut-off, or from when an order is taken, until the payee has the money.
    pub settlement: Delay,
    /// From then until it cannot come back any more.
    pub finality: Delay,
}

impl Default for Calendar {
    fn default() -> Self {
        use Weekday::{Fri, Mon, Thu, Tue, Wed};
        Calendar {
            zone: Zone::default(),
            windows: Vec::new(),
            cut_offs: Vec::new(),
            business_days: vec![Mon, Tue, Wed, Thu, Fri],
            holiday_rules: None,
            holidays: Vec::new(),
            settlement: Delay::default(),
            finality: Delay::default(),
        }
    }
}

/// The moments of an order's way, in ns since 1970, UTC.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Passage {
    /// When the rail takes it: the moment it is sent, or when the next window opens.
    pub taken: u64,
    /// With which cut-off it goes.
    pub cut_off: Option<u64>,
    /// When the payee has the money.
    pub settles: u64,
    /// When it cannot come back any more.
    pub last: u64,
}

/// What is wrong with a calendar: the field, and what is expected there.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {expected}")]
pub struct CalendarError {
    /// The field, as it is called in TOML.
    pub field: &'static str,
    /// What is expected.
    pub expected: &'static str,
}

impl Calendar {
    /// Whether an order sent now would be taken now.
    #[must_use]
    pub fn is_open(&self, now: u64) -> bool {
        let local = self.zone.local(now).naive_local();
        self.next_open(local) == Some(local)
    }

    /// The way of an order that is sent at `now`. `None` when the rail does not open within 60 days.
    #[must_use]
    pub fn passage(&self, now: u64) -> Option<Passage> {
        let sent = self.zone.local(now).naive_local();
        let mut open = self.next_open(sent)?;
        let mut taken = now;
        if open != sent {
            taken = self.zone.instant_from(open, now);
            // A window that lies within an hour that summer time skips does not open on that day.
            let moved = self.zone.local(taken).naive_local();
            if moved != open {
                open = self.next_open(moved)?;
                taken = self.zone.instant_from(open, taken);
            }
        }
        let (cut_off, start) = match self.cut_offs.is_empty() {
            true => (None, taken),
            false => {
                let cut_off = self.zone.instant_from(self.next_cut_off(open)?, taken);
                (Some(cut_off), cut_off)
            }
        };
        let settles = self.after(start, &self.settlement)?;
        let last = self.after(settles, &self.finality)?;
        Some(Passage {
            taken,
            cut_off,
            settles,
            last,
        })
    }

    /// Until when money that has arrived at a moment can come back.
    #[must_use]
    pub fn returns_until(&self, settled: u64) -> Option<u64> {
        self.after(settled, &self.finality)
    }

    /// Which day it is at a moment in ns since 1970, by the rail's own clock.
    #[must_use]
    pub fn day(&self, moment: u64) -> NaiveDate {
        self.zone.date(moment)
    }

    /// The same if it is a business day, else the next one. `None` when there is none within 60 days.
    #[must_use]
    pub fn business_day(&self, moment: u64) -> Option<NaiveDate> {
        days_from(self.day(moment)).find(|date| self.is_business_day(*date))
    }

    /// The last moment of the business day that follows the one on which an order of `now` leaves. An order that has missed today's
    /// cut-off leaves on the next business day, and one that waits longer for its rail counts as if it did.
    pub(crate) fn end_of_next_business_day(&self, now: u64) -> Option<u64> {
        let next = |day: NaiveDate| days_from(day.succ_opt()?).find(|it| self.is_business_day(*it));
        let passage = self.passage(now)?;
        let leaves = self.business_day(passage.cut_off.unwrap_or(passage.taken))?;
        let last = next(leaves.min(next(self.business_day(now)?)?))?;
        self.zone.start_of(last.succ_opt()?).checked_sub(1)
    }

    /// Neither a holiday nor a day of the week on which nothing happens.
    #[must_use]
    pub fn is_business_day(&self, date: NaiveDate) -> bool {
        self.business_days.contains(&date.weekday()) && !self.is_holiday(date)
    }

    /// Checks what the types cannot.
    ///
    /// # Errors
    /// [`CalendarError`] names the field.
    pub fn check(&self) -> Result<(), CalendarError> {
        let wrong = |field, expected| Err(CalendarError { field, expected });
        if self.windows.iter().any(|window| window.from >= window.to) {
            return wrong(
                "calendar.windows",
                "`from` before `to`; split a window that crosses midnight",
            );
        }
        if self.windows.iter().any(|window| window.days.is_empty()) {
            return wrong("calendar.windows", "at least one day in `days`");
        }
        if self.windows.len() > 64 || self.cut_offs.len() > 64 || self.holidays.len() > 4_096 {
            return wrong(
                "calendar",
                "at most 64 windows, 64 cut-offs and 4,096 holidays",
            );
        }
        if self.cut_offs.iter().any(|cut_off| cut_off.0 >= DAY_S) {
            return wrong("calendar.cut_offs", "times before 24:00");
        }
        if self.business_days.is_empty() {
            return wrong("calendar.business_days", "at least one day of the week");
        }
        for (field, delay) in [
            ("calendar.settlement", self.settlement),
            ("calendar.finality", self.finality),
        ] {
            if delay.business_days > 366 {
                return wrong(field, "at most 366 business days");
            }
            if delay.at.is_some_and(|at| at.0 >= DAY_S) {
                return wrong(field, "a time `at` before 24:00");
            }
        }
        Ok(())
    }

    fn is_holiday(&self, date: NaiveDate) -> bool {
        self.holidays.contains(&date)
            || self
                .holiday_rules
                .is_some_and(|rules| rules.is_holiday(date))
    }

    /// The first moment from `from` on at which a window is open.
    fn next_open(&self, from: NaiveDateTime) -> Option<NaiveDateTime> {
        if self.windows.is_empty() {
            return Some(from);
        }
        days_from(from.date()).find_map(|date| {
            let earliest = if date == from.date() {
                from
            } else {
                at(date, TimeOfDay(0))
            };
            self.windows
                .iter()
                .filter(|window| window.days.contains(&date.weekday()))
                .map(|window| (earliest.max(at(date, window.from)), at(date, window.to)))
                .filter(|(open, close)| open < close)
                .map(|(open, _)| open)
                .min()
                .filter(|_| !self.is_holiday(date))
        })
    }

    /// The first cut-off after a moment: what arrives at the cut-off is too late for it.
    fn next_cut_off(&self, from: NaiveDateTime) -> Option<NaiveDateTime> {
        days_from(from.date()).find_map(|date| {
            let cut_offs = self.cut_offs.iter().map(|cut_off| at(date, *cut_off));
            cut_offs
                .filter(|cut_off| *cut_off > from)
                .min()
                .filter(|_| self.is_business_day(date))
        })
    }

    /// A moment, a delay later; never before it.
    fn after(&self, from: u64, delay: &Delay) -> Option<u64> {
        let mut moment = from;
        if delay.business_days > 0 || delay.at.is_some() {
            let local = self.zone.local(from).naive_local();
            let then = |date| {
                delay
                    .at
                    .map_or(date_at(date, local.time()), |time| at(date, time))
            };
            // Twice the days are more than enough for a week of two holidays; a calendar of holidays only has no answer.
            let days = CLOSED_DAYS_MAX as usize + 8 * delay.business_days as usize;
            let start = local.date() + Days::new(u64::from(delay.business_days > 0));
            let date = start
                .iter_days()
                .take(days)
                .filter(|date| self.is_business_day(*date) && then(*date) >= local)
                .nth(delay.business_days.saturating_sub(1) as usize)?;
            moment = self.zone.instant_from(then(date), from);
        }
        Some(moment.saturating_add(u64::from(delay.seconds) * 1_000_000_000))
    }
}

fn days_from(date: NaiveDate) -> impl Iterator<Item = NaiveDate> {
    date.iter_days().take(CLOSED_DAYS_MAX as usize)
}

fn date_at(date: NaiveDate, time: NaiveTime) -> NaiveDateTime {
    date.and_time(time)
}

fn at(date: NaiveDate, time: TimeOfDay) -> NaiveDateTime {
    date_at(date, NaiveTime::MIN) + TimeDelta::seconds(i64::from(time.0))
}

#[cfg(test)]
mod tests;
