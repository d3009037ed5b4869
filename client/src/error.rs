//! What can go wrong with a call.
//!
//! A refused *item* is not here: it is an [`Outcome`](crate::Outcome) with its status. Only billing writes
//! report one as an error, [`Error::Declined`].
//! The line that matters most runs between [`Error::UnknownOutcome`] and the others:
//! after every other error nothing of the call was or will be applied, unless it [met archived history](Error::is_archived).

use std::time::Duration;

use farthing_proto::error::{FieldError, Reason, Refused};

use crate::amount::AmountError;
use crate::billing::{PaymentView, Unsettled};

const KEY_CONFLICT: &str = "key_conflict";

/// What can go wrong with a call.
#[derive(Debug, Clone, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The call may have been applied, may still be, or not: no answer came in time.
    /// Send the same items with the same ids again; what was applied answers `exists`. Of a chain only the first item does, the others
    /// answer `linked_event_failed`: look them up.
    #[error("the outcome is unknown ({cause}): retry with the same ids")]
    UnknownOutcome {
        /// Ids of the items: account, transfer and operation ids, ledger numbers. Empty for billing writes, which are resent unchanged.
        ids: Vec<u128>,
        /// What happened last.
        cause: String,
    },

    /// The deadline passed; nothing was applied.
    #[error("timed out; nothing was applied ({cause})")]
    Deadline {
        /// What took so long.
        cause: String,
    },

    /// The cluster has more to do than it can in time; nothing was applied.
    #[error("the cluster is overloaded: {message}")]
    Overloaded {
        /// The server's hint.
        retry_after: Option<Duration>,
        /// The server's words.
        message: String,
    },

    /// Fields of the request cannot be read; nothing was applied.
    #[error("invalid request: {}", list(violations))]
    InvalidRequest {
        /// Each field with its path.
        violations: Vec<FieldError>,
    },

    /// More than one request may carry; nothing was sent. Split it, but never within a
    /// chain of linked items.
    #[error("{found} {what} in one request; the limit is {most}")]
    TooLarge {
        /// What there is too much of.
        what: &'static str,
        /// How much there is.
        found: usize,
        /// How much there may be.
        most: usize,
    },

    /// An endpoint belongs to another cluster; nothing was applied.
    #[error("{address} belongs to cluster {found}, not to {expected}: check the endpoints")]
    ClusterMismatch {
        /// The endpoint.
        address: String,
        /// The cluster id this client holds to.
        expected: String,
        /// The cluster id it found.
        found: String,
    },

    /// The client's certificate, its key or what it trusts cannot be used; nothing was sent.
    #[error("the client's certificates cannot be used: {message}")]
    Identity {
        /// The file and what is wrong with it.
        message: String,
    },

    /// No node, or no leader, could be reached; nothing was applied.
    #[error("no leader could be reached: {message}")]
    NotReachable {
        /// What each endpoint said.
        message: String,
    },

    /// For a write, an earlier request applied its key or id, and the result is archived: treat it as done, and never send it under a
    /// new one. The other transfers of a plain batch were processed. For a read, the rows are in the archive. A retry fails the same way.
    #[error("{0}")]
    Archived(Box<Refused>),

    /// The server refused the call for another reason; nothing was applied, unless [`Error::is_archived`].
    #[error("refused, {0}")]
    Refused(Box<Refused>),

    /// An amount cannot be converted; nothing was sent.
    #[error(transparent)]
    Amount(#[from] AmountError),

    /// The server's answer cannot be read: a newer version, or not a Farthing server.
    #[error("invalid response from {address}: {message}")]
    Unreadable {
        /// The endpoint.
        address: String,
        /// What is wrong.
        message: String,
    },

    /// A part of the event stream does not go on where the one before ended: events left out, given twice or not in
    /// order. None of the part was given; asked again, the subscription goes on at another node.
    #[error("the event stream of {address} is broken: {message}")]
    BrokenStream {
        /// The endpoint.
        address: String,
        /// What does not fit.
        message: String,
    },

    /// Somebody else has moved this cursor: another consumer goes by the same name. What this one saved before stands;
    /// what it wanted to save was not saved.
    #[error("cursor {cursor} was moved by another consumer")]
    Fenced {
        /// The cursor's name.
        cursor: String,
    },

    /// The runtime that carried the client is gone.
    #[error("the client is closed")]
    Closed,

    /// The node uses TLS and the client has no [identity](crate::Builder::identity); nothing was sent.
    #[error("{address} requires a client certificate, and none is configured")]
    CertificateRequired {
        /// The endpoint.
        address: String,
    },

    /// The ledger declined a billing write; nothing of it was applied. A repeat with the same key is declined too.
    /// Check [`Error::is_key_conflict`] before you try again under a new key.
    #[error("declined: {status}{}{}{}", at_leg(*failed_leg), cause_note(cause), conflict_note(status))]
    Declined {
        /// The broken rule, such as `exceeds_credits`, `key_conflict` or `name_taken`.
        status: String,
        /// Index of the declined leg.
        failed_leg: Option<u32>,
        /// The result is that of an earlier request.
        replayed: bool,
        /// When a transaction was declined, in ns; 0 for accounts.
        timestamp: u64,
        /// `funds`, `unusable_credit`, `limit`, `freeze` or `closure`; empty if the decline has no stored cause.
        cause: String,
    },

    /// Another attempt has used the key of a [metered call](crate::billing::Billing::meter). Do not run the work.
    #[error("call {key:?} was already metered")]
    AlreadyMetered {
        /// The call's key.
        key: String,
        /// That attempt's payment, whose status is `held`, `paid` or another. `None` if it could not be read.
        payment: Option<Box<PaymentView>>,
    },

    /// The settlement of a metered call failed. If [`Error::is_unknown_outcome`], it may have been applied.
    #[error(transparent)]
    Unsettled(Box<Unsettled>),
}

