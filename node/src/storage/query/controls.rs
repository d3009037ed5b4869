//! Who controls a hold, and which hold keeps an account closed.

use std::time::{Duration, Instant};

use farthing_ledger::billing::{CLOSURE_ACCOUNT_CODE, HoldControl, Row, closed_accounts};
use farthing_ledger::{Account, AccountFlags, Order, Transfer, TransferId};

use super::Paging;
use crate::storage::error::Error;
use crate::storage::reader::Reader;

impl Reader {
    pub(crate) fn is_payee_hold(&self, hold: TransferId) -> Result<bool, Error> {
        let found = self.billing_row(Row::HoldControl(hold), |row| {
            Some(HoldControl::from_bytes(&row.value)?.closed_by.is_none())
        })?;
        Ok(found == Some(true))
    }

    /// The principal that placed a closing hold; `None` for a hold from below feature level 3.
    pub(crate) fn closed_by(&self, hold: TransferId) -> Result<Option<String>, Error> {
        self.billing_row(Row::HoldControl(hold), |row| {
            Some(HoldControl::from_bytes(&row.value)?.closed_by?.to_owned())
        })
    }

    /// `None` if the account is open or was created closed. Only the parts of a divided payout can be newer than this hold.
    pub(crate) fn closing_hold(&self, account: &Account) -> Result<Option<Transfer>, Error> {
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
