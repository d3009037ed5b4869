//! How far a verification is.

use crate::error::Error;

/// The current step.
#[derive(Clone, Copy, Default, Debug)]
pub struct Progress {
    pub phase: &'static str,
    pub rows_checked: u64,
    /// 0 if it is not known.
    pub rows_total: u64,
}

/// Told the progress and the size of each row. An error ends the verification.
type Observer<'a> = &'a mut dyn FnMut(&Progress, u64) -> Result<(), Error>;

/// Counts the rows of each step for an observer.
pub struct Watch<'a> {
    progress: Progress,
    observer: Observer<'a>,
}

impl<'a> Watch<'a> {
    pub fn new(observer: Observer<'a>) -> Self {
        Self {
            progress: Progress::default(),
            observer,
        }
    }

    pub(super) fn begin(&mut self, phase: &'static str, rows_checked: u64, rows_total: u64) {
        self.progress = Progress {
            phase,
            rows_checked,
            rows_total,
        };
    }

    pub(super) fn row(&mut self, bytes: u64) -> Result<(), Error> {
        self.progress.rows_checked += 1;
        self.pace(bytes)
    }

    /// For a row that the step's total does not count.
    pub(super) fn pace(&mut self, bytes: u64) -> Result<(), Error> {
        (self.observer)(&self.progress, bytes)
    }
}
