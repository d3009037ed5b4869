//! When the ledger refuses a payment, the next turn puts a hold in its place, so that its funds are never free in between.
//!
//! The funds stay in the payer's account. The payment is therefore still one transfer when it is booked, and can be refunded.

use farthing_client::edge::reserve_account;
use farthing_ledger::billing::wallet::SUSPENSE_CODE;
use farthing_ledger::edge::SHARE_UNPAYABLE;
use farthing_ledger::{
    AccountId, CreateTransferStatus as Status, Transfer, TransferFlags, TransferId,
};
use serde::{Deserialize, Serialize};

use crate::accepted::Accepted;
use crate::finish::{is_of_payee, is_taken};

/// The account that must change before a payment can be booked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Blame {
    Payer(AccountId),
    /// With the payment's ledger, so that a payment on the wrong one does not block the payee.
    Payee(AccountId, u32),
}

impl Blame {
    pub(crate) fn payee(payment: &Transfer) -> Self {
        Self::Payee(payment.credit_account_id, payment.ledger)
    }

    pub(crate) fn of(payment: &Transfer, status: Status) -> Self {
        if blames_payee(status) {
            Self::payee(payment)
        } else {
            Self::Payer(payment.debit_account_id)
        }
    }
}

fn blames_payee(status: Status) -> bool {
    is_of_payee(status)
        || matches!(
            status,
            Status::CreditAccountAlreadyClosed
                | Status::ExceedsDebits
                | Status::OverflowsCredits
                | Status::OverflowsCreditsPosted
        )
}

/// Whether a hold may succeed where the payment got this status.
pub(crate) fn may_be_covered(status: Status) -> bool {
    blames_payee(status) || is_taken(status) || status == SHARE_UNPAYABLE
}

/// A stored status.
pub(crate) fn status(code: u32) -> Status {
    Status::from_code(code).unwrap_or(Status::LinkedEventFailed)
}

/// A refusal that stands for a range of an allowance's unsettled payments.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Obstacle {
    status: u32,
    /// Only those to this account.
    payee: Option<u128>,
    first: u64,
    pub(crate) last: u64,
}

impl Obstacle {
    pub(crate) fn new<'a>(
        refused: &Accepted,
        status: Status,
        mut unsettled: impl DoubleEndedIterator<Item = &'a Accepted>,
    ) -> Self {
        let payee = blames_payee(status).then_some(refused.transfer.credit_account_id.0);
        let open = Self {
            status: status.code(),
            payee,
            first: refused.sequence,
            last: u64::MAX,
        };
        let last = unsettled
            .rfind(|accepted| open.covers(accepted))
            .filter(|_| !is_taken(status) && status != SHARE_UNPAYABLE);
        Self {
            last: last.unwrap_or(refused).sequence,
            ..open
        }
    }

    fn covers(&self, accepted: &Accepted) -> bool {
        (self.first..=self.last).contains(&accepted.sequence)
            && self
                .payee
                .is_none_or(|payee| payee == accepted.transfer.credit_account_id.0)
    }
}

/// Why a payment goes to suspense, if it does.
pub(crate) fn reason(obstacles: &[Obstacle], accepted: &Accepted) -> Option<Status> {
    obstacles
        .iter()
        .find(|obstacle| obstacle.covers(accepted))
        .map(|obstacle| status(obstacle.status))
}

/// The hold for a payment. It never expires, and names the payee in case the edge loses its disk.
pub(crate) fn hold(edge: &str, accepted: &Accepted, id: TransferId) -> Transfer {
    let payment = accepted.transfer;
    Transfer {
        id,
        credit_account_id: AccountId(reserve_account(edge, payment.ledger)),
        user_data_128: payment.credit_account_id.0,
        user_data_64: accepted.sequence,
        user_data_32: payment.code.into(),
        code: SUSPENSE_CODE,
        flags: TransferFlags::PENDING,
        ..payment
    }
}
