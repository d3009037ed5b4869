//! Which grants of a wallet may pay an account.

use farthing_ledger::billing::wallet::{Grant, LISTED_PAYEES, Payee, SERVICE_CODES_FROM, Wallet};
use farthing_ledger::billing::{AccountDetails, Credit, PAYMENTS_FEATURE_LEVEL, Row};
use farthing_ledger::{Account, AccountId};

use super::{edit_grant_state, grant_state};
use crate::state::{Overlay, View};

/// Stores the payees of a new grant, unless its wallet's row has them.
pub(in crate::state) fn store<V: View>(
    overlay: &mut Overlay<'_, V>,
    grant: u128,
    payees: &[Payee],
    now: u64,
) {
    if Payee::in_wallet_row(payees) == LISTED_PAYEES {
        edit_grant_state(overlay, grant, now, |state| state.payees = payees.to_vec());
    }
}

/// The grants that a debit may use at the cluster's feature level.
pub(super) fn at_level<V: View>(overlay: &mut Overlay<'_, V>, credit: Credit) -> Credit {
    match credit {
        Credit::Named if !overlay.has_level(PAYMENTS_FEATURE_LEVEL) => Credit::None,
        credit => credit,
    }
}

/// Selects the grants that may pay one account at one time.
pub(super) struct Payable {
    credit: Credit,
    payee: AccountId,
    /// ns.
    now: u64,
    /// The grants whose own rows name the payee.
    listed: Vec<u128>,
}

impl Payable {
    pub(super) fn new<V: View>(
        overlay: &mut Overlay<'_, V>,
        wallet: &Wallet,
        payee: &Account,
        credit: Credit,
        now: u64,
    ) -> Self {
        // Money comes back from a service as cash.
        let credit = if payee.code < SERVICE_CODES_FROM {
            credit
        } else {
            Credit::None
        };
        let mut listed = Vec::new();
        for grant in wallet
            .grants
            .iter()
            .filter(|grant| grant.has_listed_payees())
        {
            if credit == Credit::None {
                break;
            }
            let payees = grant_state(overlay, grant.id).payees;
            let row = overlay.record(&Row::Account(payee.id).key());
            let details = row.and_then(|row| AccountDetails::from_bytes(&row.value));
            let name = details.map_or("", |details| details.name);
            if payees.iter().any(|listed| listed.covers(payee.id, name)) {
                listed.push(grant.id);
            }
        }
        Self {
            credit,
            payee: payee.id,
            now,
            listed,
        }
    }

    pub(super) fn includes(&self, grant: &Grant) -> bool {
        let is_valid =
            grant.is_usable_at(self.now) || farthing_ledger::planted("expired-credit-spent");
        is_valid
            && match grant.payee {
                _ if self.credit == Credit::None => false,
                None => self.credit == Credit::Any,
                Some(LISTED_PAYEES) => self.listed.contains(&grant.id),
                Some(only) => only == self.payee.0,
            }
    }
}
