//! Payouts to bank accounts, through the gateway, which holds their rules.
//!
//! ```no_run
//! use farthing_client::billing::Money;
//! use farthing_client::payouts::{NewPayout, Party, Payouts};
//!
//! # async fn example(api_key: &str) -> Result<(), farthing_client::Error> {
//! let payouts = Payouts::new("https://gateway.example.com", api_key)?;
//! let payer = Party::new("Example Ltd", "DE89370400440532013000");
//! let payee = Party::new("Seller 7", "NL91ABNA0417164300");
//! let new = NewPayout::new("sellers:7", "250".parse::<Money>()?, "EUR", payer, payee);
//! let payout = payouts.create("sellers:7:march", &new.remittance("March")).await?;
//! println!("{} is {}", payout.id, payout.status);
//! # Ok(())
//! # }
//! ```

mod call;
mod connect;
mod request;
mod view;

use std::sync::Arc;
use std::time::Duration;

use futures::stream::{self, BoxStream, StreamExt, TryStreamExt};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, PercentEncode, utf8_percent_encode};

use crate::{Builder, Error};
use call::Call;
use connect::Gateway;
pub use request::{NewPayout, Party, PayoutFilter, PostalAddress};
pub use view::{Payout, PayoutPage, PayoutPart, PayoutSummary};

/// A client of the gateway's `/v1/payouts`. Cheap to clone. It uses no proxy and follows no redirect.
#[derive(Debug, Clone)]
pub struct Payouts {
    gateway: Arc<Gateway>,
    deadline: Duration,
}

impl Payouts {
    /// A client that trusts the system's CAs. It connects with its first call.
    ///
    /// # Errors
    /// [`Error::InvalidRequest`] unless the URL is `https`, or `http` on loopback. [`Error::Refused`] for a malformed API key.
    /// [`Error::Identity`] if the CA certificates are unusable.
    pub fn new(url: &str, api_key: &str) -> Result<Self, Error> {
        Gateway::new(url, api_key, None).map(Self::of)
    }

    /// A client that trusts only the CA certificates in this PEM text.
    ///
    /// # Errors
    /// As [`Payouts::new`].
    pub fn with_ca(url: &str, api_key: &str, ca: impl AsRef<[u8]>) -> Result<Self, Error> {
        Gateway::new(url, api_key, Some(ca.as_ref())).map(Self::of)
    }

    fn of(gateway: Gateway) -> Self {
        Self {
            gateway: Arc::new(gateway),
            deadline: Builder::default().deadline,
        }
    }

    /// The same client with another deadline for each call, retries included. Default: 10 s.
    #[must_use]
    pub fn with_deadline(&self, deadline: Duration) -> Self {
        Self {
            deadline,
            ..self.clone()
        }
    }

    /// Reserves the funds and starts a payout, at most once per key. A repeat returns its current state. The key has 1 to 255 visible
    /// ASCII characters.
    ///
    /// # Errors
    /// [`Error::Declined`] is final. After [`Error::UnknownOutcome`], repeat the call with the same key. After any other error, this
    /// call started nothing.
    pub async fn create(&self, key: &str, payout: &NewPayout) -> Result<Payout, Error> {
        if !(1..=255).contains(&key.len()) || !key.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(Error::invalid(
                "key",
                "expected 1 to 255 visible ASCII characters",
            ));
        }
        let body = serde_json::to_vec(payout)
            .map_err(|error| Error::invalid("payout", error.to_string()))?;
        self.call(Call {
            is_write: true,
            key: Some(key),
            body: body.into(),
            ..Call::default()
        })
        .await
    }

    /// One of the caller's payouts, or `None`.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn get(&self, id: &str) -> Result<Option<Payout>, Error> {
        match self
            .call(Call {
                suffix: path_of(id)?,
                ..Call::default()
            })
            .await
        {
            Err(error) if error.code() == "NOT_FOUND" => Ok(None),
            found => found.map(Some),
        }
    }

    /// Cancels a payout that has not been sent, and releases its funds. Safe to repeat.
    ///
    /// # Errors
    /// [`Error::Declined`] with `not_cancellable` if it is too late. Otherwise as [`Payouts::create`].
    pub async fn cancel(&self, id: &str) -> Result<Payout, Error> {
        self.call(Call {
            is_write: true,
            suffix: path_of(id)? + "/cancel",
            ..Call::default()
        })
        .await
    }

    /// One page of the caller's payouts. It may be empty and still have a next page.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn page(&self, filter: &PayoutFilter) -> Result<PayoutPage, Error> {
        self.call(Call {
            suffix: filter.query(),
            ..Call::default()
        })
        .await
    }

    /// The payouts of all pages, fetched as they are consumed. Each page has its own deadline. An error ends the stream.
    pub fn list(&self, filter: PayoutFilter) -> BoxStream<'static, Result<PayoutSummary, Error>> {
        stream::try_unfold(
            (self.clone(), Some(filter)),
            |(payouts, filter)| async move {
                let Some(filter) = filter else {
                    return Ok(None);
                };
                let page = payouts.page(&filter).await?;
                let next = page.next_cursor.map(|cursor| filter.clone().cursor(cursor));
                if next == Some(filter) {
                    return Err(Error::Unreadable {
                        address: payouts.gateway.url.clone(),
                        message: "pagination does not advance".to_owned(),
                    });
                }
                Ok(Some((stream::iter(page.data).map(Ok), (payouts, next))))
            },
        )
        .try_flatten()
        .boxed()
    }
}

fn path_of(id: &str) -> Result<String, Error> {
    // These would name another route, even when escaped.
    if matches!(id, "" | "." | "..") {
        return Err(Error::invalid("id", "expected a payout's id"));
    }
    Ok(format!("/{}", escape(id)))
}

fn escape(text: &str) -> PercentEncode<'_> {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_');
    utf8_percent_encode(text, ESCAPED)
}
