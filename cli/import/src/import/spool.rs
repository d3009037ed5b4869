//! The parsed payments, in an unnamed temporary file.
//!
//! The checks and the booking all read this copy. The input is therefore parsed once, memory does not grow with it,
//! and an edit of the input after the checks cannot reach the ledger.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use xxhash_rust::xxh3::xxh3_64;

use crate::failure::Failure;

/// Items in one request.
pub(super) const BATCH_ITEMS: usize = 8_189;
const PAYMENT_BYTES: usize = 90;
const STATE_OFFSET: usize = PAYMENT_BYTES - 1;
const BUFFER_BYTES: usize = 128 * 1024;
/// Each part is an open file, and a join has two sets of them. Past this many, the parts grow instead.
const PARTS_MAX: u64 = 256;

/// What the checks found out about a payment. Only new ones are sent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum State {
    #[default]
    New = 0,
    /// Equal to a booked transfer or an earlier row.
    Existing = 1,
    /// Has the id of a booked transfer or an earlier row, but other values.
    Changed = 2,
}

/// A valid row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Payment {
    pub(super) id: u128,
    pub(super) debit: u128,
    pub(super) credit: u128,
    pub(super) amount: u128,
    pub(super) time_ns: u64,
    pub(super) line: u64,
    /// The id as a spreadsheet would read it: 42 for `0042`. Less than `u64::MAX`.
    pub(super) number: Option<u64>,
    /// `debit` is the account of the payee column, and `credit` that of the payer column.
    pub(super) is_refund: bool,
    pub(super) state: State,
}

impl Payment {
    fn to_bytes(self) -> [u8; PAYMENT_BYTES] {
        let mut bytes = [0; PAYMENT_BYTES];
        bytes[..16].copy_from_slice(&self.id.to_le_bytes());
        bytes[16..32].copy_from_slice(&self.debit.to_le_bytes());
        bytes[32..48].copy_from_slice(&self.credit.to_le_bytes());
        bytes[48..64].copy_from_slice(&self.amount.to_le_bytes());
        bytes[64..72].copy_from_slice(&self.time_ns.to_le_bytes());
        bytes[72..80].copy_from_slice(&self.line.to_le_bytes());
        bytes[80..88].copy_from_slice(&self.number.unwrap_or(u64::MAX).to_le_bytes());
        bytes[88] = self.is_refund.into();
        bytes[STATE_OFFSET] = self.state as u8;
        bytes
    }

    fn from_bytes(bytes: &[u8; PAYMENT_BYTES]) -> Self {
        let (wide, narrow) = (bytes.as_chunks().0, bytes[64..].as_chunks().0);
        let number = u64::from_le_bytes(narrow[2]);
        Self {
            id: u128::from_le_bytes(wide[0]),
            debit: u128::from_le_bytes(wide[1]),
            credit: u128::from_le_bytes(wide[2]),
            amount: u128::from_le_bytes(wide[3]),
            time_ns: u64::from_le_bytes(narrow[0]),
            line: u64::from_le_bytes(narrow[1]),
            number: (number != u64::MAX).then_some(number),
            is_refund: bytes[88] != 0,
            state: [State::New, State::Existing, State::Changed][usize::from(bytes[STATE_OFFSET])],
        }
    }
}

/// Fills a [`Spool`].
pub(super) struct Writer {
    file: BufWriter<File>,
    count: u64,
}

impl Writer {
    pub(super) fn new() -> Result<Self, Failure> {
        let file = tempfile::tempfile().map_err(temporary)?;
        let file = BufWriter::with_capacity(BUFFER_BYTES, file);
        Ok(Self { file, count: 0 })
    }

    pub(super) fn push(&mut self, payment: Payment) -> Result<(), Failure> {
        self.count += 1;
        self.file.write_all(&payment.to_bytes()).map_err(temporary)
    }

    pub(super) fn finish(self) -> Result<Spool, Failure> {
        let file = self
            .file
            .into_inner()
            .map_err(|error| temporary(error.into_error()))?;
        Ok(Spool {
            file: Arc::new(file),
            count: self.count,
        })
    }
}

/// Payments in the order of the input. Clones share the file.
#[derive(Clone, Debug)]
pub(super) struct Spool {
    file: Arc<File>,
    pub(super) count: u64,
}

impl Spool {
    /// Up to [`BATCH_ITEMS`] payments, starting at `index`.
    pub(super) fn read(&self, index: u64) -> Result<Vec<Payment>, Failure> {
        self.read_exactly(index, (self.count - index).min(BATCH_ITEMS as u64) as usize)
    }

    pub(super) fn read_exactly(&self, index: u64, count: usize) -> Result<Vec<Payment>, Failure> {
        let mut bytes = vec![0; count * PAYMENT_BYTES];
        self.file
            .read_exact_at(&mut bytes, index * PAYMENT_BYTES as u64)
            .map_err(temporary)?;
        Ok(bytes
            .as_chunks()
            .0
            .iter()
            .map(Payment::from_bytes)
            .collect())
    }

    /// The indexes at which to [`read`](Self::read) every payment from `index` on.
    pub(super) fn chunks(&self, index: u64) -> impl Iterator<Item = u64> + use<> {
        (index..self.count).step_by(BATCH_ITEMS)
    }

    /// Visits every payment with its index.
    pub(super) fn each(
        &self,
        mut visit: impl FnMut(u64, Payment) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        for start in self.chunks(0) {
            for (index, payment) in (start..).zip(self.read(start)?) {
                visit(index, payment)?;
            }
        }
        Ok(())
    }

    /// Distributes the payments so that equal keys share a part. Those without a key may be left out.
    pub(super) fn split(
        &self,
        parts: u64,
        key: impl Fn(&Payment) -> Option<u128>,
    ) -> Result<Vec<Self>, Failure> {
        if parts <= 1 {
            return Ok(vec![self.clone()]);
        }
        self.partition(parts, |_, payment| Some((key(&payment)?, payment)))
    }

    /// Distributes the mapped payments over temporary files, so that equal keys share one and keep their order.
    pub(super) fn partition(
        &self,
        parts: u64,
        map: impl Fn(u64, Payment) -> Option<(u128, Payment)>,
    ) -> Result<Vec<Self>, Failure> {
        let parts = parts.clamp(1, PARTS_MAX);
        let mut writers = (0..parts)
            .map(|_| Writer::new())
            .collect::<Result<Vec<_>, _>>()?;
        self.each(|index, payment| match map(index, payment) {
            Some((key, payment)) => {
                writers[(xxh3_64(&key.to_le_bytes()) % parts) as usize].push(payment)
            }
            None => Ok(()),
        })?;
        writers.into_iter().map(Writer::finish).collect()
    }

    /// Replaces the payments starting at `index`.
    pub(super) fn write(&self, index: u64, payments: &[Payment]) -> Result<(), Failure> {
        let bytes: Vec<_> = payments.iter().map(|payment| payment.to_bytes()).collect();
        self.file
            .write_all_at(bytes.as_flattened(), index * PAYMENT_BYTES as u64)
            .map_err(temporary)
    }

    pub(super) fn mark(&self, index: u64, state: State) -> Result<(), Failure> {
        let offset = index * PAYMENT_BYTES as u64 + STATE_OFFSET as u64;
        self.file
            .write_all_at(&[state as u8], offset)
            .map_err(temporary)
    }
}

/// The failure of a temporary file.
pub(super) fn temporary(error: io::Error) -> Failure {
    Failure::io("use a temporary file in", &std::env::temp_dir(), &error)
        .advise("set TMPDIR to a directory with 500 bytes of free space per row")
}
