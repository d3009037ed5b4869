//! Wallet commands, a workload of them, and a checker that shares no rules with the ledger.

mod checker;
mod legacy;
mod legs;
mod model;
mod order;
mod payments;
mod replay;
#[cfg(test)]
mod tests;
mod workload;

use farthing_ledger::billing::PAYMENTS_FEATURE_LEVEL;
use farthing_ledger::billing::wallet::RULES_FEATURE_LEVEL;
use farthing_ledger::{SETTING_FEATURE_LEVEL, Setting};

pub use checker::{Checker, POINTS};
pub use order::{Order, Shortfall, payment};
pub use payments::Payments;
pub(crate) use workload::Workload;

/// The setting that the [`Checker`] needs before the workload starts.
pub const LEVEL: Setting = Setting {
    setting: SETTING_FEATURE_LEVEL,
    reserved: 0,
    value: RULES_FEATURE_LEVEL as u64,
};
/// The setting that [`Payments`] need.
pub const PAYMENTS_LEVEL: Setting = Setting {
    value: PAYMENTS_FEATURE_LEVEL as u64,
    ..LEVEL
};
/// The ledger of the accounts below.
pub const LEDGER: u32 = 78;
/// Pays top-ups and receives withdrawals.
pub const BANK: u128 = 78_001;
/// Funds grants.
pub const PROMOTIONS: u128 = 78_002;
/// Receives charges.
pub const REVENUE: u128 = 78_003;
/// A prepaid account.
pub const WALLET: u128 = 78_004;
/// Another prepaid account.
pub const TEAM: u128 = 78_005;

const NAMES: [(u128, &str); 5] = [
    (BANK, "cards"),
    (PROMOTIONS, "promotions"),
    (REVENUE, "revenue"),
    (WALLET, "wallet"),
    (TEAM, "team"),
];
