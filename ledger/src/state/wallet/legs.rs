//! Settlements, refunds and declines of keyed transactions.

use super::holds::Carry;
use super::{capacity, draw, find, grants, limits, load, put, read, sales, store};
use crate::billing::wallet::{Decline, Draw, DrawKind, Exceeded, Part};
use crate::billing::{BillingStatus, Leg, Options, Refunds, Row};
use crate::state::create_transfer::create_transfer;
use crate::state::policy::{LegResult, Policy};
use crate::state::resolve_pending::inherit;
use crate::state::{Broken, Overlay, Seen, View};
use crate::status::CreateTransferStatus;
use crate::{AccountId, Transfer, TransferFlags, TransferId};

/// Posts a hold, or books the same amount from free funds if it has ended unpaid. Without the flag to post, it is the overrun.
pub(in crate::state) fn settle<V: View>(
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
            let settled = Draw {
                kind: DrawKind::Released,
                settlement: Some(transfer.id.0),
                ..held
            };
            put(overlay, Row::Draw(id), settled.to_bytes(), now);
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

/// Books a refund that was counted in full. It gives back the original's cash first and then its credit, in the reverse order of spending.
pub(in crate::state) fn refund<V: View>(
    overlay: &mut Overlay<'_, V>,
    transfer: &Transfer,
    policy: &Policy<'_>,
    original: TransferId,
    now: u64,
) -> Result<LegResult, Broken> {
    let slots = [transfer.debit_account_id, transfer.credit_account_id].map(|id| find(overlay, id));
    let has_wallet = slots
        .iter()
        .flatten()
        .any(|slot| overlay.account(*slot).has_wallet());
    let spent = (has_wallet || policy.wallet.always)
        .then(|| draw(overlay, original))
        .flatten()
        .unwrap_or_default();
    let Some(Seen::Applied { transfer: paid, .. }) = overlay.seen(original) else {
        return Ok(BillingStatus::OriginalNotFound.into());
    };
    let result = match spent.kind {
        DrawKind::Spent => create_transfer(overlay, transfer, policy, now)?,
        DrawKind::Granted => sales::refund(overlay, transfer, policy, &paid, now)?,
        _ => BillingStatus::NotRefundable.into(),
    };
    let (0, Some(slot)) = (result.status, slots[1]) else {
        return Ok(result);
    };
    let shortfall = result.shortfall;
    let counted = read(overlay, Row::Refunds(original), |bytes| {
        Refunds::from_bytes(bytes)?.total
    })
    .unwrap_or(transfer.amount);
    if shortfall > 0 {
        put(
            overlay,
            Row::Refunds(original),
            Refunds {
                total: Some(counted - shortfall),
            }
            .to_bytes(),
            now,
        );
    }
    if spent.kind == DrawKind::Granted {
        return Ok(result);
    }
    let kept = paid.amount - (counted - shortfall);
    let (returned, mut start) = (kept..kept + (transfer.amount - shortfall), 0);
    let mut parts = Vec::new();
    for part in spent.parts {
        let amount = (start + part.amount)
            .min(returned.end)
            .saturating_sub(start.max(returned.start));
        let amount = sales::restore_credit(overlay, Part { amount, ..part }, now);
        parts.extend((amount > 0).then_some(Part { amount, ..part }));
        start += part.amount;
    }
    if parts.is_empty() || crate::planted("refund-becomes-cash") {
        return Ok(result);
    }
    let mut wallet = load(overlay, slot);
    wallet.is_irregular = true;
    for part in &parts {
        if let Err(status) = capacity::revive(overlay, &mut wallet, *part, now) {
            return Ok(status.into());
        }
        grants::give_back(overlay, transfer.credit_account_id, &mut wallet, *part, now);
    }
    store(overlay, slot, &wallet, now);
    let own = draw(overlay, transfer.id).unwrap_or_default();
    put(
        overlay,
        Row::Draw(transfer.id),
        Draw {
            kind: DrawKind::Restored,
            parts,
            ..own
        }
        .to_bytes(),
        now,
    );
    Ok(result)
}

/// Reports the part of a booked refund that its original no longer covered.
pub(in crate::state) fn report_excess<V: View>(
    overlay: &mut Overlay<'_, V>,
    refund: TransferId,
    excess: u128,
    now: u64,
) {
    let mut own = draw(overlay, refund).unwrap_or_default();
    *own.shortfall.get_or_insert(0) += excess;
    put(overlay, Row::Draw(refund), own.to_bytes(), now);
}

/// What to store with a decline, once its transaction is undone. `legs` ends with the declined one.
pub(in crate::state) fn decline<V: View>(
    overlay: &mut Overlay<'_, V>,
    legs: &[Leg],
    options: &Options,
    exceeded: Option<Box<Exceeded>>,
    now: u64,
) -> Decline {
    let account = legs
        .last()
        .map_or(AccountId::ZERO, |leg| leg.transfer.debit_account_id);
    let is_added = |(number, leg): (u8, &Leg)| {
        let previous = legs[..usize::from(number)].last();
        let is_supplement = (options.incurred >> number) & 1 == 1
            && leg.refund_of.is_none()
            && previous.is_none_or(|post| post.transfer.pending_id != leg.transfer.pending_id);
        let overruns = if leg.transfer.flags.resolves_pending() || is_supplement {
            0
        } else {
            options.settles
        };
        u8::from(((options.takes_rest | overruns) >> number) & 1 == 1)
    };
    // Earlier legs no longer count.
    let exceeded = exceeded.and_then(|exceeded| {
        let slot = find(overlay, account)?;
        let limits = match exceeded.spender.as_str() {
            "" => load(overlay, slot).wallet.limits,
            spender => limits::of_spender(overlay, account, spender),
        };
        Some(Exceeded {
            limit: limits
                .iter()
                .find(|limit| limit.period == exceeded.limit.period)?
                .at(now),
            ..*exceeded
        })
    });
    Decline {
        account: account.0,
        sequence: overlay.clock.sequence,
        added_legs: (0..).zip(legs).map(is_added).sum(),
        exceeded,
    }
}
