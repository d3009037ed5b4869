//! What one leg may do beyond a plain transfer, and what it reports back.
//!
//! Every command builds a [`Policy`] for each of its legs and passes it to [`super::create_transfer::create_transfer`]. The
//! rules and the invariant check read the same value. Nothing stores it, so it cannot affect another leg.

use farthing_ledger::billing::wallet::{Exceeded, SERVICE_CODES_FROM};
use farthing_ledger::billing::{Credit, PAYMENTS_FEATURE_LEVEL, STREAM_CODE};
use farthing_ledger::custody::{MOVE_CODE, TRANSIT_CODE, owner};
use farthing_ledger::{
    Account, AccountFlags, AccountId, CreateTransferStatus as Status, Transfer, TransferId,
};

use super::wallet::holds::Carry;
use super::wallet::reserved::Reserved;
use super::wallet::sales::Reclaim;
use super::{Overlay, View};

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
    /// Its balance, although it has no `debits_must_not_exceed_credits`.
    Own,
    /// Nothing may, because the account is frozen.
    Frozen,
    /// Nothing has to: the leg passes on money that has just arrived, or moves none. Level 3 also renews holds like this.
    Unchecked,
    /// The wallet records what it cannot pay as debt.
    Debt,
    /// Credit that the caller has already taken from the wallet's row.
    ReturnedCredit,
}

impl Funds {
    /// Only real money leaves: neither a payout nor a role that merely reaches an account may take it below zero.
    #[inline]
    pub(super) fn of_debit<V: View>(
        self,
        overlay: &mut Overlay<'_, V>,
        item: &Transfer,
        [debit, credit]: [usize; 2],
    ) -> Self {
        // A treasury move debits the asset account that receives the money.
        let pays_out = overlay.account(credit).code == TRANSIT_CODE && item.code != MOVE_CODE;
        if !pays_out && overlay.funded_only.is_empty() {
            return self;
        }
        let payer = *overlay.account(debit);
        let is_bounded = self == Self::Available
            && !payer
                .flags
                .contains(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS)
            && (overlay.funded_only.contains(&payer.id)
                || (pays_out && owner(item).is_some() && payer.code < SERVICE_CODES_FROM))
            && overlay.has_level(PAYMENTS_FEATURE_LEVEL);
        if is_bounded { Self::Own } else { self }
    }

    /// How far below zero the account may go without recording debt.
    pub(super) fn overdraft(self, account_limit: impl FnOnce() -> u128) -> u128 {
        match self {
            Self::Available | Self::Debt | Self::Frozen => account_limit(),
            Self::Own => 0,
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
    /// The transaction's first label, or empty.
    pub(super) spender: &'a str,
    pub(super) other_spenders: &'a [&'a str],
    /// ns. The transaction's time of use, or 0.
    pub(super) used_at: u64,
    pub(super) credit: Credit,
    /// The account that the money is for, if the leg only moves it to a stream's escrow.
    pub(super) beneficiary: Option<AccountId>,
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
    /// The leg belongs to an edge's settlement.
    pub(super) reserved: Option<Reserved<'a>>,
    /// The leg voids a reservation, whose ended credit its [`Carry`] keeps.
    pub(super) parks_ended: bool,
}

/// What spending limits do with a leg.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Limiting {
    #[default]
    Bind,
    /// They count it, and admit any amount.
    Count,
    Skip,
    /// They skip this hold, and also its capture, void and return.
    Exempt,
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
    /// Credit that it could not use would have covered it.
    pub(super) lacks_usable_credit: bool,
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

impl From<farthing_ledger::billing::BillingStatus> for LegResult {
    fn from(status: farthing_ledger::billing::BillingStatus) -> Self {
        Self {
            status: status.code(),
            ..Self::default()
        }
    }
}
