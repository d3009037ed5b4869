//! The transfer that a capture, settlement, void or refund refers to.

use farthing_client::billing::wire;

use super::values::id;
use crate::output::uuid;

#[derive(Clone, Debug)]
pub(super) enum Original {
    Id(u128),
    /// The idempotency key of one of the caller's transactions.
    Key(String),
}

impl Original {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        match text.strip_prefix("key:") {
            Some("") => Err("expected an idempotency key after `key:`".to_owned()),
            Some(key) => Ok(Self::Key(key.to_owned())),
            None => id(text)
                .map(Self::Id)
                .map_err(|why| format!("{why}; write a key as key:KEY")),
        }
    }

    pub(super) fn id(&self) -> Option<u128> {
        match self {
            Self::Id(id) => Some(*id),
            Self::Key(_) => None,
        }
    }

    pub(super) fn add_to(&self, leg: &mut wire::Leg) {
        match self {
            Self::Id(id) => leg.original_id = uuid(*id),
            Self::Key(key) => leg.original_key.clone_from(key),
        }
    }
}
