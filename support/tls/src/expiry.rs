//! When the certificates in use expire.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use rustls::pki_types::{CertificateDer, UnixTime};
use webpki::{EndEntityCert, KeyUsage};

use crate::guest::Guest;
use crate::identity::Principal;

const DAY_S: u64 = 86_400;
const WARNING_DAYS: u64 = 14;
/// Clients tracked by one listener. Beyond it, those that are due last are dropped.
const CLIENTS_MAX: usize = 1_000;

/// The expiry of a certificate in use.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Expiry {
    /// The certificate's holder.
    pub principal: Principal,
    /// When it expires, in seconds since 1970.
    pub unix_s: u64,
    /// Renewal is due: less than 14 days are left, and less than a quarter of the lifetime.
    pub is_due: bool,
}

impl Expiry {
    /// The alarm, which calls the certificate `name`.
    pub(crate) fn alarm(&self, name: &str, now_s: u64) -> String {
        let when = match self.unix_s.saturating_sub(now_s) {
            0 => "has expired".to_owned(),
            left_s @ 1..=DAY_S => format!("expires in less than {} minutes", left_s.div_ceil(60)),
            left_s => format!("expires in less than {} days", left_s.div_ceil(DAY_S)),
        };
        format!("{name} {when}: renew it (`farthing cert renew`)")
    }
}

/// The dates of the certificate in a chain that expires first, in seconds since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Validity {
    expires_s: u64,
    due_s: u64,
}

impl Validity {
    pub(crate) fn of(chain: &[CertificateDer<'_>]) -> Self {
        let never = Self {
            expires_s: u64::MAX,
            due_s: u64::MAX,
        };
        chain.iter().filter_map(Self::read).min().unwrap_or(never)
    }

    fn read(der: &CertificateDer<'_>) -> Option<Self> {
        // webpki reveals the two dates only in its errors.
        let certificate = EndEntityCert::try_from(der).ok()?;
        let at = |time| {
            certificate
                .verify_for_usage(
                    &[],
                    &[],
                    &[],
                    UnixTime::since_unix_epoch(time),
                    KeyUsage::server_auth(),
                    None,
                    None,
                )
                .err()
        };
        let webpki::Error::CertExpired { not_after, .. } = at(Duration::MAX)? else {
            return None;
        };
        let begins_s = match at(Duration::ZERO) {
            Some(webpki::Error::CertNotValidYet { not_before, .. }) => not_before.as_secs(),
            _ => 0,
        };
        let expires_s = not_after.as_secs();
        // Automatic renewal usually starts with a third of the lifetime left.
        let warning_s = (expires_s.saturating_sub(begins_s) / 4).min(WARNING_DAYS * DAY_S);
        Some(Self {
            expires_s,
            due_s: expires_s - warning_s,
        })
    }

    /// The expiry of a certificate that was last known to be installed at `seen_s`.
    pub(crate) fn expiry(self, principal: &Principal, seen_s: u64) -> Expiry {
        Expiry {
            principal: principal.clone(),
            unix_s: self.expires_s,
            is_due: seen_s >= self.due_s,
        }
    }

    /// A day, or proportionally less for a short-lived certificate.
    fn recheck_s(self) -> u64 {
        (self.expires_s - self.due_s) / WARNING_DAYS
    }

    /// Only a handshake shows whether a client has renewed. One is forced when renewal falls due, and daily from then on.
    pub(crate) fn needs_handshake(self, admitted_s: u64, now_s: u64) -> bool {
        now_s >= self.due_s
            && (admitted_s < self.due_s || now_s.saturating_sub(admitted_s) > self.recheck_s())
    }
}

#[derive(Debug)]
struct Handshake {
    certificates: Vec<CertificateDer<'static>>,
    validity: Validity,
    at_s: u64,
}

/// The last handshake of each client, which covers those that connect only briefly.
#[derive(Debug, Default)]
pub(crate) struct Recent(BTreeMap<Principal, Handshake>);

impl Recent {
    pub(crate) fn note(&mut self, guest: &Guest) {
        let handshake = Handshake {
            certificates: guest.certificates.clone(),
            validity: guest.validity,
            at_s: guest.admitted_s,
        };
        self.0.insert(guest.identity().principal.clone(), handshake);
        if self.0.len() > CLIENTS_MAX
            && let Some(last) = self
                .0
                .iter()
                .max_by_key(|(_, seen)| seen.validity.due_s)
                .map(|(principal, _)| principal.clone())
        {
            self.0.remove(&last);
        }
    }

