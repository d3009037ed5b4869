//! Grants credit, and returns what is revoked or has expired.
//!
//! Credit is unusable from its expiry instant. The transfer that returns it follows when the leader reaches its entry in the queue.

use farthing_ledger::billing::wallet::{
    Draw, DrawKind, Grant, Lapse, NEVER, NewGrant, Notice, Part, Sweep, Wallet,
};
use farthing_ledger::billing::{BillingStatus as Status, Row};
use farthing_ledger::{AccountFlags, AccountId, NS_PER_S, Transfer};

use super::{capacity, find, load, notify, put, read, sales, store};
use crate::state::create_transfer::create_transfer;
use crate::state::policy::{Access, Funds, LegResult, Policy};
use crate::state::{Broken, Overlay, View};

/// When to try again if the funding account cannot take the credit back.
const RETRY_NS: u64 = 3_600 * NS_PER_S;

/// The entry is new, because one tick queues a grant at most once.
fn enqueue<V: View>(
    overlay: &mut Overlay<'_, V>,
    account: AccountId,
    sweep: Sweep,
    part: Part,
    now: u64,
) {
    put(
        overlay,
        Row::Lapse(sweep),
        Lapse {
            account: account.0,
            part,
            is_done: false,
        }
        .to_bytes(),
        now,
    );
}

/// Puts released or refunded credit back into its grant. If that has ended, the credit lapses.
pub(super) fn give_back<V: View>(
    overlay: &mut Overlay<'_, V>,
    account: AccountId,
    wallet: &mut Wallet,
    part: Part,
    now: u64,
) {
    match wallet
        .grants
        .iter_mut()
        .find(|grant| grant.id == part.grant)
    {
        // An expired grant that is still listed has its sweep ahead.
        Some(grant) => grant.remaining += part.amount,
        None if part.amount == 0 => {}
        None => {
            wallet.lapsed += part.amount;
            enqueue(
                overlay,
                account,
                Sweep {
                    due_at: now,
                    queued_at: now,
                    grant: part.grant,
                },
                part,
                now,
            );
        }
    }
}

/// Books the transfer of a grant, and restricts its amount.
pub(in crate::state) fn grant<V: View>(
    overlay: &mut Overlay<'_, V>,
    transfer: &Transfer,
    policy: &Policy<'_>,
    terms: NewGrant,
    starts_at: u64,
    now: u64,
) -> Result<LegResult, Broken> {
    let expires_at = terms.expires_at(now.max(starts_at));
    if expires_at <= now.max(starts_at) {
        return Ok(Status::ExpiryInPast.into());
    }
    let account = transfer.credit_account_id;
    // Before the transfer, which would hide an overdraft.
    let found = find(overlay, account).map(|slot| (slot, load(overlay, slot)));
    let result = create_transfer(overlay, transfer, policy, now)?;
    let (0, Some((slot, mut wallet))) = (result.status, found) else {
        return Ok(result);
    };
    if !overlay
        .account(slot)
        .flags
        .contains(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS)
    {
        return Ok(Status::AccountHasNoLimit.into());
    }
    if !capacity::has_room(&wallet, now) {
        return Ok(Status::TooManyGrants.into());
    }
    let grant = Grant {
        id: transfer.id.0,
        amount: transfer.amount,
        remaining: transfer.amount,
        held: 0,
        expires_at,
        priority: terms.priority,
        payee: terms.payee,
        starts_at: if starts_at > now { starts_at } else { 0 },
    };
    capacity::add(overlay, account, &mut wallet, grant, now);
    sales::open(overlay, transfer, now);
    store(overlay, slot, &wallet, now);
    if expires_at != NEVER {
        enqueue(
            overlay,
            account,
            Sweep {
                due_at: expires_at,
                queued_at: now,
                grant: grant.id,
            },
            grant.part(0),
            now,
        );
    }
    put(
        overlay,
        Row::Draw(transfer.id),
        Draw {
            kind: DrawKind::Granted,
            parts: vec![grant.part(grant.amount)],
            ..Draw::default()
        }
        .to_bytes(),
        now,
    );
    notify(overlay, slot, Notice::Granted(grant))?;
    Ok(result)
}

