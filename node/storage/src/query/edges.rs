//! Finds edge payments by their keys and receipts, and recognises reservations.

use std::time::Instant;

use farthing_ledger::billing::wallet::SUSPENSE_CODE;
use farthing_ledger::billing::{BillingEvent, TransactionDetails};
use farthing_ledger::{Event, Order, RecordKey, Transfer, TransferId, TransferRow, edge};
use farthing_proto::services::account;
use farthing_proto::services::second_id;

use super::Paging;
use crate::rows::billing::{Term, is_edge_payment};
use crate::{Error, Lead, Reader, unless_archived};

/// The start of an allowance's record.
#[derive(serde::Deserialize)]
struct Allowance {
    edge: String,
}

impl Reader {
    /// The first two edge payments with this key that the caller may see.
    pub fn edge_payments(
        &self,
        principal: &str,
        key: &str,
        until: Instant,
        sees: impl Fn(&Transfer) -> bool,
    ) -> Result<Vec<TransferRow>, Error> {
        let expand = |event: &Event| match BillingEvent::of(event) {
            Some(BillingEvent::Transaction(id, details))
                if is_edge_payment(id, &details)
                    && (details.principal, details.key) == (principal, key) =>
            {
                Ok(self
                    .legs(id.0, 1)?
                    .into_iter()
                    .filter(|row| sees(&row.transfer))
                    .map(|row| (row.sequence, row))
                    .collect())
            }
            _ => Ok(Vec::new()),
        };
        let paging = Paging {
            order: Order::Forward,
            after: None,
            limit: 2,
            until,
        };
        let page = self.search(
            &[Term::EdgeKey(principal, key)],
            None,
            self.transfer_span(0, None)?,
            &paging,
            expand,
        )?;
        if page.next.is_some() && page.rows.len() < paging.limit {
            return Err(Error::Cancelled("the search for an edge key timed out"));
        }
        Ok(page.rows)
    }

    /// What a key's id stands for. If it was declined after an edge had accepted the key, that is the edge's payment.
    pub fn transfer_of_key(&self, id: TransferId) -> Result<Option<Lead>, Error> {
        let found = self.transfer(id)?;
        if found != Some(Lead::Refused) {
            return Ok(found);
        }
        let second = unless_archived(self.transfer(edge::second_transaction_id(id)))?;
        // A client can choose the id of a plain transfer, but cannot give it a key.
        if let Some(Lead::Transfer(row)) = second.flatten()
            && let Some((details, 0)) = self.transaction_of(row.transfer.id, row.sequence)?
            && TransactionDetails::from_bytes(&details.value).is_some_and(|it| !it.key.is_empty())
        {
            return Ok(Some(Lead::Transfer(row)));
        }
        Ok(found)
    }

    /// The transfer with this id. If a decline used the id up, it is the payment that an edge has booked in its place.
    pub fn transfer_of_receipt(&self, id: TransferId) -> Result<Option<TransferRow>, Error> {
        let row = match self.transfer_of_key(id)? {
            Some(Lead::Refused) => self.transfer(second_id(id))?.and_then(|lead| lead.row()),
            found => return Ok(found.and_then(|lead| lead.row())),
        };
        let Some(row) = row else { return Ok(None) };
        let (details, _) = self
            .transaction_of(row.transfer.id, row.sequence)?
            .unwrap_or_default();
        Ok(TransactionDetails::from_bytes(&details.value)
            .filter(|details| details.fingerprint == id.0)
            .map(|_| row))
    }

    /// Whether another payment with this one's receipt is in suspense, among the payer's newest holds.
    pub fn has_rival(&self, payment: &Transfer, until: Instant) -> Result<bool, Error> {
        let paging = Paging {
            order: Order::Reversed,
            after: None,
            limit: 1_000,
            until,
        };
        for row in self.open_holds(payment.debit_account_id, &paging)?.rows {
            if row.transfer.code == SUSPENSE_CODE
                && let Some((details, _)) = self.transaction_of(row.transfer.id, row.sequence)?
                && TransactionDetails::from_bytes(&details.value)
                    .is_some_and(|details| details.fingerprint == payment.id.0)
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether this is an edge's reservation or its void. Only that edge may use its reserve account, so no client can hide a hold.
    pub fn is_reservation(&self, transfer: &Transfer) -> Result<bool, Error> {
        if !edge::has_reservation_mark(transfer) {
            return Ok(false);
        }
        let key = RecordKey::new(
            edge::NAMESPACE,
            &[&transfer.user_data_128.to_be_bytes()[..], &[0]].concat(),
        );
        let record = key
            .map(|key| self.record(&key))
            .transpose()?
            .flatten()
            .unwrap_or_default();
        Ok(
            serde_json::from_slice(&record.value).is_ok_and(|Allowance { edge }| {
                transfer.credit_account_id == account("reserve", Some(&edge), transfer.ledger)
            }),
        )
    }
}
