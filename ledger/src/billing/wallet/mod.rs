//! Credit grants, spending limits and low-balance alerts: their rows and options. The rules are in `state/wallet`.
//!
//! Credit is a restricted part of a wallet's balance. A charge is therefore one ordinary transfer, whatever pays for it, and a
//! [`Draw`] records which grants it used.

mod changes;
mod limit;
mod payees;
mod posted;
mod rows;
mod spender;
mod thresholds;

pub use changes::{LimitChange, LimitEdit, NewGrant, Notice, Sweep, UpdateWallet, WalletSetting};
pub use limit::{Exceeded, Limit, Period, Schedule};
pub use payees::{LISTED_PAYEES, PAYEES_MAX, Payee};
pub use posted::PostedCredit;
pub use rows::{Cause, Decline, Draw, DrawKind, Lapse, Part};
#[doc(hidden)]
pub use rows::{Counted, CountedDebit, GrantState, Sale, StreamCredit};
#[doc(hidden)]
pub use spender::{SHORT_SPENDER_BYTES_MAX, spender_hash};
pub use spender::{
    SPENDER_BYTES_MAX, SPENDERS_MAX, SpenderLimits, is_client, is_spender, spender_of,
};
pub use thresholds::{Percents, THRESHOLDS_MAX, Thresholds};

use super::encoding::{Field, layout};
use crate::{Account, AccountId, Transfer};

/// Unexpired grants of a wallet that are not fully spent.
pub const GRANTS_MAX: usize = 16;
/// The code of a transfer that grants credit.
pub const GRANT_CODE: u16 = 60_031;
/// The code of a transfer that returns expired or revoked credit.
pub const RETURN_CODE: u16 = 60_032;
/// The code of a transfer that went to its suspense account.
pub const SUSPENSE_CODE: u16 = 60_033;
/// The feature level of incurred legs, suspense accounts, sold credit and alerts that ignore holds.
pub const RULES_FEATURE_LEVEL: u16 = crate::setting::POLICY_FEATURE_LEVEL;
/// Accounts with codes from here on belong to payouts, edges and streams, from which money comes back as cash.
pub const SERVICE_CODES_FROM: u16 = 60_000;
/// The expiry of a grant without one.
pub const NEVER: u64 = u64::MAX;

const WALLET_MARK: u32 = 1;
const ALERT_MARK: u32 = 2;
const SPENDERS_MARK: u32 = 4;
const LISTED_PAYEES_MARK: u32 = 8;
/// The only mark that an account without a wallet row can have.
pub const FROZEN_MARK: u32 = 16;

/// Where the remainder of sold credit goes, from the transfer that granted it. `None` for credit that was given.
pub fn remainder_account(grant: &Transfer) -> Option<AccountId> {
    (grant.user_data_128 != 0).then_some(AccountId(grant.user_data_128))
}

impl Account {
    /// Whether this stored account has a [`Wallet`] row. The mark is in `reserved`, so that other accounts need no read.
    #[inline]
    pub fn has_wallet(&self) -> bool {
        self.reserved & !FROZEN_MARK != 0
    }

    /// Whether its wallet has an alert. Without one, an incoming payment does not read the row.
    pub fn has_alert(&self) -> bool {
        self.reserved & ALERT_MARK != 0
    }
}

/// Credit on a wallet. Amounts are in minor units.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct Grant {
    /// The id of the transfer that granted it. Unused credit goes to that transfer's [`remainder_account`], or else its debit account.
    pub id: u128,
    /// As granted.
    pub amount: u128,
    /// Neither spent nor held.
    pub remaining: u128,
    /// Reserved by open holds.
    pub held: u128,
    /// ns. It is unusable from this instant.
    pub expires_at: u64,
    /// Lower numbers are spent first.
    pub priority: u8,
    /// The only account that it may pay, or [`LISTED_PAYEES`]. Below feature level 5, `None` allows any.
    pub payee: Option<u128>,
    /// ns. It is unusable before this instant; 0 if it started when it was granted. Only a grant with a payee has one.
    pub starts_at: u64,
}

/// In place of the tag of a grant's `payee`: the payee follows, and then `starts_at`.
const STARTS_LATER: u8 = 2;

impl Field<'_> for Grant {
    fn put(&self, out: &mut Vec<u8>) {
        ((self.id, self.amount), (self.remaining, self.held)).put(out);
        (self.expires_at, self.priority).put(out);
        match self.payee {
            Some(payee) if self.starts_at != 0 => (STARTS_LATER, (payee, self.starts_at)).put(out),
            payee => payee.put(out),
        }
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        let ((id, amount), (remaining, held)) = Field::take(bytes)?;
        let (expires_at, priority) = Field::take(bytes)?;
        let (payee, starts_at) = match bytes.strip_prefix(&[STARTS_LATER]) {
            Some(rest) => {
                *bytes = rest;
                let (payee, starts_at) = Field::take(bytes).filter(|(_, start)| *start != 0)?;
                (Some(payee), starts_at)
            }
            None => (Field::take(bytes)?, 0),
        };
        Some(Self {
            id,
            amount,
            remaining,
            held,
            expires_at,
            priority,
            payee,
            starts_at,
        })
    }
}

