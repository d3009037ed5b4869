//! A turn: what was accepted reaches the ledger and funds are reserved anew, all of it in one chain of linked items.
//!
//! ```text
//! record    what the edge does with this allowance; expects its own last version
//! void      the reservation there is
//! payments  from the payer's account to the payees'
//! pending   the next reservation, whose timeout begins now
//! ```
//!
//! A reservation can be voided once, so no turn can be applied twice and no two edges can spend the same one, whatever is sent how
//! often. When nobody comes back for it, the ledger gives it back by itself.

use std::collections::BTreeMap;

use farthing_client::edge::{
    AllowanceId, RecordValue, State, Terms, VerdictRow, record_key, reserve_account, verdict_values,
};
use farthing_ledger::billing::wallet::SUSPENSE_CODE;
use farthing_ledger::edge::RESERVATION_MARK;
use farthing_ledger::{
    AccountId, CreateTransferStatus, Transfer, TransferFlags, TransferId, VERSION_ANY,
    WriteRecordStatus,
};
use serde::{Deserialize, Serialize};

use crate::accepted::Accepted;
use crate::clock::Moment;
use crate::finish::is_paid;
use crate::funds::Plan;
use crate::note::{self, Note};
use crate::suspense::{self, Obstacle};

/// Payments of one turn, when each becomes a transfer: their verdicts fit into sixteen records, and their notes into eight.
pub(crate) const PAYMENTS_MAX: usize = 1_000;
/// The same when there is a transfer for each payee.
pub(crate) const NET_PAYMENTS_MAX: usize = 50_000;
/// Payees of such a turn: with its records it fills a request.
const PAYEES_MAX: usize = 8_000;
/// Of one turn, so that it fits a request.
const DETAILS_BYTES_MAX: usize = 5 << 19;

/// Ids of a turn from this number on are for payments whose own ids are taken.
const RENAMED: usize = 1 << 16;

/// What a turn is to do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Kind {
    /// All of the above.
    Renew,
    /// Without a next reservation.
    Close,
    /// Without the record, which somebody else keeps now. Only what was accepted stays reserved.
    Leave,
    /// Only payments, each by itself: there is no reservation any more.
    Late,
}

/// A turn that was begun. It is kept until the ledger has said what came of it, and sent again with the same ids.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Turn {
    /// All its ids are made out of this one, which is that of the next reservation.
    pub(crate) base: u128,
    pub(crate) kind: Kind,
    /// How many of the oldest accepted payments it settles...
    pub(crate) count: usize,
    /// ...and how much that is.
    pub(crate) sum: u128,
    /// What it reserves, when the account has as much.
    pub(crate) wanted: u128,
    /// What it reserves at least: the rest of what is reserved now.
    pub(crate) floor: u128,
    /// Before it was sent for the first time.
    pub(crate) since: Moment,
    /// Terms when it was begun: sent again after they have changed it must be the same.
    pub(crate) terms: Terms,
    /// It has a keyed payment and does not net. Only a transfer under the key's id keeps another edge from paying that key again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) has_keyed: bool,
    /// What it must reserve for the callers that wait for it.
    #[serde(default)]
    pub(crate) needed: u128,
    /// Its reservation only covers the rest of the accepted payments, so a frozen account permits it.
    #[serde(default)]
    pub(crate) is_paused: bool,
    /// `None` if the edge may reserve only cash.
    #[serde(default)]
    pub(crate) credit: Option<Plan>,
}

/// What a turn sends.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Items {
    /// Writes in the namespace of allowances.
    pub records: Vec<Record>,
    /// They follow the records.
    pub transfers: Vec<Transfer>,
    /// All of them are linked. Otherwise each payment goes by itself.
    pub is_chain: bool,
}

/// A write of a record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// Its key.
    pub key: Vec<u8>,
    /// Its value.
    pub value: Vec<u8>,
    /// The version that it replaces.
    pub expected_version: u64,
    /// Identity of the write.
    pub operation_id: u128,
}

/// What came of a turn.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// It was applied, now or before; so much is reserved.
    Applied {
        /// In the ledger's smallest unit.
        reserved: u128,
    },
    /// Nothing was applied: somebody else has written the allowance's record.
    Superseded,
    /// Nothing was applied: this item of [`Items::transfers`] was refused.
    Refused(usize, CreateTransferStatus),
    /// Of a turn without a reservation: what became of each transfer.
    Each(Vec<CreateTransferStatus>),
}

