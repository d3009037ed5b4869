//! Names the original of a capture, settlement, void or refund, by id or by key.
//!
//! The OpenAPI document describes the forms with a key separately, so that generated clients keep their types for ids.

use schemars::Schema;
use serde_json::{Value, json};

use crate::api::Operation;
use crate::input::{Input, Path, Received};
use crate::problem::Problem;
use crate::scalars::{Id, Key, Text};

/// A path parameter: an id, or `key:KEY`.
pub(crate) struct Original {
    pub(crate) id: Option<Id>,
    pub(crate) key: Option<Key>,
}

impl Input for Original {
    fn read(received: &mut Received) -> Result<Self, Problem> {
        let Path(Text::<0, { usize::MAX }>(text)) = Path::read(received)?;
        let original = match text.strip_prefix("key:") {
            Some(key) => Key::try_from(key.to_owned()).map(|key| Self {
                id: None,
                key: Some(key),
            }),
            None => Id::try_from(text)
                .map(|id| Self {
                    id: Some(id),
                    key: None,
                })
                .map_err(|why| format!("{why}, or key:KEY")),
        };
        original.map_err(|why| Problem::malformed(format!("path: {why}")))
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.path_parameter::<Id>();
        operation.also_by_key();
    }
}

/// Splits each kind of leg that has an original into one that requires its id and one that requires its key.
pub(crate) fn split_legs(schema: &mut Schema) {
    let Some(Value::Array(kinds)) = schema.get_mut("oneOf") else {
        return;
    };
    let mut by_key = Vec::new();
    for kind in kinds
        .iter_mut()
        .filter(|kind| kind["properties"].get("original_id").is_some())
    {
        by_key.push(narrowed(kind.clone(), "original_key", &["original_id"]));
        *kind = narrowed(
            kind.take(),
            "original_id",
            &["original_key", "original_index"],
        );
    }
    kinds.push(json!({ "description": "A leg that names its original by key.", "oneOf": by_key }));
}

fn narrowed(mut kind: Value, required: &str, forbidden: &[&str]) -> Value {
    if let Some(properties) = kind["properties"].as_object_mut() {
        properties.retain(|name, _| !forbidden.contains(&name.as_str()));
    }
    if let Some(names) = kind["required"].as_array_mut() {
        names.push(required.into());
    }
    kind
}
