//! Who controls a hold, and which hold keeps an account closed.

use std::time::{Duration, Instant};

use farthing_ledger::billing::{
    CLOSURE_ACCOUNT_CODE, Freeze, HoldControl, Row, TransactionDetails, closed_accounts,
};
use farthing_ledger::{Account, AccountFlags, AccountId, Order, Transfer, TransferId};

use super::Paging;
use crate::error::Error;
use crate::reader::Reader;

impl Reader {
    pub fn is_payee_hold(&self, hold: TransferId) -> Result<bool, Error> {
        let found = self.billing_row(Row::HoldControl(hold), |row| {
            Some(HoldControl::from_bytes(&row.value)?.placed_by.is_none())
        })?;
        Ok(found == Some(true))
    }

    /// The principal that placed a closing hold or a plain hold on a wallet; `None` if no row has it.
    pub fn placed_by(&self, hold: TransferId) -> Result<Option<String>, Error> {
        self.billing_row(Row::HoldControl(hold), |row| {
            Some(HoldControl::from_bytes(&row.value)?.placed_by?.to_owned())
        })
    }

    /// The principal that placed a hold which its payee does not control, if it is known.
    pub fn placer(&self, hold: TransferId) -> Result<Option<String>, Error> {
        let sequence = self.pending(hold)?.map_or(0, |hold| hold.sequence);
        match self.transaction_of(hold, sequence)? {
            Some((record, _)) => Ok(TransactionDetails::from_bytes(&record.value)
                .map(|details| details.principal.to_owned())),
            None => self.placed_by(hold),
        }
    }

    /// `None` for a stream from below feature level 5.
    pub fn stream_opener(&self, stream: u128) -> Result<Option<String>, Error> {
        self.billing_row(Row::StreamOpener(stream), |row| {
            String::from_utf8(row.value).ok()
        })
    }

    pub fn freeze(&self, account: AccountId) -> Result<Freeze, Error> {
        let row = self.billing_row(Row::Freeze(account), |row| Freeze::from_bytes(&row.value))?;
        Ok(row.unwrap_or_default())
    }

    /// `None` if the account is open or was created closed. Only the parts of a divided payout can be newer than this hold.
    pub fn closing_hold(&self, account: &Account) -> Result<Option<Transfer>, Error> {
        if !account.flags.contains(AccountFlags::CLOSED) || self.stream(account.id.0)?.is_some() {
            return Ok(None);
        }
        let mut paging = Paging {
            order: Order::Reversed,
            after: None,
            limit: 1,
            until: Instant::now() + Duration::from_secs(1),
        };
        loop {
            let page = self.open_holds(account.id, &paging)?;
            if let Some(hold) = page.rows.first().map(|hold| hold.transfer) {
                if closed_accounts(&hold).any(|id| id == account.id) {
                    return Ok(Some(hold));
                }
                // A closure account has a hold for every closed account of its ledger.
                if account.code == CLOSURE_ACCOUNT_CODE && hold.amount == 0 {
                    return Ok(None);
                }
            }
            paging.after = page.next;
            if page.next.is_none() {
                return Ok(None);
            }
        }
    }
}