/// What stands behind an item of [`Items::transfers`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Behind {
    Void,
    /// These of the accepted payments, counted from the oldest.
    Payments(Vec<usize>),
    /// An item of a transaction before its last.
    Part,
    Reserve,
}

/// Where an allowance stands.
pub(crate) struct Place<'a> {
    pub(crate) edge: &'a str,
    pub(crate) id: AllowanceId,
    /// Of its unsettled payments, by sequence.
    pub(crate) details: &'a BTreeMap<u64, Vec<u8>>,
    /// Versions of its records.
    pub(crate) versions: &'a [u64],
    /// Notes of its unsettled payments, by sequence.
    pub(crate) notes: &'a BTreeMap<u64, Note>,
    pub(crate) obstacles: &'a [Obstacle],
    /// Its reservation.
    pub(crate) reservation: Option<u128>,
    /// Whether the account cannot be overdrawn, so that the ledger itself can give as much as there is.
    pub(crate) is_limited: bool,
    /// Code of the transfers that reserve.
    pub(crate) code: u16,
}

/// How many of these payments one turn can settle, which pays all of a payee with one transfer or not.
pub(crate) fn count<'a>(
    nets: bool,
    accepted: impl Iterator<Item = &'a Accepted>,
    details: &BTreeMap<u64, Vec<u8>>,
) -> usize {
    if !nets {
        let (mut items, mut bytes) = (0, 0);
        let fits = accepted.take(PAYMENTS_MAX).take_while(|accepted| {
            let details = details
                .get(&accepted.sequence)
                .map_or(&[][..], Vec::as_slice);
            items += 1 + accepted.booking(details, 0).0.len();
            bytes += details.len();
            items <= PAYEES_MAX && bytes <= DETAILS_BYTES_MAX
        });
        return fits.count();
    }
    let mut payees = std::collections::HashSet::new();
    let fits = accepted.take(NET_PAYMENTS_MAX).take_while(|accepted| {
        payees.insert(payee(&accepted.transfer));
        payees.len() <= PAYEES_MAX
    });
    fits.count()
}

/// What may share a transfer: the same payee and reason.
fn payee(transfer: &Transfer) -> (u128, u16) {
    (transfer.credit_account_id.0, transfer.code)
}

impl Items {
    /// What the ledger's answer means. How much was reserved it does not say.
    ///
    /// # Errors
    /// The status of a record that cannot be written for another reason than that somebody else has written it.
    pub fn outcome(
        &self,
        records: &[WriteRecordStatus],
        transfers: &[CreateTransferStatus],
    ) -> Result<Outcome, WriteRecordStatus> {
        if !self.is_chain {
            return Ok(Outcome::Each(transfers.to_vec()));
        }
        // One chain: with its first item it was all applied, now or by an earlier attempt.
        let is_applied = match records.first() {
            Some(WriteRecordStatus::Written | WriteRecordStatus::Exists) => true,
            // A lease's records have no version, so its first transfer tells. That has an id of the turn's own.
            None | Some(WriteRecordStatus::LinkedEventFailed) => transfers
                .first()
                .map_or(records.is_empty(), |status| is_paid(*status)),
            Some(WriteRecordStatus::VersionMismatch) => return Ok(Outcome::Superseded),
            Some(status) => return Err(*status),
        };
        if is_applied {
            return Ok(Outcome::Applied { reserved: 0 });
        }
        let mut refused = transfers.iter().enumerate();
        let refused = refused.find(|(_, it)| **it != CreateTransferStatus::LinkedEventFailed);
        // Otherwise it was one of the other records.
        Ok(refused.map_or(Outcome::Superseded, |(at, status)| {
            Outcome::Refused(at, *status)
        }))
    }
}

