//! Makes an edge's verdicts again out of the ledger's events: whoever doubts one can see that it follows from what was known then.

use std::collections::BTreeMap;

use farthing_client::Client;
use farthing_client::edge::Lesson;
use farthing_risk::{Baselines, Model, Policy, Verdict};

use crate::error::Error;
use crate::history::{History, Known, find_seed};
use crate::lesson::Taught;
use crate::note::{self, Note};
use crate::risk::PaymentTime;
use crate::scorer::feed;
use crate::scorer::origin::Origin;

/// What came of making verdicts again.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Replayed {
    /// Verdicts that came out as they stand in the ledger, to the last bit.
    pub equal: u64,
    /// Verdicts that were not checked because they used version 1 features or an earlier built-in model.
    pub skipped: u64,
    /// Complaints, and payments known to be genuine, that the baselines have learned from in between.
    pub labels: u64,
    /// Place of the first payment whose verdict did not.
    pub differs: Option<u64>,
    /// The first place of which the ledger knows nothing: it refused the payment, or it came late. What follows depends on it and is not
    /// looked at.
    pub missing: Option<u64>,
}

struct Judge<'a> {
    model: &'a Model,
    policy: &'a Policy,
    time: PaymentTime,
}

impl Judge<'_> {
    fn is_equal(&self, baselines: &Baselines, taught: &Taught, note: Option<Note>) -> bool {
        let Lesson::Elsewhere {
            decided_at,
            verdict,
            ..
        } = taught.row.lesson
        else {
            return false;
        };
        let payment = self.time.payment(&taught.transfer, decided_at);
        let inputs = baselines.inputs_of(taught.kind(), &payment, &note::context(note));
        Verdict::of(self.model, self.policy, &inputs).to_bytes() == verdict
    }
}

fn is_of_retired_model(taught: &Taught) -> bool {
    (taught.verdict()).is_some_and(|verdict| Model::is_retired(verdict.model))
}

/// Makes the verdicts of an edge again, from a place on, with the model and the policy that it had since.
///
/// # Errors
/// When the events cannot be read.
pub async fn replay(
    client: &Client,
    edge: &str,
    model: &Model,
    policy: &Policy,
    time: PaymentTime,
    from: u64,
) -> Result<Replayed, Error> {
    let mut replayed = Replayed::default();
    let Some(seed) = find_seed(client, edge).await? else {
        return Ok(replayed);
    };
    let (own, until) = (feed::source(edge), client.newest_sequence().await?);
    let origin = Origin::find(client, own).await?.unwrap_or_default();
    let mut learned = origin.load(client, edge, time, seed).await?;
    let events = learned.progress.cursor..until;
    let mut late = learned_late(History::new(client, own, &origin, events.clone(), 0)).await?;
    let mut history = History::new(client, own, &origin, events, 0);
    let judge = Judge {
        model,
        policy,
        time,
    };
    for expected in 1.. {
        let Some((sequence, known)) = history.next().await? else {
            break;
        };
        if sequence != expected {
            replayed.missing = Some(expected);
            break;
        }
        let mut due = late.remove(&(sequence - 1)).unwrap_or_default();
        if let Known::Taught(taught, note) = &known {
            match taught.row.lesson {
                Lesson::Elsewhere { after, .. } if after == sequence - 1 => {
                    due.push((**taught, *note))
                }
                Lesson::Elsewhere { .. } => {}
                Lesson::Fraud | Lesson::Genuine => replayed.labels += 1,
            }
        }
        for (taught, note) in due.into_iter().filter(|_| sequence >= from) {
            if !learned.baselines.is_upgraded() || is_of_retired_model(&taught) {
                replayed.skipped += 1;
                continue;
            }
            if !judge.is_equal(&learned.baselines, &taught, note) {
                replayed.differs = Some(taught.row.sequence);
                return Ok(replayed);
            }
            replayed.equal += 1;
        }
        history.teach(&known, &mut learned, time).await?;
    }
    Ok(replayed)
}

/// Payments by the last sequence before their verdict.
type Late = BTreeMap<u64, Vec<(Taught, Option<Note>)>>;

/// The fallbacks that were learned only after other rows.
async fn learned_late(mut history: History) -> Result<Late, Error> {
    let mut late = Late::new();
    while let Some((sequence, known)) = history.next().await? {
        if let Known::Taught(taught, note) = known
            && let Lesson::Elsewhere { after, .. } = taught.row.lesson
            && after != sequence - 1
        {
            late.entry(after).or_default().push((*taught, note));
        }
    }
    Ok(late)
}
