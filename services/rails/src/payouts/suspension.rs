//! Once a bank reports something about a destination that a retry cannot cure, its wallet sends nothing more there until an
//! operator resumes it. Each attempt could cost a fee, or break a sanction.
//!
//! The suspension is written in the chain that ends the payout, so no crash can separate them.

use farthing_client::services::payout::reason::{PAYEE_CHANGED, PAYEE_SUSPENDED, TOLD};
use farthing_client::services::schedule::{SUSPENSIONS, Suspension, Wallet, account_ending};
use farthing_client::{Error, Reason};
use sha2::{Digest as _, Sha256};

use super::desk::DeskError;
use super::heal::Adjustment;
use super::payment::{Payment, PaymentError};
use super::payout::Payout;
use super::state::{Phase, Workflow};
use super::step::Carrier;
use super::store::Store;
use crate::failure::{Class, Failure};
use crate::files::records::{Key, Stored, load_all};
use crate::order::Party;
use crate::payee::compact;
use crate::payee::stored::is_to_payee;
use crate::reasons::{RETURNED, concerns_payee, is_ach_return, is_curable};

/// The message for a scheduled payout that was not sent because its wallet no longer has that payee.
const OLD_PAYEE: &str = "its wallet no longer has this payee";

/// The key of a new suspension, which is the same for every spelling of a bank account, and then the key that release 0.5.0 gave
/// this spelling. An IBAN names its bank, so a BIC beside it does not count.
pub(crate) fn keys(wallet: Wallet, payee: &Party) -> [Key; 2] {
    let (account, bank) = (compact(&payee.account), compact(&payee.bank));
    let bare = |text: &str| text.replace(|it: char| !it.is_alphanumeric(), "");
    let kind = payee
        .account
        .strip_suffix(payee.number())
        .unwrap_or_default();
    let number = compact(&[kind, bare(payee.number()).trim_start_matches('0')].concat());
    [(number, bare(&bank)), (account, bank)].map(|(account, bank)| {
        let is_iban = crate::iso20022::parties::is_iban(&account);
        let hash = Sha256::digest(format!("{account}\0{}", if is_iban { "" } else { &bank }));
        Key::new(SUSPENSIONS, [&wallet.key(), &hash[..16]].concat())
    })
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
    match load_all(store, &keys(payment.wallet(), &payment.creditor)).await {
        Err(error) if error.reason() == Some(Reason::PermissionDenied) => Ok(None),
        found => Ok(found?.into_iter().flatten().next()),
    }
}

impl Payout {
    /// The bank's code, if the payout has stopped for a reason that another payout to its destination would meet too.
    fn incurable_code(&self) -> Option<&str> {
        let workflow = &self.workflow;
        let note = workflow.history.last()?;
        let is_return = is_ach_return(&note.code) || note.message.starts_with(RETURNED);
        // A retry moves `since` past the notes of earlier attempts.
        let is_current = note.at >= workflow.since;
        let was_in_review = is_current && note.then == Adjustment::Review;
        let (has_stopped, is_return) = match workflow.phase {
            Phase::Returned { .. } => (true, is_return || !self.safety.never_paid),
            Phase::Failed { at, seen: false } => (is_current || note.at == at, is_return),
            // The operator may still retry a rejected order. A return has suspended the payee when the review began.
            Phase::Review => (was_in_review && is_return, true),
            Phase::Cancelled { .. } => (was_in_review && !is_return, false),
            _ => return None,
        };
        let is_incurable = if is_return {
            !is_curable(note.class, &note.code)
        } else {
            concerns_payee(note.class, &note.code)
        };
        (has_stopped && is_incurable && !note.rail.is_empty()).then_some(&note.code)
    }

    /// Whether it has failed because of its payee, so that a retry is pointless.
    pub(super) fn has_unusable_payee(&self) -> bool {
        let last = self.workflow.history.last();
        self.incurable_code().is_some()
            || last.is_some_and(|note| note.class == Class::InvalidDestination)
    }
}

/// The suspension that a payout's new state causes. The treasury suspends the routes of its moves itself.
pub(super) fn caused_by(payout: &Payout) -> Option<Stored<Suspension>> {
    let code = payout.warning.as_deref().or(payout.incurable_code())?;
    let payment = &payout.workflow.payment;
    let suspension = Suspension {
        payout: payout.workflow.id,
        code: code.to_owned(),
        account_ending: account_ending(&payment.creditor.account),
    };
    let [key, _] = keys(payment.wallet(), &payment.creditor);
    (!payout.is_move()).then(|| Stored::new(key, suspension))
}

/// Says what a suspension with this code rests on.
pub(crate) fn cause(code: &str) -> String {
    match code {
        "" => "the bank gave no reason for a return".to_owned(),
        TOLD => "an operator recorded a return".to_owned(),
        code => format!("the bank reported {code}"),
    }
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
            let message = format!("{} earlier", cause(&record.value.code));
            Failure::new(Class::InvalidDestination, PAYEE_SUSPENDED, message)
        }))
    }
}
