//! How much a transfer or hold may take from a wallet, and from which of its funds: credit, then cash, then overdraft or debt.

use super::limits::Limits;
use super::{load, put, store};
use crate::billing::Row;
use crate::billing::wallet::{Draw, DrawKind, Grant, Part, SERVICE_CODES_FROM, Wallet};
use crate::state::movement_rules::{balanced_amount, check_amount};
use crate::state::{Overlay, View};
use crate::status::CreateTransferStatus as Status;
use crate::{Account, AccountFlags, Transfer, TransferFlags, planted};

/// How the current leg may draw. The default is that of a plain transfer.
#[derive(Clone, Copy, Default)]
pub(in crate::state) struct Terms {
    /// The rules apply even if neither account has a wallet row.
    pub(in crate::state) always: bool,
    pub(super) spends_credit: bool,
    /// The caller ruled out credit, which a hold passes on to its settlement.
    pub(super) cash_only: bool,
    pub(super) up_to: bool,
    /// The next leg takes any shortfall.
    pub(super) has_fallback: bool,
    pub(super) debt: bool,
    pub(super) unlimited: bool,
    /// It returns credit that the caller has already taken from the wallet's row.
    pub(super) returns_credit: bool,
    /// The hold that it settles.
    pub(in crate::state) settles: Option<u128>,
}

/// Decides the amount of a transfer or hold, and records what it draws. The caller must then book that amount.
pub(in crate::state) fn admit<V: View>(
    overlay: &mut Overlay<'_, V>,
    item: &Transfer,
    [debit_slot, credit_slot]: [usize; 2],
    timestamp: u64,
    now: u64,
) -> Result<u128, Status> {
    let (debit, credit) = (*overlay.account(debit_slot), *overlay.account(credit_slot));
    let terms = overlay.wallets.terms;
    let check = |amount| check_amount(item, amount, &debit, &credit, timestamp, || u128::MAX);
    if credit.has_alert() {
        overlay.wallets.touch(credit_slot);
    }
    if terms.returns_credit {
        return check(item.amount).map(|()| item.amount);
    }
    let is_hold = item.flags.contains(TransferFlags::PENDING);
    let is_balancing = item.flags.contains(TransferFlags::BALANCING_DEBIT);
    let carry = overlay
        .wallets
        .carry
        .clone()
        .filter(|carry| carry.slot == debit_slot)
        .unwrap_or_default();
    let spends_credit = terms.spends_credit
        && !carry.cash_only
        && !is_balancing
        && credit.code < SERVICE_CODES_FROM;
    let is_usable = |grant: &Grant| {
        spends_credit
            && (now < grant.expires_at || planted("expired-credit-spent"))
            && grant.payee.is_none_or(|payee| payee == credit.id.0)
    };

    let mut wallet = load(overlay, debit_slot);
    let limits = Limits::of_debit(overlay, debit.id, &wallet, &carry, is_hold, now);
    let asked = balanced_amount(
        &Transfer {
            flags: item.flags.without(TransferFlags::BALANCING_DEBIT),
            ..*item
        },
        &debit,
        &credit,
    );
    let usable: u128 = wallet
        .grants
        .iter()
        .filter(|grant| is_usable(grant))
        .map(|grant| grant.remaining)
        .sum();
    let cash = match is_balancing {
        true => debit
            .credits_posted
            .saturating_sub(wallet.committed(&debit)),
        false => cash(overlay, &debit, &wallet, asked.saturating_sub(usable)),
    }
    .max(carry.cash);
    let funds = match terms.debt {
        true => u128::MAX,
        false if planted("credit-or-cash") => usable.max(cash),
        false => usable.saturating_add(cash),
    };
    let most = funds.min(limits.room());
    let amount = if is_balancing || terms.up_to {
        asked.min(most)
    } else {
        asked
    };
    check(amount)?;
    if amount > most {
        overlay.wallets.exceeded = limits.exceeded_by(amount).filter(|_| amount <= funds);
        return Err(Status::ExceedsCredits);
    }

    // The line of no return.
    let parts = spend(
        wallet.grants.iter_mut().filter(|grant| is_usable(grant)),
        amount,
        is_hold,
    );
    let from_cash = amount.saturating_sub(usable);
    overlay.wallets.shortfall = asked - amount;
    let draw = Draw {
        parts,
        spenders: limits.count(overlay, &mut wallet, amount, now),
        shortfall: Some(asked - amount)
            .filter(|shortfall| *shortfall > 0 && terms.up_to && !terms.has_fallback),
        debt: from_cash.checked_sub(cash).filter(|debt| *debt > 0),
        settlement: terms.settles,
        cash_only: is_hold && terms.cash_only,
        kind: DrawKind::default(),
    };
    if let Some(carry) = overlay
        .wallets
        .carry
        .as_mut()
        .filter(|carry| carry.slot == debit_slot)
    {
        (carry.amount, carry.cash) = (
            carry.amount.saturating_sub(amount),
            carry.cash.saturating_sub(from_cash),
        );
    }
    if debit.has_wallet() || draw.debt.is_some() {
        let after = Account {
            debits_posted: debit.debits_posted + amount,
            ..debit
        };
        wallet.debt_allowed = wallet.debt_allowed.max(wallet.debt(&after));
        store(overlay, debit_slot, &wallet, now);
    }
    if draw != Draw::default() {
        let kind = if is_hold {
            DrawKind::Held
        } else {
            DrawKind::Spent
        };
        put(
            overlay,
            Row::Draw(item.id),
            Draw { kind, ..draw }.to_bytes(),
            now,
        );
    }
    Ok(amount)
}

/// The cash that the account may spend. Its overdraft limit is read only if `wanted` needs it.
fn cash<V: View>(
    overlay: &Overlay<'_, V>,
    account: &Account,
    wallet: &Wallet,
    wanted: u128,
) -> u128 {
    if !account
        .flags
        .contains(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS)
    {
        return u128::MAX;
    }
    let with = |overdraft: u128| {
        account
            .credits_posted
            .saturating_add(overdraft)
            .saturating_sub(wallet.committed(account))
    };
    with(if wanted <= with(0) {
        0
    } else {
        overlay.overdraft_limit(account.id)
    })
}

/// Takes up to `amount` from the grants, in their order.
fn spend<'a>(
    grants: impl Iterator<Item = &'a mut Grant>,
    mut amount: u128,
    is_hold: bool,
) -> Vec<Part> {
    let mut parts = Vec::new();
    for grant in grants {
        let taken = grant.remaining.min(amount);
        if taken > 0 {
            grant.remaining -= taken;
            grant.held += if is_hold { taken } else { 0 };
            amount -= taken;
            parts.push(grant.part(taken));
        }
    }
    parts
}
