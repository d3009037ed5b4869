//! A ticket is a hold with this edge's signature. The caller returns it, so the hold outlives a crash.

use bytes::Bytes;
use ed25519_dalek::SigningKey;
use farthing_ledger::TransferId;
use hmac::{Hmac, Mac as _};
use sha2::Sha256;

use crate::call::Call;

const TAG_BYTES: usize = 32;

fn mac(key: &SigningKey, hold: &[u8]) -> Option<Hmac<Sha256>> {
    let mac = Hmac::<Sha256>::new_from_slice(key.as_bytes()).ok()?;
    Some(mac.chain_update(b"farthing ticket 1\0").chain_update(hold))
}

pub(super) fn sign(key: &SigningKey, call: &Call) -> Bytes {
    let mut ticket = call.to_bytes();
    let tag = mac(key, &ticket).map(|mac| mac.finalize().into_bytes());
    ticket.extend(tag.unwrap_or_default());
    ticket.into()
}

/// `None` unless this edge has signed it for the key with this id.
pub(super) fn read(key: &SigningKey, ticket: &[u8], id: TransferId) -> Option<Call> {
    let (hold, tag) = ticket.split_last_chunk::<TAG_BYTES>()?;
    mac(key, hold)?.verify_slice(tag).ok()?;
    Call::from_bytes(hold).filter(|call| call.transfer.id == id)
}
