//! Reads a history line by line.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

use super::event::Event;

/// No line is longer; a final read is cut into parts well below.
const LINE_BYTES_MAX: u64 = 256 << 20;

/// Why a history cannot be read. It says nothing about the system.
#[derive(Debug, thiserror::Error)]
pub enum HistoryError {
    /// The file cannot be read.
    #[error("the history cannot be read: {0}")]
    Io(#[from] io::Error),
    /// A line is no event.
    #[error("line {line} is no event of a history: {error}")]
    Line {
        /// From 1.
        line: u64,
        /// What is wrong with it.
        error: serde_json::Error,
    },
    /// Indexes must be the line numbers, so that events can be found.
    #[error("line {line} has index {index}: lines are missing or out of order")]
    Index {
        /// From 1.
        line: u64,
        /// What it says.
        index: u64,
    },
    /// A line without an end.
    #[error("a line is longer than {LINE_BYTES_MAX} bytes")]
    LineTooLong,
}

/// The events of a history in order. A last line without a newline is a crash of the writer while it wrote: it is
/// left out.
#[derive(Debug)]
pub struct Reader<R> {
    source: R,
    line: Vec<u8>,
    next_index: u64,
}

impl Reader<BufReader<File>> {
    /// Opens a history.
    ///
    /// # Errors
    /// When the file cannot be opened.
    pub fn open(path: &Path) -> Result<Self, HistoryError> {
        Ok(Self::new(BufReader::new(File::open(path)?)))
    }
}

impl<R: BufRead> Reader<R> {
    /// Reads a history from any source.
    pub fn new(source: R) -> Self {
        Self {
            source,
            line: Vec::new(),
            next_index: 0,
        }
    }

    fn read_event(&mut self) -> Result<Option<Event>, HistoryError> {
        self.line.clear();
        let mut bounded = self.source.by_ref().take(LINE_BYTES_MAX);
        bounded.read_until(b'\n', &mut self.line)?;
        if !self.line.ends_with(b"\n") {
            return match bounded.limit() {
                0 => Err(HistoryError::LineTooLong),
                _ => Ok(None),
            };
        }
        let line = self.next_index + 1;
        let event = std::str::from_utf8(&self.line)
            .map_err(serde::de::Error::custom)
            .and_then(Event::parse)
            .map_err(|error| HistoryError::Line { line, error })?;
        let index = event.index;
        if index != self.next_index {
            return Err(HistoryError::Index { line, index });
        }
        self.next_index += 1;
        Ok(Some(event))
    }
}

impl<R: BufRead> Iterator for Reader<R> {
    type Item = Result<Event, HistoryError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.read_event().transpose()
    }
}

/// Every event of a history, for small ones.
///
/// # Errors
/// See [`HistoryError`].
pub fn read_all(path: &Path) -> Result<Vec<Event>, HistoryError> {
    Reader::open(path)?.collect()
}
