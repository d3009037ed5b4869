//! Removes the copies of pruned history that remain in a node's snapshot and Raft log.

use std::time::Duration;

use tokio::time::sleep;

use super::Settings;
use crate::context::Context;

/// In the node's directory: the last pruned change that the log no longer holds, in decimal.
const ERASED_FILE: &str = "log-erased";
const POLL: Duration = Duration::from_secs(1);
const RETRY: Duration = Duration::from_secs(60);
/// How long followers and backups have to read the log before it is purged: the retention, within these bounds.
const GRACE_MIN: Duration = Duration::from_secs(10);
const GRACE_MAX: Duration = Duration::from_secs(86_400);

type Failure = Box<dyn std::error::Error + Send + Sync>;

/// Never returns.
pub(crate) async fn keep_freeing(context: Context) {
    tokio::join!(keep_renewing_snapshot(&context), keep_erasing_log(&context));
}

/// The previous snapshot keeps the deleted files on disk.
async fn keep_renewing_snapshot(context: &Context) {
    loop {
        sleep(POLL).await;
        if context.storage().take_pruning_end()
            && let Err(error) = context.consensus().snapshot().await
        {
            tracing::warn!(%error, "cannot take a snapshot after pruning");
        }
    }
}

/// The log is otherwise purged by size only, which takes years on a quiet cluster.
async fn keep_erasing_log(context: &Context) {
    let path = context.storage().dir().join(ERASED_FILE);
    let saved = tokio::fs::read_to_string(&path).await.unwrap_or_default();
    let mut erased: u64 = saved.parse().unwrap_or(0);
    loop {
        sleep(POLL).await;
        let attempt = async {
            let (pruned, settings) = tokio::task::block_in_place(|| {
                let reader = context.storage().reader()?;
                Settings::read(&reader).map(|settings| (reader.pruned_sequence(), settings))
            })?;
            if pruned > erased && pruned >= settings.archived {
                let grace = match settings.retention_ns {
                    0 => GRACE_MAX,
                    retention_ns => Duration::from_nanos(retention_ns).clamp(GRACE_MIN, GRACE_MAX),
                };
                erase_log(context, grace).await?;
                // A lost or torn write only repeats the erasure.
                tokio::fs::write(&path, pruned.to_string()).await?;
                erased = pruned;
                tracing::info!(sequence = pruned, "erased pruned history from the log");
            }
            Ok::<_, Failure>(())
        };
        if let Err(error) = attempt.await {
            tracing::warn!(%error, "cannot erase pruned history from the log");
            sleep(RETRY).await;
        }
    }
}

/// Deletes every log file that has been written to so far.
async fn erase_log(context: &Context, grace: Duration) -> Result<(), Failure> {
    let (log, consensus) = (context.log(), context.consensus());
    while !log.prepare_erasure() {
        sleep(POLL).await;
    }
    tokio::task::block_in_place(|| crate::log::wait(|done| log.begin_erasure(done)))?;
    let last = log.state().last.map(|id| id.index);
    sleep(grace).await;
    let mut pause = POLL;
    while !log.is_erased() {
        let status = consensus.status();
        match last {
            Some(last) if status.snapshot_index >= Some(last) => consensus.purge_log(last).await?,
            _ if status.applied_index >= last && !context.storage().is_waiting_for_space() => {
                consensus.snapshot().await?;
            }
            _ => {}
        }
        sleep(pause).await;
        pause = (2 * pause).min(RETRY);
    }
    Ok(())
}
