//! A ledger given by its number, or by its currency.

use std::fmt;

use farthing_client::{Client, Reason};

use super::items::Freshness;
use crate::connect::failure;
use crate::failure::Failure;

#[derive(Clone, Debug)]
pub(super) enum LedgerRef {
    Number(u32),
    Currency(String),
}

impl LedgerRef {
    /// A currency must have a letter, so that a mistyped number is not taken for one.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        match text.parse() {
            Ok(number) => Ok(Self::Number(number)),
            Err(_) if text.contains(|letter: char| letter.is_ascii_alphabetic()) => {
                Ok(Self::Currency(text.to_ascii_uppercase()))
            }
            Err(_) => Err("expected a ledger number, or a currency such as USD".to_owned()),
        }
    }

    /// For a request in which 0 would select every ledger.
    pub(super) fn parse_nonzero(text: &str) -> Result<Self, String> {
        match Self::parse(text)? {
            Self::Number(0) => Err("ledger numbers start at 1".to_owned()),
            ledger => Ok(ledger),
        }
    }

    /// A number needs no call and is not checked.
    pub(super) async fn resolve_at(
        &self,
        client: &Client,
        freshness: Freshness,
    ) -> Result<u32, Failure> {
        match self {
            Self::Number(number) => Ok(*number),
            Self::Currency(currency) => {
                let found = freshness.billing(client).ledger_of(currency).await;
                found.map_err(|error| match error.reason() {
                    Some(Reason::InvalidField) => failure(error).advise(
                        "`farthing ledger list` shows the ledgers, and `farthing ledger create` adds one",
                    ),
                    _ => failure(error),
                })
            }
        }
    }

    pub(super) async fn resolve(&self, client: &Client) -> Result<u32, Failure> {
        self.resolve_at(client, Freshness::default()).await
    }
}

impl fmt::Display for LedgerRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(number) => number.fmt(f),
            Self::Currency(currency) => currency.fmt(f),
        }
    }
}

pub(super) async fn optional_ledger(
    ledger: Option<&LedgerRef>,
    client: &Client,
    freshness: Freshness,
) -> Result<Option<u32>, Failure> {
    match ledger {
        Some(ledger) => ledger.resolve_at(client, freshness).await.map(Some),
        None => Ok(None),
    }
}
