//! One run: a cluster, clients that work, a nemesis that breaks, and at the end everything healed, read and judged.
//!
//! It knows the order in which that happens and what a run leaves behind. It deliberately does not know what is right:
//! it asks [`crate::check`].
//!
//! Start at [`Options`] and [`run`].

mod folder;
mod interrupt;
mod last;
mod load;
mod options;
mod settle;
mod watch;

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context, bail};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, sleep_until};

pub use folder::{Summary, summary_of};
pub(crate) use interrupt::{interrupted, is_interrupted};
pub use options::{HostsMode, Options, accompanied};

use crate::billing::wallets::{self, Wallets};
use crate::billing::{self, Billing};
use crate::check::{Checker, Report, Verdict, Violation, check};
use crate::disk::Zone;
use crate::follow::{Consumers, Followers};
use crate::history::{Facts, Function, Recorder, RunFacts, Value};
use crate::hosts::{Cluster, Layout, Output};
use crate::nemesis::{self, Field};
use crate::payers::Payers;
use crate::report;
use crate::settlements::Settlements;
use crate::workload::Gate;

/// Longest wait for a new cluster to elect its first leader.
const FOUND: Duration = Duration::from_secs(30);
/// A fault ends what it began within; a change of members takes longest.
const FAULT_ENDS: Duration = Duration::from_secs(120);
/// Every node serves again so long after the heal.
const READY_MS: u64 = 45_000;

/// Carries a run out and judges it. The folder then holds the history, the nodes' logs, the time line and the
/// verdict.
///
/// # Errors
/// When the harness could not do its work at all.
pub async fn run(options: &Options) -> anyhow::Result<Summary> {
    if is_interrupted() {
        bail!("interrupted");
    }
    let began = std::time::Instant::now();
    std::fs::create_dir_all(&options.dir).with_context(|| options.dir.display().to_string())?;
    if options.dir.join(folder::HISTORY).exists() {
        bail!("{} already contains a run", options.dir.display());
    }
    let recorder = Recorder::create(&options.dir.join(folder::HISTORY))?;
    // Where a run that is interrupted finds what it has to end.
    let stage = Stage::default();
    let mut nemeses = Vec::new();
    let is_whole = tokio::select! {
        done = carry_out(options, &recorder, &stage, &mut nemeses) => done.map(|()| true)?,
        () = interrupted() => {
            stop_early(&stage, &recorder)?;
            false
        }
    };
    // A nemesis that blocks its thread outlives the runtime's timers, and would panic at its next sleep.
    for nemesis in nemeses {
        nemesis.abort();
        let _ = nemesis.await;
    }
    let history = options.dir.join(folder::HISTORY);
    let judge = tokio::task::spawn_blocking({
        let history = history.clone();
        move || check(&history)
    });
    let mut judged = judge.await?.context("the history cannot be read")?;
    if !is_whole {
        interrupted_report(&mut judged);
    }
    let mut summary = summary_of(options, judged, began.elapsed());
    summary.was_interrupted = !is_whole;
    folder::save(options, &summary)?;
    report::write(&options.dir, &summary)?;
    Ok(summary)
}

/// The cluster of a run, once there is one.
type Stage = Mutex<Option<Arc<Field>>>;

/// Ends the nodes of a run that is not to go on, and its history where it is.
fn stop_early(stage: &Stage, recorder: &Recorder) -> anyhow::Result<()> {
    let field = stage.lock().unwrap_or_else(PoisonError::into_inner).take();
    let mut counts = BTreeMap::new();
    if let Some(field) = field {
        field.over.store(true, Ordering::Relaxed);
        field.cluster.close();
        counts = field.counts();
    }
    recorder.observe(
        Function::Coverage,
        Value::Coverage(counts),
        Facts::default(),
    );
    recorder.finish().context("the history cannot be written")
}

/// Nothing was read at the end, so that nothing is known, except what was seen to be wrong before.
fn interrupted_report(report: &mut Report) {
    let seen = [Checker::C1, Checker::C2, Checker::C4, Checker::C8];
    let is_wrong = |it: &&Violation| it.certain && seen.contains(&it.checker);
    match report.violations.iter().find(is_wrong) {
        Some(violation) => {
            report.verdict = Verdict::Fail;
            report.reason = violation.message.clone();
        }
        None => {
            report.verdict = Verdict::Unknown;
            report.reason = "interrupted: nodes stopped, final reads skipped".into();
        }
    }
}

