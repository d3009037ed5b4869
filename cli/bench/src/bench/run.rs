//! Runs a workload and takes the time.

use std::sync::Arc;
use std::time::Duration;

use farthing_client::Client;
use tokio_util::task::AbortOnDropHandle;

use super::accounts::Accounts;
use super::finding::Finding;
use super::load::Load;
use super::metered::{Caller, Flushed};
use super::mixer::Mixer;
use super::nodes::Look;
use super::options::BenchOptions;
use super::report::{BenchReport, FollowReport, PhaseReport, QueryReport, TrafficReport};
use super::shape::{self, Phase};
use super::subscribers::Subscribers;
use super::tally::{Counted, Done};
use super::traffic::Traffic;
use super::watch::Watch;
use super::workload::Workload;
use super::{disk, queries, streams};
use crate::failure::{Code, Failure};
use crate::local::ClusterHealth;
use crate::output;

/// Measures, and then compares the accounts with what was sent. `connect` makes one client; it is called once for each
/// client of the run. `health` tells how the nodes stand; it is asked before, after each phase, and after. When `stop` is
/// ready nothing more is sent, and what was measured so far is the report.
///
/// # Errors
/// [`Code::Usage`] for settings out of range, [`Code::Io`] when the nodes have not the disk for it; otherwise what a call
/// fails with.
pub async fn run(
    options: &BenchOptions,
    traffic: Traffic,
    connect: impl AsyncFn(usize) -> Result<Client, Failure>,
    health: impl AsyncFn() -> ClusterHealth,
    stop: impl Future<Output = ()> + Send + 'static,
) -> Result<TrafficReport, Failure> {
    options.check()?;
    traffic.check(options)?;
    let accounts = Accounts::new(options.account_count, traffic);
    let phases = shape::phases(options);
    let open_streams = u64::from(traffic.open_streams);
    let disk_needed_bytes =
        disk::check(options, &accounts, open_streams, &phases, &health().await)?;
    let mut clients = Vec::new();
    for _ in 0..options.clients {
        clients.push(connect(options.connections as usize).await?);
    }
    let clients: Arc<[Client]> = clients.into();
    let operator = clients[0].clone();
    let (mixer, funded) = Mixer::open(&operator, accounts).await?;
    streams::open(&operator, open_streams).await?;
    let caller = match &mixer {
        Mixer::Metered(meter) => Some(Caller::create(meter.books, &clients).await?),
        _ => None,
    };
    let setup = Setup {
        traffic,
        accounts,
        phases,
        mixer,
        funded,
        disk_needed_bytes,
        clients: caller
            .as_ref()
            .map_or(clients, |it| Arc::clone(&it.clients)),
        operator: &operator,
        caller: caller.as_ref(),
    };
    let report = measure(options, setup, connect, health, stop).await;
    if let Some(caller) = caller {
        caller.remove(&operator).await;
    }
    report
}

/// What exists before the first call of a run.
struct Setup<'a> {
    traffic: Traffic,
    accounts: Accounts,
    phases: Vec<Phase>,
    mixer: Mixer,
    /// The amount that the setup transferred.
    funded: u128,
    disk_needed_bytes: u64,
    /// They send the load.
    clients: Arc<[Client]>,
    /// It opened the accounts, and reads them afterwards.
    operator: &'a Client,
    /// Present for the metered mix.
    caller: Option<&'a Caller>,
}

