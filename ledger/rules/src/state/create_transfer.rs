//! Creating a transfer: single-phase or pending. The second phase is in `resolve_pending.rs`.

use farthing_ledger::billing::Credit;
use farthing_ledger::{
    Account, AccountFlags, CreateTransferStatus as Status, ItemResult, Pending, PendingStatus,
    Transfer, TransferFlags, TransferId, planted,
};

use super::billing::holds::ignores_limit;
use super::command::{Command, Scope, TimeStatuses, item_timestamp};
use super::exists::compare_transfer;
use super::movement_rules::{balanced_amount, check_accounts, check_amount, check_fields};
use super::policy::{Funds, LegResult, Limiting, Policy, Time};
use super::resolve_pending::resolve_pending;
use super::{Broken, Overlay, Seen, View};

impl Command for Transfer {
    #[inline]
    fn linked(&self) -> bool {
        self.flags.contains(TransferFlags::LINKED)
    }

    #[inline]
    fn imported(&self) -> Option<bool> {
        Some(self.flags.contains(TransferFlags::IMPORTED))
    }

    fn execute<V: View>(
        &self,
        overlay: &mut Overlay<'_, V>,
        scope: &mut Scope<'_>,
        now: u64,
    ) -> Result<ItemResult, Broken> {
        let mut policy = Policy {
            principal: scope.principal,
            time: if scope.is_imported {
                Time::Imported
            } else {
                Time::Clock
            },
            carry: scope.carry.as_deref(),
            ..Policy::default()
        };
        policy.wallet.credit = Credit::Named;
        if let Some(step) = &mut scope.step {
            policy = step.policy(overlay, self, policy)?;
        }
        if let Some(payer) = scope.exempt
            && super::custody::is_hold_on(overlay, self, payer)
        {
            policy.wallet.limits = Limiting::Exempt;
        }
        if scope.writes_cash_book {
            policy = super::adjustment::policy(overlay, self, policy, now);
        }
        let result = match &mut scope.settlement {
            Some(settlement) => settlement.book(overlay, self, policy, now)?,
            None => create_transfer(overlay, self, &policy, now)?,
        };
        if result.carry.is_some() {
            scope.carry = result.carry;
        }
        Ok(ItemResult {
            timestamp: result.timestamp.unwrap_or(now),
            status: result.status,
        })
    }
}

/// Books or declines one leg of any command. `now` (ns) is its tick of the clock.
pub(super) fn create_transfer<V: View>(
    overlay: &mut Overlay<'_, V>,
    item: &Transfer,
    policy: &Policy<'_>,
    now: u64,
) -> Result<LegResult, Broken> {
    let timestamp = match check_identity(item, policy.time != Time::Clock, now) {
        Ok(timestamp) => timestamp,
        Err(status) => return Ok(status.into()),
    };
    match overlay.seen(item.id) {
        None => {}
        Some(_) if planted("archived-id-forgotten") && overlay.is_archived(item.id) => {}
        Some(_) if overlay.is_archived(item.id) => {
            return Ok(LegResult {
                status: farthing_ledger::archive::ARCHIVED,
                ..LegResult::default()
            });
        }
        Some(Seen::Refused) => return Ok(Status::IdAlreadyFailed.into()),
        Some(Seen::Applied {
            transfer: existing, ..
        }) if !planted("exists-moves-again") => {
            return Ok(match compare_transfer(item, &existing, overlay)? {
                Ok(()) => LegResult {
                    timestamp: Some(existing.timestamp),
                    ..Status::Exists.into()
                },
                Err(status) => status.into(),
            });
        }
        Some(Seen::Applied { .. }) => {}
    }
    let mut result = if item.flags.resolves_pending() {
        resolve_pending(item, overlay, policy, timestamp, now)?
    } else {
        move_amount(item, overlay, policy, timestamp, now)?
    };
    if result.is_booked() {
        result.timestamp = Some(timestamp);
    } else if Status::from_code(result.status).is_some_and(Status::is_transient)
        && !policy.keeps_id
        && !planted("refused-id-forgotten")
    {
        overlay.refuse(item.id)?;
    }
    Ok(result)
}

