//! The spending limits that bind one debit: the account's, and those of each label that the debit counts under.

use farthing_ledger::billing::Row;
use farthing_ledger::billing::wallet::{
    CountedDebit, Exceeded, Limit, SpenderLimits, Wallet, is_client, spender_of,
};
use farthing_ledger::{AccountId, planted};

use super::holds::Carry;
use super::{find, load, put, read, thresholds};
use crate::state::policy::{Limiting, Policy};
use crate::state::{Overlay, View};

/// The limits of the account, if `spender` is empty, or of one spender.
struct Group {
    spender: String,
    row: SpenderLimits,
    /// How much of the debit replaces a voided hold that counted under this group.
    carried: u128,
}

#[derive(Default)]
pub(super) struct Limits {
    account: AccountId,
    groups: Vec<Group>,
    /// ns. When the voided hold was admitted, if the debit is a payment out of it.
    admitted_at: Option<u64>,
    /// A bound that no single limit gives.
    cap: Option<u128>,
    /// The limits only count the debit.
    admits_all: bool,
    is_hold: bool,
    /// ns. The debit's time of use, or 0.
    used_at: u64,
}

/// A spender's limits as they are stored.
pub(super) fn of_spender<V: View>(
    overlay: &mut Overlay<'_, V>,
    account: AccountId,
    spender: &str,
) -> SpenderLimits {
    read(overlay, Row::Spender(account, spender), |bytes| {
        SpenderLimits::from_bytes(bytes)
    })
    .unwrap_or_default()
}

impl Limits {
    pub(super) fn of_debit<V: View>(
        overlay: &mut Overlay<'_, V>,
        account: AccountId,
        wallet: &Wallet,
        policy: &Policy<'_>,
        carry: &Carry,
        is_hold: bool,
        now: u64,
    ) -> Self {
        if matches!(policy.wallet.limits, Limiting::Skip | Limiting::Exempt) {
            return Self::default();
        }
        // An edge pays for any caller, so a spender could pass its limit there. It may only use up what it has reserved.
        let cap = (wallet.spender_count > 0 && policy.principal.starts_with("edge/"))
            .then_some(carry.amount);
        // A label stays with the debit, whose hold may meet a later limit. A client counts only where a limit binds it.
        let labels = ["", policy.wallet.spender]
            .into_iter()
            .chain(policy.wallet.other_spenders.iter().copied())
            .chain(carry.spenders.iter().map(String::as_str))
            .map(|label| (label, true));
        let client = Some(policy.principal).filter(|_| wallet.spender_count > 0);
        let clients = client
            .and_then(spender_of)
            .into_iter()
            .chain(client.filter(|client| is_client(client)));
        let mut groups: Vec<Group> = Vec::new();
        for (spender, is_label) in labels.chain(clients.map(|client| (client, false))) {
            let mut row = match spender {
                _ if groups.iter().any(|group| group.spender == spender) => continue,
                "" => SpenderLimits {
                    limits: wallet.limits.clone(),
                    ..SpenderLimits::default()
                },
                _ if wallet.spender_count == 0 => SpenderLimits::default(),
                _ => of_spender(overlay, account, spender),
            };
            if is_label || row.binds_client() || (is_client(spender) && !row.limits.is_empty()) {
                row.limits
                    .iter_mut()
                    .for_each(|limit| *limit = limit.at(now));
                let spender = spender.to_owned();
                let carried = if spender.is_empty() || carry.spenders.contains(&spender) {
                    carry.amount
                } else {
                    0
                };
                groups.push(Group {
                    spender,
                    row,
                    carried,
                });
            }
        }
        Self {
            account,
            groups,
            admitted_at: (!is_hold && !policy.wallet.counts_now).then_some(carry.admitted_at),
            cap,
            admits_all: policy.wallet.limits == Limiting::Count,
            is_hold,
            used_at: policy.wallet.used_at,
        }
    }

    /// The part of a payment that an earlier window has already counted.
    fn uncounted(&self, group: &Group, limit: &Limit) -> u128 {
        if self
            .admitted_at
            .is_some_and(|time| time < limit.counted_from)
        {
            group.carried
        } else {
            0
        }
    }

    /// Each limit with the most that it admits. What replaces a hold is always admitted.
    fn rooms(&self) -> impl Iterator<Item = (&Group, &Limit, u128)> {
        self.groups.iter().flat_map(move |group| {
            let current = |limit: &&Limit| !limit.is_later_than(self.used_at);
            group.row.limits.iter().filter(current).map(move |limit| {
                (
                    group,
                    limit,
                    limit
                        .remaining()
                        .saturating_add(self.uncounted(group, limit))
                        .max(group.carried),
                )
            })
        })
    }

    pub(super) fn room(&self) -> u128 {
        if self.admits_all {
            return u128::MAX;
        }
        let rooms = self.rooms().map(|(.., room)| {
            if planted("limit-checked-late") && room > 0 {
                u128::MAX
            } else {
                room
            }
        });
        rooms.chain(self.cap).min().unwrap_or(u128::MAX)
    }

