//! Only a payout's own steps move its funds, and neither a closure nor a lowered overdraft stops them.

use farthing_ledger::billing::STREAM_CODE;
use farthing_ledger::custody::{FEATURE_LEVEL, RAIL_CODE, TRANSIT_CODE, owner};
use farthing_ledger::{AccountId, POLICY_FEATURE_LEVEL, Transfer, TransferFlags};

use super::policy::{Access, Funds, Policy, WalletTerms};
use super::resolve_pending::find_accounts;
use super::{Broken, Overlay, View};

/// An open chain that has changed a payout's record.
#[derive(Default)]
pub(super) struct Step {
    payout: u128,
    /// The account of the last hold that the step voided.
    payer: AccountId,
    /// How much of that hold the step may reserve again, as it does for the parts of a divided payout.
    released: u128,
    /// How far below zero the payer was with that hold.
    overdrawn: u128,
}

fn payout_of<V: View>(
    overlay: &Overlay<'_, V>,
    hold: &Transfer,
    slots: [usize; 2],
) -> Option<u128> {
    owner(hold).filter(|_| {
        slots
            .iter()
            .any(|slot| overlay.account(*slot).code == TRANSIT_CODE)
    })
}

/// Whether this hold belongs to a payout whose holds the leg may not end.
pub(super) fn is_protected<V: View>(
    overlay: &mut Overlay<'_, V>,
    hold: &Transfer,
    slots: [usize; 2],
    policy: &Policy<'_>,
) -> bool {
    payout_of(overlay, hold, slots).is_some_and(|payout| policy.payout != Some(payout))
        && overlay.has_level(FEATURE_LEVEL)
}

/// Whether this is a payout's hold on `payer`.
#[cold]
pub(super) fn is_hold_on<V: View>(
    overlay: &mut Overlay<'_, V>,
    item: &Transfer,
    payer: AccountId,
) -> bool {
    item.debit_account_id == payer
        && owner(item).is_some()
        && super::wallet::find(overlay, item.credit_account_id)
            .is_some_and(|slot| overlay.account(slot).code == TRANSIT_CODE)
}

impl Step {
    pub(super) fn new(payout: u128) -> Self {
        Self {
            payout,
            ..Self::default()
        }
    }

    /// The policy of one transfer of the step. It updates the step as if the transfer succeeds, because a failure ends the chain.
    #[cold]
    pub(super) fn policy<'a, V: View>(
        &mut self,
        overlay: &mut Overlay<'_, V>,
        item: &Transfer,
        plain: Policy<'a>,
    ) -> Result<Policy<'a>, Broken> {
        if item.flags.resolves_pending() {
            let slot = (item.pending_id.0 != 0).then(|| overlay.find_pending(item.pending_id));
            let Some(hold) = slot.flatten().map(|slot| overlay.pending(slot).transfer) else {
                return Ok(plain);
            };
            let (debit, credit) = find_accounts(overlay, &hold)?;
            if payout_of(overlay, &hold, [debit, credit]) != Some(self.payout) {
                return Ok(plain);
            }
            if item.flags.contains(TransferFlags::VOID_PENDING_TRANSFER) {
                self.payer = hold.debit_account_id;
                self.released = hold.amount;
                self.overdrawn = overlay.account(debit).overdrawn();
            }
            return Ok(Policy {
                payout: Some(self.payout),
                debit_access: Access::ExceptEscrow,
                credit_access: Access::ExceptEscrow,
                ..plain
            });
        }
        let slots = [item.debit_account_id, item.credit_account_id].map(|id| {
            (id != AccountId::ZERO)
                .then(|| overlay.find_account(id))
                .flatten()
        });
        let [Some(debit), Some(credit)] = slots else {
            return Ok(plain);
        };
        let is_part = owner(item).is_some()
            && item.debit_account_id == self.payer
            && overlay.account(credit).code == TRANSIT_CODE;
        if is_part && let Some(released) = self.released.checked_sub(item.amount) {
            self.released = released;
            let funds = if overlay.account(debit).code == STREAM_CODE {
                Funds::Available
            } else if overlay.has_level(POLICY_FEATURE_LEVEL) {
                Funds::Renewed {
                    overdrawn: self.overdrawn,
                }
            } else {
                Funds::Unchecked
            };
            return Ok(Policy {
                debit_access: Access::ExceptEscrow,
                funds,
                ..plain
            });
        }
        let is_return = TransferFlags::LINKED.contains(item.flags)
            && item.user_data_128 == self.payout
            && overlay.account(debit).code == RAIL_CODE;
        if is_return {
            return Ok(Policy {
                wallet: WalletTerms {
                    returns_from: Some(self.payout),
                    ..plain.wallet
                },
                credit_access: Access::ExceptEscrow,
                ..plain
            });
        }
        Ok(plain)
    }
}
