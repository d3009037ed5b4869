//! One leg of a keyed transaction: its policy, and the command that its options select.

use farthing_ledger::billing::legacy::{Leg, Options};
use farthing_ledger::billing::wallet::Notice;
use farthing_ledger::billing::{BillingStatus, Credit, is_closing};
use farthing_ledger::{POLICY_FEATURE_LEVEL, PendingStatus, Transfer, TransferFlags, TransferId};

use super::settle::settle;
use crate::state::billing::holds;
use crate::state::create_transfer::create_transfer;
use crate::state::policy::{Access, Funds, LegResult, Limiting, Policy, WalletTerms};
use crate::state::wallet::holds::Carry;
use crate::state::wallet::sales::Reclaim;
use crate::state::wallet::{grants, mark_used, refunds, suspense};
use crate::state::{Broken, Overlay, View};

/// Books the legs of one transaction in order. It holds everything that a leg can learn from earlier ones.
pub(super) struct Legs<'a> {
    options: &'a Options,
    principal: &'a str,
    /// What the previous leg could not move, for its fallback.
    shortfall: u128,
    /// What the previous leg left to a sold grant's remainder account.
    reclaim: Option<Box<Reclaim>>,
    /// The rest of the last voided hold. Below level 4, a settled hold also takes this place.
    voided: Option<Box<Carry>>,
    /// The last settled hold, for its overrun.
    settled: Option<Box<Carry>>,
}

fn is_set(mask: u64, number: u8) -> bool {
    (mask >> number) & 1 == 1
}

impl<'a> Legs<'a> {
    pub(super) fn new(options: &'a Options, principal: &'a str) -> Self {
        Self {
            options,
            principal,
            shortfall: 0,
            reclaim: None,
            voided: None,
            settled: None,
        }
    }

    /// A hold or a grant is never something that has already happened.
    fn is_incurred(&self, leg: &Leg, number: u8) -> bool {
        is_set(self.options.incurred, number)
            && !leg.transfer.flags.contains(TransferFlags::PENDING)
            && !self.options.moves_credit()
    }

