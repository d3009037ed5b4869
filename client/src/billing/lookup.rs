//! Lookups by id, name and key.

use tonic::Request;
use tonic::transport::Channel;

use super::{
    AccountView, Billing, TransactionResult, TransferView, check_limit, service, unreadable, wire,
};
use crate::api_key::ApiKey;
use crate::{AccountId, Consistency, Error, parse_id};

const REFERENCES_MAX: usize = 1_000;
const REFERENCE_BYTES_MAX: usize = 1 << 20;
/// Ledgers that an error message lists.
const CANDIDATES_MAX: usize = 8;

impl Billing {
    /// An account by id or name; `None` if it does not exist or the caller may not read it.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn account(&self, id_or_name: &str) -> Result<Option<AccountView>, Error> {
        Ok(self.accounts(&[id_or_name]).await?.pop().flatten())
    }

    /// A transfer with its hold state and refunded amount; `None` if it does not exist or the caller may not read it.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn transfer(&self, id: &str) -> Result<Option<TransferView>, Error> {
        Ok(self.transfers(&[id]).await?.pop().flatten())
    }

    /// The result stored under one of the caller's keys, which may be a decline: check its `status`. `None` does not rule out that a
    /// request in flight is applied later.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn transaction(&self, key: &str) -> Result<Option<TransactionResult>, Error> {
        match self.transactions(&[key]).await?.pop().flatten() {
            Some(TransactionResult {
                refusal: Some(refusal),
                ..
            }) => Err(farthing_proto::error::Refused::from(refusal).into()),
            found => Ok(found),
        }
    }

    /// Up to 1,000 accounts by id or name, in order.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn accounts(
        &self,
        references: &[impl AsRef<str>],
    ) -> Result<Vec<Option<AccountView>>, Error> {
        let request = self.get_request(references)?;
        let page = self
            .read(self.consistency, request, |channel, request| async move {
                service(channel).get_accounts(request).await
            })
            .await?;
        found(page.accounts, references.len(), |view| {
            view.account.is_some()
        })
    }

    /// Up to 1,000 transfers by id, in order.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn transfers(
        &self,
        ids: &[impl AsRef<str>],
    ) -> Result<Vec<Option<TransferView>>, Error> {
        let request = self.get_request(ids)?;
        let page = self
            .read(self.consistency, request, |channel, request| async move {
                service(channel).get_transfers(request).await
            })
            .await?;
        found(page.transfers, ids.len(), |view| view.transfer.is_some())
    }

    /// The results of up to 1,000 keys, in order.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn transactions(
        &self,
        keys: &[impl AsRef<str>],
    ) -> Result<Vec<Option<TransactionResult>>, Error> {
        let request = self.get_request(keys)?;
        let reply = self
            .read(self.consistency, request, |channel, request| async move {
                service(channel).get_transactions(request).await
            })
            .await?;
        found(reply.results, keys.len(), |result| {
            result.status != "key_not_found"
        })
    }

    /// The id of a named account. An id is returned as it is, without checking that the account exists.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn resolve(&self, id_or_name: &str) -> Result<Option<AccountId>, Error> {
        if let Ok(id) = parse_id(id_or_name) {
            return Ok(Some(AccountId(id)));
        }
        let account = self
            .account(id_or_name)
            .await?
            .and_then(|view| view.account);
        account
            .map(|account| parse_id(&account.id).map(AccountId))
            .transpose()
            .map_err(|error| unreadable(error.to_string()))
    }

    /// The number of the one ledger that has this currency, such as `USD`. It reads every ledger, so keep the result.
    ///
    /// # Errors
    /// [`Error::InvalidRequest`] if no ledger has the currency, or several do.
    pub async fn ledger_of(&self, currency: &str) -> Result<u32, Error> {
        let mut ledgers = self.client.ledgers_at(self.consistency).await?;
        ledgers.retain(|ledger| !currency.is_empty() && ledger.currency() == Some(currency));
        let problem = match &ledgers[..] {
            [only] => return Ok(only.ledger),
            [] => format!("no ledger has the currency {currency}"),
            several => {
                let numbers: Vec<_> = several
                    .iter()
                    .take(CANDIDATES_MAX)
                    .map(|ledger| ledger.ledger.to_string())
                    .collect();
                format!(
                    "several ledgers have the currency {currency}; give a number, such as {}",
                    numbers.join(" or ")
                )
            }
        };
        Err(Error::invalid("ledger", problem))
    }

    /// The caller's principal, such as `client/shop`; empty without TLS or an API key.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn identify(&self) -> Result<String, Error> {
        Ok(self.identity(None).await?.principal)
    }

    /// The text that the ids of the caller's payouts derive from. Clients that share idempotency keys have the same. For a client
    /// with keys of its own, it is the principal.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn key_space(&self) -> Result<String, Error> {
        let identity = self.identity(None).await?;
        Ok(if identity.key_space.is_empty() {
            identity.principal
        } else {
            identity.key_space
        })
    }

    /// The principal of an API key. It uses this client's connection, so checking a bad key opens none.
    ///
    /// # Errors
    /// [`Reason::Unauthenticated`](crate::Reason::Unauthenticated) if the key is malformed, unknown or revoked.
    pub async fn identify_key(&self, key: &str) -> Result<String, Error> {
        let key = ApiKey::new(key);
        key.check()?;
        Ok(self.identity(Some(key)).await?.principal)
    }

    async fn identity(&self, key: Option<ApiKey>) -> Result<wire::IdentifyReply, Error> {
        let call = move |channel: Channel, mut request: Request<wire::IdentifyRequest>| {
            if let Some(key) = &key {
                key.stamp(request.metadata_mut());
            }
            async move { service(channel).identify(request).await }
        };
        self.read(Consistency::Linearizable, wire::IdentifyRequest {}, call)
            .await
    }

    pub(super) fn get_request(
        &self,
        references: &[impl AsRef<str>],
    ) -> Result<wire::GetRequest, Error> {
        check_limit("references", references.len(), REFERENCES_MAX)?;
        let bytes = references.iter().map(|text| text.as_ref().len()).sum();
        check_limit("bytes", bytes, REFERENCE_BYTES_MAX)?;
        Ok(wire::GetRequest {
            references: references
                .iter()
                .map(|text| text.as_ref().to_owned())
                .collect(),
            consistency: self.consistency.into(),
        })
    }
}

pub(super) fn found<T>(
    rows: Vec<T>,
    expected: usize,
    exists: impl Fn(&T) -> bool,
) -> Result<Vec<Option<T>>, Error> {
    if rows.len() != expected {
        return Err(unreadable(format!(
            "{} rows for {expected} references",
            rows.len()
        )));
    }
    Ok(rows
        .into_iter()
        .map(|row| exists(&row).then_some(row))
        .collect())
}

impl Billing {
    /// For edges: what the ids of a client's transactions derive from.
    #[doc(hidden)]
    pub async fn key_space_of(&self, principal: &str) -> Result<wire::KeySpace, Error> {
        let request = wire::GetKeySpaceRequest {
            principal: principal.to_owned(),
        };
        let call = |channel, request| async move {
            wire::relay_client::RelayClient::new(channel)
                .get_key_space(request)
                .await
        };
        self.read(Consistency::Linearizable, request, call).await
    }
}
