//! Runs the default model and policy, or the trivial rule, on simulated API traffic. Nobody reviews or reports a payment.

use std::collections::BTreeMap;

use farthing_ledger::AccountId;
use farthing_risk::{
    Baselines, Context, ContextText, Decision, Model, Payment, PaymentKind, Policy, Verdict,
};

use super::traffic::{Call, Caller, Honest, Theft};
use super::trivial::Trivial;

/// A midnight, in seconds since 1970.
const START_S: u64 = 20_000 * 86_400;

#[derive(Clone, Copy)]
pub(crate) struct Setup {
    pub(crate) scale: u32,
    /// Flagged calls are refused, and so not learned.
    pub(crate) acts: bool,
    /// The context has no network or country.
    pub(crate) device_only: bool,
}

#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct Share {
    flagged: f64,
    pub(crate) all: f64,
}

impl Share {
    fn add(&mut self, weight: f64, is_flagged: bool) {
        self.flagged += if is_flagged { weight } else { 0.0 };
        self.all += weight;
    }

    pub(crate) fn percent(self) -> f64 {
        100.0 * self.flagged / self.all
    }
}

/// What was flagged.
#[derive(Default, Debug)]
pub(crate) struct Outcome {
    pub(crate) calls: BTreeMap<Honest, Share>,
    /// The customers with a flagged honest call.
    pub(crate) customers: Share,
    /// The money that thieves tried to spend.
    pub(crate) money: BTreeMap<Theft, Share>,
}

fn context(baselines: &Baselines, call: &Call, setup: Setup) -> Context {
    let optional = |value: u32| {
        if setup.device_only {
            String::new()
        } else {
            value.to_string()
        }
    };
    baselines.context(&ContextText {
        device: &format!("{}/{}", call.customer, call.origin.device),
        network: &optional(call.origin.network),
        country: &optional(call.origin.country),
        channel: "",
    })
}

impl Outcome {
    /// Adds a run of the defaults, which starts with empty baselines.
    pub(crate) fn run(&mut self, calls: &[Call], setup: Setup) {
        let model = Model::built_in();
        let policy = Policy::default_for(&model);
        let mut baselines = Baselines::new(100_000, 1, 1);
        self.count(calls, |call| {
            let payment = |amount: f64| Payment {
                payer: AccountId(u128::from(call.customer) + 2),
                payee: AccountId(1),
                amount: (amount * 10_u64.pow(setup.scale) as f64).ceil() as u128,
                timestamp: START_S * 1_000_000_000 + (call.time_s * 1e9) as u64,
                segment: 1,
            };
            let (kind, first) = match call.estimate {
                Some(estimate) => (PaymentKind::Hold, payment(estimate)),
                None => (PaymentKind::Charge, payment(call.price)),
            };
            let context = context(&baselines, call, setup);
            let inputs = baselines.inputs_of(kind, &first, &context);
            let is_flagged = Verdict::of(&model, &policy, &inputs).advice != Decision::Allow;
            if !(is_flagged && setup.acts) {
                baselines.learn_as(kind, &first, &context);
                if kind == PaymentKind::Hold {
                    baselines.learn_as(PaymentKind::Settlement, &payment(call.price), &context);
                }
            }
            is_flagged
        });
    }

    /// Adds a run in which the trivial rule refuses calls.
    pub(crate) fn run_trivial(&mut self, calls: &[Call]) {
        let mut rules = BTreeMap::<u32, Trivial>::new();
        self.count(calls, |call| {
            let rule = rules.entry(call.customer).or_default();
            let is_flagged = rule.flags(call);
            if !is_flagged {
                rule.learn(call);
            }
            is_flagged
        });
    }

    fn count(&mut self, calls: &[Call], mut flags: impl FnMut(&Call) -> bool) {
        let mut customers = BTreeMap::<u32, bool>::new();
        for call in calls {
            let is_flagged = flags(call);
            match call.caller {
                Caller::Honest(kind) => {
                    self.calls.entry(kind).or_default().add(1.0, is_flagged);
                    *customers.entry(call.customer).or_default() |= is_flagged;
                }
                Caller::Thief(theft) => {
                    let money = self.money.entry(theft).or_default();
                    money.add(call.price, is_flagged);
                }
            }
        }
        for is_flagged in customers.into_values() {
            self.customers.add(1.0, is_flagged);
        }
    }
}
