//! Executes a leg of a keyed transaction as its wallet options say.

use super::debit::Terms;
use super::grants::{self, find};
use super::holds::Carry;
use super::{draw, limits, load, put, read, store};
use crate::billing::wallet::{Decline, Draw, DrawKind, Exceeded, Notice, Part, Sweep};
use crate::billing::{BillingStatus, Leg, Options, Refunds, Row};
use crate::state::command::Command as _;
use crate::state::resolve_pending::inherit;
use crate::state::{Broken, Overlay, Seen, View};
use crate::status::CreateTransferStatus;
use crate::{AccountId, Transfer, TransferFlags, TransferId};

/// Returns the status of leg `number`. Refunds have been counted at their full amount.
#[inline]
pub(in crate::state) fn execute<V: View>(
    overlay: &mut Overlay<'_, V>,
    leg: Leg,
    number: u8,
    options: &Options,
    now: u64,
) -> Result<u32, Broken> {
    let is_set = |mask: u64| (mask >> number) & 1 == 1;
    let Leg {
        mut transfer,
        refund_of,
    } = leg;
    // While this row is absent, readers know that there are neither draws to show nor sweeps to make.
    if options.needs_wallets() && overlay.record(&Row::Swept.key()).is_none() {
        put(overlay, Row::Swept, Sweep::default().to_bytes(), now);
    }
    let context = &mut overlay.wallets;
    let rest = std::mem::take(&mut context.shortfall);
    if is_set(options.takes_rest) && number > 0 && refund_of.is_none() {
        transfer.amount = transfer.amount.min(rest);
    }
    context.spender.push_str(&options.spender);
    context.terms = Terms {
        always: options.needs_wallets(),
        spends_credit: refund_of.is_none() && !is_set(options.cash_only) && !options.moves_credit(),
        cash_only: is_set(options.cash_only),
        up_to: is_set(options.up_to) && !options.moves_credit(),
        has_fallback: is_set(options.takes_rest >> 1),
        debt: is_set(options.debt),
        unlimited: is_set(options.unlimited) && refund_of.is_some(),
        ..Terms::default()
    };
    let status = if let Some(original) = refund_of {
        refund(overlay, &transfer, original, now)?
    } else if let Some(sweep) = &options.sweep {
        let part = grants::lapse(overlay, **sweep).unwrap_or_default().part;
        grants::book_return(overlay, &transfer, part, Notice::Expired, now)?
    } else if let Some(terms) = &options.grant {
        grants::grant(overlay, &transfer, **terms, now)?
    } else if let Some(id) = &options.revoke {
        grants::revoke(overlay, &transfer, **id, now)?
    } else if is_set(options.settles) {
        settle(overlay, transfer, now)?
    } else {
        transfer.execute(overlay, false, now)?.status
    };
    overlay.wallets.terms = Terms::default();
    overlay.wallets.spender.clear();
    Ok(status)
}

/// Posts a hold, or books the same amount from free funds if it has expired. Without the flag to post, it is the overrun.
fn settle<V: View>(
    overlay: &mut Overlay<'_, V>,
    mut transfer: Transfer,
    now: u64,
) -> Result<u32, Broken> {
    let (id, post) = (transfer.pending_id, TransferFlags::POST_PENDING_TRANSFER);
    overlay.wallets.terms.settles = Some(id.0);
    if !transfer.flags.resolves_pending() {
        transfer.pending_id = TransferId::ZERO;
    }
    let status = transfer.execute(overlay, false, now)?.status;
    // A post gets this status only if it fits its hold in every other way.
    let is_late = status == CreateTransferStatus::PendingTransferExpired.code();
    if transfer.flags.contains(post)
        && (status == 0 || is_late)
        && let Some(hold) = overlay
            .find_pending(id)
            .map(|slot| overlay.pending(slot).transfer)
        && let Some(slot) = find(overlay, hold.debit_account_id)
    {
        let held = draw(overlay, id).unwrap_or_default();
        Carry {
            slot,
            spenders: held.spenders.clone(),
            cash_only: held.cash_only,
            ..Carry::default()
        }
        .begin(overlay);
        if is_late {
            if held.settlement.is_some() {
                return Ok(CreateTransferStatus::PendingTransferAlreadyPosted.code());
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
            return Ok(charge.execute(overlay, false, now)?.status);
        }
    }
    Ok(status)
}

/// Books a refund. It gives back the original's cash first and then its credit, in the reverse order of spending.
fn refund<V: View>(
    overlay: &mut Overlay<'_, V>,
    transfer: &Transfer,
    original: TransferId,
    now: u64,
) -> Result<u32, Broken> {
    let slots = [transfer.debit_account_id, transfer.credit_account_id].map(|id| find(overlay, id));
    let has_wallet = slots
        .iter()
        .flatten()
        .any(|slot| overlay.account(*slot).has_wallet());
    let spent = has_wallet
        .then(|| draw(overlay, original))
        .flatten()
        .unwrap_or_default();
    if spent.kind != DrawKind::Spent {
        return Ok(BillingStatus::NotRefundable.code());
    }
    let status = transfer.execute(overlay, false, now)?.status;
    let (0, Some(slot), Some(Seen::Applied { transfer: paid, .. })) =
        (status, slots[1], overlay.seen(original))
    else {
        return Ok(status);
    };
    let shortfall = overlay.wallets.shortfall;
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
    let kept = paid.amount - (counted - shortfall);
    let (returned, mut start) = (kept..kept + (transfer.amount - shortfall), 0);
    let mut parts = Vec::new();
    for part in spent.parts {
        let amount = (start + part.amount)
            .min(returned.end)
            .saturating_sub(start.max(returned.start));
        parts.extend((amount > 0).then_some(Part { amount, ..part }));
        start += part.amount;
    }
    if parts.is_empty() || crate::planted("refund-becomes-cash") {
        return Ok(status);
    }
    let mut wallet = load(overlay, slot);
    for part in &parts {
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
    Ok(status)
}

/// What to store with a decline, once its transaction is undone. `legs` ends with the declined one.
pub(in crate::state) fn decline<V: View>(
    overlay: &mut Overlay<'_, V>,
    legs: &[Leg],
    options: &Options,
    status: u32,
    now: u64,
) -> Decline {
    let account = legs
        .last()
        .map_or(AccountId::ZERO, |leg| leg.transfer.debit_account_id);
    let is_added = |(number, leg): (u8, &Leg)| {
        let overruns = if leg.transfer.flags.resolves_pending() {
            0
        } else {
            options.settles
        };
        u8::from(((options.takes_rest | overruns) >> number) & 1 == 1)
    };
    let exceeded = overlay
        .wallets
        .exceeded
        .take()
        .filter(|_| status == CreateTransferStatus::ExceedsCredits.code());
    // Earlier legs no longer count.
    let exceeded = exceeded.and_then(|exceeded| {
        let slot = find(overlay, account)?;
        let limits = match exceeded.spender.as_str() {
            "" => load(overlay, slot).limits,
            spender => limits::of_spender(overlay, account, spender),
        };
        Some(Exceeded {
            limit: limits
                .iter()
                .find(|limit| limit.period == exceeded.limit.period)?
                .at(now),
            ..exceeded
        })
    });
    Decline {
        account: account.0,
        sequence: overlay.clock.sequence,
        added_legs: (0..).zip(legs).map(is_added).sum(),
        exceeded,
    }
}
