//! Point lookups of billing rows.

use farthing_ledger::billing::wallet::Exceeded;
use farthing_ledger::billing::{
    AccountDetails, LEGS_MAX, Name, Outcome, Refunds, Row, Setup, Stream, StreamReceipt,
    TransactionDetails,
};
use farthing_ledger::{AccountId, EventBody, Record, TransferId, TransferRow};
use sha2::{Digest as _, Sha256};

use crate::error::Error;
use crate::reader::{Change, Reader};

/// A name with the hash that its row key needs.
pub fn name(text: &str) -> Name<'_> {
    let hash = Sha256::digest(text);
    Name {
        text,
        hash: u128::from_le_bytes(std::array::from_fn(|at| hash[at])),
    }
}

/// The details row of an account; version 0 if it has none.
pub struct AccountRow(pub Record);

impl AccountRow {
    pub fn details(&self) -> AccountDetails<'_> {
        AccountDetails::from_bytes(&self.0.value).unwrap_or_default()
    }
}

impl Reader {
    pub(super) fn billing_row<T>(
        &self,
        row: Row<'_>,
        read: impl FnOnce(Record) -> Option<T>,
    ) -> Result<Option<T>, Error> {
        let read =
            |record| read(record).ok_or_else(|| Error::damaged("record", "malformed billing row"));
        self.record(&row.key())?.map(read).transpose()
    }

    pub fn setup(&self) -> Result<Option<Setup>, Error> {
        self.billing_row(Row::Setup, |it| Setup::from_bytes(&it.value))
    }

    /// The sequence after which holds are indexed; `u64::MAX` if they are not.
    pub(crate) fn holds_indexed_after(&self) -> Result<u64, Error> {
        Ok(self.setup()?.map_or(u64::MAX, |it| it.sequence))
    }

    pub fn account_row(&self, id: AccountId) -> Result<AccountRow, Error> {
        Ok(AccountRow(
            self.billing_row(Row::Account(id), Some)?
                .unwrap_or_default(),
        ))
    }

    pub fn account_named(&self, text: &str) -> Result<Option<AccountId>, Error> {
        self.billing_row(Row::Name(name(text)), named_id)
    }

    /// An account's name; empty if it had none at `time`.
    pub fn name_at(&self, id: AccountId, time: u64) -> Result<String, Error> {
        let row = self.account_row(id)?;
        let text = row.details().name;
        let had_it = row.0.timestamp <= time
            || self
                .record(&Row::Name(name(text)).key())?
                .is_some_and(|it| it.timestamp <= time);
        Ok(if had_it {
            text.to_owned()
        } else {
            String::new()
        })
    }

    pub fn refunded(&self, id: TransferId) -> Result<u128, Error> {
        let refunds = self.billing_row(Row::Refunds(id), |it| Refunds::from_bytes(&it.value))?;
        Ok(refunds.and_then(|it| it.total).unwrap_or(0))
    }

    pub fn stream(&self, id: u128) -> Result<Option<Stream>, Error> {
        self.billing_row(Row::Stream(id), |it| Stream::from_bytes(&it.value))
    }

    /// The result of a stream change, and its time.
    pub fn stream_receipt(&self, id: u128) -> Result<Option<(StreamReceipt, u64)>, Error> {
        self.billing_row(Row::StreamReceipt(id), |it| {
            Some((StreamReceipt::from_bytes(&it.value)?, it.timestamp))
        })
    }

    /// The spending limit that declined a stream change.
    pub fn stream_limit(&self, id: u128) -> Result<Option<Exceeded>, Error> {
        let row = self.billing_row(Row::StreamReceipt(id), |row| {
            StreamReceipt::split(&row.value)
        })?;
        Ok(row.and_then(|(_, exceeded)| exceeded))
    }

    /// A stored outcome and its time.
    pub fn outcome(&self, row: Row<'_>) -> Result<Option<(Outcome, u64)>, Error> {
        self.billing_row(row, |it| {
            Some((Outcome::from_bytes(&it.value)?, it.timestamp))
        })
    }

    /// The details of the transaction that a transfer belongs to, and the transfer's position in it.
    pub fn transaction_of(
        &self,
        id: TransferId,
        sequence: u64,
    ) -> Result<Option<(Record, usize)>, Error> {
        transaction_in(id, sequence, |at| self.change(at))
    }

    /// The transfers of an applied transaction.
    pub fn legs(&self, id: u128, count: usize) -> Result<Vec<TransferRow>, Error> {
        let recent = (0..count as u128).map(|leg| self.lookup().window_id(id + leg)?.row());
        if let Some(rows) = recent.collect() {
            self.examine(count);
            return Ok(rows);
        }
        let ids: Vec<_> = (0..count as u128).map(|leg| TransferId(id + leg)).collect();
        let found = self.transfers(&ids)?.into_iter();
        found
            .map(|it| {
                it.and_then(|it| it.row())
                    .ok_or_else(|| Error::damaged("transfers", "a leg is missing"))
            })
            .collect()
    }
}

/// [`Reader::transaction_of`], with any source of changes.
pub(super) fn transaction_in(
    id: TransferId,
    sequence: u64,
    change: impl Fn(u64) -> Result<Option<Change>, Error>,
) -> Result<Option<(Record, usize)>, Error> {
    let leg = (id.0 % LEGS_MAX as u128) as usize;
    // An imported transfer has any id, and is the only leg.
    for leg in std::iter::once(leg).chain((leg != 0).then_some(0)) {
        if let Some(Change::Event(event)) = change(sequence.saturating_sub(leg as u64 + 1))?
            && let EventBody::RecordWritten { key, record } = event.body
            && key == Row::Transaction(id.0 - leg as u128).key()
            // A plain transfer may have the id and the sequence after the last leg.
            && TransactionDetails::from_bytes(&record.value).is_some_and(|it| leg < it.refunds.len())
        {
            return Ok(Some((record, leg)));
        }
    }
    Ok(None)
}

/// The account in a name's row.
pub(super) fn named_id(record: Record) -> Option<AccountId> {
    Some(AccountId(u128::from_le_bytes(
        record.value.try_into().ok()?,
    )))
}
