//! What one leg may do beyond a plain transfer, and what it reports back.
//!
//! Every command builds a [`Policy`] for each of its legs and passes it to [`super::create_transfer::create_transfer`]. The
//! rules and the invariant check read the same value. Nothing stores it, so it cannot affect another leg.

use super::wallet::holds::Carry;
use super::wallet::sales::Reclaim;
use crate::billing::STREAM_CODE;
use crate::billing::wallet::{Exceeded, SERVICE_CODES_FROM};
use crate::status::CreateTransferStatus as Status;
use crate::{Account, AccountFlags, TransferId};

/// The terms of one leg. The default has no exemption and spends no credit.
#[derive(Clone, Copy, Default)]
pub(super) struct Policy<'a> {
    /// Who sent the request.
    pub(super) principal: &'a str,
    pub(super) time: Time,
    pub(super) debit_access: Access,
    pub(super) credit_access: Access,
    pub(super) funds: Funds,
    /// A decline leaves its id unused.
    pub(super) keeps_id: bool,
    /// The payout whose holds the leg may end.
    pub(super) payout: Option<u128>,
    /// The hold that the leg settles, even if it is due.
    pub(super) settles: Option<TransferId>,
    /// Neither a void nor another client's capture of that hold prevents its settlement.
    pub(super) settles_ended: bool,
    /// The ended hold that the leg continues, if it debits the same account.
    pub(super) carry: Option<&'a Carry>,
    pub(super) wallet: WalletTerms<'a>,
}

/// Where a leg's timestamp comes from.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Time {
    #[default]
    Clock,
    /// The leg has its own, which must follow the creation of both accounts.
    Imported,
    /// The leg has its own, which may precede them.
    Backdated,
}

/// The accounts that one side of a leg may use.
#[derive(Clone, Copy, Default)]
pub(super) enum Access {
    #[default]
    Open,
    /// Also frozen and closed accounts, except a stream's escrow, which relies on being closed.
    ExceptEscrow,
    /// Also frozen and closed accounts, except those of services.
    ExceptServices,
    Any,
}

impl Access {
    #[inline]
    pub(super) fn permits(self, account: &Account) -> bool {
        !account.flags.contains(AccountFlags::CLOSED)
            || match self {
                Self::Open => false,
                Self::ExceptEscrow => account.code != STREAM_CODE,
                Self::ExceptServices => account.code < SERVICE_CODES_FROM,
                Self::Any => true,
            }
    }
}

/// What pays for a debit of an account with `debits_must_not_exceed_credits`.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Funds {
    /// Its balance and its overdraft.
    #[default]
    Available,
    /// The leg renews a voided hold, so the account may again be this far below zero.
    Renewed { overdrawn: u128 },
    /// Nothing has to. Only level 3 renews holds like this, even after another leg has spent their funds.
    Unchecked,
    /// The wallet records what it cannot pay as debt.
    Debt,
    /// Credit that the caller has already taken from the wallet's row.
    ReturnedCredit,
}

impl Funds {
    /// How far below zero the account may go without recording debt.
    pub(super) fn overdraft(self, account_limit: impl FnOnce() -> u128) -> u128 {
        match self {
            Self::Available | Self::Debt => account_limit(),
            Self::Renewed { overdrawn } => overdrawn.max(account_limit()),
            Self::Unchecked | Self::ReturnedCredit => u128::MAX,
        }
    }
}

/// How a leg draws on a wallet.
#[derive(Clone, Copy, Default)]
pub(super) struct WalletTerms<'a> {
    /// The wallet rules apply even if neither account has a wallet row.
    pub(super) always: bool,
    /// The transaction's label.
    pub(super) spender: &'a str,
    pub(super) spends_credit: bool,
    /// The caller ruled out credit, which a hold passes on to its settlement.
    pub(super) cash_only: bool,
    /// The leg moves what funds and limits allow, up to its amount.
    pub(super) up_to: bool,
    /// The next leg takes any shortfall.
    pub(super) has_fallback: bool,
    pub(super) limits: Limiting,
    /// It counts in the current windows, even if it continues a hold from before them.
    pub(super) counts_now: bool,
    /// The sold grant that the leg refunds. It takes that credit first, and no other.
    pub(super) reverses: Option<u128>,
    /// The stream that the leg funds.
    pub(super) funds_stream: Option<u128>,
    /// The stream or payout whose unspent money the leg returns.
    pub(super) returns_from: Option<u128>,
}

/// What spending limits do with a leg.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Limiting {
    #[default]
    Bind,
    /// They count it, and admit any amount.
    Count,
    Skip,
}

/// The result of one leg. The caller decides what later legs get of it. Rare parts are boxed to keep plain transfers cheap.
#[derive(Default)]
pub(super) struct LegResult {
    /// A transfer status or a billing status; 0 if the leg was booked.
    pub(super) status: u32,
    /// ns. That of the stored transfer, if the leg was booked now or before.
    pub(super) timestamp: Option<u64>,
    /// How much less it moved than was asked for.
    pub(super) shortfall: u128,
    /// What the remainder account must add to the refund of a grant.
    pub(super) reclaim: Option<Box<Reclaim>>,
    /// The spending limit that declined it.
    pub(super) exceeded: Option<Box<Exceeded>>,
    /// The hold that it ended, or the rest of the one that it continued.
    pub(super) carry: Option<Box<Carry>>,
}

impl LegResult {
    pub(super) fn is_booked(&self) -> bool {
        self.status == 0
    }
}

impl From<Status> for LegResult {
    fn from(status: Status) -> Self {
        Self {
            status: status.code(),
            ..Self::default()
        }
    }
}

impl From<crate::billing::BillingStatus> for LegResult {
    fn from(status: crate::billing::BillingStatus) -> Self {
        Self {
            status: status.code(),
            ..Self::default()
        }
    }
}
