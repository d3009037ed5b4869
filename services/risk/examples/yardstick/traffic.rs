//! Simulated calls to a paid API: honest customers, and bursts with their stolen keys.
//!
//! The built-in model was tuned on seeds 1 to 3. Changing this file invalidates the published results.

use farthing_testkit::Random;

const DAY_S: f64 = 86_400.0;
const DAYS: u32 = 28;

/// Who makes a call.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Caller {
    /// 200 to 3,000 calls a day, at random times.
    Steady,
    /// Up to six sessions a day, of about 100 calls at 0.5 to 20 a second.
    Bursty,
    /// 300 to 3,000 calls each night, at 10 to 1,000 a second.
    Nightly,
    /// 500 calls at 2 to 200 a second, from a new device.
    Thief,
    /// The same burst from the customer's own device and network.
    Insider,
}

#[derive(Clone, Copy)]
pub(crate) struct Origin {
    pub(crate) device: u32,
    pub(crate) network: u32,
    pub(crate) country: u32,
}

pub(crate) struct Call {
    pub(crate) time_s: f64,
    pub(crate) customer: u32,
    pub(crate) caller: Caller,
    /// In currency units, before rounding up to the ledger's scale.
    pub(crate) price: f64,
    pub(crate) origin: Origin,
}

struct Draw(Random);

impl Draw {
    /// Above 0 and up to 1.
    fn unit(&mut self) -> f64 {
        ((self.0.number() >> 11) + 1) as f64 / (1_u64 << 53) as f64
    }

    fn chance(&mut self, probability: f64) -> bool {
        self.unit() <= probability
    }

    fn log_uniform(&mut self, low: f64, high: f64) -> f64 {
        low * libm::pow(high / low, self.unit())
    }

    fn log_normal(&mut self, sigma: f64) -> f64 {
        let radius = (-2.0 * libm::log(self.unit())).sqrt();
        libm::exp(sigma * radius * libm::cos(std::f64::consts::TAU * self.unit()))
    }

    fn gap_s(&mut self, rate: f64) -> f64 {
        -libm::log(self.unit()) / rate
    }

    /// A time in the period, or infinity.
    fn event_s(&mut self, probability: f64) -> f64 {
        let time_s = self.unit() * f64::from(DAYS) * DAY_S;
        if self.chance(probability) {
            time_s
        } else {
            f64::INFINITY
        }
    }
}

struct Customer {
    id: u32,
    first_day: u32,
    median_price: f64,
    price_sigma: f64,
    /// The share of calls that cost 20 times as much.
    premium_share: f64,
    devices: u64,
    /// When all devices are replaced.
    moves_s: f64,
    moves_to: Origin,
    /// When the call rate grows fourfold.
    grows_s: f64,
}

impl Customer {
    fn new(id: u32, draw: &mut Draw) -> Self {
        let changes_network = draw.chance(0.4);
        Self {
            id,
            first_day: if draw.chance(0.25) {
                draw.0.below(21) as u32
            } else {
                0
            },
            median_price: draw.log_uniform(0.000_3, 0.03),
            price_sigma: draw.0.pick(&[0.0, 0.5, 1.0, 1.5]),
            premium_share: draw.0.pick(&[0.0, 0.0, 0.0, 0.03]),
            devices: draw.0.pick(&[1, 1, 1, 1, 2, 3, 12]),
            moves_s: draw.event_s(0.3),
            moves_to: Origin {
                device: 100,
                network: u32::from(changes_network),
                country: u32::from(changes_network && draw.chance(0.2)),
            },
            grows_s: draw.event_s(0.15),
        }
    }

    fn call(&self, caller: Caller, time_s: f64, draw: &mut Draw) -> Call {
        let home = Origin {
            device: 0,
            network: 0,
            country: 0,
        };
        let mut origin = if time_s < self.moves_s {
            home
        } else {
            self.moves_to
        };
        origin.device += draw.0.below(self.devices) as u32;
        let premium = if draw.chance(self.premium_share) {
            20.0
        } else {
            1.0
        };
        Call {
            time_s,
            customer: self.id,
            caller,
            price: self.median_price * premium * draw.log_normal(self.price_sigma),
            origin,
        }
    }

