//! An account's changes between two points of the log. They are the points of reports, so that the balances agree.

use std::ops::ControlFlow;

use farthing_ledger::{AccountId, Balances, Transfer, TransferFilter};

use super::balances::balance_row;
use super::walk::Walk;
use super::{BalanceRow, Cause, Chains, Page, Paging, Span};
use crate::error::Error;
use crate::reader::Reader;
use crate::window::ListKey;

/// One page of a statement. Only the posted amounts of its balances are those of the period's ends.
pub struct Statement {
    pub opening: Balances,
    pub closing: Balances,
    pub page: Page<BalanceRow>,
}

/// Which changes a statement lists.
#[derive(Clone, Copy, Default)]
pub struct StatementRows {
    /// Leaves out holds, voids and expiries.
    pub posted_only: bool,
    /// Includes the holds that reserve funds for edges.
    pub include_reservations: bool,
}

impl Reader {
    /// The last sequence of a period that ends at `time`. It never divides a transaction.
    pub fn statement_boundary(&self, time: Option<u64>) -> Result<u64, Error> {
        let end = time
            .map(|time| self.end_of_transaction(time, Chains::Whole))
            .transpose()?;
        Ok(self.point(end)?.sequence)
    }

    /// The statement from the filter's start to sequence `end`.
    pub fn statement(
        &self,
        account: AccountId,
        filter: &TransferFilter,
        selection: StatementRows,
        end: u64,
        paging: &Paging,
    ) -> Result<Statement, Error> {
        let start = match filter.timestamp_min.checked_sub(1) {
            Some(before) => self.statement_boundary(Some(before))?.min(end),
            None => 0,
        };
        let any_time = TransferFilter {
            timestamp_min: 0,
            timestamp_max: None,
            ..*filter
        };
        let matches = |row: &BalanceRow| match row.cause {
            _ if selection.posted_only && !super::sums::is_settled(&row.transfer) => false,
            Cause::Transfer => row.sequence > start && any_time.matches(&row.transfer),
            Cause::Expiry => filter.matches(&Transfer {
                timestamp: row.timestamp,
                ..row.transfer
            }),
        };
        // Expiries of the period can precede its first transfer.
        let low = self
            .transfer_span(filter.timestamp_min, None)?
            .low
            .min(start + 1);
        let span = Span { low, high: end }.behind(paging);
        let walk = Walk::open(self, &[ListKey::History(account.0)], paging.order, span)?;
        let mut failure = Ok(());
        let page = self.walk_changes(walk, paging, |change| {
            let row = balance_row(account, change).filter(matches);
            match row
                .as_ref()
                .filter(|_| !selection.include_reservations)
                .map_or(Ok(false), |row| self.is_reservation(&row.transfer))
            {
                Ok(is_hidden) => ControlFlow::Continue(row.filter(|_| !is_hidden)),
                Err(error) => {
                    failure = Err(error);
                    ControlFlow::Break(())
                }
            }
        })?;
        failure?;
        Ok(Statement {
            opening: self.balances_before(account, start + 1, 0)?,
            closing: self.balances_before(account, end + 1, 0)?,
            page,
        })
    }
}
