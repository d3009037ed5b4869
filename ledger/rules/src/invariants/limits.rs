//! Invariant 3, for a state that was written at any feature level.

use std::collections::BTreeMap;

use farthing_ledger::Rows;
use farthing_ledger::{
    Account, AccountId, Event, EventBody, POLICY_FEATURE_LEVEL, SETTING_FEATURE_LEVEL, TransferRow,
    custody,
};

use super::{Violation, limits_hold};

/// Bounds the memory. One more overdrawn account is a violation whatever its history.
const DEBTORS_MAX: usize = 100_000;

/// Checks the limits of accounts. It takes the accounts first, and then all events and transfers by sequence.
///
/// At feature level 3, a payout step could renew its hold without the funds for it. The resulting debt is valid history.
#[derive(Debug, Default)]
pub struct LimitAudit {
    unexplained: BTreeMap<AccountId, Account>,
    explained: Vec<Account>,
    level: u64,
    first: Option<Violation>,
}

impl LimitAudit {
    /// Takes an account that no overdraft [covers](farthing_ledger::billing::AccountDetails::covers).
    pub fn account(&mut self, account: &Account) {
        let Err(violation) = limits_hold([account]) else {
            return;
        };
        if account.overdrawn() > 0 && self.unexplained.len() < DEBTORS_MAX {
            self.unexplained.insert(account.id, *account);
        } else {
            self.first.get_or_insert(violation);
        }
    }

    /// Whether a later transfer could still explain a debt.
    pub fn needs_history(&self) -> bool {
        !self.unexplained.is_empty() && self.level < POLICY_FEATURE_LEVEL.into()
    }

    /// Follows the feature level.
    pub fn event(&mut self, event: &Event) {
        if let EventBody::SettingChanged(change) = event.body
            && change.setting == SETTING_FEATURE_LEVEL
        {
            self.level = change.value;
        }
    }

    /// Accepts an account's debt if this transfer is such a hold and left at least that debt.
    ///
    /// # Errors
    /// When a lookup fails.
    pub fn transfer<R: Rows>(&mut self, row: &TransferRow, rows: &R) -> Result<(), R::Error> {
        let (hold, after) = (&row.transfer, &row.debit_after);
        let Some(&payer) = self.unexplained.get(&hold.debit_account_id) else {
            return Ok(());
        };
        let debits = after.debits_pending.saturating_add(after.debits_posted);
        if (custody::FEATURE_LEVEL.into()..POLICY_FEATURE_LEVEL.into()).contains(&self.level)
            && custody::owner(hold).is_some()
            && payer.overdrawn() <= debits.saturating_sub(after.credits_posted)
            && let Some(payee) = rows.find_account(hold.credit_account_id)?
            && payee.code == custody::TRANSIT_CODE
        {
            self.unexplained.remove(&payer.id);
            self.explained.push(payer);
        }
        Ok(())
    }

    /// Returns the accounts that such a hold has left overdrawn.
    ///
    /// # Errors
    /// Names an account that is beyond its limit for any other reason.
    pub fn finish(self) -> Result<Vec<Account>, Violation> {
        limits_hold(self.unexplained.values())?;
        self.first.map_or(Ok(self.explained), Err)
    }
}
