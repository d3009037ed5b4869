//! Damage to the files of a majority, or of every node, at one moment.
//!
//! No cluster has to survive that, but none may answer wrongly: it serves with all that it had acknowledged, or not at all. One that
//! stands still would end the run before anything could be read. So every node gets back the files that it had before the damage,
//! which undoes nothing as long as nobody has led. That counts as a hand.

use std::sync::Arc;
use std::time::Duration;

use farthing_proto::v1::Role;
use rand::Rng;
use rand::rngs::StdRng;
use tokio::time::{Instant, sleep};

use super::damage::{SETTLE, damage, keep_copies, put_copies_back, turn_to_damage};
use super::field::Field;
use super::files::Zone;
use super::names::Name;
use super::operator;
use super::plan::Step;
use crate::history::Phase;

/// How long a cluster is watched whose majority must not vote: time for several elections, if it did.
const WATCHED: Duration = Duration::from_secs(3);
/// How long any other gets to find a leader.
const PATIENCE: Duration = Duration::from_secs(20);
const PAUSE: Duration = Duration::from_millis(100);

/// N8, N9, N10, of more than a minority. All nodes are stopped for it, so that their copies are of one moment.
pub(super) async fn edit(field: &Arc<Field>, name: Name, step: &Step, random: &mut StdRng) {
    let Some(all) = field.wait_and_take(field.cluster.ids()).await else {
        return;
    };
    let Some(_turn) = turn_to_damage(field, &[]).await else {
        return;
    };
    let is_purged = is_any_log_purged(field).await;
    if let Err(error) = keep_copies(field, &all.nodes) {
        field.trouble(format!("cannot copy a directory: {error}"));
    }
    // Left to chance, most logs would be hit nearly every time, and then nobody leads.
    let logs = [0, minority(field), all.nodes.len()][random.random_range(0..3)];
    for (number, node) in field.nodes(step.target, random).into_iter().enumerate() {
        let zones: &[Zone] = if number == 0 && is_purged {
            // The last state that could be given to the others. Its damage might be met after writes, which no copy has.
            &Zone::OF_LOG
        } else if number < logs {
            &Zone::ALL
        } else {
            &Zone::OF_STATE
        };
        damage(field, name, node, zones, random);
    }
    for node in &all.nodes {
        field.start(*node);
        // Nobody can be replaced without a leader.
        field.cluster.node(*node).excuse();
    }
    match wait_for_leader(field).await {
        Ok(()) => field.reached("majority.served"),
        Err(why) => {
            field.reached(&format!("majority.stood still: {why}"));
            let detail = format!("the files of before the damage: {why}");
            field.note("hand", Phase::Blow, &all.nodes, detail);
            if let Err(error) = put_copies_back(field, &all.nodes) {
                field.trouble(format!("cannot undo the damage: {error}"));
            }
        }
    }
    for node in &all.nodes {
        field.cluster.node(*node).expect();
        field.start(*node);
    }
    sleep(step.hold.max(SETTLE)).await;
}

fn minority(field: &Field) -> usize {
    (field.cluster.nodes.len() - 1) / 2
}

/// Whether some log does not begin with the first entry, so that no state can be made of it alone.
async fn is_any_log_purged(field: &Field) -> bool {
    for node in field.cluster.ids() {
        let status = operator::status(field, node).await;
        if status.is_none_or(|status| status.purged_index != 0) {
            return true;
        }
    }
    false
}

/// Until a node leads; or why none will.
async fn wait_for_leader(field: &Field) -> Result<(), &'static str> {
    let began = Instant::now();
    let mut could_elect = began;
    loop {
        let mut without_vote = 0;
        for node in &field.cluster.nodes {
            match operator::status(field, node.id).await {
                Some(status) if status.role() == Role::Leader => return Ok(()),
                Some(status) => without_vote += usize::from(!status.suspect.is_empty()),
                None => without_vote += usize::from(node.pid().is_none()),
            }
        }
        if field.cluster.nodes.len() - without_vote > field.cluster.nodes.len() / 2 {
            could_elect = Instant::now();
        }
        if could_elect.elapsed() > WATCHED {
            return Err("too few may vote");
        }
        if began.elapsed() > PATIENCE {
            return Err("nobody leads");
        }
        sleep(PAUSE).await;
    }
}
