//! The `request_payouts` permission. Workers trust a payout's record, so a request must be exactly that of a new payout.

use farthing_ledger::custody::{TRANSIT_CODE, payout_id, payout_key};
use farthing_ledger::{
    Account, Record, RecordFlags, RecordItem, RecordKey, SectionKind, VERSION_ABSENT,
};
use farthing_proto::services::payout::NewPayout;
use farthing_proto::services::{account, currency_digits, payout};
use serde_json::Value;

use super::{DIRECTORY, is_slot, listed};
use crate::access::Rights;
use crate::storage::{Error, Reader};

/// Leaves room for what workers add.
const RECORD_BYTES_MAX: usize = 3_000;
const PAGE_SLOTS: u32 = 4_096;
/// The kinds and codes of the accounts that all rails of a ledger share.
const SHARED_ACCOUNTS: [(&str, u16); 2] = [("transit", TRANSIT_CODE), ("rail fees", 60_002)];

type Sections<'a> = [(SectionKind, usize, &'a [u8])];

fn pages(reader: &Reader) -> Result<u32, Error> {
    let found = shared(reader, b"pages")?;
    Ok(found
        .and_then(|row| row.value.try_into().ok())
        .map_or(1, u32::from_le_bytes))
}

fn shared(reader: &Reader, key: &[u8]) -> Result<Option<Record>, Error> {
    let found = RecordKey::new(DIRECTORY, key).map(|key| reader.record(&key));
    Ok(found.transpose()?.flatten().filter(|row| !row.deleted))
}

/// Reading the cluster's time, or adding a page to a directory that is filling up.
fn is_preparation(reader: &Reader, item: &RecordItem<'_>) -> Result<bool, Error> {
    match (
        item.namespace,
        item.key,
        item.value.try_into().map(u32::from_le_bytes),
    ) {
        (DIRECTORY, b"clock", _) => Ok(item.flags == RecordFlags::DELETE),
        (DIRECTORY, b"pages", Ok(wanted @ 2..=250)) => {
            let mut taken = 0;
            for slot in (wanted - 2) * PAGE_SLOTS..(wanted - 1) * PAGE_SLOTS {
                taken += u32::from(shared(reader, &slot.to_be_bytes())?.is_some());
            }
            // The count starts at 1 and rises with each version, so this write cannot lower it.
            Ok(taken > PAGE_SLOTS / 2 && item.expected_version == u64::from(wanted - 2))
        }
        _ => Ok(false),
    }
}

/// Whether the request only opens the accounts that a ledger's first payout needs, exactly as a worker would.
/// Without them the payout's hold would fail and use up its id.
pub(crate) fn opens_shared_accounts(rights: &Rights, sections: &Sections<'_>) -> bool {
    let [(SectionKind::Accounts, 1.., bytes)] = *sections else {
        return false;
    };
    bytes.as_chunks().0.iter().all(|item| {
        let Account { ledger, code, .. } = Account::from_bytes(item);
        let expected = |kind: &str| Account {
            id: account(kind, Some(""), ledger),
            ledger,
            code,
            ..Account::default()
        };
        SHARED_ACCOUNTS
            .iter()
            .any(|&(kind, shared)| code == shared && *item == expected(kind).to_bytes())
            && rights.may_start_payouts_on(ledger)
    })
}

/// Whether the request only starts a payout within the caller's limits, or prepares that.
pub(crate) fn is_allowed(
    reader: &Reader,
    rights: &Rights,
    sections: &Sections<'_>,
) -> Result<bool, Error> {
    let (records, transfer) = match *sections {
        [(SectionKind::Records, 1, bytes)] => {
            return RecordItem::split_from(bytes)
                .map_or(Ok(false), |(item, _)| is_preparation(reader, &item));
        }
        [
            (SectionKind::Records, 2, records),
            (SectionKind::Transfers, 1, transfer),
        ] => (records, transfer),
        _ => return Ok(false),
    };
    let Some(payout) = new_payout(rights, records, transfer) else {
        return Ok(false);
    };
    let currency = payout.payment.currency.as_str();
    let ledger = reader
        .ledger(payout.payment.ledger)?
        .filter(|ledger| ledger.currency() == Some(currency));
    let decimals = ledger.and_then(|ledger| {
        ledger
            .scale
            .checked_sub(currency_digits(currency.as_bytes()))
    });
    let unit = decimals.and_then(|decimals| 10_u64.checked_pow(decimals.into()));
    Ok(unit == Some(payout.unit) && payout.slot / PAGE_SLOTS < pages(reader)?)
}

