//! Ids in records are the text that people see everywhere else.

use farthing_client::{format_id, parse_id};
use serde::{Deserializer, Serializer};

pub(crate) use farthing_client::services::payout::id;

/// Lists of such ids.
pub(crate) mod ids {
    use serde::de::Error;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::{format_id, parse_id};

    pub(crate) fn serialize<S: Serializer>(ids: &[u128], serializer: S) -> Result<S::Ok, S::Error> {
        let texts: Vec<String> = ids.iter().map(|id| format_id(*id)).collect();
        texts.serialize(serializer)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Vec<u128>, D::Error> {
        let texts = Vec::<String>::deserialize(deserializer)?;
        let ids = texts.iter().map(|text| parse_id(text));
        ids.collect::<Result<_, _>>()
            .map_err(|_| D::Error::custom("a part has no id"))
    }
}

/// Ids of accounts.
pub(crate) mod account {
    use farthing_ledger::AccountId;

    use super::{Deserializer, Serializer, format_id};

    pub(crate) fn serialize<S: Serializer>(
        id: &AccountId,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&format_id(id.0))
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<AccountId, D::Error> {
        super::id::deserialize(deserializer).map(AccountId)
    }
}
