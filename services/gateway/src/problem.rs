//! Errors as RFC 9457 problem details.

use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use farthing_client::billing::{Billing, DeclineCause, TransactionResult};
use farthing_client::{Error, Reason};
use farthing_views::{AccountBalance, SpendingLimit};
use schemars::JsonSchema;
use serde::Serialize;

use crate::output::respond;

pub(crate) const MEDIA_TYPE: &str = "application/problem+json";
/// Parser errors quote their input.
const DETAIL_CHARACTERS_MAX: usize = 800;

/// A node names one of these when it refuses a request for a missing or closed account.
const ACCOUNT_REFUSALS: [(&str, StatusCode); 5] = [
    ("account_not_found", StatusCode::NOT_FOUND),
    ("debit_account_not_found", StatusCode::UNPROCESSABLE_ENTITY),
    ("credit_account_not_found", StatusCode::UNPROCESSABLE_ENTITY),
    (
        "debit_account_already_closed",
        StatusCode::UNPROCESSABLE_ENTITY,
    ),
    (
        "credit_account_already_closed",
        StatusCode::UNPROCESSABLE_ENTITY,
    ),
];

pub(crate) const STATUSES: [(&str, &str); 12] = [
    ("400", "The request does not match this document."),
    ("401", "The API key is missing, unknown or revoked."),
    ("403", "The key's roles do not allow this."),
    ("404", "Not found, or not visible to this key."),
    ("408", "The body did not arrive in time."),
    (
        "409",
        "The ledger declined the request, or it conflicts with an earlier one.",
    ),
    (
        "410",
        "`archived`: a read needs archived history, or a write repeats a key that was applied there, so never send it under a new Idempotency-Key. `original_archived`: the transfer to capture, settle, void or refund is archived, and nothing was booked. `key_expired`: a dated Idempotency-Key is older than the retention; nothing was booked now, and only the archive tells whether an earlier attempt was.",
    ),
    ("413", "The body exceeds 128 KiB, or 2 MiB in bulk."),
    ("415", "The body is not application/json."),
    (
        "422",
        "A well-formed value is unusable, such as an amount with too many decimals, or a missing or closed account. The Idempotency-Key stays unused.",
    ),
    (
        "429",
        "Rate limited or overloaded. Retry with the same Idempotency-Key.",
    ),
    (
        "5XX",
        "A write may have been applied. Retry with the same Idempotency-Key.",
    ),
];

/// An error, as in RFC 9457.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Problem {
    #[serde(rename = "type")]
    kind: &'static str,
    title: &'static str,
    status: u16,
    /// Stable and machine-readable, such as `exceeds_credits` or `key_conflict`.
    code: String,
    detail: Box<str>,
    /// Why it was declined: `funds`, `unusable_credit`, `limit`, `freeze` or `closure`. Absent if it is unknown, or `code` says it all.
    #[serde(skip_serializing_if = "Option::is_none")]
    cause: Option<&'static str>,
    /// Index of the declined leg.
    #[serde(skip_serializing_if = "Option::is_none")]
    failed_leg: Option<u32>,
    /// Whether this decline is the result of an earlier request.
    #[serde(skip_serializing_if = "Option::is_none")]
    replayed: Option<bool>,
    /// The debit account of the declined leg at that time, if the key may read it.
    #[serde(skip_serializing_if = "Option::is_none")]
    balances: Option<Box<[AccountBalance; 1]>>,
    /// The spending limit that caused `exceeds_credits`.
    #[serde(skip_serializing_if = "Option::is_none")]
    limit: Option<Box<SpendingLimit>>,
}

impl Problem {
    pub(crate) fn new(status: StatusCode, code: &str, detail: impl AsRef<str>) -> Self {
        Self {
            kind: "about:blank",
            title: status.canonical_reason().unwrap_or_default(),
            status: status.as_u16(),
            code: code.to_ascii_lowercase(),
            detail: detail
                .as_ref()
                .chars()
                .take(DETAIL_CHARACTERS_MAX)
                .collect(),
            cause: None,
            failed_leg: None,
            replayed: None,
            balances: None,
            limit: None,
        }
    }

