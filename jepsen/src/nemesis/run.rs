//! Carries a plan out, step by step.

use std::future::poll_fn;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use rand::SeedableRng;
use rand::rngs::StdRng;
use tokio::task::{JoinHandle, block_in_place};
use tokio::time::{Instant, sleep_until};

use super::field::Field;
use super::names::{Name, Target};
use super::plan::Step;
use super::{
    clock, damage, disks, edges, failpoints, majority, members, network, operator, processes,
    secure, upgrade,
};

/// Starts a task that waits for processes and files. On a worker of the runtime that could stop its timers and sockets, and with
/// them every client, which would then be blamed for missing its deadline.
pub fn spawn(task: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
    let mut task = Box::pin(task);
    tokio::spawn(poll_fn(move |context| {
        block_in_place(|| task.as_mut().poll(context))
    }))
}

/// Carries out the steps of one nemesis. Each ends what it began, whatever comes.
pub async fn run(field: Arc<Field>, name: Name, steps: Vec<Step>, began: Instant) {
    for step in steps {
        sleep_until(began + step.at).await;
        if field.over.load(Ordering::Relaxed) {
            return;
        }
        let mut random = StdRng::seed_from_u64(step.seed);
        match name {
            Name::None => {}
            Name::Kill => processes::kill(&field, &step, &mut random).await,
            Name::Pause => processes::pause(&field, &step, &mut random).await,
            Name::Stdout => processes::block_output(&field, &step, &mut random).await,
            Name::Cpu => processes::squeeze(&field, &step, &mut random).await,
            Name::Partition => network::partition(&field, &step, &mut random).await,
            Name::Net => network::worsen(&field, &step, &mut random).await,
            Name::Clock => clock::jump(&field, &step, &mut random).await,
            Name::Amnesia => damage::amnesia(&field, &step, &mut random).await,
            Name::Wipe => damage::wipe(&field, &step, &mut random).await,
            Name::Stale => damage::restore(&field, &step, &mut random).await,
            Name::BitFlip | Name::Truncate | Name::Misplace => match step.target {
                Target::Majority | Target::All => {
                    majority::edit(&field, name, &step, &mut random).await;
                }
                _ => damage::edit(&field, name, &step, &mut random).await,
            },
            Name::PowerLoss => disks::cut_power(&field, &step, &mut random).await,
            Name::SyncError | Name::DiskFull | Name::ReadError | Name::SlowSync => {
                disks::break_disk(&field, name, &step, &mut random).await;
            }
            Name::Members => members::change(&field, &step, &mut random).await,
            Name::Storm => operator::storm(&field, &step, &mut random).await,
            Name::Certificates => secure::renew(&field, &step, &mut random).await,
            Name::Edges => edges::harm(&field, &step, &mut random).await,
            Name::Roles => secure::revoke(&field, &step, &mut random).await,
            Name::Upgrade => upgrade::roll(&field, &step, &mut random).await,
            Name::Snapshot => operator::snapshots(&field, &step, &mut random).await,
            Name::Failpoint => failpoints::hit(&field, &step, &mut random).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;
    use std::time::Duration;

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn clients_go_on_while_a_fault_waits() {
        let (answer, answered) = mpsc::sync_channel(1);
        let fault = super::spawn(async move {
            assert!(answered.recv_timeout(Duration::from_secs(10)).is_ok());
        });
        tokio::spawn(async move {
            tokio::time::sleep(Duration::from_millis(50)).await;
            answer.send(())
        });
        assert!(fault.await.is_ok());
    }
}
