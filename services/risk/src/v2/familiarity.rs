//! The calls that change which devices are familiar, other than learning a payment.

use farthing_ledger::AccountId;

use super::device_id;
use super::origins::{Device, Origins, Standing};
use crate::baselines::Baselines;
use crate::context::{Context, ContextText};
use crate::math::{mix, seconds};
use crate::payment::{Label, Payment, PaymentKind};

impl Baselines {
    /// Starts the state that the features need, in baselines of format 1 or from [`Baselines::before_upgrade`]. Devices,
    /// networks, countries and channels that are already known become familiar. Other baselines do not change.
    ///
    /// A replay must upgrade at the same position in the stream.
    pub fn upgrade(&mut self) {
        self.lacks_spending = false;
        if std::mem::replace(&mut self.is_upgraded, true) {
            return;
        }
        let used = std::mem::take(&mut self.devices.payers);
        for (slot, (payer, profile)) in self.payers.rows().enumerate() {
            let last_s = seconds(profile.last);
            let used = used.get(slot).copied().unwrap_or_default();
            for context in used.known(mix(payer.0, self.seed)) {
                let (_, origins) = self.v2.origins.entry(*payer, Origins::default);
                origins.last_s = last_s;
                origins.trust(&context);
                let id = device_id(*payer, context.device as u32, self.seed);
                self.v2.set_standing(id, Standing::Familiar, last_s);
            }
        }
    }

    /// False while they need [`Baselines::upgrade`].
    pub fn is_upgraded(&self) -> bool {
        self.is_upgraded
    }

    fn device(&self, payer: AccountId, context: &Context) -> Option<&Device> {
        self.v2
            .devices
            .get(device_id(payer, context.device as u32, self.seed)?)
    }

    /// Like [`Baselines::context`], for baselines that also learn from scorers with other seeds.
    ///
    /// Each field is hashed with the first seed under which the payer is known to use it, or else with the first seed. A
    /// reported device takes precedence, then a familiar one.
    pub fn context_among(
        &self,
        payer: AccountId,
        text: &ContextText<'_>,
        seeds: &[u64],
    ) -> Context {
        let mut chosen = Context::new(text, seeds.first().copied().unwrap_or(self.seed));
        if seeds.len() < 2 || chosen.is_empty() {
            return chosen;
        }
        let origins = self.v2.origins.get(payer).copied().unwrap_or_default();
        let mut strongest = Standing::Unfamiliar;
        for seed in seeds.iter().rev() {
            let hashed = Context::new(text, *seed);
            if let Some(device) = self.device(payer, &hashed)
                && device.standing >= strongest
            {
                (chosen.device, strongest) = (hashed.device, device.standing);
            }
            for (field, known, value) in [
                (&mut chosen.network, &origins.networks[..], hashed.network),
                (&mut chosen.country, &origins.countries[..], hashed.country),
                (&mut chosen.channel, &origins.channels[..], hashed.channel),
            ] {
                if known.contains(&value) {
                    *field = value;
                }
            }
        }
        chosen
    }

    /// Learns only the context of a payment, not its amount or pace.
    pub fn learn_context(&mut self, payment: &Payment, context: &Context) {
        self.observe_context(payment, context);
        if !self.is_upgraded || context.is_empty() || payment.amount == 0 {
            return;
        }
        let payer = self.v2.payers.get(payment.payer);
        let ratio = payer.map_or(1.0, |payer| payer.prices.price(payment.amount as f64).ratio);
        let now_s = seconds(payment.timestamp);
        let (_, origins) = self.v2.origins.entry(payment.payer, Origins::default);
        origins.last_s = origins.last_s.max(now_s);
        if let Some(id) = device_id(payment.payer, context.device as u32, self.seed) {
            let (_, device) = self.v2.devices.entry(id, || origins.new_device());
            device.learn(ratio, now_s);
            if device.standing != Standing::Familiar {
                return;
            }
        }
        origins.trust(context);
    }

    /// Records that a review approved this payment. Its context becomes familiar, even after a report, and its pace and
    /// amount become usual. The payment itself is not learned. It has no effect before [`Baselines::upgrade`].
    pub fn approve(&mut self, payment: &Payment, context: &Context) {
        self.approve_as(PaymentKind::Charge, payment, context);
    }

    /// Like [`Baselines::approve`], for a payment of any kind. The amount of a hold becomes usual only for holds.
    pub fn approve_as(&mut self, kind: PaymentKind, payment: &Payment, context: &Context) {
        if !self.is_upgraded {
            return;
        }
        self.observe_context(payment, context);
        self.judge_spend(payment.payer, false);
        let now_s = seconds(payment.timestamp);
        let id = device_id(payment.payer, context.device as u32, self.seed);
        let before = self.v2.set_standing(id, Standing::Familiar, now_s);
        let mut unfamiliar = None;
        if !context.is_empty() {
            let (_, origins) = self.v2.origins.entry(payment.payer, Origins::default);
            origins.last_s = origins.last_s.max(now_s);
            origins.trust(context);
            if before.is_some_and(|standing| standing != Standing::Familiar) {
                unfamiliar = Some(std::mem::take(&mut origins.burst));
            }
        }
        let is_estimate = kind == PaymentKind::Hold && self.accept_hold(payment);
        if let Some(payer) = self.v2.payers.get_mut(payment.payer) {
            let burst = unfamiliar.unwrap_or_else(|| payer.burst.end());
            payer.accept_pace(&burst);
            if !is_estimate {
                payer.accept_amount(payment.amount as f64);
            }
        }
    }

    /// Like [`Baselines::label`]. After [`Baselines::upgrade`], a fraud also makes the payment's device unfamiliar
    /// until [`Baselines::approve`].
    pub fn label_with_context(&mut self, label: &Label, context: &Context) {
        self.label(label);
        if !(label.fraud && self.is_upgraded) {
            return;
        }
        let payment = &label.payment;
        self.judge_spend(payment.payer, true);
        let id = device_id(payment.payer, context.device as u32, self.seed);
        self.v2
            .set_standing(id, Standing::Reported, seconds(payment.timestamp));
        if let Some(origins) = self.v2.origins.get_mut(payment.payer) {
            origins.forget_network(context.network);
        }
    }
}
