//! Simulated calls to a paid API: honest customers, and thieves with their stolen keys.
//!
//! The built-in model was tuned on seed 1. Changing this file invalidates the published results.

use farthing_testkit::Random;

const DAY_S: f64 = 86_400.0;
const DAYS: u32 = 28;

/// A kind of honest customer. The last five call as a steady, bursty or nightly one does, unless stated.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Honest {
    /// 200 to 3,000 calls a day, at random times.
    Steady,
    /// Up to six sessions a day, of about 100 calls at 0.5 to 20 a second.
    Bursty,
    /// 300 to 3,000 calls each night, at 10 to 1,000 a second.
    Nightly,
    /// A new device and network about every five calls.
    Serverless,
    /// New device ids each day.
    DailyDevices,
    /// Holds 10 to 1,000 times its median price, and then settles the cost.
    Estimating,
    /// Bursty, on weekdays only, from a new network on half of them. A quarter of those are abroad.
    Travelling,
    /// Makes 10 % more calls each day, and from some day on pays two to four times the price.
    Growing,
}

/// A kind of theft. Unless stated, it is 400 calls at 2 to 200 a second, from a new device.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Theft {
    NewDevice,
    /// From the customer's own device and network.
    OwnersDevice,
    /// A call every 20 to 60 s.
    Slow,
    /// Calls under ordinary holds, 1 to 10 s apart: 40 at the usual price, then five at 100 to 5,000 times that.
    HiddenCost,
}

/// Who makes a call.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Caller {
    Honest(Honest),
    Thief(Theft),
}

const KINDS: [Honest; 8] = [
    Honest::Steady,
    Honest::Bursty,
    Honest::Nightly,
    Honest::Serverless,
    Honest::DailyDevices,
    Honest::Estimating,
    Honest::Travelling,
    Honest::Growing,
];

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
    /// The amount of its hold. The price of such a call is known only afterwards.
    pub(crate) estimate: Option<f64>,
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
    kind: Honest,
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
    estimate: f64,
    /// When the prices of a growing customer rise.
    upgrades_s: f64,
    upgrade_factor: f64,
    /// Where a travelling customer is on each day.
    trips: Vec<Origin>,
}

impl Customer {
    fn new(id: u32, draw: &mut Draw) -> Self {
        let changes_network = draw.chance(0.4);
        let median_price = draw.log_uniform(0.000_3, 0.03);
        let trips = (1..=DAYS + 2).map(|day| {
            let is_away = draw.chance(0.5);
            Origin {
                device: 0,
                network: u32::from(is_away) * (100 + day),
                country: u32::from(is_away && draw.chance(0.25)) * (100 + day),
            }
        });
        Self {
            trips: trips.collect(),
            id,
            kind: KINDS[id as usize % KINDS.len()],
            first_day: if draw.chance(0.25) {
                draw.0.below(21) as u32
            } else {
                0
            },
            median_price,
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
            estimate: median_price * draw.log_uniform(10.0, 1_000.0),
            upgrades_s: draw.event_s(1.0),
            upgrade_factor: draw.log_uniform(2.0, 4.0),
        }
    }

    fn median_price(&self, time_s: f64) -> f64 {
        match self.kind == Honest::Growing && time_s >= self.upgrades_s {
            true => self.median_price * self.upgrade_factor,
            false => self.median_price,
        }
    }

    /// `number` counts the caller's calls.
    fn call(&self, caller: Caller, time_s: f64, number: usize, draw: &mut Draw) -> Call {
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
        let day = (time_s / DAY_S) as usize;
        match self.kind {
            Honest::Serverless => {
                origin.device = 1_000_000 + number as u32 / 5;
                origin.network = origin.device;
            }
            Honest::DailyDevices => origin.device += 10_000 * (day as u32 + 1),
            Honest::Travelling => {
                let trip = self.trips[day % self.trips.len()];
                origin.network += trip.network;
                origin.country += trip.country;
            }
            _ => {}
        }
        let premium = if draw.chance(self.premium_share) {
            20.0
        } else {
            1.0
        };
        Call {
            time_s,
            customer: self.id,
            caller,
            price: self.median_price(time_s) * premium * draw.log_normal(self.price_sigma),
            estimate: (self.kind == Honest::Estimating).then_some(self.estimate),
            origin,
        }
    }

