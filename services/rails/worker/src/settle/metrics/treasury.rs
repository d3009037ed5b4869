//! Figures of the treasury.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use farthing_rails::workflow::Clock;
use farthing_rails::workflow::treasury::BankMover;
use farthing_treasury::operate::{MOVES_CODE, Round, Standing, Treasurer};
use prometheus_client::collector::Collector;
use prometheus_client::encoding::DescriptorEncoder;

use super::{Encoder, Labels, Last, one, registry};

/// How often the pools are looked at for scrapers.
const PAUSE: Duration = Duration::from_secs(15);
const DAY_NS: u64 = 86_400_000_000_000;

/// When a treasurer last began to look, in ns; 0 for never.
#[derive(Debug, Clone, Default)]
pub struct Looks(Arc<AtomicU64>);

impl Looks {
    /// Notes a look at `now`, and says when that is.
    pub fn at(&self, now: u64) -> u64 {
        self.0.store(now, Ordering::Relaxed);
        now
    }
}

/// Metrics of pools, moves and their cost, and the task that keeps them current.
pub fn of_treasury(
    treasurer: &Treasurer,
    clock: impl Fn() -> u64,
    looks: &Looks,
) -> (super::Registry, impl Future<Output = ()>) {
    let seen = Last::new(None);
    let mut registry = registry();
    registry.register_collector(Box::new(Treasury {
        looks: looks.clone(),
        seen: seen.clone(),
    }));
    let mover = treasurer
        .client()
        .map(|client| BankMover::new(client, MOVES_CODE, Clock::of_cluster().into()));
    let looking = async move {
        loop {
            let now = clock();
            // When nothing is seen, the figures say for how long.
            if let Some(mover) = &mover
                && let Ok(round) = treasurer.preview(mover, now).await
            {
                seen.set(Some((round, now)));
            }
            tokio::time::sleep(PAUSE).await;
        }
    };
    (registry, looking)
}

#[derive(Debug)]
pub(super) struct Treasury {
    pub(super) looks: Looks,
    pub(super) seen: Last<Option<(Round, u64)>>,
}

impl Collector for Treasury {
    fn encode(&self, encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let mut figures = Encoder(encoder);
        let looked = self.looks.0.load(Ordering::Relaxed) as f64 / 1e9;
        figures.gauge(
            "treasury_looked_timestamp_seconds",
            "Start of the treasurer's last pool check, in Unix seconds; 0 if never",
            one(looked),
        )?;
        self.seen.read(|seen, silent_s| {
            figures.gauge(
                "treasury_ledger_silent_seconds",
                "Time since treasury metrics were last read",
                one(silent_s),
            )?;
            match seen {
                Some((round, now)) => of_round(&mut figures, round, *now),
                None => Ok(()),
            }
        })
    }
}

fn label(name: &'static str, value: &str) -> Labels {
    vec![(name, value.to_owned())]
}

fn of_round(figures: &mut Encoder<'_>, round: &Round, now: u64) -> fmt::Result {
    let (view, problem) = (&round.view, &round.decision.problem);
    let pools = problem.pools.iter().zip(&view.seen).zip(&round.funds);
    let values = pools.flat_map(|((pool, seen), funds)| {
        let values = [
            ("balance", seen.balance as f64),
            ("in_flight", seen.in_flight as f64),
            ("unconfirmed", funds.unconfirmed() as f64),
            ("waiting_payouts", funds.demand as f64),
            ("leaves", seen.leaves as f64),
            ("lowest", pool.lowest as f64),
            ("target", pool.target as f64),
            ("highest", pool.highest as f64),
        ];
        let labels = |of: &str| {
            let labels = [
                ("pool", pool.id.as_str()),
                ("currency", &pool.currency),
                ("of", of),
            ];
            labels
                .map(|(name, value)| (name, value.to_owned()))
                .to_vec()
        };
        values.map(|(of, value)| (labels(of), value))
    });
    figures.gauge(
        "treasury_pool_minor_units",
        "Pool balance, inbound funds, unconfirmed funds, waiting payouts, expected outflow, and band raised by the last two, in minor units of its currency",
        values,
    )?;
    let outside = problem.pools.iter().map(|pool| {
        let have = pool.balance.saturating_add(pool.in_flight);
        let within = have.clamp(pool.lowest, pool.highest.max(pool.lowest));
        (label("pool", &pool.id), have.saturating_sub(within) as f64)
    });
    figures.gauge(
        "treasury_pool_outside_minor_units",
        "Amount by which a pool, including inbound funds, is above its band or below it (negative); 0 within the band",
        outside,
    )?;
    let held = round.closed.iter().map(|way| {
        [
            label("from", &way.from),
            label("to", &way.to),
            label("rail", &way.rail),
            label("cause", way.obstacle.name()),
        ]
        .concat()
    });
    figures.gauge(
        "treasury_way_held",
        "1 for each way that is held, with the cause: unconfirmed, suspended or unsafe",
        BTreeSet::from_iter(held)
            .into_iter()
            .map(|labels| (labels, 1.0)),
    )?;
    let names = [
        ("decided", Standing::Decided),
        ("waiting", Standing::Waiting),
        ("moving", Standing::Moving),
        ("done", Standing::Done),
        ("failed", Standing::Failed),
        ("returned", Standing::Returned),
    ];
    let moves = names.map(|(name, standing)| {
        let moves = view.journal.moves.iter();
        let recent = moves
            .filter(|entry| entry.standing == standing && entry.at.saturating_add(DAY_NS) > now);
        (label("standing", name), recent.count() as f64)
    });
    figures.gauge(
        "treasury_moves",
        "Moves decided in the last 24 hours, by status",
        moves,
    )?;
    let budget = &view.rules.limits.cost_per_day;
    let mut spent: BTreeMap<String, u64> = budget.keys().map(|it| (it.clone(), 0)).collect();
    spent.extend(view.journal.spent(now));
    figures.gauge(
        "treasury_spent_minor_units",
        "Cost of moves in the last 24 hours, in minor units",
        spent
            .iter()
            .map(|(currency, spent)| (label("currency", currency), *spent as f64)),
    )?;
    figures.gauge(
        "treasury_budget_minor_units",
        "Budget for moves per 24 hours, in minor units",
        budget
            .iter()
            .map(|(currency, budget)| (label("currency", currency), *budget as f64)),
    )?;
    figures.gauge(
        "treasury_stopped",
        "1 while an operator has stopped all moves",
        one(f64::from(u8::from(view.stopped.is_some()))),
    )
}
