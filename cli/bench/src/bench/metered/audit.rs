//! Compares every account of a metered run with the calls that were acknowledged.

use std::ops::Range;

use farthing_client::{Account, AccountId, Client};

use super::books::{Books, FUNDS, PLATFORM, has_grant};
use super::share;
use crate::bench::bulk::in_batches;
use crate::bench::call::PATIENCE;
use crate::connect::patiently;
use crate::failure::Failure;
use crate::output;

/// What the accounts hold after a run.
#[derive(Debug, Default)]
pub(in crate::bench) struct Audit {
    /// Posted and pending, over all accounts.
    pub(in crate::bench) debited: u128,
    pub(in crate::bench) credited: u128,
    /// Accounts that are missing, or have any balance other than the expected one.
    pub(in crate::bench) wrong_accounts: u64,
    /// The balance of the revenue account, after the provider's share.
    pub(super) revenue: u128,
    pub(super) provider: u128,
    /// The amount of all open holds.
    pub(super) held: u128,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Balances {
    debits_posted: u128,
    credits_posted: u128,
    debits_pending: u128,
    credits_pending: u128,
}

impl Books {
    /// Reads the accounts with these `ids`, and compares them with what each wallet `spent`.
    pub(super) async fn audit(
        self,
        client: &Client,
        ids: &[AccountId],
        spent: &[u64],
    ) -> Result<Audit, Failure> {
        let read = |client: Client, batch: Range<u64>| {
            let ids = ids[batch.start as usize..batch.end as usize].to_vec();
            async move {
                let accounts = patiently(PATIENCE, |_| {}, || client.lookup_accounts(&ids)).await?;
                Ok((batch, accounts))
            }
        };
        let mut audit = Audit::default();
        in_batches(client, ids.len() as u64, read, |(batch, accounts)| {
            let mut accounts = accounts.into_iter();
            for index in batch {
                let found = accounts.next().flatten().map(Balances::of);
                self.check(index, found, spent, &mut audit);
            }
        })
        .await?;
        Ok(audit)
    }

    fn check(self, index: u64, found: Option<Balances>, spent: &[u64], audit: &mut Audit) {
        let expected = self.expected(index, spent);
        if found != Some(expected) {
            if audit.wrong_accounts == 0 {
                let name = self
                    .platform_name(index)
                    .map_or_else(|| self.wallet(index), |name| self.account(name));
                output::tell(format!(
                    "bench: {name} has {found:?}, expected {expected:?}"
                ));
            }
            audit.wrong_accounts += 1;
        }
        let found = found.unwrap_or_default();
        audit.debited += found.debits_posted + found.debits_pending;
        audit.credited += found.credits_posted + found.credits_pending;
        audit.held += found.debits_pending;
        let balance = found.credits_posted.saturating_sub(found.debits_posted);
        match self.platform_name(index) {
            Some("revenue") => audit.revenue = balance,
            Some("provider") => audit.provider = balance,
            _ => {}
        }
    }

    fn platform_name(self, index: u64) -> Option<&'static str> {
        let offset = index.checked_sub(self.wallet_count)?;
        PLATFORM.get(offset as usize).copied()
    }

    /// Nothing is pending, because every hold must have been settled.
    fn expected(self, index: u64, spent: &[u64]) -> Balances {
        let total = |of: fn(u64) -> u64| spent.iter().map(|it| u128::from(of(*it))).sum();
        let (debits_posted, credits_posted) = match self.platform_name(index) {
            None => {
                let funds = FUNDS + if has_grant(index) { FUNDS } else { 0 };
                (spent[index as usize].into(), funds.into())
            }
            Some("bank") => (self.deposits(), 0),
            Some("promotions") => (self.grants(), 0),
            Some("revenue") => (total(share), total(|price| price)),
            Some(_provider) => (0, total(share)),
        };
        Balances {
            debits_posted,
            credits_posted,
            ..Balances::default()
        }
    }
}

impl Balances {
    const fn of(account: Account) -> Self {
        Self {
            debits_posted: account.debits_posted,
            credits_posted: account.credits_posted,
            debits_pending: account.debits_pending,
            credits_pending: account.credits_pending,
        }
    }
}
