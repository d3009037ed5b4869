//! Opens the accounts of a metered run.

use std::ops::Range;

use farthing_client::billing::{
    AccountResult, CreditGrant, ItemResult, Leg, NewAccount, Period, SpendingLimit, Transaction,
    WalletChange,
};
use farthing_client::{AccountId, Client, Error, Ledger, parse_id};

use super::{ESTIMATE, SCALE, money};
use crate::bench::TRANSFERS_MAX;
use crate::bench::bulk::{in_batches_of, require_success};
use crate::bench::call::PATIENCE;
use crate::connect::patiently;
use crate::failure::Failure;
use crate::output;

/// All metered runs share this ledger.
const LEDGER: u32 = 4_000_000_002;
/// Each wallet's cash, grant and monthly limit. It covers the longest run on a single wallet.
pub(super) const FUNDS: u64 = 1_000_000_000_000_000;
const _: () = assert!(FUNDS > TRANSFERS_MAX * ESTIMATE);
/// The most accounts or wallet changes in one request.
const REQUEST_ITEMS_MAX: u64 = 1_000;
/// The accounts that follow the wallets, in index order.
pub(super) const PLATFORM: [&str; 4] = ["bank", "promotions", "revenue", "provider"];

/// The accounts of one run. Their names follow from their indexes, and the nodes derive their ids.
#[derive(Clone, Copy, Debug)]
pub(in crate::bench) struct Books {
    run: u64,
    pub(super) wallet_count: u64,
}

impl Books {
    /// Accounts that no other run uses.
    pub(super) fn new(wallet_count: u64) -> Self {
        Self {
            run: rand::random::<u64>() >> 16,
            wallet_count,
        }
    }

    /// The name of the run's role and client, and the first segment of its account names.
    pub(super) fn label(self) -> String {
        format!("bench-{:012x}", self.run)
    }

    pub(super) fn wallet_prefix(self) -> String {
        self.account("customers:")
    }

    pub(super) fn wallet(self, index: u64) -> String {
        self.account(format_args!("customers:{index}"))
    }

    pub(super) fn revenue(self) -> String {
        self.account("revenue")
    }

    pub(super) fn provider(self) -> String {
        self.account("provider")
    }

    pub(super) fn account(self, name: impl std::fmt::Display) -> String {
        format!("bench-{:012x}:{name}", self.run)
    }

    /// The cash of all wallets.
    pub(super) fn deposits(self) -> u128 {
        u128::from(self.wallet_count) * u128::from(FUNDS)
    }

    /// The credit of all wallets.
    pub(super) fn grants(self) -> u128 {
        u128::from(self.wallet_count.div_ceil(2)) * u128::from(FUNDS)
    }

    /// Opens and funds the accounts. Returns their ids in index order, because reading by id is much faster than by name.
    pub(super) async fn open(self, client: &Client) -> Result<Vec<AccountId>, Failure> {
        let count = output::count(self.wallet_count);
        output::tell(format!("bench: opening {count} wallets"));
        let ledgers = [Ledger::new(LEDGER, "METERED", SCALE)];
        let outcomes = patiently(PATIENCE, |_| {}, || client.create_ledgers(&ledgers)).await?;
        require_success("the ledger", &outcomes)?;
        let platform = || async {
            let accounts = PLATFORM.map(|name| NewAccount::named(self.account(name), LEDGER));
            ids_of(client.billing().open_accounts(accounts.to_vec()).await?)
        };
        let mut ids = vec![AccountId(0); self.wallet_count as usize + PLATFORM.len()];
        let mut store = |(first, opened): (u64, Vec<AccountId>)| {
            for (slot, id) in ids[first as usize..].iter_mut().zip(opened) {
                *slot = id;
            }
        };
        store((
            self.wallet_count,
            patiently(PATIENCE, |_| {}, platform).await?,
        ));
        let wallets = |client: Client, batch: Range<u64>| async move {
            let open = || self.open_wallets(&client, batch.clone());
            Ok((batch.start, patiently(PATIENCE, |_| {}, open).await?))
        };
        in_batches_of(REQUEST_ITEMS_MAX, client, self.wallet_count, wallets, store).await?;
        Ok(ids)
    }

    /// It is safe to repeat.
    async fn open_wallets(
        self,
        client: &Client,
        indexes: Range<u64>,
    ) -> Result<Vec<AccountId>, Error> {
        let (mut accounts, mut deposits) = (Vec::new(), Vec::new());
        let (mut grants, mut limits) = (Vec::new(), Vec::new());
        for index in indexes {
            let wallet = self.wallet(index);
            let key = |step: &str| format!("{step}/{wallet}");
            accounts.push(NewAccount::named(&wallet, LEDGER).prepaid());
            let deposit = Leg::transfer(self.account("bank"), &wallet, money(FUNDS));
            deposits.push(Transaction::new(key("deposit")).leg(deposit));
            if has_grant(index) {
                let terms = CreditGrant::new(self.account("promotions"), money(FUNDS))
                    .payee(self.revenue());
                grants.push(WalletChange::grant(key("grant"), &wallet, terms));
            }
            let monthly = SpendingLimit::per(Period::Month);
            let limit = WalletChange::set_limit(key("limit"), &wallet, money(FUNDS), monthly);
            limits.push(limit);
        }
        let billing = client.billing();
        let ids = ids_of(billing.open_accounts(accounts).await?)?;
        all_applied(billing.create_transactions(deposits).await?)?;
        all_applied(billing.change_wallets(grants).await?)?;
        all_applied(billing.change_wallets(limits).await?)?;
        Ok(ids)
    }
}

pub(super) const fn has_grant(wallet: u64) -> bool {
    wallet.is_multiple_of(2)
}

/// An unreadable id becomes zero, which the audit reports as a missing account.
fn ids_of(results: Vec<ItemResult<AccountResult>>) -> Result<Vec<AccountId>, Error> {
    let id_of = |result: ItemResult<AccountResult>| {
        Ok(AccountId(parse_id(&result?.id).unwrap_or_default()))
    };
    results.into_iter().map(id_of).collect()
}

fn all_applied<T>(results: Vec<ItemResult<T>>) -> Result<(), Error> {
    results.into_iter().try_for_each(|result| result.map(drop))
}