impl Grant {
    /// Whether it has started and not expired at `now` (ns).
    pub fn is_usable_at(&self, now: u64) -> bool {
        (self.starts_at..self.expires_at).contains(&now)
    }

    /// Whether its payees are in its own row.
    pub fn has_listed_payees(&self) -> bool {
        self.payee == Some(LISTED_PAYEES)
    }

    #[doc(hidden)]
    pub fn is_spent(&self) -> bool {
        self.remaining == 0 && self.held == 0
    }

    /// An amount of it.
    pub fn part(&self, amount: u128) -> Part {
        Part {
            grant: self.id,
            expires_at: self.expires_at,
            amount,
        }
    }
}

/// When a wallet's funds count as low.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct Alert {
    /// Funds below this cause one event. 0 = no alert.
    pub threshold: u128,
    /// Funds must reach this before the next event.
    pub rearm_at: u128,
    /// Whether it waits to be re-armed.
    pub is_low: bool,
}
layout!(Alert: threshold, rearm_at, is_low);

/// The row of an account that has had credit, a limit, an alert or debt.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Wallet {
    /// In spending order: by priority, then expiry, then age.
    pub grants: Vec<Grant>,
    /// Credit of ended grants that waits for its sweep.
    pub lapsed: u128,
    /// The account's own limits, at most one for each period.
    pub limits: Vec<Limit>,
    /// Spenders that have a limit.
    pub spender_count: u32,
    /// Its low-balance alert.
    pub alert: Option<Alert>,
    /// The largest [`Wallet::debt`] that an overdraft or a debt policy has allowed.
    pub debt_allowed: u128,
}
layout!(Wallet, then WalletExtension: grants, lapsed, limits, spender_count, alert, debt_allowed);

/// What feature level 4 appends to a [`Wallet`].
#[derive(Clone, PartialEq, Eq, Default, Debug)]
#[non_exhaustive]
pub struct WalletExtension {
    /// Credit that open holds had reserved and that charges have spent since. Those holds now reserve cash instead.
    pub displaced: Vec<Part>,
    /// Whether held funds count for the alert.
    pub alert_ignores_holds: bool,
    /// The funds have been low since the alert was set, so reaching the threshold arms it.
    pub alert_is_new: bool,
    /// What open holds reserve of grants that have ended. `None` until the wallet has a [`PostedCredit`] row.
    pub ended_held: Option<u128>,
}
layout!(@fields WalletExtension: displaced, alert_ignores_holds, alert_is_new, ended_held);

impl Wallet {
    /// The `reserved` field of its account.
    pub fn marks(&self, account: &Account) -> u32 {
        let has_listed = self.grants.iter().any(Grant::has_listed_payees);
        WALLET_MARK
            | (account.reserved & FROZEN_MARK)
            | if has_listed { LISTED_PAYEES_MARK } else { 0 }
            | if self.alert.is_some() { ALERT_MARK } else { 0 }
            | if self.spender_count > 0 {
                SPENDERS_MARK
            } else {
                0
            }
    }

    /// The part of the balance that is neither cash nor held.
    pub fn restricted(&self) -> u128 {
        self.grants.iter().fold(self.lapsed, |sum, grant| {
            sum.saturating_add(grant.remaining)
        })
    }

    /// The credit that can be spent at `now` (ns).
    pub fn credit(&self, now: u64) -> u128 {
        self.grants
            .iter()
            .filter(|grant| grant.is_usable_at(now))
            .fold(0, |sum, grant| sum.saturating_add(grant.remaining))
    }

    /// The part of the account's posted credits that is not free cash.
    pub fn committed(&self, account: &Account) -> u128 {
        account
            .debits_posted
            .saturating_add(account.debits_pending)
            .saturating_add(self.restricted())
    }

    /// How far the account's cash is below zero. Credit does not repay it.
    pub fn debt(&self, account: &Account) -> u128 {
        self.committed(account)
            .saturating_sub(account.credits_posted)
    }

    /// Free cash and usable credit, without any overdraft.
    pub fn funds(&self, account: &Account, now: u64) -> u128 {
        account
            .credits_posted
            .saturating_sub(self.committed(account))
            .saturating_add(self.credit(now))
    }

    /// The same, including what holds reserve.
    pub fn posted_funds(&self, account: &Account, now: u64) -> u128 {
        let held = self.grants.iter().map(|grant| grant.held).sum();
        self.funds(
            &Account {
                debits_pending: held,
                ..*account
            },
            now,
        )
        .saturating_add(held)
    }
}
