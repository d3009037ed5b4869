//! An account given by its id, its name, or the name of its bank account.

use std::fmt;

use farthing_client::{AccountId, Client};
use farthing_ledger::billing::is_name;

use super::bank::cash_account;
use super::items::Freshness;
use super::ledger_ref::{LedgerRef, optional_ledger};
use super::values;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::uuid;

#[derive(Clone, Debug)]
pub(super) enum AccountRef {
    Id(AccountId),
    Name(String),
    /// `bank/NAME` or `bank/NAME/LEDGER`. No account name has a slash.
    Bank {
        name: String,
        ledger: Option<LedgerRef>,
    },
}

impl AccountRef {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        if let Some(rest) = text.strip_prefix("bank/") {
            let (name, ledger) = rest.split_once('/').unzip();
            return Ok(Self::Bank {
                name: name.unwrap_or(rest).to_owned(),
                ledger: ledger.map(LedgerRef::parse).transpose().map_err(
                    |_| "expected bank/NAME, or bank/NAME/LEDGER with a currency or ledger number",
                )?,
            });
        }
        match values::id(text) {
            Ok(id) => Ok(Self::Id(AccountId(id))),
            Err(_) if is_name(text) => Ok(Self::Name(text.to_owned())),
            Err(why) => Err(format!("{why}, or an account name such as users:42:wallet")),
        }
    }

    /// `None` for an unknown name. An id needs no call and is not checked.
    pub(super) async fn find(
        &self,
        client: &Client,
        freshness: Freshness,
    ) -> Result<Option<AccountId>, Failure> {
        let name = match self {
            Self::Id(id) => return Ok(Some(*id)),
            Self::Name(name) => name,
            Self::Bank { name, ledger } => {
                let ledger = optional_ledger(ledger.as_ref(), client, freshness).await?;
                return Ok(Some(cash_account(client, name, ledger).await?.id));
            }
        };
        freshness
            .billing(client)
            .resolve(name)
            .await
            .map_err(failure)
    }

    pub(super) async fn resolve_at(
        &self,
        client: &Client,
        freshness: Freshness,
    ) -> Result<AccountId, Failure> {
        match (self.find(client, freshness).await?, self) {
            (Some(id), _) => Ok(id),
            (None, Self::Name(name)) if cash_account(client, name, None).await.is_ok() => Err(self
                .not_found()
                .advise(format!("for the bank account, write bank/{name}"))),
            (None, _) => Err(self.not_found()),
        }
    }

    pub(super) async fn resolve(&self, client: &Client) -> Result<AccountId, Failure> {
        self.resolve_at(client, Freshness::default()).await
    }

    pub(super) fn not_found(&self) -> Failure {
        Failure::new(Code::NotFound, format!("account {self} not found"))
    }
}

/// The form that the billing calls take, after [`expand_bank`].
impl fmt::Display for AccountRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Id(id) => f.write_str(&uuid(id.0)),
            Self::Name(name) => f.write_str(name),
            Self::Bank { name, ledger: None } => write!(f, "bank/{name}"),
            Self::Bank {
                name,
                ledger: Some(ledger),
            } => write!(f, "bank/{name}/{ledger}"),
        }
    }
}

pub(super) async fn resolve_optional(
    account: Option<&AccountRef>,
    client: &Client,
) -> Result<Option<AccountId>, Failure> {
    match account {
        Some(account) => account.resolve(client).await.map(Some),
        None => Ok(None),
    }
}

/// Replaces `bank/NAME` with its id. Nodes resolve every other name themselves.
pub(super) async fn expand_bank(client: &Client, account: &mut String) -> Result<(), Failure> {
    if let Ok(bank @ AccountRef::Bank { .. }) = AccountRef::parse(account) {
        *account = uuid(bank.resolve(client).await?.0);
    }
    Ok(())
}
