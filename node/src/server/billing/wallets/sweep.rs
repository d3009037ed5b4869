//! The leader returns expired credit. That credit is already unusable, so sweeps can yield to other work.

use std::time::{Duration, Instant};

use farthing_ledger::billing::wallet::Sweep;
use farthing_ledger::billing::{Command, Leg, Notes, Options, Transaction};

use super::super::hashes::Secret;
use super::super::{Call, Failure};
use super::changes::reverse;
use crate::admission::Priority;
use crate::server::access::Access;
use crate::server::context::Context;
use crate::storage::{Error, Reader};

const IDLE_PAUSE: Duration = Duration::from_millis(500);
const BATCH_SWEEPS: usize = 1_000;
const TIMEOUT: Duration = Duration::from_secs(5);

/// Ends only on a node that serves an archive.
pub(in crate::server) async fn keep_sweeping(context: Context) {
    while context.require_writable().is_ok() {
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
            .map(|sweep| command(&reader, secret, *sweep))
            .collect::<Result<_, _>>()
    })?;
    drop(reader);
    let has_more = commands.len() == BATCH_SWEEPS || commands.is_empty();
    if commands.is_empty() {
        // A repeated setup only advances the time of an idle log.
        commands.push((Command::Setup(secret.0), Options::default()));
    }
    call.propose(
        commands
            .iter()
            .map(|(command, options)| (command, options))
            .collect(),
        Priority::New,
    )
    .await?;
    Ok(has_more)
}

fn command(
    reader: &Reader,
    secret: Secret,
    sweep: Sweep,
) -> Result<(Command<'static>, Options), Error> {
    let grant = reader
        .applied_transfer(sweep.grant)?
        .ok_or_else(|| Error::damaged("transfers", "a credit grant is missing"))?;
    let mut options = Options::default();
    options.sweep = Some(Box::new(sweep));
    let transaction = Transaction {
        id: secret.sweep_id(sweep),
        fingerprint: 0,
        key: "credit-expiry",
        declined: None,
        legs: vec![Leg {
            transfer: reverse(&grant),
            refund_of: None,
        }],
        notes: Notes {
            description: "Expired credit",
            metadata: Vec::new(),
        },
    };
    Ok((Command::Transaction(transaction), options))
}
