//! A payout for which no rail has the funds waits for them. Waiting uses no order and adds one note to its history.

use farthing_client::Error;
use farthing_ledger::AccountFlags;
use serde::{Deserialize, Serialize};

use super::books::{incoming_account, rail_account};
use super::demand::marked;
use super::heal::Adjustment;
use super::held::Held;
use super::payout::Payout;
use super::state::{Note, Phase};
use super::step::Carrier;
use super::steps::{Money, SECOND_NS};
use crate::adapter::Now;
use crate::cash::accounts::Sharing;
use crate::cash::accounts::position::Headroom;
use crate::failure::{Class, Failure};

/// Every check writes the payout's next due time, so checks become rarer.
pub(super) const CHECK_NS_MIN: u64 = 2 * SECOND_NS;
pub(super) const CHECK_NS_MAX: u64 = 300 * SECOND_NS;
/// As many as fit a payout's record.
pub(super) const FALLBACKS_MAX: usize = 4;

/// The funds with which a rail would take a payout.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Need {
    pub(crate) rail: String,
    /// In minor units, with the fee.
    pub(crate) amount: u64,
}

/// A rail that would take a payout if it had the funds.
pub(super) struct Unfunded {
    pub(crate) rail: String,
    /// In minor units, with the fee.
    pub(crate) needs: u64,
    pub(crate) failure: Failure,
}

pub(super) fn too_little() -> Failure {
    Failure::new(
        Class::InsufficientFunds,
        "prefunding",
        "the rail's bank account lacks the funds; see `farthing bank accounts`",
    )
}

impl Payout {
    /// The note that names the rail whose funds it waits for.
    pub(super) fn shortage(&self) -> Option<&Note> {
        let is_waiting =
            self.safety.needs > 0 && matches!(self.workflow.phase, Phase::Ready { .. });
        self.workflow
            .history
            .last()
            .filter(|note| is_waiting && note.class == Class::InsufficientFunds)
    }

    /// What would end its wait, best first. Empty unless it waits for funds.
    pub(crate) fn needs(&self) -> Vec<Need> {
        let Some(note) = self.shortage() else {
            return Vec::new();
        };
        let preferred = Need {
            rail: note.rail.clone(),
            amount: self.safety.needs,
        };
        [&[preferred], &self.safety.fallbacks[..]].concat()
    }
}

impl Carrier {
    /// Why the rail cannot reserve this amount for the payout, if reading shows that.
    pub(crate) async fn lack(
        &self,
        payout: &Payout,
        rail: &str,
        needs: u64,
    ) -> Result<Option<Failure>, Error> {
        // The ledger enforces the balance. Reading it keeps repeated refusals out of the log, and saves file numbers.
        if payout.shortage().is_some() {
            let sharing = Sharing::load(&*self.store).await?;
            let id = rail_account(sharing.account_of(rail), payout.workflow.payment.ledger);
            let cash = self.store.account(id).await?.unwrap_or_default();
            let free = cash
                .debits_posted
                .saturating_sub(cash.credits_posted)
                .saturating_sub(cash.credits_pending);
            if cash
                .flags
                .contains(AccountFlags::CREDITS_MUST_NOT_EXCEED_DEBITS)
                && free < payout.workflow.in_units(needs)
            {
                return Ok(Some(too_little()));
            }
        }
        let headroom = Headroom::load(&*self.store, rail, std::slice::from_ref(payout)).await?;
        Ok(headroom.allow(payout, needs).err())
    }

    /// `unfunded` is the one of `candidates` that the payout prefers.
    pub(super) async fn wait_for_funds(
        &self,
        held: &mut Held,
        unfunded: &Unfunded,
        candidates: &[Unfunded],
        now: Now,
    ) -> Result<bool, Error> {
        let noted_at = held
            .shortage()
            .filter(|note| note.rail == unfunded.rail)
            .map(|note| note.at);
        if noted_at.is_none() {
            let then = if self.config.top_up.is_some() {
                Adjustment::TopUp
            } else {
                Adjustment::Wait
            };
            held.workflow
                .history
                .push(Note::new(now, &unfunded.rail, &unfunded.failure, then));
            self.healed(&held.workflow, &unfunded.failure);
        } else {
            self.ask_for_funds(&held.workflow, &unfunded.rail);
        }
        let waited = now.saturating_sub(noted_at.unwrap_or(now));
        let left = held.workflow.deadline().saturating_sub(now);
        let pause = (waited / 4).min(left / 2).clamp(CHECK_NS_MIN, CHECK_NS_MAX);
        held.safety.needs = unfunded.needs;
        held.safety.fallbacks = candidates
            .iter()
            .filter(|other| other.rail != unfunded.rail)
            .take(FALLBACKS_MAX)
            .map(|other| Need {
                rail: other.rail.clone(),
                amount: other.needs,
            })
            .collect();
        held.workflow.phase = Phase::Ready {
            at: marked(now + pause),
            rail: None,
        };
        self.keep(held, Money::Stay).await
    }

    /// Whether the funds that a payout waits for are on their way, or have arrived since its last check.
    pub(super) async fn expects_funds(&self, payout: &Payout) -> Result<bool, Error> {
        for need in payout.needs() {
            if self.expects(payout, &need).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn expects(&self, payout: &Payout, need: &Need) -> Result<bool, Error> {
        let (sharing, ledger) = (
            Sharing::load(&*self.store).await?,
            payout.workflow.payment.ledger,
        );
        let name = sharing.account_of(&need.rail);
        // Read in the order in which money moves, so that an arrival in between is not missed.
        let incoming = self
            .store
            .account(incoming_account(name, ledger))
            .await?
            .unwrap_or_default();
        let cash = self
            .store
            .account(rail_account(name, ledger))
            .await?
            .unwrap_or_default();
        Ok(incoming.debits_pending > 0
            || incoming.debits_posted > incoming.credits_posted
            || cash.debits_pending > 0
            || self.lack(payout, &need.rail, need.amount).await?.is_none())
    }
}
