//! The banks' calendar and prices, and the cheapest routing under them. It shares no code with the router.
//!
//! Times are Unix seconds, days count from 1970, and amounts are cents.

pub(super) const MINUTE: i64 = 60;
pub(super) const HOUR: i64 = 60 * MINUTE;
pub(super) const DAY: i64 = 24 * HOUR;

/// Wednesday, 1 April 2026.
pub(super) const FIRST_DAY: i64 = 20_544;
/// Good Friday, Easter Monday and 1 May.
const HOLIDAYS: [i64; 3] = [FIRST_DAY + 2, FIRST_DAY + 5, FIRST_DAY + 30];

const CUT_OFF: i64 = 16 * HOUR;
/// Workers send next-day files from then until the cut-off.
pub(super) const SENDING: i64 = CUT_OFF - 30 * MINUTE;

pub(super) fn is_weekday(day: i64) -> bool {
    // 1970 began on a Thursday.
    !matches!(day % 7, 2 | 3)
}

pub(super) fn is_business_day(day: i64) -> bool {
    is_weekday(day) && !HOLIDAYS.contains(&day)
}

fn business_day_from(first: i64) -> i64 {
    (first..first + 7)
        .find(|day| is_business_day(*day))
        .unwrap()
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Rail {
    pub(super) name: &'static str,
    pub(super) account: &'static str,
    /// For each accepted order.
    pub(super) fee: i64,
}

pub(super) const INSTANT: Rail = Rail {
    name: "instant",
    account: "pay",
    fee: 100,
};
pub(super) const NEXT_DAY: Rail = Rail {
    name: "next-day",
    account: "pay",
    fee: 5,
};
pub(super) const FUNDING: Rail = Rail {
    name: "funding",
    account: "main",
    fee: 25,
};
pub(super) const RAILS: [Rail; 3] = [INSTANT, NEXT_DAY, FUNDING];

impl Rail {
    pub(super) fn is_sending(self, now: i64) -> bool {
        self == INSTANT || (is_business_day(now / DAY) && (SENDING..CUT_OFF).contains(&(now % DAY)))
    }

    /// When the payee has an order that the bank receives `now`.
    pub(super) fn arrival(self, now: i64) -> i64 {
        if self == INSTANT {
            return now + 10;
        }
        let taken = business_day_from(now / DAY + i64::from(now % DAY >= CUT_OFF));
        business_day_from(taken + 1) * DAY + 8 * HOUR
    }
}

/// How the payee's bank treats a payout.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Payee {
    Accepts,
    /// It rejects every instant order.
    LacksInstant,
    /// It rejects the first instant order.
    BrieflyOffline,
    /// It returns the money two days after it arrives.
    Returns,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Request {
    pub(super) at: i64,
    /// When the payee must have the money.
    pub(super) deadline: i64,
    pub(super) is_default: bool,
    pub(super) cents: i64,
    pub(super) payee: Payee,
}

impl Request {
    pub(super) fn new(at: i64, allowed_s: i64, cents: i64, payee: Payee) -> Self {
        // The default deadline limits only when a payout is sent, so it allows the next cut-off.
        let is_default = allowed_s == DAY;
        let deadline = if is_default {
            NEXT_DAY.arrival(at).max(at + DAY)
        } else {
            at + allowed_s
        };
        Self {
            at,
            deadline,
            is_default,
            cents,
            payee,
        }
    }

    /// The cheapest rail that meets the deadline, if any does.
    pub(super) fn cheapest_rail(&self) -> Option<Rail> {
        [INSTANT, NEXT_DAY]
            .into_iter()
            .filter(|rail| *rail != INSTANT || self.payee != Payee::LacksInstant)
            .filter(|rail| rail.arrival(self.at) <= self.deadline)
            .min_by_key(|rail| rail.fee)
    }
}

/// A lower bound on the fees. It knows every rejection in advance, and funds the whole month with one move.
pub(super) fn cheapest_fees<'a>(requests: impl Iterator<Item = &'a Request>) -> i64 {
    let fees = requests.map(|request| request.cheapest_rail().unwrap_or(NEXT_DAY).fee);
    fees.sum::<i64>() + FUNDING.fee
}

#[test]
fn the_cheapest_rail_follows_the_cut_off_and_the_holidays() {
    for (hour, hours_allowed, payee, expected) in [
        (15, 17, Payee::Accepts, Some(NEXT_DAY)),
        (15, 16, Payee::Accepts, Some(INSTANT)),
        // After Wednesday's cut-off, an order arrives on the Tuesday after Easter.
        (16, 135, Payee::Accepts, Some(INSTANT)),
        (16, 136, Payee::Accepts, Some(NEXT_DAY)),
        (16, 135, Payee::LacksInstant, None),
    ] {
        let at = FIRST_DAY * DAY + hour * HOUR;
        let request = Request::new(at, hours_allowed * HOUR, 1, payee);
        assert_eq!(request.cheapest_rail(), expected, "{request:?}");
    }
}