async fn carry_out(
    options: &Options,
    recorder: &Recorder,
    stage: &Stage,
    nemeses: &mut Vec<JoinHandle<()>>,
) -> anyhow::Result<()> {
    let layout = Layout {
        nodes: options.nodes,
        program: options.program.clone(),
        tool: options.tool(),
        dir: options.dir.clone(),
        flags: options.node_flags(),
        namespaces: options.namespaces.clone(),
        has_disks: options.has_disks || options.breaks_disks(),
        has_spare: options.nemeses.contains(&nemesis::Name::Members),
        edges: if options.has_edges() { 2 } else { 0 },
        has_clocks: options.has_clocks,
        is_direct: false,
    };
    let cluster = Cluster::prepare(&layout)
        .await
        .context("cannot set up the nodes")?;
    cluster.links.set_round_trip(options.round_trip);
    let (mut required, mut other_ledgers) = (options.required(), options.other_ledgers());
    if options.wallets {
        required.extend(wallets::REQUIRED.map(|point| (point.to_owned(), 1)));
        other_ledgers.push(wallets::LEDGER);
    }
    if options.billing {
        required.extend(billing::REQUIRED.map(|point| (point.to_owned(), 1)));
        other_ledgers.extend([billing::LEDGER, billing::streams::LEDGER]);
    }
    if options.partial {
        // The usual counts assume random plans of short faults.
        for (point, least) in &mut required {
            if point.starts_with("fault.") {
                *least = 1;
            }
        }
        required.extend(nemesis::partial::REQUIRED.map(|point| (point.to_owned(), 1)));
    }
    let facts = RunFacts {
        seed: options.seed,
        command: options.command(),
        nodes: cluster.ids(),
        ready_within_ms: READY_MS,
        required,
    };
    let harness = |function, value| {
        recorder.observe(function, value, Facts::default());
    };
    harness(Function::Run, Value::Run(Box::new(facts)));
    let mut field = Field::new(cluster, recorder.clone());
    field.damages = options.damages;
    field.next_program.clone_from(&options.next_program);
    if options.nemeses.contains(&nemesis::Name::Roles)
        && let Some(certificates) = &field.cluster.certificates
    {
        field.gate = Some(Arc::new(Gate::make(certificates).await?));
    }
    let field = Arc::new(field);
    *stage.lock().unwrap_or_else(PoisonError::into_inner) = Some(Arc::clone(&field));
    for id in field.cluster.ids() {
        field
            .cluster
            .start(id, Output::Log)
            .context("cannot start the node binary")?;
    }
    let watcher = tokio::spawn(watch::watch(Arc::clone(&field)));
    let found_by = Instant::now() + FOUND;
    while field.leader.load(Ordering::Relaxed) == 0 {
        if Instant::now() > found_by {
            field.trouble("the new cluster has no leader");
            bail!("the new cluster has no leader after {FOUND:?}; see the logs of its nodes");
        }
        sleep(Duration::from_millis(50)).await;
    }
    if let Some(gate) = &field.gate {
        let nodes: Vec<_> = field.cluster.nodes.iter().map(|it| it.direct).collect();
        gate.set(true, &nodes)
            .await
            .context("cannot grant permissions")?;
    }
    let load = load::Load::start(options, &field).await?;
    let addresses = |through: bool| -> Vec<_> {
        let nodes = field.cluster.nodes.iter();
        nodes
            .map(|node| if through { node.through } else { node.direct })
            .collect()
    };
    let followers = options
        .follows()
        .then(|| Followers::start(&addresses(true), options.seed));
    let consumers = options
        .consumes()
        .then(|| Consumers::start(&addresses(true), options.seed, recorder))
        .transpose()?;
    let payers = match options.has_edges() {
        true => Some(Payers::start(&field, options.seed).await?),
        false => None,
    };
    let settlements = match options.settles() {
        true => Some(Settlements::start(&field, options.seed).await?),
        false => None,
    };
    let billing = match options.billing {
        true => Some(Billing::start(&field, options.seed).await?),
        false => None,
    };
    let wallets = match options.wallets {
        true => Some(Wallets::start(&field, options.seed).await?),
        false => None,
    };
    if options.disks_lie {
        let disks = field
            .cluster
            .nodes
            .iter()
            .filter_map(|node| node.disk.as_ref());
        disks.for_each(|disk| disk.store().lie_about(Zone::Log));
    }
    let start = Instant::now();
    let time = Duration::from_secs(options.time_s);
    *nemeses = options
        .nemeses
        .iter()
        .filter(|_| !options.partial)
        .map(|name| {
            let steps = nemesis::plan(
                *name,
                &options.targets,
                time,
                options.faults_every,
                options.seed,
            );
            nemesis::spawn(nemesis::run(Arc::clone(&field), *name, steps, start))
        })
        .collect();
    if options.partial {
        nemesis::partial::run(
            &field,
            &options.program.with_file_name("farthing"),
            &options.dir,
            options.seed,
        )
        .await?;
    }
    sleep_until(start + time).await;
    field.over.store(true, Ordering::Relaxed);
    while let Some(nemesis) = nemeses.last_mut() {
        // A fault ends what it began; one that does not is the harness's bug.
        if tokio::time::timeout(FAULT_ENDS, nemesis).await.is_err() {
            field.trouble("a fault did not end");
        }
        nemeses.pop();
    }
    settle::heal(&field);
    harness(Function::Heal, Value::None);
    let ready = settle::wait_ready(&field, Duration::from_millis(READY_MS)).await;
    // Service after the heal is seen by clients as well, not only by questions about it.
    sleep(Duration::from_secs(2)).await;
    if let Some(consumers) = consumers {
        let (saved, fenced) = consumers.finish(&addresses(true)).await?;
        field.reached_times("cursors.saved", saved);
        field.reached_times("cursors.fenced", fenced);
    }
    if let Some(payers) = payers {
        payers.finish(&field).await?;
    }
    if let Some(settlements) = settlements {
        settlements.finish(&field).await?;
    }
    if let Some(wallets) = wallets {
        wallets
            .finish(&field, &options.dir.join("wallets.txt"))
            .await?;
    }
    if let Some(billing) = billing {
        billing
            .finish(&field, &options.dir.join("billing.json"))
            .await?;
    }
    let shared = load.stop(&field).await;
    watcher.abort();
    // Whoever holds the cluster keeps its disks mounted.
    let _ = watcher.await;
    last::read_everything(&field, &shared, ready).await;
    if let Some(followers) = followers {
        let events = followers
            .finish(&addresses(false), &other_ledgers, recorder)
            .await;
        field.reached_times("events.followed", events);
    }
    for node in field.cluster.hosts() {
        field.judge_lost_ends(node.id);
    }
    harness(Function::Coverage, Value::Coverage(field.counts()));
    recorder.finish().context("the history cannot be written")?;
    stage.lock().unwrap_or_else(PoisonError::into_inner).take();
    Ok(())
}
