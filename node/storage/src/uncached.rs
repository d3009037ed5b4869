//! A snapshot goes through the system's cache of files without staying there.
//!
//! It is as large as the state and is read once. Kept, it would push out what payments and questions need; and a virtual machine that gives
//! a gigabyte of memory back to its host holds up every sync meanwhile (`docs/internals/performance.md`). All of this is advice to the
//! system: where it is not taken, nothing else changes.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use super::throttle::Throttle;

/// Reads a file and leaves the cache as it was: what was there stays, which `fadvise` could not promise of files that the state shares.
pub(super) struct Passing {
    file: File,
    /// False once the system has said that it cannot.
    is_able: bool,
    throttle: Throttle,
}

impl Passing {
    pub(super) fn new(file: File, bytes_per_s: u64) -> Self {
        let is_able = cfg!(target_os = "linux");
        Self {
            file,
            is_able,
            throttle: Throttle::new(bytes_per_s),
        }
    }

    fn read_now(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.is_able
            && let Ok(count) = read_past_cache(&self.file, buffer)
        {
            return Ok(count);
        }
        // An error of the disk comes again here.
        self.is_able = false;
        self.file.read(buffer)
    }
}

impl Read for Passing {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.read_now(buffer)?;
        self.throttle.wait(count as u64);
        Ok(count)
    }
}

#[cfg(target_os = "linux")]
fn read_past_cache(file: &File, buffer: &mut [u8]) -> io::Result<usize> {
    use rustix::io::{ReadWriteFlags, preadv2};
    /// `RWF_DONTCACHE` of `preadv2(2)`, since Linux 6.14.
    const DONT_CACHE: ReadWriteFlags = ReadWriteFlags::from_bits_retain(0x80);
    /// Where the file's own position is.
    const HERE: u64 = u64::MAX;
    let buffers = &mut [io::IoSliceMut::new(buffer)];
    Ok(preadv2(file, buffers, HERE, DONT_CACHE)?)
}

#[cfg(not(target_os = "linux"))]
fn read_past_cache(_: &File, _: &mut [u8]) -> io::Result<usize> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Takes what is synced of a file out of the cache.
pub(super) fn forget(file: &File) {
    #[cfg(target_os = "linux")]
    let _ = rustix::fs::fadvise(file, 0, None, rustix::fs::Advice::DontNeed);
    #[cfg(not(target_os = "linux"))]
    let _ = file;
}

/// The same for all files of a directory.
pub(super) fn forget_all(dir: &Path) {
    let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
    for file in entries.filter_map(|entry| File::open(entry.path()).ok()) {
        forget(&file);
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    #[test]
    fn a_file_is_read_whole_also_when_the_way_of_reading_changes_in_its_middle() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("file");
        let bytes: Vec<u8> = (0..100_000_u32).flat_map(u32::to_le_bytes).collect();
        std::fs::write(&path, &bytes).unwrap();
        forget_all(dir.path());
        let mut passing = Passing::new(File::open(&path).unwrap(), u64::MAX);
        let mut read = vec![0; 150_001];
        read.chunks_mut(70_000)
            .for_each(|some| passing.read_exact(some).unwrap());
        passing.is_able = false;
        passing.read_to_end(&mut read).unwrap();
        assert!(read == bytes);
    }
}
