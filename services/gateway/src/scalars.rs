//! Validated request values, each beside the schema that states the same rule.

use std::borrow::Cow;
use std::collections::BTreeMap;

use chrono::{DateTime, FixedOffset};
use farthing_client::parse_id;
use farthing_ledger::billing::wallet::{SPENDERS_MAX, is_client, is_spender};
use farthing_ledger::billing::{
    DESCRIPTION_BYTES_MAX, KEY_BYTES_MAX, METADATA_KEY_BYTES_MAX, METADATA_PAIRS_MAX,
    METADATA_VALUE_BYTES_MAX, NAME_BYTES_MAX, QUANTITIES_MAX, QUANTITY_MAX,
    QUANTITY_NAME_BYTES_MAX,
};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;

use crate::quoted_keys::string_content;

const ID: &str = "[0-9a-fA-F]{32}|[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}";
const NAME: &str = "[A-Za-z][A-Za-z0-9:_.@+-]{0,254}";

/// The body of a `JsonSchema` implementation.
macro_rules! inline_schema {
    ($($schema:tt)+) => {
        fn inline_schema() -> bool {
            true
        }

        fn schema_name() -> Cow<'static, str> {
            std::any::type_name::<Self>().into()
        }

        fn json_schema(_: &mut SchemaGenerator) -> Schema {
            json_schema!({ $($schema)+ })
        }
    };
}

macro_rules! string {
    ($name:ident, $pattern:expr, $is_valid:expr, $description:literal) => {
        #[derive(Default, Deserialize)]
        #[serde(try_from = "String")]
        pub(crate) struct $name(pub(crate) String);

        impl TryFrom<String> for $name {
            type Error = String;

            fn try_from(text: String) -> Result<Self, String> {
                let is_valid: fn(&str) -> bool = $is_valid;
                is_valid(&text).then_some(Self(text)).ok_or_else(|| concat!("expected ", $description).to_owned())
            }
        }

        impl JsonSchema for $name {
            inline_schema!("type": "string", "pattern": $pattern, "description": $description);
        }
    };
}

string!(
    Id,
    format!("^({ID})$"),
    |text| parse_id(text).is_ok(),
    "a UUID or 32 hexadecimal digits"
);
string!(
    Name,
    format!("^{NAME}$"),
    is_name,
    "a name such as users:42:wallet"
);
string!(
    AccountRef,
    format!("^({NAME}|{ID})$"),
    |text| is_name(text) || parse_id(text).is_ok(),
    "an account name or UUID"
);
string!(
    Amount,
    r"^[0-9]{1,39}(\.[0-9]{1,38})?$",
    |text| {
        let (whole, decimals) = text.split_once('.').unwrap_or((text, "0"));
        consists_of(whole, 39, u8::is_ascii_digit) && consists_of(decimals, 38, u8::is_ascii_digit)
    },
    "an amount as a decimal string, such as 12.50"
);
string!(
    Percent,
    r"^[0-9]{1,3}(\.[0-9]{1,6})?$",
    |text| {
        let (whole, decimals) = text.split_once('.').unwrap_or((text, "0"));
        consists_of(whole, 3, u8::is_ascii_digit) && consists_of(decimals, 6, u8::is_ascii_digit)
    },
    "a percentage as a decimal string with up to six decimals, such as 70"
);
string!(
    Key,
    "^[!-~]{1,255}$",
    |text| consists_of(text, KEY_BYTES_MAX, u8::is_ascii_graphic),
    "an idempotency key of 1 to 255 visible ASCII characters"
);
string!(
    KeyHeader,
    r#"^([!#-~][!-~]{0,254}|"([!#-\[\]-~]|\\["\\]){1,255}")$"#,
    |text| if text.starts_with('"') {
        string_content(text).is_some_and(|key| Key::try_from(key).is_ok())
    } else {
        Key::try_from(text.to_owned()).is_ok()
    },
    "an idempotency key of 1 to 255 visible ASCII characters, either bare or as one quoted string without parameters"
);
string!(
    Period,
    "^(hour|day|week|month|lifetime)$",
    |text| farthing_client::billing::Period::ALL
        .iter()
        .any(|period| period.name() == text),
    "hour, day, week, month or lifetime"
);
string!(
    UtcOffset,
    "^[+-][0-9]{2}:[0-9]{2}$",
    |text| matches!(
        text.as_bytes(),
        [
            b'+' | b'-',
            b'0'..=b'9',
            b'0'..=b'9',
            b':',
            b'0'..=b'9',
            b'0'..=b'9'
        ]
    ),
    "a fixed offset from UTC, such as +01:00"
);
string!(
    Spender,
    "^[A-Za-z0-9:_.@+-]{1,100}$",
    is_spender,
    "a spender label of up to 100 letters, digits and :_-.@+"
);
string!(
    SpenderOrClient,
    "^([A-Za-z0-9:_.@+-]{1,100}|client/[A-Za-z0-9:_.@+-]{1,93})$",
    |text| is_spender(text) || is_client(text),
    "a spender label of up to 100 letters, digits and :_-.@+, or a client such as client/agent"
);
string!(
    Currency,
    "^[A-Z0-9._-]{1,16}$",
    |text| consists_of(
        text,
        16,
        |it| matches!(it, b'A'..=b'Z' | b'0'..=b'9' | b'.' | b'_' | b'-')
    ),
    "an upper-case currency code, such as USD"
);
string!(
    MetadataPair,
    "^[^=]+=",
    |text| text.find('=').is_some_and(|at| at > 0),
    "a metadata pair as KEY=VALUE"
);
string!(
    Sequence,
    "^[0-9]{1,18}$",
    |text| consists_of(text, 18, u8::is_ascii_digit),
    "an event sequence"
);

