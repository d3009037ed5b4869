//! A calendar's time zone in a configuration: `UTC`, a fixed offset such as `+01:00`, or an IANA name.

use farthing_support::time::Zone;
use serde::de::Error as _;
use serde::{Deserialize as _, Deserializer, Serializer};

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde's signature")]
pub(crate) fn serialize<S: Serializer>(zone: &Zone, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(zone.name())
}

pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Zone, D::Error> {
    let text = String::deserialize(deserializer)?;
    let zone = text.parse().or_else(|_| text.parse().map(Zone::fixed));
    zone.map_err(|_| {
        D::Error::custom(format!(
            "invalid time zone \"{text}\": expected UTC, an offset such as +01:00, or a name such as Europe/Berlin"
        ))
    })
}