/// Two answers leave doubts that only a look at the transfers settles. Whoever pays may have gone to the ledger as well, under the same
/// id but not in a chain: the ledger says then that it has another transfer. And somebody else may have written the record after a
/// turn of ours whose answer was lost.
impl Items {
    /// Transfers that have to be looked at before an outcome can be used.
    #[must_use]
    pub fn doubtful(&self, outcome: &Outcome) -> Vec<TransferId> {
        let doubt = CreateTransferStatus::ExistsWithDifferentFlags;
        let of = |at: usize| self.transfers.get(at).map(|transfer| transfer.id);
        match outcome {
            Outcome::Refused(at, status) if *status == doubt => of(*at).into_iter().collect(),
            Outcome::Each(each) => {
                let doubtful = each.iter().enumerate().filter(|(_, it)| **it == doubt);
                doubtful.filter_map(|(at, _)| of(at)).collect()
            }
            // Its first transfer has an id of its own: it gives back or reserves.
            Outcome::Superseded => of(0).into_iter().collect(),
            Outcome::Refused(..) | Outcome::Applied { .. } => Vec::new(),
        }
    }

    /// The outcome, once these were looked at.
    #[must_use]
    pub fn decided(&self, outcome: Outcome, found: &[Transfer]) -> Outcome {
        let is_there = |at: usize| {
            let sent = self.transfers.get(at);
            sent.is_some_and(|sent| found.iter().any(|found| is_same_payment(sent, found)))
        };
        let is_void = |transfer: &Transfer| transfer.flags.resolves_pending();
        match outcome {
            // Feature level 4 stores other flags, so a turn that was applied before it seems to differ.
            Outcome::Refused(0, _)
                if self.transfers.first().is_some_and(is_void) && !found.is_empty() =>
            {
                Outcome::Applied { reserved: 0 }
            }
            Outcome::Refused(at, _) if is_there(at) => {
                Outcome::Refused(at, CreateTransferStatus::Exists)
            }
            Outcome::Each(mut each) => {
                for (at, status) in each.iter_mut().enumerate() {
                    if is_there(at) {
                        *status = CreateTransferStatus::Exists;
                    }
                }
                Outcome::Each(each)
            }
            Outcome::Superseded if !found.is_empty() => Outcome::Applied { reserved: 0 },
            outcome => outcome,
        }
    }
}

pub(crate) fn is_same_payment(one: &Transfer, other: &Transfer) -> bool {
    let bare = |transfer: &Transfer| Transfer {
        flags: transfer.flags.without(TransferFlags::LINKED),
        timestamp: 0,
        ..*transfer
    };
    bare(one) == bare(other)
}

/// Whether a transfer is the reservation, the void or a netted sum of the turn with this base.
pub(crate) fn is_bookkeeping(base: u128, id: TransferId) -> bool {
    (id.0 ^ base) & !((RENAMED as u128 - 1) << 44) == 0
}

impl Turn {
    /// An id of this turn. Those that [`farthing_client::ids`] makes elsewhere differ from it in lower bits.
    fn id(&self, number: usize) -> u128 {
        self.base ^ (number as u128) << 44
    }

    /// An id that nobody can know before this turn, for the payment at this place of one without `net`.
    pub(crate) fn fresh_id(&self, at: usize) -> TransferId {
        TransferId(self.id(RENAMED + at))
    }

    /// The terms in its records. A ledger keeps each record for ever, so all leases of a prefix share that prefix's.
    fn recorded_terms(&self) -> Terms {
        let is_lease = !self.terms.prefix.is_empty();
        Terms {
            account: if is_lease { 0 } else { self.terms.account },
            ..self.terms.clone()
        }
    }

    fn owner(&self, place: &Place<'_>) -> AllowanceId {
        match self.terms.prefix.is_empty() {
            true => place.id,
            false => self.recorded_terms().id(place.edge),
        }
    }

    /// Whether one transfer pays all of a payee. Without a reservation each goes by itself, and then under its own id: what there is
    /// may suffice for some of them.
    pub(crate) fn nets(&self) -> bool {
        self.terms.net && !self.has_keyed && self.kind != Kind::Late
    }

    /// Why it sends a hold in place of this payment, if it does.
    pub(crate) fn suspends(
        &self,
        obstacles: &[Obstacle],
        accepted: &Accepted,
    ) -> Option<CreateTransferStatus> {
        suspense::reason(obstacles, accepted).filter(|_| self.kind != Kind::Late)
    }

