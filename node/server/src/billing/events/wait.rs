//! Long polling.

use std::time::{Duration, Instant};

use farthing_proto::access::Verb;
use farthing_proto::convert::consistency::Consistency;

use crate::billing::{Call, Failure, Views};
use crate::storage::Reader;

const WAIT_MAX: Duration = Duration::from_secs(5);
/// Pause after a scan without a match, so that an idle poll does not wake for every entry.
const PAUSE: Duration = Duration::from_millis(20);

pub(super) struct Page<T> {
    pub(super) events: Vec<T>,
    /// The last sequence examined.
    pub(super) last: u64,
    pub(super) newest: u64,
}

impl<T> Page<T> {
    pub(super) fn empty(reader: &Reader, after: u64) -> Self {
        Self {
            events: Vec::new(),
            last: after,
            newest: reader.applied().clock.sequence,
        }
    }
}

/// Scans new read views until one has events, has more than one scan covers, or reaches the sequence `until`.
pub(super) async fn poll<T>(
    call: &Call,
    mut after: u64,
    until: u64,
    wait_ms: u32,
    scan: impl Fn(&Call, &mut Views<'_>, u64) -> Result<Page<T>, Failure>,
) -> Result<Page<T>, Failure> {
    let _place = call.context.subscriber(&call.principal)?;
    let now = Instant::now();
    let end = now
        + Duration::from_millis(wait_ms.into())
            .min(WAIT_MAX)
            .min(call.until.saturating_duration_since(now) / 2);
    loop {
        // The key or the permissions may have been revoked during the wait.
        call.access.still().await?;
        let call = &Call::new(&call.context, call.access.clone(), call.until).await?;
        let reader = call.context.reader(Consistency::Stale, call.until).await?;
        let page = tokio::task::block_in_place(|| {
            scan(call, &mut Views::new(call, &reader, Verb::Follow), after)
        })?;
        call.rights.check_complete()?;
        if !page.events.is_empty() || page.last < page.newest || page.last >= until {
            return Ok(page);
        }
        call.context.require_fresh().await?;
        if Instant::now() >= end {
            return Ok(page);
        }
        let next = reader.applied_index() + 1;
        drop(reader);
        after = page.last;
        tokio::time::sleep(PAUSE).await;
        let state = call.context.consensus().state();
        tokio::select! {
            _ = tokio::time::timeout_at(end.into(), state.wait_applied(next)) => {}
            () = call.context.stopping() => return Ok(page),
        }
    }
}
