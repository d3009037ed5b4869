//! Compares a payer's recent spend with its earlier peaks, for all payments and for those from new origins.
//!
//! A payer whose devices always change has high peaks for new devices, so that change is no evidence against it.
//! Stored verdicts depend on every constant here.

mod meter;
mod reference;

use farthing_ledger::AccountId;

pub(crate) use self::meter::Meter;
use self::meter::Scales;
use self::reference::references;
use crate::baselines::Baselines;
use crate::context::Context;
use crate::math::{log2_ratio, mix, ramp, seconds};
use crate::payment::{Payment, PaymentKind};
use crate::v2::features::{BURST_FLATNESS, BURST_PRICE_SHIFT, Features};

/// The names of the features that only the built-in model reads. Each surge counts a subset of the payments of the one before.
pub const SPEND_FEATURES: [&str; CLASSES + 1] = [
    "spend_surge",
    "new_device_surge",
    "new_network_surge",
    "new_country_surge",
    "busiest_day",
];

/// The values of [`SPEND_FEATURES`].
pub(crate) type Spend = [f32; SPEND_FEATURES.len()];

/// The classes of origin, which have a surge each.
pub(crate) const CLASSES: usize = 4;
pub(crate) const BUSIEST_DAY: usize = CLASSES;
/// The value of a feature that does not apply.
pub(crate) const NONE: f32 = -16.0;
/// A sum stops at so many times its reference. That is just above the built-in model's limit, so one huge cost blocks nobody for days.
const SURGE_RATIO_MAX: f64 = 7.0;

/// How new a payment's origin is for its payer. It is the narrowest class that counts the payment.
#[derive(Clone, Copy)]
pub(crate) enum Novelty {
    None,
    Device,
    /// The device is new too.
    Network,
    /// The device is new too.
    Country,
}

impl Baselines {
    fn meter_id(&self, payer: AccountId, class: usize) -> AccountId {
        AccountId(u128::from(mix(payer.0, self.seed)) << 64 | class as u128)
    }

    /// The meter of all of the payer's payments, at the time of this one.
    fn overall_meter(&self, payment: &Payment) -> Meter {
        let now_s = seconds(payment.timestamp);
        let found = self.meters.get(self.meter_id(payment.payer, 0));
        let new = || Meter::new((payment.amount as f64).max(1.0), now_s);
        found.map_or_else(new, |meter| meter.at(now_s))
    }

    fn class_meter(&self, payment: &Payment, class: usize, overall: &Meter) -> Meter {
        if class == 0 {
            return *overall;
        }
        let now_s = seconds(payment.timestamp);
        let found = self.meters.get(self.meter_id(payment.payer, class));
        // The units differ if the overall meter was evicted.
        let found = found.filter(|meter| meter.unit == overall.unit && !meter.is_stale(now_s));
        found.map_or_else(|| Meter::new(overall.unit, now_s), |meter| meter.at(now_s))
    }

    /// The payment that a hold is expected to become. An estimate says something only in comparison with the payer's others.
    pub(crate) fn expected(&self, hold: &Payment) -> Payment {
        let meter = self.overall_meter(hold);
        let ratio = meter.holds.ratio(hold.amount as f64 / meter.unit);
        let cost = ratio * self.v2.typical(hold, 1.0);
        Payment {
            amount: (cost.round() as u128).max(1).min(hold.amount),
            ..*hold
        }
    }

    /// The payment's own amount does not count, so every payer can pay again once it has waited.
    pub(crate) fn spend_features(
        &self,
        kind: PaymentKind,
        payment: &Payment,
        context: &Context,
        features: &Features,
    ) -> Spend {
        let overall = self.overall_meter(payment);
        let typical = self.v2.typical(payment, overall.unit);
        let mut values = [NONE; SPEND_FEATURES.len()];
        let [.., day] = references(0, &overall, &overall, typical, 0.0);
        values[BUSIEST_DAY] = log2_ratio((day / typical) as f32, 1.0);
        if kind == PaymentKind::Settlement {
            return values;
        }
        let doubt = ramp(features[BURST_PRICE_SHIFT], 0.7, 1.0).max(ramp(
            features[BURST_FLATNESS],
            1.8,
            2.3,
        ));
        let novelty = self.v2.novelty(payment.payer, context, self.seed) as usize;
        for (class, value) in values.iter_mut().enumerate().take(novelty + 1) {
            let meter = self.class_meter(payment, class, &overall);
            let references = references(class, &meter, &overall, typical, doubt.into());
            // A thief on another device must not use up the owner's limit.
            let others = match novelty {
                0 => {
                    self.class_meter(payment, Novelty::Device as usize, &overall)
                        .sums
                }
                _ => Scales::default(),
            };
            let ratios = (0..references.len())
                .map(|scale| (meter.sums[scale] - others[scale]) / references[scale]);
            *value = log2_ratio(ratios.fold(0.0, f64::max) as f32, 1.0);
        }
        values
    }

    /// A hold counts as one typical payment until its settlement corrects that, so calls in flight are limited too.
    pub(crate) fn learn_spend(&mut self, kind: PaymentKind, payment: &Payment, context: &Context) {
        let mut overall = self.overall_meter(payment);
        let units = payment.amount as f64 / overall.unit;
        let typical = self.v2.typical(payment, overall.unit);
        let spent = match kind {
            PaymentKind::Charge => units,
            PaymentKind::Hold => {
                overall.holds.learn(units);
                typical
            }
            PaymentKind::Settlement => units - typical,
        };
        let novelty = self.v2.novelty(payment.payer, context, self.seed);
        for class in 0..=novelty as usize {
            let mut meter = self.class_meter(payment, class, &overall);
            let references = references(class, &meter, &overall, typical, 0.0);
            meter.add(
                spent,
                references.map(|reference| SURGE_RATIO_MAX * reference),
            );
            let id = self.meter_id(payment.payer, class);
            *self.meters.entry(id, || meter).1 = meter;
        }
    }

    /// After a review, the payer's spend so far counts as usual. After a fraud, that of today never will.
    pub(crate) fn judge_spend(&mut self, payer: AccountId, is_fraud: bool) {
        for class in 0..CLASSES {
            let id = self.meter_id(payer, class);
            match self.meters.get_mut(id) {
                Some(meter) if is_fraud => meter.reject_today(),
                Some(meter) => meter.accept_today(),
                None => {}
            }
        }
    }

    /// Makes an approved hold the payer's typical one. Returns false if the payer's holds were learned as charges.
    pub(crate) fn accept_hold(&mut self, hold: &Payment) -> bool {
        let id = self.meter_id(hold.payer, 0);
        let units = |meter: &Meter| (hold.amount as f64).max(1.0) / meter.unit;
        (self.meters.get_mut(id)).is_some_and(|meter| meter.holds.accept(units(meter)))
    }
}
