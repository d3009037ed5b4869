//! What the legs of one transaction share: their ids, their ticks and the hold that an earlier leg has voided.

use farthing_ledger::billing::{Credit, Shortfall, Transaction};
use farthing_ledger::{Transfer, TransferFlags, TransferId};

use crate::state::create_transfer::create_transfer;
use crate::state::policy::{Access, Funds, LegResult, Limiting, Policy, WalletTerms};
use crate::state::wallet::holds::Carry;
use crate::state::wallet::reserved::Reserved;
use crate::state::{Broken, Overlay, View, wallet};

/// Why a transaction ends early.
pub(super) enum Stop {
    Declined(Box<Declined>),
    Broken(Broken),
}

pub(super) struct Declined {
    pub(super) transfer: Transfer,
    pub(super) result: LegResult,
}

impl From<Broken> for Stop {
    fn from(broken: Broken) -> Self {
        Self::Broken(broken)
    }
}

pub(super) type Step<T = ()> = Result<T, Stop>;

pub(super) fn decline(transfer: &Transfer, result: impl Into<LegResult>) -> Stop {
    Stop::Declined(Box::new(Declined {
        transfer: *transfer,
        result: result.into(),
    }))
}

pub(super) struct Booking<'b, 'a, V> {
    pub(super) overlay: &'b mut Overlay<'a, V>,
    pub(super) principal: &'b str,
    spenders: &'b [&'b str],
    /// ns, or 0.
    used_at: u64,
    needs_wallets: bool,
    next_id: u128,
    /// The transfers that are still to be booked.
    left: usize,
    /// ns. The tick of the latest transfer.
    pub(super) now: u64,
    /// The rest of the last voided hold, which later debits of its account continue.
    pub(super) voided: Option<Box<Carry>>,
    /// That hold was an edge's reservation.
    pub(super) reserved: Option<Reserved<'b>>,
}

impl<'b, 'a, V: View> Booking<'b, 'a, V> {
    pub(super) fn new(
        overlay: &'b mut Overlay<'a, V>,
        transaction: &'b Transaction<'b>,
        transfer_count: usize,
        principal: &'b str,
        now: u64,
    ) -> Self {
        let needs_wallets = transaction.needs_wallets();
        if needs_wallets {
            wallet::mark_used(overlay, now);
        }
        Self {
            overlay,
            principal,
            spenders: &transaction.spenders,
            used_at: transaction.usage.used_at,
            needs_wallets,
            next_id: transaction.id,
            left: transfer_count,
            now,
            voided: None,
            reserved: None,
        }
    }

    pub(super) fn is_complete(&self) -> bool {
        self.left == 0
    }

    /// The terms of a debit. The transaction decides whether a decline uses up its id.
    pub(super) fn policy(&self, credit: Credit, shortfall: Shortfall) -> Policy<'b> {
        let (access, funds, limits) = match shortfall {
            Shortfall::Decline | Shortfall::Collect => {
                (Access::Open, Funds::Available, Limiting::Bind)
            }
            Shortfall::Debt => (Access::Open, Funds::Debt, Limiting::Bind),
            Shortfall::Incurred => (Access::ExceptServices, Funds::Debt, Limiting::Count),
        };
        Policy {
            principal: self.principal,
            debit_access: access,
            credit_access: access,
            funds,
            keeps_id: true,
            wallet: WalletTerms {
                always: self.needs_wallets,
                spender: self.spenders.first().copied().unwrap_or_default(),
                other_spenders: self.spenders.get(1..).unwrap_or_default(),
                used_at: self.used_at,
                credit,
                up_to: matches!(shortfall, Shortfall::Collect | Shortfall::Debt),
                limits,
                reserved: self.reserved,
                counts_now: self.reserved.is_some(),
                ..WalletTerms::default()
            },
            ..Policy::default()
        }
    }

    /// Gives a transfer the next id and tick.
    pub(super) fn number(&mut self, transfer: Transfer) -> Transfer {
        let id = TransferId(self.next_id);
        self.next_id = self.next_id.wrapping_add(1);
        self.left -= 1;
        self.now += 1;
        let flags = match self.left {
            0 => transfer.flags,
            _ => transfer.flags.with(TransferFlags::LINKED),
        };
        Transfer {
            id,
            flags,
            ..transfer
        }
    }

    /// Books a numbered transfer by `rule`.
    pub(super) fn book_with(
        &mut self,
        transfer: &Transfer,
        policy: Policy<'_>,
        rule: impl FnOnce(&mut Overlay<'a, V>, &Policy<'_>, u64) -> Result<LegResult, Broken>,
    ) -> Step<LegResult> {
        let policy = Policy {
            carry: self.voided.as_deref(),
            ..policy
        };
        let mut result = rule(self.overlay, &policy, self.now)?;
        if !result.is_booked() {
            return Err(decline(transfer, result));
        }
        if let Some(carry) = result.carry.take() {
            self.voided = Some(carry);
        }
        Ok(result)
    }

    /// Books the next transfer by the ordinary rules, and returns how much less it moved than was asked for.
    pub(super) fn book(&mut self, transfer: Transfer, policy: Policy<'_>) -> Step<u128> {
        let transfer = self.number(transfer);
        let result = self.book_with(&transfer, policy, |overlay, policy, now| {
            create_transfer(overlay, &transfer, policy, now)
        })?;
        Ok(result.shortfall)
    }
}
