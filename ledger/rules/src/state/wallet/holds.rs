//! What the end of a hold gives back to grants and limits.

use farthing_ledger::billing::wallet::{
    CountedDebit, Draw, DrawKind, Grant, Part, RULES_FEATURE_LEVEL,
};
use farthing_ledger::billing::{Credit, Row};
use farthing_ledger::{Account, Transfer, TransferFlags, TransferId};

use super::credit::Purpose;
use super::payees::{self, Payable};
use super::{draw, grants, limits, load, put, returns, store, written_draw};
use crate::state::policy::Policy;
use crate::state::{Overlay, View};

/// Labels that a hold passes on. Each renewal could otherwise add two.
const CARRIED_SPENDERS_MAX: usize = 6;

/// A hold that the current chain has ended. Later debits of its account continue a voided hold: an edge's payments and next
/// reservation, or the parts of a divided payout. Only its overrun continues a settled hold.
#[derive(Clone, Default)]
pub(in crate::state) struct Carry {
    pub(in crate::state) slot: usize,
    /// The hold's id, if it was settled.
    pub(in crate::state) settled: Option<TransferId>,
    /// ns. The hold's timestamp.
    pub(super) admitted_at: u64,
    /// What they may still take whatever the limits say.
    pub(super) amount: u128,
    /// The cash that they may still take, also if the account has gone into debt.
    pub(in crate::state) cash: u128,
    pub(super) spenders: Vec<String>,
    /// They settle a hold that could spend no credit.
    pub(super) cash_only: bool,
    /// The credit that their settlement has already taken through its hold.
    pub(super) spent: Vec<Part>,
    /// See [`super::reserved`].
    pub(in crate::state) parked: Vec<Part>,
}

impl Carry {
    /// What the part of a settlement beyond its hold continues.
    pub(in crate::state) fn of_settlement<V: View>(
        overlay: &mut Overlay<'_, V>,
        slot: usize,
        hold: TransferId,
        settlement: TransferId,
    ) -> Self {
        Self {
            spent: written_draw(overlay, settlement).unwrap_or_default().parts,
            ..Self::of_settled(slot, hold, &draw(overlay, hold).unwrap_or_default())
        }
    }

    pub(in crate::state) fn of_settled(slot: usize, hold: TransferId, held: &Draw) -> Self {
        Self {
            settled: Some(hold),
            cash_only: held.cash_only,
            ..Self::new(slot, held)
        }
    }

    /// Passes on the labels of a hold, and no funds.
    pub(super) fn new(slot: usize, held: &Draw) -> Self {
        Self {
            slot,
            spenders: held
                .spenders
                .iter()
                .take(CARRIED_SPENDERS_MAX)
                .cloned()
                .collect(),
            ..Self::default()
        }
    }
}

/// Whether a hold was settled after its expiry or void.
pub(in crate::state) fn is_settled_late<V: View>(
    overlay: &mut Overlay<'_, V>,
    hold: TransferId,
) -> bool {
    draw(overlay, hold).is_some_and(|held| held.settlement.is_some())
}

/// Records the transfer that settles a hold after its expiry or void.
pub(in crate::state) fn settle_late<V: View>(
    overlay: &mut Overlay<'_, V>,
    hold: TransferId,
    settlement: TransferId,
    now: u64,
) {
    let settled = Draw {
        kind: DrawKind::Released,
        settlement: Some(settlement.0),
        ..draw(overlay, hold).unwrap_or_default()
    };
    put(overlay, Row::Draw(hold), settled.to_bytes(), now);
}

/// After a hold was posted or voided by `end`, or has expired. Returns what the void of a wallet's hold passes on.
#[inline]
pub(in crate::state) fn release<V: View>(
    overlay: &mut Overlay<'_, V>,
    hold: &Transfer,
    end: Option<&Transfer>,
    policy: &Policy<'_>,
    [debit_slot, credit_slot]: [usize; 2],
    now: u64,
) -> Option<Box<Carry>> {
    if overlay.account(credit_slot).has_wallet() {
        overlay.touch(credit_slot);
    }
    if !overlay.account(debit_slot).has_wallet() {
        // An edge's payment must leave the rest of its reservation.
        return policy.wallet.parks_ended.then(|| {
            Box::new(Carry {
                slot: debit_slot,
                amount: hold.amount,
                ..Carry::default()
            })
        });
    }
    release_wallet(overlay, hold, end, policy, [debit_slot, credit_slot], now)
}