impl Error {
    /// True when the call may have been applied: keep its ids and send them again.
    #[must_use]
    pub fn is_unknown_outcome(&self) -> bool {
        match self {
            Error::Unsettled(unsettled) => unsettled.cause.is_unknown_outcome(),
            _ => matches!(self, Error::UnknownOutcome { .. }),
        }
    }

    /// The status of a declined billing write.
    #[must_use]
    pub fn declined(&self) -> Option<&str> {
        match self {
            Error::Declined { status, .. } => Some(status),
            _ => None,
        }
    }

    /// The stored cause of a decline: `funds`, `unusable_credit`, `limit`, `freeze` or `closure`.
    #[must_use]
    pub fn decline_cause(&self) -> Option<&str> {
        match self {
            Error::Declined { cause, .. } if !cause.is_empty() => Some(cause),
            _ => None,
        }
    }

    /// True when the key was already used with other content. That first request may have paid: look it up, and do not pay again under
    /// a new key.
    #[must_use]
    pub fn is_key_conflict(&self) -> bool {
        self.declined() == Some(KEY_CONFLICT)
    }

    /// True when the call met archived history. Sending it again fails the same way.
    ///
    /// With [`Reason::Archived`], a read needs the archive, or a write's id or key was already applied: do not pay again under a new
    /// one. With [`Reason::OriginalArchived`], the transfer to capture, void or refund is archived. With [`Reason::KeyExpired`], a dated
    /// key is too old, and only the archive tells whether it was applied. In each case the other items of a write were processed.
    #[must_use]
    pub fn is_archived(&self) -> bool {
        matches!(
            self.reason(),
            Some(Reason::Archived | Reason::OriginalArchived | Reason::KeyExpired)
        )
    }

    pub(crate) fn invalid(field: &str, description: impl Into<String>) -> Self {
        Error::InvalidRequest {
            violations: vec![FieldError::new(field, description)],
        }
    }

    /// The server's stable reason, when it gave one.
    #[must_use]
    pub fn reason(&self) -> Option<Reason> {
        match self {
            Error::Refused(refused) | Error::Archived(refused) => refused.reason,
            Error::Overloaded { .. } => Some(Reason::Overloaded),
            Error::InvalidRequest { .. } => Some(Reason::InvalidField),
            Error::ClusterMismatch { .. } => Some(Reason::ClusterIdMismatch),
            Error::TooLarge { .. } => Some(Reason::TooLarge),
            _ => None,
        }
    }

    /// A stable code for scripts, such as `UNKNOWN_OUTCOME`.
    #[must_use]
    pub fn code(&self) -> &str {
        match self {
            Error::UnknownOutcome { .. } => "UNKNOWN_OUTCOME",
            Error::Deadline { .. } => "DEADLINE",
            Error::Overloaded { .. } => "OVERLOADED",
            Error::InvalidRequest { .. } => "INVALID_REQUEST",
            Error::TooLarge { .. } => "TOO_LARGE",
            Error::ClusterMismatch { .. } => "CLUSTER_ID_MISMATCH",
            Error::Identity { .. } => "IDENTITY",
            Error::NotReachable { .. } => "NOT_REACHABLE",
            Error::Refused(refused) | Error::Archived(refused) => &refused.reason_text,
            Error::Amount(_) => "AMOUNT",
            Error::Unreadable { .. } => "UNREADABLE",
            Error::BrokenStream { .. } => "BROKEN_STREAM",
            Error::Fenced { .. } => "FENCED",
            Error::Closed => "CLOSED",
            Error::CertificateRequired { .. } => "CERTIFICATE_REQUIRED",
            Error::Declined { .. } => "DECLINED",
            Error::AlreadyMetered { .. } => "ALREADY_METERED",
            Error::Unsettled(_) => "UNSETTLED",
        }
    }
}

impl From<Refused> for Error {
    fn from(refused: Refused) -> Self {
        match refused.reason {
            Some(Reason::Overloaded) => Error::Overloaded {
                retry_after: refused.retry_after,
                message: refused.message,
            },
            Some(Reason::Deadline) => Error::Deadline {
                cause: refused.message,
            },
            Some(Reason::InvalidField) => Error::InvalidRequest {
                violations: refused.violations,
            },
            Some(
                Reason::NotLeader | Reason::NoLeader | Reason::ShuttingDown | Reason::Starting,
            ) => Error::NotReachable {
                message: refused.to_string(),
            },
            Some(Reason::Archived) => Error::Archived(Box::new(refused)),
            _ => Error::Refused(Box::new(refused)),
        }
    }
}

fn conflict_note(status: &str) -> &'static str {
    match status {
        KEY_CONFLICT => "; the key was first used with other content, which may have been applied",
        _ => "",
    }
}

fn cause_note(cause: &str) -> String {
    match cause {
        "" => String::new(),
        cause => format!("; cause: {cause}"),
    }
}

fn at_leg(leg: Option<u32>) -> String {
    leg.map_or_else(String::new, |leg| format!(" (leg {leg})"))
}

fn list(violations: &[FieldError]) -> String {
    let mut words: Vec<String> = violations.iter().take(3).map(ToString::to_string).collect();
    if violations.len() > 3 {
        words.push(format!("and {} more", violations.len() - 3));
    }
    words.join("; ")
}
