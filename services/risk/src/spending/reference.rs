//! The spend that counts as usual for a payer and a class of origins. Doubt lowers it, but never to zero.

use super::CLASSES;
use super::meter::{Meter, Scales};

/// A payer has no limit on its first days of use, because nothing tells how large it is.
const LEARNING_DAYS: u32 = 2;
/// The least overall peak on its third day, in typical amounts.
const THIRD_DAY: f64 = 256.0;
/// By how much that falls on each later day.
const HALVINGS_A_DAY: f64 = 0.75;
/// By how much unusual prices lower a class's own peaks.
const OWN_HALVINGS: f64 = 0.6;

struct Class {
    /// The share of the payer's overall peaks that it may use, whatever its own peaks are.
    share: f64,
    /// The same once it has been in use for a day. A customer that has moved then needs no review.
    later_share: f64,
    /// By how much unusual prices lower those shares.
    halvings: f64,
    /// The least reference, in typical amounts.
    floor: f64,
}

#[rustfmt::skip]
const RULES: [Class; CLASSES] = [
    Class { share: 1.0,  later_share: 1.0, halvings: OWN_HALVINGS, floor: 8.0 },
    Class { share: 1.0,  later_share: 1.0, halvings: 3.0,          floor: 8.0 },
    Class { share: 0.4,  later_share: 0.4, halvings: 7.0,          floor: 3.0 },
    Class { share: 0.02, later_share: 0.4, halvings: 3.0,          floor: 3.0 },
];

/// `typical` is in the meters' unit. `doubt` is 0 for usual prices, and 1 for very unusual ones.
pub(super) fn references(
    class: usize,
    meter: &Meter,
    overall: &Meter,
    typical: f64,
    doubt: f64,
) -> Scales {
    let Some(days) = overall.days.checked_sub(LEARNING_DAYS) else {
        return Scales::default().map(|_| f64::INFINITY);
    };
    let starting = THIRD_DAY * typical * libm::exp2(-HALVINGS_A_DAY * f64::from(days));
    let rule = &RULES[class];
    let share = if meter.days == 0 {
        rule.share
    } else {
        rule.later_share
    };
    let share = share * libm::exp2(-doubt * rule.halvings);
    let own_share = libm::exp2(-doubt * OWN_HALVINGS);
    let (own, overall) = (meter.peaks(), overall.peaks());
    std::array::from_fn(|scale| {
        let borrowed = share * overall[scale].max(starting);
        (own_share * own[scale])
            .max(borrowed)
            .max(rule.floor * typical)
    })
}
