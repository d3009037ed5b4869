//! The flags that say what a transaction used, when, and under which labels.

use std::collections::BTreeMap;

use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use farthing_client::billing::wire;

use super::values::moment;
use crate::failure::{Code, Failure};

#[derive(Debug, Default, Args)]
pub(super) struct Metered {
    #[command(flatten)]
    spenders: Spenders,
    #[command(flatten)]
    usage: Usage,
}

#[derive(Debug, Default, Args)]
pub(super) struct Usage {
    #[command(flatten)]
    quantities: Quantities,
    /// When the usage happened (RFC 3339), up to 90 days ago. Usage reports and spending limits follow it. Needs
    /// `backdate_usage` [default: now].
    #[arg(long, value_parser = moment, value_name = "TIME")]
    used_at: Option<u64>,
}

#[derive(Debug, Default, Args)]
pub(super) struct Spenders {
    /// A label whose spending limits apply. Repeatable, up to 6 times.
    #[arg(long, value_parser = NonEmptyStringValueParser::new(), value_name = "LABEL")]
    spender: Vec<String>,
}

#[derive(Debug, Default, Args)]
pub(super) struct Quantities {
    /// What was used, such as input_tokens=1200. Repeatable, up to 8 times. A refund's quantities are subtracted.
    #[arg(long, value_parser = quantity, value_name = "NAME=N")]
    quantity: Vec<(String, u64)>,
}

impl Quantities {
    pub(super) fn is_empty(&self) -> bool {
        self.quantity.is_empty()
    }
}

impl From<Spenders> for Metered {
    fn from(spenders: Spenders) -> Self {
        Self {
            spenders,
            ..Self::default()
        }
    }
}

impl From<Usage> for Metered {
    fn from(usage: Usage) -> Self {
        Self {
            usage,
            ..Self::default()
        }
    }
}

impl From<Quantities> for Metered {
    fn from(quantities: Quantities) -> Self {
        Self::from(Usage {
            quantities,
            used_at: None,
        })
    }
}

impl Metered {
    /// A transaction of these legs that returns its balances.
    pub(super) fn transaction(&self, legs: Vec<wire::Leg>) -> Result<wire::Transaction, Failure> {
        let mut quantities = BTreeMap::new();
        for (name, count) in &self.usage.quantities.quantity {
            if quantities.insert(name.clone(), *count).is_some() {
                return Err(Failure::new(
                    Code::Usage,
                    format!("--quantity gives the name {name:?} twice"),
                ));
            }
        }
        // A single label goes on the leg, where nodes of every release read it.
        let (spender, spenders) = match &self.spenders.spender[..] {
            [only] => (only.clone(), Vec::new()),
            labels => (String::new(), labels.to_vec()),
        };
        let transaction = wire::Transaction {
            legs,
            quantities,
            // Zero would mean now.
            used_at: self.usage.used_at.map_or(0, |time| time.max(1)),
            spenders,
            ..Default::default()
        };
        Ok(transaction.with_options(spender, true))
    }
}

/// Nodes check the name and the range.
fn quantity(text: &str) -> Result<(String, u64), &'static str> {
    text.split_once('=')
        .and_then(|(name, count)| Some((name.to_owned(), count.parse().ok()?)))
        .ok_or("expected a name and a whole number, such as input_tokens=1200")
}
