//! Ledgers.

use schemars::JsonSchema;
use serde::Serialize;

use crate::{Format, Http};

#[derive(Debug, Serialize, JsonSchema)]
pub struct Ledger<F: Format = Http> {
    pub number: u32,
    /// Null if the ledger was used without being registered.
    pub currency: F::Text,
    pub scale: u8,
}

impl<F: Format> From<farthing_client::Ledger> for Ledger<F> {
    fn from(ledger: farthing_client::Ledger) -> Self {
        Self {
            number: ledger.ledger,
            currency: F::text(ledger.currency().unwrap_or_default().to_owned()),
            scale: ledger.scale,
        }
    }
}
