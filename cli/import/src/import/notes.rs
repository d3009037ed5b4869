//! The description and metadata of each payment in the spool, in a temporary file of their own.

use std::fs::File;
use std::io::{BufWriter, Write};
use std::ops::Range;
use std::os::unix::fs::FileExt;

use farthing_ledger::billing::Notes;

use super::spool::temporary;
use crate::failure::{Code, Failure};

#[derive(Debug)]
pub(super) struct NotesFile {
    file: BufWriter<File>,
    /// Where each payment's notes start, and where the last ones end.
    offsets: Vec<usize>,
}

impl NotesFile {
    pub(super) fn new() -> Result<Self, Failure> {
        Ok(Self {
            file: BufWriter::new(tempfile::tempfile().map_err(temporary)?),
            offsets: vec![0],
        })
    }

    /// Appends encoded [`Notes`]. They can be read after [`Self::flush`].
    pub(super) fn push(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        self.offsets
            .push(self.offsets[self.offsets.len() - 1] + bytes.len());
        self.file.write_all(bytes).map_err(temporary)
    }

    pub(super) fn flush(&mut self) -> Result<(), Failure> {
        self.file.flush().map_err(temporary)
    }

    pub(super) fn size_bytes(&self, index: usize) -> usize {
        self.offsets[index + 1] - self.offsets[index]
    }

    /// Visits the notes of consecutive payments, each with its index.
    pub(super) fn each(
        &self,
        indexes: Range<usize>,
        mut visit: impl FnMut(usize, Notes<'_>),
    ) -> Result<(), Failure> {
        let start = self.offsets[indexes.start];
        let mut bytes = vec![0; self.offsets[indexes.end] - start];
        self.file
            .get_ref()
            .read_exact_at(&mut bytes, start as u64)
            .map_err(temporary)?;
        for index in indexes {
            let notes =
                Notes::from_bytes(&bytes[self.offsets[index] - start..][..self.size_bytes(index)]);
            visit(
                index,
                notes.ok_or_else(|| Failure::new(Code::Io, "a temporary file is corrupt"))?,
            );
        }
        Ok(())
    }
}
