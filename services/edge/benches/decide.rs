//! How long a decision takes, without disk and network: `cargo bench -p farthing-edge -- [MODEL.onnx]`.

use std::time::Instant;

use farthing_edge::{Engine, Found, Moment, Now, Outcome, Risk, Settings, Terms};
use farthing_ledger::{AccountId, Transfer, TransferId};
use farthing_risk::{Baselines, Model, Policy};
use hdrhistogram::Histogram;

const PAYERS: u128 = 10_000;
const PAYMENTS: u64 = 2_000_000;
const S: u64 = 1_000_000_000;

fn now(ns: u64) -> Now {
    Now {
        moment: Moment { boot: 1, ns },
        unix_ns: 1_700_000_000 * S + ns,
    }
}

#[allow(clippy::print_stdout, clippy::unwrap_used)]
fn measure(name: &str, risk: Option<Risk>) {
    let mut engine = Engine::new(Settings::new("bench"), risk).with_unpaid_list();
    let mut ids = 1_u128 << 80;
    let turns = |engine: &mut Engine, at: &Now, ids: &mut u128| {
        loop {
            let due = engine.due(at, usize::MAX);
            if due.is_empty() {
                break;
            }
            for id in due {
                *ids += 1 << 32;
                if engine.begin(id, at, *ids).is_some() {
                    let reserved = 1 << 100;
                    engine.finish(id, Outcome::Applied { reserved }, at);
                }
            }
        }
    };
    for payer in 1..=PAYERS {
        let terms = Terms {
            amount_min: 1 << 100,
            ..Terms::new(payer, 840, 1 << 100)
        };
        engine.allow(terms, Found::default(), &now(0)).unwrap();
    }
    turns(&mut engine, &now(S), &mut ids);
    let mut times = Histogram::<u64>::new(3).unwrap();
    let (mut busy, mut random) = (0, farthing_testkit::Random::new(7));
    for number in 0..PAYMENTS {
        let seed = random.number();
        let transfer = Transfer {
            id: TransferId(u128::from(number) + 1),
            debit_account_id: AccountId(u128::from(seed >> 33) % PAYERS + 1),
            credit_account_id: AccountId(1_000_000 + u128::from(seed >> 40) % 1_000),
            amount: u128::from(seed >> 50),
            ledger: 840,
            code: 1,
            ..Transfer::default()
        };
        let at = now(2 * S + number * 5_000);
        let began = Instant::now();
        let (answer, _) = engine.decide(&transfer, &at);
        let took = began.elapsed().as_nanos() as u64;
        assert!(answer.is_accepted(), "{answer:?}");
        busy += took;
        times.record(took).unwrap();
        if number % 400_000 == 399_999 {
            // Payments wait the longer the more there are.
            turns(&mut engine, &now(2 * S + number * 5_000 + 10 * S), &mut ids);
        }
    }
    println!(
        "{name}: {:.0} decisions/s on one core; p50 {:.1} us, p99 {:.1} us, p99.9 {:.1} us",
        PAYMENTS as f64 / (busy as f64 / 1e9),
        times.value_at_quantile(0.5) as f64 / 1e3,
        times.value_at_quantile(0.99) as f64 / 1e3,
        times.value_at_quantile(0.999) as f64 / 1e3,
    );
}

#[allow(clippy::unwrap_used)]
fn main() {
    measure("funds", None);
    let model = std::env::args()
        .skip(1)
        .find(|argument| !argument.starts_with("--"));
    let model = model.map_or_else(Model::built_in, |path| {
        Model::load(&std::fs::read(path).unwrap()).unwrap()
    });
    let policy = Policy::default_for(&model).promoted();
    let mut baselines = Baselines::new(1_000_000, 1_000_000, 1);
    baselines.upgrade();
    measure(
        "funds and risk",
        Some(Risk::new(baselines, 0, model, policy)),
    );
}