/// What can be said without looking at the state: the transfer's timestamp, or why there will be no transfer.
#[inline]
fn check_identity(item: &Transfer, mode: bool, now: u64) -> Result<u64, Status> {
    let imported = item.flags.contains(TransferFlags::IMPORTED);
    let statuses = TimeStatuses {
        expected: Status::ImportedEventExpected,
        not_expected: Status::ImportedEventNotExpected,
        must_be_zero: Status::TimestampMustBeZero,
        out_of_range: Status::ImportedEventTimestampOutOfRange,
        must_not_advance: Status::ImportedEventTimestampMustNotAdvance,
    };
    let timestamp = item_timestamp(imported, mode, item.timestamp, now, statuses)?;
    if item.flags.has_reserved() {
        return Err(Status::ReservedFlag);
    }
    if item.id == TransferId::ZERO {
        return Err(Status::IdMustNotBeZero);
    }
    if item.id == TransferId::MAX {
        return Err(Status::IdMustNotBeIntMax);
    }
    Ok(timestamp)
}

/// A single-phase or pending transfer with an id not seen before.
fn move_amount<V: View>(
    item: &Transfer,
    overlay: &mut Overlay<'_, V>,
    policy: &Policy<'_>,
    timestamp: u64,
    now: u64,
) -> Result<LegResult, Broken> {
    if let Err(status) = check_fields(item) {
        return Ok(status.into());
    }
    let Some(debit_slot) = overlay.find_account(item.debit_account_id) else {
        return Ok(Status::DebitAccountNotFound.into());
    };
    let Some(credit_slot) = overlay.find_account(item.credit_account_id) else {
        return Ok(Status::CreditAccountNotFound.into());
    };
    let bounded;
    let policy = match policy
        .funds
        .of_debit(overlay, item, [debit_slot, credit_slot])
    {
        Funds::Own => {
            bounded = Policy {
                funds: Funds::Own,
                ..*policy
            };
            &bounded
        }
        _ => policy,
    };
    let debit = overlay.account(debit_slot);
    let credit = overlay.account(credit_slot);
    if let Err(status) = check_accounts(item, debit, credit, overlay, policy, timestamp) {
        return Ok(status.into());
    }
    let has_wallet_rules = debit.has_wallet() || credit.has_wallet() || policy.wallet.always;
    let (amount, result) = if has_wallet_rules || policy.funds == Funds::Own {
        match super::wallet::debit::admit(
            overlay,
            item,
            [debit_slot, credit_slot],
            policy,
            timestamp,
            now,
        ) {
            Ok(admitted) => admitted,
            Err(declined) => return Ok(declined),
        }
    } else {
        let amount = balanced_amount(item, debit, credit);
        let overdraft = || policy.funds.overdraft(|| overlay.overdraft_limit(debit.id));
        match check_amount(item, amount, debit, credit, timestamp, overdraft) {
            Ok(()) => {}
            Err(Status::ExceedsCredits) if ignores_limit(overlay, item, amount) => {}
            Err(status) => return Ok(status.into()),
        }
        (amount, LegResult::default())
    };

    // The line of no return: from here on the transfer is created.
    let (mut debit, mut credit) = (*overlay.account(debit_slot), *overlay.account(credit_slot));
    let pending = item.flags.contains(TransferFlags::PENDING);
    if pending {
        debit.debits_pending = sum(debit.debits_pending, amount, &debit)?;
        credit.credits_pending = sum(credit.credits_pending, amount, &credit)?;
    } else {
        debit.debits_posted = sum(debit.debits_posted, amount, &debit)?;
        credit.credits_posted = sum(credit.credits_posted, amount, &credit)?;
    }
    if item.flags.contains(TransferFlags::CLOSING_DEBIT) {
        debit.flags = debit.flags.with(AccountFlags::CLOSED);
    }
    if item.flags.contains(TransferFlags::CLOSING_CREDIT) {
        credit.flags = credit.flags.with(AccountFlags::CLOSED);
    }
    change_accounts(overlay, policy, (debit_slot, debit), (credit_slot, credit))?;
    let transfer = Transfer {
        amount,
        timestamp,
        ..*item
    };
    let transfer = match planted("field-lost") {
        true => Transfer {
            code: transfer.code.max(1) - 1,
            ..transfer
        },
        false => transfer,
    };
    let transfer = match planted("nodes-differ") && timestamp.is_multiple_of(16) {
        true => Transfer {
            user_data_32: transfer.user_data_32 ^ 1,
            ..transfer
        },
        false => transfer,
    };
    let sequence = overlay.add_transfer(transfer, debit_slot, credit_slot)?;
    if pending {
        overlay.add_pending(Pending {
            transfer,
            status: PendingStatus::Pending,
            sequence,
        })?;
    }
    Ok(result)
}

