//! What context features add to scoring time, with a million payers: hashing, features, verdict and update.
//!
//! `cargo bench --profile dist -p farthing-risk --bench context -- [PLAIN.onnx CONTEXT.onnx]`. Both sides score the same
//! payments in alternating rounds. Without arguments, both use the forest of the tests.
#![allow(clippy::print_stdout, clippy::unwrap_used)]

use std::hint::black_box;
use std::time::Instant;

use farthing_ledger::AccountId;
use farthing_risk::{
    Baselines, Context, ContextText, Costs, MILLION, Model, Payment, Policy, Verdict,
};
use farthing_testkit::mix;

const PAYERS: u64 = 1_000_000;
const BATCH: u64 = 50_000;
const ROUNDS: u64 = 21;

struct Request {
    payment: Payment,
    device: String,
    network: String,
}

/// The first million requests introduce every payer.
fn request(number: u64) -> Request {
    let payer = if number < PAYERS {
        number
    } else {
        mix(number ^ 0xabcd) % PAYERS
    };
    let device = mix(payer * 2 + u64::from(number.is_multiple_of(5)));
    Request {
        payment: Payment {
            payer: AccountId(u128::from(payer) + 1),
            payee: AccountId((1 << 64) | u128::from(mix(number ^ 0xfeed) % 10_000)),
            amount: u128::from(mix(number) % 10_000 + 1),
            timestamp: 1_700_000_000_000_000_000 + number * 1_000_000_000,
            segment: 1,
        },
        device: format!("{device:036x}"),
        network: format!("AS{}", device % 60_000),
    }
}

struct Side {
    baselines: Baselines,
    model: Model,
    has_context: bool,
}

impl Side {
    /// Nanoseconds per payment.
    fn run(&mut self, requests: &[Request], policy: &Policy) -> f64 {
        let begin = Instant::now();
        for Request {
            payment,
            device,
            network,
        } in requests
        {
            let context = if self.has_context {
                let text = ContextText {
                    device,
                    network,
                    country: "DE",
                    channel: "app",
                };
                self.baselines.context(black_box(&text))
            } else {
                Context::default()
            };
            let inputs = self.baselines.inputs(&self.model, payment, &context);
            black_box(Verdict::of(&self.model, policy, &inputs));
            self.baselines.learn(payment, &context);
        }
        begin.elapsed().as_nanos() as f64 / requests.len() as f64
    }
}

fn main() {
    let mut paths = std::env::args().skip(1).filter(|it| !it.starts_with("--"));
    let mut sides = [false, true].map(|has_context| {
        let bytes = match paths.next() {
            Some(path) => std::fs::read(path).unwrap(),
            None => include_bytes!("../tests/golden/lightgbm.onnx").to_vec(),
        };
        let mut baselines = Baselines::new(PAYERS as u32, PAYERS as u32, 1);
        baselines.upgrade();
        baselines.set_label_delay_s(7 * 86_400);
        Side {
            baselines,
            model: Model::load(&bytes).unwrap(),
            has_context,
        }
    });
    let costs = Costs {
        fraud_share: MILLION,
        denial_share: 50_000,
        denial: 100,
        review: 300,
    };
    let policy = Policy::new(costs).unwrap();
    let mut rounds: Vec<[f64; 3]> = Vec::new();
    for round in 0..PAYERS / BATCH + ROUNDS {
        let requests: Vec<Request> = (round * BATCH..(round + 1) * BATCH).map(request).collect();
        let mut times = [0.0; 2];
        let first = (round % 2) as usize;
        for side in [first, 1 - first] {
            times[side] = sides[side].run(&requests, &policy);
        }
        if round >= PAYERS / BATCH {
            rounds.push([times[0], times[1], (times[1] / times[0] - 1.0) * 100.0]);
        }
    }
    for (at, name) in ["without context, ns", "with context, ns", "added, %"]
        .into_iter()
        .enumerate()
    {
        rounds.sort_by(|one, other| one[at].total_cmp(&other[at]));
        let [min, median, max] = [0, rounds.len() / 2, rounds.len() - 1].map(|it| rounds[it][at]);
        println!("{name:20} median {median:7.1}  range {min:.1} to {max:.1}");
    }
}
