//! Payout ids derive from the principal and the idempotency key. Changing this derivation would pay retries twice.
//!
//! Payout records name no owner, so the last 32 bits of an id tie the rest to its principal. Ids are UUIDv8: after a restore,
//! workers would trust the time in one that looked like a UUIDv7.

use sha2::{Digest as _, Sha256};

const OWNER_BITS: u128 = 0xffff_ffff;
const UUID_BITS: u128 = (0xf << 76) | (0b11 << 62);
const UUID_V8: u128 = (8 << 76) | (0b10 << 62);

fn hash(purpose: &str, principal: &str, data: &[u8]) -> u128 {
    let prefix = format!("farthing payout {purpose} 1\0{principal}\0");
    let digest = Sha256::new_with_prefix(prefix)
        .chain_update(data)
        .finalize();
    u128::from_be_bytes(std::array::from_fn(|at| digest[at]))
}

fn with_owner(id: u128, principal: &str) -> u128 {
    let rest = id & !OWNER_BITS;
    rest | (hash("owner", principal, &rest.to_be_bytes()) & OWNER_BITS)
}

pub fn derive(principal: &str, key: &str) -> u128 {
    with_owner(
        (hash("key", principal, key.as_bytes()) & !UUID_BITS) | UUID_V8,
        principal,
    )
}

pub fn belongs_to(id: u128, principal: &str) -> bool {
    id & UUID_BITS == UUID_V8 && with_owner(id, principal) == id
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_never_change_and_have_one_owner() {
        let id = derive("client/shop", "invoice-1");
        assert_eq!(format!("{id:032x}"), "b78261c7efdc8eb89ad0fb17b7b80fc5");
        assert!(belongs_to(id, "client/shop"));
        assert!(!belongs_to(id, "client/other"));
    }
}
