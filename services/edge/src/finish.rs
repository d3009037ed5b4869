//! What came of an allowance's turn, and of payments that did not go the usual way.

use farthing_ledger::CreateTransferStatus;

use crate::accepted::Accepted;
use crate::allowance::{Allowance, PAUSE_NS, Reservation};
use crate::clock::Now;
use crate::turn::{Behind, Kind, Outcome, Turn};

/// How long accepted payments wait before a frozen payer is tried again.
const FROZEN_PAUSE_NS: u64 = 30 * farthing_ledger::NS_PER_S;

/// Payments that do not go the usual way.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Astray {
    /// The ledger refused them, or had them already.
    pub apart: Vec<(Accepted, CreateTransferStatus)>,
    /// They are paid under another id.
    pub renamed: Vec<Accepted>,
}

/// Whether the ledger has something else under the id of a payment, or has refused that id for ever.
fn is_taken(status: CreateTransferStatus) -> bool {
    status == CreateTransferStatus::IdAlreadyFailed || status.is_of_another()
}

/// Whether every payment to the same account would be refused like this one, and none can ever have been made.
fn is_of_payee(status: CreateTransferStatus) -> bool {
    use CreateTransferStatus as Status;
    matches!(
        status,
        Status::CreditAccountNotFound
            | Status::AccountsMustHaveTheSameLedger
            | Status::TransferMustHaveTheSameLedgerAsAccounts
    )
}

impl Allowance {
    /// What came of the turn.
    pub(crate) fn finish(&mut self, outcome: Outcome, edge: &str, now: &Now) -> Astray {
        self.is_on_its_way = false;
        self.failures = 0;
        self.not_before = now.moment.ns.saturating_add(PAUSE_NS);
        let Some(turn) = self.saved.turn.take() else {
            return Astray::default();
        };
        let frozen = CreateTransferStatus::DebitAccountAlreadyClosed;
        let is_frozen = match &outcome {
            Outcome::Refused(_, status) => *status == frozen,
            Outcome::Each(each) => each.contains(&frozen),
            Outcome::Applied { .. } | Outcome::Superseded => false,
        };
        let astray = match outcome {
            Outcome::Applied { reserved } => {
                let records = turn.records(&self.place(edge, 0), self.unsettled.iter());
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
                self.settled(turn.count);
                Astray::default()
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
        if is_frozen && !self.unsettled.is_empty() {
            self.not_before = now.moment.ns.saturating_add(FROZEN_PAUSE_NS);
        }
        astray
    }

    /// The oldest so many are settled.
    fn settled(&mut self, count: usize) {
        for accepted in self.unsettled.drain(..count.min(self.unsettled.len())) {
            self.notes.remove(&accepted.sequence);
            self.unsettled_sum -= accepted.transfer.amount;
            self.saved.settled_through = accepted.sequence;
            self.saved.settled_count += 1;
        }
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
                Behind::Void | Behind::Reserve => &[],
            });
            let mut before: Vec<usize> = before.copied().collect();
            before.sort_unstable();
            // One transfer may pay several: up to the first payment that stands behind a later one.
            let sound = (0_usize..)
                .zip(before)
                .take_while(|(place, at)| place == at);
            let sound = sound.count();
            match behind.swap_remove(item) {
                // It has lapsed, or somebody gave it back.
                Behind::Void => self.saved.reservation = None,
                // The account takes no more, not even what it gets back: what there is is paid, and that is all.
                Behind::Reserve => self.saved.is_closing = true,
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
        // The payees were promised these payments, and the funds cannot leave a frozen account. They wait for it.
        if status == CreateTransferStatus::DebitAccountAlreadyClosed {
            self.saved.is_closing = true;
            return;
        }
        let is_paid = matches!(
            status,
            CreateTransferStatus::Created | CreateTransferStatus::Exists
        );
        for at in of.into_iter().rev() {
            let Some(accepted) = self.unsettled.get_mut(at) else {
                continue;
            };
            if is_taken(status) {
                accepted.rename(turn.fresh_id(at));
                astray.renamed.push(*accepted);
                continue;
            }
            if let Some(accepted) = self.unsettled.remove(at) {
                self.notes.remove(&accepted.sequence);
                self.unsettled_sum -= accepted.transfer.amount;
                self.saved.settled_count += u64::from(is_paid);
                astray.apart.push((accepted, status));
            }
        }
    }
}
