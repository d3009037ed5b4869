//! Idempotency keys that show their age.

use std::time::{SystemTime, UNIX_EPOCH};

use farthing_ledger::billing::dated;

use crate::{Error, format_id};

/// A new random key with the current second. Store it before you send it, and retry with the same key.
///
/// A cluster with a retention forgets a dated key with its transaction, and then refuses it with [`crate::Reason::KeyExpired`].
#[must_use]
pub fn dated_key() -> String {
    let second = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
    dated::key(second as u32, &format_id(rand::random()))
}

/// The dated key of something that has a name and a stored time, such as an order. The same arguments always give the same key.
///
/// # Errors
/// If the time is before 1970 or after February 2106.
pub fn dated_key_at(name: &str, time: SystemTime) -> Result<String, Error> {
    let age = time.duration_since(UNIX_EPOCH).ok();
    let second = age.and_then(|age| u32::try_from(age.as_secs()).ok());
    let second = second.ok_or_else(|| Error::invalid("time", "must be from 1970 to 2106"))?;
    Ok(dated::key(second, name))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn keys_have_their_second() {
        let at = |ms| dated_key_at("order-7", UNIX_EPOCH + Duration::from_millis(ms)).ok();
        assert_eq!(
            at(1_799_233_933_999).as_deref(),
            Some("dated~1799233933~order-7")
        );
        assert_eq!(at(1_000 << 32), None);
        assert!(dated::key_second(&dated_key()) > Some(1_700_000_000));
        assert_ne!(dated_key(), dated_key());
    }
}
