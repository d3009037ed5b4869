//! Sets limits and alerts, and raises low-balance events.

use super::{WalletRow, find, limits, load, mark_used, notify, put, store};
use crate::billing::wallet::{
    Alert, Limit, LimitChange, Notice, RULES_FEATURE_LEVEL, SpenderLimits, WalletSetting,
};
use crate::billing::{BillingStatus as Status, PAYMENTS_FEATURE_LEVEL, Row};
use crate::state::{Broken, Overlay, View};
use crate::{Account, AccountId};

/// Changes a limit or the alert. Only below feature level 5 can an alert count held funds as spent.
pub(in crate::state) fn change<V: View>(
    overlay: &mut Overlay<'_, V>,
    account: AccountId,
    setting: WalletSetting<'_>,
    ignores_holds: bool,
    now: u64,
) -> Result<Status, Broken> {
    let Some(slot) = find(overlay, account) else {
        return Ok(Status::AccountNotFound);
    };
    let mut wallet = load(overlay, slot);
    let notice = match setting {
        WalletSetting::Limit("", change) => edit(&mut wallet.limits, "", change, now),
        WalletSetting::Limit(spender, change) => {
            // A limited client spends under its own label without any option.
            if overlay.has_level(RULES_FEATURE_LEVEL) {
                mark_used(overlay, now);
            }
            let mut limits = limits::of_spender(overlay, account, spender);
            wallet.spender_count -= u32::from(!limits.is_empty());
            let notice = edit(&mut limits, spender, change, now);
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
        WalletSetting::Alert(alert) => {
            wallet.extension.alert_ignores_holds = ignores_holds && alert.threshold > 0;
            // Funds that are already low have not crossed the threshold.
            let alert = Alert {
                is_low: alert_funds(overlay, &wallet, slot, now) < alert.threshold,
                rearm_at: alert.rearm_at.max(alert.threshold),
                ..alert
            };
            wallet.alert = (alert.threshold > 0).then_some(alert);
            wallet.extension.alert_is_new = alert.is_low && overlay.has_level(RULES_FEATURE_LEVEL);
            Some(if wallet.extension.alert_ignores_holds {
                Notice::PostedAlertSet(alert)
            } else {
                Notice::AlertSet(alert)
            })
        }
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

fn alert_funds<V: View>(
    overlay: &mut Overlay<'_, V>,
    wallet: &WalletRow,
    slot: usize,
    now: u64,
) -> u128 {
    let account = *overlay.account(slot);
    if overlay.has_level(PAYMENTS_FEATURE_LEVEL) {
        let overdraft = overlay.overdraft_limit(account.id);
        let with_overdraft = Account {
            credits_posted: account.credits_posted.saturating_add(overdraft),
            ..account
        };
        wallet.posted_funds(&with_overdraft, now)
    } else if wallet.extension.alert_ignores_holds {
        wallet.posted_funds(&account, now)
    } else {
        wallet.funds(&account, now)
    }
}

pub(super) fn check_alert<V: View>(
    overlay: &mut Overlay<'_, V>,
    slot: usize,
) -> Result<(), Broken> {
    let (mut wallet, now) = (load(overlay, slot), overlay.clock.timestamp);
    let Some(mut alert) = wallet.alert else {
        return Ok(());
    };
    let funds = alert_funds(overlay, &wallet, slot, now);
    let is_low = funds
        < if alert.is_low && !wallet.extension.alert_is_new {
            alert.rearm_at
        } else {
            alert.threshold
        };
    if std::mem::replace(&mut alert.is_low, is_low) != is_low {
        wallet.alert = Some(alert);
        wallet.extension.alert_is_new = false;
        store(overlay, slot, &wallet, now);
        if is_low {
            notify(overlay, slot, Notice::LowBalance(alert, funds))?;
        }
    }
    Ok(())
}
