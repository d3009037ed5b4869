//! Spending limits. Their windows are computed from the time of the log, so nothing has to reset them.

use super::{NEVER, Thresholds};
use crate::NS_PER_S;
use crate::billing::encoding::{Field, layout, numbered};

const HOUR_NS: i128 = 3_600 * NS_PER_S as i128;
const DAY_NS: i128 = 24 * HOUR_NS;
/// 1 June 1970 began both a week and a month.
const CALENDAR_ANCHOR_NS: i128 = 151 * DAY_NS;

/// The length of a limit's windows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[allow(missing_docs)] // The names say it.
pub enum Period {
    Hour = 1,
    Day = 2,
    Week = 3,
    Month = 4,
    Lifetime = 5,
}
numbered!(Period: Hour, Day, Week, Month, Lifetime);

impl Period {
    /// Shortest first.
    pub const ALL: [Self; 5] = [
        Self::Hour,
        Self::Day,
        Self::Week,
        Self::Month,
        Self::Lifetime,
    ];

    /// Its name in lower case.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Hour => "hour",
            Self::Day => "day",
            Self::Week => "week",
            Self::Month => "month",
            Self::Lifetime => "lifetime",
        }
    }
}

/// Where windows begin.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct Schedule {
    /// ns. The start of any one window. 0 = calendar hours, days, weeks from Monday, and months.
    pub anchor: u64,
    /// The fixed offset of the calendar.
    pub utc_offset_minutes: i16,
}
layout!(Schedule: anchor, utc_offset_minutes);

impl Schedule {
    /// The end (ns) of the window that contains `now`.
    pub fn next_reset(self, period: Period, now: u64) -> u64 {
        let offset = i128::from(self.utc_offset_minutes) * HOUR_NS / 60;
        let anchor = if self.anchor == 0 {
            CALENDAR_ANCHOR_NS
        } else {
            i128::from(self.anchor) + offset
        };
        let now = i128::from(now) + offset;
        let every = |length: i128| now + length - (now - anchor).rem_euclid(length);
        let local = match period {
            Period::Hour => every(HOUR_NS),
            Period::Day => every(DAY_NS),
            Period::Week => every(7 * DAY_NS),
            Period::Month => {
                let into_month = anchor - month_start(month_of(anchor));
                // A day that the month lacks becomes its last.
                let reset = |month| {
                    (month_start(month) + into_month)
                        .min(month_start(month + 1) - DAY_NS + into_month % DAY_NS)
                };
                let month = month_of(now);
                reset(if reset(month) > now { month } else { month + 1 })
            }
            Period::Lifetime => return NEVER,
        };
        u64::try_from(local - offset).unwrap_or(NEVER)
    }
}

/// The first nanosecond of a month, counted from January 1970.
fn month_start(month: i128) -> i128 {
    const DAYS_BEFORE: [i128; 12] = [0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334];
    let (years, index) = (
        month.div_euclid(12),
        usize::try_from(month.rem_euclid(12)).unwrap_or(0),
    );
    let leap_days = |through: i128| through / 4 - through / 100 + through / 400;
    (365 * years + DAYS_BEFORE[index] + leap_days(1969 + years + i128::from(index >= 2))
        - leap_days(1969))
        * DAY_NS
}

fn month_of(time: i128) -> i128 {
    // 400 years have 4,800 months and 146,097 days.
    let mut month = time.div_euclid(DAY_NS) * 4_800 / 146_097 + 1;
    while month_start(month) > time {
        month -= 1;
    }
    month
}

/// A limit and its counter. Amounts are in minor units.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Limit {
    /// It identifies the limit among those of an account or a spender.
    pub period: Period,
    /// Where windows begin.
    pub schedule: Schedule,
    /// The most that one window admits.
    pub amount: u128,
    /// Spent or held since `counted_from`.
    pub spent: u128,
    /// What `spent` has legitimately reached above `amount`: by an incurred cost, lowering the limit, or renewing an earlier window's hold.
    pub tolerated: Option<u128>,
    /// ns. Earlier holds are not part of `spent`.
    pub counted_from: u64,
    /// ns. The end of the window.
    pub resets_at: u64,
    /// Where it emits events.
    pub thresholds: Option<Thresholds>,
}

/// Added to the period of a stored limit that ends with its thresholds.
const HAS_THRESHOLDS: u8 = 0x80;

impl Field<'_> for Limit {
    fn put(&self, out: &mut Vec<u8>) {
        out.push(self.period as u8 | self.thresholds.map_or(0, |_| HAS_THRESHOLDS));
        ((self.schedule, self.amount), (self.spent, self.tolerated)).put(out);
        (self.counted_from, self.resets_at).put(out);
        if let Some(thresholds) = self.thresholds {
            thresholds.put(out);
        }
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        let tag = u8::take(bytes)?;
        let ((schedule, amount), (spent, tolerated)) = Field::take(bytes)?;
        let (counted_from, resets_at) = Field::take(bytes)?;
        Some(Self {
            period: Period::whole(&[tag & !HAS_THRESHOLDS])?,
            schedule,
            amount,
            spent,
            tolerated,
            counted_from,
            resets_at,
            thresholds: match tag & HAS_THRESHOLDS {
                0 => None,
                _ => Some(Field::take(bytes)?),
            },
        })
    }
}

impl Limit {
    /// The limit in the window that contains `now` (ns).
    #[must_use]
    pub fn at(self, now: u64) -> Self {
        if now < self.resets_at {
            return self;
        }
        Self {
            spent: 0,
            tolerated: None,
            counted_from: now,
            resets_at: self.schedule.next_reset(self.period, now),
            thresholds: self.thresholds.map(|former| Thresholds {
                percents: former.percents,
                ..Thresholds::default()
            }),
            ..self
        }
    }

    /// What its window still admits.
    pub fn remaining(&self) -> u128 {
        self.amount.saturating_sub(self.spent)
    }

    /// Whether usage at `used_at` (ns, or 0 for now) belongs to an earlier window, whose counter is gone.
    pub fn is_later_than(&self, used_at: u64) -> bool {
        used_at != 0 && self.schedule.next_reset(self.period, used_at) < self.resets_at
    }

    /// Changes how much of `spent` is posted, after `spent` has changed.
    pub fn update_posted(&mut self, update: impl FnOnce(u128) -> u128) {
        if let Some(thresholds) = &mut self.thresholds {
            // Holds that were open when the thresholds were set count as posted already.
            thresholds.posted = update(thresholds.posted).min(self.spent);
        }
    }

    /// The thresholds that are reached and not yet reported.
    pub fn due(&self) -> impl Iterator<Item = u8> + use<> {
        self.thresholds.unwrap_or_default().due(self.amount)
    }

    #[doc(hidden)]
    pub fn mark_reported(&mut self) {
        if let (Some(highest), Some(thresholds)) = (self.due().last(), &mut self.thresholds) {
            thresholds.reported = highest;
        }
    }
}

/// The limit that declined a debit.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Exceeded {
    /// Empty for the account's own limit.
    pub spender: String,
    /// As it was after the decline.
    pub limit: Limit,
}
layout!(Exceeded: spender, limit);
