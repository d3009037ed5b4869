//! Going on after most nodes were lost for good, with what one of the others has.
//!
//! It is the one command that can lose what was acknowledged: what the lost nodes had and the survivor has not. So it says first what
//! that is, as far as anybody knows, and wants an answer that nobody gives by habit. Afterwards there is a new cluster, with an id of
//! its own, so that no node and no client of the old one can mix with it.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use serde::Serialize;

use super::create::{self, random_uuid};
use super::health::Asker;
use super::layout::{Description, Layout};
use super::stop::stop_nodes;
use crate::failure::{Code, Failure};
use crate::inspect::Inspection;
use crate::node_program::{Made, NodeProgram};

/// How long nodes may take to stop.
const STOP_TIMEOUT: Duration = Duration::from_secs(20);
/// How long a majority may take to elect a leader that serves: many election timeouts.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(15);
/// Time between two looks at the nodes.
const LOOK_PERIOD: Duration = Duration::from_millis(200);

/// What is known of the loss before anything is done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Loss {
    /// The node that would go on.
    pub node: u64,
    /// The last entry that it has: term and index.
    pub has: (u64, u64),
    /// The last entry that any other node is known to have acknowledged, where that is later: node, term and index.
    pub lost_to: Option<(u64, u64, u64)>,
    /// Nodes whose directories would be set aside.
    pub others: Vec<u64>,
    /// What has to be typed to go on.
    pub confirmation: String,
}

impl Loss {
    /// The same in sentences.
    #[must_use]
    pub fn prose(&self) -> String {
        let (_, last) = self.has;
        let range = match self.lost_to {
            Some((node, _, to)) => format!(
                "Node {node} had entries up to {to}: entries {} to {to} will be lost, plus any writes acknowledged in the last second, after node {} learned of that.",
                last + 1,
                self.node
            ),
            None => format!(
                "No node is known to have a longer log. Writes acknowledged in the last second before node {} lost contact may still be lost.",
                self.node
            ),
        };
        format!(
            "Node {} has the log up to entry {last}. {range}\nIt will be the only node of a new cluster; nodes {:?} are archived, and all certificates are reissued.",
            self.node, self.others
        )
    }
}

/// Stops the cluster's nodes and says what it would cost to go on with this one.
///
/// # Errors
/// [`Code::Usage`] while nothing is lost: a leader serves, a majority answers or has its data, or another node has more.
/// [`Code::NotFound`] and [`Code::CheckFailed`] for a node whose directory cannot be used.
pub async fn look(layout: &Layout, node: u64, bin: Option<PathBuf>) -> Result<Loss, Failure> {
    let description = layout.existing()?;
    let _lock = layout.lock()?;
    let others: Vec<u64> = ids(&description).filter(|id| *id != node).collect();
    if others.len() == description.nodes.len() {
        let what = format!("there is no node {node}");
        return Err(Failure::new(Code::NotFound, what).advise("see `farthing cluster status`"));
    }
    let program = NodeProgram::find(bin.as_deref())?;
    let answering = answering(layout, &description).await?;
    let mut found: BTreeMap<u64, Inspection> = BTreeMap::new();
    for id in ids(&description).filter(|id| !answering.contains(id)) {
        found.extend(inspect(layout, &program, id).map(|inspection| (id, inspection)));
    }
    let usable = found.values().filter(|found| found.ok).count() + answering.len();
    if usable > description.nodes.len() / 2 {
        if let Some(fatal) = found.values().find_map(Inspection::fatal_entry) {
            return Err(
                Failure::new(Code::Usage, "a quorum has its data, so nothing is lost")
                    .because(fatal)
                    .advise("upgrade, or see `farthing cluster discard-entry --help`"),
            );
        }
        let what = format!(
            "{usable} of {} nodes have their data",
            description.nodes.len()
        );
        return Err(Failure::new(Code::Usage, what)
            .because("they form a quorum, so nothing is lost")
            .advise("start them with `farthing cluster up`, and replace the others with `farthing cluster replace ID`"));
    }
    let all: Vec<u64> = ids(&description).collect();
    stop_nodes(layout, &all, STOP_TIMEOUT).await?;
    for id in answering {
        found.extend(inspect(layout, &program, id).map(|inspection| (id, inspection)));
    }
    loss(&description, node, others, &found)
}

/// The nodes that answer, when that is too few to elect a leader or they do not manage to.
async fn answering(layout: &Layout, description: &Description) -> Result<Vec<u64>, Failure> {
    let asker = Asker::new(&layout.way(description))?;
    let begun = Instant::now();
    loop {
        let health = asker.local(layout, description).await;
        if let Some(leader) = health.leader
            && serves(layout, description).await
        {
            let what =
                format!("the cluster is available, with node {leader} as leader: nothing is lost");
            return Err(Failure::new(Code::Usage, what)
                .advise("replace lost nodes with `farthing cluster replace ID`"));
        }
        let answering = health.nodes.iter().filter(|node| node.reachable);
        let answering: Vec<u64> = answering.map(|node| node.id).collect();
        if answering.len() <= description.nodes.len() / 2 || begun.elapsed() > ELECTION_TIMEOUT {
            return Ok(answering);
        }
        tokio::time::sleep(LOOK_PERIOD).await;
    }
}

