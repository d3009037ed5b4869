//! The default model and policy on one customer's calls. Flagged calls are not learned.

use farthing_ledger::AccountId;
use farthing_risk::{
    Baselines, Context, ContextText, Decision, FEATURES_V2, Label, Model, Payment, PaymentKind,
    Policy, Verdict,
};

use crate::common::{feature, mix};

const MS: u64 = 1_000_000;
const DAY: u64 = 86_400_000 * MS;

pub(crate) struct Customer {
    pub(crate) baselines: Baselines,
    /// The latest call.
    pub(crate) payment: Payment,
    model: Model,
}

impl Customer {
    /// After 600 calls from the device `own`, 20 a second, with roughly log-normal prices around 1,000.
    pub(crate) fn new() -> Self {
        let baselines = Baselines::new(100, 100, 7);
        let payment = Payment {
            payer: AccountId(1),
            payee: AccountId(2),
            amount: 0,
            timestamp: 20_000 * DAY,
            segment: 1,
        };
        let mut customer = Self {
            baselines,
            payment,
            model: Model::built_in(),
        };
        assert_eq!(customer.varied(600, 50 * MS), 600);
        customer
    }

    /// After ten more days with 100 calls each.
    fn established() -> Self {
        let mut customer = Self::new();
        for _ in 0..10 {
            customer.payment.timestamp += DAY;
            assert_eq!(customer.varied(100, 50 * MS), 100);
        }
        customer.payment.timestamp += DAY;
        customer
    }

    /// The country is what follows an `@` in the device's name.
    pub(crate) fn context(&self, device: &str) -> Context {
        self.baselines.context(&ContextText {
            device,
            country: device
                .split_once('@')
                .map_or("home", |(_, country)| country),
            ..ContextText::default()
        })
    }

    pub(crate) fn pay(&mut self, device: &str, amount: u128, gap_ns: u64) -> Verdict {
        self.payment.amount = amount;
        self.payment.timestamp += gap_ns;
        let context = self.context(device);
        let inputs = self.baselines.inputs(&self.model, &self.payment, &context);
        let verdict = Verdict::of(&self.model, &Policy::default_for(&self.model), &inputs);
        if verdict.advice == Decision::Allow {
            self.baselines.learn(&self.payment, &context);
        }
        verdict
    }

    fn allows(&mut self, device: &str, amount: u128, gap_ns: u64) -> bool {
        self.pay(device, amount, gap_ns).advice == Decision::Allow
    }

    /// Returns how many calls were allowed.
    fn varied(&mut self, calls: u64, gap_ns: u64) -> usize {
        let price = |call| 1_000.0 * libm::exp(f64::from(mix(call + 1).count_ones()) / 4.0 - 8.0);
        (0..calls)
            .filter(|call| self.allows("own", price(*call) as u128, gap_ns))
            .count()
    }

    /// Returns how many of 500 flat-priced calls were allowed.
    fn burst(&mut self, device: &str) -> usize {
        (0..500)
            .filter(|_| self.allows(device, 1_000, 50 * MS))
            .count()
    }

    /// A call under a hold. Returns whether it was allowed.
    fn meter(&mut self, estimate: u128, cost: Option<u128>) -> bool {
        self.payment.timestamp += 50 * MS;
        let (context, policy) = (self.context("own"), Policy::default_for(&self.model));
        let of = |amount| Payment {
            amount,
            ..self.payment
        };
        let inputs = self
            .baselines
            .inputs_of(PaymentKind::Hold, &of(estimate), &context);
        if Verdict::of(&self.model, &policy, &inputs).advice != Decision::Allow {
            return false;
        }
        self.baselines
            .learn_as(PaymentKind::Hold, &of(estimate), &context);
        if let Some(cost) = cost {
            self.baselines
                .learn_as(PaymentKind::Settlement, &of(cost), &context);
        }
        true
    }

    pub(crate) fn approve(&mut self, device: &str) {
        self.baselines.approve(&self.payment, &self.context(device));
    }

    pub(crate) fn report(&mut self, device: &str) {
        let label = Label {
            payment: self.payment,
            fraud: true,
        };
        self.baselines
            .label_with_context(&label, &self.context(device));
    }

    pub(crate) fn feature(&self, device: &str, name: &str) -> f32 {
        let inputs = self
            .baselines
            .inputs_v2(&self.payment, &self.context(device));
        feature(&inputs, name)
    }

    pub(crate) fn is_familiar(&self, device: &str) -> bool {
        self.feature(device, "device_unfamiliar") == 0.0
    }
}

#[test]
fn a_customer_looks_the_same_after_a_day_and_after_two_years() {
    let after = |days: u64| {
        let mut customer = Customer::new();
        for _ in 0..days {
            customer.payment.timestamp += DAY - 50_000 * MS;
            assert_eq!(customer.varied(1_000, 50 * MS), 1_000);
        }
        assert_eq!(customer.varied(2_000, 50 * MS), 2_000);
        FEATURES_V2.map(|name| customer.feature("own", name))
    };
    for ((early, late), name) in after(1).into_iter().zip(after(730)).zip(FEATURES_V2) {
        assert!((early - late).abs() < 0.5, "{name}: {early}, {late}");
    }
}

