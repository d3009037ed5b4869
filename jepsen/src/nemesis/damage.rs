//! Faults of what a node has written: between a kill and the next start its files are changed, go back, or go.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use rand::Rng;
use rand::rngs::StdRng;
use rustix::process::Signal;
use tokio::sync::MutexGuard;
use tokio::time::sleep;

use super::field::{Field, Taken};
use super::files::{self, Edit, Zone};
use super::names::Name;
use super::operator;
use super::plan::Step;
use crate::history::Phase;
use crate::hosts::Node;

/// Time for a damaged node to say so, and for a replaced one to catch up, before another is damaged.
pub(super) const SETTLE: Duration = Duration::from_secs(3);
/// How often a node is asked whether it has what the others have, and the time between.
const TRIES: u32 = 10;
const TRY: Duration = Duration::from_millis(30);

/// Whether all other nodes hold what is committed: a fault that takes the data of some away must not find another
/// without, or no system could keep its word. One whose files were damaged before has to show that they are whole.
pub(super) async fn others_hold(field: &Field, targets: &[u64]) -> bool {
    let is_other = |node: &&Node| !targets.contains(&node.id);
    let others = || field.cluster.nodes.iter().filter(is_other);
    let mut committed = 0;
    for node in &field.cluster.nodes {
        match operator::positions(field, node.id).await {
            Some((knows, _)) => committed = committed.max(knows),
            None if is_other(&node) => return false,
            None => {}
        }
    }
    // Asked again after everybody has said what is committed: what comes later the others get as always.
    for node in others() {
        if !holds(field, node.id, committed).await {
            return false;
        }
    }
    if field
        .cluster
        .nodes
        .iter()
        .any(|it| field.is_replacing(it.id))
    {
        return false;
    }
    for node in others() {
        if field.is_in_doubt(node.id) {
            if !operator::verifies(field, node.id).await {
                return false;
            }
            field.has_shown_itself_whole(node.id);
        }
    }
    true
}

/// Whether a node soon has the log up to an entry.
async fn holds(field: &Field, node: u64, index: u64) -> bool {
    for _ in 0..TRIES {
        match operator::positions(field, node).await {
            Some((_, holds)) if holds >= index => return true,
            Some(_) => sleep(TRY).await,
            None => return false,
        }
    }
    false
}

/// The turn to take the data of nodes away, if the others can do without it.
pub(super) async fn turn_to_damage<'a>(
    field: &'a Field,
    nodes: &[u64],
) -> Option<MutexGuard<'a, ()>> {
    let turn = field.turn.lock().await;
    if !others_hold(field, nodes).await {
        field.reached("damage.withheld");
        return None;
    }
    Some(turn)
}

/// The nodes of a step, a minority at most, once no other fault has them and if the others can do without them.
async fn take<'a>(
    field: &'a Arc<Field>,
    step: &Step,
    random: &mut StdRng,
) -> Option<(Taken, MutexGuard<'a, ()>)> {
    let taken = field
        .wait_and_take(field.nodes(step.target, random))
        .await?;
    let turn = turn_to_damage(field, &taken.nodes).await?;
    Some((taken, turn))
}

/// N8, N9, N10, of a minority.
pub(super) async fn edit(field: &Arc<Field>, name: Name, step: &Step, random: &mut StdRng) {
    let Some((taken, turn)) = take(field, step, random).await else {
        return;
    };
    field.cluster.kill(&taken.nodes);
    for node in &taken.nodes {
        damage(field, name, *node, &Zone::ALL, random);
    }
    drop(turn);
    taken.nodes.iter().for_each(|node| field.start(*node));
    sleep(step.hold.max(SETTLE)).await;
}

/// Changes as many files of a stopped node as the run asks for, each in one of the zones.
pub(super) fn damage(field: &Field, name: Name, node: u64, zones: &[Zone], random: &mut StdRng) {
    let node = field.cluster.node(node);
    for _ in 0..field.damages {
        let zone = zones[random.random_range(0..zones.len())];
        damage_file(field, name, node, zone, random);
    }
    node.settle();
}

/// Changes one file, if there is one in the zone; else a kill is all that happened.
fn damage_file(field: &Field, name: Name, node: &Node, zone: Zone, random: &mut StdRng) {
    let Some(path) = zone.file(node.dir(), random) else {
        return;
    };
    let edit = match name {
        Name::BitFlip => Edit::BitFlip,
        Name::Truncate => Edit::Truncate,
        _ => Edit::Misplace,
    };
    let done = edit.apply(zone, &path, random);
    let path = path.strip_prefix(node.dir()).unwrap_or(&path).display();
    match done {
        Ok(how) => {
            field.mark_damaged(node.id);
            field.reached(&format!("damage.{zone:?}"));
            let detail = format!("{zone:?}: {path}: {how}");
            field.note(name.text(), Phase::Blow, &[node.id], detail);
        }
        Err(error) => field.trouble(format!("cannot damage a file: {error}")),
    }
}

