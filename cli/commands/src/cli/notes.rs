//! The flags for descriptions and metadata.

use std::collections::BTreeMap;

use clap::Args;

use crate::failure::{Code, Failure};

#[derive(Debug, Args)]
pub(super) struct Notes {
    /// Description, at most 256 bytes.
    #[arg(long, value_name = "TEXT")]
    pub(super) description: Option<String>,
    /// Set a searchable metadata pair; repeatable.
    #[arg(long, value_parser = pair, value_name = "KEY=VALUE")]
    metadata: Vec<(String, String)>,
}

impl Notes {
    pub(super) fn is_empty(&self) -> bool {
        self.description.is_none() && self.metadata.is_empty()
    }

    pub(super) fn metadata(&self) -> Result<BTreeMap<String, String>, Failure> {
        distinct(&self.metadata)
    }
}

#[derive(Debug, Args)]
pub(super) struct MetadataFilter {
    /// Filter by metadata; repeatable, and every pair must match.
    #[arg(long, value_parser = pair, value_name = "KEY=VALUE")]
    metadata: Vec<(String, String)>,
    /// More pairs, as a JSON object of strings. Use it for a key that contains `=`.
    #[arg(long, value_parser = object, value_name = "JSON")]
    metadata_json: Option<BTreeMap<String, String>>,
}

impl MetadataFilter {
    pub(super) fn pairs(&self) -> Result<BTreeMap<String, String>, Failure> {
        let mut pairs = self.metadata.clone();
        pairs.extend(self.metadata_json.clone().unwrap_or_default());
        distinct(&pairs)
    }
}

fn object(text: &str) -> serde_json::Result<BTreeMap<String, String>> {
    serde_json::from_str(text)
}

pub(super) fn pair(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        Some((key, value)) if !key.is_empty() => Ok((key.to_owned(), value.to_owned())),
        _ => Err("expected KEY=VALUE".to_owned()),
    }
}

pub(super) fn distinct(pairs: &[(String, String)]) -> Result<BTreeMap<String, String>, Failure> {
    let mut map = BTreeMap::new();
    for (key, value) in pairs {
        if map.insert(key.clone(), value.clone()).is_some() {
            return Err(Failure::new(
                Code::Usage,
                format!("--metadata gives the key {key:?} twice"),
            ));
        }
    }
    Ok(map)
}
