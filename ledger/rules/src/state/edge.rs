//! The transfers of an edge's settlement. The edge has already accepted each payment, so each must stay bookable under its id.

use std::collections::BTreeMap;

use farthing_ledger::billing::wallet::{Part, SUSPENSE_CODE};
use farthing_ledger::billing::{
    Credit, EdgeKind, EdgeTransaction, ReservedCredit, Row, TransactionDetails,
};
use farthing_ledger::edge::{Directive, has_reservation_mark, is_keyed};
use farthing_ledger::{
    AccountId, CreateTransferStatus as Status, EventBody, PendingStatus, Transfer, TransferFlags,
    TransferId,
};

use super::billing::record;
use super::create_transfer::create_transfer;
use super::payment::edge::{book_accepted, store_unpaid};
use super::policy::{Access, LegResult, Policy};
use super::wallet::reserved::{self, Reserved, split_off, sum};
use super::{Broken, Overlay, View, wallet};

/// A reservation takes one of this many parts of the spare funds.
const SPARE_PARTS: u128 = 4;

/// The directives of one request.
#[derive(Default)]
pub(super) struct Settlement {
    floor: u128,
    needed: u128,
    details: BTreeMap<TransferId, Vec<u8>>,
    transactions: BTreeMap<TransferId, Vec<u8>>,
    credit: Option<ReservedCredit>,
    /// The first void of the open chain. If the chain fails, this id is used up, so that a delayed copy of the chain fails too.
    pub(super) void: Option<TransferId>,
    /// The ended credit of the reservation that it voided, and the slot of its wallet.
    parked: (Vec<Part>, usize),
    open: Option<Open>,
}

/// A transaction whose last item has not come yet. It needs the ticks of all of them.
struct Open {
    encoded: Vec<u8>,
    items: Vec<Transfer>,
    /// ns. The tick of the first.
    began: u64,
}

impl Settlement {
    pub(super) fn add(&mut self, directive: Directive) {
        match directive {
            Directive::Settlement { floor, needed } => (self.floor, self.needed) = (floor, needed),
            Directive::Details(id, details) => drop(self.details.insert(id, details)),
            Directive::Transaction(id, encoded) => drop(self.transactions.insert(id, encoded)),
            Directive::Credit(credit) => self.credit = Some(credit),
        }
    }

    /// The open chain was undone.
    pub(super) fn break_chain(&mut self) -> Option<TransferId> {
        self.parked.0.clear();
        self.void.take()
    }

    pub(super) fn end_chain<V: View>(&mut self, overlay: &mut Overlay<'_, V>) {
        self.void = None;
        let (parked, slot) = std::mem::take(&mut self.parked);
        if !parked.is_empty() {
            reserved::give_back(overlay, slot, &parked);
        }
    }

    pub(super) fn book<V: View>(
        &mut self,
        overlay: &mut Overlay<'_, V>,
        item: &Transfer,
        policy: Policy<'_>,
        now: u64,
    ) -> Result<LegResult, Broken> {
        // The payments are unrelated, so readers must not take the chain for one transaction.
        let item = Transfer {
            flags: item.flags.without(TransferFlags::LINKED),
            ..*item
        };
        let is_next = |open: &Open| open.began + open.items.len() as u64 == now;
        let open = self.open.take().filter(is_next).or_else(|| {
            Some(Open {
                encoded: self.transactions.remove(&item.id)?,
                items: Vec::new(),
                began: now,
            })
        });
        match open {
            Some(mut open) => {
                open.items.push(item);
                self.book_transaction(overlay, open, &policy)
            }
            None => self.book_transfer(overlay, item, policy, now),
        }
    }

    /// The parked credit that a debit of `amount` for this payee takes.
    fn parked_for(&self, slot: Option<usize>, payee: AccountId, amount: u128) -> Vec<Part> {
        match &self.credit {
            Some(credit) if slot == Some(self.parked.1) && credit.payees.contains(&payee) => {
                split_off(&mut self.parked.0.clone(), amount.min(credit.spend))
            }
            _ => Vec::new(),
        }
    }

    fn note_taken(&mut self, amount: u128) {
        split_off(&mut self.parked.0, amount);
        if let Some(credit) = &mut self.credit {
            credit.spend = credit.spend.saturating_sub(amount);
        }
    }