/// N12.
pub(super) async fn wipe(field: &Arc<Field>, step: &Step, random: &mut StdRng) {
    let Some((taken, turn)) = take(field, step, random).await else {
        return;
    };
    field.cluster.kill(&taken.nodes);
    field.note("wipe", Phase::Begin, &taken.nodes, "its directory is gone");
    for node in &taken.nodes {
        if let Err(error) = field.cluster.set_aside(*node) {
            field.trouble(format!("cannot set a directory aside: {error}"));
        }
        field.mark_damaged(*node);
    }
    drop(turn);
    taken.nodes.iter().for_each(|node| field.start(*node));
    sleep(step.hold.max(SETTLE)).await;
    field.note("wipe", Phase::End, &taken.nodes, "");
}

/// N11.
pub(super) async fn restore(field: &Arc<Field>, step: &Step, random: &mut StdRng) {
    let Some((taken, turn)) = take(field, step, random).await else {
        return;
    };
    let kept = keep_copies(field, &taken.nodes);
    taken.nodes.iter().for_each(|node| field.start(*node));
    drop(turn);
    sleep(step.hold.max(Duration::from_secs(2))).await;
    let Some(turn) = turn_to_damage(field, &taken.nodes).await else {
        return;
    };
    match kept.and_then(|()| put_copies_back(field, &taken.nodes)) {
        Ok(()) => {
            taken.nodes.iter().for_each(|it| field.mark_damaged(*it));
            let detail = "its files of a while ago";
            field.note("stale", Phase::Blow, &taken.nodes, detail);
        }
        Err(error) => field.trouble(format!("cannot restore old files: {error}")),
    }
    drop(turn);
    taken.nodes.iter().for_each(|node| field.start(*node));
    sleep(SETTLE).await;
}

/// Kills nodes at one moment, and copies their directories.
pub(super) fn keep_copies(field: &Field, nodes: &[u64]) -> io::Result<()> {
    field.cluster.kill(nodes);
    for node in nodes {
        let dir = field.cluster.node(*node).dir();
        remove(&copy_of(dir))?;
        files::copy(dir, &copy_of(dir))?;
    }
    Ok(())
}

/// Kills nodes at one moment, and gives them the directories that [`keep_copies`] saw.
pub(super) fn put_copies_back(field: &Field, nodes: &[u64]) -> io::Result<()> {
    field.cluster.kill(nodes);
    for node in nodes {
        field.cluster.set_aside(*node)?;
        let node = field.cluster.node(*node);
        files::copy(&copy_of(node.dir()), node.dir())?;
        remove(&copy_of(node.dir()))?;
        node.settle();
    }
    Ok(())
}

fn copy_of(dir: &Path) -> PathBuf {
    dir.with_extension("old")
}

fn remove(dir: &Path) -> io::Result<()> {
    match std::fs::remove_dir_all(dir) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// N7: a majority that knows everything, and one node that does not know what it promised. All but one other node
/// pause, the one forgets, and must now not decide anything with the other that the paused ones contradict.
pub(super) async fn amnesia(field: &Arc<Field>, step: &Step, random: &mut StdRng) {
    let all = field.cluster.ids();
    let Some(taken) = field.wait_and_take(all.clone()).await else {
        return;
    };
    let at = random.random_range(0..all.len());
    let forgetful = all[at];
    // It hears nothing for a while and lags; the others go on without it.
    let lagging = all[(at + 1) % all.len()];
    let rest: Vec<u64> = all
        .iter()
        .copied()
        .filter(|node| *node != forgetful && *node != lagging)
        .collect();
    let Some(turn) = turn_to_damage(field, &[forgetful]).await else {
        return;
    };
    let part = step.hold / 4;
    let (signal, resume) = (Signal::STOP, Signal::CONT);
    field.note(
        "amnesia",
        Phase::Begin,
        &taken.nodes,
        format!("node {forgetful} forgets"),
    );
    field.cluster.node(lagging).signal(signal);
    sleep(part).await;
    for node in &rest {
        field.cluster.node(*node).signal(signal);
    }
    let node = field.cluster.node(forgetful);
    node.kill();
    if let Err(error) = field.cluster.set_aside(forgetful) {
        field.trouble(format!("cannot set a directory aside: {error}"));
    }
    field.mark_damaged(forgetful);
    drop(turn);
    field.start(forgetful);
    field.cluster.node(lagging).signal(resume);
    sleep(part * 2).await;
    for node in &rest {
        field.cluster.node(*node).signal(resume);
    }
    field.note("amnesia", Phase::End, &taken.nodes, "");
    sleep(SETTLE + part).await;
}
