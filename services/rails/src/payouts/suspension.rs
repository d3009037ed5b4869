//! Once a bank reports a destination as closed or unknown, its wallet sends nothing more there. Each attempt could cost a fee.
//!
//! The suspension is written in the chain that ends the payout, so no crash can separate them.

use farthing_client::services::schedule::{SUSPENSIONS, Suspension, Wallet, account_ending};
use farthing_client::{Error, Reason};
use sha2::{Digest as _, Sha256};

use super::desk::DeskError;
use super::payment::{Payment, PaymentError};
use super::payout::Payout;
use super::state::{Phase, Workflow};
use super::step::Carrier;
use super::store::Store;
use crate::failure::{Class, Failure};
use crate::files::records::{Key, Stored, load};
use crate::order::Party;
use crate::payee::compact;
use crate::payee::stored::is_to_payee;

/// The code of the note on a payout that was not sent because of a suspension.
const PAYEE_SUSPENDED: &str = "payee_suspended";
/// The code and message for a scheduled payout that was not sent because its wallet no longer has that payee.
const PAYEE_CHANGED: &str = "payee_changed";
const OLD_PAYEE: &str = "its wallet no longer has this payee";

/// The same for every spelling of a bank account. An IBAN names its bank, so a BIC beside it does not count.
pub(crate) fn key(wallet: Wallet, payee: &Party) -> Key {
    let account = compact(&payee.account);
    let bank = match crate::iso20022::parties::is_iban(&account) {
        true => String::new(),
        false => compact(&payee.bank),
    };
    let hash = Sha256::digest(format!("{account}\0{bank}"));
    Key::new(SUSPENSIONS, [&wallet.key(), &hash[..16]].concat())
}

impl Payment {
    pub(crate) fn wallet(&self) -> Wallet {
        Wallet {
            ledger: self.ledger,
            account: self.account,
        }
    }
}

/// The suspension of a payout's destination. A caller that may not read it gets `None`, and the worker stops its payout.
pub(super) async fn find(
    store: &dyn Store,
    payment: &Payment,
) -> Result<Option<Stored<Suspension>>, Error> {
    match load(store, key(payment.wallet(), &payment.creditor)).await {
        Err(error) if error.reason() == Some(Reason::PermissionDenied) => Ok(None),
        found => found,
    }
}

impl Workflow {
    /// Whether it failed or was returned because its destination is closed or unknown.
    pub(super) fn has_invalid_destination(&self) -> bool {
        let last = self.history.last();
        matches!(self.phase, Phase::Failed { .. } | Phase::Returned { .. })
            && last.is_some_and(|note| note.class == Class::InvalidDestination)
    }
}

/// The suspension that a payout's new state causes.
pub(super) fn caused_by(payout: &Payout) -> Option<Stored<Suspension>> {
    let workflow = &payout.workflow;
    let (Phase::Failed { at, seen: false } | Phase::Returned { at }) = workflow.phase else {
        return None;
    };
    let note = workflow.history.last()?;
    // Without a code, our own adapter refused the order. The treasury suspends the routes of its moves itself.
    let is_from_bank = !note.rail.is_empty() && !note.code.is_empty() && note.at == at;
    (is_from_bank && workflow.has_invalid_destination() && !payout.is_move()).then(|| {
        let payee = &workflow.payment.creditor;
        let suspension = Suspension {
            payout: workflow.id,
            code: note.code.clone(),
            account_ending: account_ending(&payee.account),
        };
        Stored::new(key(workflow.payment.wallet(), payee), suspension)
    })
}

impl From<Suspension> for DeskError {
    fn from(suspension: Suspension) -> Self {
        let Suspension { payout, code, .. } = suspension;
        Self::Suspended { payout, code }
    }
}

/// Whether it is a scheduled payout whose wallet has changed or erased its payee. The old account may have been a thief's.
async fn has_old_payee(store: &dyn Store, payout: &Workflow) -> Result<bool, Error> {
    Ok(payout.run.is_some() && !is_to_payee(store, &payout.payment).await?)
}

/// Refuses the retry of a payout that a worker would not send.
pub(super) async fn check_retry(store: &dyn Store, payout: &Workflow) -> Result<(), DeskError> {
    if has_old_payee(store, payout).await? {
        return Err(DeskError::Payment(PaymentError {
            field: "creditor",
            problem: format!("{OLD_PAYEE}; the next run pays the new one"),
        }));
    }
    let found = find(store, &payout.payment).await?;
    found.map_or(Ok(()), |record| Err(record.value.into()))
}

impl Carrier {
    /// Why a payout may not be sent, if its destination was suspended or replaced after it was created.
    pub(super) async fn suspension(&self, payout: &Payout) -> Result<Option<Failure>, Error> {
        let (store, payout) = (&*self.store, &payout.workflow);
        if has_old_payee(store, payout).await? {
            return Ok(Some(Failure::new(
                Class::InvalidDestination,
                PAYEE_CHANGED,
                OLD_PAYEE,
            )));
        }
        Ok(find(store, &payout.payment).await?.map(|record| {
            let message = format!("the bank reported {} earlier", record.value.code);
            Failure::new(Class::InvalidDestination, PAYEE_SUSPENDED, message)
        }))
    }
}
