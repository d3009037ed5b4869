//! The operations that a run sends, and how it spreads them over accounts.

use serde::Serialize;

use super::options::BenchOptions;
use super::{keyed, metered};
use crate::failure::{Code, Failure};

/// How accounts are chosen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum AccountDistribution {
    /// All accounts are equally likely.
    #[default]
    Uniform,
    /// A few accounts, scattered among the others, get most of the traffic (exponent 0.99).
    Zipfian,
}

/// Which operations are sent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Mix {
    /// Independent transfers between accounts without limits.
    #[default]
    Plain,
    /// Balance limits, payments with a linked fee, holds and captures, 1% retries and 10% reads.
    Wallet,
    /// Like plain, but each transfer has accounts by name, an idempotency key and 100 bytes of indexed metadata.
    Keyed,
    /// Like keyed, between wallets that each have two credit grants and two spending limits.
    Prepaid,
    /// Metered calls: a keyed hold on a prepaid wallet, then a keyed settlement with a provider's share. The transfer flags
    /// count calls.
    Metered,
}

/// The settings that [`run`](super::run()) takes in addition to [`BenchOptions`].
#[derive(Clone, Copy, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Traffic {
    /// Which operations are sent.
    pub mix: Mix,
    /// How accounts are chosen.
    pub account_distribution: AccountDistribution,
    /// Payment streams that are opened before the run.
    pub open_streams: u32,
}

impl Traffic {
    /// Combines a mix with a distribution.
    #[must_use]
    pub const fn new(mix: Mix, account_distribution: AccountDistribution) -> Self {
        Self {
            mix,
            account_distribution,
            open_streams: 0,
        }
    }

    /// Opens this many payment streams before the run.
    #[must_use]
    pub const fn with_open_streams(mut self, count: u32) -> Self {
        self.open_streams = count;
        self
    }

    pub(super) fn check(self, options: &BenchOptions) -> Result<(), Failure> {
        let conflict = match self.mix {
            Mix::Wallet | Mix::Keyed | Mix::Prepaid | Mix::Metered if options.lookups => {
                "--lookups"
            }
            Mix::Keyed | Mix::Prepaid if options.call_size() > keyed::BATCH_MAX => {
                "a --transfer-batch-size above 4094"
            }
            Mix::Metered if options.call_size() > metered::BATCH_MAX => {
                "a --transfer-batch-size above 2047"
            }
            Mix::Metered if options.user_data => "--user-data",
            Mix::Metered if options.queries > 0 => "--queries",
            Mix::Wallet | Mix::Metered if options.transfer_pending => "--transfer-pending",
            Mix::Wallet if options.call_size() < 2 => {
                "--callers or --transfer-batch-size 1: a payment and its fee share a request"
            }
            _ => return Ok(()),
        };
        let mix = format!("{:?}", self.mix).to_lowercase();
        Err(Failure::new(
            Code::Usage,
            format!("--mix {mix} cannot be used with {conflict}"),
        ))
    }
}
