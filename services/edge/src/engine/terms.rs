//! Creates, changes and ends allowances.

use std::collections::VecDeque;

use farthing_client::edge::{AllowanceId, Terms};
use farthing_ledger::AccountId;

use super::{Engine, Found};
use crate::allowance::{Allowance, Saved};
use crate::clock::Now;
use crate::demand::Demand;
use crate::funds::Funds;
use crate::holds::Slack;
use crate::window::Window;

/// The allowances that an operator means.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Selected<'a> {
    /// Every one.
    All,
    /// Those of this account.
    Account(AccountId),
    /// The leases of this prefix.
    Prefix(&'a str),
}

impl Engine {
    /// The account has changed, so each of its reservations needs a turn.
    pub(crate) fn review(&mut self, account: crate::allowances::Place) {
        for allowance in self.allowances.of_mut(account).into_iter().flatten() {
            allowance.is_asked |= allowance.saved.reservation.is_some();
        }
        self.allowances.hurry_of(account);
    }

    /// Puts an allowance on terms, new ones or other ones. The next turn reserves for it. Returns its epoch as well, which the right to
    /// pay out of it has to name.
    ///
    /// # Errors
    /// When there are too many.
    pub fn allow(
        &mut self,
        terms: Terms,
        found: Found,
        now: &Now,
    ) -> Result<(AllowanceId, u64), &'static str> {
        let id = terms.id(&self.settings.edge);
        let mut epoch = now.unix_ns;
        let windows = vec![Window::default(); terms.caps.len()];
        if let Some(allowance) = self.allowances.get_mut(id) {
            let windows = allowance.windows_for(&terms.caps, now);
            let saved = &mut allowance.saved;
            if !saved.is_superseded && !saved.is_closed {
                if saved.terms.caps != terms.caps {
                    saved.windows = windows;
                    saved.referrals.clear();
                }
                if !saved.terms.prefix.is_empty() {
                    saved.versions = found.versions;
                }
                saved.terms = terms;
                if std::mem::take(&mut saved.is_closing) {
                    saved.epoch = epoch.max(saved.epoch + 1);
                }
                let epoch = saved.epoch;
                allowance.is_asked = true;
                self.allowances.hurry(id);
                return Ok((id, epoch));
            }
            if !allowance.is_over() {
                return Err("earlier accepted payments must settle first; try again");
            }
            epoch = epoch.max(allowance.saved.epoch + 1);
        } else if self.allowances.len() >= self.settings.allowances_max {
            return Err("this edge has reached its allowance limit");
        }
        let place = (terms.account, terms.ledger);
        let demand = Demand::initial(&terms);
        let saved = Saved {
            is_limited: found.is_limited,
            reservation: None,
            turn: None,
            versions: found.versions,
            is_superseded: false,
            is_closing: false,
            is_closed: false,
            settled_through: self.sequence,
            counted_through: self.sequence,
            windows,
            referrals: VecDeque::new(),
            is_listed: false,
            is_paused: false,
            obstacles: Vec::new(),
            funds: Funds::default(),
            slack: Slack::default(),
            lost: Slack::default(),
            demand,
            accepted_count: 0,
            settled_count: 0,
            terms,
            epoch,
        };
        let mut allowance = Allowance::new(id, saved, now);
        allowance.is_asked = true;
        self.allowances.insert(place, allowance);
        self.allowances.hurry(id);
        Ok((id, epoch))
    }

    /// Whether a right that names this epoch is still one: it ends when its allowance is given back. Where there is no allowance it
    /// does not matter.
    #[must_use]
    pub fn honours(&self, account: AccountId, ledger: u32, epoch: u64) -> bool {
        let all = self.allowances.of((account.0, ledger));
        all.is_none_or(|all| {
            // One that is being given back pays nothing and leaves its payers to the ledger. Beside an open one it would be a right to that.
            let is_open = all.iter().any(|it| !it.saved.is_closing);
            let mut all = all.iter();
            all.any(|it| it.saved.epoch == epoch && it.saved.is_closing != is_open)
        })
    }

    /// Gives back what is left of these allowances, and returns them.
    pub fn release(&mut self, selected: Selected<'_>) -> Vec<AllowanceId> {
        self.ask(selected, true)
    }

    /// Has them settled now.
    pub fn settle(&mut self, selected: Selected<'_>) -> Vec<AllowanceId> {
        self.ask(selected, false)
    }

    fn ask(&mut self, selected: Selected<'_>, closes: bool) -> Vec<AllowanceId> {
        let all = self.allowances.iter_mut().flat_map(|(_, all)| all);
        let named = all.filter(|allowance| match selected {
            Selected::All => true,
            Selected::Account(account) => allowance.saved.terms.account == account.0,
            Selected::Prefix(prefix) => allowance.saved.terms.prefix == prefix,
        });
        let mut asked = Vec::new();
        for allowance in named {
            allowance.is_asked = true;
            allowance.saved.is_closing |= closes;
            asked.push(allowance.id);
        }
        for id in &asked {
            self.allowances.hurry(*id);
        }
        asked
    }
}
