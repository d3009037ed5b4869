//! What was accepted, on this machine's disk before anybody is told. One thread writes; what comes while it does travels together in
//! the next transaction, so that one sync is enough for many payments.

mod lookups;
pub(crate) mod scorer;
mod unpaid;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use farthing_client::edge::{AllowanceId, Lesson};
use farthing_ledger::CreateTransferStatus;
use redb::{Database, Durability, ReadableDatabase as _, ReadableTable as _, TableDefinition};
use tokio::sync::{mpsc, oneshot};

pub(crate) use self::lookups::{Account, Lookups, UsedKey};
use crate::accepted::Accepted;
use crate::lesson::Taught;
use crate::note::Note;

/// Rows of [`Accepted`] by sequence.
const PAYMENTS: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("payments");
/// Sequences of payments that the ledger refused or had already, with its status.
const APART: TableDefinition<'_, u64, u32> = TableDefinition::new("apart");
/// Rows of [`Taught`] by sequence, which they share with the payments.
const LESSONS: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("lessons");
/// Rows of [`Note`] by the sequence of their payment or feedback.
const NOTES: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("notes");
const ALLOWANCES: TableDefinition<'_, u128, &[u8]> = TableDefinition::new("allowances");
const ABOUT: TableDefinition<'_, &str, &[u8]> = TableDefinition::new("about");

/// Version of all of the above.
const VERSION: &[u8] = b"1";
/// Calls that wait for the disk at most.
const JOBS_MAX: usize = 4_096;
/// Rows of one transaction, about.
const ROWS_MAX: usize = 65_536;

