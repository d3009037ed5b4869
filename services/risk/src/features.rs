//! What a score is made of.

use crate::math::{log2_ratio, log2_seconds};
use crate::payee::PayeeProfile;
use crate::payer::PayerProfile;
use crate::payment::Seen;
use crate::prior::Prior;

macro_rules! features {
    ($( $name:ident $index:literal $meaning:literal, )+) => {
        /// The names of the features, in their order. A model is made for exactly these and is refused otherwise.
        pub const FEATURES: [&str; COUNT] = [$( stringify!($name), )+];
        /// What each feature means, for people.
        pub const MEANINGS: [&str; COUNT] = [$( $meaning, )+];
        const COUNT: usize = [$( $index, )+].len();
        // Places by name; some are only part of a range.
        $( #[allow(non_upper_case_globals, dead_code)] const $name: usize = $index; )+
    };
}

features! {
    amount 0 "log2 of the amount in the smallest unit",
    amount_distance 1 "z-score of log2 amount against the payer's history",
    amount_ratio 2 "log2 of the ratio of the amount to the payer's typical amount",
    amount_payee_distance 3 "z-score of log2 amount against the payee's history",
    unusual_week 4 "payer's recent unusually high amounts, half-life a week",
    payments_hour 5 "payer's recent payments, half-life an hour",
    payments_day 6 "payer's recent payments, half-life a day",
    payments_week 7 "payer's recent payments, half-life a week",
    payments_month 8 "payer's recent payments, half-life 30 days",
    spent_hour 9 "recent spend including this payment, in typical amounts, half-life an hour",
    spent_day 10 "recent spend including this payment, in typical amounts, half-life a day",
    spent_week 11 "recent spend including this payment, in typical amounts, half-life a week",
    gap_distance 12 "z-score of log2 time since the payer's last payment",
    hour_share 13 "how often the payer pays at this hour: 1 is uniform",
    payee_known 14 "whether the payer paid this payee recently",
    payer_payments 15 "log2 of the payer's payment count",
    payee_payments_day 16 "recent payments to the payee, half-life a day",
    payee_payments_month 17 "recent payments to the payee, half-life 30 days",
    payee_payers 18 "log2 of the payee's estimated distinct payers",
    payee_risk_day 19 "share of fraud among the payee's labelled payments, half-life a day",
    payee_risk_week 20 "share of fraud among the payee's labelled payments, half-life a week",
    payee_risk_month 21 "share of fraud among the payee's labelled payments, half-life 30 days",
    payee_streak 22 "consecutive known frauds at the payee",
    payee_streak_days 23 "days since that streak began",
    payee_genuine_days 24 "days since the payee's last payment known to be genuine",
    amount_segment_distance 25 "z-score of log2 amount against the payer's segment",
    novelty 26 "anomaly score against all payments, 0 to 1",
}

/// The values of [`FEATURES`] for one payment.
pub type Features = [f32; COUNT];

/// The features of a payment's context. They follow [`FEATURES`] in a model that uses them, and are -1 when unknown.
pub const CONTEXT_FEATURES: [&str; 7] = [
    "device_new",
    "device_days",
    "payer_devices",
    "device_payers",
    "network_new",
    "country_new",
    "channel_new",
];
pub(crate) const UNKNOWN: f32 = -1.0;
pub(crate) const ALL_COUNT: usize = COUNT + CONTEXT_FEATURES.len();

/// The values of [`FEATURES`], then those of [`CONTEXT_FEATURES`].
pub type AllFeatures = [f32; ALL_COUNT];

/// The names of [`AllFeatures`], in order.
pub fn feature_names() -> impl Iterator<Item = &'static str> {
    FEATURES.into_iter().chain(CONTEXT_FEATURES)
}

/// Adds an unknown context.
pub(crate) fn widen(values: &Features) -> AllFeatures {
    let mut all = [UNKNOWN; ALL_COUNT];
    all[..COUNT].copy_from_slice(values);
    all
}

pub(crate) fn narrow(values: &AllFeatures) -> Features {
    std::array::from_fn(|at| values[at])
}

/// Days, at most 1,000, which is also what "never" is.
pub(crate) fn days(ns: Option<u64>) -> f32 {
    ns.map_or(1_000.0, |ns| (ns as f32 / 8.64e13).min(1_000.0))
}

/// Everything but the novelty, which is made of these.
pub(crate) fn of(seen: &Seen, from: &PayerProfile, to: &PayeeProfile, segment: &Prior) -> Features {
    let now = seen.timestamp;
    let lately = from.lately(now);
    let mut values = [0.0; COUNT];
    values[amount] = seen.amount_log2;
    values[amount_distance] = from.amount.distance(seen.amount_log2, 0.25);
    values[amount_ratio] = log2_ratio(seen.amount, from.usual);
    values[amount_payee_distance] = to.amount.distance(seen.amount_log2, 0.25);
    // Many payers differ by a doubling at least; few of them may not yet.
    values[amount_segment_distance] = segment.amount.distance(seen.amount_log2, 1.0);
    values[unusual_week] = lately.unusual;
    values[payments_hour..=payments_month].copy_from_slice(&lately.counts);
    for (at, spent) in lately.spent.into_iter().enumerate() {
        let sum = spent + seen.amount;
        values[spent_hour + at] = (sum / from.usual.max(1.0)).min(1e6);
    }
    if from.count > 0 {
        let gap = log2_seconds(now.saturating_sub(from.last));
        values[gap_distance] = from.gap.distance(gap, 0.25);
    }
    values[hour_share] = from.hour_share(seen.hour);
    values[payee_known] = f32::from(u8::from(from.knows(seen.payee_bits)));
    values[payer_payments] = libm::log2f(from.count as f32 + 1.0);
    let [day, _, month] = to.lately(now);
    values[payee_payments_day] = day;
    values[payee_payments_month] = month;
    values[payee_payers] = libm::log2f(to.payers() + 1.0);
    values[payee_risk_day..=payee_risk_month].copy_from_slice(&to.risk());
    values[payee_streak] = to.streak as f32;
    values[payee_streak_days] = days(to.streak_age(now));
    values[payee_genuine_days] = days(to.genuine_age(now));
    values
}

/// Values of a point among the population, each from 0 to 1.
pub(crate) const POINT: usize = 3;

/// Where the payment is among the population: how high its amount is for the payer and for his segment, and how often his
/// were too high lately. Only what is above the usual counts: low amounts are no risk and would fill the space.
pub(crate) fn point(values: &Features) -> [f32; POINT] {
    [
        (values[amount_ratio] / 3.0).clamp(0.0, 1.0),
        (values[amount_segment_distance] / 3.0).clamp(0.0, 1.0),
        (values[unusual_week] / 4.0).clamp(0.0, 1.0),
    ]
}

/// The [`point`] of [`of`], without the other features.
pub(crate) fn point_of(seen: &Seen, from: &PayerProfile, segment: &Prior) -> [f32; POINT] {
    let mut values = [0.0; COUNT];
    values[amount_ratio] = log2_ratio(seen.amount, from.usual);
    values[amount_segment_distance] = segment.amount.distance(seen.amount_log2, 1.0);
    values[unusual_week] = from.unusual(seen.timestamp);
    point(&values)
}

pub(crate) fn set_novelty(values: &mut Features, score: f32) {
    values[novelty] = score;
}