fn consists_of(text: &str, length_max: usize, is_allowed: impl Fn(&u8) -> bool) -> bool {
    (1..=length_max).contains(&text.len()) && text.as_bytes().iter().all(is_allowed)
}

/// The nodes also refuse names that look like ids, which a portable pattern cannot express.
fn is_name(text: &str) -> bool {
    text.starts_with(|it: char| it.is_ascii_alphabetic())
        && consists_of(text, NAME_BYTES_MAX, |it| {
            it.is_ascii_alphanumeric() || b":_.@+-".contains(it)
        })
}

/// JSON Schema counts characters. The nodes enforce the limits in bytes.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Text<const MIN: usize, const MAX: usize>(pub(crate) String);

pub(crate) type Description = Text<0, DESCRIPTION_BYTES_MAX>;
pub(crate) type MetadataKey = Text<1, METADATA_KEY_BYTES_MAX>;

impl<const MIN: usize, const MAX: usize> TryFrom<String> for Text<MIN, MAX> {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let fits = (MIN..=MAX).contains(&text.chars().count());
        fits.then_some(Self(text))
            .ok_or_else(|| format!("expected {MIN} to {MAX} characters"))
    }
}

impl<const MIN: usize, const MAX: usize> JsonSchema for Text<MIN, MAX> {
    inline_schema!("type": "string", "minLength": MIN, "maxLength": MAX);
}

/// The default is 0, which means "not set" on the wire.
#[derive(Clone, Copy, Default, Deserialize)]
#[serde(try_from = "f64")]
pub(crate) struct Number<const MIN: u32, const MAX: u32>(pub(crate) u32);

pub(crate) type Positive = Number<1, { u32::MAX }>;
pub(crate) type Code = Number<1, 65_535>;
pub(crate) type Index = Number<0, { u32::MAX }>;

impl<const MIN: u32, const MAX: u32> TryFrom<u32> for Number<MIN, MAX> {
    type Error = String;

    fn try_from(number: u32) -> Result<Self, String> {
        (MIN..=MAX)
            .contains(&number)
            .then_some(Self(number))
            .ok_or_else(|| format!("expected {MIN} to {MAX}"))
    }
}

/// JSON Schema counts `7.0` as an integer.
impl<const MIN: u32, const MAX: u32> TryFrom<f64> for Number<MIN, MAX> {
    type Error = String;

    fn try_from(number: f64) -> Result<Self, String> {
        match f64::from(number as u32) == number {
            true => Self::try_from(number as u32),
            false => Err(format!("expected an integer from {MIN} to {MAX}")),
        }
    }
}

impl<const MIN: u32, const MAX: u32> TryFrom<String> for Number<MIN, MAX> {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        Self::try_from(
            text.parse::<u32>()
                .map_err(|_| format!("expected {MIN} to {MAX}"))?,
        )
    }
}

impl<const MIN: u32, const MAX: u32> JsonSchema for Number<MIN, MAX> {
    inline_schema!("type": "integer", "minimum": MIN, "maximum": MAX);
}

/// In ns. A given time is at least 1, because 0 means "not set" on the wire.
#[derive(Clone, Copy, Default, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Time(pub(crate) u64);

impl TryFrom<String> for Time {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, &'static str> {
        let time = DateTime::parse_from_rfc3339(&text)
            .ok()
            .filter(|_| text.is_ascii() && !text.contains(' '));
        let time = time.ok_or("expected an RFC 3339 time, such as 2026-01-31T00:00:00Z")?;
        let beyond = if time.timestamp() < 0 { 1 } else { i64::MAX };
        Ok(Self(
            time.timestamp_nanos_opt()
                .unwrap_or(beyond)
                .max(1)
                .unsigned_abs(),
        ))
    }
}

