//! What a run remembers for its mix, and how the mix opens and checks its accounts.

use std::sync::Arc;

use farthing_client::Client;

use super::accounts::Accounts;
use super::bulk;
use super::metered::{Audit, Meter};
use super::wallet::{Checksum, Wallets};
use crate::failure::Failure;

/// The state that all callers of a mix share.
#[derive(Clone, Debug)]
pub(super) enum Mixer {
    Plain,
    /// The keyed and prepaid mixes.
    Keyed,
    Wallet(Arc<Wallets>),
    Metered(Arc<Meter>),
}

/// What the accounts hold after a run.
pub(super) struct Found {
    /// Posted and pending, over all accounts.
    pub(super) debited: u128,
    pub(super) credited: u128,
    /// Whether the accounts passed the mix's own checks.
    pub(super) accounts_ok: bool,
    /// Present for the metered mix.
    pub(super) audit: Option<Audit>,
}

impl Mixer {
    /// Opens and funds the accounts. Also returns the amount transferred.
    pub(super) async fn open(client: &Client, accounts: Accounts) -> Result<(Self, u128), Failure> {
        if accounts.are_metered {
            let meter = Meter::open(client, accounts.count).await?;
            let funded = meter.funded();
            return Ok((Self::Metered(Arc::new(meter)), funded));
        }
        let funded = bulk::create(client, accounts).await?;
        let mixer = if accounts.use_keys {
            Self::Keyed
        } else if accounts.are_wallets {
            Self::Wallet(Arc::new(Wallets::new(accounts)))
        } else {
            Self::Plain
        };
        Ok((mixer, funded))
    }

    /// What the mix counts.
    pub(super) const fn items(&self) -> &'static str {
        match self {
            Self::Metered(_) => "calls",
            _ => "transfers",
        }
    }

    /// Excludes what was sent so far from the mix's report.
    pub(super) fn end_warm_up(&self) {
        match self {
            Self::Plain | Self::Keyed => {}
            Self::Wallet(wallets) => drop(wallets.take_report()),
            Self::Metered(meter) => meter.end_warm_up(),
        }
    }

    /// Reads every account of the run.
    pub(super) async fn check(
        &self,
        client: &Client,
        accounts: Accounts,
    ) -> Result<Found, Failure> {
        if let Self::Metered(meter) = self {
            let audit = meter.audit(client).await?;
            return Ok(Found {
                debited: audit.debited,
                credited: audit.credited,
                accounts_ok: audit.wrong_accounts == 0,
                audit: Some(audit),
            });
        }
        let (mut debited, mut credited) = (0, 0);
        let (mut checksum, mut is_overdrawn) = (Checksum::default(), false);
        bulk::read(client, accounts, |account| {
            debited += account.debits_posted + account.debits_pending;
            credited += account.credits_posted + account.credits_pending;
            checksum.add_account(account);
            is_overdrawn |= accounts.is_overdrawn(account);
        })
        .await?;
        let checksum_ok = match self {
            Self::Wallet(wallets) => wallets.checksum() == checksum,
            _ => true,
        };
        Ok(Found {
            debited,
            credited,
            accounts_ok: checksum_ok && !is_overdrawn,
            audit: None,
        })
    }
}
