//! A listener's reports about expiring certificates.

use std::sync::Weak;
use std::time::{Duration, Instant};

use rustls::pki_types::UnixTime;

use super::{Acceptor, Whom};
use crate::expiry::{Expiry, Validity};

/// Between two log lines about the same expiring certificate.
const WARNING_PERIOD: Duration = Duration::from_secs(3_600);

impl Acceptor {
    /// The expiry of this listener's certificate, and of up to 1,000 connected or recent clients. Other nodes report their own.
    #[must_use]
    pub fn expiries(&self) -> Vec<Expiry> {
        let (inner, now_s) = (&*self.inner, UnixTime::now().as_secs());
        let own = Validity::of(&inner.current.load().credentials.chain);
        let mut all = vec![own.expiry(&inner.own.principal, now_s)];
        if inner.whom == Whom::Clients {
            let mut guests = self.guests();
            let connected: Vec<_> = guests.all.iter().filter_map(Weak::upgrade).collect();
            all.extend(guests.recent.expiries(&connected, now_s));
        }
        all
    }

    pub(super) fn describe(&self, expiry: &Expiry) -> String {
        let name = if expiry.principal == self.inner.own.principal {
            self.inner
                .current
                .load()
                .credentials
                .certificate
                .display()
                .to_string()
        } else {
            format!("the certificate of {}", expiry.principal)
        };
        expiry.alarm(&name, UnixTime::now().as_secs())
    }

    /// Updates what [`Self::alarms`] reports, so that a status request need not visit every connection.
    pub(super) fn check_expiries(&self) {
        let mut due = self.expiries();
        due.retain(|expiry| expiry.is_due);
        let mut guests = self.guests();
        let before = std::mem::take(&mut guests.warned);
        for expiry in &due {
            let recently = before
                .get(&expiry.principal)
                .filter(|at| at.elapsed() < WARNING_PERIOD);
            if recently.is_none() {
                tracing::warn!("{}", self.describe(expiry));
            }
            guests.warned.insert(
                expiry.principal.clone(),
                recently.copied().unwrap_or_else(Instant::now),
            );
        }
        guests.due = due;
    }
}
