//! Retries the listed payments.

use std::sync::Arc;
use std::time::Duration;

use farthing_client::Reason;
use farthing_client::{AccountId, CreateTransferStatus, Transfer, ids};
use tokio::task::JoinSet;

use super::{Handle, Shared, turns};
use crate::engine::Engine;
use crate::error::Error;
use crate::finish::ARCHIVED_ID;
use crate::store::Write;
use crate::unpaid::{Attempt, Entry, Goal};

const IDLE: Duration = Duration::from_millis(250);
/// An idle edge has no reservation to renew, and must still know whether it reaches the ledger.
const KEEPALIVE: Duration = Duration::from_secs(3);
/// Enough for the steps of a full request of decisions.
const ROUNDS_MAX: usize = 12;

/// The changes of the list. A repeat of a conflicting key gets the conflict from then on.
pub(super) fn writes(engine: &mut Engine) -> Vec<Write> {
    let mut writes = Vec::new();
    for (sequence, row) in engine.unpaid.take_changed() {
        let conflict = engine
            .unpaid
            .get(sequence)
            .filter(|entry| entry.is_conflict() && entry.state.goal == Goal::Ask);
        writes.extend(conflict.map(|entry| Write::Conflict(entry.accepted.transfer.id)));
        writes.push(Write::Unpaid(sequence, row));
    }
    writes
}

/// Ends only when the disk fails.
pub(super) async fn run(shared: &Arc<Shared>) -> Result<(), Error> {
    loop {
        if round(shared).await? {
            continue;
        }
        if shared.counts.silent_for() > KEEPALIVE
            && shared.client.lookup_accounts(&[AccountId(1)]).await.is_ok()
        {
            shared.counts.heard();
        }
        tokio::time::sleep(IDLE).await;
    }
}

/// Changes the engine, and waits until the list is on disk.
async fn durably<T>(shared: &Shared, change: impl FnOnce(&mut Engine) -> T) -> Result<T, Error> {
    let place = shared.writer.place().await?;
    let (result, written) = {
        let mut engine = shared.engine();
        (change(&mut engine), place.write(writes(&mut engine)))
    };
    written.await?;
    Ok(result)
}

/// Returns whether the ledger responded to any attempt.
async fn round(shared: &Arc<Shared>) -> Result<bool, Error> {
    let _alone = shared.retrying.lock().await;
    let due = durably(shared, |engine| {
        let edge = engine.settings().edge.clone();
        engine.unpaid.due(&edge, &shared.clock.now(), ids::new)
    });
    let attempts: JoinSet<_> = due
        .await?
        .into_iter()
        .map(|attempt| send(Arc::clone(shared), attempt))
        .collect();
    let mut results = Vec::new();
    for result in attempts.join_all().await {
        results.extend(
            result.inspect_err(|error| tracing::debug!(%error, "cannot retry a listed payment")),
        );
    }
    durably(shared, |engine| {
        for sent in &results {
            engine
                .unpaid
                .finish(&sent.attempt, &sent.statuses, sent.found);
        }
    })
    .await?;
    Ok(!results.is_empty())
}

struct Sent {
    attempt: Attempt,
    statuses: Vec<CreateTransferStatus>,
    found: Option<Transfer>,
}

async fn send(shared: Arc<Shared>, attempt: Attempt) -> Result<Sent, farthing_client::Error> {
    let sent = turns::submit(&shared, &attempt.directives, &[], &attempt.transfers).await;
    // Only a single claim or void has no directive, and can get these errors.
    let mut statuses = match sent.as_ref().err().and_then(farthing_client::Error::reason) {
        Some(Reason::Archived) if attempt.directives.is_empty() => {
            vec![CreateTransferStatus::Exists]
        }
        Some(Reason::OriginalArchived) if attempt.directives.is_empty() => {
            vec![CreateTransferStatus::PendingTransferExpired]
        }
        _ => sent?.1,
    };
    // The ledger stops comparing a transfer once it is sealed, but an id that belonged to another transfer still does.
    if let (Some(conflict), Some(status @ &mut ARCHIVED_ID)) =
        (attempt.conflict, statuses.last_mut())
    {
        *status = conflict;
    }
    let mut found = None;
    if statuses.iter().any(|status| status.is_of_another()) {
        found = shared
            .client
            .lookup_retained(&[attempt.payment])
            .await?
            .pop()
            .flatten();
    }
    Ok(Sent {
        attempt,
        statuses,
        found,
    })
}

impl Handle {
    /// Stores an operator's decision and tries to carry it out. Returns the payments that remain listed.
    pub(crate) async fn resolve(
        &self,
        sequences: &[u64],
        cancels: bool,
    ) -> Result<Vec<Entry>, Error> {
        durably(&self.shared, |engine| {
            for sequence in sequences {
                engine.unpaid.decide(*sequence, cancels);
            }
        })
        .await?;
        for _ in 0..ROUNDS_MAX {
            if !round(&self.shared).await? {
                break;
            }
        }
        let engine = self.shared.engine();
        Ok(sequences
            .iter()
            .filter_map(|sequence| engine.unpaid.get(*sequence).cloned())
            .collect())
    }
}
