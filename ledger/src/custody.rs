//! How the ledger recognises a payout's funds. From [`FEATURE_LEVEL`] on, only a *step* of that payout can move them: a chain
//! that first changes the payout's record. The rules are in `state/custody.rs`.

use crate::{AccountId, RecordFlags, RecordItem, RecordKey, Transfer, TransferFlags};

/// The feature level from which the state machine enforces custody.
pub const FEATURE_LEVEL: u16 = 3;
/// The feature level of [`limit_exemption`].
pub const EXEMPTION_FEATURE_LEVEL: u16 = 6;
/// The code of the account that both holds of a payout use.
pub const TRANSIT_CODE: u16 = 60_001;
/// The transfer code of moves between our own bank accounts, and of their funding.
pub const MOVE_CODE: u16 = 60_010;
/// The code of our account at a rail.
pub const RAIL_CODE: u16 = 60_003;
/// The code of what we owe a rail beyond that.
pub const OWED_CODE: u16 = 60_004;
/// The code of a transfer that follows an entry in a bank's statement. In a chain that writes the cash book, from feature level 4,
/// spending limits and closures do not stop it from paying a rail.
pub const ADJUSTMENT_CODE: u16 = 60_012;
/// The same for an adjustment that may also record debt.
pub const INCURRED_ADJUSTMENT_CODE: u16 = 60_013;
/// The record namespaces of the cash book. Nodes restrict them to the `settle` permission.
pub const CASH_BOOK_NAMESPACES: std::ops::Range<u32> = 0x1800_0000..0x1800_1000;
const FIRST_NAMESPACE: u32 = 0x1000_0000;
/// The namespace of the directory of open payouts, which needs the same permission as their records.
const GUARD_NAMESPACE: u32 = 8;
const GUARD_MARK: u32 = 0xf0e1;
const EXEMPTION_MARK: u32 = 0xf0e2;
const DAY_MS: u128 = 86_400_000;

/// The key of a payout's record. Ids that begin with the time get 16 namespaces a day.
pub fn payout_key(id: u128) -> Option<RecordKey> {
    let offset = u32::try_from((id >> 80) / DAY_MS * 16 + (id & 0xf)).ok()?;
    RecordKey::new(FIRST_NAMESPACE + offset, &id.to_be_bytes())
}

/// The reverse of [`payout_key`].
pub fn payout_id(key: &RecordKey) -> Option<u128> {
    let id = u128::from_be_bytes(key.key().try_into().ok()?);
    (payout_key(id)? == *key).then_some(id)
}

/// The payout that a hold on a transit account belongs to, if it has the form of a payout's hold.
pub fn owner(hold: &Transfer) -> Option<u128> {
    let is_plain = hold.flags.without(TransferFlags::LINKED) == TransferFlags::PENDING;
    (is_plain && hold.timeout == 0 && hold.user_data_128 != 0).then_some(hold.user_data_128)
}

/// A record item that stores nothing, and fails its chain with `account_frozen` if this account is frozen. The step that sends a
/// payout has one. Below feature level 5 it gets `reserved_field`.
pub fn unfrozen_guard(payer: AccountId) -> RecordItem<'static> {
    RecordItem {
        operation_id: payer.0,
        expected_version: 0,
        namespace: GUARD_NAMESPACE,
        flags: RecordFlags::LINKED,
        reserved: GUARD_MARK,
        key: &[],
        value: &[],
    }
}

/// The account of an [`unfrozen_guard`].
pub fn guarded(item: &RecordItem<'_>) -> Option<AccountId> {
    (item.namespace == GUARD_NAMESPACE && item.reserved == GUARD_MARK)
        .then_some(AccountId(item.operation_id))
}

/// A record item that stores nothing, and exempts the payout holds that its chain places on this account from spending limits.
/// A scheduled payout has one, because paying out earnings is not spending. Below [`EXEMPTION_FEATURE_LEVEL`] it gets `reserved_field`.
pub fn limit_exemption(payer: AccountId) -> RecordItem<'static> {
    RecordItem {
        reserved: EXEMPTION_MARK,
        ..unfrozen_guard(payer)
    }
}

/// The account of a [`limit_exemption`].
pub fn exempted(item: &RecordItem<'_>) -> Option<AccountId> {
    let is_exemption =
        item.namespace == GUARD_NAMESPACE && item.reserved == EXEMPTION_MARK && item.key.is_empty();
    is_exemption.then_some(AccountId(item.operation_id))
}
