//! Caps, and the payments that count against them although the ledger makes them.

use farthing_client::edge::Cap;
use farthing_ledger::Transfer;
use serde::{Deserialize, Serialize};

use crate::allowance::Allowance;
use crate::answer::Refusal;
use crate::clock::{NS_PER_S, Now};
use crate::window::Window;

/// Referrals that an allowance remembers. The retry of an older one counts again.
const REFERRALS_MAX: usize = 64;

/// A payment that was counted and left to the ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Referral {
    id: u128,
    payee: u128,
    amount: u128,
    /// ns since 1970.
    at: u64,
}

impl Allowance {
    /// Whether payments must not bypass this edge.
    pub(crate) fn is_capped(&self) -> bool {
        !self.saved.terms.caps.is_empty() && !self.saved.is_closing
    }

    /// The windows for new caps. Each starts with the spending of the longest old window that fits into it.
    pub(crate) fn windows_for(&self, caps: &[Cap], now: &Now) -> Vec<Window> {
        let window = |cap: &Cap| {
            let old = self.saved.terms.caps.iter().zip(&self.saved.windows);
            let mut window = Window::default();
            match old
                .filter(|(old, _)| old.window_s <= cap.window_s)
                .max_by_key(|(old, _)| old.window_s)
            {
                Some((old, counted)) if old.window_s == cap.window_s => window = counted.clone(),
                Some((old, counted)) => {
                    window.add(cap, now.unix_ns, counted.spent(old, now.unix_ns))
                }
                None => {}
            }
            window
        };
        caps.iter().map(window).collect()
    }

    pub(crate) fn takes_code(&self, code: u16) -> bool {
        let codes = &self.saved.terms.codes;
        codes.is_empty() || codes.contains(&code)
    }

    pub(crate) fn is_over_cap(&self, transfer: &Transfer, now: &Now) -> bool {
        let mut caps = self.saved.terms.caps.iter().zip(&self.saved.windows);
        caps.any(|(cap, window)| {
            window
                .spent(cap, now.unix_ns)
                .saturating_add(self.holds.sum)
                .saturating_add(transfer.amount)
                > cap.amount
        }) && !self.is_counted(transfer, now.unix_ns)
    }

    /// Whether every window still includes this payment, from an earlier referral.
    fn is_counted(&self, transfer: &Transfer, unix_ns: u64) -> bool {
        let windows = self
            .saved
            .terms
            .caps
            .iter()
            .map(|cap| u64::from(cap.window_s) * NS_PER_S);
        let since = unix_ns.saturating_sub(windows.min().unwrap_or(0));
        let payment = (transfer.id.0, transfer.credit_account_id.0, transfer.amount);
        self.saved
            .referrals
            .iter()
            .any(|it| (it.id, it.payee, it.amount) == payment && it.at > since)
    }

    /// Adds a payment to the windows. False when they include it already.
    pub(crate) fn count(&mut self, transfer: &Transfer, unix_ns: u64) -> bool {
        if self.is_counted(transfer, unix_ns) {
            return false;
        }
        for (cap, window) in self.saved.terms.caps.iter().zip(&mut self.saved.windows) {
            window.add(cap, unix_ns, transfer.amount);
        }
        true
    }

    /// Counts a payment that the caller may now take to the ledger.
    pub(crate) fn refer(&mut self, transfer: &Transfer, now: &Now) {
        if !self.is_capped() || !self.count(transfer, now.unix_ns) {
            return;
        }
        let referrals = &mut self.saved.referrals;
        if referrals.len() >= REFERRALS_MAX {
            referrals.pop_front();
        }
        referrals.push_back(Referral {
            id: transfer.id.0,
            payee: transfer.credit_account_id.0,
            amount: transfer.amount,
            at: now.unix_ns,
        });
    }
}

/// The allowance whose caps a referred payment counts against: one for its code if there is one. `None` when the account has no
/// open allowance.
pub(crate) fn charged<'a>(
    all: &'a mut [Allowance],
    transfer: &Transfer,
    now: &Now,
) -> Result<Option<&'a mut Allowance>, Refusal> {
    let is_open = |it: &Allowance| !it.saved.is_closing;
    if !all.iter().any(is_open) {
        return Ok(None);
    }
    let has_code = all
        .iter()
        .any(|it| is_open(it) && it.takes_code(transfer.code));
    let fitting = all.iter_mut().filter(|it| {
        is_open(it) && it.takes_code(transfer.code) == has_code && !it.is_over_cap(transfer, now)
    });
    fitting
        .min_by_key(|it| {
            (
                !it.is_counted(transfer, now.unix_ns),
                it.saved.terms.priority,
            )
        })
        .map(Some)
        .ok_or(Refusal::OverCap)
}
