//! How much a transfer or hold may take from a wallet, and from which of its funds: credit, then cash, then overdraft or debt.

use farthing_ledger::billing::wallet::{
    CountedDebit, Draw, DrawKind, Grant, RULES_FEATURE_LEVEL, Wallet,
};
use farthing_ledger::billing::{Credit, Row};
use farthing_ledger::{
    Account, AccountFlags, CreateTransferStatus as Status, Transfer, TransferFlags, planted,
};

use super::credit::{Purpose, merge};
use super::holds::Carry;
use super::limits::Limits;
use super::payees::{self, Payable};
use super::reserved::sum;
use super::{find, load, put, returns, store};
use crate::state::movement_rules::{balanced_amount, check_amount};
use crate::state::policy::{Funds, LegResult, Limiting, Policy};
use crate::state::{Overlay, View};

/// Decides the amount of a transfer or hold, and records what it draws. The caller must then book that amount.
pub(in crate::state) fn admit<V: View>(
    overlay: &mut Overlay<'_, V>,
    item: &Transfer,
    [debit_slot, credit_slot]: [usize; 2],
    policy: &Policy<'_>,
    timestamp: u64,
    now: u64,
) -> Result<(u128, LegResult), LegResult> {
    let (debit, credit) = (*overlay.account(debit_slot), *overlay.account(credit_slot));
    let terms = policy.wallet;
    let check = |amount| check_amount(item, amount, &debit, &credit, timestamp, || u128::MAX);
    if credit.has_alert() {
        overlay.touch(credit_slot);
    }
    if policy.funds == Funds::ReturnedCredit {
        check(item.amount)?;
        return Ok((item.amount, LegResult::default()));
    }
    let is_hold = item.flags.contains(TransferFlags::PENDING);
    let is_balancing = item.flags.contains(TransferFlags::BALANCING_DEBIT);
    let continued = policy.carry.filter(|carry| carry.slot == debit_slot);
    let carry = continued.cloned().unwrap_or_default();

    let mut wallet = load(overlay, debit_slot);
    let grants = match carry.cash_only || is_balancing || wallet.grants.is_empty() {
        true => Credit::None,
        false => payees::at_level(overlay, terms.credit),
    };
    let beneficiary = terms.beneficiary.and_then(|id| find(overlay, id));
    let beneficiary = beneficiary.map_or(credit, |slot| *overlay.account(slot));
    let payable = Payable::new(overlay, &wallet, &beneficiary, grants, now);
    let reserved = terms.reserved.filter(|it| it.slot == debit_slot);
    let reserved = reserved.unwrap_or_default();
    let is_usable = |grant: &Grant| match reserved.grants {
        Some((ids, _)) => ids.contains(&grant.id) && grant.is_usable_at(now),
        None => terms.reverses == Some(grant.id) || payable.includes(grant),
    };
    let credit_max = reserved.grants.map_or(u128::MAX, |(_, most)| most);
    let mut limits = Limits::of_debit(overlay, debit.id, &wallet, policy, &carry, is_hold, now);
    let asked = balanced_amount(
        &Transfer {
            flags: item.flags.without(TransferFlags::BALANCING_DEBIT),
            ..*item
        },
        &debit,
        &credit,
    );
    let free_credit = wallet.free_credit(is_usable);
    let usable = free_credit.min(credit_max) + sum(reserved.parked);
    let free_cash = debit
        .credits_posted
        .saturating_sub(wallet.committed(&debit));
    let cash = match is_balancing {
        true => free_cash,
        false => cash(
            overlay,
            &debit,
            &wallet,
            policy.funds,
            asked.saturating_sub(usable),
        ),
    }
    .max(carry.cash);
    let funds = match policy.funds {
        Funds::Debt => u128::MAX,
        Funds::Frozen => 0,
        _ if planted("credit-or-cash") => usable.max(cash),
        _ => usable.saturating_add(cash),
    };
    let most = funds.min(limits.room()).saturating_sub(reserved.others);
    let most = most.max(reserved.own.min(funds));
    let amount = if is_balancing || terms.up_to {
        asked.min(most)
    } else {
        asked
    };
    check(amount)?;
    if amount > most {
        let exceeded = limits.exceeded_by(amount).filter(|_| amount <= funds);
        return Err(LegResult {
            exceeded: exceeded.map(Box::new),
            lacks_usable_credit: amount > funds
                && amount <= cash.saturating_add(wallet.credit(now)),
            ..Status::ExceedsCredits.into()
        });
    }

    // The line of no return.
    let purpose = if is_hold {
        Purpose::Hold
    } else if overlay.has_level(RULES_FEATURE_LEVEL) {
        Purpose::Charge {
            backing: free_cash.max(amount.saturating_sub(usable)),
        }
    } else {
        Purpose::Charge { backing: 0 }
    };
    let mut parts = wallet.take_parked(reserved.parked, amount, is_hold);
    let parked = sum(&parts);
    parts.extend(wallet.spend(is_usable, credit_max.min(amount - parked), purpose));
    if reserved.own > 0 {
        limits.admit_all();
    }
    if !is_hold {
        wallet.note_debit(amount, &parts);
    }
    let paid_in_cash = amount - sum(&parts);
    // It includes the cash that now backs other holds.
    let from_cash = amount - parked - (free_credit - wallet.free_credit(is_usable));
    if !carry.spent.is_empty() {
        let later = std::mem::replace(&mut parts, carry.spent.clone());
        merge(&mut parts, later);
    }
    let draw = Draw {
        parts,
        spenders: limits.count(overlay, &mut wallet, amount, now),
        shortfall: Some(asked - amount)
            .filter(|shortfall| *shortfall > 0 && terms.up_to && !terms.has_fallback),
        debt: Some(from_cash.saturating_sub(cash).min(paid_in_cash)).filter(|debt| *debt > 0),
        settlement: policy.settles.map(|hold| hold.0),
        cash_only: is_hold && terms.cash_only,
        was_reserved: parked > 0,
        kind: DrawKind::default(),
    };
    debug_assert!(paid_in_cash <= from_cash);
    debug_assert!(from_cash <= cash || policy.funds == Funds::Debt);
    debug_assert!(amount == asked || is_balancing || terms.up_to);
    if debit.has_wallet() || draw.debt.is_some() {
        let after = Account {
            debits_posted: debit.debits_posted + amount,
            ..debit
        };
        wallet.debt_allowed = wallet.debt_allowed.max(wallet.debt(&after));
        store(overlay, debit_slot, &wallet, now);
    }
    if let Some(stream) = terms.funds_stream {
        let counted = CountedDebit {
            admitted_at: now,
            amount,
            spenders: draw.spenders.clone(),
        };
        returns::remember(overlay, debit.id, &wallet, stream, counted, now);
    }
    if let Some(source) = terms.returns_from {
        returns::free(overlay, credit_slot, source, amount, now);
    }
    let is_exempt = terms.limits == Limiting::Exempt && debit.has_wallet();
    if is_exempt || draw != Draw::default() {
        let kind = if is_exempt {
            DrawKind::Exempt
        } else if is_hold {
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
    let rest = continued.map(|_| Carry {
        amount: carry.amount.saturating_sub(amount),
        cash: carry.cash.saturating_sub(from_cash),
        ..carry
    });
    let result = LegResult {
        shortfall: asked - amount,
        carry: rest.map(Box::new),
        ..LegResult::default()
    };
    Ok((amount, result))
}

/// The cash that the account may spend. Its overdraft limit is read only if `wanted` needs it.
fn cash<V: View>(
    overlay: &Overlay<'_, V>,
    account: &Account,
    wallet: &Wallet,
    funds: Funds,
    wanted: u128,
) -> u128 {
    let is_limited = account
        .flags
        .contains(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS);
    if !(is_limited || funds == Funds::Own) || funds == Funds::Unchecked {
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
        funds.overdraft(|| overlay.overdraft_limit(account.id))
    })
}
