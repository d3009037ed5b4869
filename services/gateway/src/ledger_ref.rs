//! A ledger given by its number, or by its currency.

use std::borrow::Cow;

use farthing_client::billing::Billing;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;

use crate::problem::Problem;
use crate::scalars::{Currency, Positive};

const EXPECTED: &str = "expected a ledger number from 1, or an upper-case currency such as USD";

/// In a body, a number is a ledger's number and a string is its currency.
#[derive(Deserialize)]
#[serde(try_from = "serde_json::Value")]
pub(crate) enum LedgerRef {
    Number(u32),
    Currency(String),
}

impl LedgerRef {
    fn number(number: f64) -> Result<Self, &'static str> {
        let number = Positive::try_from(number).map_err(|_| EXPECTED)?;
        Ok(Self::Number(number.0))
    }

    /// It must have a letter, so that a mistyped number is not taken for one.
    fn currency(text: String) -> Result<Self, &'static str> {
        let currency = Currency::try_from(text).ok();
        currency
            .filter(|currency| {
                currency
                    .0
                    .contains(|letter: char| letter.is_ascii_alphabetic())
            })
            .map(|currency| Self::Currency(currency.0))
            .ok_or(EXPECTED)
    }

    pub(crate) async fn resolve(self, billing: &Billing) -> Result<u32, Problem> {
        match self {
            Self::Number(number) => Ok(number),
            Self::Currency(currency) => Ok(billing.ledger_of(&currency).await?),
        }
    }
}

impl TryFrom<serde_json::Value> for LedgerRef {
    type Error = &'static str;

    fn try_from(value: serde_json::Value) -> Result<Self, &'static str> {
        match value {
            serde_json::Value::String(text) => Self::currency(text),
            value => Self::number(value.as_f64().ok_or(EXPECTED)?),
        }
    }
}

impl JsonSchema for LedgerRef {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "LedgerRef".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": ["integer", "string"],
            "minimum": 1,
            "maximum": u32::MAX,
            "if": { "type": "string" },
            "then": { "pattern": "^[0-9._-]*[A-Z][A-Z0-9._-]*$", "maxLength": 16 },
            "description": "A ledger's number, or its currency if no other ledger has it",
        })
    }
}

/// In a URL, where a number is text too. A field of this type borrows the schema of [`LedgerRef`].
#[derive(Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct LedgerFilter(LedgerRef);

impl TryFrom<String> for LedgerFilter {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, &'static str> {
        match text.parse::<f64>() {
            Ok(number) if number.is_finite() => LedgerRef::number(number).map(Self),
            _ => LedgerRef::currency(text).map(Self),
        }
    }
}

impl LedgerFilter {
    /// 0, which selects every ledger, without a filter.
    pub(crate) async fn resolve(filter: Option<Self>, billing: &Billing) -> Result<u32, Problem> {
        match filter {
            Some(Self(ledger)) => ledger.resolve(billing).await,
            None => Ok(0),
        }
    }
}
