//! The billing invariants, over stored rows.

use farthing_ledger::billing::NAMESPACE;
use farthing_ledger::billing::wallet::{Draw, PostedCredit};
use farthing_ledger::invariants::{BillingAudit, Rows};
use farthing_ledger::{Account, AccountId, Transfer, TransferId};

use super::Report;
use crate::storage::{Error, Lead, Pace, Reader};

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

/// Completes an audit that has seen every event.
pub(super) fn check(
    reader: &Reader,
    pace: Pace<'_>,
    report: &mut Report,
    mut audit: BillingAudit,
) -> Result<(), Error> {
    for row in reader.records(NAMESPACE)? {
        let (key, record) = row?;
        audit.record(&key, &record, reader)?;
        pace(record.value.len() as u64)?;
    }
    report.invariant(audit.finish());
    Ok(())
}