/// Why the disk cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The library says why; a directory that another process uses is among the reasons.
    #[error("{0}")]
    Disk(#[from] redb::Error),
    /// The directory cannot be made.
    #[error("{0}")]
    Io(#[from] std::io::Error),
    /// Another edge's, or of another version.
    #[error("it belongs to edge {found:?}, expected {expected:?}")]
    Other {
        /// What is in the directory.
        found: String,
        /// What was expected there.
        expected: String,
    },
    /// A row that cannot be read.
    #[error("cannot read row {0}")]
    Damaged(String),
}

macro_rules! from {
    ($($error:ident),+) => {
        $(impl From<redb::$error> for StoreError {
            fn from(error: redb::$error) -> Self {
                Self::Disk(error.into())
            }
        })+
    };
}

from!(
    DatabaseError,
    TransactionError,
    TableError,
    StorageError,
    CommitError,
    SetDurabilityError
);

/// What is to be written.
#[derive(Debug)]
pub(crate) enum Write {
    Payment(Accepted),
    /// `None`: it is over.
    Allowance(AllowanceId, Option<Vec<u8>>),
    Apart(u64, CreateTransferStatus),
    Lesson(Taught),
    Note(Note),
    Scorer(scorer::Change),
    Account(Account),
    Key(UsedKey),
    /// The encoded key and metadata of the payment with this sequence.
    Details(u64, Vec<u8>),
    /// The hash of the metadata that the key with this id was used with.
    Metadata(u128, u64),
    /// `None`: it is booked or cancelled.
    Unpaid(u64, Option<Vec<u8>>),
    /// Payments up to the first, and lessons up to the second, are needed no more.
    Forget(u64, u64),
}

/// Everything that was there at the start.
#[derive(Debug, Default)]
pub(crate) struct Kept {
    pub(crate) allowances: Vec<Vec<u8>>,
    /// Whether each went another way than through a turn.
    pub(crate) payments: Vec<(Accepted, bool)>,
    pub(crate) lessons: Vec<Taught>,
    pub(crate) notes: BTreeMap<u64, Note>,
}

/// The directory of an edge.
pub(crate) struct Store {
    database: Arc<Database>,
}

impl Store {
    /// Opens the directory, or makes it; `name` is the edge's identity, and the result also holds what it signs rights with.
    pub(crate) fn open(
        dir: &Path,
        name: &str,
        cache_bytes: usize,
    ) -> Result<(Self, [u8; 32]), StoreError> {
        std::fs::create_dir_all(dir)?;
        let database = redb::Builder::new()
            .set_cache_size(cache_bytes)
            .create(dir.join("edge.redb"))?;
        let transaction = database.begin_write()?;
        let mut seed = [0; 32];
        getrandom::fill(&mut seed).map_err(|error| std::io::Error::other(error.to_string()))?;
        {
            let mut about = transaction.open_table(ABOUT)?;
            for (key, own) in [("version", VERSION), ("name", name.as_bytes())] {
                let found = about.get(key)?.map(|found| found.value().to_vec());
                match found {
                    Some(found) if found != own => {
                        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
                        return Err(StoreError::Other {
                            found: text(&found),
                            expected: text(own),
                        });
                    }
                    Some(_) => {}
                    None => {
                        about.insert(key, own)?;
                    }
                }
            }
            let found = about.get("seed")?.map(|found| found.value().to_vec());
            match found.as_deref().map(<[u8; 32]>::try_from) {
                Some(Ok(found)) => seed = found,
                Some(Err(_)) => return Err(StoreError::Damaged("about/seed".to_owned())),
                None => {
                    about.insert("seed", seed.as_slice())?;
                }
            }
            transaction.open_table(PAYMENTS)?;
            transaction.open_table(APART)?;
            transaction.open_table(LESSONS)?;
            transaction.open_table(NOTES)?;
            transaction.open_table(ALLOWANCES)?;
            lookups::create(&transaction)?;
            unpaid::create(&transaction)?;
            scorer::create(&transaction)?;
        }
        transaction.commit()?;
        let database = Arc::new(database);
        Ok((Self { database }, seed))
    }

    pub(crate) fn read(&self) -> Result<Kept, StoreError> {
        let transaction = self.database.begin_read()?;
        let (payments, apart) = (
            transaction.open_table(PAYMENTS)?,
            transaction.open_table(APART)?,
        );
        let mut kept = Kept::default();
        for row in transaction.open_table(ALLOWANCES)?.iter()? {
            kept.allowances.push(row?.1.value().to_vec());
        }
        for row in payments.iter()? {
            let (sequence, bytes) = row?;
            let sequence = sequence.value();
            let bytes = bytes.value().try_into();
            let bytes = bytes.map_err(|_| StoreError::Damaged(format!("payments/{sequence}")))?;
            let is_apart = apart.get(sequence)?.is_some();
            let accepted = Accepted::from_bytes(sequence, bytes);
            kept.payments.push((accepted, is_apart));
        }
        for row in transaction.open_table(LESSONS)?.iter()? {
            let (sequence, bytes) = row?;
            let taught = Taught::from_bytes(bytes.value());
            let damaged = || StoreError::Damaged(format!("lessons/{}", sequence.value()));
            kept.lessons.push(taught.ok_or_else(damaged)?);
        }
        for row in transaction.open_table(NOTES)?.iter()? {
            let (sequence, bytes) = row?;
            let damaged = || StoreError::Damaged(format!("notes/{}", sequence.value()));
            let note = Note::from_bytes(bytes.value()).ok_or_else(damaged)?;
            kept.notes.insert(note.sequence, note);
        }
        Ok(kept)
    }

    /// Starts the thread that writes.
    pub(crate) fn start(self) -> std::io::Result<Writer> {
        let (jobs, mut waiting) = mpsc::channel::<Job>(JOBS_MAX);
        let database = self.database;
        let thread = std::thread::Builder::new().name("edge-store".into());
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
                if let Err(error) = write(&database, &together) {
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

fn write(database: &Database, jobs: &[Job]) -> Result<(), StoreError> {
    if jobs.iter().all(|job| job.writes.is_empty()) {
        return Ok(());
    }
    let mut transaction = database.begin_write()?;
    transaction.set_durability(Durability::Immediate)?;
    {
        let mut payments = transaction.open_table(PAYMENTS)?;
        let mut apart = transaction.open_table(APART)?;
        let mut lessons = transaction.open_table(LESSONS)?;
        let mut notes = transaction.open_table(NOTES)?;
        let mut allowances = transaction.open_table(ALLOWANCES)?;
        let mut details = transaction.open_table(unpaid::DETAILS)?;
        for write in jobs.iter().flat_map(|job| &job.writes) {
            match write {
                Write::Payment(accepted) => {
                    payments.insert(accepted.sequence, accepted.to_bytes().as_slice())?;
                }
                Write::Allowance(id, Some(saved)) => {
                    allowances.insert(id.0, saved.as_slice())?;
                }
                Write::Allowance(id, None) => {
                    allowances.remove(id.0)?;
                }
                Write::Apart(sequence, status) => {
                    apart.insert(*sequence, status.code())?;
                }
                Write::Lesson(taught) => {
                    lessons.insert(taught.row.sequence, taught.to_bytes().as_slice())?;
                    if taught.row.lesson == Lesson::Fraud {
                        lookups::put_report(&transaction, taught.row.transfer)?;
                    }
                }
                Write::Account(account) => lookups::put_account(&transaction, account)?,
                Write::Key(used) => lookups::put_key(&transaction, used, lookups::KEYS_MAX)?,
                Write::Details(sequence, bytes) => {
                    details.insert(*sequence, bytes.as_slice())?;
                }
                Write::Metadata(id, hash) => lookups::put_metadata(&transaction, *id, *hash)?,
                Write::Unpaid(sequence, row) => {
                    unpaid::put(&transaction, *sequence, row.as_deref())?
                }
                Write::Note(note) => {
                    notes.insert(note.sequence, note.to_bytes().as_slice())?;
                }
                Write::Scorer(change) => change.put(&transaction)?,
                Write::Forget(paid, learned) => {
                    scorer::forget(&transaction, *learned)?;
                    notes.retain_in(..=u64::min(*paid, *learned), |_, _| false)?;
                    lessons.retain_in(..=*learned, |_, _| false)?;
                    payments.retain_in(..=*paid, |_, _| false)?;
                    apart.retain_in(..=*paid, |_, _| false)?;
                    details.retain_in(..=*paid, |_, _| false)?;
                }
            }
        }
    }
    transaction.commit()?;
    Ok(())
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