impl JsonSchema for Time {
    inline_schema!("type": "string", "format": "date-time");
}

/// A time, and the UTC offset that it was written with, unless that is zero.
#[derive(Clone, Copy, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct ZonedTime {
    pub(crate) time: Time,
    pub(crate) offset: Option<FixedOffset>,
}

impl TryFrom<String> for ZonedTime {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, &'static str> {
        let offset = DateTime::parse_from_rfc3339(&text).map(|time| time.timezone());
        Ok(Self {
            time: text.try_into()?,
            offset: offset.ok().filter(|offset| offset.local_minus_utc() != 0),
        })
    }
}

impl JsonSchema for ZonedTime {
    inline_schema!("type": "string", "format": "date-time");
}

type Pairs = BTreeMap<MetadataKey, Text<0, METADATA_VALUE_BYTES_MAX>>;

#[derive(Default, Deserialize)]
#[serde(try_from = "Pairs")]
pub(crate) struct Metadata(pub(crate) BTreeMap<String, String>);

impl TryFrom<Pairs> for Metadata {
    type Error = String;

    fn try_from(pairs: Pairs) -> Result<Self, String> {
        if pairs.len() > METADATA_PAIRS_MAX {
            return Err(format!("expected at most {METADATA_PAIRS_MAX} pairs"));
        }
        Ok(Self(
            pairs
                .into_iter()
                .map(|(key, value)| (key.0, value.0))
                .collect(),
        ))
    }
}

impl JsonSchema for Metadata {
    inline_schema!(
        "type": "object",
        "description": "Searchable pairs, 2,048 bytes in total. Lengths count UTF-8 bytes.",
        "maxProperties": METADATA_PAIRS_MAX,
        "propertyNames": { "minLength": 1, "maxLength": METADATA_KEY_BYTES_MAX },
        "additionalProperties": { "type": "string", "maxLength": METADATA_VALUE_BYTES_MAX }
    );
}

/// A list of at most `MAX` items.
#[derive(Deserialize)]
#[serde(try_from = "Vec<T>")]
pub(crate) struct List<T, const MAX: usize>(pub(crate) Vec<T>);

pub(crate) type Spenders = List<Spender, SPENDERS_MAX>;
pub(crate) type Thresholds = List<Number<1, 100>, 8>;

impl<T, const MAX: usize> TryFrom<Vec<T>> for List<T, MAX> {
    type Error = String;

    fn try_from(items: Vec<T>) -> Result<Self, String> {
        (items.len() <= MAX)
            .then_some(Self(items))
            .ok_or_else(|| format!("expected at most {MAX} items"))
    }
}

impl<T: JsonSchema, const MAX: usize> JsonSchema for List<T, MAX> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        std::any::type_name::<Self>().into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": "array", "maxItems": MAX, "items": generator.subschema_for::<T>()})
    }
}

/// Numbers are read as floats, because JSON Schema counts `7.0` as an integer.
#[derive(Default, Deserialize)]
#[serde(try_from = "BTreeMap<String, f64>")]
pub(crate) struct Quantities(pub(crate) BTreeMap<String, u64>);

impl TryFrom<BTreeMap<String, f64>> for Quantities {
    type Error = String;

    fn try_from(numbers: BTreeMap<String, f64>) -> Result<Self, String> {
        if numbers.len() > QUANTITIES_MAX {
            return Err(format!("expected at most {QUANTITIES_MAX} quantities"));
        }
        let mut quantities = BTreeMap::new();
        for (name, number) in numbers {
            if !consists_of(&name, QUANTITY_NAME_BYTES_MAX, |byte| {
                byte.is_ascii_alphanumeric() || *byte == b'_'
            }) {
                return Err("expected names of 1 to 32 letters, digits and underscores".to_owned());
            }
            let count = number as u64;
            if count as f64 != number || count > QUANTITY_MAX {
                return Err(format!(
                    "{name}: expected an integer from 0 to {QUANTITY_MAX}"
                ));
            }
            quantities.insert(name, count);
        }
        Ok(Self(quantities))
    }
}

impl JsonSchema for Quantities {
    inline_schema!(
        "type": "object",
        "description": "What was used, such as input_tokens. Usage reports add them up, and subtract those of a refund.",
        "maxProperties": QUANTITIES_MAX,
        "propertyNames": { "pattern": "^[A-Za-z0-9_]{1,32}$" },
        "additionalProperties": { "type": "integer", "minimum": 0, "maximum": QUANTITY_MAX }
    );
}
