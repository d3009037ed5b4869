//! Money that a bank has taken back, such as a recalled deposit. The wallet's limits and freezes cannot keep it out of the books.

use farthing_ledger::billing::wallet::{RULES_FEATURE_LEVEL, SERVICE_CODES_FROM};
use farthing_ledger::custody::{ADJUSTMENT_CODE, INCURRED_ADJUSTMENT_CODE, OWED_CODE, RAIL_CODE};
use farthing_ledger::{Transfer, TransferFlags};

use super::policy::{Access, Funds, Limiting, Policy};
use super::wallet::{self, find};
use super::{Overlay, View};

/// The policy of a transfer in a chain that has written the cash book.
#[cold]
pub(super) fn policy<'a, V: View>(
    overlay: &mut Overlay<'_, V>,
    item: &Transfer,
    mut policy: Policy<'a>,
    now: u64,
) -> Policy<'a> {
    if ![ADJUSTMENT_CODE, INCURRED_ADJUSTMENT_CODE].contains(&item.code)
        || !TransferFlags::LINKED.contains(item.flags)
        || !overlay.has_level(RULES_FEATURE_LEVEL)
    {
        return policy;
    }
    let codes = [item.debit_account_id, item.credit_account_id]
        .map(|id| find(overlay, id).map(|slot| overlay.account(slot).code));
    if let [Some(..SERVICE_CODES_FROM), Some(RAIL_CODE | OWED_CODE)] = codes {
        policy.debit_access = Access::ExceptServices;
        policy.wallet.limits = Limiting::Skip;
        if item.code == INCURRED_ADJUSTMENT_CODE {
            policy.funds = Funds::Debt;
            policy.wallet.always = true;
            wallet::mark_used(overlay, now);
        }
    }
    policy
}
