//! Payers at edges: they pay at two of them, at the ledger, and at all of these at once under one id, while edges and nodes are being
//! broken. At the end every payment that an edge accepted is in the ledger once, and nothing else is.
//!
//! Their accounts are on a ledger of their own, so that the history of the run's clients is whole without them. What they were told is
//! kept here and judged in `judge`.

mod judge;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, bail};
use farthing_client::edge::{Answer, EdgeClient, Terms};
use farthing_client::{Account, AccountFlags, AccountId, Client, Error, Transfer, TransferId};
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::hosts::{client, until};
use crate::nemesis::Field;

pub(crate) const LEDGER: u32 = 77;
const BANK: u128 = 7_000;
const PAYERS: std::ops::Range<u128> = 7_001..7_025;
const SHOPS: std::ops::Range<u128> = 7_100..7_105;
/// What each payer begins with: not enough for everybody, so that edges and the ledger compete for the rest.
const FUNDS: u128 = 15_000;
const AMOUNT_MAX: u128 = 40;
const TASKS: u64 = 12;
const PAUSE_MAX_MS: u64 = 60;
/// Time for one call of the SDK.
const DEADLINE: Duration = Duration::from_millis(2_000);
/// An edge accepts for so long without the ledger, so that short faults already make some lapse. The grace outlives the run.
const VALID_S: u32 = 3;
const GRACE_S: u32 = 3_600;

/// One payer of three settles one sum for each shop. Only the edge knows the payments then, so nobody else is asked for them.
const fn is_netted(payer: u128) -> bool {
    payer.is_multiple_of(3)
}

/// What became of a payment, as far as its payer was told.
#[derive(Clone, Copy, Debug)]
struct Told {
    transfer: Transfer,
    /// An edge has said yes.
    accepted: bool,
    /// Somebody was asked and may have done it.
    possible: bool,
}

/// Payers at work.
#[derive(Debug)]
pub struct Payers {
    tasks: JoinSet<()>,
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    client: Client,
    edges: Vec<EdgeClient>,
    told: Mutex<BTreeMap<u128, Told>>,
    stop: AtomicBool,
}

impl Shared {
    fn told(&self) -> MutexGuard<'_, BTreeMap<u128, Told>> {
        self.told.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn note(&self, transfer: &Transfer, note: impl FnOnce(&mut Told)) {
        let mut told = self.told();
        let told = told.entry(transfer.id.0).or_insert(Told {
            transfer: *transfer,
            accepted: false,
            possible: false,
        });
        note(told);
    }
}

impl Payers {
    /// Starts the edges, gives payers their funds, and lets them begin.
    ///
    /// # Errors
    /// When that takes too long.
    pub async fn start(field: &Arc<Field>, seed: u64) -> anyhow::Result<Self> {
        let cluster = &field.cluster;
        let client = client(cluster.nodes.iter().map(|node| node.through), DEADLINE)?;
        if let Some(certificates) = &cluster.certificates {
            let nodes: Vec<String> = cluster
                .nodes
                .iter()
                .map(|it| it.direct.to_string())
                .collect();
            let own = certificates.of_client("admin");
            let (nodes, own) = (nodes.join(","), own.to_string_lossy().into_owned());
            let begin = ["--endpoints", &nodes, "--identity", &own, "role"];
            let role = ["set", "edge", "transfer,open_accounts,read,reserve,follow"];
            certificates.run(&[&begin[..], &role].concat()).await?;
            for edge in &cluster.edges {
                let who = format!("edge/{}", edge.name);
                let assign = ["assign", &who, "edge"];
                certificates.run(&[&begin[..], &assign].concat()).await?;
            }
        }
        let mut edges = Vec::new();
        for edge in &cluster.edges {
            edge.start().context("an edge cannot be started")?;
            edges.push(client.edge(edge.address.to_string())?);
        }
        let shared = Arc::new(Shared {
            client,
            edges,
            told: Mutex::default(),
            stop: AtomicBool::new(false),
        });
        prepare(&shared).await?;
        let mut tasks = JoinSet::new();
        for number in 0..TASKS {
            let shared = Arc::clone(&shared);
            let random = StdRng::seed_from_u64(seed ^ (number + 1) << 40);
            tasks.spawn(pay(shared, random));
        }
        Ok(Self { tasks, shared })
    }

    /// Lets everybody end their calls, has the edges settle and give back what is left, and compares what was said with the ledger.
    ///
    /// # Errors
    /// When the ledger cannot be read.
    pub async fn finish(mut self, field: &Field) -> anyhow::Result<()> {
        self.shared.stop.store(true, Ordering::Relaxed);
        while self.tasks.join_next().await.is_some() {}
        judge::judge(&self.shared, field).await
    }
}

