//! How a view writes times and absent values.

use std::fmt::Debug;

use chrono::{DateTime, SecondsFormat};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{Decimal, is_zero};

/// The conventions of one kind of output. Programs read both kinds, so neither can change.
pub trait Format: Debug + Serialize + JsonSchema {
    /// A time, from nanoseconds since 1970.
    type Time: From<u64> + Debug + Serialize + JsonSchema;
    /// Text that may be absent.
    type Text: Debug + Serialize + JsonSchema;

    /// Text that the nodes leave empty when it is absent.
    fn text(text: String) -> Self::Text;

    /// A part of a [`Draw`](crate::Draw). It is empty if the transfer only moved cash.
    fn part(amount: String) -> Option<Decimal>;

    /// A stream's amount per second.
    fn rate(rate: String, scale: u32) -> Decimal;

    /// A time that the nodes leave at zero when there is none.
    #[must_use]
    fn unless_never(time: u64) -> Option<Self::Time> {
        (time != 0).then(|| time.into())
    }
}

/// The gateway's format: times are RFC 3339, absent text is null, and parts of zero are left out.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Http;

impl Format for Http {
    type Time = Timestamp;
    type Text = Option<String>;

    fn text(text: String) -> Option<String> {
        non_empty(text)
    }

    fn part(amount: String) -> Option<Decimal> {
        (!is_zero(&amount)).then_some(Decimal(amount))
    }

    fn rate(rate: String, scale: u32) -> Decimal {
        Decimal::new(&rate, scale)
    }
}

/// The format of the command line and the console: times are nanoseconds, absent text is empty, and rates are not padded.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Plain;

impl Format for Plain {
    type Time = u64;
    type Text = String;

    fn text(text: String) -> String {
        text
    }

    fn part(amount: String) -> Option<Decimal> {
        non_empty(amount).map(Decimal)
    }

    fn rate(rate: String, _: u32) -> Decimal {
        Decimal(rate)
    }
}

/// A UTC time with nanoseconds.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(extend("format" = "date-time"))]
pub struct Timestamp(String);

impl From<u64> for Timestamp {
    fn from(ns: u64) -> Self {
        let time = DateTime::from_timestamp_nanos(i64::try_from(ns).unwrap_or(i64::MAX));
        Self(time.to_rfc3339_opts(SecondsFormat::Nanos, true))
    }
}

/// To the second, for tables.
impl std::fmt::Display for Timestamp {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (seconds, _) = self.0.split_once('.').unwrap_or_default();
        write!(formatter, "{seconds}Z")
    }
}

/// `None` for empty text.
#[must_use]
pub fn non_empty(text: String) -> Option<String> {
    (!text.is_empty()).then_some(text)
}

/// The view of each message.
#[must_use]
pub fn all<W, T: From<W>>(messages: Vec<W>) -> Vec<T> {
    messages.into_iter().map(T::from).collect()
}
