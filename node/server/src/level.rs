//! The feature level says which rules the log's entries follow.
//!
//! This server needs [`REQUIRED`] for every write. The leader raises a cluster to that level by itself, and
//! [`wait`] holds writes back until then. Only an operator raises it to a later level, because that rules out a rollback.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use farthing_ledger::billing::PAYMENTS_FEATURE_LEVEL;
use farthing_ledger::{
    FEATURE_LEVEL_FIRST, FEATURE_LEVEL_MAX, RequestBuilder, SETTING_FEATURE_LEVEL, SectionKind,
    Setting,
};
use farthing_proto::error::{Reason, Refused};

use super::access::Access;
use super::context::{Context, storage_failed};
use crate::admission::Priority;
use crate::storage;

const REQUIRED: u32 = PAYMENTS_FEATURE_LEVEL as u32;
const POLL_PERIOD: Duration = Duration::from_millis(20);
const RAISE_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a write waits for the raise before it is refused.
const WAIT_MAX: Duration = Duration::from_secs(2);
const RETRY_AFTER: Duration = Duration::from_millis(200);

/// The level as this node has applied it.
pub(super) fn of(context: &Context) -> Result<u32, storage::Error> {
    let level = context.storage().reader()?.setting(SETTING_FEATURE_LEVEL)?;
    let level = level.and_then(|level| u32::try_from(level).ok());
    Ok(level.unwrap_or(u32::from(FEATURE_LEVEL_FIRST)))
}

/// Whether this node has applied the required level, and the cluster's secret that follows it.
fn is_ready(context: &Context) -> Result<bool, Refused> {
    // Lets tests write the data of a lower level.
    fail::fail_point!("level.keep", |_| Ok(true));
    if context.has_level().load(Ordering::Acquire) {
        return Ok(true);
    }
    let read = || Ok(of(context)? >= REQUIRED && context.storage().reader()?.setup()?.is_some());
    let is_ready = read().map_err(|error| storage_failed(context.storage(), &error))?;
    context.has_level().fetch_or(is_ready, Ordering::AcqRel);
    Ok(is_ready)
}

/// Waits until the cluster has the required level. A write calls this before it reads the state to plan its entry.
pub(super) async fn wait(context: &Context, until: Instant) -> Result<(), Refused> {
    let mut waiting_since = None;
    while !is_ready(context)? {
        // Only the leader makes a write wait.
        context.require_writable()?;
        drop(context.admit(&Access::own(context), Priority::Protective, 0)?);
        let since = *waiting_since.get_or_insert_with(Instant::now);
        if Instant::now() + POLL_PERIOD >= until.min(since + WAIT_MAX) {
            let cause = target(context).err();
            let cause = cause.unwrap_or_else(|| "the leader is raising it".to_owned());
            let message = format!("writes wait for feature level {REQUIRED}: {cause}");
            // Every SDK knows this reason as a definite refusal that is worth retrying.
            return Err(Refused::new(Reason::NoLeader, message).with_retry_after(RETRY_AFTER));
        }
        tokio::time::sleep(POLL_PERIOD).await;
    }
    Ok(())
}

/// Raises the cluster to the required level if this node leads. Ends once any leader has done so.
pub(super) async fn keep_raising(context: Context) {
    while !context.is_read_only() && !is_ready(&context).unwrap_or(false) {
        if context.consensus().is_leader()
            && let Err(refused) = raise_to_required(&context).await
        {
            tracing::debug!(%refused, "cannot raise the feature level yet");
        }
        tokio::time::sleep(POLL_PERIOD).await;
    }
}

async fn raise_to_required(context: &Context) -> Result<(), Refused> {
    let until = Instant::now() + RAISE_TIMEOUT;
    // An earlier raise may be in the log and not yet applied here.
    let consensus = context.consensus();
    let last = consensus.status().last_log_index.unwrap_or(0);
    let _ = tokio::time::timeout_at(until.into(), consensus.state().wait_applied(last))
        .await
        .map_err(|_| Refused::new(Reason::IndexNotReached, "the log is not applied yet"))?;
    if of(context).map_err(|error| storage_failed(context.storage(), &error))? < REQUIRED {
        let level = target(context).map_err(|cause| Refused::new(Reason::MemberBehind, cause))?;
        propose(context, level, until).await?;
        tracing::info!(level, "raised the feature level");
    }
    super::billing::set_up(context, until).await?;
    super::billing::convert_freezes(context).await.map(drop)
}

/// The level of the automatic raise, or what prevents it.
///
/// It relies on what each member last reported, so that the restarts of a rolling upgrade do not hold writes back.
fn target(context: &Context) -> Result<u32, String> {
    // A cluster without accounts has nothing to roll back to, and needs only a quorum to start.
    let is_new = context.storage().applied().clock.account_count == 0;
    let mut level = if is_new {
        FEATURE_LEVEL_MAX.into()
    } else {
        REQUIRED
    };
    for (id, reported) in context.consensus().reported_levels() {
        match reported {
            Some(supported) if supported >= REQUIRED => level = level.min(supported),
            Some(_) => return Err(format!("node {id} does not support it; upgrade that node")),
            None if is_new => {}
            None => {
                return Err(format!(
                    "the version of node {id} is unknown; start it or remove it"
                ));
            }
        }
    }
    Ok(level)
}

/// Raises the level for an operator, and returns the level now.
pub(super) async fn raise(context: &Context, level: u32, until: Instant) -> Result<u32, Refused> {
    if level > u32::from(FEATURE_LEVEL_MAX) {
        let message = format!("this node supports feature levels up to {FEATURE_LEVEL_MAX}");
        return Err(Refused::new(Reason::Unsupported, message));
    }
    let current = tokio::task::block_in_place(|| of(context));
    if context.consensus().is_leader()
        && level > current.map_err(|error| storage_failed(context.storage(), &error))?
    {
        check_members(context, level).await?;
    }
    propose(context, level, until).await?;
    if level >= u32::from(farthing_ledger::billing::FEATURE_LEVEL) {
        super::billing::set_up(context, until).await?;
    }
    let level = tokio::task::block_in_place(|| of(context));
    level.map_err(|error| storage_failed(context.storage(), &error))
}

/// The state machine ignores a level below the current one.
async fn propose(context: &Context, level: u32, until: Instant) -> Result<(), Refused> {
    context.require_writable()?;
    let setting = Setting {
        setting: SETTING_FEATURE_LEVEL,
        reserved: 0,
        value: u64::from(level),
    };
    // The writes that free a nearly full disk wait for this one.
    let (access, priority) = (Access::own(context), Priority::Protective);
    let permit = context.admit(&access, priority, Setting::BYTES)?;
    let request = RequestBuilder::new(access.principal().as_bytes()).section(
        SectionKind::Configuration,
        1,
        &setting.to_bytes(),
    );
    context
        .propose(&access, permit, request, 1, priority, until)
        .await
        .map(drop)
}

/// A member that does not support the level would stop at its first entry.
async fn check_members(context: &Context, level: u32) -> Result<(), Refused> {
    for (id, supported) in context.consensus().supported_levels().await {
        let supported = supported.map_err(|cause| {
            let message =
                format!("cannot check the version of node {id} ({cause}); start it or remove it");
            Refused::new(Reason::MemberBehind, message)
        })?;
        if supported < level {
            let message = format!(
                "node {id} runs an older version; upgrade it before raising the feature level to {level}"
            );
            return Err(Refused::new(Reason::Unsupported, message));
        }
    }
    Ok(())
}
