//! `yardstick simulate`: prints what the defaults and the trivial rule flag.

use super::defaults::{Outcome, Setup};
use super::traffic::{Caller, generate};

#[derive(clap::Args)]
pub(crate) struct Simulate {
    /// Seeds of the generator; their results are pooled
    #[arg(long, value_delimiter = ',', default_value = "101,102,103")]
    seeds: Vec<u64>,
    /// Decimal places of the ledger; prices are rounded up to them
    #[arg(long, default_value_t = 6, value_parser = clap::value_parser!(u32).range(0..=18))]
    scale: u32,
    /// Customers for each seed
    #[arg(long, default_value_t = 400, value_parser = clap::value_parser!(u32).range(8..=3_000))]
    customers: u32,
    /// Send no network or country
    #[arg(long)]
    device_only: bool,
}

impl Simulate {
    pub(crate) fn run(&self) {
        let [mut watch, mut act, mut trivial] = <[Outcome; 3]>::default();
        let mut unrobbed = <[Outcome; 3]>::default();
        let setup = |acts| Setup {
            scale: self.scale,
            acts,
            device_only: self.device_only,
        };
        for seed in &self.seeds {
            let mut calls = generate(*seed, self.customers);
            watch.run(&calls, setup(false));
            act.run(&calls, setup(true));
            trivial.run_trivial(&calls);
            // A customer that is limited during a theft is no false alarm.
            calls.retain(|call| matches!(call.caller, Caller::Honest(_)));
            unrobbed[0].run(&calls, setup(false));
            unrobbed[1].run(&calls, setup(true));
            unrobbed[2].run_trivial(&calls);
        }
        let row = |name: String, [watch, act, trivial]: [f64; 3]| {
            println!("{name:<50} {watch:>7.2}% {act:>7.2}% {trivial:>7.2}%");
        };
        let all = [&watch, &act, &trivial];
        println!("{:<50} {:>8} {:>8} {:>8}", "", "watch", "act", "trivial");
        for (kind, calls) in &act.calls {
            let name = format!("flagged, of {} {kind:?} calls", calls.all);
            row(name, all.map(|outcome| outcome.calls[kind].percent()));
        }
        let name = format!(
            "ever flagged without a theft, of {} customers",
            act.customers.all
        );
        row(name, unrobbed.map(|outcome| outcome.customers.percent()));
        for (theft, money) in &act.money {
            let name = format!("not flagged, of {:.2} in {theft:?} thefts", money.all);
            row(
                name,
                all.map(|outcome| 100.0 - outcome.money[theft].percent()),
            );
        }
    }
}