fn release_wallet<V: View>(
    overlay: &mut Overlay<'_, V>,
    hold: &Transfer,
    end: Option<&Transfer>,
    policy: &Policy<'_>,
    [slot, credit_slot]: [usize; 2],
    now: u64,
) -> Option<Box<Carry>> {
    let post = end.filter(|end| end.flags.contains(TransferFlags::POST_PENDING_TRANSFER));
    let (account, posted) = (hold.debit_account_id, post.map_or(0, |post| post.amount));
    let (mut wallet, held) = (
        load(overlay, slot),
        draw(overlay, hold.id).unwrap_or_default(),
    );
    let mut spent = Draw {
        spenders: held.spenders.clone(),
        ..Draw::default()
    };
    let (payer, payee) = (*overlay.account(slot), *overlay.account(credit_slot));
    // A capture chooses its grants anew, as a charge would. It keeps only the credit of grants that have ended since.
    let grants = if posted == 0 || !overlay.has_level(RULES_FEATURE_LEVEL) {
        Credit::None
    } else if !held.parts.is_empty() {
        Credit::Any
    } else if held.cash_only {
        Credit::None
    } else {
        payees::at_level(overlay, policy.wallet.credit)
    };
    let payable = Payable::new(overlay, &wallet, &payee, grants, now);
    let is_usable = |grant: &Grant| payable.includes(grant);
    let (mut held_cash, mut parked) = (hold.amount, Vec::new());
    for part in &held.parts {
        let mut part = wallet.unreserve(*part);
        held_cash -= part.amount;
        if policy.wallet.parks_ended && wallet.park(part, now) {
            parked.push(part);
            continue;
        }
        if !wallet
            .grants
            .iter()
            .any(|grant| grant.id == part.grant && is_usable(grant))
        {
            let amount = part.amount.min(posted - spent.credit());
            spent
                .parts
                .extend((amount > 0).then_some(Part { amount, ..part }));
            part.amount -= amount;
        }
        grants::give_back(overlay, account, &mut wallet, part, now);
    }
    let rest = posted - spent.credit();
    let before = Account {
        debits_posted: payer.debits_posted - rest,
        ..payer
    };
    let free_cash = payer
        .credits_posted
        .saturating_sub(wallet.committed(&before));
    let backing = free_cash.max(rest.saturating_sub(wallet.free_credit(is_usable)));
    spent
        .parts
        .extend(wallet.spend(is_usable, rest, Purpose::Charge { backing }));
    wallet.note_debit(posted, &spent.parts);

    let unspent = CountedDebit {
        admitted_at: hold.timestamp,
        amount: hold.amount - posted,
        spenders: held.spenders.clone(),
    };
    let used_at = policy.wallet.used_at;
    let kind = limits::Unspent::Held { posted, used_at };
    let was_counted = held.kind != DrawKind::Exempt;
    if was_counted {
        limits::restore(overlay, account, &mut wallet, (&unspent, kind), now);
    }
    if let Some(payout) = policy.payout.filter(|_| was_counted && posted > 0) {
        let paid = CountedDebit {
            amount: posted,
            ..unspent
        };
        returns::remember(overlay, account, &wallet, payout, paid, now);
    }
    store(overlay, slot, &wallet, now);
    if let Some(post) = post
        && spent != Draw::default()
    {
        put(overlay, Row::Draw(post.id), spent.to_bytes(), now);
    }
    let carry = (end.is_some() && post.is_none()).then(|| Carry {
        admitted_at: hold.timestamp,
        amount: hold.amount,
        cash: held_cash,
        parked,
        ..Carry::new(slot, &held)
    });
    if held != Draw::default() {
        put(
            overlay,
            Row::Draw(hold.id),
            Draw {
                kind: DrawKind::Released,
                ..held
            }
            .to_bytes(),
            now,
        );
    }
    carry.map(Box::new)
}
