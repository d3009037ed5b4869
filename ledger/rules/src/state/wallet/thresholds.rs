//! Emits an event for each threshold that a limit has reached.

use farthing_ledger::AccountId;
use farthing_ledger::billing::Row;
use farthing_ledger::billing::wallet::{Limit, Notice};

use super::{find, limits, load, notify, put, store};
use crate::state::{Broken, Overlay, View};

/// Notes changed limits of a spender, or of the account if that is empty. Their events must follow the whole transaction.
pub(super) fn note<V: View>(
    overlay: &mut Overlay<'_, V>,
    account: AccountId,
    spender: &str,
    limits: &[Limit],
) {
    if limits.iter().any(|limit| limit.due().next().is_some()) {
        overlay.over_thresholds.push((account, spender.to_owned()));
    }
}

/// It reads the rows again, because a later leg may have given the money back.
pub(super) fn report<V: View>(overlay: &mut Overlay<'_, V>) -> Result<(), Broken> {
    let now = overlay.clock.timestamp;
    for (account, spender) in std::mem::take(&mut overlay.over_thresholds) {
        let Some(slot) = find(overlay, account) else {
            continue;
        };
        let notices;
        if spender.is_empty() {
            let mut wallet = load(overlay, slot);
            notices = take_due(&mut wallet.limits, "");
            store(overlay, slot, &wallet, now);
        } else {
            let mut row = limits::of_spender(overlay, account, &spender);
            notices = take_due(&mut row.limits, &spender);
            put(
                overlay,
                Row::Spender(account, &spender),
                row.to_bytes(),
                now,
            );
        }
        for notice in notices {
            notify(overlay, slot, notice)?;
        }
    }
    Ok(())
}

fn take_due(limits: &mut [Limit], spender: &str) -> Vec<Notice> {
    let mut notices = Vec::new();
    for limit in limits {
        for percent in limit.due() {
            notices.push(Notice::ThresholdReached(
                spender.to_owned(),
                *limit,
                percent,
            ));
        }
        limit.mark_reported();
    }
    notices
}
