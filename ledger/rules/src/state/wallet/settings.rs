//! Sets limits and alerts, and raises low-balance events.

use farthing_ledger::billing::legacy::Options;
use farthing_ledger::billing::wallet::{
    Alert, Limit, LimitChange, LimitEdit, Notice, Percents, RULES_FEATURE_LEVEL, Thresholds,
    WalletSetting,
};
use farthing_ledger::billing::{BillingStatus as Status, PAYMENTS_FEATURE_LEVEL, Row};
use farthing_ledger::{Account, AccountId};

use super::{WalletRow, capacity, find, limits, load, mark_used, notify, put, store};
use crate::state::{Broken, Overlay, View};

/// Changes a limit or the alert. Only a command from below feature level 5 has `legacy` options.
pub(in crate::state) fn change<V: View>(
    overlay: &mut Overlay<'_, V>,
    account: AccountId,
    setting: WalletSetting<'_>,
    legacy: Option<&Options>,
    now: u64,
) -> Result<Status, Broken> {
    let Some(slot) = find(overlay, account) else {
        return Ok(Status::AccountNotFound);
    };
    let mut wallet = load(overlay, slot);
    let notice = match setting {
        // Only a row from below feature level 5 can be too full for thresholds.
        WalletSetting::Limit(
            "",
            _,
            LimitEdit {
                thresholds: Some(_),
                ..
            },
        ) if wallet.grants.len() > capacity::LISTED_MAX => {
            return Ok(Status::TooManyGrants);
        }
        WalletSetting::Limit("", change, more) => edit(&mut wallet.limits, "", (change, more), now),
        WalletSetting::Limit(spender, change, more) => {
            // A limited client spends under its own label without any option.
            if overlay.has_level(RULES_FEATURE_LEVEL) {
                mark_used(overlay, now);
            }
            let mut row = limits::of_spender(overlay, account, spender);
            if row.limits.is_empty() {
                spender.clone_into(&mut row.spender);
                if legacy.is_some() {
                    row.spender.clear();
                }
            }
            wallet.spender_count -= u32::from(!row.limits.is_empty());
            let notice = edit(&mut row.limits, spender, (change, more), now);
            wallet.spender_count = wallet
                .spender_count
                .saturating_add(u32::from(!row.limits.is_empty()));
            notice.inspect(|_| put(overlay, Row::Spender(account, spender), row.to_bytes(), now))
        }
        WalletSetting::Alert(alert) => {
            let ignores_holds = legacy.is_none_or(|options| options.alert_ignores_holds);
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

/// An edit keeps what it does not set. `None` if it needs a limit that does not exist.
fn edit(
    limits: &mut Vec<Limit>,
    spender: &str,
    (change, more): (LimitChange, LimitEdit),
    now: u64,
) -> Option<Notice> {
    let former = limits
        .extract_if(.., |limit| limit.period == change.period)
        .next()
        .map(|limit| limit.at(now));
    let amount = match change.amount {
        Some(amount) => amount,
        None if more != LimitEdit::default() => former?.amount,
        None => return Some(Notice::LimitRemoved(spender.to_owned(), former?)),
    };
    let schedule = change
        .schedule
        .or(former.map(|limit| limit.schedule))
        .unwrap_or_default();
    // A counter that is set starts anew, without the holds that are open.
    let kept = former.filter(|_| more.spent.is_none());
    let (spent, counted_from) = kept.map_or((more.spent.unwrap_or(0), now), |limit| {
        (limit.spent, limit.counted_from)
    });
    let watched = kept.and_then(|limit| limit.thresholds);
    let percents = more
        .thresholds
        .or(former.and_then(|limit| Some(limit.thresholds?.percents)))
        .filter(|percents| *percents != Percents::default());
    let mut limit = Limit {
        period: change.period,
        schedule,
        amount,
        spent,
        tolerated: (spent > amount).then_some(spent),
        counted_from,
        resets_at: schedule.next_reset(change.period, now),
        thresholds: percents.map(|percents| Thresholds {
            percents,
            posted: watched.map_or(spent, |thresholds| thresholds.posted),
            reported: 0,
        }),
    };
    // Spending that is above a threshold already has not crossed it.
    limit.mark_reported();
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
