//! A settlement as a post, and an overrun or supplement beside it.

use farthing_ledger::billing::Row;
use farthing_ledger::{CreateTransferStatus, Transfer, TransferFlags, TransferId};

use crate::state::billing::put;
use crate::state::create_transfer::create_transfer;
use crate::state::policy::{LegResult, Policy};
use crate::state::resolve_pending::inherit;
use crate::state::wallet::holds::{Carry, settle_late};
use crate::state::wallet::{draw, find};
use crate::state::{Broken, Overlay, View};

/// Posts a hold, or books the same amount from free funds if it has ended unpaid. Without the flag to post, it is the overrun.
pub(super) fn settle<V: View>(
    overlay: &mut Overlay<'_, V>,
    mut transfer: Transfer,
    policy: &Policy<'_>,
    now: u64,
) -> Result<LegResult, Broken> {
    let (id, post) = (transfer.pending_id, TransferFlags::POST_PENDING_TRANSFER);
    if !transfer.flags.resolves_pending() {
        transfer.pending_id = TransferId::ZERO;
        if policy.settles_ended
            && id != TransferId::ZERO
            && policy.carry.is_none_or(|carry| carry.settled != Some(id))
        {
            return supplement(overlay, &transfer, policy, id, now);
        }
    }
    let mut result = create_transfer(overlay, &transfer, policy, now)?;
    // A post gets this status only if it fits its hold in every other way.
    let is_late = result.status == CreateTransferStatus::PendingTransferExpired.code()
        || (policy.settles_ended
            && result.status == CreateTransferStatus::PendingTransferAlreadyVoided.code());
    if transfer.flags.contains(post)
        && (result.is_booked() || is_late)
        && let Some(hold) = overlay
            .find_pending(id)
            .map(|slot| overlay.pending(slot).transfer)
        && let Some(slot) = find(overlay, hold.debit_account_id)
    {
        let held = draw(overlay, id).unwrap_or_default();
        let carry = Carry::of_settled(slot, id, &held);
        overlay.touch(slot);
        if is_late {
            if held.settlement.is_some() {
                return Ok(CreateTransferStatus::PendingTransferAlreadyPosted.into());
            }
            settle_late(overlay, id, transfer.id, now);
            let charge = Transfer {
                pending_id: TransferId::ZERO,
                flags: transfer.flags.without(post),
                ..inherit(&transfer, &hold)
            };
            let policy = Policy {
                carry: Some(&carry),
                ..*policy
            };
            result = create_transfer(overlay, &charge, &policy, now)?;
        }
        result.carry = Some(Box::new(carry));
    }
    Ok(result)
}

/// An overrun without its post: the rest of the cost of a hold that another client has captured for less. A hold has at most one.
fn supplement<V: View>(
    overlay: &mut Overlay<'_, V>,
    transfer: &Transfer,
    policy: &Policy<'_>,
    hold: TransferId,
    now: u64,
) -> Result<LegResult, Broken> {
    let row = Row::Supplement(hold);
    if overlay.record(&row.key()).is_some() {
        return Ok(CreateTransferStatus::PendingTransferAlreadyPosted.into());
    }
    put(overlay, row, transfer.id.0.to_le_bytes().to_vec(), now);
    let held = draw(overlay, hold).unwrap_or_default();
    let payer = overlay
        .find_pending(hold)
        .map(|slot| overlay.pending(slot).transfer.debit_account_id);
    if payer != Some(transfer.debit_account_id) {
        return Ok(CreateTransferStatus::PendingTransferNotFound.into());
    }
    let carry =
        find(overlay, transfer.debit_account_id).map(|slot| Carry::of_settled(slot, hold, &held));
    create_transfer(
        overlay,
        transfer,
        &Policy {
            carry: carry.as_ref(),
            ..*policy
        },
        now,
    )
}
