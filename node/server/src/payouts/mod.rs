//! What a node knows about payout records: enough to authorise a request for one, and to verify that it has its funds.

pub(super) mod requests;

use farthing_ledger::custody::{self, payout_key};
use farthing_ledger::{PendingStatus, RecordKey, Transfer, TransferFlags};
use farthing_proto::convert::id::format_id;
use farthing_proto::error::{Reason, Refused};
use farthing_proto::services::payout::Record;
use farthing_proto::{services, v1};

use crate::storage::{Error, Reader};

/// The namespace with a slot for each open payout.
const DIRECTORY: u32 = 8;
const FINDINGS_MAX: usize = 100;

/// The payout in a directory slot, whose value is its due time and its id.
fn listed(key: &RecordKey, value: &[u8]) -> Option<u128> {
    let id = value.get(8..).filter(|_| is_slot(key))?;
    id.try_into().ok().map(u128::from_le_bytes)
}

fn is_slot(key: &RecordKey) -> bool {
    key.namespace() == DIRECTORY && key.key().len() == 4
}

/// The payout that a hold belongs to.
pub(super) fn owner(hold: &Transfer) -> Option<u128> {
    custody::owner(hold).filter(|_| {
        [hold.debit_account_id, hold.credit_account_id].contains(&services::account(
            "transit",
            Some(""),
            hold.ledger,
        ))
    })
}

/// Explains what the state machine would only reject with a status.
pub(super) fn in_custody(payout: u128) -> Refused {
    let message = format!(
        "this hold belongs to payout {}, and only that payout can end it; cancel the payout instead",
        format_id(payout)
    );
    Refused::new(Reason::PermissionDenied, message)
}

fn is_funded(reader: &Reader, id: u128) -> Result<bool, Error> {
    let found = payout_key(id)
        .map(|key| reader.record(&key))
        .transpose()?
        .flatten();
    let Some(record) = found.and_then(|row| Record::parse(&row.value)) else {
        return Ok(false);
    };
    if !record.needs_hold() {
        return Ok(true);
    }
    let expected = record.hold_transfer();
    Ok(reader.pending(expected.id)?.is_some_and(|hold| {
        let flags = hold.transfer.flags.without(TransferFlags::LINKED);
        hold.status == PendingStatus::Pending
            && Transfer {
                flags,
                timestamp: 0,
                ..hold.transfer
            } == expected
    }))
}

/// Checks that the hold of each unfinished payout is open, and has its payer and amount.
pub(super) fn verify(reader: &Reader) -> Result<v1::VerifyCheck, Error> {
    let (mut rows_checked, mut findings) = (0, Vec::new());
    for row in reader.records(DIRECTORY)? {
        let (key, slot) = row?;
        let Some(id) = listed(&key, &slot.value) else {
            continue;
        };
        rows_checked += 1;
        if findings.len() < FINDINGS_MAX && !is_funded(reader, id)? {
            findings.push(format!(
                "payout {} is open, but its funds are not reserved",
                format_id(id)
            ));
        }
    }
    Ok(v1::VerifyCheck {
        name: "open_payouts_have_their_funds".into(),
        ok: findings.is_empty(),
        rows_checked,
        findings,
    })
}
