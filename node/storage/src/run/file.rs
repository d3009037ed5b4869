//! Sorted files on their way into a family.

use std::fs::File;
use std::io::Read as _;
use std::path::PathBuf;

use rocksdb::{Options, SstFileWriter};

use super::super::database::Database;
use super::super::error::Error;
use super::pace::Pace;

/// Bytes that are read back at a time: a sync of the log waits behind little.
const WARM_BYTES: usize = 256 << 10;

/// Rows of one family in ascending order, as one or more files. A family without rows has none.
pub(crate) struct RunFile<'o> {
    options: &'o Options,
    path: Box<dyn Fn(usize) -> PathBuf + 'o>,
    open: Option<SstFileWriter<'o>>,
    paths: Vec<PathBuf>,
    bytes: usize,
    bytes_max: usize,
}

impl<'o> RunFile<'o> {
    /// Files of about `bytes_max` bytes before compression. Several files are right only where families do not
    /// overlap; each file of another family is one more place to look.
    pub(crate) fn new(
        options: &'o Options,
        bytes_max: usize,
        path: impl Fn(usize) -> PathBuf + 'o,
    ) -> Self {
        Self {
            options,
            path: Box::new(path),
            open: None,
            paths: vec![],
            bytes: 0,
            bytes_max,
        }
    }

    fn writer(
        &mut self,
        bytes: usize,
        pace: &mut Pace<'_>,
    ) -> Result<&mut SstFileWriter<'o>, Error> {
        pace.wrote(bytes)?;
        if self.bytes > self.bytes_max {
            self.close()?;
        }
        self.bytes += bytes;
        if self.open.is_none() {
            let path = (self.path)(self.paths.len());
            let writer = SstFileWriter::create(self.options);
            writer
                .open(&path)
                .map_err(Error::database("begin a run file"))?;
            self.paths.push(path);
            self.open = Some(writer);
        }
        self.open
            .as_mut()
            .ok_or_else(|| Error::Broken("a run file is not open".into()))
    }

    #[inline]
    pub(crate) fn put(
        &mut self,
        key: &[u8],
        value: &[u8],
        pace: &mut Pace<'_>,
    ) -> Result<(), Error> {
        self.writer(key.len() + value.len(), pace)?
            .put(key, value)
            .map_err(Error::database("write a run file"))
    }

    pub(crate) fn delete(&mut self, key: &[u8], pace: &mut Pace<'_>) -> Result<(), Error> {
        self.writer(key.len(), pace)?
            .delete(key)
            .map_err(Error::database("write a run file"))
    }

    /// Deletes the keys from `from` up to but excluding `end`.
    pub(crate) fn delete_range(
        &mut self,
        from: &[u8],
        end: &[u8],
        pace: &mut Pace<'_>,
    ) -> Result<(), Error> {
        self.writer(from.len() + end.len(), pace)?
            .delete_range(from, end)
            .map_err(Error::database("write a run file"))
    }

    fn close(&mut self) -> Result<(), Error> {
        let _in_flight = crate::disk::InFlight::begin();

        self.bytes = 0;
        match self.open.take() {
            // Synced by RocksDB before it returns.
            Some(mut writer) => writer
                .finish()
                .map_err(Error::database("finish a run file")),
            None => Ok(()),
        }
    }

    /// The finished files, synced.
    pub(crate) fn finish(mut self) -> Result<Vec<PathBuf>, Error> {
        self.close()?;
        Ok(self.paths)
    }
}

/// Reads finished files into the system's cache, out of which RocksDB throws what it writes. Their rows are the newest: whoever found
/// a hundred of them in the window a moment ago would wait for a hundred reads of the disk once the run is committed.
pub(crate) fn warm(files: &[PathBuf], pace: &mut Pace<'_>) -> Result<(), Error> {
    let mut buffer = vec![0; WARM_BYTES];
    for path in files {
        // Nothing depends on it: what cannot be read is found by whoever needs it.
        let Ok(mut file) = File::open(path) else {
            continue;
        };
        // No reading ahead, which would come in megabytes.
        #[cfg(target_os = "linux")]
        let _ = rustix::fs::fadvise(&file, 0, None, rustix::fs::Advice::Random);
        while file.read(&mut buffer).is_ok_and(|count| count > 0) {
            pace.check()?;
        }
    }
    Ok(())
}

/// Lets finished files into a family, all by one manifest edit.
pub(crate) fn ingest(
    database: &Database,
    family: &'static str,
    files: &[PathBuf],
) -> Result<(), Error> {
    if files.is_empty() {
        Ok(())
    } else {
        database.ingest(family, files)
    }
}

/// Compresses at once what a compaction would otherwise compress later.
pub(super) fn use_zstandard(options: &mut Options) {
    options.set_compression_type(rocksdb::DBCompressionType::Zstd);
    options.set_compression_options(0, 1, 0, 0);
}
