//! What came of an allowance's turn, and of payments that did not go the usual way.

use farthing_ledger::{CreateTransferStatus, VERSION_ANY};

use crate::accepted::Accepted;
use crate::allowance::{Allowance, PAUSE_NS, Reservation};
use crate::clock::Now;
use crate::funds::Funds;
use crate::suspense::{self, Obstacle};
use crate::turn::{Behind, Kind, Outcome, Turn};
use crate::unpaid::{Entry, Hold, needs_operator};

/// How long accepted payments wait before a frozen payer is tried again.
const FROZEN_PAUSE_NS: u64 = 30 * farthing_ledger::NS_PER_S;

/// The edge's own status for a payment whose id belongs to an archived transfer, which may or may not be this payment.
///
/// The ledger never gives it to a payment: only a hold has a timeout, and the flags are compared first.
pub(crate) const ARCHIVED_ID: CreateTransferStatus =
    CreateTransferStatus::ExistsWithDifferentTimeout;

/// Payments that do not go the usual way.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Astray {
    /// The ledger refused them, or had them already.
    pub apart: Vec<(Accepted, CreateTransferStatus)>,
    /// They are paid under another id.
    pub renamed: Vec<Accepted>,
}

/// Whether the ledger has something else under the id of a payment, or has refused that id for ever.
pub(crate) fn is_taken(status: CreateTransferStatus) -> bool {
    status == CreateTransferStatus::IdAlreadyFailed || status.is_of_another()
}

/// Whether every payment to the same account would be refused like this one, and none can ever have been made.
pub(crate) fn is_of_payee(status: CreateTransferStatus) -> bool {
    use CreateTransferStatus as Status;
    matches!(
        status,
        Status::CreditAccountNotFound
            | Status::AccountsMustHaveTheSameLedger
            | Status::TransferMustHaveTheSameLedgerAsAccounts
    )
}

pub(crate) fn is_paid(status: CreateTransferStatus) -> bool {
    matches!(
        status,
        CreateTransferStatus::Created | CreateTransferStatus::Exists
    )
}

impl Allowance {
    /// What came of the turn. Refused payments go to suspense and to the unpaid list.
    pub(crate) fn finish(&mut self, outcome: Outcome, edge: &str, now: &Now) -> Astray {
        self.is_on_its_way = false;
        self.failures = 0;
        self.not_before = now.moment.ns.saturating_add(PAUSE_NS);
        let Some(turn) = self.saved.turn.take() else {
            return Astray::default();
        };
        self.holds.slack = self.saved.slack;
        let frozen = CreateTransferStatus::DebitAccountAlreadyClosed;
        let is_frozen = match &outcome {
            Outcome::Refused(_, status) => *status == frozen,
            Outcome::Each(each) => each.contains(&frozen),
            Outcome::Applied { .. } | Outcome::Superseded => false,
        };
        let before = (self.unsettled.len(), self.saved.obstacles.len());
        let astray = match outcome {
            Outcome::Applied { reserved } => {
                let mut records = turn.records(&self.place(edge, 0), self.unsettled.iter());
                records.retain(|record| record.expected_version != VERSION_ANY);
                if turn.credit.is_none() {
                    self.saved.funds = Funds::default();
                }
                self.saved
                    .versions
                    .resize(records.len().max(self.saved.versions.len()), 0);
                for version in &mut self.saved.versions[..records.len()] {
                    *version += 1;
                }
                self.saved.reservation = (turn.wanted > 0).then_some(Reservation {
                    transfer: turn.base,
                    amount: reserved,
                    since: turn.since,
                    valid_s: turn.terms.valid_s,
                    grace_s: turn.terms.grace_s,
                });
                // Unless it was allowed again meanwhile.
                self.saved.is_closed = turn.kind == Kind::Close && self.saved.is_closing;
                self.offline = 0;
                if reserved < turn.needed {
                    self.top_up.deny(turn.needed, now);
                }
                self.settled(&turn)
            }
            Outcome::Superseded => {
                // The reservation is this edge's own, whoever has the record: it still pays for what was accepted.
                self.saved.is_superseded = true;
                self.not_before = 0;
                Astray::default()
            }
            Outcome::Refused(item, status) => self.refused(&turn, item, status, edge),
            Outcome::Each(each) => {
                // One payment each, from the newest on, so that places stay what they are.
                let mut astray = Astray::default();
                let behind = turn
                    .transfers(&self.place(edge, 0), self.unsettled.iter())
                    .1;
                for (behind, status) in behind.into_iter().zip(each).rev() {
                    if let Behind::Payments(of) = behind {
                        self.parted(&turn, of, status, &mut astray);
                    }
                }
                astray
            }
        };
        let oldest = self
            .unsettled
            .front()
            .map_or(u64::MAX, |accepted| accepted.sequence);
        self.saved
            .obstacles
            .retain(|obstacle| obstacle.last >= oldest);
        let has_progressed =
            self.unsettled.len() < before.0 || self.saved.obstacles.len() > before.1;
        let is_stuck = is_frozen && !has_progressed && turn.is_paused;
        if self.saved.is_paused {
            self.top_up.deny(0, now);
            let waits = if self.unsettled.is_empty() {
                self.saved.reservation.is_none()
            } else {
                is_stuck
            };
            if waits {
                self.not_before = now.moment.ns.saturating_add(FROZEN_PAUSE_NS);
            }
        }
        astray
    }

