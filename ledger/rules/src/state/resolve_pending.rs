//! The second phase: posting or voiding a pending transfer.

use farthing_ledger::billing::is_closing;
use farthing_ledger::{
    AMOUNT_MAX, Account, AccountFlags, AccountId, CreateTransferStatus as Status, Pending,
    PendingStatus, Transfer, TransferFlags, TransferId, planted,
};

use super::create_transfer::{change_accounts, sum};
use super::movement_rules::{check_access, check_imported_timestamp};
use super::policy::{LegResult, Policy};
use super::wallet::holds::Carry;
use super::{Broken, Overlay, View};

/// A post or void with an id not seen before. `timestamp` is what it would be stored with, `now` its tick of the
/// clock: expiry is judged by the clock, so importing cannot reach back before it.
pub(super) fn resolve_pending<V: View>(
    item: &Transfer,
    overlay: &mut Overlay<'_, V>,
    policy: &Policy<'_>,
    timestamp: u64,
    now: u64,
) -> Result<LegResult, Broken> {
    if let Err(status) = check_fields(item) {
        return Ok(status.into());
    }
    if overlay.is_archived(item.pending_id) {
        return Ok(LegResult {
            status: farthing_ledger::archive::ORIGINAL_ARCHIVED,
            ..LegResult::default()
        });
    }
    let (pending_slot, pending) = match find_hold(overlay, item.pending_id) {
        Ok(found) => found,
        Err(status) => return Ok(status.into()),
    };
    let meant = inherit(item, &pending.transfer);
    // A settlement takes funds that are still reserved, even if the hold is due.
    let judged_at = if policy.settles.is_some() { 0 } else { now };
    if let Err(status) = check_against_pending(&meant, &pending, judged_at) {
        return Ok(status.into());
    }
    if item.flags.contains(TransferFlags::IMPORTED)
        && let Err(status) = check_imported_timestamp(overlay, timestamp)
    {
        return Ok(status.into());
    }
    let (debit_slot, credit_slot) = find_accounts(overlay, &pending.transfer)?;
    if super::custody::is_protected(
        overlay,
        &pending.transfer,
        [debit_slot, credit_slot],
        policy,
    ) {
        return Ok(Status::PendingTransferNotPending.into());
    }
    let posts = item.flags.contains(TransferFlags::POST_PENDING_TRANSFER);
    // No exemption can post the hold that closes an account.
    let access = if is_closing(&pending.transfer) {
        Policy::default()
    } else {
        *policy
    };
    // The only movement a closed account takes is the voiding of what is pending.
    if posts
        && let Err(status) = check_access(
            overlay.account(debit_slot),
            overlay.account(credit_slot),
            &access,
        )
    {
        return Ok(status.into());
    }

    // The line of no return: from here on the transfer is created.
    let transfer = Transfer { timestamp, ..meant };
    let carry = end_hold(overlay, &pending, pending_slot, &transfer, policy, now)?;
    overlay.add_transfer(transfer, debit_slot, credit_slot)?;
    Ok(LegResult {
        carry,
        ..LegResult::default()
    })
}

/// The hold with this id, open or not, and its slot.
pub(super) fn find_hold<V: View>(
    overlay: &mut Overlay<'_, V>,
    id: TransferId,
) -> Result<(usize, Pending), Status> {
    match overlay.find_pending(id) {
        Some(slot) => Ok((slot, *overlay.pending(slot))),
        None if matches!(overlay.seen(id), Some(super::Seen::Applied { .. })) => {
            Err(Status::PendingTransferNotPending)
        }
        None => Err(Status::PendingTransferNotFound),
    }
}

