//! A full scan of one cut: everything that can be known wrong without another node.
//!
//! It recomputes the digest from the rows, checks the families against each other (ids, history and the lists by user
//! data must be exactly what the changes say, and so must the hashes of the tree; the rows by time what pendings and
//! accounts say) and runs the ledger's invariants over accounts, pendings and changes. It reads the state once or twice,
//! and holds rows in memory only where there are few enough for the invariants that need them all.

mod billing;
mod catalog;
mod places;
mod sets;
mod tree;

use std::collections::BTreeMap;

use farthing_ledger::invariants::{self, Violation};
use farthing_ledger::{Account, KIND_TRANSFER, Pending, TransferId, TransferRow, packed};

use super::digest::{self, Digest};
use super::error::Error;
use super::reader::{Change, Reader};
use super::scrub::Pace;
use places::Offsets;
use sets::SetSum;
use tree::Regrown;

/// Above so many changes and refused ids the invariants that need all of them in memory are left to the digest: a node serves meanwhile,
/// and all nodes of a cluster are verified at once.
pub const ROWS_IN_MEMORY_MAX: u64 = 1_000_000;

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
    /// False when there were too many rows to check every invariant.
    pub complete: bool,
    /// Everything that is wrong, in words; empty when nothing is.
    pub findings: Vec<String>,
}

impl Report {
    /// True when nothing is wrong.
    pub fn is_sound(&self) -> bool {
        self.findings.is_empty()
    }

    fn expect(&mut self, holds: bool, finding: impl FnOnce() -> String) {
        if !holds {
            self.findings.push(finding());
        }
    }

    fn invariant(&mut self, result: Result<(), Violation>) {
        if let Err(violation) = result {
            self.findings.push(violation.to_string());
        }
    }
}

/// The digest as recomputed from every row, after a look at the tree over the changes; `pace` is told of what is read.
pub(crate) fn digest(reader: &Reader, pace: Pace<'_>) -> Result<Digest, Error> {
    let mut digest = Digest::default();
    for account in reader.all_accounts()? {
        digest.add(digest::account(&account?));
        pace(Account::BYTES as u64)?;
    }
    for pending in reader.all_pendings()? {
        digest.add(digest::pending(&pending?));
        pace(Pending::BYTES as u64)?;
    }
    let mut tree = Regrown::new(reader);
    // As they are stored: to read each change and write it again for the tree takes as long as all the hashing.
    let mut add = |sequence, kind, body: &[u8]| {
        let malformed = || Error::damaged("state", format!("change {sequence} is malformed"));
        if kind == KIND_TRANSFER {
            let row = packed::unpack_all(body).ok_or_else(malformed)?;
            digest.add(digest::transfer(sequence, &row));
        } else if let Change::Event(event) =
            Change::from_body(sequence, kind, body).ok_or_else(malformed)?
        {
            digest.add(digest::event(&event));
        }
        tree.add_stored(sequence, kind, body)?;
        pace(TransferRow::BYTES as u64)
    };
    let mut added = Ok(());
    reader.each_body(0, &mut |sequence, kind, body| {
        added = add(sequence, kind, body);
        added.is_ok()
    })?;
    added?;
    if let Some(finding) = tree.finding()? {
        return Err(Error::damaged("state", finding));
    }
    small_rows(reader, pace, &mut digest)?;
    reader.each_refused(pace, |id| digest.add(digest::refused(id)))?;
    Ok(digest)
}

fn small_rows(reader: &Reader, pace: Pace<'_>, digest: &mut Digest) -> Result<(), Error> {
    for ledger in reader.ledgers()? {
        digest.add(digest::ledger(&ledger));
    }
    for record in reader.all_records()? {
        let (key, record) = record?;
        digest.add(digest::record(&key, &record));
        pace((key.key().len() + record.value.len()) as u64)?;
    }
    for namespace in reader.all_namespaces()? {
        let (namespace, totals) = namespace?;
        digest.add(digest::namespace(namespace, &totals));
    }
    for setting in reader.all_settings()? {
        let (setting, value) = setting?;
        digest.add(digest::setting(setting, value));
    }
    Ok(())
}

/// What accounts show one by one: the first that breaks a rule, and each ledger's sums as those of one account.
#[derive(Default)]
struct Books {
    ledgers: BTreeMap<u32, Account>,
    unfit: Option<Violation>,
    limits: invariants::LimitAudit,
}

impl Books {
    fn add(&mut self, account: &Account, has_overdraft: bool) {
        if self.unfit.is_none() {
            self.unfit = invariants::balances_fit([account]).err();
        }
        if !has_overdraft {
            self.limits.account(account);
        }
        let empty = Account {
            ledger: account.ledger,
            ..Account::default()
        };
        let sum = self.ledgers.entry(account.ledger).or_insert(empty);
        // Modulo 2^128, as the invariant sums them.
        sum.debits_pending = sum.debits_pending.wrapping_add(account.debits_pending);
        sum.debits_posted = sum.debits_posted.wrapping_add(account.debits_posted);
        sum.credits_pending = sum.credits_pending.wrapping_add(account.credits_pending);
        sum.credits_posted = sum.credits_posted.wrapping_add(account.credits_posted);
    }
}

/// Checks everything. Rows that cannot be read are errors; rows that can and are wrong are findings. `pace` is told of what is read and may
/// end it.
///
/// # Errors
/// When the disk fails or a row is damaged; what `pace` says.
pub fn verify(reader: &Reader, pace: Pace<'_>) -> Result<Report, Error> {
    verify_holding(reader, ROWS_IN_MEMORY_MAX, pace)
}

