//! The `refund` permission: `transfer`, but only for a transaction that consists of refunds.

use farthing_ledger::Transfer;
use farthing_proto::access::{Grant, Verb};

use super::Rights;

impl Rights {
    pub(super) fn may_refund(&self) -> bool {
        self.may(Verb::Transfer) || self.grants.iter().any(|grant| grant.refund)
    }

    /// Why these transfers, which are all refunds, may not be booked.
    pub(crate) fn refusal_of_refunds(&self, transfers: &[u8]) -> Option<String> {
        let as_transfer = |grant: &Grant| Grant {
            verbs: vec![Verb::Transfer],
            // Only a prefix limits who is paid.
            payees: grant.payees.clone().filter(|_| grant.prefixes.is_some()),
            ..grant.clone()
        };
        let refunding = self.grants.iter().filter(|grant| grant.refund);
        let rights = self.with(refunding.map(as_transfer));
        let mut transfers = transfers.as_chunks().0.iter().map(Transfer::from_bytes);
        transfers.find_map(|refund| {
            let (ledger, debit) = (refund.ledger, refund.debit_account_id.0);
            let shown = |account: u128| {
                let name = self.name(account);
                let name = name.filter(|_| self.may_with(Verb::Read, ledger, account));
                name.unwrap_or_else(|| "an account".into())
            };
            if !rights.may_move(Verb::Transfer, ledger, debit, refund.amount) {
                return Some(format!(
                    "the refund debits {}, and needs `refund` or `transfer` for that account and the amount",
                    shown(debit)
                ));
            }
            (!rights.may_credit(&refund)).then(|| {
                format!(
                    "the refund pays {}, and needs a credit account within the role's prefixes or payees",
                    shown(refund.credit_account_id.0)
                )
            })
        })
    }
}
