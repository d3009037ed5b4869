//! The transfers of an edge's settlement. The edge has already accepted each payment, so each must stay bookable under its id.

use std::collections::BTreeMap;

use super::billing::record;
use super::create_transfer::create_transfer;
use super::policy::{Access, LegResult, Policy};
use super::{Broken, Overlay, View, wallet};
use crate::billing::wallet::SUSPENSE_CODE;
use crate::billing::{Credit, Row, TransactionDetails};
use crate::edge::{Directive, has_reservation_mark, is_keyed};
use crate::{EventBody, Transfer, TransferFlags, TransferId};

/// A reservation takes one of this many parts of the spare funds.
const SPARE_PARTS: u128 = 4;

/// The directives of one request.
#[derive(Default)]
pub(super) struct Settlement {
    floor: u128,
    needed: u128,
    details: BTreeMap<TransferId, Vec<u8>>,
    /// The first void of the open chain. If the chain fails, this id is used up, so that a delayed copy of the chain fails too.
    pub(super) void: Option<TransferId>,
}

impl Settlement {
    pub(super) fn add(&mut self, directive: Directive) {
        match directive {
            Directive::Settlement { floor, needed } => (self.floor, self.needed) = (floor, needed),
            Directive::Details(id, details) => {
                self.details.insert(id, details);
            }
        }
    }

    pub(super) fn book<V: View>(
        &mut self,
        overlay: &mut Overlay<'_, V>,
        item: &Transfer,
        mut policy: Policy<'_>,
        now: u64,
    ) -> Result<LegResult, Broken> {
        // The payments are unrelated, so readers must not take the chain for one transaction.
        let mut item = Transfer {
            flags: item.flags.without(TransferFlags::LINKED),
            ..*item
        };
        let is_payment = item.flags == TransferFlags::default();
        let is_hold = item.flags.without(TransferFlags::BALANCING_DEBIT) == TransferFlags::PENDING;
        let details = self
            .details
            .remove(&item.id)
            .filter(|_| is_payment || is_hold);
        policy.keeps_id = is_payment;
        policy.wallet.counts_now = is_payment;
        let has_key = details
            .as_deref()
            .and_then(TransactionDetails::from_bytes)
            .is_some_and(|details| is_keyed(details.fingerprint));
        policy.wallet.credit = match (is_payment, has_key) {
            (true, true) => Credit::Any,
            (true, false) => Credit::Named,
            (false, _) => Credit::None,
        };
        if is_hold && item.code == SUSPENSE_CODE && self.void.is_some() {
            // The funds stay in the frozen account.
            policy.debit_access = Access::ExceptServices;
        }
        if is_hold
            && has_reservation_mark(&item)
            && let Some(slot) = wallet::find(overlay, item.debit_account_id)
        {
            let room = wallet::room::of(overlay, slot, now);
            let needed = if self.needed <= room.available {
                self.needed
            } else {
                0
            };
            item.amount = item
                .amount
                .min(room.spare.div_ceil(SPARE_PARTS).max(needed).max(self.floor));
        }
        let has_details = details.is_some();
        if let Some(details) = details {
            // As in a transaction, the details are one nanosecond older than their transfer.
            overlay.add_event(
                now - 1,
                EventBody::RecordWritten {
                    key: Row::Transaction(item.id.0).key(),
                    record: record(details, now - 1),
                },
            )?;
        }
        let result = create_transfer(overlay, &item, &policy, now)?;
        if !result.is_booked() && has_details {
            overlay.remove_last_event();
        }
        if result.is_booked() && item.flags == TransferFlags::VOID_PENDING_TRANSFER {
            self.void.get_or_insert(item.id);
        }
        Ok(result)
    }
}