    pub(crate) fn malformed(detail: impl AsRef<str>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "malformed_request", detail)
    }

    pub(crate) fn invalid(detail: impl AsRef<str>) -> Self {
        Self::new(StatusCode::UNPROCESSABLE_ENTITY, "invalid_request", detail)
    }

    pub(crate) fn not_found(what: &str) -> Self {
        Self::new(
            StatusCode::NOT_FOUND,
            "not_found",
            format!("{what} not found"),
        )
    }

    /// For a request with an Idempotency-Key. A node words some archived repeats as failed reads.
    pub(crate) fn of_keyed_write(self) -> Self {
        if self.code != "archived" {
            return self;
        }
        let detail = format!(
            "never repeat this under a new Idempotency-Key: {}",
            self.detail
        );
        Self::new(StatusCode::GONE, &self.code, detail)
    }

    /// Whether a read was denied, or needs archived history.
    pub(crate) fn is_hidden(&self) -> bool {
        self.status == StatusCode::FORBIDDEN || self.status == StatusCode::GONE
    }

    pub(crate) fn declined(code: &str) -> Self {
        let status = if matches!(
            code,
            "account_not_found" | "stream_not_found" | "grant_not_found" | "limit_not_found"
        ) {
            StatusCode::NOT_FOUND
        } else {
            StatusCode::CONFLICT
        };
        let reason = match code {
            "key_conflict" => "this Idempotency-Key was used with different content".to_owned(),
            "exceeds_credits" => DeclineCause::Unknown.to_string(),
            "exceeds_refundable" => "refunds would exceed the original amount".to_owned(),
            "account_not_empty" => {
                "the account has funds; move them out or set sweep_to. Revoke its credit grants first".to_owned()
            }
            "account_has_streams" => "the account pays or receives an unfinished stream; close and settle it first".to_owned(),
            "too_many_grants" => "the wallet has 16 unspent grants; revoke one, or set suspense_account".to_owned(),
            "not_refundable" => "only a transfer, a capture, a captured hold or a grant with remainder_to can be refunded".to_owned(),
            "debit_account_already_closed" => "the debit account is frozen or closed".to_owned(),
            "credit_account_already_closed" => "the credit account is closed".to_owned(),
            _ => code.replace('_', " "),
        };
        Self::new(status, code, format!("declined: {reason}"))
    }

    pub(crate) fn declined_item(code: &str, failed_leg: Option<u32>, replayed: bool) -> Self {
        Self {
            failed_leg,
            replayed: Some(replayed),
            ..Self::declined(code)
        }
    }

    pub(crate) fn caused_by(mut self, cause: Option<DeclineCause>) -> Self {
        if let Some(cause) = cause {
            self.detail = format!("declined: {cause}").into();
            self.cause = cause.name();
            if let DeclineCause::Limit(limit) = cause {
                self.limit = Some(Box::new(limit.into()));
            }
        }
        self
    }

    /// For a call whose error lacks the details that its key's stored result has.
    pub(crate) async fn of_key(billing: &Billing, key: &str, error: Error) -> Self {
        let stored = match error.declined() {
            Some("exceeds_credits") => billing.transaction(key).await.unwrap_or_default(),
            _ => None,
        };
        Self::from(error).caused_by(stored.and_then(|result| DeclineCause::of(&result, None)))
    }

    /// `first_amount` is that of the first leg, if known.
    pub(crate) fn of_transaction(
        mut declined: TransactionResult,
        first_amount: Option<&str>,
    ) -> Self {
        let cause = DeclineCause::of(&declined, first_amount);
        let mut problem =
            Self::declined_item(&declined.status, declined.failed_leg, declined.replayed);
        problem.balances = declined
            .balances
            .pop()
            .map(|balance| Box::new([balance.into()]));
        problem.caused_by(cause)
    }
}

impl From<Error> for Problem {
    fn from(error: Error) -> Self {
        if let Error::Declined {
            status,
            failed_leg,
            replayed,
            cause,
            ..
        } = &error
        {
            return Self::declined_item(status, *failed_leg, *replayed)
                .caused_by(DeclineCause::stored(cause, None));
        }
        if let Some(problem) = account_refusal(&error) {
            return problem;
        }
        let status = match error.reason() {
            Some(Reason::Unauthenticated) => StatusCode::UNAUTHORIZED,
            Some(Reason::PermissionDenied) => StatusCode::FORBIDDEN,
            Some(Reason::InvalidField | Reason::TooLarge) => StatusCode::UNPROCESSABLE_ENTITY,
            Some(Reason::Overloaded) => StatusCode::TOO_MANY_REQUESTS,
            Some(Reason::Unsupported) => StatusCode::NOT_IMPLEMENTED,
            // A 5xx would invite endless retries, and a 409 a new key.
            Some(Reason::Archived | Reason::OriginalArchived | Reason::KeyExpired) => {
                StatusCode::GONE
            }
            // A 5xx keeps the client's key in use, and the same request is right once the history is back.
            Some(Reason::HistoryMismatch) => StatusCode::SERVICE_UNAVAILABLE,
            _ => return cluster_failure(&error),
        };
        match &error {
            Error::Refused(refused) | Error::Archived(refused) => {
                Self::new(status, error.code(), &refused.message)
            }
            _ => Self::new(status, error.code(), error.to_string()),
        }
    }
}

/// Gives the refusal of a missing or closed account a code of its own.
fn account_refusal(error: &Error) -> Option<Problem> {
    let Error::InvalidRequest { violations } = error else {
        return None;
    };
    let (name, _) = violations.first()?.description.split_once(':')?;
    let (code, status) = ACCOUNT_REFUSALS
        .into_iter()
        .find(|(code, _)| *code == name)?;
    Some(Problem::new(status, code, error.to_string()))
}

/// The cause names nodes and files, so only the log gets it.
fn cluster_failure(error: &Error) -> Problem {
    tracing::warn!("a call to the cluster failed: {error}");
    if error.is_unknown_outcome() {
        let detail = "the request may have been applied; retry with the same Idempotency-Key";
        Problem::new(StatusCode::GATEWAY_TIMEOUT, "unknown_outcome", detail)
    } else {
        let detail = "the cluster is unavailable; retry with the same Idempotency-Key";
        Problem::new(StatusCode::SERVICE_UNAVAILABLE, "unavailable", detail)
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let mut response = respond(status, MEDIA_TYPE, &self);
        let headers = response.headers_mut();
        if self.status == 401 {
            headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        if matches!(self.status, 429 | 503 | 504) {
            headers.insert(header::RETRY_AFTER, HeaderValue::from_static("1"));
        }
        // These leave the body unread.
        if matches!(self.status, 401 | 405 | 408 | 413) {
            headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
        }
        response
    }
}
