//! What the end of a hold gives back to grants and limits.

use super::{draw, grants, limits, load, put, store};
use crate::billing::Row;
use crate::billing::wallet::{Draw, DrawKind, Part, SpenderLimits};
use crate::state::{Overlay, View};
use crate::{Transfer, TransferFlags};

/// Labels that a hold passes on. Each renewal could otherwise add two.
const CARRIED_SPENDERS_MAX: usize = 6;

/// A hold that the current chain has voided or settled. Later debits of that account in the chain continue it: an edge's
/// payments and next reservation, the parts of a divided payout, or an overrun.
#[derive(Clone, Default)]
pub(super) struct Carry {
    pub(super) slot: usize,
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
    pub(super) fn begin<V: View>(mut self, overlay: &mut Overlay<'_, V>) {
        self.spenders.truncate(CARRIED_SPENDERS_MAX);
        // `finish` ends it.
        overlay.wallets.touch(self.slot);
        overlay.wallets.carry = Some(self);
    }
}

/// After a hold was posted or voided by `end`, or has expired.
#[inline]
pub(in crate::state) fn release<V: View>(
    overlay: &mut Overlay<'_, V>,
    hold: &Transfer,
    end: Option<&Transfer>,
    [debit_slot, credit_slot]: [usize; 2],
    now: u64,
) {
    if overlay.account(credit_slot).has_wallet() {
        overlay.wallets.touch(credit_slot);
    }
    if overlay.account(debit_slot).has_wallet() {
        release_wallet(overlay, hold, end, debit_slot, now);
    }
}

fn release_wallet<V: View>(
    overlay: &mut Overlay<'_, V>,
    hold: &Transfer,
    end: Option<&Transfer>,
    slot: usize,
    now: u64,
) {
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
    match post {
        Some(post) if spent != Draw::default() => {
            put(overlay, Row::Draw(post.id), spent.to_bytes(), now)
        }
        None if end.is_some() => Carry {
            slot,
            admitted_at: hold.timestamp,
            amount: hold.amount,
            cash: hold.amount - held.credit(),
            spenders: spent.spenders,
            cash_only: false,
        }
        .begin(overlay),
        _ => {}
    }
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
}
