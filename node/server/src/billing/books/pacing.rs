//! Reports can read for hours. While the node applies writes, they get an eighth of its CPUs.

use std::sync::Arc;
use std::time::{Duration, Instant};

use farthing_proto::error::{Reason, Refused};
use farthing_support::quota::Quota;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

const CPUS_PER_TURN: usize = 8;
/// Pages that may wait for a turn. Each takes one of the node's places for queries.
const WAITING_MAX: usize = 12;
/// How long a page reads before it ends.
pub(super) const PAGE_TIME: Duration = Duration::from_millis(100);
/// A stalled disk or a slow quorum makes a page long without using a CPU.
const WORK_MAX: Duration = Duration::from_millis(500);

pub(crate) struct Pacing {
    turns: Arc<Semaphore>,
    queue: Quota,
    cpus: usize,
}

/// The right to read one page.
pub(super) struct Turn {
    permit: OwnedSemaphorePermit,
    cpus: usize,
}

impl Pacing {
    pub(crate) fn new(cpus: usize) -> Self {
        Self {
            turns: Arc::new(Semaphore::new((cpus / CPUS_PER_TURN).max(1))),
            queue: Quota::new(WAITING_MAX),
            cpus,
        }
    }

    pub(super) async fn turn(&self, client: &str, until: Instant) -> Result<Turn, Refused> {
        let busy = || {
            Refused::new(Reason::Overloaded, "this node is busy with other reports")
                .with_retry_after(WORK_MAX)
        };
        let _place = self.queue.take(client, 1).ok_or_else(busy)?;
        let permit =
            tokio::time::timeout_at(until.into(), Arc::clone(&self.turns).acquire_owned()).await;
        Ok(Turn {
            permit: permit.ok().and_then(Result::ok).ok_or_else(busy)?,
            cpus: self.cpus,
        })
    }
}

impl Turn {
    /// On a small machine, the next page must wait. The response to this one does not.
    pub(super) fn end(self, work: Duration, had_writes: bool) {
        if had_writes && self.cpus < CPUS_PER_TURN {
            let pause = work.min(WORK_MAX) * (CPUS_PER_TURN - self.cpus) as u32 / self.cpus as u32;
            tokio::spawn(async move {
                tokio::time::sleep(pause).await;
                drop(self.permit);
            });
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn reports_yield_only_to_writes_on_a_small_machine() {
        let until = Instant::now() + Duration::from_secs(3_600);
        for (cpus, had_writes, pause_ms) in
            [(2, true, 300), (4, true, 100), (2, false, 0), (8, true, 0)]
        {
            let pacing = Pacing::new(cpus);
            pacing
                .turn("shop", until)
                .await
                .unwrap()
                .end(PAGE_TIME, had_writes);
            let began = tokio::time::Instant::now();
            pacing.turn("shop", until).await.unwrap();
            assert_eq!(began.elapsed().as_millis(), pause_ms, "{cpus} CPUs");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn one_client_cannot_fill_the_queue() {
        let (pacing, until) = (Pacing::new(2), Instant::now() + Duration::from_secs(3_600));
        let _running = pacing.turn("shop", until).await.unwrap();
        let mut waiting = Box::pin(futures::future::join_all(
            (0..WAITING_MAX * 4 / 5 + 1).map(|_| pacing.turn("shop", until)),
        ));
        assert!(futures::poll!(&mut waiting).is_pending());
        let next = futures::FutureExt::now_or_never(pacing.turn("shop", until));
        assert_eq!(
            next.unwrap().err().unwrap().reason,
            Some(Reason::Overloaded)
        );
        assert!(futures::poll!(Box::pin(pacing.turn("other", until))).is_pending());
    }
}