    fn honest(&self, draw: &mut Draw, calls: &mut Vec<Call>) {
        let (caller, rate, size) = match self.id % 3 {
            0 => (
                Caller::Steady,
                draw.log_uniform(200.0, 3_000.0) / DAY_S,
                0.0,
            ),
            1 => (Caller::Bursty, draw.log_uniform(0.5, 20.0), 100.0),
            _ => (
                Caller::Nightly,
                draw.log_uniform(10.0, 1_000.0),
                draw.log_uniform(300.0, 3_000.0),
            ),
        };
        let mut run = |mut time_s: f64, count: f64, rate: f64, draw: &mut Draw| {
            for _ in 0..count as u32 {
                time_s += draw.gap_s(rate);
                calls.push(self.call(caller, time_s, draw));
            }
        };
        if self.first_day > 0 {
            // A new customer first tries a few calls manually.
            let count = draw.log_uniform(3.0, 80.0);
            run((f64::from(self.first_day) - 0.5) * DAY_S, count, 0.02, draw);
        }
        for day in self.first_day..DAYS {
            let start_s = f64::from(day) * DAY_S;
            let growth = if start_s < self.grows_s { 1.0 } else { 4.0 };
            let rate = rate * growth * draw.log_normal(0.3);
            match caller {
                Caller::Steady => run(start_s, rate * DAY_S, rate, draw),
                Caller::Bursty => {
                    for _ in 0..draw.0.below(7) {
                        let time_s = start_s + draw.unit() * DAY_S;
                        run(
                            time_s,
                            size * draw.log_normal(1.0),
                            rate * draw.log_normal(0.7),
                            draw,
                        );
                    }
                }
                _ => run(
                    start_s + 7_200.0 * draw.unit(),
                    size * growth * draw.log_normal(0.3),
                    rate,
                    draw,
                ),
            }
        }
    }

    /// Half of the thieves copy the customer's prices. The others repeat one call at 1 to 10 times the median price.
    fn stolen(&self, draw: &mut Draw, calls: &mut Vec<Call>) {
        let caller = if draw.chance(0.75) {
            Caller::Thief
        } else {
            Caller::Insider
        };
        let from_day = f64::from(self.first_day + 3);
        let mut time_s = (from_day + draw.unit() * (f64::from(DAYS) - from_day)) * DAY_S;
        let rate = draw.log_uniform(2.0, 200.0);
        let flat_price = draw
            .chance(0.5)
            .then(|| self.median_price * draw.log_uniform(1.0, 10.0));
        let rotates_devices = draw.chance(0.2);
        let has_own_network = draw.chance(0.9);
        let is_abroad = has_own_network && draw.chance(0.5);
        for number in 0..500 {
            time_s += draw.gap_s(rate);
            let mut call = self.call(caller, time_s, draw);
            call.price = flat_price.unwrap_or(call.price);
            if caller == Caller::Thief {
                call.origin.device = 1_000 + number * u32::from(rotates_devices);
                call.origin.network += 10 * u32::from(has_own_network);
                call.origin.country += 10 * u32::from(is_abroad);
            }
            calls.push(call);
        }
    }
}

/// Four weeks of calls, in order. Every customer's key is stolen once.
pub(crate) fn generate(seed: u64, customers: u32) -> Vec<Call> {
    let mut draw = Draw(Random::new(seed));
    let mut calls = Vec::new();
    for id in 0..customers {
        let customer = Customer::new(id, &mut draw);
        customer.honest(&mut draw, &mut calls);
        customer.stolen(&mut draw, &mut calls);
    }
    calls.sort_by(|one, other| one.time_s.total_cmp(&other.time_s));
    calls
}
