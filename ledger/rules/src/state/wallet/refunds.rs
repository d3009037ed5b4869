//! Counts refunds against their originals, and gives back the credit that those spent.

use farthing_ledger::billing::wallet::{Draw, DrawKind, Part, remainder_account};
use farthing_ledger::billing::{BillingStatus, Refunds, Row};
use farthing_ledger::{AMOUNT_MAX, Transfer, TransferFlags, TransferId};

use super::sales::Reclaim;
use super::{capacity, draw, find, grants, load, put, read, sales, store};
use crate::state::create_transfer::create_transfer;
use crate::state::policy::{LegResult, Policy};
use crate::state::{Broken, Overlay, Seen, View};

/// A transfer that moved money.
pub(in crate::state) struct Refundable {
    pub(in crate::state) original: Transfer,
    /// What has not been refunded yet.
    pub(in crate::state) rest: u128,
}

impl Refundable {
    pub(in crate::state) fn of<V: View>(
        overlay: &mut Overlay<'_, V>,
        id: TransferId,
    ) -> Result<Self, BillingStatus> {
        let Some(Seen::Applied { transfer, .. }) = overlay.seen(id) else {
            return Err(BillingStatus::OriginalNotFound);
        };
        let unposted = TransferFlags::PENDING.with(TransferFlags::VOID_PENDING_TRANSFER);
        if transfer.flags.intersects(unposted) {
            return Err(BillingStatus::NotRefundable);
        }
        let refunded = match overlay.record(&Row::Refunds(id).key()) {
            Some(row) => Refunds::from_bytes(&row.value)
                .and_then(|refunds| refunds.total)
                .ok_or(BillingStatus::NotRefundable)?,
            None => 0,
        };
        Ok(Self {
            original: transfer,
            rest: transfer.amount.saturating_sub(refunded),
        })
    }
}

/// Fixes the amount of a refund and adds it to the original's total.
///
/// An incurred refund is cut to what remains, so that the payee cannot block it with a small refund of its own. Returns what was cut.
pub(in crate::state) fn count<V: View>(
    overlay: &mut Overlay<'_, V>,
    refund: &mut Transfer,
    id: TransferId,
    reclaim: Option<&Reclaim>,
    is_incurred: bool,
    now: u64,
) -> Result<u128, BillingStatus> {
    let Refundable { original, rest } = Refundable::of(overlay, id)?;
    let payer = match reclaim {
        Some(reclaim) => {
            refund.amount = reclaim.amount;
            remainder_account(&original)
        }
        None => Some(original.credit_account_id),
    };
    let reverses = Some(refund.debit_account_id) == payer
        && refund.credit_account_id == original.debit_account_id
        && TransferFlags::LINKED.contains(refund.flags);
    if !reverses {
        return Err(BillingStatus::NotRefundable);
    }
    if refund.amount == AMOUNT_MAX && rest > 0 {
        refund.amount = rest;
    }
    let most = if is_incurred && rest > 0 {
        original.amount
    } else {
        rest
    };
    if refund.amount > most {
        return Err(BillingStatus::ExceedsRefundable);
    }
    let excess = refund.amount.saturating_sub(rest);
    refund.amount -= excess;
    let refunded = if farthing_ledger::planted("refund-total-overwritten") {
        0
    } else {
        original.amount - rest
    };
    put(
        overlay,
        Row::Refunds(id),
        Refunds {
            total: Some(refunded + refund.amount),
        }
        .to_bytes(),
        now,
    );
    Ok(excess)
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
    if parts.is_empty() || farthing_ledger::planted("refund-becomes-cash") {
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

/// Marks a booked transfer as a refund, and reports the part that its original no longer covered.
pub(in crate::state) fn mark<V: View>(
    overlay: &mut Overlay<'_, V>,
    refund: TransferId,
    excess: u128,
    now: u64,
) {
    let marker = Refunds { total: None };
    put(overlay, Row::Refunds(refund), marker.to_bytes(), now);
    if excess > 0 {
        let mut own = draw(overlay, refund).unwrap_or_default();
        *own.shortfall.get_or_insert(0) += excess;
        put(overlay, Row::Draw(refund), own.to_bytes(), now);
    }
}