#[test]
fn a_burst_from_abroad_is_limited_and_the_owner_can_pay() {
    let mut customer = Customer::established();
    assert!((10..80).contains(&customer.burst("thief@abroad")));
    let reason = customer.pay("thief@abroad", 1_000, MS).reasons[0].unwrap();
    assert_eq!(reason.name(), "new_country_surge");
    assert_eq!(customer.varied(600, 50 * MS), 600);
}

#[test]
fn a_customer_that_has_moved_recovers_without_a_review() {
    let mut customer = Customer::established();
    let mut allowed = |gap_ns| {
        customer.payment.timestamp += gap_ns;
        let calls =
            (0..500).filter(|call| customer.allows("new@abroad", 500 << (call % 3), 50 * MS));
        calls.count()
    };
    assert!(allowed(0) < 100);
    assert!(allowed(DAY / 8) > 0);
    assert_eq!(allowed(DAY), 500);
}

#[test]
fn new_device_ids_neither_hide_a_burst_nor_evict_the_owner() {
    let mut customer = Customer::established();
    let allowed = (0..500).filter(|id| customer.allows(&format!("{id}@abroad"), 1_000, 50 * MS));
    assert!(allowed.count() < 80);
    for id in 0..2_000 {
        let context = customer.context(&id.to_string());
        customer.baselines.learn(&customer.payment, &context);
    }
    assert!(customer.is_familiar("own"));
}

#[test]
fn a_large_customer_whose_origins_always_change_is_never_refused() {
    let mut customer = Customer::new();
    for call in 0..300_000 {
        let origin = format!("{0}@{0}", call / 5);
        assert!(customer.allows(&origin, 1_000, 2_000 * MS), "{call}");
    }
}

#[test]
fn a_slow_thief_is_limited() {
    let mut customer = Customer::established();
    let allowed = (0..400).filter(|_| customer.allows("thief@abroad", 1_000, 40_000 * MS));
    assert!(allowed.count() < 100);
}

#[test]
fn the_settled_cost_counts_and_the_estimate_does_not() {
    let mut customer = Customer::established();
    assert!((0..200).all(|_| customer.meter(2_000_000, Some(1_000))));
    customer.payment.amount = 1_000;
    assert!(customer.feature("own", "amount_ratio").abs() < 1.0);
    assert!(customer.meter(2_000_000, Some(10_000_000)));
    assert!(!customer.meter(2_000_000, Some(10_000_000)));
    customer.payment.timestamp += DAY / 3;
    assert!(customer.meter(2_000_000, Some(1_000)));
}

#[test]
fn holds_count_before_they_are_settled() {
    let mut customer = Customer::established();
    let allowed = (0..10_000).filter(|_| customer.meter(2_000_000, None));
    assert!((600..5_000).contains(&allowed.count()));
}

#[test]
fn the_policy_weighs_the_burst() {
    let policy = Policy::default_for(&Model::built_in());
    let advice = |score| [1, 32, 1_024].map(|calls| policy.advice(score, calls * 1_000_000));
    assert_eq!(advice(50_000), [Decision::Allow; 3]);
    assert_eq!(
        advice(200_000),
        [Decision::Allow, Decision::Review, Decision::Review]
    );
    assert_eq!(advice(900_000), [Decision::Deny; 3]);
}

#[test]
fn approval_and_reports_decide_familiarity() {
    let mut customer = Customer::established();
    assert!(customer.burst("laptop@abroad") < 80);
    customer.approve("laptop@abroad");
    assert_eq!(customer.burst("laptop@abroad"), 500);
    customer.report("laptop");
    for _ in 0..5 {
        assert!(!customer.allows("laptop", 1_000, 8 * DAY));
        let context = customer.context("laptop");
        customer.baselines.learn(&customer.payment, &context);
    }
    assert!(customer.is_familiar("own"));
    customer.approve("laptop");
    assert_eq!(customer.burst("laptop"), 500);
}

#[test]
fn three_days_of_use_make_a_device_familiar_but_probes_do_not() {
    let mut customer = Customer::new();
    for day in 1..=10 {
        assert!(customer.allows("laptop", 2_000, DAY) && customer.allows("thief", 1, 0));
        assert_eq!(customer.is_familiar("laptop"), day >= 3);
        assert!(!customer.is_familiar("thief"));
    }
}

#[test]
fn one_approval_admits_a_new_price() {
    let mut customer = Customer::established();
    assert!(!customer.allows("own", 10_000_000, DAY));
    customer.approve("own");
    assert!((0..50).all(|_| customer.allows("own", 10_000_000, DAY)));
}

#[test]
fn a_surge_from_the_owners_device_is_slowed_but_not_locked_out() {
    let mut customer = Customer::established();
    assert!((2_000..5_000).contains(&customer.varied(12_000, 50 * MS)));
    customer.payment.timestamp += 365 * DAY;
    assert_eq!(customer.varied(12_000, 50 * MS), 12_000);
}

#[test]
fn late_payments_are_not_a_burst() {
    let mut customer = Customer::new();
    let (context, now) = (customer.context("laptop"), customer.payment.timestamp);
    for minutes in (0..31).chain([0]) {
        customer.payment.timestamp = now - minutes * 60_000 * MS;
        customer.baselines.learn(&customer.payment, &context);
    }
    assert_eq!(customer.feature("laptop", "burst_rate"), 0.0);
}
