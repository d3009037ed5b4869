//! Credit that was sold. Its refund takes the money from wherever it is: the grant, the remainder account, and then the wallet's cash.
//!
//! However a refund and the end of the grant are ordered, the customer pays only for what was spent.

use farthing_ledger::billing::wallet::{
    Draw, DrawKind, Part, RULES_FEATURE_LEVEL, Sale, remainder_account,
};
use farthing_ledger::billing::{BillingStatus, Row};
use farthing_ledger::{Transfer, TransferId};

use super::{draw, edit_grant_state, grant_state, put};
use crate::state::create_transfer::create_transfer;
use crate::state::policy::{LegResult, Policy};
use crate::state::{Broken, Overlay, View};

/// The part of a grant's refund that the next leg takes from the remainder account.
#[derive(Clone, Copy)]
pub(in crate::state) struct Reclaim {
    pub(in crate::state) grant: TransferId,
    pub(in crate::state) amount: u128,
}

fn store<V: View>(overlay: &mut Overlay<'_, V>, grant: u128, sale: Sale, now: u64) {
    edit_grant_state(overlay, grant, now, |state| state.sale = Some(sale));
}

/// Makes a new grant refundable if it names a remainder account.
pub(super) fn open<V: View>(overlay: &mut Overlay<'_, V>, grant: &Transfer, now: u64) {
    if remainder_account(grant).is_some() && overlay.has_level(RULES_FEATURE_LEVEL) {
        store(overlay, grant.id.0, Sale::default(), now);
    }
}

/// Returns how much of this ended credit leaves the wallet. The rest repays cash that a refund took in its place.
pub(super) fn end_credit<V: View>(overlay: &mut Overlay<'_, V>, part: Part, now: u64) -> u128 {
    let Some(mut sale) = grant_state(overlay, part.grant).sale else {
        return part.amount;
    };
    let repaid = sale.covered.min(part.amount);
    sale.covered -= repaid;
    sale.returned += part.amount - repaid;
    store(overlay, part.grant, sale, now);
    part.amount - repaid
}

/// Returns how much of a charge's refunded credit comes back as credit. The customer has since paid for the rest in cash.
pub(super) fn restore_credit<V: View>(overlay: &mut Overlay<'_, V>, part: Part, now: u64) -> u128 {
    let Some(mut sale) = grant_state(overlay, part.grant)
        .sale
        .filter(|sale| sale.covered > 0)
    else {
        return part.amount;
    };
    let repaid = sale.covered.min(part.amount);
    sale.covered -= repaid;
    sale.repaid = Part {
        amount: sale.repaid.amount + repaid,
        ..part
    };
    store(overlay, part.grant, sale, now);
    part.amount - repaid
}

/// Books either leg of a grant's refund. The result's shortfall includes what it leaves to the second.
pub(super) fn refund<V: View>(
    overlay: &mut Overlay<'_, V>,
    transfer: &Transfer,
    policy: &Policy<'_>,
    grant: &Transfer,
    now: u64,
) -> Result<LegResult, Broken> {
    let Some(mut sale) = grant_state(overlay, grant.id.0).sale else {
        return Ok(BillingStatus::NotRefundable.into());
    };
    let debits_wallet = transfer.debit_account_id == grant.credit_account_id;
    let reclaimed = if debits_wallet {
        sale.returned.min(transfer.amount)
    } else {
        0
    };
    let transfer = Transfer {
        amount: transfer.amount - reclaimed,
        ..*transfer
    };
    let mut policy = *policy;
    policy.wallet.reverses = Some(grant.id.0);
    policy.wallet.has_fallback = false;
    let mut result = create_transfer(overlay, &transfer, &policy, now)?;
    if !result.is_booked() {
        return Ok(result);
    }

    let moved = transfer.amount - result.shortfall;
    if debits_wallet {
        let taken = Draw {
            kind: DrawKind::Returned,
            settlement: Some(grant.id.0),
            ..draw(overlay, transfer.id).unwrap_or_default()
        };
        put(overlay, Row::Draw(transfer.id), taken.to_bytes(), now);
        sale.covered += moved - taken.credit();
        result.shortfall += reclaimed;
        result.reclaim = Some(Box::new(Reclaim {
            grant: grant.id,
            amount: reclaimed,
        }));
    } else {
        sale.returned -= moved;
    }
    store(overlay, grant.id.0, sale, now);
    Ok(result)
}
