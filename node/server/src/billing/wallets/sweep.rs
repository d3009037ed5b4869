//! The leader returns expired credit. That credit is already unusable, so sweeps can yield to other work.

use std::time::{Duration, Instant};

use farthing_ledger::billing::wallet::Sweep;
use farthing_ledger::billing::{Command, Intent, Leg, Notes, Transaction};

use super::super::commit::{Needs, Prepared};
use super::super::hashes::Secret;
use super::super::{Call, Failure, convert_freezes};
use super::changes::reverse;
use crate::access::Access;
use crate::admission::Priority;
use crate::context::Context;
use crate::storage::{Error, Reader};

const IDLE_PAUSE: Duration = Duration::from_millis(500);
const BATCH_SWEEPS: usize = 1_000;
const TIMEOUT: Duration = Duration::from_secs(5);

/// Ends only on a node that serves an archive.
pub(crate) async fn keep_sweeping(context: Context) {
    let mut has_converted = false;
    while context.require_writable().is_ok() {
        // The leader that raised the feature level may have stopped before it was done.
        if !has_converted && context.consensus().is_leader() {
            has_converted = convert_freezes(&context).await.unwrap_or(false);
        }
        let started = Instant::now();
        let has_more = context.consensus().is_leader()
            && sweep(&context).await.unwrap_or_else(|failure| {
                let refused = failure.refused(&context);
                tracing::debug!(%refused, "cannot return expired credit yet");
                false
            });
        // A backlog takes at most a third of the time.
        tokio::time::sleep(if has_more {
            2 * started.elapsed()
        } else {
            IDLE_PAUSE
        })
        .await;
    }
}

/// Returns whether more may be due.
async fn sweep(context: &Context) -> Result<bool, Failure> {
    let reader = context.storage().reader()?;
    let applied = reader.applied().clock.timestamp;
    let now = context
        .consensus()
        .proposal_time_ns()
        .unwrap_or(0)
        .max(applied);
    let due = tokio::task::block_in_place(|| reader.due_sweeps(now, BATCH_SWEEPS))?;
    if due.is_empty() {
        return Ok(false);
    }
    let call = Call::new(context, Access::own(context), Instant::now() + TIMEOUT).await?;
    let secret = call.secret().await?;
    // The queue is only read forwards, and entries can still be added after the applied time.
    let settled = due.iter().filter(|sweep| sweep.due_at <= applied);
    let mut commands: Vec<_> = tokio::task::block_in_place(|| {
        settled
            .map(|sweep| prepare(&reader, secret, *sweep))
            .collect::<Result<_, _>>()
    })?;
    drop(reader);
    let has_more = commands.len() == BATCH_SWEEPS || commands.is_empty();
    if commands.is_empty() {
        // A repeated setup only advances the time of an idle log.
        commands.push(Prepared::setup(secret.value));
    }
    call.propose(
        &Vec::from_iter(&commands),
        Priority::New,
        &Default::default(),
    )
    .await?;
    Ok(has_more)
}

fn prepare(reader: &Reader, secret: Secret, sweep: Sweep) -> Result<Prepared<'static>, Failure> {
    let grant = reader
        .applied_transfer(sweep.grant)?
        .ok_or_else(|| Error::damaged("transfers", "a credit grant is missing"))?;
    let transaction = Transaction {
        id: secret.sweep_id(sweep),
        key: "credit-expiry",
        legs: vec![Leg {
            route: reverse(&grant),
            intent: Intent::Expire(sweep),
        }],
        notes: Notes {
            description: "Expired credit",
            metadata: Vec::new(),
        },
        ..Transaction::default()
    };
    let needs = Needs::transfers(Vec::new());
    Ok(Prepared::new(Command::Transaction(transaction), needs))
}
