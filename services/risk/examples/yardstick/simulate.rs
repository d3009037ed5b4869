//! `yardstick simulate`: prints how many honest calls and stolen-key bursts the defaults flag.

use super::defaults::{Outcome, Setup};
use super::traffic::{Caller, generate};

#[derive(clap::Args)]
pub(crate) struct Simulate {
    /// Seeds of the generator; their results are pooled
    #[arg(long, value_delimiter = ',', default_value = "101,102,103")]
    seeds: Vec<u64>,
    /// Decimal places of the ledger; prices are rounded up to them
    #[arg(long, value_delimiter = ',', default_value = "2,6,9", value_parser = clap::value_parser!(u32).range(0..=18))]
    scales: Vec<u32>,
    /// Customers for each seed
    #[arg(long, default_value_t = 150, value_parser = clap::value_parser!(u32).range(3..=3_000))]
    customers: u32,
    /// Send no network or country
    #[arg(long)]
    device_only: bool,
}

impl Simulate {
    pub(crate) fn run(&self) {
        let mut results = Vec::new();
        for acts in [false, true] {
            for &scale in &self.scales {
                let setup = Setup {
                    scale,
                    acts,
                    device_only: self.device_only,
                };
                results.push((setup, Outcome::default()));
            }
        }
        for seed in &self.seeds {
            let calls = generate(*seed, self.customers);
            for (setup, outcome) in &mut results {
                outcome.run(&calls, *setup);
            }
        }
        for (setup, outcome) in results {
            let mode = if setup.acts { "act" } else { "watch" };
            let [steady, bursty, nightly, ..] = outcome.calls.map(|share| share.percent());
            println!("{mode}, scale {}, flagged:", setup.scale);
            println!(
                "  {:.2}% of {} honest calls (steady {steady:.2}%, bursty {bursty:.2}%, nightly {nightly:.2}%)",
                outcome.honest.percent(),
                outcome.honest.all
            );
            for (caller, device) in [(Caller::Thief, "a new"), (Caller::Insider, "the owner's")] {
                let bursts = outcome.bursts[caller as usize];
                println!(
                    "  {:.1}% of {} bursts from {device} device within 100 calls, and {:.1}% of their calls",
                    bursts.percent(),
                    bursts.all,
                    outcome.calls[caller as usize].percent()
                );
            }
        }
    }
}
