//! Checks one cut of the state: everything that can be known wrong without another node, at any size, in bounded memory.
//!
//! The ledger's invariants take two steps. `history` replays the changes, from the first or from a saved `point`, and `books` compares
//! the result with the current rows. `scan` then reads every stored row, recomputes the digest and checks the indexes.

mod billing;
mod books;
mod catalog;
mod history;
mod places;
mod point;
mod progress;
mod rehash;
mod replay;
mod scan;
mod sets;
mod tree;

use farthing_ledger::billing::dated;
use farthing_rules::invariants::Violation;

use super::error::Error;
use super::reader::Change;
use super::reader::Reader;
use super::rows::pruned::Pruned;
use super::scrub::Pace;
pub(super) use history::ended_hold;
use point::Point;
pub use point::PointFile;
pub use progress::{Progress, Watch};
pub(crate) use rehash::{digest, digest_in_parallel};

/// The most accounts whose balances a replay keeps in memory. It reads the others from their histories.
pub const ROWS_IN_MEMORY_MAX: u64 = 1_000_000;
/// One fault can show in every later row.
const FINDINGS_MAX: usize = 100;

/// What a verification found.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Report {
    /// The log index it is about.
    pub applied_index: u64,
    /// Accounts seen.
    pub accounts: u64,
    /// Transfers seen.
    pub transfers: u64,
    /// Refused ids seen.
    pub refused: u64,
    /// Pending transfers seen, whatever their status.
    pub pendings: u64,
    /// Other changes seen.
    pub events: u64,
    /// False if it relied on an earlier verification for older rows.
    pub complete: bool,
    /// The first hundred things that are wrong, in words; empty when nothing is.
    pub findings: Vec<String>,
}

impl Report {
    fn new(reader: &Reader, complete: bool) -> Self {
        Self {
            applied_index: reader.applied_index(),
            accounts: 0,
            transfers: 0,
            refused: reader.applied().clock.refused_count,
            pendings: 0,
            events: 0,
            complete,
            findings: vec![],
        }
    }

    /// True when nothing is wrong.
    pub fn is_sound(&self) -> bool {
        self.findings.is_empty()
    }

    fn expect(&mut self, holds: bool, finding: impl FnOnce() -> String) {
        if !holds && self.findings.len() < FINDINGS_MAX {
            self.findings.push(finding());
        }
    }

    /// Like [`Report::expect`], for one of the ledger's numbered invariants.
    fn require(&mut self, holds: bool, invariant: u8, found: impl FnOnce() -> String) {
        self.expect(holds, || {
            let found = found();
            Violation { invariant, found }.to_string()
        });
    }

    fn invariant(&mut self, result: Result<(), Violation>) {
        if let Err(violation) = result {
            self.expect(false, || violation.to_string());
        }
    }
}

/// Checks everything. Rows that cannot be read are errors; rows that can and are wrong are findings. `pace` is told of what is read and may
/// end it.
///
/// # Errors
/// When the disk fails or a row is damaged; what `pace` says.
pub fn verify(reader: &Reader, pace: Pace<'_>) -> Result<Report, Error> {
    let mut observe = |_: &Progress, bytes| pace(bytes);
    let verified = Verification::default().run(reader, &mut Watch::new(&mut observe))?;
    Ok(verified.report)
}

/// Checks the changes that follow the pruned ones, and adds them to the sums that later verifications start from.
pub(super) fn carry_over(
    reader: &Reader,
    changes: &[Change],
    pruned: &mut Pruned,
    pace: Pace<'_>,
) -> Result<(), Error> {
    let (mut report, mut observe) = (Report::new(reader, false), |_: &Progress, bytes| {
        pace(bytes)
    });
    pruned.replayed = history::replay_part(
        reader,
        pruned.replayed.clone(),
        changes,
        &mut report,
        &mut Watch::new(&mut observe),
    )?;
    if let Some(finding) = report.findings.into_iter().next() {
        return Err(Error::Broken(finding));
    }
    let (mut ids, mut offsets) = (
        sets::SetSum::from(pruned.ids),
        places::Offsets::new(reader)?,
    );
    for change in changes {
        if let Change::Transfer(row) = change {
            let (id, offset) = (row.transfer.id.0, offsets.of(change)?);
            // A dated id is forgotten later.
            if !offsets.is_compact || dated::id_second(id).is_none() {
                ids.add_id(id, row.sequence, offset);
            }
        }
    }
    pruned.ids = ids.into();
    Ok(())
}

/// How to verify.
pub struct Verification {
    /// Where the verified point is kept.
    pub file: Option<PointFile>,
    /// Whether to start from that point.
    pub continues: bool,
    pub accounts_in_memory_max: usize,
    /// Changes between two saves of the point.
    pub save_interval: u64,
}

impl Default for Verification {
    fn default() -> Self {
        Self {
            file: None,
            continues: false,
            accounts_in_memory_max: ROWS_IN_MEMORY_MAX as usize,
            save_interval: 1 << 20,
        }
    }
}

/// The result of a [`Verification`].
pub struct Verified {
    pub report: Report,
    /// Changes up to this sequence were replayed by earlier verifications.
    pub continued_after: u64,
}

impl Verification {
    /// A failure deletes the point, so that no later verification can skip the rows at fault.
    pub fn run(&self, reader: &Reader, watch: &mut Watch<'_>) -> Result<Verified, Error> {
        let saved = self.file.as_ref().filter(|_| self.continues);
        let saved = saved.and_then(|file| file.load(reader));
        let continued_after = saved.as_ref().map_or(0, |point| point.replayed.sequence);
        let point = saved.unwrap_or_else(|| Point {
            replayed: reader.pruned().replayed.clone(),
            is_scanned: false,
        });
        let mut report = Report::new(reader, continued_after == 0 && !point.is_scanned);
        let checked = self.check(reader, point, &mut report, watch);
        let has_failed =
            !report.is_sound() || !matches!(checked, Ok(()) | Err(Error::Cancelled(_)));
        if let Some(file) = self.file.as_ref().filter(|_| has_failed) {
            file.delete();
        }
        checked.map(|()| Verified {
            report,
            continued_after,
        })
    }

    fn check(
        &self,
        reader: &Reader,
        point: Point,
        report: &mut Report,
        watch: &mut Watch<'_>,
    ) -> Result<(), Error> {
        let mut point = history::replay(self, reader, point, report, watch)?;
        books::check(reader, &point.replayed, report, watch)?;
        if !point.is_scanned {
            scan::check(reader, report, watch)?;
            point.is_scanned = true;
            self.save(reader, &point, report);
        }
        Ok(())
    }

    fn save(&self, reader: &Reader, point: &Point, report: &Report) {
        if let Some(file) = self.file.as_ref().filter(|_| report.is_sound()) {
            file.save(reader, point);
        }
    }
}