    /// The transfers, and what stands behind each.
    pub(crate) fn transfers<'a>(
        &self,
        place: &Place<'_>,
        accepted: impl Iterator<Item = &'a Accepted>,
    ) -> (Vec<Transfer>, Vec<Behind>) {
        let (mut transfers, mut behind) = (Vec::new(), Vec::new());
        let terms = &self.terms;
        if let Some(reservation) = place.reservation {
            transfers.push(Transfer {
                id: TransferId(self.id(1)),
                pending_id: TransferId(reservation),
                debit_account_id: AccountId(terms.account),
                ledger: terms.ledger,
                flags: TransferFlags::VOID_PENDING_TRANSFER,
                ..Transfer::default()
            });
            behind.push(Behind::Void);
        }
        let mut payees = BTreeMap::<_, (u128, Vec<usize>)>::new();
        for (at, accepted) in accepted.take(self.count).enumerate() {
            if self.suspends(place.obstacles, accepted).is_some() {
                transfers.push(suspense::hold(place.edge, accepted, self.fresh_id(at)));
            } else if self.nets() {
                let of = payees.entry(payee(&accepted.transfer)).or_default();
                of.0 += accepted.transfer.amount;
                of.1.push(at);
                continue;
            } else {
                let details = place.details.get(&accepted.sequence);
                let items = accepted.booking(details.map_or(&[], Vec::as_slice), 0).0;
                behind.extend(items.iter().skip(1).map(|_| Behind::Part));
                transfers.extend(items);
            }
            behind.push(Behind::Payments(vec![at]));
        }
        for (number, ((payee, code), (amount, of))) in payees.into_iter().enumerate() {
            transfers.push(Transfer {
                id: TransferId(self.id(2 + number)),
                debit_account_id: AccountId(terms.account),
                credit_account_id: AccountId(payee),
                amount,
                user_data_64: of.len() as u64,
                ledger: terms.ledger,
                code,
                ..Transfer::default()
            });
            behind.push(Behind::Payments(of));
        }
        if self.wanted > 0 {
            let mut flags = TransferFlags::PENDING;
            if place.is_limited {
                flags = flags.with(TransferFlags::BALANCING_DEBIT);
            }
            transfers.push(Transfer {
                id: TransferId(self.base),
                debit_account_id: AccountId(terms.account),
                credit_account_id: AccountId(reserve_account(place.edge, terms.ledger)),
                amount: self.wanted,
                user_data_128: self.owner(place).0,
                user_data_32: RESERVATION_MARK,
                timeout: terms.valid_s + terms.grace_s,
                ledger: terms.ledger,
                code: if self.is_paused {
                    SUSPENSE_CODE
                } else {
                    place.code
                },
                flags,
                ..Transfer::default()
            });
            behind.push(Behind::Reserve);
        }
        if self.kind != Kind::Late {
            let chained = transfers.len().saturating_sub(1);
            for transfer in &mut transfers[..chained] {
                transfer.flags = transfer.flags.with(TransferFlags::LINKED);
            }
        }
        (transfers, behind)
    }

    /// The records. Those with verdicts are left out when there are none, or one transfer stands for many payments.
    pub(crate) fn records<'a>(
        &self,
        place: &Place<'_>,
        accepted: impl Iterator<Item = &'a Accepted>,
    ) -> Vec<Record> {
        let (owner, is_lease) = (self.owner(place), !self.terms.prefix.is_empty());
        let state = match self.kind {
            Kind::Leave | Kind::Late => return Vec::new(),
            Kind::Close if !is_lease => State::Closed,
            Kind::Renew | Kind::Close => State::Open,
        };
        let value = RecordValue {
            edge: place.edge.to_owned(),
            state,
            terms: self.recorded_terms(),
        };
        let mut values = vec![value.to_bytes()];
        if !self.nets() {
            let mut notes: Vec<Note> = Vec::new();
            let verdicts = accepted.take(self.count).filter_map(|accepted| {
                notes.extend(place.notes.get(&accepted.sequence));
                Some(VerdictRow {
                    sequence: accepted.sequence,
                    decided_at: accepted.decided_at,
                    transfer: accepted.sent().id.0,
                    verdict: accepted.verdict?,
                })
            });
            values.extend(verdict_values(verdicts));
            values.extend(note::values(&notes));
        }
        if is_lease && values.len() == 1 {
            return Vec::new();
        }
        let records = values.into_iter().enumerate().map(|(part, value)| Record {
            key: record_key(owner.0, part),
            value,
            expected_version: match is_lease {
                true => VERSION_ANY,
                false => place.versions.get(part).copied().unwrap_or(0),
            },
            operation_id: self.id(part),
        });
        records.collect()
    }
}
