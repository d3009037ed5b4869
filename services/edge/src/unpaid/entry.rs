//! One accepted payment that the ledger has not booked.
//!
//! Every step can be repeated after a lost response or a crash, provided that the entry was on disk before the step was sent.

use farthing_ledger::billing::ReservedCredit;
use farthing_ledger::edge::{Directive, KEY_IS_HOLD};
use farthing_ledger::{
    AccountId, CreateTransferStatus as Status, Transfer, TransferFlags, TransferId,
};
use serde::{Deserialize, Serialize};

use crate::accepted::Accepted;
use crate::finish::{ARCHIVED_ID, is_paid, is_taken};
use crate::suspense::{self, Blame};
use crate::turn::is_same_payment;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Goal {
    Book,
    /// Booking it could pay twice, so an operator decides.
    Ask,
    /// Book it although its key has been used.
    Force,
    Cancel,
    /// It is booked or cancelled, and only its hold remains.
    Release,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Hold {
    None,
    Planned(u128),
    Open(u128),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct State {
    /// The ledger's last status for the payment.
    status: u32,
    pub(crate) goal: Goal,
    pub(crate) hold: Hold,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    Hold(u128),
    /// With the void of this hold.
    Book(Option<u128>),
    /// Uses up the payment's id, so that no delayed attempt can book it.
    Claim,
    Void(u128),
}

/// One request for a listed payment.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Attempt {
    /// They precede the transfers.
    pub directives: Vec<Directive>,
    /// One chain.
    pub transfers: Vec<Transfer>,
    /// The id to look up if a status says that it belongs to another transfer.
    pub payment: TransferId,
    /// The status with which the ledger has already said so.
    pub(crate) conflict: Option<Status>,
    pub(super) sequence: u64,
    step: Step,
    spare_id: u128,
}

#[derive(Debug, Clone)]
pub(crate) struct Entry {
    pub(crate) accepted: Accepted,
    /// Encoded; empty for a payment by id.
    pub(crate) details: Vec<u8>,
    pub(crate) state: State,
}

/// Whether the id is archived, or the key paid something else or has no id left that another edge would choose too.
pub(crate) fn needs_operator(accepted: &Accepted, status: Status) -> bool {
    let is_next_known =
        status == Status::IdAlreadyFailed || (status == KEY_IS_HOLD && accepted.used_at.is_some());
    status == ARCHIVED_ID
        || accepted.has_key() && is_taken(status) && !(is_next_known && accepted.paid_as.is_none())
}

impl Entry {
    pub(crate) fn new(accepted: Accepted, details: Vec<u8>, status: Status, hold: Hold) -> Self {
        let goal = if needs_operator(&accepted, status) {
            Goal::Ask
        } else {
            Goal::Book
        };
        Self {
            accepted,
            details,
            state: State {
                status: status.code(),
                goal,
                hold,
            },
        }
    }

    pub(crate) fn status(&self) -> Status {
        suspense::status(self.state.status)
    }

    pub(crate) fn is_conflict(&self) -> bool {
        self.status().is_of_another()
    }

    pub(super) fn is_done(&self) -> bool {
        self.state.goal == Goal::Release && self.state.hold == Hold::None
    }

    /// Whose change it waits for; `None` if the edge has nothing to try.
    pub(super) fn blame(&self) -> Option<Blame> {
        self.step()
            .map(|_| Blame::of(&self.accepted.transfer, self.status()))
    }

    fn step(&self) -> Option<Step> {
        match (self.state.goal, self.state.hold) {
            (_, Hold::Planned(hold)) => Some(Step::Hold(hold)),
            (Goal::Book | Goal::Force, Hold::Open(hold)) => Some(Step::Book(Some(hold))),
            (Goal::Book | Goal::Force, Hold::None) => Some(Step::Book(None)),
            (Goal::Cancel, _) => Some(Step::Claim),
            (Goal::Release, Hold::Open(hold)) => Some(Step::Void(hold)),
            (Goal::Release, Hold::None) | (Goal::Ask, _) => None,
        }
    }

    pub(super) fn decide(&mut self, cancels: bool) {
        self.state.goal = match self.state.goal {
            Goal::Release => Goal::Release,
            _ if cancels => Goal::Cancel,
            _ if is_taken(self.status()) => Goal::Force,
            Goal::Force => Goal::Force,
            Goal::Ask | Goal::Book | Goal::Cancel => Goal::Book,
        };
    }

    pub(super) fn attempt(
        &self,
        edge: &str,
        [id, spare_id]: [u128; 2],
        unix_ns: u64,
    ) -> Option<Attempt> {
        let (step, payment) = (self.step()?, self.accepted.sent());
        let void = |hold, flags: TransferFlags| Transfer {
            id: TransferId(id),
            pending_id: TransferId(hold),
            debit_account_id: payment.debit_account_id,
            ledger: payment.ledger,
            flags: flags.with(TransferFlags::VOID_PENDING_TRANSFER),
            ..Transfer::default()
        };
        let (items, booking) = self.accepted.booking(&self.details, unix_ns);
        let transfers = match step {
            Step::Hold(hold) => vec![suspense::hold(edge, &self.accepted, TransferId(hold))],
            Step::Book(Some(hold)) => {
                let mut chain = [vec![void(hold, TransferFlags::default())], items].concat();
                for transfer in chain.iter_mut().rev().skip(1) {
                    transfer.flags = transfer.flags.with(TransferFlags::LINKED);
                }
                chain
            }
            Step::Book(None) => items,
            Step::Claim => vec![Transfer {
                credit_account_id: AccountId(id),
                amount: 0,
                ..payment
            }],
            Step::Void(hold) => vec![void(hold, TransferFlags::default())],
        };
        let mut directives = Vec::new();
        if let Step::Hold(_) | Step::Book(_) = step {
            directives.push(Directive::Settlement {
                floor: 0,
                needed: 0,
            });
            directives.extend(self.accepted.used_at.map(|_| {
                Directive::Credit(ReservedCredit {
                    payees: vec![payment.credit_account_id],
                    spend: payment.amount,
                    ..ReservedCredit::default()
                })
            }));
            directives.extend(match step {
                Step::Hold(hold) => self.accepted.directive(TransferId(hold), &self.details),
                _ => booking,
            });
        }
        Some(Attempt {
            directives,
            transfers,
            payment: payment.id,
            conflict: (matches!(step, Step::Book(_))
                && self.is_conflict()
                && self.accepted.paid_as.is_none())
            .then(|| self.status()),
            sequence: self.accepted.sequence,
            step,
            spare_id,
        })
    }

    /// Takes the result of an attempt. Returns whether it made progress, so that the next step need not wait.
    pub(super) fn finish(
        &mut self,
        attempt: &Attempt,
        statuses: &[Status],
        found: Option<Transfer>,
    ) -> bool {
        match (attempt.step, statuses) {
            (Step::Hold(hold), &[status]) => {
                self.state.hold = if is_paid(status) {
                    Hold::Open(hold)
                } else {
                    Hold::None
                };
                return is_paid(status);
            }
            (Step::Book(Some(_)), [Status::Created, .., Status::Created]) => {
                (self.state.goal, self.state.hold) = (Goal::Release, Hold::None)
            }
            (Step::Book(None), &[.., status])
            | (Step::Book(Some(_)), &[Status::LinkedEventFailed, .., status]) => {
                let is_same =
                    found.is_some_and(|found| is_same_payment(&self.accepted.sent(), &found));
                return self.booked_or_not(
                    if is_same { Status::Exists } else { status },
                    attempt.spare_id,
                );
            }
            // A copy of the request failed first, and the hold is as it was.
            (Step::Book(_) | Step::Void(_), [Status::IdAlreadyFailed, ..]) => return false,
            (Step::Book(_) | Step::Void(_), [_, ..]) => self.state.hold = Hold::None,
            (Step::Claim, [_]) if self.state.goal == Goal::Cancel => {
                self.state.goal = Goal::Release
            }
            _ => return false,
        }
        true
    }

    fn booked_or_not(&mut self, status: Status, spare_id: u128) -> bool {
        let is_archived = status == ARCHIVED_ID;
        if is_paid(status) || (is_archived && self.accepted.has_private_id()) {
            self.state.goal = Goal::Release;
            return true;
        }
        if is_archived && self.state.goal == Goal::Force && self.status() == ARCHIVED_ID {
            // If the new id turns out to be archived too, it may be this very booking, so the operator is asked again.
            self.accepted
                .rename(status, &self.details, TransferId(spare_id));
            self.state.status = Status::IdAlreadyFailed.code();
            return true;
        }
        let may_ask =
            self.state.goal == Goal::Book || (self.state.goal == Goal::Force && is_archived);
        let asks = may_ask && needs_operator(&self.accepted, status);
        if is_taken(status) && !asks && !is_archived {
            self.accepted
                .rename(status, &self.details, TransferId(spare_id));
            return true;
        }
        self.state.status = status.code();
        if asks {
            self.state.goal = Goal::Ask;
        }
        let covers = self.state.hold == Hold::None && suspense::may_be_covered(status);
        if covers {
            self.state.hold = Hold::Planned(spare_id);
        }
        covers
    }

    /// The payment's row, its state as one line of JSON, and its details.
    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        let state = serde_json::to_vec(&self.state).unwrap_or_default();
        [&self.accepted.to_bytes()[..], &state, b"\n", &self.details].concat()
    }

    pub(super) fn from_bytes(sequence: u64, bytes: &[u8]) -> Option<Self> {
        let (accepted, rest) = bytes.split_first_chunk()?;
        let mut parts = rest.splitn(2, |byte| *byte == b'\n');
        let state = serde_json::from_slice(parts.next()?).ok()?;
        Some(Self {
            accepted: Accepted::from_bytes(sequence, accepted),
            state,
            details: parts.next()?.to_vec(),
        })
    }
}
