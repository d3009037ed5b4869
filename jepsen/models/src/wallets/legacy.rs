//! Replays a transaction of feature level 4.

use farthing_ledger::billing::legacy::{Leg, Options, Transaction};
use farthing_ledger::{ItemResult, TransferFlags, TransferId};

use super::model::{Credit, Uses};
use super::replay::{Replay, Step, Terms};

/// `ticks` has one result for each leg.
pub(super) fn replay(
    replay: &mut Replay<'_>,
    transaction: &Transaction<'_>,
    options: &Options,
    ticks: &[ItemResult],
) -> Step {
    // What the previous leg could not move.
    let mut rest = 0;
    for (number, leg) in transaction.legs.iter().enumerate() {
        let Leg {
            mut transfer,
            refund_of,
        } = *leg;
        let (id, now) = (
            TransferId(transaction.id + number as u128),
            ticks[number].timestamp,
        );
        transfer.id = id;
        let has = |mask: u64| mask & (1 << number) != 0;
        let is_grant =
            |id: &TransferId| replay.model.credits.iter().any(|credit| credit.id == id.0);
        let hold = replay.model.payments.get(&transfer.pending_id.0);
        if let Some(terms) = &options.grant {
            let terms = Credit {
                priority: terms.priority,
                ends_at: terms.expiry + if terms.is_relative { now } else { 0 },
                payees: Vec::from_iter(terms.payee),
                ..Credit::default()
            };
            replay.grant(&transfer, terms)?;
        } else if let Some(grant) = &options.revoke {
            replay.revoke(id, **grant)?;
        } else if let Some(sweep) = &options.sweep {
            replay.sweep(id, sweep.grant, now)?;
        } else if let Some(grant) = refund_of.filter(is_grant) {
            return replay.reverse(&transfer, grant.0, now);
        } else if hold.is_some_and(|hold| hold.is_held) {
            let is_void = transfer
                .flags
                .contains(TransferFlags::VOID_PENDING_TRANSFER);
            let amount = if is_void { 0 } else { transfer.amount as usize };
            replay.capture(id, transfer.pending_id, amount, now)?;
        } else {
            let spender = hold.map_or(&options.spender, |hold| &hold.spender).clone();
            let terms = Terms {
                spender: &spender,
                uses: if has(options.cash_only) {
                    Uses::CashOnly
                } else {
                    Uses::AnyGrant
                },
                refund_of,
                suspense: options.suspense.first().map(|(_, account)| *account),
                up_to: has(options.up_to),
                debt: has(options.debt),
                is_incurred: has(options.incurred),
                is_unlimited: has(options.unlimited),
                ..Terms::default()
            };
            if has(options.takes_rest) {
                transfer.amount = rest;
            }
            rest = transfer.amount - replay.debit(&transfer, terms, now)? as u128;
        }
    }
    Ok(())
}