    fn policy(&self, leg: &Leg, number: u8) -> Policy<'_> {
        let options = self.options;
        let is_refund = leg.refund_of.is_some();
        let is_charge = !is_refund && !options.moves_credit();
        let cash_only = is_set(options.cash_only, number);
        let settles =
            (is_charge && is_set(options.settles, number)).then_some(leg.transfer.pending_id);
        let overrun = self
            .settled
            .as_deref()
            .filter(|carry| carry.settled == settles);
        let is_incurred = self.is_incurred(leg, number);
        let access = if is_incurred {
            Access::ExceptServices
        } else {
            Access::Open
        };
        let is_reversal = is_refund && (is_incurred || is_set(options.unlimited, number));
        let limits = if is_reversal || options.closure_planned_at != 0 {
            Limiting::Skip
        } else if is_incurred {
            Limiting::Count
        } else {
            Limiting::Bind
        };
        Policy {
            principal: self.principal,
            debit_access: access,
            credit_access: access,
            settles_ended: is_incurred,
            funds: if is_incurred || is_set(options.debt, number) {
                Funds::Debt
            } else {
                Funds::Available
            },
            settles,
            carry: overrun.or(self.voided.as_deref()),
            wallet: WalletTerms {
                always: options.needs_wallets(),
                spender: &options.spender,
                credit: if is_charge && !cash_only {
                    Credit::Any
                } else {
                    Credit::None
                },
                cash_only,
                up_to: is_set(options.up_to, number) && !options.moves_credit(),
                has_fallback: is_set(options.takes_rest >> 1, number),
                limits,
                ..WalletTerms::default()
            },
            ..Policy::default()
        }
    }

    /// Books or declines leg `number`. After a decline, the caller undoes the transaction.
    pub(super) fn book<V: View>(
        &mut self,
        overlay: &mut Overlay<'_, V>,
        leg: Leg,
        number: u8,
        now: u64,
    ) -> Result<LegResult, Broken> {
        let (options, mut transfer) = (self.options, leg.transfer);
        let is_incurred = self.is_incurred(&leg, number);
        let reclaim = self.reclaim.take().filter(|reclaim| {
            is_set(options.takes_rest, number) && leg.refund_of == Some(reclaim.grant)
        });
        let counted = leg.refund_of.map(|original| {
            refunds::count(
                overlay,
                &mut transfer,
                original,
                reclaim.as_deref(),
                is_incurred,
                now,
            )
        });
        let excess = match counted.unwrap_or(Ok(0)) {
            Ok(excess) => excess,
            Err(status) => return Ok(status.into()),
        };
        let mut policy = self.policy(&leg, number);
        if is_set(options.closed_debits, number) && !is_incurred {
            policy.debit_access = match debit_access(overlay, &transfer, options.closure_planned_at)
            {
                Ok(access) => access,
                Err(status) => return Ok(status.into()),
            };
        }
        if policy.wallet.always {
            mark_used(overlay, now);
        }
        if is_set(options.takes_rest, number) && number > 0 && leg.refund_of.is_none() {
            transfer.amount = transfer.amount.min(self.shortfall);
        }

        let mut result = if let Some(original) = leg.refund_of {
            refunds::refund(overlay, &transfer, &policy, original, now)?
        } else if let Some(sweep) = &options.sweep {
            let part = grants::lapse(overlay, **sweep).unwrap_or_default().part;
            grants::book_return(overlay, &transfer, &policy, part, Notice::Expired, now)?
        } else if let Some(account) = options.suspense_of(number)
            && let Some(diverted) =
                suspense::divert(overlay, &transfer, options.grant.as_deref(), account, now)
        {
            create_transfer(overlay, &diverted, &policy, now)?
        } else if let Some(terms) = &options.grant {
            grants::grant(overlay, &transfer, &policy, **terms, 0, now)?
        } else if let Some(id) = &options.revoke {
            grants::revoke(overlay, &transfer, &policy, **id, now)?
        } else if policy.settles.is_some() {
            settle(overlay, transfer, &policy, now)?
        } else {
            create_transfer(overlay, &transfer, &policy, now)?
        };
        if !result.is_booked() {
            return Ok(result);
        }

        if is_set(options.payee_holds, number) {
            holds::give_to_payee(overlay, transfer.id, now);
        }
        if leg.refund_of.is_some() {
            refunds::mark(overlay, transfer.id, excess, now);
        }
        self.shortfall = result.shortfall;
        self.reclaim = result.reclaim.take();
        if let Some(carry) = result.carry.take() {
            if carry.settled.is_some() && overlay.has_level(POLICY_FEATURE_LEVEL) {
                // An overrun may spend the funds of a hold that was voided earlier.
                self.voided.take_if(|voided| voided.slot == carry.slot);
                self.settled = Some(carry);
            } else {
                self.voided = Some(carry);
            }
        }
        Ok(result)
    }
}

/// The access of a leg that asks to debit a closed account. It may do so only if it takes no unreserved funds.
fn debit_access<V: View>(
    overlay: &mut Overlay<'_, V>,
    leg: &Transfer,
    planned_at: u64,
) -> Result<Access, BillingStatus> {
    if let Some(status) = holds::obstacle_to_closing(overlay, leg, planned_at) {
        return Err(status);
    }
    let is_capture = leg.flags.contains(TransferFlags::POST_PENDING_TRANSFER)
        && leg.pending_id != TransferId::ZERO
        && overlay.find_pending(leg.pending_id).is_some_and(|slot| {
            let hold = overlay.pending(slot);
            hold.status == PendingStatus::Pending && !is_closing(&hold.transfer)
        });
    Ok(if is_capture || holds::is_closure(leg) {
        Access::Any
    } else {
        Access::Open
    })
}
