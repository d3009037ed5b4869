//! Version 2 of the features, and the state behind them.
//!
//! Amounts enter only as ratios, so the ledger's scale has no effect. No feature is an age or a lifetime count, so a
//! model sees the same values in its training data and years later. Stored verdicts depend on every constant here.

mod burst;
mod familiarity;
pub(crate) mod features;
mod habits;
mod origins;

use farthing_ledger::AccountId;

use crate::baselines::{SEGMENTS_MAX, segment_id};
use crate::context::Context;
use crate::math::{mix, seconds};
use crate::payment::Payment;
use crate::spending::Novelty;
use crate::table::Table;

use habits::{Habits, Prices};
use origins::{Device, Origins, Standing};

const DAY_S: u32 = 86_400;
/// A pause of this length ends a burst from familiar devices, so a false alarm cannot lock the owner out.
const FAMILIAR_PAUSE_S: u32 = 60;
/// The same for unfamiliar devices. Refused calls are not learned and look like a pause, so a flag lasts this long.
const UNFAMILIAR_PAUSE_S: u32 = 7 * DAY_S;

#[derive(Clone)]
pub(crate) struct State {
    pub(crate) segments: Table<Prices>,
    pub(crate) payers: Table<Habits>,
    /// Only of payers that send a context.
    pub(crate) origins: Table<Origins>,
    /// By payer and device, so a payer can have any number.
    pub(crate) devices: Table<Device>,
}

fn device_id(payer: AccountId, tag: u32, seed: u64) -> Option<AccountId> {
    (tag != 0).then(|| AccountId(u128::from(mix(payer.0, seed)) << 64 | u128::from(tag)))
}

impl State {
    pub(crate) fn new(payers_max: u32, seed: u64) -> Self {
        Self {
            segments: Table::new(SEGMENTS_MAX, seed),
            payers: Table::new(payers_max, seed),
            origins: Table::new(payers_max, seed),
            devices: Table::new(payers_max.saturating_mul(2), seed),
        }
    }

    pub(crate) fn to_store(&self) -> Self {
        Self {
            segments: self.segments.to_store(),
            payers: self.payers.to_store(),
            origins: self.origins.to_store(),
            devices: self.devices.to_store(),
        }
    }

    pub(crate) fn learn(&mut self, payment: &Payment, context: &Context, seed: u64) {
        if payment.amount == 0 {
            return;
        }
        let (amount, now_s) = (payment.amount as f64, seconds(payment.timestamp));
        let (_, segment) = self
            .segments
            .entry(segment_id(payment.segment), || Prices::new(amount));
        let (_, payer) = self.payers.entry(payment.payer, || Habits::new(segment));
        segment.learn_for_segment(amount);
        let price = payer.prices.price(amount);
        payer.count(price, now_s);

        if !context.is_empty() {
            let (_, origins) = self.origins.entry(payment.payer, Origins::default);
            origins.last_s = origins.last_s.max(now_s);
            if let Some(id) = device_id(payment.payer, context.device as u32, seed) {
                let (_, device) = self.devices.entry(id, || origins.new_device());
                if device.learn(price.ratio, now_s) {
                    payer.accept_pace(&std::mem::take(&mut origins.burst));
                }
                if device.standing != Standing::Familiar {
                    origins.burst = origins.burst.at(now_s, UNFAMILIAR_PAUSE_S);
                    let rate = origins.burst.learn(payment.timestamp, price, payer);
                    // A thief must not change what is usual for the owner. But some owners never keep a device.
                    if now_s.saturating_sub(payer.burst.last_s) > DAY_S {
                        payer.adapt(price, rate);
                    }
                    return;
                }
            }
            origins.trust(context);
        }
        let mut burst = payer.burst.at(now_s, FAMILIAR_PAUSE_S);
        let rate = burst.learn(payment.timestamp, price, payer);
        payer.burst = burst;
        payer.adapt(price, rate);
    }

    /// The payer's typical amount, or else the segment's, as a multiple of `unit`.
    pub(crate) fn typical(&self, payment: &Payment, unit: f64) -> f64 {
        let prices = match self.payers.get(payment.payer) {
            Some(payer) => payer.prices,
            None => match self.segments.get(segment_id(payment.segment)) {
                Some(segment) => Habits::new(segment).prices,
                None => Prices::new(payment.amount as f64),
            },
        };
        prices.typical_in(unit)
    }

    /// A missing device or network is new if the payer has sent one before, so leaving the context out hides nothing.
    pub(crate) fn novelty(&self, payer: AccountId, context: &Context, seed: u64) -> Novelty {
        let Some(origins) = self.origins.get(payer).filter(|origins| origins.has_device) else {
            return Novelty::None;
        };
        let device = device_id(payer, context.device as u32, seed);
        let device = device.and_then(|id| self.devices.get(id));
        let is_new =
            |known: &[u32], value: u32| known[0] != 0 && (value == 0 || !known.contains(&value));
        if device.is_some_and(|device| device.standing == Standing::Familiar) {
            Novelty::None
        } else if context.country != 0 && is_new(&origins.countries, context.country) {
            Novelty::Country
        } else if is_new(&origins.networks, context.network) {
            Novelty::Network
        } else {
            Novelty::Device
        }
    }

    /// Returns the device's previous standing, or `None` without a device.
    fn set_standing(
        &mut self,
        id: Option<AccountId>,
        standing: Standing,
        now_s: u32,
    ) -> Option<Standing> {
        let (_, device) = self.devices.entry(id?, Device::default);
        device.last_s = device.last_s.max(now_s);
        Some(std::mem::replace(&mut device.standing, standing))
    }
}
