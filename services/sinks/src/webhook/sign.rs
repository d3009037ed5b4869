//! What shows a receiver that a body comes from somebody who knows the secret, and when.

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hmac::{Hmac, Mac};
use sha2::{Digest as _, Sha256};

use crate::error::Error;

/// A secret is at least so long, in bytes.
pub const SECRET_BYTES_MIN: usize = 16;

/// The secret that sender and receiver share.
#[derive(Clone)]
pub struct Secret {
    current: Vec<u8>,
    next: Option<Vec<u8>>,
}

impl Secret {
    /// From bytes, without the white space around them, which files end with.
    ///
    /// # Errors
    /// [`Error::Permanent`] when fewer than 16 bytes are left.
    pub fn new(bytes: &[u8]) -> Result<Secret, Error> {
        let bytes = bytes.trim_ascii();
        if bytes.len() < SECRET_BYTES_MIN {
            return Err(Error::permanent(
                format!("the secret has fewer than {SECRET_BYTES_MIN} bytes"),
                "generate one with: echo whsec_$(openssl rand -base64 32)",
            ));
        }
        Ok(Secret {
            current: bytes.to_owned(),
            next: None,
        })
    }

    /// Adds a Standard Webhooks signature by the secret that will replace this one.
    #[must_use]
    pub fn with_next(self, next: Secret) -> Secret {
        Secret {
            next: Some(next.current),
            ..self
        }
    }

    /// `v1=` and the hexadecimal HMAC-SHA256 of the timestamp in decimal, a dot, and the body.
    #[must_use]
    pub fn signature(&self, timestamp_s: u64, body: &[u8]) -> String {
        let code = hmac(&self.current, &format!("{timestamp_s}."), body);
        let hex: String = code.iter().map(|byte| format!("{byte:02x}")).collect();
        format!("v1={hex}")
    }

    /// `webhook-id` and `webhook-signature` of Standard Webhooks. The id is the same whenever the body is.
    pub(super) fn standard(&self, timestamp_s: u64, body: &[u8]) -> (String, String) {
        let id = format!("msg_{:.32x}", Sha256::digest(body));
        let sign = |secret: &Vec<u8>| {
            let decoded = secret
                .strip_prefix(b"whsec_")
                .and_then(|text| STANDARD.decode(text).ok());
            let code = hmac(
                decoded.as_ref().unwrap_or(secret),
                &format!("{id}.{timestamp_s}."),
                body,
            );
            format!("v1,{}", STANDARD.encode(code))
        };
        let signatures: Vec<_> = std::iter::once(&self.current)
            .chain(&self.next)
            .map(sign)
            .collect();
        (id, signatures.join(" "))
    }
}

fn hmac(key: &[u8], prefix: &str, body: &[u8]) -> Vec<u8> {
    // HMAC takes a key of any length.
    Hmac::<Sha256>::new_from_slice(key)
        .map(|mac| {
            mac.chain_update(prefix)
                .chain_update(body)
                .finalize()
                .into_bytes()
                .to_vec()
        })
        .unwrap_or_default()
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret")
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    #[test]
    fn a_signature_is_what_other_programs_compute() {
        let secret = Secret::new(b"0123456789abcdef\n").unwrap();
        // printf '1700000000.[]' | openssl dgst -sha256 -hmac 0123456789abcdef
        assert_eq!(
            secret.signature(1_700_000_000, b"[]"),
            "v1=c91545d09b999c13267144ab89f40da36c784c2397a9684263e82122a502a910"
        );
        assert_eq!(format!("{secret:?}"), "Secret");
        assert!(Secret::new(b"  0123456789abcde ").is_err());
    }
}
