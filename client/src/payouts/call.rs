//! One call to the gateway: its retries, and what each response proves.

use std::time::Duration;

use bytes::Bytes;
use http::header::{AUTHORIZATION, CONTENT_TYPE, RETRY_AFTER};
use http::{Method, Request, Response};
use http_body_util::{BodyExt, Full, Limited};
use hyper_util::client::legacy::connect::capture_connection;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, sleep, timeout};

use super::Payouts;
use super::connect::Http;
use crate::{Backoff, Builder, Error, Reason, Refused};

const RESPONSE_BYTES_MAX: usize = 4 << 20;

#[derive(Default)]
pub(super) struct Call<'a> {
    pub(super) is_write: bool,
    /// What follows `/v1/payouts`, already escaped.
    pub(super) suffix: String,
    pub(super) key: Option<&'a str>,
    pub(super) body: Bytes,
}

/// Why an attempt has no result.
enum Failed {
    /// The gateway's decision, which also covers earlier attempts.
    Declined(Error),
    /// This attempt did nothing, and a retry would fail too.
    Refused(Error),
    /// A response that the gateway never sends, such as a redirect. It proves nothing, and a retry would not help.
    Unexpected(Error),
    /// There was no connection.
    NotSent(Error),
    /// It may have been applied. The duration is the server's `Retry-After`.
    Unknown(Error, Option<Duration>),
}

/// The gateway's error body (RFC 9457).
#[derive(Default, Deserialize)]
#[serde(default)]
struct Problem {
    code: String,
    detail: String,
    replayed: bool,
    cause: Option<String>,
}

impl Payouts {
    pub(super) async fn call<T: DeserializeOwned>(&self, call: Call<'_>) -> Result<T, Error> {
        let defaults = Builder::default();
        let mut backoff = Backoff::new(&defaults);
        let begun = Instant::now();
        let left = || self.deadline.saturating_sub(begun.elapsed());
        let mut http = &self.gateway.pooled;
        let mut in_doubt = false;
        let error = loop {
            let response = self
                .send(
                    http,
                    self.request(&call)?,
                    left().min(defaults.attempt_timeout),
                )
                .await;
            let (error, hint) = match response.and_then(|response| self.read(&response)) {
                Ok(value) => return Ok(value),
                Err(Failed::Declined(error)) => return Err(error),
                Err(Failed::Refused(error)) => break error,
                Err(Failed::Unexpected(error)) => {
                    in_doubt = call.is_write;
                    break error;
                }
                Err(Failed::NotSent(error)) => (error, None),
                Err(Failed::Unknown(error, hint)) => {
                    in_doubt = call.is_write;
                    (error, hint)
                }
            };
            let wait = backoff.next(hint);
            if wait >= left() {
                break error;
            }
            sleep(wait).await;
            http = &self.gateway.unpooled;
        };
        Err(if in_doubt {
            Error::UnknownOutcome {
                ids: Vec::new(),
                cause: error.to_string(),
            }
        } else {
            error
        })
    }

    fn request(&self, call: &Call<'_>) -> Result<Request<Full<Bytes>>, Error> {
        let mut request = Request::builder()
            .method(if call.is_write {
                Method::POST
            } else {
                Method::GET
            })
            .uri(format!("{}/v1/payouts{}", self.gateway.url, call.suffix))
            .header(
                AUTHORIZATION,
                format!("Bearer {}", self.gateway.api_key.as_str()),
            );
        if call.is_write {
            // Some load balancers refuse a POST without a length, even an empty one.
            request = request.header(http::header::CONTENT_LENGTH, call.body.len());
        }
        if let Some(key) = call.key {
            request = request
                .header("idempotency-key", key)
                .header(CONTENT_TYPE, "application/json");
        }
        if let Some(parent) = crate::trace::current() {
            request = request.header("traceparent", parent.as_bytes());
        }
        request
            .body(Full::new(call.body.clone()))
            .map_err(|error| Error::invalid("request", error.to_string()))
    }

    async fn send(
        &self,
        http: &Http,
        mut request: Request<Full<Bytes>>,
        limit: Duration,
    ) -> Result<Response<Bytes>, Failed> {
        let connection = capture_connection(&mut request);
        let exchange = async {
            let (head, body) = http
                .request(request)
                .await
                .map_err(|error| root_cause(&error))?
                .into_parts();
            let body = Limited::new(body, RESPONSE_BYTES_MAX)
                .collect()
                .await
                .map_err(|error| root_cause(&*error))?;
            Ok(Response::from_parts(head, body.to_bytes()))
        };
        let result = timeout(limit, exchange)
            .await
            .unwrap_or_else(|_| Err(format!("timed out after {limit:?}")));
        result.map_err(|cause| match *connection.connection_metadata() {
            Some(_) => Failed::Unknown(self.unreachable(&cause), None),
            None => Failed::NotSent(self.unreachable(&cause)),
        })
    }

    fn read<T: DeserializeOwned>(&self, response: &Response<Bytes>) -> Result<T, Failed> {
        let status = response.status();
        if status.is_success() {
            return serde_json::from_slice(response.body()).map_err(|error| {
                Failed::Unknown(
                    Error::Unreadable {
                        address: self.gateway.url.clone(),
                        message: error.to_string(),
                    },
                    None,
                )
            });
        }
        let problem: Problem = serde_json::from_slice(response.body()).unwrap_or_default();
        let message = match problem.detail.as_str() {
            "" => format!("HTTP {status}"),
            detail => format!("HTTP {status}: {detail}"),
        };
        let retry_after = response
            .headers()
            .get(RETRY_AFTER)
            .and_then(|value| value.to_str().ok()?.parse().ok())
            .map(Duration::from_secs);
        Err(match status.as_u16() {
            409 if !problem.code.is_empty() => Failed::Declined(Error::Declined {
                status: problem.code,
                failed_leg: None,
                replayed: problem.replayed,
                timestamp: 0,
                cause: problem.cause.unwrap_or_default(),
            }),
            400 | 413 | 415 | 422 => Failed::Refused(Error::invalid("request", message)),
            401 => Failed::Refused(Refused::new(Reason::Unauthenticated, message).into()),
            403 => Failed::Refused(Refused::new(Reason::PermissionDenied, message).into()),
            404 if !problem.code.is_empty() => Failed::Refused(Error::from(Refused {
                code: tonic::Code::NotFound,
                reason: None,
                reason_text: problem.code.to_ascii_uppercase(),
                ..Refused::new(Reason::Unsupported, message)
            })),
            429 => Failed::Unknown(
                Error::Overloaded {
                    retry_after,
                    message,
                },
                retry_after,
            ),
            408 | 409 | 500.. => Failed::Unknown(self.unreachable(&message), retry_after),
            _ => Failed::Unexpected(
                Refused::new(
                    Reason::Unsupported,
                    format!("{message}; check the gateway's URL"),
                )
                .into(),
            ),
        })
    }

    fn unreachable(&self, cause: &str) -> Error {
        Error::NotReachable {
            message: format!("{}: {cause}", self.gateway.url),
        }
    }
}

fn root_cause(mut error: &dyn std::error::Error) -> String {
    while let Some(source) = error.source() {
        error = source;
    }
    error.to_string()
}
