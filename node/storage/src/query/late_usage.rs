//! Finds the transactions that were booked well after their time of use.

use std::ops::RangeInclusive;

use farthing_ledger::billing::BillingEvent;
use farthing_ledger::{AccountId, Event, TransferRow};

use super::sums::is_settled;
use super::union::Union;
use super::walk::Source;
use super::{Page, Paging, Span};
use crate::rows::billing::{Term, late_day};
use crate::window::ListKey;
use crate::{Error, Reader};

impl Reader {
    /// Like [`Reader::posted_transfers`], for late usage of one day since 1970 in UTC.
    pub fn late_transfers(
        &self,
        day: u64,
        accounts: Option<&[AccountId]>,
        sequences: RangeInclusive<u64>,
        paging: &Paging,
    ) -> Result<Page<TransferRow>, Error> {
        let (low, high) = sequences.into_inner();
        let histories = accounts.map(|ids| {
            let lists = ids.iter().map(|id| ListKey::History(id.0));
            Source::BeforeAny(Box::new(Union::new(self, lists)))
        });
        let expand = |event: &Event| match BillingEvent::of(event) {
            Some(BillingEvent::Transaction(id, details))
                if late_day(&details, event.timestamp) == Some(day) =>
            {
                let legs = self.legs(id.0, details.refunds.len())?.into_iter();
                let posted = legs.filter(|row| is_settled(&row.transfer));
                Ok(posted.map(|row| (row.sequence, row)).collect())
            }
            _ => Ok(Vec::new()),
        };
        let terms = [Term::UsedOn(day)];
        self.search(&terms, histories, Span { low, high }, paging, expand)
    }
}