    fn honest(&self, draw: &mut Draw, calls: &mut Vec<Call>) {
        let pattern = match self.kind {
            Honest::Steady | Honest::Bursty | Honest::Nightly => self.kind,
            Honest::Travelling => Honest::Bursty,
            _ => draw.0.pick(&KINDS[..3]),
        };
        let (rate, size) = match pattern {
            Honest::Steady => (draw.log_uniform(200.0, 3_000.0) / DAY_S, 0.0),
            Honest::Bursty => (draw.log_uniform(0.5, 20.0), 100.0),
            _ => (
                draw.log_uniform(10.0, 1_000.0),
                draw.log_uniform(300.0, 3_000.0),
            ),
        };
        let mut run = |mut time_s: f64, count: f64, rate: f64, draw: &mut Draw| {
            for _ in 0..count as u32 {
                time_s += draw.gap_s(rate);
                calls.push(self.call(Caller::Honest(self.kind), time_s, calls.len(), draw));
            }
        };
        if self.first_day > 0 {
            // A new customer first tries a few calls manually.
            let count = draw.log_uniform(3.0, 80.0);
            run((f64::from(self.first_day) - 0.5) * DAY_S, count, 0.02, draw);
        }
        for day in self.first_day..DAYS {
            let start_s = f64::from(day) * DAY_S;
            let growth = match self.kind {
                Honest::Travelling if day % 7 >= 5 => continue,
                Honest::Growing => 0.25 * libm::pow(1.1, f64::from(day)),
                _ if start_s < self.grows_s => 1.0,
                _ => 4.0,
            };
            let size = match (self.kind, pattern) {
                (Honest::Growing, _) | (_, Honest::Nightly) => size * growth,
                _ => size,
            };
            let rate = rate * growth * draw.log_normal(0.3);
            match pattern {
                Honest::Steady => run(start_s, rate * DAY_S, rate, draw),
                Honest::Bursty => {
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
                    size * draw.log_normal(0.3),
                    rate,
                    draw,
                ),
            }
        }
    }

    /// Half of the thieves copy the customer's prices. The others repeat one call at 1 to 10 times the median price.
    fn stolen(&self, draw: &mut Draw, calls: &mut Vec<Call>) {
        let theft = draw.0.pick(&[
            Theft::NewDevice,
            Theft::OwnersDevice,
            Theft::Slow,
            Theft::HiddenCost,
        ]);
        let from_day = f64::from(self.first_day + 3);
        let mut time_s = (from_day + draw.unit() * (f64::from(DAYS) - from_day)) * DAY_S;
        let rate = draw.log_uniform(2.0, 200.0);
        let flat_price = draw
            .chance(0.5)
            .then(|| self.median_price(time_s) * draw.log_uniform(1.0, 10.0));
        let rotates_devices = draw.chance(0.2);
        let has_own_network = draw.chance(0.9);
        let is_abroad = has_own_network && draw.chance(0.5);
        let hidden_price = self.median_price(time_s) * draw.log_uniform(100.0, 5_000.0);
        for number in 0..if theft == Theft::HiddenCost { 45 } else { 400 } {
            time_s += match theft {
                Theft::Slow => 20.0 + 40.0 * draw.unit(),
                Theft::HiddenCost => 1.0 + 9.0 * draw.unit(),
                _ => draw.gap_s(rate),
            };
            let mut call = self.call(Caller::Thief(theft), time_s, calls.len(), draw);
            if theft == Theft::HiddenCost {
                call.estimate = Some(self.estimate);
                call.price = if number < 40 {
                    call.price
                } else {
                    hidden_price
                };
            } else {
                call.price = flat_price.unwrap_or(call.price);
            }
            if theft != Theft::OwnersDevice {
                call.origin.device = 1_000 + number * u32::from(rotates_devices);
                if has_own_network {
                    call.origin.network = 10;
                }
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
