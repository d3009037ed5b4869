//! Limits on the time and the rows that a page reads.

use std::time::Duration;

use farthing_client::Error;
use futures::{Stream, StreamExt as _};
use tokio::time::{Instant, timeout_at};

/// How long to read, and how many rows.
#[derive(Clone, Copy)]
pub(super) struct Budget {
    pub(super) time: Duration,
    pub(super) rows: usize,
}

impl Budget {
    /// A page that shows one report.
    pub(super) const REPORT: Self = Self::new(10, 2_000);
    /// A section of a page.
    pub(super) const SECTION: Self = Self::new(3, 400);
    /// Proxies commonly time out after a minute.
    pub(super) const EXPORT: Self = Self::new(50, 50_000);

    const fn new(seconds: u64, rows: usize) -> Self {
        Self {
            time: Duration::from_secs(seconds),
            rows,
        }
    }

    /// Reads rows until they end or the budget does.
    pub(super) async fn read<T>(
        self,
        rows: impl Stream<Item = Result<T, Error>>,
    ) -> Result<Rows<T>, Error> {
        let deadline = Instant::now() + self.time;
        let (mut stream, mut rows) = (std::pin::pin!(rows), Vec::new());
        let end = loop {
            match timeout_at(deadline, stream.next()).await {
                Err(_) => break End::OutOfTime,
                Ok(None) => break End::Complete,
                Ok(Some(row)) => match row? {
                    _ if rows.len() == self.rows => break End::TooManyRows,
                    row => rows.push(row),
                },
            }
        };
        Ok(Rows { rows, end })
    }
}

/// Why reading stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    Complete,
    OutOfTime,
    TooManyRows,
}

pub(super) struct Rows<T> {
    pub(super) rows: Vec<T>,
    pub(super) end: End,
}
