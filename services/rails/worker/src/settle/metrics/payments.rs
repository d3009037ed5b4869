//! Figures of payments out of the ledger.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use farthing_client::Client;
use farthing_rails::workflow::{Clock, Open, Progress};
use futures::FutureExt as _;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::DescriptorEncoder;

use super::waiting::Waiting;
use super::{Calls, Encoder, Last, one, registry};

/// How often open payments are looked at.
const PAUSE: Duration = Duration::from_secs(5);
/// Open payments stand there as long as they are; those that were not read have no phase.
const PHASES: [&str; 5] = ["ready", "sent", "review", "paid", "failed"];

/// Metrics of a worker, the open payouts and the rails, and the task that keeps them current.
pub fn of_payments(
    client: &Client,
    progress: Arc<Mutex<Progress>>,
    calls: &Calls,
) -> (super::Registry, impl Future<Output = ()>) {
    let (open, clock) = (Last::new(Seen::default()), Clock::of_cluster());
    let mut registry = registry();
    registry.register_collector(Box::new(Payments {
        progress,
        open: open.clone(),
    }));
    let waiting = Waiting::new();
    registry.register_collector(Box::new(waiting.clone()));
    calls.register(&mut registry);
    let looking = async move {
        loop {
            // When nothing is seen, the figures say for how long.
            if let Ok(seen) = Open::look(client).await {
                open.set(Seen::new(&seen, clock.now()));
            }
            tokio::time::sleep(PAUSE).await;
        }
    };
    let watching = futures::future::join(looking, waiting.watch(client));
    (registry, watching.map(drop))
}

/// What is open, in numbers.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Seen {
    phases: BTreeMap<&'static str, u64>,
    unread: u64,
    overdue_s: f64,
}

impl Seen {
    pub(super) fn new(open: &Open, now: u64) -> Self {
        let mut phases = BTreeMap::new();
        for workflow in &open.payments {
            *phases.entry(workflow.phase.name()).or_default() += 1;
        }
        let late = open.first_due.map_or(0, |due| now.saturating_sub(due));
        Seen {
            phases,
            unread: open.unread(),
            overdue_s: late as f64 / 1e9,
        }
    }
}

#[derive(Debug)]
pub(super) struct Payments {
    pub(super) progress: Arc<Mutex<Progress>>,
    pub(super) open: Last<Seen>,
}

impl Collector for Payments {
    fn encode(&self, encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let mut figures = Encoder(encoder);
        let (open, silent_s) = self.open.read(|open, since| (open.clone(), since));
        let phases = PHASES.map(|phase| (phase, open.phases.get(phase).copied().unwrap_or(0)));
        let phases = phases.into_iter().chain([("not_read", open.unread)]);
        figures.gauge(
            "payments_open",
            "Payouts in the cluster that are in flight, awaiting review (review), returnable (paid), or failed and not \
             dismissed; with a large backlog, only those due first and last are read",
            phases.map(|(phase, count)| (vec![("phase", phase.to_owned())], count as f64)),
        )?;
        figures.gauge(
            "payments_overdue_seconds",
            "Delay of the most overdue payout; 0 if none is overdue",
            one(open.overdue_s),
        )?;
        figures.gauge(
            "payments_ledger_silent_seconds",
            "Time since open payouts were last read",
            one(silent_s),
        )?;
        let progress = self
            .progress
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone();
        let ended = [
            ("paid", progress.paid),
            ("failed", progress.failed),
            ("review", progress.reviews),
            ("returned", progress.returned),
        ];
        figures.counter(
            "payments_reached",
            "Payouts by outcome on this worker: paid, failed, sent for review, or returned",
            ended.map(|(phase, count)| (vec![("phase", phase.to_owned())], count)),
        )?;
        figures.counter(
            "payments_orders",
            "Orders submitted to rails",
            one(progress.orders),
        )?;
        figures.counter(
            "payments_questions",
            "Order status queries to rails",
            one(progress.questions),
        )?;
        figures.counter(
            "payments_fees_minor_units",
            "Fees of paid payouts, in minor units summed over all currencies",
            one(progress.fees),
        )?;
        figures.counter(
            "payments_stuck",
            "Events that need an operator: a step that the ledger refused, an unknown payout outcome, or a return that cannot be booked",
            one(progress.stuck),
        )?;
        let failures = progress.healed.iter().map(|(class, then, count)| {
            let labels = [("class", class.name()), ("then", then.name())];
            let labels = labels.map(|(name, value)| (name, value.to_owned()));
            (labels.to_vec(), *count)
        });
        figures.counter(
            "payments_failures",
            "Failed attempts, by failure and recovery action",
            failures,
        )
    }
}
