//! From ledger to ledger: a partner runs Farthing too, and has an account for us.
//!
//! An order is one transfer there, under the order's own id, so it is paid once whatever is sent how often. It is final at once, and
//! free.
//!
//! An id that the partner's ledger has refused is refused for ever. That settles what happens to an order that nobody has heard of after
//! its time: its id is used up on purpose, by a transfer that cannot succeed, so that it cannot arrive any more.

use farthing_client::{
    Account, AccountId, Client, CreateTransferStatus, Error, Ledger, Transfer, TransferId,
};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use tokio::sync::OnceCell;

use crate::adapter::{Adapter, Now, Standing};
use crate::failure::{Class, Failure};
use crate::order::Order;
use crate::workflow::units_per_minor;

/// No account: a transfer that names it is refused, and its id with it.
const NOBODY: AccountId = AccountId(u128::MAX - 0xfa27);

/// An adapter to another Farthing cluster.
#[derive(Debug)]
pub struct PrivateRail {
    partner: Client,
    /// The account that the partner keeps for us.
    account: AccountId,
    code: u16,
    found: OnceCell<(Account, Ledger)>,
}

impl PrivateRail {
    /// Pays out of `account` at a partner's cluster. Its transfers have this code.
    #[must_use]
    pub fn new(partner: Client, account: AccountId, code: u16) -> Self {
        PrivateRail {
            partner,
            account,
            code,
            found: OnceCell::new(),
        }
    }

    /// Our account there, and its ledger.
    async fn account(&self) -> Result<&(Account, Ledger), Failure> {
        let look = async || {
            let account = self
                .partner
                .lookup_accounts(&[self.account])
                .await
                .map_err(|error| failure(&error))?;
            let account = account.into_iter().flatten().next().ok_or_else(|| {
                Failure::new(
                    Class::RailDown,
                    "account",
                    "the partner has no account for us under this id",
                )
            })?;
            let ledger = self
                .partner
                .lookup_ledgers(&[account.ledger])
                .await
                .map_err(|error| failure(&error))?;
            let ledger = ledger.into_iter().flatten().next().ok_or_else(|| {
                Failure::new(
                    Class::RailDown,
                    "account",
                    "the partner has not registered the ledger of our account",
                )
            })?;
            Ok((account, ledger))
        };
        self.found.get_or_try_init(look).await
    }

    async fn transfer(&self, order: &Order) -> Result<Transfer, Failure> {
        let wrong = |class, words: &str| Failure::new(class, "order", words);
        let (account, ledger) = self.account().await?;
        if ledger.currency() != Some(order.currency.as_str()) {
            let words = "our account at the partner is in another currency";
            return Err(wrong(Class::Permanent, words));
        }
        let unit = units_per_minor(order.currency, ledger.scale)
            .ok_or_else(|| wrong(Class::Permanent, "the partner's ledger cannot hold cents"))?;
        let creditor = order.creditor.ledger_account();
        let creditor = creditor.ok_or_else(|| {
            wrong(
                Class::InvalidDestination,
                "an account of a partner is 32 hexadecimal digits",
            )
        })?;
        Ok(Transfer {
            id: TransferId(order.id),
            debit_account_id: self.account,
            credit_account_id: AccountId(creditor),
            amount: u128::from(order.amount) * u128::from(unit),
            ledger: account.ledger,
            code: self.code,
            ..Transfer::default()
        })
    }

    async fn create(&self, transfer: Transfer) -> Result<CreateTransferStatus, Failure> {
        let made = self.partner.create_transfers(vec![transfer]).await;
        let made = made.map_err(|error| failure(&error))?;
        let outcome = made
            .first()
            .ok_or_else(|| Failure::new(Class::UnknownOutcome, "", "no answer"))?;
        Ok(outcome.status)
    }
}

/// What the ledger's answer to an order means.
fn standing(status: CreateTransferStatus) -> Standing {
    use CreateTransferStatus as Status;
    let class = match status {
        // The code may have been reconfigured since the order was paid.
        Status::Created | Status::Exists | Status::ExistsWithDifferentCode => {
            return Standing::Settled { fee: Some(0) };
        }
        // Ours is debited. The payee's limit is another matter, and no money that we bring there helps.
        Status::ExceedsCredits => Class::InsufficientFunds,
        Status::CreditAccountNotFound
        | Status::CreditAccountAlreadyClosed
        | Status::AccountsMustHaveTheSameLedger
        | Status::AccountsMustBeDifferent => Class::InvalidDestination,
        _ => Class::Permanent,
    };
    Standing::Refused(Failure::new(
        class,
        status.to_string(),
        "the partner's ledger refuses it",
    ))
}

fn failure(error: &Error) -> Failure {
    let class = match error {
        Error::UnknownOutcome { .. } => Class::UnknownOutcome,
        // The partner has applied a transfer with this id, so no other rail may take the order.
        _ if error.is_archived() => Class::UnknownOutcome,
        Error::Overloaded { .. } => Class::Throttled,
        Error::Deadline { .. } | Error::NotReachable { .. } => Class::Network,
        _ => Class::RailDown,
    };
    let retry_after_ms = match error {
        Error::Overloaded {
            retry_after: Some(after),
            ..
        } => u64::try_from(after.as_millis()).ok(),
        _ => None,
    };
    Failure {
        retry_after_ms,
        ..Failure::new(class, error.code(), error.to_string())
    }
}

impl Adapter for PrivateRail {
    fn send<'a>(&'a self, order: &'a Order, _: Now) -> BoxFuture<'a, Result<Standing, Failure>> {
        async move {
            match self.transfer(order).await {
                Ok(transfer) => Ok(standing(self.create(transfer).await?)),
                Err(failure) if failure.code == "order" => Ok(Standing::Refused(failure)),
                Err(failure) => Err(failure),
            }
        }
        .boxed()
    }

    fn ask<'a>(&'a self, order: &'a Order, now: Now) -> BoxFuture<'a, Result<Standing, Failure>> {
        async move {
            let found = self.partner.lookup_transfers(&[TransferId(order.id)]).await;
            let found = found.map_err(|error| failure(&error))?;
            if let Some(found) = found.into_iter().flatten().next() {
                // Order ids can be predicted, so another customer of the partner may have used this one.
                let is_ours = Transfer {
                    timestamp: 0,
                    ..found
                } == Transfer {
                    code: found.code,
                    ..self.transfer(order).await?
                };
                return Ok(standing(if is_ours {
                    CreateTransferStatus::Exists
                } else {
                    CreateTransferStatus::IdAlreadyFailed
                }));
            }
            if now <= order.valid_until {
                return Ok(Standing::Never);
            }
            let (account, _) = self.account().await?;
            let never = Transfer {
                id: TransferId(order.id),
                // The partner's node lets us debit our own account alone.
                debit_account_id: self.account,
                credit_account_id: NOBODY,
                amount: 1,
                ledger: account.ledger,
                code: self.code,
                ..Transfer::default()
            };
            let status = self.create(never).await?;
            if status.is_of_another() {
                // The id is taken, so sending the order again pays nothing and shows whether by this order.
                return Ok(standing(self.create(self.transfer(order).await?).await?));
            }
            Ok(Standing::Refused(Failure::new(
                Class::UnknownOutcome,
                "never",
                "the order never arrived, and cannot any more",
            )))
        }
        .boxed()
    }
}