/// The same with about `rows_max` rows in memory at most.
pub(crate) fn verify_holding(
    reader: &Reader,
    rows_max: u64,
    pace: Pace<'_>,
) -> Result<Report, Error> {
    let clock = reader.applied().clock;
    // Accounts and expiries are changes too: there may be many of them and few transfers.
    let complete = clock.sequence.saturating_add(clock.refused_count) <= rows_max;
    let mut report = Report {
        applied_index: reader.applied_index(),
        accounts: 0,
        transfers: 0,
        refused: 0,
        pendings: 0,
        events: 0,
        complete,
        findings: vec![],
    };
    let mut digest = Digest::default();
    let mut books = Books::default();
    let (mut accounts, mut pendings, mut refused) = (vec![], vec![], vec![]);
    for account in reader.all_accounts()? {
        let account = account?;
        digest.add(digest::account(&account));
        let has_overdraft =
            account.overdrawn() > 0 && reader.account_row(account.id)?.details().covers(&account);
        books.add(&account, has_overdraft);
        report.accounts += 1;
        if complete {
            accounts.push(account);
        }
        pace(Account::BYTES as u64)?;
    }
    for pending in reader.all_pendings()? {
        let pending = pending?;
        digest.add(digest::pending(&pending));
        report.pendings += 1;
        if complete {
            pendings.push(pending);
        }
        pace(Pending::BYTES as u64)?;
    }
    small_rows(reader, pace, &mut digest)?;

    let (mut rows, mut events) = (vec![], vec![]);
    let (mut ids, mut touches) = (SetSum::default(), SetSum::default());
    let (mut values, mut created) = (SetSum::default(), SetSum::default());
    let mut tree = Regrown::new(reader);
    let mut offsets = Offsets::new(reader)?;
    let mut audit = invariants::BillingAudit::default();
    let mut catalog = catalog::Catalog::new(reader)?;
    let mut expected = 1;
    let holds_after = reader.holds_indexed_after()?;
    for change in reader.changes(1)? {
        let change = change?;
        pace(TransferRow::BYTES as u64)?;
        tree.add(&change)?;
        report.expect(change.sequence() == expected, || {
            format!("found sequence {}, expected {expected}", change.sequence())
        });
        expected = change.sequence() + 1;
        let offset = offsets.of(&change)?;
        values.add_values(&change, offset, holds_after);
        places::add_created(reader, &change, &mut created);
        match change {
            Change::Transfer(row) => {
                report.transfers += 1;
                digest.add(digest::transfer(row.sequence, &row.to_bytes()));
                ids.add_id(row.transfer.id.0, row.sequence, offset);
                touches.add_transfer(&row, offset);
                books.limits.transfer(&row, reader)?;
                if complete {
                    rows.push(row);
                }
            }
            Change::Event(event) => {
                report.events += 1;
                digest.add(digest::event(&event));
                touches.add_event(&event);
                catalog.add(&event);
                books.limits.event(&event);
                audit.event(&event, reader)?;
                if complete {
                    events.push(event);
                }
            }
        }
    }
    reader.each_refused(pace, |id| {
        digest.add(digest::refused(id));
        report.refused += 1;
        if complete {
            refused.push(TransferId(id));
        }
    })?;
    report.expect(expected == clock.sequence + 1, || {
        format!(
            "the last sequence is {}, the clock says {}",
            expected - 1,
            clock.sequence
        )
    });
    report.findings.extend(tree.finding()?);
    for (what, found, counted) in [
        ("accounts", report.accounts, clock.account_count),
        ("transfers", report.transfers, clock.transfer_count),
        ("refused ids", report.refused, clock.refused_count),
    ] {
        report.expect(found == counted, || {
            format!("{found} {what}, the clock counted {counted}")
        });
    }
    report.expect(digest == reader.applied().digest, || {
        "the rows do not match the digest of the state".into()
    });
    sets::check_ids(reader, pace, &mut report, &ids)?;
    sets::check_history(reader, &mut report, touches)?;
    sets::check_values(reader, &mut report, &values)?;
    billing::check(reader, pace, &mut report, audit)?;
    catalog.check(reader, &mut report)?;
    places::check_queue(reader, &mut report)?;
    places::check_open_holds(reader, &mut report)?;
    places::check_account_times(reader, &mut report, &created)?;

    report.invariant(invariants::ledgers_balance(books.ledgers.values()));
    let debtors = books.limits.finish();
    for account in debtors.iter().flatten() {
        tracing::warn!(
            account = %account.id,
            minor_units = %account.overdrawn(),
            "a payout overdrew this account at feature level 3; credit it or give it an overdraft limit"
        );
    }
    let wrong = [books.unfit, debtors.err()].into_iter().flatten();
    let wrong = wrong.map(|violation| violation.to_string());
    report.findings.extend(wrong);
    if complete {
        accounts.sort_unstable_by_key(|account| account.timestamp);
        let transfer_ids = rows.iter().map(|row: &TransferRow| row.transfer.id);
        report.invariant(invariants::ids_are_unique(transfer_ids, refused));
        report.invariant(invariants::pendings_add_up(
            &accounts, &pendings, &rows, &events,
        ));
        report.invariant(invariants::order_holds(&accounts, &rows, &events));
        report.invariant(invariants::replay_agrees(&accounts, &rows, &events));
    }
    Ok(report)
}