    /// Removes an unsettled payment, and returns it with its details.
    fn take(&mut self, at: usize) -> Option<(Accepted, Vec<u8>)> {
        let accepted = self.unsettled.remove(at)?;
        let details = self.details.remove(&accepted.sequence).unwrap_or_default();
        self.notes.remove(&accepted.sequence);
        self.details_bytes -= details.len();
        self.unsettled_sum -= accepted.transfer.amount;
        Some((accepted, details))
    }

    /// The turn's payments are booked or in suspense.
    fn settled(&mut self, turn: &Turn) -> Astray {
        let mut astray = Astray::default();
        for at in 0..turn.count {
            let Some((accepted, details)) = self.take(0) else {
                break;
            };
            self.saved.settled_through = accepted.sequence;
            if let Some(status) = turn.suspends(&self.saved.obstacles, &accepted) {
                self.unpaid.push(Entry::new(
                    accepted,
                    details,
                    status,
                    Hold::Open(turn.fresh_id(at).0),
                ));
                astray.apart.push((accepted, status));
            } else {
                self.saved.settled_count += 1;
            }
        }
        astray
    }

    fn refused(
        &mut self,
        turn: &Turn,
        item: usize,
        status: CreateTransferStatus,
        edge: &str,
    ) -> Astray {
        self.not_before = 0;
        let mut astray = Astray::default();
        let mut behind = turn
            .transfers(&self.place(edge, 0), self.unsettled.iter())
            .1;
        if item < behind.len() {
            let before = behind[..item].iter().flat_map(|it| match it {
                Behind::Payments(of) => of.as_slice(),
                Behind::Void | Behind::Part | Behind::Reserve => &[],
            });
            let mut before: Vec<usize> = before.copied().collect();
            before.sort_unstable();
            // One transfer may pay several: up to the first payment that stands behind a later one.
            let sound = (0_usize..)
                .zip(before)
                .take_while(|(place, at)| place == at);
            let sound = sound.count();
            match behind.swap_remove(item) {
                // An earlier copy of the turn failed. The next turn finds out why.
                Behind::Void if status == CreateTransferStatus::IdAlreadyFailed => {
                    self.is_asked = true
                }
                // It has lapsed, or somebody gave it back.
                Behind::Void => self.saved.reservation = None,
                // The account takes no more, not even what it gets back: what there is is paid, and that is all.
                Behind::Reserve => self.saved.is_paused = true,
                Behind::Part => {}
                Behind::Payments(mut of) => {
                    self.sound = Some(sound);
                    if is_of_payee(status) {
                        of = self.to_the_same(&of, turn.count);
                    }
                    self.parted(turn, of, status, &mut astray);
                }
            }
        }
        astray
    }

    /// Places of all payments of the turn to the payee of these: one refusal is enough for them.
    fn to_the_same(&self, of: &[usize], count: usize) -> Vec<usize> {
        let payee = |accepted: &Accepted| accepted.transfer.credit_account_id;
        let refused = of.first().and_then(|at| self.unsettled.get(*at)).map(payee);
        let all = self.unsettled.iter().take(count).enumerate();
        let same = all.filter(|(_, accepted)| Some(payee(accepted)) == refused);
        same.map(|(at, _)| at).collect()
    }

    /// What the ledger says of these payments by themselves; their places grow.
    pub(crate) fn parted(
        &mut self,
        turn: &Turn,
        of: Vec<usize>,
        status: CreateTransferStatus,
        astray: &mut Astray,
    ) {
        let Some(first) = of.first().and_then(|at| self.unsettled.get(*at)).copied() else {
            return;
        };
        let was_hold = turn.suspends(&self.saved.obstacles, &first).is_some();
        let renames = is_taken(status) && !needs_operator(&first, status);
        if status == CreateTransferStatus::DebitAccountAlreadyClosed {
            self.saved.is_paused = true;
            // Below feature level 4 a frozen account takes no hold, so the payments wait under their reservation.
            if was_hold {
                self.saved.obstacles.clear();
                return;
            }
        }
        if was_hold && is_taken(status) {
            return;
        }
        if turn.kind != Kind::Late && !was_hold && !renames && !is_paid(status) {
            self.saved
                .obstacles
                .push(Obstacle::new(&first, status, self.unsettled.iter()));
            self.sound = self.sound.map(|sound| sound + 1);
            self.is_asked = true;
            return;
        }
        for at in of.into_iter().rev() {
            if renames && let Some(accepted) = self.unsettled.get_mut(at) {
                let details = self.details.get(&accepted.sequence);
                accepted.rename(
                    status,
                    details.map_or(&[], Vec::as_slice),
                    turn.fresh_id(at),
                );
                astray.renamed.push(*accepted);
            } else if let Some((accepted, details)) = self.take(at) {
                self.saved.settled_count += u64::from(is_paid(status));
                astray.apart.push((accepted, status));
                if !is_paid(status) {
                    let hold = if suspense::may_be_covered(status) {
                        Hold::Planned(turn.fresh_id(at).0)
                    } else {
                        Hold::None
                    };
                    self.unpaid
                        .push(Entry::new(accepted, details, status, hold));
                }
            }
        }
    }
}
