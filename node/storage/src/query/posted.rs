//! Posted transfers with the details of their transactions, in batches for reports.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, RangeInclusive};

use farthing_ledger::billing::LEGS_MAX;
use farthing_ledger::{AccountId, Record, TransferRow};

use super::details::transaction_in;
use super::sums::is_settled;
use super::walk::{Source, Walk};
use super::{Page, Paging, Scope, Span};
use crate::reader::Change;
use crate::window::ListKey;
use crate::{Error, Reader};

/// Every batch opens their lists again, so a scan is faster for more accounts.
const LISTED_MAX: usize = 1_024;

impl Reader {
    /// The accounts of the smallest of `scopes`, if they are few enough for [`Reader::posted_transfers`].
    pub fn listable_accounts(&self, scopes: &[Scope]) -> Result<Option<Vec<AccountId>>, Error> {
        let found = self.accounts_up_to(scopes, LISTED_MAX)?;
        Ok(found.map(|found| found.iter().map(|account| account.id).collect()))
    }

    /// A page of the posted transfers of `accounts`, or of all, within these sequences. It can include others.
    pub fn posted_transfers(
        &self,
        accounts: Option<&[AccountId]>,
        sequences: RangeInclusive<u64>,
        paging: &Paging,
    ) -> Result<Page<TransferRow>, Error> {
        let (low, high) = sequences.into_inner();
        let span = Span { low, high }.behind(paging);
        let Some(accounts) = accounts else {
            return self.scan_transfers(is_settled, paging, span);
        };
        let histories = Source::any(self, accounts.iter().map(|id| ListKey::History(id.0)));
        let walk = Walk::open(self, &[], paging.order, span)?.and(Some(histories));
        self.walk_changes(walk, paging, |change| {
            ControlFlow::Continue(match change {
                Change::Transfer(row) if is_settled(&row.transfer) => Some(row),
                _ => None,
            })
        })
    }

    /// [`Reader::transaction_of`] for many transfers, with one pass over their blocks.
    pub fn transactions_of(
        &self,
        rows: &[TransferRow],
    ) -> Result<Vec<Option<(Record, usize)>>, Error> {
        let leg = |row: &TransferRow| (row.transfer.id.0 % LEGS_MAX as u128) as u64;
        let mut sequences: Vec<u64> = rows
            .iter()
            .flat_map(|row| [1 + leg(row), 1].map(|back| row.sequence.saturating_sub(back)))
            .filter(|sequence| *sequence > 0)
            .collect();
        sequences.sort_unstable();
        sequences.dedup();
        self.examine(sequences.len());
        let (old, retained) =
            sequences.split_at(sequences.partition_point(|it| *it <= self.pruned_sequence()));
        let (stored, recent) =
            retained.split_at(retained.partition_point(|it| *it <= self.committed_sequence()));
        let mut changes = self.changes_on_disk(stored)?;
        for sequence in old {
            changes.extend(self.old_change(*sequence)?);
        }
        for sequence in recent {
            changes.extend(self.recent_change(*sequence)?);
        }
        let changes: BTreeMap<_, _> = changes.into_iter().map(|it| (it.sequence(), it)).collect();
        rows.iter()
            .map(|row| {
                transaction_in(row.transfer.id, row.sequence, |at| {
                    Ok(changes.get(&at).cloned())
                })
            })
            .collect()
    }

    /// The time of the oldest transfer.
    pub fn first_transfer_time(&self) -> Result<Option<u64>, Error> {
        if let (1.., time) = self.pruned().first_transfer {
            return Ok(Some(time));
        }
        let first = self
            .first_transfer_at(1)?
            .map(|sequence| self.change(sequence));
        Ok(match first.transpose()?.flatten() {
            Some(Change::Transfer(row)) => Some(row.transfer.timestamp),
            _ => None,
        })
    }
}
