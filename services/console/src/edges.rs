//! Looks at the edges every second.

use std::sync::Arc;
use std::time::{Duration, Instant};

use farthing_client::edge::{Answer, EdgeClient, StatusReply};
use futures::future::join_all;

use super::operations::Operations;

const PAUSE: Duration = Duration::from_secs(1);

/// An edge as it was seen.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct EdgeLook {
    pub(super) address: String,
    /// What it says of itself; `None` when it did not answer.
    pub(super) status: Option<StatusReply>,
    /// Payments decided a second, since the look before.
    pub(super) decisions_per_s: u64,
}

impl EdgeLook {
    /// Payments decided since the edge was started.
    fn decided(&self) -> Option<u64> {
        let answers = &self.status.as_ref()?.answers;
        Some(answers.iter().map(|it| it.count).sum())
    }
}

/// Payments that an edge accepted.
pub(super) fn accepted(status: &StatusReply) -> u64 {
    let accepted = status
        .answers
        .iter()
        .find(|it| it.answer == i32::from(Answer::Accepted));
    accepted.map_or(0, |it| it.count)
}

/// Why it refused others, in words, and how many.
pub(super) fn refusals(status: &StatusReply) -> impl Iterator<Item = (String, u64)> {
    let refused = status
        .answers
        .iter()
        .filter(|it| it.answer != i32::from(Answer::Accepted));
    refused.map(|it| {
        let name = it.answer().as_str_name();
        let name = name.trim_start_matches("ANSWER_").replace('_', " ");
        (name.to_lowercase(), it.count)
    })
}

/// Never ends.
pub(super) async fn keep(operations: Arc<Operations>) {
    let (mut before, mut at) = (Vec::<EdgeLook>::new(), Instant::now());
    while !operations.beside.edges.is_empty() {
        let mut looks = join_all(operations.beside.edges.iter().map(look)).await;
        let seconds = at.elapsed().as_secs_f64().max(0.001);
        at = Instant::now();
        for (look, before) in looks.iter_mut().zip(&before) {
            if let (Some(now), Some(then)) = (look.decided(), before.decided()) {
                look.decisions_per_s = (now.saturating_sub(then) as f64 / seconds) as u64;
            }
        }
        before.clone_from(&looks);
        operations.saw_edges(looks);
        tokio::time::sleep(PAUSE).await;
    }
}

async fn look(edge: &EdgeClient) -> EdgeLook {
    let status = tokio::time::timeout(PAUSE, edge.status()).await;
    EdgeLook {
        address: edge.address().to_owned(),
        status: status.ok().and_then(Result::ok),
        decisions_per_s: 0,
    }
}
