//! Makes an edge's verdicts again out of the ledger's events: whoever doubts one can see that it follows from what was known then.

use std::collections::BTreeMap;

use farthing_client::Client;
use farthing_client::edge::Lesson;
use farthing_ledger::Transfer;
use farthing_risk::{Baselines, Model, Policy, VERDICT_BYTES, Verdict};

use crate::error::Error;
use crate::history::{History, Known, find_seed};
use crate::note::{self, Note};
use crate::risk::PaymentTime;
use crate::warm_start;

/// What came of making verdicts again.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Replayed {
    /// Verdicts that came out as they stand in the ledger, to the last bit.
    pub equal: u64,
    /// Complaints, and payments known to be genuine, that the baselines have learned from in between.
    pub labels: u64,
    /// Place of the first payment whose verdict did not.
    pub differs: Option<u64>,
    /// The first place of which the ledger knows nothing: it refused the payment, or it came late. What follows depends on it and is not
    /// looked at.
    pub missing: Option<u64>,
}

struct Judge<'a> {
    baselines: Baselines,
    model: &'a Model,
    policy: &'a Policy,
    time: PaymentTime,
}

impl Judge<'_> {
    fn is_equal(
        &self,
        transfer: &Transfer,
        note: Option<Note>,
        decided_at: u64,
        said: &[u8; VERDICT_BYTES],
    ) -> bool {
        let payment = self.time.payment(transfer, decided_at);
        let features = self
            .baselines
            .features_with_context(&payment, &note::context(note));
        let again = Verdict::with_context(self.model, self.policy, &features, transfer.amount);
        again.to_bytes() == *said
    }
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
    let Some(seed) = find_seed(client, edge).await? else {
        return Ok(Replayed::default());
    };
    let referred = referred(client, edge).await?;
    let mut referred = referred.into_iter().peekable();
    let mut judge = Judge {
        baselines: warm_start::initial(client, edge, time, seed)
            .await?
            .baselines,
        model,
        policy,
        time,
    };
    let mut replayed = Replayed::default();
    let mut history = History::open(client, edge).await?;
    let mut learned = 0;
    loop {
        // What was asked for when this much was known.
        while let Some((_, asked)) = referred.next_if(|((after, _), _)| *after == learned) {
            if learned + 1 < from {
                continue;
            }
            if !judge.is_equal(
                &asked.transfer,
                asked.note,
                asked.decided_at,
                &asked.verdict,
            ) {
                replayed.differs = Some(learned);
                return Ok(replayed);
            }
            replayed.equal += 1;
        }
        let Some((place, known, note)) = history.next(edge).await? else {
            return Ok(replayed);
        };
        if place != learned + 1 {
            replayed.missing = Some(learned + 1);
            return Ok(replayed);
        }
        match &known {
            Known::Accepted(..) if place < from => {}
            Known::Accepted(row, transfer) => {
                if !judge.is_equal(transfer, note, row.decided_at, &row.verdict) {
                    replayed.differs = Some(place);
                    return Ok(replayed);
                }
                replayed.equal += 1;
            }
            Known::Taught(taught) => {
                let is_label = !matches!(taught.row.lesson, Lesson::Elsewhere { .. });
                replayed.labels += u64::from(is_label);
            }
        }
        known.teach(&mut judge.baselines, time, note);
        learned = place;
    }
}

struct Referred {
    transfer: Transfer,
    note: Option<Note>,
    decided_at: u64,
    verdict: [u8; VERDICT_BYTES],
}

/// Payments that the ledger made itself, by what was known when the edge was asked: they are learned from later.
async fn referred(client: &Client, edge: &str) -> Result<BTreeMap<(u64, u128), Referred>, Error> {
    let mut referred = BTreeMap::new();
    let mut history = History::open(client, edge).await?;
    while let Some((_, known, note)) = history.next(edge).await? {
        if let Known::Taught(taught) = known
            && let Lesson::Elsewhere {
                after,
                decided_at,
                verdict,
            } = taught.row.lesson
        {
            let asked = Referred {
                transfer: taught.transfer,
                note,
                decided_at,
                verdict,
            };
            referred.insert((after, taught.row.transfer), asked);
        }
    }
    Ok(referred)
}
