//! Sends the phases of a run, by callers that wait for their answers or by a clock that does not.

use std::sync::Arc;
use std::time::{Duration, Instant};

use farthing_client::Client;
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, mpsc};
use tokio::task::JoinSet;

use super::options::BenchOptions;
use super::shape::{Phase, Shape};
use super::tally::Tally;
use super::workload::Workload;
use crate::failure::{Code, Failure};

/// A ramp that is so late has found what the cluster does not keep up with.
const RAMP_LATE_MAX: Duration = Duration::from_secs(3);

/// What all phases of a run share.
#[derive(Clone, Debug)]
pub(super) struct Load {
    pub(super) clients: Arc<[Client]>,
    pub(super) workload: Arc<Workload>,
    pub(super) tally: Arc<Tally>,
    /// Transfers in a call.
    pub(super) call_size: u64,
    /// Calls under way at most, by all clients.
    pub(super) calls_max: u64,
    pub(super) shape: Shape,
}

impl Load {
    pub(super) fn new(
        options: &BenchOptions,
        clients: Arc<[Client]>,
        workload: Arc<Workload>,
        phases: usize,
    ) -> Self {
        Self {
            clients,
            workload,
            tally: Arc::new(Tally::new(phases)),
            call_size: options.call_size(),
            calls_max: options.calls_max(),
            shape: options.shape,
        }
    }

    /// Sends everything and returns when the last call was answered. `on_phase` is told after each phase, while the next
    /// one begins when it has a rate.
    pub(super) async fn run(
        &self,
        phases: &[Phase],
        mut on_phase: impl AsyncFnMut(),
    ) -> Result<(), Failure> {
        if phases.iter().any(|phase| phase.rate.is_some()) {
            return self.offer(phases.to_vec(), on_phase).await;
        }
        for (number, phase) in phases.iter().enumerate() {
            self.work_off(number, phase).await?;
            on_phase().await;
        }
        Ok(())
    }

    /// Closed loop: each caller sends its next call when it has the answer to the last one.
    async fn work_off(&self, number: usize, phase: &Phase) -> Result<(), Failure> {
        let began = Instant::now();
        let part = self.workload.begin(phase.count, phase.time, phase.hot);
        let mut callers = JoinSet::new();
        for (caller, client) in (0..self.calls_max).zip(self.clients.iter().cycle()) {
            let (load, client) = (self.clone(), client.clone());
            callers.spawn(async move {
                let mut rng = load.workload.rng(number as u64, caller);
                while !load.tally.is_over()
                    && let Some(stretch) = load.workload.take(&part, load.call_size)
                {
                    let call = load.workload.call(stretch, &part, &mut rng);
                    let answer = call.send(&client, Instant::now()).await;
                    load.tally.record(number, answer);
                }
            });
        }
        while let Some(ended) = callers.join_next().await {
            ended.map_err(|error| {
                Failure::new(Code::Internal, "a caller task failed").because(error)
            })?;
        }
        self.tally.lasted(number, began);
        Ok(())
    }

    /// Open loop: calls are due by the clock, whatever the answers take, and latency counts from then. A call that finds
    /// as many under way as may be is late, and so are all behind it: their latency says so.
    async fn offer(
        &self,
        phases: Vec<Phase>,
        mut on_phase: impl AsyncFnMut(),
    ) -> Result<(), Failure> {
        let (load, runtime) = (self.clone(), Handle::current());
        let (ended, mut ends) = mpsc::channel(phases.len().max(1));
        // A thread of its own: timers of the runtime are a millisecond late.
        let clock = tokio::task::spawn_blocking(move || load.keep_time(&phases, &runtime, &ended));
        while ends.recv().await.is_some() {
            on_phase().await;
        }
        clock
            .await
            .map_err(|error| Failure::new(Code::Internal, "the timer failed").because(error))
    }

    /// The thread that keeps the time. Tells after each phase that it has ended.
    fn keep_time(&self, phases: &[Phase], runtime: &Handle, ended: &mpsc::Sender<()>) {
        let room = Arc::new(Semaphore::new(self.calls_max as usize));
        let mut begins = Instant::now();
        for (number, phase) in phases.iter().enumerate() {
            let goes_on = self.offer_phase(number, phase, begins, runtime, &room);
            begins += offset(phase.count, phase.rate.unwrap_or(u64::MAX));
            // Nobody may listen any more: then the run is over.
            if ended.blocking_send(()).is_err() || !goes_on {
                break;
            }
        }
        // All permits are back when all calls are answered.
        let all = u32::try_from(self.calls_max).unwrap_or(u32::MAX);
        drop(runtime.block_on(room.acquire_many(all)));
    }

    /// False when there is no use in going on.
    fn offer_phase(
        &self,
        number: usize,
        phase: &Phase,
        begins: Instant,
        runtime: &Handle,
        room: &Arc<Semaphore>,
    ) -> bool {
        let part = self.workload.begin(phase.count, phase.time, phase.hot);
        let mut rng = self.workload.rng(number as u64, 0);
        let mut clients = self.clients.iter().cycle();
        while let Some(stretch) = self.workload.take(&part, self.call_size) {
            let call = self.workload.call(stretch, &part, &mut rng);
            let due = begins + offset(part.place(stretch), phase.rate.unwrap_or(u64::MAX));
            std::thread::sleep(due.saturating_duration_since(Instant::now()));
            let is_lost = self.shape == Shape::Ramp && due.elapsed() > RAMP_LATE_MAX;
            let permit = runtime.block_on(Arc::clone(room).acquire_owned());
            let (Ok(permit), Some(client)) = (permit, clients.next().cloned()) else {
                return false;
            };
            if is_lost || self.tally.is_over() {
                return false;
            }
            let tally = Arc::clone(&self.tally);
            runtime.spawn(async move {
                tally.record(number, call.send(&client, due).await);
                drop(permit);
            });
        }
        true
    }
}

/// When something is due after the begin, at so many a second.
fn offset(place: u64, rate: u64) -> Duration {
    let ns = u128::from(place) * 1_000_000_000 / u128::from(rate.max(1));
    Duration::from_nanos(u64::try_from(ns).unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn calls_are_due_by_the_rate() {
        assert_eq!(offset(0, 7), Duration::ZERO);
        assert_eq!(offset(500, 1_000), Duration::from_millis(500));
        assert_eq!(offset(1 << 40, 1 << 30), Duration::from_secs(1 << 10));
    }
}
