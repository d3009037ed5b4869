//! Reads the rows of wallets.

use farthing_ledger::billing::wallet::{
    Decline, Draw, Grant, Lapse, Payee, SpenderLimits, Sweep, Wallet, WalletExtension,
    remainder_account,
};
use farthing_ledger::billing::{Outcome, Row};
use farthing_ledger::{
    Account, AccountId, Balances, Pending, PendingStatus, Record, Transfer, TransferId,
};

use crate::rows::current::{record_key, split_record_key};
use crate::{Error, Reader};

impl Reader {
    pub fn wallet(&self, account: &Account) -> Result<Wallet, Error> {
        Ok(self.whole_wallet(account)?.0)
    }

    pub fn remainder_account(&self, grant: u128) -> Result<Option<AccountId>, Error> {
        Ok(self
            .applied_transfer(grant)?
            .as_ref()
            .and_then(remainder_account))
    }

    /// What a grant may pay; none if it may pay any account.
    pub fn payees(&self, grant: &Grant) -> Result<Vec<Payee>, Error> {
        if !grant.has_listed_payees() {
            return Ok(Vec::from_iter(
                grant.payee.map(AccountId).map(Payee::Account),
            ));
        }
        let row = self.billing_row(Row::Grant(grant.id), |row| Payee::of_row(&row.value))?;
        Ok(row.unwrap_or_default())
    }

    pub(crate) fn whole_wallet(
        &self,
        account: &Account,
    ) -> Result<(Wallet, WalletExtension), Error> {
        let read = || self.billing_row(Row::Wallet(account.id), |row| Wallet::split(&row.value));
        Ok(account
            .has_wallet()
            .then(read)
            .transpose()?
            .flatten()
            .unwrap_or_default())
    }

    pub fn draw(&self, id: TransferId) -> Result<Option<Draw>, Error> {
        self.billing_row(Row::Draw(id), |row| Draw::from_bytes(&row.value))
    }

    /// A declined transaction and its time.
    pub fn decline(&self, id: u128) -> Result<Option<(Outcome, Decline, u64)>, Error> {
        self.billing_row(Row::Declined(id), |row| {
            Decline::split(&row.value).map(|(outcome, decline)| (outcome, decline, row.timestamp))
        })
    }

    pub fn balances_at_decline(&self, decline: &Decline) -> Result<Balances, Error> {
        self.balances_before(AccountId(decline.account), decline.sequence + 1, 0)
    }

    /// The transfer that settled a hold after its expiry or void.
    pub fn late_settlement(&self, hold: &Pending) -> Result<Option<Transfer>, Error> {
        match self
            .draw(hold.transfer.id)?
            .and_then(|draw| draw.settlement)
        {
            Some(id) if matches!(hold.status, PendingStatus::Expired | PendingStatus::Voided) => {
                self.applied_transfer(id)
            }
            _ => Ok(None),
        }
    }

    /// The cost above a hold, which follows the first transfer of its settlement.
    pub fn overrun(&self, hold: TransferId, first: TransferId) -> Result<Option<Transfer>, Error> {
        match self.draw(TransferId(first.0 + 1))? {
            Some(draw) if draw.settlement == Some(hold.0) => self.applied_transfer(first.0 + 1),
            _ => Ok(None),
        }
    }

    /// The rest of a hold's cost, if another client had captured less.
    pub fn supplement(&self, hold: TransferId) -> Result<Option<Transfer>, Error> {
        let id = self.billing_row(Row::Supplement(hold), |row| {
            row.value
                .as_slice()
                .try_into()
                .ok()
                .map(u128::from_le_bytes)
        })?;
        id.map_or(Ok(None), |id| self.applied_transfer(id))
    }

    pub fn applied_transfer(&self, id: u128) -> Result<Option<Transfer>, Error> {
        Ok(self
            .transfer(TransferId(id))?
            .and_then(|lead| lead.row())
            .map(|row| row.transfer))
    }

    pub fn spender(&self, account: AccountId, label: &str) -> Result<SpenderLimits, Error> {
        let row = Row::Spender(account, label);
        let found = self.billing_row(row, |row| SpenderLimits::from_bytes(&row.value))?;
        Ok(found.unwrap_or_default())
    }

    /// Up to `count` spenders of an account, from a label on. One whose limits were removed has none.
    pub fn spenders(
        &self,
        account: AccountId,
        from: &str,
        count: usize,
    ) -> Result<Vec<(String, SpenderLimits)>, Error> {
        let key = |label| record_key(&Row::Spender(account, label).key());
        let read = |key: &[u8], value: &[u8]| {
            let row = SpenderLimits::from_bytes(&Record::from_bytes(value)?.value)?;
            let label = match row.spender.as_str() {
                "" => String::from_utf8(
                    split_record_key(key)?
                        .key()
                        .get(1 + size_of::<u128>()..)?
                        .to_vec(),
                )
                .ok()?,
                label => label.to_owned(),
            };
            Some((label, row))
        };
        self.current_rows_from(&key(""), &key(from), read)?
            .take(count)
            .collect()
    }

    /// The last sweep; `None` until a transaction has used a wallet option.
    pub fn swept(&self) -> Result<Option<Sweep>, Error> {
        self.billing_row(Row::Swept, |row| Sweep::from_bytes(&row.value))
    }

    /// The next `count` sweeps that are due at `time` (ns), in order.
    pub fn due_sweeps(&self, time: u64, count: usize) -> Result<Vec<Sweep>, Error> {
        let Some(last) = self.swept()? else {
            return Ok(Vec::new());
        };
        let key = |sweep| record_key(&Row::Lapse(sweep).key());
        let read = |key: &[u8], value: &[u8]| {
            let entry = Lapse::from_bytes(&Record::from_bytes(value)?.value)?;
            Some((!entry.is_done).then_some(Sweep::of_key(split_record_key(key)?.key())?))
        };
        let end = key(Sweep {
            due_at: time.saturating_add(1),
            ..Sweep::default()
        });
        self.current_rows_between(&key(last), end, read)?
            .filter_map(Result::transpose)
            .take(count)
            .collect()
    }
}
