//! Files: one structured CloudEvent a line, in a directory, each file named after its first sequence.
//!
//! A batch counts once it is on the disk (fsync), so a file never holds less than what was reported. What a crash left of
//! a last line is cut off at the next start; damage anywhere else is an error, and nothing is overwritten.

mod append;
mod read;

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use self::append::Segment;
use crate::cloud_event::{CloudEvent, Origin};
use crate::delivery::Delivery;
use crate::error::Error;
use crate::sink::Sink;

pub(crate) use self::append::Lines;

/// Where and how files are written.
#[derive(Debug, Clone)]
pub struct Config {
    /// The directory; made if it is not there. Nothing else should write in it.
    pub dir: PathBuf,
    /// Bytes after which another file is begun, exceeded by one batch at most.
    pub file_bytes_max: u64,
    /// Events after which another file is begun, exceeded by one batch at most; `None`: only bytes count.
    pub file_events_max: Option<u64>,
}

/// The sink. See the module.
#[derive(Debug)]
pub struct Files {
    config: Config,
    origin: Origin,
    /// Held as long as the sink lives.
    _lock: DirLock,
    /// The file that is being written; `None` before the place was read, and after an error.
    segment: Option<Segment>,
    buffer: Vec<u8>,
    resumed_timestamp: Option<u64>,
}

impl Files {
    /// Opens the directory for one sink.
    ///
    /// # Errors
    /// [`Error::Fenced`] when another sink writes in it, [`Error::Permanent`] when it cannot be made or opened.
    pub fn open(config: Config, origin: Origin) -> Result<Files, Error> {
        Ok(Files {
            _lock: lock(&config.dir)?,
            config,
            origin,
            segment: None,
            buffer: Vec::new(),
            resumed_timestamp: None,
        })
    }

    /// The path of the file whose first sequence this is.
    fn path(&self, first: u64) -> PathBuf {
        self.config.dir.join(read::name(first))
    }

    fn check(&self) -> Result<(), Error> {
        self.segment
            .as_ref()
            .map_or(Ok(()), |segment| segment.lines.check())
    }

    fn write(&mut self, batch: &[Delivery]) -> Result<(), Error> {
        let Some(first) = batch.first() else {
            return Ok(());
        };
        // A new file would hide a loss in the current one.
        self.check()?;
        let is_full = |segment: &Segment| {
            segment.lines.bytes() >= self.config.file_bytes_max
                || self
                    .config
                    .file_events_max
                    .is_some_and(|most| segment.events >= most)
        };
        // What is taken out comes back only when all of it is on the disk.
        let mut segment = match self.segment.take() {
            Some(segment) if !is_full(&segment) => segment,
            _ => Segment {
                events: 0,
                lines: Lines::create(&self.path(first.sequence))?,
            },
        };
        self.buffer.clear();
        for delivery in batch {
            CloudEvent::new(&self.origin, delivery).write_structured(&mut self.buffer);
            self.buffer.push(b'\n');
        }
        segment.lines.append(&self.buffer)?;
        segment.events += batch.len() as u64;
        self.segment = Some(segment);
        Ok(())
    }
}

impl Sink for Files {
    fn kind(&self) -> &'static str {
        "file"
    }

    async fn resume(&mut self) -> Result<u64, Error> {
        let found = read::read(&self.config.dir, &self.origin)?;
        self.segment = found.newest;
        self.resumed_timestamp = found.timestamp;
        Ok(found.last)
    }

    fn resumed_timestamp(&self) -> Option<u64> {
        self.resumed_timestamp
    }

    async fn deliver(&mut self, batch: &[Delivery]) -> Result<(), Error> {
        // Nothing else runs on this task while the disk is waited for, and the stream has its own.
        self.write(batch)
    }

    async fn idle(&mut self) -> Result<(), Error> {
        self.check()
    }
}

/// Holds a directory until it is dropped.
#[derive(Debug)]
pub(crate) struct DirLock(File);

impl Drop for DirLock {
    fn drop(&mut self) {
        // Closing is not enough: a child that another thread is starting shares the open file, and with it the lock,
        // until it runs its program.
        let _ = self.0.unlock();
    }
}

/// Makes the directory and takes its lock, which the system lets go when the process ends, however it ends.
pub(crate) fn lock(dir: &Path) -> Result<DirLock, Error> {
    fs::create_dir_all(dir).map_err(|error| io_error("create directory", dir, &error))?;
    let path = dir.join("lock");
    let file = fs::OpenOptions::new()
        .create(true)
        .truncate(false)
        .write(true)
        .open(&path)
        .map_err(|error| io_error("open", &path, &error))?;
    match file.try_lock() {
        Ok(()) => Ok(DirLock(file)),
        Err(fs::TryLockError::WouldBlock) => Err(Error::Fenced {
            message: format!("another sink is writing to {}", dir.display()),
        }),
        Err(fs::TryLockError::Error(error)) => Err(io_error("lock", &path, &error)),
    }
}

/// A file that cannot be used. It is never tried again by itself: after a failed fsync nobody knows what the disk holds.
pub(crate) fn io_error(what: &str, path: &Path, error: &io::Error) -> Error {
    Error::permanent(
        format!("cannot {what} {}: {error}", path.display()),
        "free up space or fix the disk, then restart the sink: it resumes after the last event written",
    )
}
