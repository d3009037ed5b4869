//! The billing invariants, over stored rows.

use farthing_ledger::billing::wallet::{Draw, PostedCredit};
use farthing_ledger::billing::{NAMESPACE, Row};
use farthing_ledger::invariants::{BillingAudit, Rows};
use farthing_ledger::{Account, AccountId, Record, Transfer, TransferId};

use super::{Report, Watch};
use crate::storage::rows::current;
use crate::storage::{Error, Lead, Reader};

impl Rows for Reader {
    type Error = Error;

    fn find_account(&self, id: AccountId) -> Result<Option<Account>, Error> {
        self.account(id)
    }

    fn find_draw(&self, id: TransferId) -> Result<Option<Draw>, Error> {
        self.draw(id)
    }

    fn find_posted_credit(&self, id: AccountId) -> Result<Option<PostedCredit>, Error> {
        let newest = self.posted_credit_row(id, u64::MAX, u128::MAX)?;
        Ok(Some(newest.unwrap_or_default()))
    }

    fn find_transfer(&self, id: TransferId) -> Result<Option<Transfer>, Error> {
        Ok(match self.transfer(id)? {
            Some(Lead::Transfer(row)) => Some(row.transfer),
            _ => None,
        })
    }
}

/// Transfers whose draws are yet to be checked.
pub(super) struct Draws<'a> {
    reader: &'a Reader,
    /// False spares a ledger without wallets every lookup.
    exist: bool,
    transfers: Vec<Transfer>,
}

impl<'a> Draws<'a> {
    pub(super) fn new(reader: &'a Reader) -> Result<Self, Error> {
        let first = reader.records_with_prefix(NAMESPACE, b"u")?.next();
        Ok(Self {
            reader,
            exist: first.transpose()?.is_some(),
            transfers: vec![],
        })
    }

    pub(super) fn add(&mut self, transfer: &Transfer) {
        self.transfers.extend(self.exist.then_some(*transfer));
    }

    pub(super) fn len(&self) -> usize {
        self.transfers.len()
    }

    pub(super) fn check(&mut self, audit: &mut BillingAudit) -> Result<(), Error> {
        self.transfers.sort_unstable_by_key(|transfer| transfer.id);
        let key = |transfer: &Transfer| current::record_key(&Row::Draw(transfer.id).key());
        let keys: Vec<Vec<u8>> = self.transfers.iter().map(key).collect();
        let (reader, options) = (self.reader, self.reader.options());
        let rows = reader.lookup().rows(reader.database(), &options, &keys)?;
        for (transfer, row) in self.transfers.drain(..).zip(rows) {
            let Some(row) = row else { continue };
            let draw = Record::from_bytes(&row).and_then(|record| Draw::from_bytes(&record.value));
            let draw = draw.ok_or_else(|| Error::damaged("record", "malformed billing row"))?;
            audit.draw(&draw, &transfer);
        }
        Ok(())
    }
}

/// Completes an audit that has seen every event and every draw.
pub(super) fn check(
    reader: &Reader,
    report: &mut Report,
    mut audit: BillingAudit,
    watch: &mut Watch<'_>,
) -> Result<(), Error> {
    /// Draws, and rows that grow with the history and that no invariant reads: declines, receipts and credit history.
    const SKIPPED: &[u8] = b"dgkquz";
    watch.begin("wallets and refunds", 0, 0);
    for tag in (b'a'..=b'z').filter(|tag| !SKIPPED.contains(tag)) {
        for row in reader.records_with_prefix(NAMESPACE, &[tag])? {
            let (key, record) = row?;
            audit.record(&key, &record, reader)?;
            watch.row(record.value.len() as u64)?;
        }
    }
    report.invariant(audit.finish());
    Ok(())
}
