//! Sets limits and alerts, and raises low-balance events.

use super::grants::find;
use super::{limits, load, notify, put, store};
use crate::AccountId;
use crate::billing::wallet::{Alert, Limit, LimitChange, Notice, SpenderLimits};
use crate::billing::{BillingStatus as Status, Options, Row};
use crate::state::{Broken, Overlay, View};

/// Applies the options of an update.
pub(in crate::state) fn change<V: View>(
    overlay: &mut Overlay<'_, V>,
    account: AccountId,
    options: &Options,
    now: u64,
) -> Result<Status, Broken> {
    let Some(slot) = find(overlay, account) else {
        return Ok(Status::AccountNotFound);
    };
    let (mut wallet, spender) = (load(overlay, slot), options.spender.as_str());
    let notice = match (&options.limit, &options.alert) {
        (Some(change), _) if spender.is_empty() => edit(&mut wallet.limits, spender, **change, now),
        (Some(change), _) => {
            let mut limits = limits::of_spender(overlay, account, spender);
            wallet.spender_count -= u32::from(!limits.is_empty());
            let notice = edit(&mut limits, spender, **change, now);
            wallet.spender_count = wallet
                .spender_count
                .saturating_add(u32::from(!limits.is_empty()));
            notice.inspect(|_| {
                put(
                    overlay,
                    Row::Spender(account, spender),
                    SpenderLimits { limits }.to_bytes(),
                    now,
                )
            })
        }
        (None, Some(alert)) => {
            // Funds that are already low have not crossed the threshold.
            let alert = Alert {
                is_low: wallet.funds(overlay.account(slot), now) < alert.threshold,
                rearm_at: alert.rearm_at.max(alert.threshold),
                ..**alert
            };
            wallet.alert = (alert.threshold > 0).then_some(alert);
            Some(Notice::AlertSet(alert))
        }
        (None, None) => return Ok(Status::Malformed),
    };
    let Some(notice) = notice else {
        return Ok(Status::LimitNotFound);
    };
    store(overlay, slot, &wallet, now);
    notify(overlay, slot, notice)?;
    Ok(Status::Ok)
}

/// An edit keeps the counter. `None` if there is nothing to remove.
fn edit(limits: &mut Vec<Limit>, spender: &str, change: LimitChange, now: u64) -> Option<Notice> {
    let former = limits
        .extract_if(.., |limit| limit.period == change.period)
        .next()
        .map(|limit| limit.at(now));
    let Some(amount) = change.amount else {
        return Some(Notice::LimitRemoved(spender.to_owned(), former?));
    };
    let schedule = change
        .schedule
        .or(former.map(|limit| limit.schedule))
        .unwrap_or_default();
    let (spent, counted_from) = former.map_or((0, now), |limit| (limit.spent, limit.counted_from));
    let limit = Limit {
        period: change.period,
        schedule,
        amount,
        spent,
        tolerated: (spent > amount).then_some(spent),
        counted_from,
        resets_at: schedule.next_reset(change.period, now),
    };
    limits.push(limit);
    limits.sort_unstable_by_key(|limit| limit.period);
    Some(Notice::LimitSet(spender.to_owned(), limit))
}

pub(super) fn check_alert<V: View>(
    overlay: &mut Overlay<'_, V>,
    slot: usize,
) -> Result<(), Broken> {
    let (mut wallet, now) = (load(overlay, slot), overlay.clock.timestamp);
    let Some(mut alert) = wallet.alert else {
        return Ok(());
    };
    let funds = wallet.funds(overlay.account(slot), now);
    let is_low = funds
        < if alert.is_low {
            alert.rearm_at
        } else {
            alert.threshold
        };
    if std::mem::replace(&mut alert.is_low, is_low) != is_low {
        wallet.alert = Some(alert);
        store(overlay, slot, &wallet, now);
        if is_low {
            notify(overlay, slot, Notice::LowBalance(alert, funds))?;
        }
    }
    Ok(())
}