    /// From here on they only count the debit.
    pub(super) fn admit_all(&mut self) {
        self.admits_all = true;
    }

    /// Of the limits that `amount` exceeds, the last to reset.
    pub(super) fn exceeded_by(&self, amount: u128) -> Option<Exceeded> {
        let (group, limit, _) = self
            .rooms()
            .filter(|(.., room)| amount > *room)
            .max_by_key(|(_, limit, _)| limit.resets_at)?;
        Some(Exceeded {
            spender: group.spender.clone(),
            limit: *limit,
        })
    }

    /// Counts an admitted debit, and returns its labels.
    pub(super) fn count<V: View>(
        mut self,
        overlay: &mut Overlay<'_, V>,
        wallet: &mut Wallet,
        amount: u128,
        now: u64,
    ) -> Vec<String> {
        let mut spenders = Vec::new();
        for mut group in std::mem::take(&mut self.groups) {
            let mut row = std::mem::take(&mut group.row);
            let current = |limit: &&mut Limit| !limit.is_later_than(self.used_at);
            for limit in row.limits.iter_mut().filter(current) {
                let counted = amount.saturating_sub(self.uncounted(&group, limit));
                limit.spent = limit.spent.saturating_add(counted);
                if !self.is_hold {
                    limit.update_posted(|posted| posted.saturating_add(counted));
                }
                if (self.admits_all || (1..=group.carried).contains(&amount))
                    && limit.spent > limit.amount
                {
                    limit.tolerated = Some(limit.spent);
                }
            }
            thresholds::note(overlay, self.account, &group.spender, &row.limits);
            if group.spender.is_empty() {
                wallet.limits = row.limits;
                continue;
            }
            if !row.limits.is_empty() {
                put(
                    overlay,
                    Row::Spender(self.account, &group.spender),
                    row.to_bytes(),
                    now,
                );
            }
            spenders.push(group.spender);
        }
        spenders
    }
}

/// Why an amount comes back.
#[derive(Clone, Copy)]
pub(super) enum Unspent {
    /// A hold has ended, and this much of it was posted for usage at `used_at` (ns, or 0).
    Held { posted: u128, used_at: u64 },
    /// A stream or payout has returned it.
    Posted,
}

/// Gives an unspent amount back to the windows that admitted it. The caller stores the wallet.
pub(super) fn restore<V: View>(
    overlay: &mut Overlay<'_, V>,
    account: AccountId,
    wallet: &mut Wallet,
    (unspent, kind): (&CountedDebit, Unspent),
    now: u64,
) {
    let lower = |limits: &mut [Limit]| {
        for limit in limits {
            match kind {
                Unspent::Held { posted, used_at } => end_hold(limit, unspent, posted, used_at, now),
                Unspent::Posted if unspent.admitted_at >= limit.counted_from => {
                    limit.spent = limit.spent.saturating_sub(unspent.amount);
                    limit.update_posted(|before| before.saturating_sub(unspent.amount));
                }
                Unspent::Posted => {}
            }
        }
    };
    lower(&mut wallet.limits);
    thresholds::note(overlay, account, "", &wallet.limits);
    for spender in unspent.spenders.iter().filter(|_| wallet.spender_count > 0) {
        let mut row = of_spender(overlay, account, spender);
        if !row.limits.is_empty() {
            lower(&mut row.limits);
            thresholds::note(overlay, account, spender, &row.limits);
            put(overlay, Row::Spender(account, spender), row.to_bytes(), now);
        }
    }
}

/// What a hold posts counts in the window of its time of use or, without one, in the window that admitted the hold.
fn end_hold(limit: &mut Limit, unspent: &CountedDebit, posted: u128, used_at: u64, now: u64) {
    if used_at != 0 {
        *limit = limit.at(now);
    }
    let was_counted = unspent.admitted_at >= limit.counted_from;
    if was_counted {
        limit.spent = limit.spent.saturating_sub(unspent.amount);
    }
    let counts = match used_at {
        0 => was_counted,
        _ => !limit.is_later_than(used_at),
    };
    match (was_counted, counts) {
        (true, false) => limit.spent = limit.spent.saturating_sub(posted),
        (false, true) => {
            // An earlier window has admitted it.
            limit.spent = limit.spent.saturating_add(posted);
            limit.tolerated = (limit.spent > limit.amount).then_some(limit.spent);
        }
        _ => {}
    }
    limit.update_posted(|before| before.saturating_add(if counts { posted } else { 0 }));
}

/// The limit that declined a debit, once its transaction is undone. Earlier legs then no longer count.
pub(in crate::state) fn after_decline<V: View>(
    overlay: &mut Overlay<'_, V>,
    account: AccountId,
    exceeded: Exceeded,
) -> Option<Exceeded> {
    let slot = find(overlay, account)?;
    let limits = match exceeded.spender.as_str() {
        "" => load(overlay, slot).wallet.limits,
        spender => of_spender(overlay, account, spender).limits,
    };
    let limit = limits
        .iter()
        .find(|limit| limit.period == exceeded.limit.period)?;
    Some(Exceeded {
        limit: limit.at(overlay.clock.timestamp),
        ..exceeded
    })
}
