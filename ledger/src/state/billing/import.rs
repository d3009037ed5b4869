//! Imported transfers: plain transfers with a description and metadata.
//!
//! They share their ids with plain transfers, so a row of a file is booked once however it is sent, and by whom.

use super::{declines, record};
use crate::billing::{BillingStatus, Row, Transaction, TransactionDetails};
use crate::event::EventBody;
use crate::state::create_transfer::create_transfer;
use crate::state::policy::{Policy, Time, WalletTerms};
use crate::state::{Broken, Overlay, View};
use crate::status::CreateTransferStatus as Status;
use crate::transfer::TransferFlags;

/// Returns the status of the transfer.
pub(super) fn apply<V: View>(
    overlay: &mut Overlay<'_, V>,
    mut transaction: Transaction<'_>,
    principal: &str,
    now: u64,
) -> Result<u32, Broken> {
    let Some(transfer) = transaction.imported_transfer() else {
        return Ok(BillingStatus::Malformed.code());
    };
    let is_backdated = transfer.flags.contains(TransferFlags::IMPORTED);
    // One nanosecond earlier, the details of a transfer at midnight would belong to the day before.
    let time = if is_backdated {
        transfer.timestamp
    } else {
        now
    };
    let is_charge = !transaction.key.is_empty();
    let details = TransactionDetails {
        fingerprint: if is_charge { transaction.id } else { 0 },
        principal,
        key: transaction.key,
        refunds: vec![None],
        notes: std::mem::take(&mut transaction.notes),
    };

    overlay.begin_chain();
    overlay.add_event(
        time,
        EventBody::RecordWritten {
            key: Row::Transaction(transaction.id).key(),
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
            spends_credit: is_charge,
            ..WalletTerms::default()
        },
        ..Policy::default()
    };
    let status = create_transfer(overlay, &transfer, &policy, now + 1)?.status;
    match status {
        0 => overlay.keep_chain(),
        _ => overlay.undo_chain(),
    }
    // Any other status is that of a repeat or of a malformed transfer.
    if is_charge && Status::from_code(status).is_some_and(Status::is_transient) {
        let texts = [principal, "", details.notes.description];
        declines::list(overlay, &transaction, (0, status), texts, now);
    }
    Ok(status)
}