/// Posts or voids an open hold, as `end` says. The caller adds the transfer. Returns what the void of a wallet's hold passes on.
pub(super) fn end_hold<V: View>(
    overlay: &mut Overlay<'_, V>,
    pending: &Pending,
    pending_slot: usize,
    end: &Transfer,
    policy: &Policy<'_>,
    now: u64,
) -> Result<Option<Box<Carry>>, Broken> {
    let posts = end.flags.contains(TransferFlags::POST_PENDING_TRANSFER);
    let status = if posts {
        PendingStatus::Posted
    } else {
        PendingStatus::Voided
    };
    let (debit_slot, credit_slot) = find_accounts(overlay, &pending.transfer)?;
    let (mut debit, mut credit) = release(overlay, pending, pending_slot, status)?;
    if posts {
        debit.debits_posted = sum(debit.debits_posted, end.amount, &debit)?;
        credit.credits_posted = sum(credit.credits_posted, end.amount, &credit)?;
    }
    change_accounts(overlay, policy, (debit_slot, debit), (credit_slot, credit))?;
    Ok(super::wallet::holds::release(
        overlay,
        &pending.transfer,
        Some(end),
        policy,
        [debit_slot, credit_slot],
        now,
    ))
}

fn check_fields(item: &Transfer) -> Result<(), Status> {
    let both = TransferFlags::POST_PENDING_TRANSFER.with(TransferFlags::VOID_PENDING_TRANSFER);
    let foreign = TransferFlags::PENDING
        .with(TransferFlags::BALANCING_DEBIT)
        .with(TransferFlags::BALANCING_CREDIT)
        .with(TransferFlags::CLOSING_DEBIT)
        .with(TransferFlags::CLOSING_CREDIT);
    if item.flags.contains(both) || item.flags.intersects(foreign) {
        return Err(Status::FlagsAreMutuallyExclusive);
    }
    if item.pending_id == TransferId::ZERO {
        return Err(Status::PendingIdMustNotBeZero);
    }
    if item.pending_id == TransferId::MAX {
        return Err(Status::PendingIdMustNotBeIntMax);
    }
    if item.pending_id == item.id {
        return Err(Status::PendingIdMustBeDifferent);
    }
    if item.timeout != 0 {
        return Err(Status::TimeoutReservedForPendingTransfer);
    }
    Ok(())
}

/// What a post or void means: everything it leaves open is that of its pending transfer. An amount is left open by 0 in
/// a void and by [`AMOUNT_MAX`] in a post.
pub(super) fn inherit(item: &Transfer, pending: &Transfer) -> Transfer {
    fn or<T: PartialEq>(own: T, open: T, pending: T) -> T {
        if own == open { pending } else { own }
    }
    let voids = item.flags.contains(TransferFlags::VOID_PENDING_TRANSFER);
    let all = if voids { 0 } else { AMOUNT_MAX };
    Transfer {
        debit_account_id: or(
            item.debit_account_id,
            AccountId::ZERO,
            pending.debit_account_id,
        ),
        credit_account_id: or(
            item.credit_account_id,
            AccountId::ZERO,
            pending.credit_account_id,
        ),
        amount: or(item.amount, all, pending.amount),
        user_data_128: or(item.user_data_128, 0, pending.user_data_128),
        user_data_64: or(item.user_data_64, 0, pending.user_data_64),
        user_data_32: or(item.user_data_32, 0, pending.user_data_32),
        ledger: or(item.ledger, 0, pending.ledger),
        code: or(item.code, 0, pending.code),
        ..*item
    }
}

/// Whether a transfer has the accounts, ledger and code of the hold that it ends.
pub(super) fn check_terms(meant: &Transfer, reserved: &Transfer) -> Result<(), Status> {
    if meant.debit_account_id != reserved.debit_account_id {
        return Err(Status::PendingTransferHasDifferentDebitAccountId);
    }
    if meant.credit_account_id != reserved.credit_account_id {
        return Err(Status::PendingTransferHasDifferentCreditAccountId);
    }
    if meant.ledger != reserved.ledger {
        return Err(Status::PendingTransferHasDifferentLedger);
    }
    if meant.code != reserved.code {
        return Err(Status::PendingTransferHasDifferentCode);
    }
    Ok(())
}