/// What a stopped node has; `None` when it has no directory that could be read.
fn inspect(layout: &Layout, program: &NodeProgram, id: u64) -> Option<Inspection> {
    let data = layout.node_data(id);
    program.ask(["inspect".into(), data.into_os_string()]).ok()
}

fn loss(
    description: &Description,
    node: u64,
    others: Vec<u64>,
    found: &BTreeMap<u64, Inspection>,
) -> Result<Loss, Failure> {
    let last = |found: &Inspection| found.log.last.map(|last| (last.term, last.index));
    let own = found.get(&node);
    let Some((own, has)) = own
        .filter(|own| own.ok)
        .and_then(|own| Some((own, last(own)?)))
    else {
        let why = own.and_then(|own| own.problems.first());
        let why = why.map_or("it has no log", String::as_str);
        return Err(Failure::new(
            Code::CheckFailed,
            format!("cannot recover from node {node}"),
        )
        .because(why)
        .advise("try another node, or restore a backup"));
    };
    let more = found.iter().filter(|(_, other)| other.ok);
    let more = more.filter_map(|(id, other)| Some((last(other)?, *id)));
    if let Some((more, other)) = more.max().filter(|(more, _)| *more > has) {
        let what = format!(
            "node {other} has a longer log than node {node}: entries up to {}, not {}",
            more.1, has.1
        );
        return Err(Failure::new(Code::Usage, what).advise(format!(
            "recover from that node: `farthing cluster recover {other}`"
        )));
    }
    let claims = own.claims.iter().filter(|claim| claim.node != node);
    let claims = claims.filter_map(|claim| Some((claim.acknowledged?, claim.node)));
    // The log of a node that is damaged may have been longer all the same.
    let damaged = found
        .iter()
        .filter_map(|(id, other)| Some((last(other)?, *id)));
    let known = claims.chain(damaged).filter(|(known, _)| *known > has);
    Ok(Loss {
        node,
        has,
        lost_to: known.max().map(|((term, index), node)| (node, term, index)),
        others,
        confirmation: description.cluster_id.chars().take(8).collect(),
    })
}

/// Whether a majority answers a question that needs one.
async fn serves(layout: &Layout, description: &Description) -> bool {
    let way = layout.way(description);
    let client = crate::connect::connect(&way, Duration::from_secs(3)).await;
    match client {
        Ok(client) => client.lookup_ledgers(&[1]).await.is_ok(),
        Err(_) => false,
    }
}

fn ids(description: &Description) -> impl Iterator<Item = u64> {
    description.nodes.iter().map(|node| node.id)
}

/// The node that has begun a new cluster already, when what belongs to that was interrupted. As long as its data is the old cluster's
/// nothing has happened, and it is forgotten that it was wanted.
///
/// # Errors
/// [`Code::Usage`] and [`Code::Io`] when what was noted of it cannot be read.
pub fn begun(layout: &Layout, bin: Option<&Path>) -> Result<Option<u64>, Failure> {
    let Some(new) = layout.recovery()? else {
        return Ok(None);
    };
    let old = layout.existing()?.cluster_id;
    let Some(node) = ids(&new).next() else {
        return Ok(None);
    };
    let found = inspect(layout, &NodeProgram::find(bin)?, node);
    let identity = found.and_then(|found| found.identity);
    if identity.is_some_and(|identity| identity.cluster_id == old) {
        layout.forget_recovery()?;
        return Ok(None);
    }
    Ok(Some(node))
}

/// Makes the new cluster out of that node. Nothing is started. Where it was interrupted before, it goes on.
///
/// # Errors
/// [`Code::CheckFailed`] when the node's data cannot be used; it is as it was then.
pub async fn recover(layout: &Layout, node: u64, bin: Option<PathBuf>) -> Result<Made, Failure> {
    let program = NodeProgram::find(bin.as_deref())?;
    let old = layout.existing()?;
    let _lock = layout.lock()?;
    let new = match layout.recovery()? {
        Some(begun) => begun,
        None => {
            let kept = old.nodes.iter().filter(|kept| kept.id == node);
            let new = Description::new(random_uuid(), old.insecure, kept.copied().collect());
            layout.begin_recovery(&new)?;
            new
        }
    };
    let Some(kept) = new.nodes.first() else {
        return Err(Failure::new(
            Code::NotFound,
            format!("there is no node {node}"),
        ));
    };
    let arguments = ["recover", &new.cluster_id];
    let folder = layout.node_dir(kept.id);
    let made = tokio::task::block_in_place(|| program.make(Some(&folder), arguments, |_| {}))?;
    let aside = |path: PathBuf, name: PathBuf| match path.exists() && !name.exists() {
        true => fs::rename(&path, &name).map_err(|error| Failure::io("set aside", &path, &error)),
        false => Ok(()),
    };
    let old_id = &old.cluster_id[..8.min(old.cluster_id.len())];
    aside(
        layout.certificates().dir().to_owned(),
        layout.dir().join(format!("certs-of-{old_id}")),
    )?;
    for id in ids(&old).filter(|id| *id != kept.id) {
        aside(layout.node_dir(id), layout.removed_node_dir(id))?;
    }
    create::write_config(layout, &new, kept)?;
    layout.end_recovery()?;
    Ok(made)
}
