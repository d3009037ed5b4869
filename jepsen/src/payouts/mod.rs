//! `jepsen payouts`: real nodes and workers against the test bank, whose own books decide the verdict.
#![allow(clippy::print_stdout)] // the command's report

mod bank;
mod site;

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use farthing_client::parse_id;
use farthing_test_bank::{Bank, Faults, Truth};
use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};
use serde_json::Value;

use self::bank::Server;
use self::site::Site;

/// Payout N has the id N, and is the only payout of account N.
const FIRST: u64 = 100;
const PER_ROUND: u64 = 24;
/// What each payer gets. It covers several payouts, so that a lack of funds hides no second charge.
const FUNDS_USD: i128 = 1_000;

/// Make payouts through an unreliable bank while workers and the leader are killed and the cluster is restored from backup.
#[derive(Debug, clap::Args)]
pub(crate) struct Payouts {
    /// A new directory for clusters, backups and logs.
    #[arg(long)]
    dir: PathBuf,
    /// Seed of the faults.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Rounds of 24 payouts, each with one restore.
    #[arg(long, default_value_t = 2)]
    rounds: u64,
    /// The longest lag of an enquiry, and delay of a return, in seconds.
    #[arg(long, default_value_t = 60)]
    lag: u64,
    /// The binary under test [default: `farthing` beside this one].
    #[arg(long)]
    farthing_bin: Option<PathBuf>,
}

struct Run {
    site: Site,
    server: Arc<Server>,
    random: StdRng,
    interrupted: Arc<AtomicBool>,
}

impl Payouts {
    pub(crate) fn run(self) -> anyhow::Result<ExitCode> {
        ensure!(!self.dir.exists(), "{} exists already", self.dir.display());
        std::fs::create_dir_all(&self.dir)?;
        let farthing = std::path::absolute(
            self.farthing_bin
                .unwrap_or(std::env::current_exe()?.with_file_name("farthing")),
        )?;
        let mut run = Run {
            site: Site {
                farthing,
                dir: self.dir,
                restores: 0,
                workers: Vec::new(),
            },
            server: Server::start(Bank::new(
                self.seed,
                Faults::awkward(self.lag * 1_000, self.lag * 1_000),
            ))?,
            random: StdRng::seed_from_u64(self.seed),
            interrupted: Arc::default(),
        };
        for signal in [signal_hook::consts::SIGINT, signal_hook::consts::SIGTERM] {
            signal_hook::flag::register(signal, Arc::clone(&run.interrupted))?;
        }
        run.prepare()?;
        for round in 0..self.rounds {
            run.round(FIRST + round * PER_ROUND)?;
        }
        let violations = run.finish(Duration::from_secs(120 + 2 * self.lag))?;
        run.site.run("verify")?;
        let payouts = run.payers()?.len() as u64;
        ensure!(
            payouts == self.rounds * PER_ROUND,
            "only {payouts} payers exist"
        );
        let counts = run.server.bank().counts.clone();
        ensure!(
            counts.contains_key("duplicates"),
            "the bank saw no duplicate, so this run tested too little"
        );
        println!("{payouts} payouts, {} restores, {counts:?}", self.rounds);
        println!("{} violations {violations:#?}", violations.len());
        Ok(ExitCode::from(u8::from(!violations.is_empty())))
    }
}

fn id_of(row: &Value) -> anyhow::Result<u128> {
    Ok(parse_id(
        row["id"].as_str().context("a row without an id")?,
    )?)
}

fn cents(account: &Value, field: &str) -> anyhow::Result<i128> {
    Ok(account[field]
        .as_str()
        .context("an account without a balance")?
        .replace('.', "")
        .parse()?)
}

impl Run {
    fn pause(&self, ms: u64) -> anyhow::Result<()> {
        std::thread::sleep(Duration::from_millis(ms));
        ensure!(!self.interrupted.load(Ordering::Relaxed), "interrupted");
        Ok(())
    }