/// What of a post or void, after [`inherit`], does not fit its pending transfer.
fn check_against_pending(meant: &Transfer, pending: &Pending, now: u64) -> Result<(), Status> {
    let reserved = &pending.transfer;
    check_terms(meant, reserved)?;
    if meant.amount > reserved.amount && !planted("post-over-pending") {
        return Err(Status::ExceedsPendingTransferAmount);
    }
    let voids = meant.flags.contains(TransferFlags::VOID_PENDING_TRANSFER);
    if voids && meant.amount < reserved.amount {
        return Err(Status::PendingTransferHasDifferentAmount);
    }
    match pending.status {
        PendingStatus::Pending => {}
        PendingStatus::Posted if planted("posted-twice") => {}
        PendingStatus::Posted => return Err(Status::PendingTransferAlreadyPosted),
        PendingStatus::Voided => return Err(Status::PendingTransferAlreadyVoided),
        PendingStatus::Expired => return Err(Status::PendingTransferExpired),
    }
    // Due but not yet expired by a pulse: the answer must not depend on when the pulse comes.
    if reserved
        .expires_at()
        .is_some_and(|expires_at| expires_at <= now)
        && !planted("posts-what-is-due")
    {
        return Err(Status::PendingTransferExpired);
    }
    Ok(())
}

/// The accounts of a pending transfer, which exist because accounts are never deleted.
pub(super) fn find_accounts<V: View>(
    overlay: &mut Overlay<'_, V>,
    pending: &Transfer,
) -> Result<(usize, usize), Broken> {
    let mut find = |id: AccountId| {
        overlay
            .find_account(id)
            .ok_or(Broken::AccountMissing { account: id.0 })
    };
    Ok((
        find(pending.debit_account_id)?,
        find(pending.credit_account_id)?,
    ))
}

/// Ends a pending transfer: marks its row and returns its accounts without the reservation. A void or an expiry of a
/// closing transfer reopens what it closed; a post cannot get here with a closed account.
pub(super) fn release<V: View>(
    overlay: &mut Overlay<'_, V>,
    pending: &Pending,
    pending_slot: usize,
    end: PendingStatus,
) -> Result<(Account, Account), Broken> {
    let reserved = &pending.transfer;
    let inconsistent = Broken::PendingInconsistent {
        transfer: reserved.id.0,
    };
    let (debit_slot, credit_slot) = find_accounts(overlay, reserved)?;
    let (mut debit, mut credit) = (*overlay.account(debit_slot), *overlay.account(credit_slot));
    let subtract = |balance: u128, account: &Account| {
        balance
            .checked_sub(reserved.amount)
            .ok_or(Broken::BalanceWraps {
                account: account.id.0,
            })
    };
    if end != PendingStatus::Voided || !planted("void-keeps-reserve") {
        debit.debits_pending = subtract(debit.debits_pending, &debit)?;
        credit.credits_pending = subtract(credit.credits_pending, &credit)?;
    }
    for (flag, account) in [
        (TransferFlags::CLOSING_DEBIT, &mut debit),
        (TransferFlags::CLOSING_CREDIT, &mut credit),
    ] {
        if reserved.flags.contains(flag) {
            if end == PendingStatus::Posted || !account.flags.contains(AccountFlags::CLOSED) {
                return Err(inconsistent);
            }
            account.flags = account.flags.without(AccountFlags::CLOSED);
        }
    }
    if pending.status != PendingStatus::Pending && !planted("posted-twice") {
        return Err(inconsistent);
    }
    overlay.set_pending(
        pending_slot,
        Pending {
            status: end,
            ..*pending
        },
    );
    overlay.clock.pending_count = overlay
        .clock
        .pending_count
        .checked_sub(1)
        .ok_or(inconsistent)?;
    Ok((debit, credit))
}