/// With a mark in `reserved`, an item would be an instruction to the ledger, and store nothing.
fn creates(item: &RecordItem<'_>) -> bool {
    item.expected_version == VERSION_ABSENT
        && item.flags == RecordFlags::LINKED
        && item.reserved == 0
}

fn new_payout(rights: &Rights, records: &[u8], transfer: &[u8]) -> Option<NewPayout> {
    let (record, rest) = RecordItem::split_from(records)?;
    let (slot, _) = RecordItem::split_from(rest)?;
    let text = Some(record.value).filter(|text| text.len() <= RECORD_BYTES_MAX)?;
    let payout = NewPayout::parse_request(text)?;
    let hold = payout.hold_transfer();
    let is_exact = creates(&record)
        && creates(&slot)
        && record.record_key() == payout_key(hold.id.0)
        && slot.key == payout.slot.to_be_bytes()
        && slot.value.starts_with(&payout.since.to_le_bytes())
        && listed(&slot.record_key()?, slot.value) == Some(hold.id.0)
        && transfer == hold.to_bytes();
    (is_exact && rights.may_request_payout(hold.ledger, hold.debit_account_id.0, hold.amount))
        .then_some(payout)
}

/// Whether a requester may look this key up. It gets only what [`visible`] leaves.
pub(crate) fn may_look_up(key: &RecordKey) -> bool {
    let is_shared =
        key.namespace() == DIRECTORY && matches!(key.key(), b"pages" | b"restored" | b"reconciled");
    is_shared || is_slot(key) || payout_id(key).is_some()
}

/// Removes what the rails charge us, which needs `settle`. What the payer bears of it stays.
fn without_fees(value: &[u8]) -> Option<Vec<u8>> {
    let mut payout: Value = serde_json::from_slice(value).ok()?;
    // An order's fee is a required field.
    for pointer in ["/phase/fee", "/phase/attempt/fee"] {
        if let Some(fee) = payout.pointer_mut(pointer) {
            *fee = 0.into();
        }
    }
    for (parent, field) in [
        ("payment", "returned_fee"),
        ("safety", "needs"),
        ("safety", "fallbacks"),
    ] {
        if let Some(Value::Object(fields)) = payout.get_mut(parent) {
            fields.remove(field);
        }
    }
    serde_json::to_vec(&payout).ok()
}

/// A requester sees the payouts of its own accounts without the rails' fees, and of a slot only that it is taken.
pub(crate) fn visible(rights: &Rights, key: &RecordKey, record: Record) -> Option<Record> {
    if is_slot(key) {
        return Some(Record {
            version: 1,
            deleted: record.deleted,
            ..Record::default()
        });
    }
    if payout_id(key).is_none() {
        return Some(record);
    }
    let payment = payout::Record::parse(&record.value)?.payment;
    if !rights.may_request_payout(payment.ledger, payment.account, 0) {
        return None;
    }
    Some(Record {
        value: without_fees(&record.value)?,
        ..record
    })
}

#[cfg(test)]
mod tests {
    use farthing_ledger::AccountId;
    use farthing_ledger::custody::{limit_exemption, unfrozen_guard};

    use super::*;

    #[test]
    fn a_request_cannot_carry_an_instruction_to_the_ledger() {
        for item in [limit_exemption(AccountId(7)), unfrozen_guard(AccountId(7))] {
            assert!(!creates(&item));
            assert!(creates(&RecordItem {
                reserved: 0,
                ..item
            }));
        }
    }
}
