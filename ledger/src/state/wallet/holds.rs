//! What the end of a hold gives back to grants and limits.

use super::{draw, grants, limits, load, put, store};
use crate::billing::Row;
use crate::billing::wallet::{Draw, DrawKind, Part, SpenderLimits};
use crate::state::{Overlay, View};
use crate::{Transfer, TransferFlags, TransferId};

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
    pub(super) cash: u128,
    pub(super) spenders: Vec<String>,
    /// They settle a hold that could spend no credit.
    pub(super) cash_only: bool,
}

impl Carry {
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

/// After a hold was posted or voided by `end`, or has expired. Returns what the void of a wallet's hold passes on.
#[inline]
pub(in crate::state) fn release<V: View>(
    overlay: &mut Overlay<'_, V>,
    hold: &Transfer,
    end: Option<&Transfer>,
    [debit_slot, credit_slot]: [usize; 2],
    now: u64,
) -> Option<Box<Carry>> {
    if overlay.account(credit_slot).has_wallet() {
        overlay.touch(credit_slot);
    }
    if !overlay.account(debit_slot).has_wallet() {
        return None;
    }
    release_wallet(overlay, hold, end, debit_slot, now)
}

fn release_wallet<V: View>(
    overlay: &mut Overlay<'_, V>,
    hold: &Transfer,
    end: Option<&Transfer>,
    slot: usize,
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
    for part in &held.parts {
        let amount = part.amount.min(posted - spent.credit());
        spent
            .parts
            .extend((amount > 0).then_some(Part { amount, ..*part }));
        if let Some(grant) = wallet
            .grants
            .iter_mut()
            .find(|grant| grant.id == part.grant)
        {
            grant.held = grant.held.saturating_sub(part.amount);
        }
        grants::give_back(
            overlay,
            account,
            &mut wallet,
            Part {
                amount: part.amount - amount,
                ..*part
            },
            now,
        );
    }
    limits::restore(&mut wallet.limits, hold.timestamp, hold.amount - posted);
    for spender in held.spenders.iter().filter(|_| wallet.spender_count > 0) {
        let mut limits = limits::of_spender(overlay, account, spender);
        if !limits.is_empty() {
            limits::restore(&mut limits, hold.timestamp, hold.amount - posted);
            put(
                overlay,
                Row::Spender(account, spender),
                SpenderLimits { limits }.to_bytes(),
                now,
            );
        }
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
        cash: hold.amount - held.credit(),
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
