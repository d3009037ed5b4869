//! The model that needs no training: bounded pieces of evidence, added up as log odds.
//!
//! The default policy flags a burst at about 5.4 above the base, and a single typical payment at 6.9. Stored verdicts
//! depend on every number here, so other numbers need another [`NAME`].

use crate::math::ramp;
use crate::spending::{BUSIEST_DAY, CLASSES, NONE, SPEND_FEATURES, Spend};
use crate::v2::features::{self as feature, FEATURES_V2, Features};

pub(super) const NAME: &str = "farthing built-in 3";
/// Its verdicts no longer replay.
pub(super) const RETIRED_NAME: &str = "farthing built-in 2";
const BASE: f64 = -7.5;
/// The surge at which the default policy flags a payment: about six times the reference.
const SURGE_LIMIT: f32 = 2.6;

pub(super) fn sum(values: &Features, spend: &Spend) -> f64 {
    contributions(values, spend)
        .into_iter()
        .chain(surge_contributions(spend))
        .fold(BASE, |sum, part| sum + f64::from(part))
}

pub(super) fn contributions(values: &Features, spend: &Spend) -> Features {
    let mut parts = [0.0_f32; FEATURES_V2.len()];

    // A high amount counts less if the payer's prices vary, if the payer is new or busy, or
    // if it is little of a day's spend. The prices of metered calls vary most.
    let doublings = values[feature::AMOUNT_RATIO].min(1.25 * values[feature::AMOUNT_DISTANCE]);
    let minor = 1.0 - ramp(values[feature::AMOUNT_SHARE], -5.0, -2.0);
    let busy = ramp(values[feature::PAYMENTS_DAY], 4.0, 10.0);
    let metered = ramp(spend[BUSIEST_DAY], 4.0, 5.0);
    let doubt = (minor + values[feature::PAYER_NEW] + 0.75 * busy + metered).min(1.0);
    parts[feature::AMOUNT_RATIO] = 2.2 * (doublings - 4.0 * doubt - 2.3 * metered).clamp(0.0, 6.0);
    // One payment must not exceed the limit of a whole day, however the prices vary.
    if spend[BUSIEST_DAY] > NONE {
        let excess = evidence(values[feature::AMOUNT_RATIO] - spend[BUSIEST_DAY]);
        parts[feature::AMOUNT_RATIO] = parts[feature::AMOUNT_RATIO].max(excess);
    }
    parts[feature::AMOUNT_SEGMENT_DISTANCE] =
        1.5 * (1.0 - doubt) * ramp(values[feature::AMOUNT_SEGMENT_DISTANCE], 0.0, 2.0);
    parts[feature::UNUSUAL_SHARE] = (1.0 - doubt) * ramp(values[feature::UNUSUAL_SHARE], 0.0, 0.1);

    parts[feature::DEVICE_REPORTED] = 9.0 * values[feature::DEVICE_REPORTED].max(0.0);
    parts
}

fn evidence(surge: f32) -> f32 {
    12.0 * ramp(surge - SURGE_LIMIT, -0.5, 0.5)
}

/// The classes overlap, so only the highest surge counts.
pub(super) fn surge_contributions(spend: &Spend) -> Spend {
    let highest = (0..CLASSES).fold(0, |highest, class| match spend[class] >= spend[highest] {
        true => class,
        false => highest,
    });
    let mut parts = [0.0; SPEND_FEATURES.len()];
    parts[highest] = evidence(spend[highest]);
    parts
}
