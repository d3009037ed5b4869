//! Payments out of the ledger over rails of unknown outcome, while nodes are being broken and the workers that carry the payments on are
//! killed all the time. At the end each payment was made once or not at all, and the books say what the rails say.
//!
//! Their accounts are on a ledger of their own, so that the history of the run's clients is whole without them. What is right is judged in
//! `judge`, from three sources that must agree: what the starters were told, what stands in the ledger, and what the rails have done.

mod judge;
mod rails;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::bail;
use farthing_client::{
    Account, AccountFlags, AccountId, Client, Error, Ledger, Transfer, TransferId, ids,
};
use farthing_rails::order::Party;
use farthing_rails::workflow::books::rail_account;
use farthing_rails::workflow::{Clock, Desk, DeskError, Payment, Worker};
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use tokio::task::JoinSet;
use tokio::time::sleep;

use self::rails::{RAILS, Rails};
use crate::hosts::{client, until};
use crate::nemesis::Field;

pub(crate) const LEDGER: u32 = 978;
/// Four decimals: a cent is a hundred units.
const SCALE: u8 = 4;
const UNIT: u128 = 100;
const BANK: u128 = 9_000;
const PAYERS: std::ops::Range<u128> = 9_001..9_007;
/// What each payer begins with, in units: the last one has too little for all that it wants to pay.
const FUNDS: u128 = 10_000_000;
const FUNDS_SCARCE: u128 = 100_000;
const STARTERS: u64 = 4;
const START_PAUSE_MAX_MS: u64 = 600;
/// Workers at a time, each of which lives so many ms at most.
const WORKERS: u64 = 3;
const LIFE_MAX_MS: u64 = 3_000;
/// Time for one call of the SDK.
const DEADLINE: Duration = Duration::from_millis(2_000);
/// So many seconds of payments pass in one, so that every deadline passes within the run's end.
const SPEED: u32 = 20;
/// 2 March 2026, a Monday, in ns since 1970.
const BEGIN: u64 = 1_772_445_600_000_000_000;
/// No order begins later after a payment's start: 45 s of the run.
const DEADLINE_S: u32 = 900;

/// What somebody was told about a payment that he has handed in.
#[derive(Clone, Copy, Debug, Default)]
struct Told {
    /// It has begun.
    started: bool,
    /// It certainly has not.
    refused: bool,
    /// It is called back, and its money is free.
    cancelled: bool,
}

/// Payments at work.
#[derive(Debug)]
pub struct Settlements {
    starters: JoinSet<()>,
    workers: JoinSet<()>,
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    client: Client,
    rails: Rails,
    clock: Arc<Clock>,
    told: Mutex<BTreeMap<u128, Told>>,
    killed: AtomicU64,
    is_closing: AtomicBool,
    is_over: AtomicBool,
}

impl Shared {
    fn told(&self) -> MutexGuard<'_, BTreeMap<u128, Told>> {
        self.told.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn note(&self, id: u128, note: impl FnOnce(&mut Told)) {
        note(self.told().entry(id).or_default());
    }
}

impl Settlements {
    /// Opens the accounts, and lets starters and workers begin.
    ///
    /// # Errors
    /// When that takes too long.
    pub async fn start(field: &Arc<Field>, seed: u64) -> anyhow::Result<Self> {
        let nodes = field.cluster.nodes.iter();
        let shared = Arc::new(Shared {
            client: client(nodes.map(|node| node.through), DEADLINE)?,
            rails: Rails::new(seed, BEGIN, SPEED)?,
            clock: Arc::new(Clock::of_another_day(BEGIN, SPEED)),
            told: Mutex::default(),
            killed: AtomicU64::new(0),
            is_closing: AtomicBool::new(false),
            is_over: AtomicBool::new(false),
        });
        prepare(&shared).await?;
        let (mut starters, mut workers) = (JoinSet::new(), JoinSet::new());
        for number in 0..STARTERS {
            let random = StdRng::seed_from_u64(seed ^ (number + 1) << 40);
            starters.spawn(hand_in(Arc::clone(&shared), random));
        }
        for number in 0..WORKERS {
            let random = StdRng::seed_from_u64(seed ^ (number + 1) << 50);
            workers.spawn(work(Arc::clone(&shared), random));
        }
        Ok(Self {
            starters,
            workers,
            shared,
        })
    }

    /// Begins no more payments, waits until those on their way are over, and compares what everybody knows.
    ///
    /// # Errors
    /// When the ledger cannot be read.
    pub async fn finish(mut self, field: &Field) -> anyhow::Result<()> {
        self.shared.is_closing.store(true, Ordering::Relaxed);
        while self.starters.join_next().await.is_some() {}
        judge::wait(&self.shared).await;
        self.shared.is_over.store(true, Ordering::Relaxed);
        while self.workers.join_next().await.is_some() {}
        field.reached_times(
            "settlements.killed",
            self.shared.killed.load(Ordering::Relaxed),
        );
        judge::judge(&self.shared, field).await
    }
}

