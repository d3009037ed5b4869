//! Stores why a transaction was declined, and lists it under the accounts whose owners would ask about it.

use farthing_ledger::billing::wallet::{Cause, Decline, RULES_FEATURE_LEVEL};
use farthing_ledger::billing::{self, BillingStatus, DeclinedPayment, Row};
use farthing_ledger::{AccountFlags, AccountId, CreateTransferStatus as Status, Transfer};

use super::put;
use crate::state::policy::LegResult;
use crate::state::wallet::{find, limits};
use crate::state::{Overlay, View};

/// Call it before the transaction is undone, because an earlier leg may have frozen or closed the account.
pub(in crate::state) fn cause<V: View>(
    overlay: &mut Overlay<'_, V>,
    declined: &Transfer,
    result: &LegResult,
) -> Option<Cause> {
    Some(match Status::from_code(result.status)? {
        Status::ExceedsCredits if result.exceeded.is_some() => Cause::Limit,
        Status::ExceedsCredits if result.lacks_usable_credit => Cause::UnusableCredit,
        Status::ExceedsCredits => Cause::Funds,
        Status::DebitAccountAlreadyClosed => {
            let payer = find(overlay, declined.debit_account_id).map(|slot| overlay.account(slot));
            match payer.is_some_and(|payer| !payer.flags.contains(AccountFlags::CLOSED)) {
                true => Cause::Freeze,
                false => Cause::Closure,
            }
        }
        Status::CreditAccountAlreadyClosed => Cause::Closure,
        _ => return None,
    })
}

/// Whether a request fails only because an account is missing or closed. It may be valid later, so its key stays unused.
pub(in crate::state) fn names_unusable_account(status: u32, cause: Option<Cause>) -> bool {
    let missing = [
        Status::DebitAccountNotFound.code(),
        Status::CreditAccountNotFound.code(),
        BillingStatus::AccountNotFound.code(),
    ];
    cause == Some(Cause::Closure) || missing.contains(&status)
}

/// What a repeat of a declined key must know, beside the result of its leg.
pub(in crate::state) struct Outcome {
    pub(in crate::state) id: u128,
    pub(in crate::state) fingerprint: u128,
    pub(in crate::state) leg: u8,
    /// See [`Decline::added_legs`].
    pub(in crate::state) added_legs: u8,
    pub(in crate::state) payer: AccountId,
    pub(in crate::state) cause: Option<Cause>,
}

/// Call it once the transaction is undone. Its id was unused, so the row is new.
pub(in crate::state) fn store<V: View>(
    overlay: &mut Overlay<'_, V>,
    outcome: &Outcome,
    result: &LegResult,
    now: u64,
) {
    let head = billing::Outcome {
        fingerprint: outcome.fingerprint,
        status: result.status,
        leg: outcome.leg,
    };
    let decline = Decline {
        account: outcome.payer.0,
        sequence: overlay.clock.sequence,
        exceeded: result
            .exceeded
            .clone()
            .and_then(|exceeded| limits::after_decline(overlay, outcome.payer, *exceeded)),
        added_legs: outcome.added_legs,
        cause: outcome.cause,
    };
    let row = [head.to_bytes(), decline.to_bytes()].concat();
    put(overlay, Row::Declined(outcome.id), row, now);
}

/// The entry for [`list`], without its texts.
pub(in crate::state) fn entry(
    id: u128,
    status: u32,
    declined: &Transfer,
) -> DeclinedPayment<'static> {
    DeclinedPayment {
        id,
        status,
        debit: declined.debit_account_id.0,
        credit: declined.credit_account_id.0,
        amount: declined.amount,
        ..DeclinedPayment::default()
    }
}

/// Call it once the transaction is undone. `now` (ns) is its first tick, so the rows are new.
pub(in crate::state) fn list<V: View>(
    overlay: &mut Overlay<'_, V>,
    mut row: DeclinedPayment<'_>,
    first_payer: AccountId,
    now: u64,
) {
    if !overlay.has_level(RULES_FEATURE_LEVEL) {
        return;
    }
    row.sequence = overlay.clock.sequence;
    // Otherwise a revenue account would list every customer's declines.
    let is_about_payee = matches!(
        Status::from_code(row.status),
        Some(Status::CreditAccountAlreadyClosed | Status::ExceedsDebits)
    );
    let payee = is_about_payee.then_some(AccountId(row.credit));
    for account in [first_payer, AccountId(row.debit)]
        .into_iter()
        .chain(payee)
        .filter(|account| *account != AccountId::ZERO)
    {
        put(overlay, Row::DeclineOf(account, now), row.to_bytes(), now);
    }
}