/// Adds an admitted amount to the posted balances.
pub(super) fn post_amount<V: View>(
    overlay: &mut Overlay<'_, V>,
    policy: &Policy<'_>,
    [debit_slot, credit_slot]: [usize; 2],
    amount: u128,
) -> Result<(), Broken> {
    let (mut debit, mut credit) = (*overlay.account(debit_slot), *overlay.account(credit_slot));
    debit.debits_posted = sum(debit.debits_posted, amount, &debit)?;
    credit.credits_posted = sum(credit.credits_posted, amount, &credit)?;
    change_accounts(overlay, policy, (debit_slot, debit), (credit_slot, credit))
}

/// A balance plus an amount that was checked to fit.
#[inline]
pub(super) fn sum(balance: u128, amount: u128, account: &Account) -> Result<u128, Broken> {
    balance.checked_add(amount).ok_or(Broken::BalanceWraps {
        account: account.id.0,
    })
}

/// Writes both accounts of a transfer, after making sure once more that their limits hold.
#[inline]
pub(super) fn change_accounts<V: View>(
    overlay: &mut Overlay<'_, V>,
    policy: &Policy<'_>,
    (debit_slot, debit): (usize, Account),
    (credit_slot, credit): (usize, Account),
) -> Result<(), Broken> {
    if !debit.limits_hold() && !may_exceed_limit(overlay, policy, debit_slot, &debit) {
        return Err(Broken::LimitExceeded {
            account: debit.id.0,
        });
    }
    if !credit.limits_hold() && !may_exceed_limit(overlay, policy, credit_slot, &credit) {
        return Err(Broken::LimitExceeded {
            account: credit.id.0,
        });
    }
    overlay.set_account(debit_slot, debit);
    overlay.set_account(credit_slot, credit);
    Ok(())
}

/// Whether the account in `slot` may become `after`, which is beyond its limit. A change that does not worsen it always may.
#[cold]
fn may_exceed_limit<V: View>(
    overlay: &Overlay<'_, V>,
    policy: &Policy<'_>,
    slot: usize,
    after: &Account,
) -> bool {
    let excess_credits = |account: &Account| {
        let credits = account
            .credits_pending
            .saturating_add(account.credits_posted);
        credits.saturating_sub(account.debits_posted)
    };
    let before = overlay.account(slot);
    if crate::invariants::balances_fit([after]).is_err() {
        return false;
    }
    if after
        .flags
        .contains(AccountFlags::CREDITS_MUST_NOT_EXCEED_DEBITS)
    {
        return excess_credits(after) <= excess_credits(before);
    }
    // A wallet in debt may still spend its credit, so invariant 15 bounds its cash instead.
    after.has_wallet()
        || after.overdrawn() <= before.overdrawn()
        || after.overdrawn() <= policy.funds.overdraft(|| overlay.overdraft_limit(after.id))
}
