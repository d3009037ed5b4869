//! Imported transfers: plain transfers with a description and metadata.
//!
//! They share their ids with plain transfers, so a row of a file is booked once however it is sent, and by whom.

use farthing_ledger::billing::{
    BillingStatus, Credit, DeclinedPayment, Import, LegKind, PAYMENTS_FEATURE_LEVEL, Row,
    TransactionDetails, USAGE_AGE_MAX_NS, Usage,
};
use farthing_ledger::{CreateTransferStatus as Status, EventBody, TransferFlags};

use super::{declines, record};
use crate::state::create_transfer::create_transfer;
use crate::state::policy::{Policy, Time, WalletTerms};
use crate::state::{Broken, Overlay, View};

/// Returns the status of the transfer.
pub(in crate::state) fn apply<V: View>(
    overlay: &mut Overlay<'_, V>,
    Import {
        transfer,
        edge_key,
        notes,
        used_at,
    }: Import<'_>,
    principal: &str,
    now: u64,
) -> Result<u32, Broken> {
    if used_at != 0 && !overlay.has_level(Import::USED_AT_FEATURE_LEVEL) {
        return Ok(BillingStatus::Malformed.code());
    }
    let (id, used_at) = (transfer.id.0, used_at.min(now));
    let is_backdated = transfer.flags.contains(TransferFlags::IMPORTED);
    // One nanosecond earlier, the details of a transfer at midnight would belong to the day before.
    let time = if is_backdated {
        transfer.timestamp
    } else {
        now
    };
    let is_charge = !edge_key.is_empty();
    // Reports search no further back, and find a backdated transfer by its timestamp.
    let is_reported = used_at != 0 && !is_backdated && now - used_at <= USAGE_AGE_MAX_NS;
    let details = TransactionDetails {
        // The stored form has usage only after kinds.
        kinds: Vec::from_iter(is_reported.then_some(LegKind::Pay)),
        usage: Usage {
            used_at: if is_reported { used_at } else { 0 },
            ..Usage::default()
        },
        fingerprint: if is_charge { id } else { 0 },
        principal,
        key: edge_key,
        refunds: vec![None],
        notes,
    };

    overlay.begin_chain();
    overlay.add_event(
        time,
        EventBody::RecordWritten {
            key: Row::Transaction(id).key(),
            record: record(details.to_bytes(), time),
        },
    )?;
    let policy = Policy {
        principal,
        time: if is_backdated {
            Time::Backdated
        } else {
            Time::Clock
        },
        wallet: WalletTerms {
            credit: if is_charge {
                Credit::Any
            } else {
                Credit::Named
            },
            used_at,
            ..WalletTerms::default()
        },
        ..Policy::default()
    };
    let result = create_transfer(overlay, &transfer, &policy, now + 1)?;
    let status = result.status;
    match status {
        0 => overlay.keep_chain(),
        _ => overlay.undo_chain(),
    }
    // Any other status is that of a repeat or of a malformed transfer.
    if is_charge && Status::from_code(status).is_some_and(Status::is_transient) {
        let listed = DeclinedPayment {
            principal,
            key: edge_key,
            description: details.notes.description,
            ..declines::entry(id, status, &transfer)
        };
        declines::list(overlay, listed, transfer.debit_account_id, now);
        if overlay.has_level(PAYMENTS_FEATURE_LEVEL) {
            let outcome = declines::Outcome {
                id,
                fingerprint: id,
                leg: 0,
                added_legs: 0,
                payer: transfer.debit_account_id,
                cause: declines::cause(overlay, &transfer, &result),
            };
            declines::store(overlay, &outcome, &result, now);
        }
    }
    Ok(status)
}