/// Ends a grant, and returns what is neither spent nor held.
pub(in crate::state) fn revoke<V: View>(
    overlay: &mut Overlay<'_, V>,
    transfer: &Transfer,
    policy: &Policy<'_>,
    id: u128,
    now: u64,
) -> Result<LegResult, Broken> {
    let Some(slot) = find(overlay, transfer.debit_account_id) else {
        return Ok(Status::GrantNotFound.into());
    };
    let mut wallet = load(overlay, slot);
    let Some(grant) = capacity::take(overlay, &mut wallet, id, now) else {
        return Ok(Status::GrantNotFound.into());
    };
    wallet.note_end(&grant);
    store(overlay, slot, &wallet, now);
    book_return(
        overlay,
        transfer,
        policy,
        grant.part(grant.remaining),
        Notice::Revoked,
        now,
    )
}

/// Takes a due entry from the queue, and runs `book` with its credit if it has any to return. Any other entry changes nothing.
pub(in crate::state) fn sweep<V: View>(
    overlay: &mut Overlay<'_, V>,
    account: AccountId,
    sweep: Sweep,
    now: u64,
    book: impl FnOnce(&mut Overlay<'_, V>, u128) -> Result<u32, Broken>,
) -> Result<u32, Broken> {
    let entry = lapse(overlay, sweep)
        .filter(|entry| !entry.is_done && entry.account == account.0 && sweep.due_at <= now);
    let (Some(mut entry), Some(slot)) = (entry, find(overlay, account)) else {
        return Ok(Status::Repeated.code());
    };
    let mut wallet = load(overlay, slot);
    let is_expired = |grant: &Grant| grant.id == sweep.grant && grant.expires_at <= now;
    if let Some(expired) = capacity::remove_first(&mut wallet, is_expired) {
        wallet.note_end(&expired);
        wallet.lapsed += expired.remaining;
        entry.part.amount += expired.remaining;
    }
    put(
        overlay,
        Row::Lapse(sweep),
        Lapse {
            is_done: true,
            ..entry
        }
        .to_bytes(),
        now,
    );
    if read(overlay, Row::Swept, |bytes| Sweep::from_bytes(bytes)) < Some(sweep) {
        put(overlay, Row::Swept, sweep.to_bytes(), now);
    }
    let status = if entry.part.amount == 0 {
        0
    } else {
        book(overlay, entry.part.amount)?
    };
    match status {
        0 => wallet.lapsed -= entry.part.amount,
        _ => enqueue(
            overlay,
            account,
            Sweep {
                due_at: now + RETRY_NS,
                queued_at: now,
                ..sweep
            },
            entry.part,
            now,
        ),
    }
    wallet.is_irregular |= entry.part.amount > 0;
    store(overlay, slot, &wallet, now);
    Ok(status)
}

pub(in crate::state) fn lapse<V: View>(
    overlay: &mut Overlay<'_, V>,
    sweep: Sweep,
) -> Option<Lapse> {
    read(overlay, Row::Lapse(sweep), |bytes| Lapse::from_bytes(bytes))
}

/// Moves ended credit to its funding or remainder account, even if either account is frozen or closed.
pub(in crate::state) fn book_return<V: View>(
    overlay: &mut Overlay<'_, V>,
    transfer: &Transfer,
    policy: &Policy<'_>,
    part: Part,
    notice: fn(Part) -> Notice,
    now: u64,
) -> Result<LegResult, Broken> {
    let policy = Policy {
        debit_access: Access::ExceptEscrow,
        credit_access: Access::ExceptEscrow,
        funds: Funds::ReturnedCredit,
        ..*policy
    };
    let amount = sales::end_credit(overlay, part, now);
    let transfer = Transfer {
        amount,
        ..*transfer
    };
    let result = create_transfer(overlay, &transfer, &policy, now)?;
    if result.is_booked()
        && let Some(slot) = find(overlay, transfer.debit_account_id)
    {
        put(
            overlay,
            Row::Draw(transfer.id),
            Draw {
                kind: DrawKind::Returned,
                parts: vec![part],
                shortfall: Some(part.amount - amount).filter(|kept| *kept > 0),
                ..Draw::default()
            }
            .to_bytes(),
            now,
        );
        notify(overlay, slot, notice(Part { amount, ..part }))?;
    }
    Ok(result)
}
