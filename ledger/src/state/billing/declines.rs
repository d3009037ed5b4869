//! Lists a declined transaction under the accounts whose owners would ask about it.

use super::put;
use crate::AccountId;
use crate::billing::wallet::RULES_FEATURE_LEVEL;
use crate::billing::{DeclinedPayment, Row, Transaction};
use crate::state::{Overlay, View};
use crate::status::CreateTransferStatus as Status;

/// Call it once the transaction is undone. `now` (ns) is its first tick, so the rows are new.
pub(super) fn list<V: View>(
    overlay: &mut Overlay<'_, V>,
    transaction: &Transaction<'_>,
    (leg, status): (u8, u32),
    [principal, spender, description]: [&str; 3],
    now: u64,
) {
    if !overlay.has_level(RULES_FEATURE_LEVEL) {
        return;
    }
    let (first, declined) = (
        transaction.legs[0].transfer,
        transaction.legs[usize::from(leg)].transfer,
    );
    let row = DeclinedPayment {
        id: transaction.id,
        status,
        sequence: overlay.clock.sequence,
        debit: declined.debit_account_id.0,
        credit: declined.credit_account_id.0,
        amount: declined.amount,
        principal,
        key: transaction.key,
        spender,
        description,
    };
    // Otherwise a revenue account would list every customer's declines.
    let is_about_payee = matches!(
        Status::from_code(status),
        Some(Status::CreditAccountAlreadyClosed | Status::ExceedsDebits)
    );
    let payee = is_about_payee.then_some(declined.credit_account_id);
    for account in [first.debit_account_id, declined.debit_account_id]
        .into_iter()
        .chain(payee)
        .filter(|account| *account != AccountId::ZERO)
    {
        put(overlay, Row::DeclineOf(account, now), row.to_bytes(), now);
    }
}
