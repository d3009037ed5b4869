//! Which key and partition an event gets. Topics depend on this mapping, so it must not change.

use farthing_sinks::{Delivery, Error};
use serde::Deserialize;

#[derive(Debug, Clone)]
pub(super) enum Layout {
    /// Everything goes to this partition, without keys.
    Single(i32),
    /// Events are keyed by account, over the first `count` partitions.
    Keyed { count: u8, prefix: String },
}

pub(super) struct Route<'a> {
    /// An index into [`Layout::partitions`].
    pub(super) index: usize,
    pub(super) key: Option<&'a str>,
}

impl Layout {
    pub(super) fn partitions(&self) -> Vec<i32> {
        match self {
            Self::Single(partition) => vec![*partition],
            Self::Keyed { count, .. } => (0..i32::from(*count)).collect(),
        }
    }

    /// What messages carry in a header, so that a topic never mixes two layouts.
    pub(super) fn name(&self) -> Option<String> {
        match self {
            Self::Single(_) => None,
            Self::Keyed { count, prefix } => Some(format!("{count}/{prefix}")),
        }
    }

    pub(super) fn route<'a>(&self, delivery: &'a Delivery) -> Result<Route<'a>, Error> {
        let Self::Keyed { count, prefix } = self else {
            return Ok(Route {
                index: 0,
                key: None,
            });
        };
        let event: Event<'_> = serde_json::from_slice(&delivery.data).map_err(|error| {
            Error::permanent(
                format!(
                    "cannot find the key of event {}: {error}",
                    delivery.sequence
                ),
                "upgrade farthing",
            )
        })?;
        let key = event.key(prefix).unwrap_or(&delivery.subject);
        Ok(Route {
            index: crc32fast::hash(key.as_bytes()) as usize % usize::from(*count),
            key: Some(key),
        })
    }
}

/// The parts of a raw or decoded event that name accounts.
#[derive(Default, Deserialize)]
#[serde(default, bound(deserialize = "'de: 'a"))]
struct Event<'a> {
    #[serde(alias = "wallet")]
    account: Option<Account<'a>>,
    #[serde(alias = "stream", alias = "payout")]
    transfer: Option<Sides<'a>>,
    legs: Vec<Sides<'a>>,
}

#[derive(Deserialize)]
struct Account<'a> {
    #[serde(alias = "account_id")]
    id: Option<&'a str>,
    name: Option<String>,
}

#[derive(Deserialize)]
struct Sides<'a> {
    #[serde(alias = "payer_id")]
    debit_account_id: Option<&'a str>,
    #[serde(alias = "payer_name")]
    debit_account_name: Option<String>,
    #[serde(alias = "payee_id")]
    credit_account_id: Option<&'a str>,
    #[serde(alias = "payee_name")]
    credit_account_name: Option<String>,
}

impl<'a> Event<'a> {
    /// The id of the first account whose name has the prefix, or else of the first account.
    fn key(&self, prefix: &str) -> Option<&'a str> {
        let own = self
            .account
            .iter()
            .map(|account| (account.id, &account.name));
        let sides = self.transfer.iter().chain(&self.legs).flat_map(|sides| {
            [
                (sides.debit_account_id, &sides.debit_account_name),
                (sides.credit_account_id, &sides.credit_account_name),
            ]
        });
        let mut accounts = own
            .chain(sides)
            .filter_map(|(id, name)| Some((id?, name.as_deref().unwrap_or_default())));
        let preferred = accounts
            .clone()
            .find(|(_, name)| farthing_client::access::has_prefix(name, prefix));
        preferred.or_else(|| accounts.next()).map(|(id, _)| id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_key_is_the_first_account_with_the_prefix() -> serde_json::Result<()> {
        for (json, expected) in [
            (
                r#"{"stream":{"id":"s","payer_id":"a","payee_id":"b"},"legs":[{"debit_account_id":"c"}]}"#,
                Some("a"),
            ),
            (
                r#"{"stream":{"payer_id":"a","payer_name":null,"payee_id":"b","payee_name":"users:\"b"}}"#,
                Some("b"),
            ),
            (
                r#"{"payout":{"id":"p","debit_account_id":"a","payee_name":"users:b"},"legs":[]}"#,
                Some("a"),
            ),
            (
                r#"{"legs":[{"debit_account_id":"a"},{"debit_account_id":"b","debit_account_name":"users:b"}]}"#,
                Some("b"),
            ),
            (r#"{"ledger":{"number":840},"legs":[]}"#, None),
        ] {
            assert_eq!(
                serde_json::from_str::<Event<'_>>(json)?.key("users:"),
                expected,
                "{json}"
            );
        }
        Ok(())
    }
}