async fn prepare(shared: &Arc<Shared>) -> anyhow::Result<()> {
    let limited = AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS;
    let account = |id, flags| Account {
        id: AccountId(id),
        ledger: LEDGER,
        code: 1,
        flags,
        ..Account::default()
    };
    let others = SHOPS.chain([BANK]);
    let accounts = PAYERS.map(|id| account(id, limited));
    let accounts = accounts.chain(others.map(|id| account(id, AccountFlags::default())));
    let accounts: Vec<Account> = accounts.collect();
    let client = &shared.client;
    until("the payers' accounts", || {
        client.create_accounts(accounts.clone())
    })
    .await?;
    let funds = PAYERS.map(|id| transfer(id << 64, BANK, id, FUNDS));
    let funds: Vec<Transfer> = funds.collect();
    let made = until("their funds", || client.create_transfers(funds.clone())).await?;
    if let Some(refused) = made.iter().find(|it| !it.is_success()) {
        bail!("their funds: {}", refused.status);
    }
    for (at, edge) in shared.edges.iter().enumerate() {
        for payer in PAYERS.filter(|payer| at == 0 || !is_netted(*payer)) {
            let terms = Terms {
                valid_s: VALID_S,
                grace_s: GRACE_S,
                net: is_netted(payer),
                ..Terms::new(payer, LEDGER, FUNDS / 8)
            };
            until("an allowance", || edge.allow(&terms)).await?;
        }
    }
    Ok(())
}

fn transfer(id: u128, debit: u128, credit: u128, amount: u128) -> Transfer {
    Transfer {
        id: TransferId(id),
        debit_account_id: AccountId(debit),
        credit_account_id: AccountId(credit),
        amount,
        ledger: LEDGER,
        code: 1,
        ..Transfer::default()
    }
}

/// One payer after another, until it is over.
async fn pay(shared: Arc<Shared>, mut random: StdRng) {
    while !shared.stop.load(Ordering::Relaxed) {
        sleep(Duration::from_millis(random.random_range(0..PAUSE_MAX_MS))).await;
        let netted = random.random_range(0..4) == 0;
        let payments = (0..random.random_range(1..5)).map(|_| {
            let mut payer = random.random_range(PAYERS);
            while is_netted(payer) != netted {
                payer = random.random_range(PAYERS);
            }
            let shop = random.random_range(SHOPS);
            let id = random.random_range(1..u128::MAX);
            transfer(id, payer, shop, random.random_range(1..=AMOUNT_MAX))
        });
        let payments: Vec<Transfer> = payments.collect();
        if netted {
            at_edge(&shared, 0, &payments).await;
            continue;
        }
        let at = random.random_range(0..shared.edges.len());
        match random.random_range(0..10) {
            // The same payments by two ways at once: each is made once.
            0 => {
                tokio::join!(
                    at_edge(&shared, at, &payments),
                    by_ledger(&shared, &payments)
                );
            }
            1 => {
                let other = (at + 1) % shared.edges.len();
                tokio::join!(
                    at_edge(&shared, at, &payments),
                    at_edge(&shared, other, &payments)
                );
            }
            _ => {
                let refused = at_edge(&shared, at, &payments).await;
                if random.random() && !refused.is_empty() {
                    by_ledger(&shared, &refused).await;
                }
            }
        }
    }
}

/// Asks an edge; what it certainly did not accept for want of funds.
async fn at_edge(shared: &Shared, at: usize, payments: &[Transfer]) -> Vec<Transfer> {
    match shared.edges[at].authorise(payments).await {
        Ok(decisions) => {
            let mut refused = Vec::new();
            for (payment, decision) in payments.iter().zip(decisions) {
                let is_yes = decision.answer == Answer::Accepted;
                shared.note(payment, |told| told.accepted |= is_yes);
                if !is_yes {
                    refused.push(*payment);
                }
            }
            refused
        }
        Err(error) => {
            // A yes may be on the edge's disk whose answer was lost.
            let possible = !matches!(error, Error::NotReachable { .. });
            for payment in payments {
                shared.note(payment, |told| told.possible |= possible);
            }
            Vec::new()
        }
    }
}

async fn by_ledger(shared: &Shared, payments: &[Transfer]) {
    for payment in payments {
        shared.note(payment, |told| told.possible = true);
    }
    // What comes of it is seen at the end.
    let _ = shared.client.create_transfers(payments.to_vec()).await;
}
