//! One thread writes. What comes while it does goes into the next batch, so that one sync is enough for many payments.

use farthing_client::edge::{AllowanceId, Lesson};
use farthing_ledger::{CreateTransferStatus, TransferId};
use tokio::sync::{mpsc, oneshot};

use super::tables::{Batch, Table, Tables};
use super::{Account, Store, StoreError, lookups, scorer};
use crate::accepted::Accepted;
use crate::answer::{Answer, Refusal};
use crate::key::{KeySpace, UsedKey};
use crate::lesson::Taught;
use crate::note::Note;
use crate::service::payees::Payees;

/// Calls that wait for the disk at most.
const JOBS_MAX: usize = 4_096;
/// Rows of one batch, about.
const ROWS_MAX: usize = 65_536;

/// What is to be written. `None` deletes a row.
#[derive(Debug)]
pub(crate) enum Write {
    Payment(Accepted),
    Allowance(AllowanceId, Option<Vec<u8>>),
    Prefix(AllowanceId, Option<Vec<u8>>),
    Apart(u64, CreateTransferStatus),
    Lesson(Taught),
    Note(Note),
    Scorer(scorer::Change),
    Account(Account),
    KeySpace(String, Option<KeySpace>),
    Payees(String, Payees),
    Key(TransferId, UsedKey),
    /// The ledger has another payment under this key.
    Conflict(TransferId),
    /// The encoded key and metadata of the payment with this sequence.
    Details(u64, Vec<u8>),
    Call(TransferId, Option<Vec<u8>>),
    Ending(TransferId, Option<Vec<u8>>),
    Unpaid(u64, Option<Vec<u8>>),
    /// Payments up to the first, and lessons up to the second, are needed no more.
    Forget(u64, u64),
}

impl Store {
    /// Starts the thread that writes.
    pub(crate) fn start(self) -> std::io::Result<Writer> {
        let (jobs, mut waiting) = mpsc::channel::<Job>(JOBS_MAX);
        let thread = std::thread::Builder::new().name("edge-store".into());
        let mut state = State {
            tables: self.tables,
            forgotten: (0, 0),
        };
        thread.spawn(move || {
            while let Some(first) = waiting.blocking_recv() {
                let (mut together, mut rows) = (vec![first], 0);
                while let Ok(next) = waiting.try_recv() {
                    rows += next.writes.len();
                    together.push(next);
                    if rows >= ROWS_MAX {
                        break;
                    }
                }
                if let Err(error) = state.write(&together) {
                    // Nobody knows what the disk holds now. Whoever waits hears of it, and the edge stops.
                    tracing::error!(%error, "cannot persist accepted payments; the edge must stop");
                    return;
                }
                for job in together {
                    let _ = job.done.send(());
                }
            }
        })?;
        Ok(Writer { jobs })
    }
}

struct State {
    tables: Tables,
    /// As in the last [`Write::Forget`].
    forgotten: (u64, u64),
}

impl State {
    fn write(&mut self, jobs: &[Job]) -> Result<(), StoreError> {
        let tables = self.tables.clone();
        let mut batch = tables.batch();
        for write in jobs.iter().flat_map(|job| &job.writes) {
            self.add(&mut batch, write)?;
        }
        batch.commit()
    }

    fn add(&mut self, batch: &mut Batch<'_>, write: &Write) -> Result<(), StoreError> {
        let mut put =
            |table, sequence: u64, row: &[u8]| batch.put(table, &sequence.to_be_bytes(), row);
        match write {
            Write::Payment(accepted) => {
                put(Table::Payments, accepted.sequence, &accepted.to_bytes())
            }
            Write::Apart(sequence, status) => {
                put(Table::Apart, *sequence, &status.code().to_le_bytes())
            }
            Write::Details(sequence, row) => put(Table::Details, *sequence, row),
            Write::Note(note) => put(Table::Notes, note.sequence, &note.to_bytes()),
            Write::Lesson(taught) => {
                put(Table::Lessons, taught.row.sequence, &taught.to_bytes());
                if taught.row.lesson == Lesson::Fraud {
                    lookups::put_report(batch, taught.row.transfer);
                }
            }
            Write::Allowance(id, row) => {
                batch.set(Table::Allowances, &id.0.to_be_bytes(), row.as_deref())
            }
            Write::Prefix(id, row) => {
                batch.set(Table::Prefixes, &id.0.to_be_bytes(), row.as_deref())
            }
            Write::Call(id, row) => batch.set(Table::Calls, &id.0.to_be_bytes(), row.as_deref()),
            Write::Ending(id, row) => {
                batch.set(Table::Endings, &id.0.to_be_bytes(), row.as_deref())
            }
            Write::Unpaid(sequence, row) => {
                batch.set(Table::Unpaid, &sequence.to_be_bytes(), row.as_deref())
            }
            Write::Account(account) => lookups::put_account(batch, account),
            Write::KeySpace(principal, space) => {
                lookups::put_key_space(batch, principal, space.as_ref())
            }
            Write::Payees(principal, payees) => lookups::put_payees(batch, principal, payees),
            Write::Key(id, used) => lookups::put_key(batch, id.0, used),
            Write::Conflict(id) => {
                if let Some(UsedKey::Payment(mut paid)) =
                    lookups::Lookups(self.tables.clone()).key(*id)?
                {
                    paid.answer = Answer::refused(Refusal::IdTaken);
                    lookups::put_key(batch, id.0, &UsedKey::Payment(paid));
                }
            }
            Write::Scorer(change) => change.put(batch),
            Write::Forget(paid, learned) => {
                let (was_paid, was_learned) =
                    std::mem::replace(&mut self.forgotten, (*paid, *learned));
                for table in [Table::Payments, Table::Apart, Table::Details] {
                    batch.forget(table, was_paid, *paid);
                }
                for table in [Table::Lessons, Table::Marks] {
                    batch.forget(table, was_learned, *learned);
                }
                batch.forget(Table::Notes, was_paid.min(was_learned), *paid.min(learned));
            }
        }
        Ok(())
    }
}

struct Job {
    writes: Vec<Write>,
    done: oneshot::Sender<()>,
}

/// Writes to the directory. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Writer {
    jobs: mpsc::Sender<Job>,
}

/// The disk failed: nothing more is written, and the process must end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("cannot persist accepted payments")]
pub struct Lost;

/// A place in the queue: whoever has one can write without waiting, so a decision need not be taken back.
pub(crate) struct Turnstile<'a>(mpsc::Permit<'a, Job>);

impl Writer {
    pub(crate) async fn place(&self) -> Result<Turnstile<'_>, Lost> {
        self.jobs.reserve().await.map(Turnstile).map_err(|_| Lost)
    }

    /// Resolves when it is on disk, and everything that was sent before.
    pub(crate) async fn write(&self, writes: Vec<Write>) -> Result<(), Lost> {
        self.place().await?.write(writes).await
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.jobs.is_closed()
    }
}

impl Turnstile<'_> {
    /// Takes its place in the queue at once; the result resolves when it is on disk.
    pub(crate) fn write(
        self,
        writes: Vec<Write>,
    ) -> impl Future<Output = Result<(), Lost>> + use<> {
        let (done, written) = oneshot::channel();
        self.0.send(Job { writes, done });
        async move { written.await.map_err(|_| Lost) }
    }
}