    fn prepare(&mut self) -> anyhow::Result<()> {
        std::fs::write(self.site.dir.join("rails.toml"), self.server.rails())?;
        for line in [
            "cluster up",
            "ledger create 840 --currency USD --scale 2",
            "account create --id 1 --ledger 840 --code 1",
        ] {
            self.site.run(line)?;
        }
        self.site.renew_workers(0, 1)?;
        for _ in 0..300 {
            self.pause(100)?;
            if let rails @ [_, _] = &self.site.rows("account list --code 60003")?[..] {
                for rail in rails {
                    self.site.run(&format!("transfer create --debit {:#x} --credit 1 --amount 10000000 --ledger 840 --code 1", id_of(rail)?))?;
                }
                return Ok(());
            }
        }
        anyhow::bail!("the worker did not open the rail accounts: see workers.log")
    }

    fn start(&self, id: u64) -> anyhow::Result<()> {
        let rail = ["", "--rail ach", "--rail instant"][id as usize % 3];
        self.site
            .run(&format!("account create --id {id} --ledger 840 --code 2"))?;
        self.site.run(&format!(
            "transfer create --debit 1 --credit {id} --amount {FUNDS_USD}.00 --ledger 840 --code 1"
        ))?;
        self.site.run(&format!(
            "payout create --id {id} --from {id} --remittance {id} --amount 100.00 --currency USD --within 45s {rail} \
             --to Payee --to-account 12345678 --to-bank 091000019 --payer-account DE89370400440532013000"
        )).map(drop)
    }

    /// The backup holds finished, sent and waiting payouts. The restore loses the later ones, which the client starts again.
    fn round(&mut self, first: u64) -> anyhow::Result<()> {
        let lost = 15;
        for number in 0..PER_ROUND {
            if number == lost {
                self.site.back_up()?;
            }
            let workers = if (lost - 3..lost).contains(&number) {
                0
            } else {
                2
            };
            self.site
                .renew_workers(self.random.random_range(1..=2).min(workers), workers)?;
            self.start(first + number)?;
            if number == 5 {
                self.site.run("cluster kill leader")?;
                self.site.run("cluster up")?;
            }
            let pause = self.random.random_range(100..900);
            self.pause(pause)?;
        }
        self.site.restore()?;
        (lost..PER_ROUND).try_for_each(|number| self.start(first + number))?;
        // Release 4567548 does not have this command.
        let _ = self.site.run("payout reconciled");
        self.site.renew_workers(0, 2)
    }

    /// Resolves the payouts that ask for an operator, by the bank's word. A refused command is repeated in the next round.
    fn operate(&self) -> anyhow::Result<()> {
        for row in self
            .site
            .rows("payout list --unresolved --limit 100000")
            .unwrap_or_default()
        {
            let id = id_of(&row)?;
            // A paid one is left to the workers, which must find it.
            let is_unpaid = self
                .server
                .bank()
                .truth(&id.to_string(), self.server.now_ms())
                == Truth::Unpaid;
            if is_unpaid && self.site.run(&format!("payout tell {id} unpaid")).is_ok() {
                let _ = self.site.run(&format!("payout retry {id}"));
            }
        }
        Ok(())
    }

    fn payers(&self) -> anyhow::Result<Vec<Value>> {
        self.site.rows("account list --code 2 --limit 0")
    }

    /// Lets the faults end, and returns the violations that remain after the timeout.
    fn finish(&self, timeout: Duration) -> anyhow::Result<Vec<String>> {
        self.server.bank().faults = Faults::default();
        let until = Instant::now() + timeout;
        loop {
            self.pause(2_000)?;
            self.operate()?;
            if !self.server.bank().is_idle(self.server.now_ms()) {
                continue;
            }
            let mut violations = Vec::new();
            for payer in self.payers()? {
                let (id, charged) = (
                    id_of(&payer)?,
                    cents(&payer, "debits_posted")? - cents(&payer, "credits_posted")?
                        + FUNDS_USD * 100,
                );
                let verdict = self.server.bank().check(
                    &id.to_string(),
                    charged,
                    cents(&payer, "debits_pending")?.unsigned_abs(),
                );
                violations.extend(verdict.err().map(|what| format!("payout {id}: {what}")));
            }
            if violations.is_empty() || Instant::now() > until {
                return Ok(violations);
            }
        }
    }
}