    /// Forgets the certificates that are no longer accepted.
    pub(crate) fn retain(&mut self, is_accepted: impl Fn(&[CertificateDer<'static>]) -> bool) {
        self.0.retain(|_, seen| is_accepted(&seen.certificates));
    }

    /// Each client's most urgent certificate, of its last handshake and its open connections. The most urgent client is first.
    pub(crate) fn expiries(&mut self, connected: &[Arc<Guest>], now_s: u64) -> Vec<Expiry> {
        // Two days keep a nightly job in view.
        self.0
            .retain(|_, seen| now_s.saturating_sub(seen.at_s) <= 2 * seen.validity.recheck_s());
        let recent = self
            .0
            .iter()
            .map(|(principal, seen)| seen.validity.expiry(principal, seen.at_s));
        let open = connected.iter().map(|guest| {
            guest
                .validity
                .expiry(&guest.identity().principal, guest.admitted_s)
        });
        let mut all: Vec<Expiry> = recent.chain(open).collect();
        all.sort_by_key(|expiry| (!expiry.is_due, expiry.unix_s));
        let mut listed = std::collections::BTreeSet::new();
        all.into_iter()
            .filter(|expiry| listed.insert(expiry.principal.clone()))
            .take(CLIENTS_MAX)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Identity;

    /// A connection made on day 100 with a certificate that expires on `day`.
    fn guest(name: &str, day: u64) -> Arc<Guest> {
        let mut guest = Guest::new(
            Identity {
                cluster_id: 1,
                principal: Principal::Client(name.to_owned()),
            },
            Vec::new(),
        );
        guest.admitted_s = 100 * DAY_S;
        guest.validity = Validity {
            expires_s: day * DAY_S,
            due_s: (day - WARNING_DAYS) * DAY_S,
        };
        Arc::new(guest)
    }

    #[test]
    fn a_renewed_replica_does_not_hide_one_that_is_still_connected() {
        let (mut recent, old) = (Recent::default(), guest("gateway", 110));
        recent.note(&old);
        recent.note(&guest("gateway", 400));
        assert!(recent.expiries(&[old], 100 * DAY_S)[0].is_due);
        assert!(!recent.expiries(&[], 100 * DAY_S)[0].is_due);
    }

    #[test]
    fn the_most_urgent_clients_are_kept_for_two_days() {
        let mut recent = Recent::default();
        for number in 0..1_200 {
            recent.note(&guest(
                &number.to_string(),
                if number % 100 == 0 { 110 } else { 400 },
            ));
        }
        assert_eq!(recent.0.len(), CLIENTS_MAX);
        assert_eq!(
            recent
                .expiries(&[], 102 * DAY_S)
                .iter()
                .filter(|expiry| expiry.is_due)
                .count(),
            12
        );
        assert_eq!(recent.expiries(&[], 103 * DAY_S), []);
    }

    #[test]
    fn a_connection_is_reopened_when_renewal_falls_due_and_then_daily() {
        let validity = guest("gateway", 114).validity;
        for (admitted, now, expected) in [
            (1, 99, false),
            (99, 100, true),
            (100, 101, false),
            (100, 102, true),
        ] {
            assert_eq!(
                validity.needs_handshake(admitted * DAY_S, now * DAY_S),
                expected
            );
        }
    }
}
