//! The `manage_payees` permission. A stored payee decides where a schedule sends a wallet's money, so `settle` does not include it.

use farthing_ledger::{RecordFlags, RecordItem, RecordKey, SectionKind};
use farthing_proto::access::Verb;
use farthing_proto::convert::id::format_id;
use farthing_proto::error::{Reason, Refused};
use farthing_proto::services::schedule::{
    LINES, PAYEES, PayeeRecord, RUNS, SCHEDULES, SCHEMES, SUSPENSIONS, Wallet, account_ending,
};

use super::contents::written;
use super::{Access, Rights};

fn manages(rights: &Rights, item: &RecordItem<'_>) -> bool {
    Wallet::of_record(item.namespace, item.key)
        .is_some_and(|wallet| rights.may_manage_payee(wallet))
}

/// Whether the item changes a payee or ends a suspension. Workers create suspensions with `settle`.
pub(super) fn is_change(item: &RecordItem<'_>) -> bool {
    item.namespace == PAYEES
        || (item.namespace == SUSPENSIONS && item.flags.contains(RecordFlags::DELETE))
}

/// Why such a change may not be made.
pub(super) fn refusal(rights: &Rights, item: &RecordItem<'_>) -> Option<String> {
    (!manages(rights, item)).then(|| "a payee needs `manage_payees` for its wallet".to_owned())
}

/// Workers pay a schedule's wallets with their own permissions, and its reports show the wallets' names and cash. So its records
/// need this verb for every account.
pub(super) fn schedule_refusal(rights: &Rights, namespace: u32, verb: Verb) -> Option<String> {
    let is_schedule = matches!(namespace, SCHEDULES | RUNS) || LINES.contains(&namespace);
    (is_schedule && !rights.may_anywhere(verb))
        .then(|| format!("payout schedules need `{verb}` without limits"))
}

/// Whether a caller without `settle` may read this record. It checks payees and payouts against the published schemes and the
/// suspensions of its own wallets.
pub(crate) fn may_read(rights: &Rights, key: &RecordKey) -> bool {
    let Some(wallet) = Wallet::of_record(key.namespace(), key.key()) else {
        let is_schemes =
            key.namespace() == SCHEMES.0 && key.key().starts_with(SCHEMES.1.as_bytes());
        return is_schemes && (rights.manages_payees() || rights.only_requests_payouts());
    };
    rights.may_manage_payee(wallet)
        || (key.namespace() == SUSPENSIONS
            && rights.may_request_payout(wallet.ledger, wallet.account.0, 0))
}

/// The audit entry of a change to a payee, suspension or schedule. It has no personal data, because it cannot be erased.
pub(super) fn describe(item: &RecordItem<'_>) -> Option<String> {
    let is_deleted = item.flags.contains(RecordFlags::DELETE);
    if item.namespace == SCHEDULES {
        let [name, terms] = [item.key, item.value].map(String::from_utf8_lossy);
        return Some(match is_deleted {
            true => format!("deleted payout schedule {name}"),
            false => format!("set payout schedule {name} to {terms}"),
        });
    }
    let wallet = format_id(Wallet::of_record(item.namespace, item.key)?.account.0);
    if item.namespace == SUSPENSIONS {
        return is_deleted.then(|| format!("resumed a payee of {wallet}"));
    }
    let payee: PayeeRecord = serde_json::from_slice(item.value).ok()?;
    Some(match payee.party {
        Some(party) => format!(
            "set the payee of {wallet} to an account ending in {}",
            account_ending(&party.account)
        ),
        None => format!("erased the payee of {wallet}"),
    })
}

impl Access {
    /// Refuses a payee that names another author.
    pub(crate) fn check_payees(
        &self,
        sections: &[(SectionKind, usize, &[u8])],
    ) -> Result<(), Refused> {
        let is_authentic = |item: RecordItem<'_>| {
            serde_json::from_slice::<PayeeRecord>(item.value)
                .is_ok_and(|payee| payee.changed_by == self.principal())
        };
        let mut payees = written(sections).filter(|item| item.namespace == PAYEES);
        payees.all(is_authentic).then_some(()).ok_or_else(|| {
            let why = "a payee's record must name its caller in `changed_by`";
            Refused::new(Reason::InvalidField, why)
        })
    }
}