async fn measure(
    options: &BenchOptions,
    setup: Setup<'_>,
    connect: impl AsyncFn(usize) -> Result<Client, Failure>,
    health: impl AsyncFn() -> ClusterHealth,
    stop: impl Future<Output = ()> + Send + 'static,
) -> Result<TrafficReport, Failure> {
    let Setup {
        accounts,
        phases,
        mixer,
        clients,
        operator,
        ..
    } = setup;
    let warm = warm_up(options, &clients, accounts, &mixer).await?;
    let flush = async || match mixer {
        Mixer::Metered(_) => Flushed::take(operator, &health).await,
        _ => Flushed::default(),
    };
    let stored_before = flush().await;
    let subscribers = match options.subscribers {
        0 => None,
        count => Some(Subscribers::start(connect(1).await?, count).await?),
    };
    let workload = Arc::new(Workload::new(
        options,
        accounts,
        mixer.clone(),
        options.lookups,
    ));
    let mut looks = vec![Look::new(health().await)];
    let load = Load::new(options, Arc::clone(&clients), workload, phases.len());
    let watch = Watch::new(
        Arc::clone(load.tally.answered()),
        total(&phases),
        mixer.items(),
    );
    let tally = Arc::clone(&load.tally);
    let stopping = AbortOnDropHandle::new(tokio::spawn(async move {
        stop.await;
        tally.end();
    }));
    let (end, ends) = tokio::sync::watch::channel(false);
    let asking = match options.queries {
        0 => None,
        rate => {
            // A client of its own, as whoever asks has.
            let client = connect(1).await?;
            let seed = options.seed;
            let questions = queries::ask(client, accounts, rate, seed, ends);
            Some(tokio::spawn(questions))
        }
    };
    load.run(&phases, async || looks.push(Look::new(health().await)))
        .await?;
    drop((watch, stopping));
    end.send_replace(true);
    let mut counted = load.tally.take()?;
    for (status, count) in warm.refused {
        *counted.refused.entry(status).or_default() += count;
    }
    let answered = match asking {
        None => None,
        Some(asking) => Some(asking.await.map_err(|error| {
            Failure::new(Code::Internal, "the query task failed").because(error)
        })??),
    };
    let followed = match subscribers {
        None => None,
        Some(subscribers) => Some(subscribers.finish(&health).await?),
    };

    let stored_bytes = flush().await.growth_since(&stored_before);
    let last = Look::new(health().await);
    let expected = setup.funded + warm.amount + counted.amount;
    let found = mixer.check(operator, accounts).await?;
    let (debited, credited) = (found.debited, found.credited);
    let whole = whole(&counted);
    let phases = phase_reports(&phases, &counted, &looks);
    let finding = Finding::of(options.shape, &phases, &counted.timeline);
    let bench = BenchReport {
        transfers_per_second: output::rate(whole.transfers, whole.elapsed()),
        latency_us: whole.latencies.percentiles(),
        transfers: whole.transfers,
        calls: whole.latencies.count(),
        elapsed_us: us(whole.elapsed()),
        phases: if phases.len() > 1 { phases } else { Vec::new() },
        finding,
        timeline: counted.timeline,
        queries: answered.map(|answered| QueryReport {
            count: answered.latencies.count(),
            rows: answered.rows,
            latency_us: answered.latencies.percentiles(),
        }),
        subscribers: followed.map(|followed| FollowReport {
            events: followed.events,
            bytes: followed.bytes,
            late_us: us(followed.late),
            behind: followed.behind.percentiles(),
        }),
        refused: counted.refused,
        balances_ok: debited == expected && credited == expected && found.accounts_ok,
        amount_expected: expected.to_string(),
        amount_debited: debited.to_string(),
        amount_credited: credited.to_string(),
        nodes: last.costs_since(&looks[0]),
        load_cpu_us: last.own_cpu_us_since(&looks[0]),
        disk_needed_bytes: setup.disk_needed_bytes,
        settings: BenchOptions {
            in_flight: Some(options.in_flight()),
            ..options.clone()
        },
    };
    let (wallet, metered) = match (&mixer, setup.caller.zip(found.audit)) {
        (Mixer::Wallet(wallets), _) => (Some(wallets.take_report()), None),
        (Mixer::Metered(meter), Some((caller, audit))) => (
            None,
            Some(meter.report(&bench, caller, &audit, stored_bytes)),
        ),
        _ => (None, None),
    };
    Ok(TrafficReport {
        bench,
        traffic: setup.traffic,
        wallet,
        metered,
    })
}

/// Transfers that are not measured.
async fn warm_up(
    options: &BenchOptions,
    clients: &Arc<[Client]>,
    accounts: Accounts,
    mixer: &Mixer,
) -> Result<Counted, Failure> {
    let phase = Phase {
        name: "warmup".to_owned(),
        count: options.warmup,
        time: None,
        rate: options.rate,
        hot: false,
    };
    let workload = Arc::new(Workload::new(options, accounts, mixer.clone(), false));
    let load = Load::new(options, Arc::clone(clients), workload, 1);
    load.run(&[phase], async || ()).await?;
    mixer.end_warm_up();
    load.tally.take()
}

/// How many transfers there are to be; 0 when the time decides.
fn total(phases: &[Phase]) -> u64 {
    let is_timed = phases.iter().any(|phase| phase.time.is_some());
    let total = phases.iter().map(|phase| phase.count).sum();
    if is_timed { 0 } else { total }
}

/// All phases as one.
fn whole(counted: &Counted) -> Done {
    let mut whole = Done::default();
    for done in &counted.phases {
        whole.merge(done);
    }
    whole
}

/// Those that came to anything: a ramp may end before its last step.
fn phase_reports(phases: &[Phase], counted: &Counted, looks: &[Look]) -> Vec<PhaseReport> {
    let done = phases.iter().zip(&counted.phases).enumerate();
    let done = done.filter(|(_, (_, done))| done.transfers > 0);
    done.map(|(number, (phase, done))| PhaseReport {
        name: phase.name.clone(),
        rate: phase.rate,
        transfers_per_second: output::rate(done.transfers, done.elapsed()),
        transfers: done.transfers,
        latency_us: done.latencies.percentiles(),
        elapsed_us: us(done.elapsed()),
        nodes: match (looks.get(number), looks.get(number + 1)) {
            (Some(before), Some(after)) => after.costs_since(before),
            _ => Vec::new(),
        },
    })
    .collect()
}

fn us(time: Duration) -> u64 {
    u64::try_from(time.as_micros()).unwrap_or(u64::MAX)
}
