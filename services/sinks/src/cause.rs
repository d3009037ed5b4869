//! Why a sink is stalled, as a small fixed set for metrics and alerts.

use std::fmt::Display;

use serde::{Serialize, Serializer};

use crate::error::Error;

/// The kind of failure that a sink is retrying.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Cause {
    /// The cluster is unavailable.
    Ledger,
    /// An event exceeds the destination's size limit.
    TooLarge,
    /// The destination responds, but fails on an event.
    Rejected,
    /// The destination was deleted, truncated or written by another client.
    Changed,
    /// The destination is unreachable or busy, or fails for another reason.
    Unavailable,
}

impl Cause {
    /// Every cause.
    pub const ALL: &[Cause] = &[
        Self::Ledger,
        Self::TooLarge,
        Self::Rejected,
        Self::Changed,
        Self::Unavailable,
    ];

    /// Its name in metrics and JSON.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Ledger => "ledger",
            Self::TooLarge => "too_large",
            Self::Rejected => "rejected",
            Self::Changed => "destination_changed",
            Self::Unavailable => "unavailable",
        }
    }

    /// A message that starts with this cause, because the public [`Error::Transient`] cannot gain a field for it.
    pub fn message(self, detail: impl Display) -> String {
        format!("{}: {detail}", self.as_str())
    }

    pub fn error(self, detail: impl Display) -> Error {
        Error::transient(self.message(detail))
    }

    pub fn of(message: &str) -> Self {
        let name = message.split(':').next();
        let found = Self::ALL.iter().find(|cause| Some(cause.as_str()) == name);
        found.copied().unwrap_or(Self::Unavailable)
    }
}

impl Serialize for Cause {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

/// Reports that a sink goes back.
pub fn lost_after(sequence: u64) -> Error {
    Cause::Changed.error(format!(
        "events after {sequence} are missing from the destination and will be delivered again"
    ))
}
