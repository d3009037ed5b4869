//! The billing invariants, over stored rows.

use farthing_ledger::Rows;
use farthing_ledger::billing::wallet::{Draw, PostedCredit};
use farthing_ledger::billing::{NAMESPACE, Row};
use farthing_ledger::{Account, AccountId, Record, Transfer, TransferId};
use farthing_rules::invariants::BillingAudit;

use super::{Report, Watch};
use crate::rows::compact::{Final, FinalName};
use crate::rows::current;
use crate::{Error, Lead, Reader};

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
    /// Whether a window or `current` has any draw. False spares a ledger without wallets those lookups.
    has_mutable: bool,
    has_finals: bool,
    /// With their sequences.
    transfers: Vec<(Transfer, u64)>,
}

impl<'a> Draws<'a> {
    pub(super) fn new(reader: &'a Reader) -> Result<Self, Error> {
        let first = reader.records_with_prefix(NAMESPACE, b"u")?.next();
        Ok(Self {
            reader,
            has_mutable: first.transpose()?.is_some(),
            has_finals: reader.has_finals()?,
            transfers: vec![],
        })
    }

    pub(super) fn add(&mut self, transfer: &Transfer, sequence: u64) {
        if self.has_mutable || self.has_finals {
            self.transfers.push((*transfer, sequence));
        }
    }

    pub(super) fn len(&self) -> usize {
        self.transfers.len()
    }

    pub(super) fn check(&mut self, audit: &mut BillingAudit) -> Result<(), Error> {
        let (reader, mut transfers) = (self.reader, std::mem::take(&mut self.transfers));
        let mut check = |record: Option<Record>, transfer: &Transfer| {
            let draw = record.and_then(|record| Draw::from_bytes(&record.value));
            let draw = draw.ok_or_else(|| Error::damaged("record", "malformed billing row"))?;
            audit.draw(&draw, transfer);
            Ok::<_, Error>(())
        };
        if self.has_finals {
            let (mut blocks, mut others) = (reader.blocks(), Vec::new());
            for (transfer, sequence) in transfers {
                match reader.final_at(&mut blocks, FinalName::Draw(transfer.id), sequence)? {
                    Some(Final::Draw(_, record)) => check(Some(record), &transfer)?,
                    _ => others.extend(self.has_mutable.then_some((transfer, sequence))),
                }
            }
            transfers = others;
        }
        transfers.sort_unstable_by_key(|(transfer, _)| transfer.id);
        let key =
            |(transfer, _): &(Transfer, u64)| current::record_key(&Row::Draw(transfer.id).key());
        let keys: Vec<Vec<u8>> = transfers.iter().map(key).collect();
        let rows = (reader.lookup()).rows(reader.database(), &reader.options(), &keys)?;
        for ((transfer, _), row) in transfers.iter().zip(rows) {
            if let Some(row) = row {
                check(Record::from_bytes(&row), transfer)?;
            }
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