async fn prepare(shared: &Shared) -> anyhow::Result<()> {
    let client = &shared.client;
    let ledgers = [Ledger::new(LEDGER, "EUR", SCALE)];
    until("the ledger of payments", || client.create_ledgers(&ledgers)).await?;
    let account = |id, flags| Account {
        id: AccountId(id),
        ledger: LEDGER,
        code: 1,
        flags,
        ..Account::default()
    };
    let limited = AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS;
    let payers = PAYERS.map(|id| account(id, limited));
    let accounts: Vec<Account> = payers
        .chain([account(BANK, AccountFlags::default())])
        .collect();
    until("the accounts of payers", || {
        client.create_accounts(accounts.clone())
    })
    .await?;
    let desk = Desk::new(client);
    let mut funds: Vec<Transfer> = PAYERS
        .map(|id| {
            let is_last = id + 1 == PAYERS.end;
            transfer(BANK, id, if is_last { FUNDS_SCARCE } else { FUNDS })
        })
        .collect();
    for (rail, lies_there) in RAILS.iter().zip(rails::FUNDS) {
        until("the accounts of a rail", || {
            desk.open_accounts(rail, LEDGER, true)
        })
        .await?;
        funds.push(transfer(rail_account(rail, LEDGER).0, BANK, lies_there));
    }
    let made = until("the funds", || client.create_transfers(funds.clone())).await?;
    if let Some(refused) = made.iter().find(|it| !it.is_success_or_exists()) {
        bail!("the funds: {}", refused.status);
    }
    Ok(())
}

fn transfer(debit: u128, credit: u128, amount: u128) -> Transfer {
    Transfer {
        id: TransferId(ids::new()),
        debit_account_id: AccountId(debit),
        credit_account_id: AccountId(credit),
        amount,
        ledger: LEDGER,
        code: 1,
        ..Transfer::default()
    }
}

fn payment(id: u128, random: &mut StdRng) -> Payment {
    let party = |name: &str| Party {
        name: name.to_owned(),
        account: "DE89370400440532013000".to_owned(),
        bank: String::new(),
    };
    Payment {
        account: AccountId(random.random_range(PAYERS)),
        ledger: LEDGER,
        code: 7,
        currency: rails::euro(),
        amount: random.random_range(1..1_000),
        debtor: party("Payer"),
        creditor: party("Payee"),
        // The parts of one that is divided keep it.
        remittance: format!("{id:032x}"),
        deadline_s: DEADLINE_S,
        rail: None,
    }
}

/// Hands payments in, twice at times, and calls a few of them back.
async fn hand_in(shared: Arc<Shared>, mut random: StdRng) {
    let desk = Desk::new(&shared.client);
    while !shared.is_closing.load(Ordering::Relaxed) {
        sleep(Duration::from_millis(
            random.random_range(0..START_PAUSE_MAX_MS),
        ))
        .await;
        let id = ids::new();
        let payment = payment(id, &mut random);
        shared.note(id, |_| {});
        let begin = || desk.start(id, &payment, shared.clock.now());
        if random.random_range(0..10) == 0 {
            // Whoever clicks twice pays once.
            let (one, other) = tokio::join!(begin(), begin());
            if one.is_ok() || other.is_ok() {
                shared.note(id, |told| told.started = true);
            }
            continue;
        }
        let mut is_first = true;
        loop {
            match begin().await {
                Ok(_) => shared.note(id, |told| told.started = true),
                // After an unknown outcome it may have begun, and may still begin.
                Err(DeskError::Refused(_)) if is_first => {
                    shared.note(id, |told| told.refused = true);
                }
                Err(DeskError::Client(Error::UnknownOutcome { .. } | Error::Deadline { .. }))
                    if random.random_range(0..4) > 0
                        && !shared.is_closing.load(Ordering::Relaxed) =>
                {
                    is_first = false;
                    continue;
                }
                Err(_) => {}
            }
            break;
        }
        if random.random_range(0..8) == 0 {
            sleep(Duration::from_millis(random.random_range(0..500))).await;
            if desk.cancel(id, shared.clock.now()).await.is_ok() {
                shared.note(id, |told| told.cancelled = true);
            }
        }
    }
}

/// One worker after another: each is killed in the middle of whatever it does.
async fn work(shared: Arc<Shared>, mut random: StdRng) {
    while !shared.is_over.load(Ordering::Relaxed) {
        let Ok(config) = shared
            .rails
            .worker(&shared.client, &shared.clock, random.random())
        else {
            return;
        };
        let worker = Worker::new(&shared.client, config);
        let task = tokio::spawn(worker.run(std::future::pending()));
        // Most die young, and some have time to do all there is to do.
        let life = random.random_range(50..LIFE_MAX_MS) * random.random_range(1..=3) / 3;
        sleep(Duration::from_millis(life)).await;
        task.abort();
        let _ = task.await;
        shared.killed.fetch_add(1, Ordering::Relaxed);
    }
}
