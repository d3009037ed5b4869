//! How an edge settles, from feature level 4. Applications do not need this module.
//!
//! The request starts with *directives*: record items that are not stored, and that govern the transfers of that request. They
//! are in the edges' namespace, so they need the `reserve` permission. Below level 4 each gets `reserved_field`, and the
//! transfers are plain. The rules are in `state/edge.rs`.

use crate::billing::{
    EdgeTransaction, KEY_BYTES_MAX, LEGS_MAX, Notes, PAYMENTS_FEATURE_LEVEL, ReservedCredit,
    TransactionDetails,
};
use crate::entry::PRINCIPAL_BYTES_MAX;
use crate::setting::POLICY_FEATURE_LEVEL;
use crate::{CreateTransferStatus, RecordFlags, RecordItem, Transfer, TransferFlags, TransferId};

/// The record namespace of edges.
pub const NAMESPACE: u32 = 7;
/// The `user_data_32` of a reservation, which its void inherits.
pub const RESERVATION_MARK: u32 = 0xed6e_0001;
/// The highest 32 bits of every id that is derived from an edge key.
pub const KEYED_MARK: u128 = 0xed6e_4b59;

const SETTLEMENT: u32 = 0xed01;
const DETAILS: u32 = 0xed02;
const TRANSACTION: u32 = 0xed03;
const CREDIT: u32 = 0xed04;

/// The status of a metered call whose key is a hold in the ledger. The edge then settles that hold.
pub const KEY_IS_HOLD: CreateTransferStatus = CreateTransferStatus::ExistsWithDifferentPendingId;
/// The status of a payment with a share that its recipient cannot take.
pub const SHARE_UNPAYABLE: CreateTransferStatus =
    CreateTransferStatus::PendingTransferHasDifferentCreditAccountId;

/// The id of a transaction that an edge had accepted when the ledger declined its key, or used it for something else.
pub fn second_transaction_id(id: TransferId) -> TransferId {
    TransferId(id.0 ^ LEGS_MAX as u128)
}

/// Whether an id has the form of one that is derived from an edge key.
pub fn is_keyed(id: u128) -> bool {
    id >> 96 == KEYED_MARK
}

/// Whether a transfer is marked as a reservation or as its void. Any client can set the mark.
pub fn has_reservation_mark(transfer: &Transfer) -> bool {
    transfer.user_data_32 == RESERVATION_MARK
        && transfer
            .flags
            .intersects(TransferFlags::PENDING.with(TransferFlags::VOID_PENDING_TRANSFER))
}

/// The details of an edge payment. Their fingerprint is the id in the payer's receipt, under whichever id the payment is booked.
pub fn details<'a>(
    receipt: TransferId,
    principal: &'a str,
    key: &'a str,
    notes: Notes<'a>,
) -> TransactionDetails<'a> {
    TransactionDetails {
        fingerprint: receipt.0,
        principal,
        key,
        refunds: vec![None],
        notes,
        ..TransactionDetails::default()
    }
}

/// An instruction for the transfers that follow it in a request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Directive {
    /// They are a settlement. Its reservation takes at most a quarter of the account's spare funds, or one of these amounts.
    Settlement {
        /// It may always take this much.
        floor: u128,
        /// It may take this much if the account has all of it.
        needed: u128,
    },
    /// The transfer with this id has these encoded [`details`].
    Details(TransferId, Vec<u8>),
    /// The items from this id on stand for this encoded [`EdgeTransaction`]. The last of them gets its status.
    Transaction(TransferId, Vec<u8>),
    /// The reservation takes credit too, and is not bound by the limits of spenders.
    Credit(ReservedCredit),
}

impl Directive {
    /// Whether an item is a directive that acts for a client. Only an edge whose `transfer` has no limits may send it.
    pub fn acts_for_client(item: &RecordItem<'_>) -> bool {
        item.namespace == NAMESPACE && matches!(item.reserved, TRANSACTION | CREDIT)
    }

    pub fn feature_level(&self) -> u16 {
        match self {
            Self::Settlement { .. } | Self::Details(..) => POLICY_FEATURE_LEVEL,
            Self::Transaction(..) | Self::Credit(_) => PAYMENTS_FEATURE_LEVEL,
        }
    }

    /// Its record item, whose value is kept in `buffer`.
    pub fn item<'a>(&'a self, buffer: &'a mut Vec<u8>) -> RecordItem<'a> {
        let (reserved, operation_id, value) = match self {
            Self::Settlement { floor, needed } => {
                *buffer = [floor.to_le_bytes(), needed.to_le_bytes()].concat();
                (SETTLEMENT, 1, &*buffer)
            }
            Self::Details(id, details) => (DETAILS, id.0, details),
            Self::Transaction(id, encoded) => (TRANSACTION, id.0, encoded),
            Self::Credit(credit) => {
                *buffer = credit.to_bytes();
                (CREDIT, 1, &*buffer)
            }
        };
        RecordItem {
            operation_id,
            expected_version: 0,
            namespace: NAMESPACE,
            flags: RecordFlags::default(),
            reserved,
            key: &[],
            value,
        }
    }

    pub fn read(item: &RecordItem<'_>) -> Option<Self> {
        if item.namespace != NAMESPACE
            || item.flags != RecordFlags::default()
            || !item.key.is_empty()
        {
            return None;
        }
        match (item.reserved, item.value.as_chunks()) {
            (SETTLEMENT, ([floor, needed], [])) => Some(Self::Settlement {
                floor: u128::from_le_bytes(*floor),
                needed: u128::from_le_bytes(*needed),
            }),
            (DETAILS, _) => {
                let details = TransactionDetails::from_bytes(item.value)?;
                let is_valid = details.refunds == [None]
                    && details.kinds.is_empty()
                    && details.key.len() <= KEY_BYTES_MAX
                    && details.principal.len() <= PRINCIPAL_BYTES_MAX
                    && details.notes.violation().is_none();
                is_valid.then(|| Self::Details(TransferId(item.operation_id), item.value.to_vec()))
            }
            (TRANSACTION, _) => {
                let sent = EdgeTransaction::from_bytes(item.value)?;
                let id = TransferId(sent.transaction.id);
                sent.is_valid()
                    .then(|| Self::Transaction(id, item.value.to_vec()))
            }
            (CREDIT, _) => ReservedCredit::from_bytes(item.value).map(Self::Credit),
            _ => None,
        }
    }
}
