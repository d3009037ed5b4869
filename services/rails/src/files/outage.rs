//! Keeps payouts away from a rail that cannot deliver files, and gives back the orders that are still in its queue.

use std::io::ErrorKind;
use std::sync::Mutex;

use futures::future::try_join_all;

use super::notify::News;
use super::orders::{Record, State, Waiting};
use super::records::{Chain, Key, load, queue_namespace, slots};
use super::{CONCURRENCY, Error, FileRail};
use crate::adapter::Now;
use crate::failure::{Class, Failure};
use crate::workflow::Progress;
use crate::workflow::select::OUTAGE;
use crate::workflow::worker::lock;

/// What one worker has seen. Another may still reach the bank.
#[derive(Debug, Clone)]
pub(super) struct Outage {
    pub(crate) failure: Failure,
    /// The payouts whose file was due by then have been woken.
    woken_until: Now,
}

impl FileRail {
    /// One poll of the sending side, which also finds out whether the rail works.
    pub(crate) async fn poll_outbox(&self, progress: &Mutex<Progress>) -> Result<(), Error> {
        let sent = async {
            self.probe().await?;
            self.send_due_files().await
        }
        .await;
        match &sent {
            Err(Error::Client(_) | Error::Conflict) => {}
            Err(error) => {
                let failure = Failure::new(
                    Class::RailDown,
                    OUTAGE,
                    format!("cannot deliver files: {error}"),
                );
                let woken_until = lock(&self.outage)
                    .get_or_insert(Outage {
                        failure,
                        woken_until: 0,
                    })
                    .woken_until;
                self.wake_overdue(woken_until, progress).await?;
            }
            Ok(()) => {
                let was_down = lock(&self.outage).is_some();
                if was_down && self.head().await?.value.staged.is_none() {
                    *lock(&self.outage) = None;
                }
            }
        }
        sent.and(self.watch_outbox().await)
    }

    /// Fails before orders enter a file that could not be delivered.
    async fn probe(&self) -> Result<(), Error> {
        self.at_bank(&self.settings.staging, |bank, path| bank.list(path))
            .await?;
        // An outbox that may not be listed can still take files.
        if self.settings.watch_outbox
            && let Err(error) = self
                .at_bank(&self.settings.outbox, |bank, path| bank.list(path))
                .await
            && matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory)
        {
            return Err(error.into());
        }
        Ok(())
    }

    /// Has workers look for another rail for the orders whose file is two polls late. Until then the outage has cost them nothing.
    async fn wake_overdue(
        &self,
        woken_until: Now,
        progress: &Mutex<Progress>,
    ) -> Result<(), Error> {
        let until = self
            .clock
            .now()
            .saturating_sub(2 * self.settings.poll_ms * 1_000_000);
        let mut queue = slots::<Waiting>(&*self.store, queue_namespace(&self.name)).await?;
        queue.retain(|slot| (woken_until..until).contains(&slot.value.due));
        for part in queue.chunks(CONCURRENCY) {
            try_join_all(
                part.iter()
                    .map(|slot| self.wake(&slot.value.order, progress)),
            )
            .await?;
        }
        if let Some(outage) = &mut *lock(&self.outage) {
            outage.woken_until = until;
        }
        Ok(())
    }

    async fn wake(&self, order: &str, progress: &Mutex<Progress>) -> Result<(), Error> {
        if let Some(record) = load::<Record>(&*self.store, Key::order(&self.name, order)).await? {
            self.notify(record.value.payout, order, News::Status, progress)
                .await?;
        }
        Ok(())
    }

    /// Filing an order writes the same record, so only one of the two can succeed.
    pub(super) async fn reject_if_queued(&self, order: &str) -> Result<(), Error> {
        let Some(outage) = lock(&self.outage).clone() else {
            return Ok(());
        };
        let found = load::<Record>(&*self.store, Key::order(&self.name, order)).await?;
        if let Some(mut record) = found.filter(|record| record.value.state == State::Queued) {
            record.value.state = State::Rejected(outage.failure);
            let mut chain = Chain::default();
            chain.put(&record);
            chain.commit(&*self.store).await?;
        }
        Ok(())
    }
}