    fn book_transaction<V: View>(
        &mut self,
        overlay: &mut Overlay<'_, V>,
        open: Open,
        policy: &Policy<'_>,
    ) -> Result<LegResult, Broken> {
        let (item, now) = (open.items[0], open.began - 1);
        let sent = EdgeTransaction::from_bytes(&open.encoded).unwrap_or_default();
        if open.items.len() < sent.transaction.transfer_count() {
            self.open = Some(open);
            return Ok(LegResult::default());
        }
        if open.items != sent.items(item.amount) {
            return Ok(Status::ReservedFlag.into());
        }
        if sent.kind == EdgeKind::Unpaid {
            return store_unpaid(overlay, sent, &item, now);
        }
        let slot = wallet::find(overlay, item.debit_account_id);
        let voided = policy.carry.filter(|carry| slot == Some(carry.slot));
        // A settlement takes its hold first.
        let hold = item.flags.resolves_pending().then_some(item.pending_id);
        let hold = hold.and_then(|id| overlay.find_pending(id));
        let hold = hold.map(|slot| overlay.pending(slot));
        let held = hold
            .filter(|it| it.status == PendingStatus::Pending)
            .map_or(0, |it| it.transfer.amount);
        let own = voided.map_or(0, |carry| carry.cover(item.amount).own.saturating_sub(held));
        let parked = self.parked_for(slot, item.credit_account_id, own);
        let cover = voided.map(|carry| {
            let terms = Reserved {
                parked: &parked,
                ..carry.cover(item.amount)
            };
            (carry, terms)
        });
        let result = book_accepted(overlay, sent, &item, cover, now)?;
        if result.as_ref().is_some_and(LegResult::is_booked) {
            self.note_taken(sum(&parked));
        }
        Ok(result.unwrap_or_default())
    }

    fn book_transfer<V: View>(
        &mut self,
        overlay: &mut Overlay<'_, V>,
        mut item: Transfer,
        policy: Policy<'_>,
        now: u64,
    ) -> Result<LegResult, Broken> {
        let (mut parked, mut grants, mut policy) = (Vec::new(), None, policy);
        let is_payment = item.flags == TransferFlags::default();
        let is_hold = item.flags.without(TransferFlags::BALANCING_DEBIT) == TransferFlags::PENDING;
        let is_void = item.flags == TransferFlags::VOID_PENDING_TRANSFER;
        let details = self
            .details
            .remove(&item.id)
            .filter(|_| is_payment || is_hold);
        policy.keeps_id = is_payment;
        policy.wallet.counts_now = is_payment;
        policy.wallet.parks_ended = is_void && self.credit.is_some() && self.void.is_none();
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
        let is_reservation = is_hold && has_reservation_mark(&item);
        let slot = (is_reservation || self.credit.is_some())
            .then(|| wallet::find(overlay, item.debit_account_id))
            .flatten();
        if let Some(slot) = slot.filter(|_| is_reservation) {
            let most;
            (item.amount, parked, most) = self.size(overlay, slot, item.amount, &policy, now);
            grants = self.credit.as_ref().map(|it| (it.grants.clone(), most));
        } else if is_payment {
            parked = self.parked_for(slot, item.credit_account_id, item.amount);
        } else if is_hold && self.credit.is_some() {
            // A payment in suspense.
            let payee = AccountId(item.user_data_128);
            (policy.wallet.credit, policy.wallet.beneficiary) = (Credit::Named, Some(payee));
            parked = self.parked_for(slot, payee, item.amount);
        }
        if let Some(slot) = slot.filter(|_| self.credit.is_some()) {
            // This edge leaves the calls of limited spenders to the ledger, so their limits need not keep it from reserving.
            policy.principal = "";
            policy.wallet.reserved = Some(Reserved {
                slot,
                parked: &parked,
                grants: grants.as_ref().map(|(ids, most)| (ids.as_slice(), *most)),
                ..Reserved::default()
            });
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
        let mut result = create_transfer(overlay, &item, &policy, now)?;
        if !result.is_booked() {
            if has_details {
                overlay.remove_last_event();
            }
            return Ok(result);
        }
        self.note_taken(sum(&parked).min(item.amount - result.shortfall));
        if is_void {
            self.void.get_or_insert(item.id);
        }
        if let Some(carry) = result.carry.as_mut().filter(|it| !it.parked.is_empty()) {
            self.parked = (std::mem::take(&mut carry.parked), carry.slot);
        }
        Ok(result)
    }

    /// The amount of the next reservation, the parked credit that it takes over, and the most other credit that it takes.
    fn size<V: View>(
        &self,
        overlay: &mut Overlay<'_, V>,
        slot: usize,
        wanted: u128,
        policy: &Policy<'_>,
        now: u64,
    ) -> (u128, Vec<Part>, u128) {
        let none = ReservedCredit::default();
        let credit = self.credit.as_ref().unwrap_or(&none);
        let keep = if slot == self.parked.1 {
            credit.keep
        } else {
            0
        };
        let mut kept = split_off(&mut self.parked.0.clone(), keep);
        let room = wallet::room::of(overlay, slot, &credit.grants, sum(&kept), now);
        let needed = if self.needed <= room.available {
            self.needed
        } else {
            0
        };
        let amount = wanted.min(room.spare.div_ceil(SPARE_PARTS).max(needed).max(self.floor));
        let voided = policy.carry.filter(|carry| carry.slot == slot);
        let cash = room.cash.max(voided.map_or(0, |carry| carry.cash));
        let in_credit = amount.saturating_sub(credit.cash.min(cash));
        let kept = split_off(&mut kept, in_credit);
        let most = in_credit - sum(&kept);
        (amount, kept, most)
    }
}
