//! Accounts and records of Farthing's own services. The services create them and the nodes protect them.

// Shared by the node and the payout workers. Applications use `farthing_rails::workflow::Workflow`.
#[doc(hidden)]
pub mod payout;
// Shared by the node and the gateway.
#[doc(hidden)]
pub mod payout_id;
// Shared by the node and the payout workers. Applications use `farthing_rails::workflow::schedule`.
#[doc(hidden)]
pub mod schedule;

use std::ops::RangeInclusive;

use farthing_ledger::{AccountId, TransferId};
use sha2::{Digest as _, Sha256};

/// Account codes reserved for payouts: transit, fees, rail and owed.
pub const PAYOUT_ACCOUNT_CODES: RangeInclusive<u16> = 60_001..=60_004;
/// The transfer code of deposits.
pub const DEPOSIT_CODE: u16 = 60_011;
/// Namespace and key of the record that a restore or recovery writes. Its value is the wall-clock time, `u64` ns.
pub const RESTORED: (u32, &[u8]) = (8, b"restored");
/// In the cursor namespace, this prefix and a cursor's name hold the principals that may move it, separated by spaces.
pub const CURSOR_OWNERS_PREFIX: &str = "owners/";
/// In the allowance namespace, this prefix and an account id hold the ids of the account's capped allowances.
pub const CAPS_PREFIX: &[u8] = b"caps/";
/// Starts the key of the record which says that a client paid by key at an edge before it had a role.
pub const OWN_KEYS_PREFIX: &[u8] = b"own-keys/";

/// The account of a kind, such as `rail`, on a ledger. `docs/internals/disk.md` lists the kinds.
#[must_use]
pub fn account(kind: &str, name: Option<&str>, ledger: u32) -> AccountId {
    let mut hash = Sha256::new_with_prefix(format!("farthing {kind} account 1\0"));
    if let Some(name) = name {
        hash.update(name);
        hash.update([0]);
    }
    let hash = hash.chain_update(ledger.to_le_bytes()).finalize();
    let id = u128::from_le_bytes(std::array::from_fn(|at| hash[at]));
    // 0 and the highest number are not valid ids.
    AccountId(id.clamp(1, u128::MAX - 1))
}

/// The id under which an edge books a payment whose own id is taken.
#[must_use]
pub fn second_id(id: TransferId) -> TransferId {
    let hash = Sha256::new_with_prefix(b"farthing second id 1\0")
        .chain_update(id.0.to_le_bytes())
        .finalize();
    TransferId(u128::from_le_bytes(std::array::from_fn(|at| hash[at])).clamp(1, u128::MAX - 1))
}

/// The decimals in which banks pay a currency: its minor unit in ISO 4217.
#[must_use]
pub fn currency_digits(code: &[u8]) -> u8 {
    match code {
        b"BIF" | b"CLP" | b"DJF" | b"GNF" | b"ISK" | b"JPY" | b"KMF" | b"KRW" | b"PYG" | b"RWF"
        | b"UGX" | b"UYI" | b"VND" | b"VUV" | b"XAF" | b"XOF" | b"XPF" => 0,
        b"BHD" | b"IQD" | b"JOD" | b"KWD" | b"LYD" | b"OMR" | b"TND" => 3,
        b"CLF" | b"UYW" => 4,
        _ => 2,
    }
}
