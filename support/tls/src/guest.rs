//! Somebody who has been let in, for as long as the connection lasts.

use std::sync::atomic::{AtomicBool, Ordering};
use std::task::Context;

use futures::task::AtomicWaker;
use rustls::pki_types::{CertificateDer, UnixTime};

use crate::expiry::Validity;
use crate::identity::Identity;

/// Somebody who has been let in: who it is, and whether its certificate is still good.
#[derive(Debug)]
pub struct Guest {
    identity: Identity,
    pub(crate) certificates: Vec<CertificateDer<'static>>,
    pub(crate) validity: Validity,
    /// Unix time of the handshake.
    pub(crate) admitted_s: u64,
    shown_out: AtomicBool,
    waker: AtomicWaker,
}

impl Guest {
    pub(crate) fn new(identity: Identity, certificates: Vec<CertificateDer<'static>>) -> Self {
        Self {
            identity,
            validity: Validity::of(&certificates),
            admitted_s: UnixTime::now().as_secs(),
            certificates,
            shown_out: AtomicBool::new(false),
            waker: AtomicWaker::new(),
        }
    }

    /// Who it is.
    #[must_use]
    pub fn identity(&self) -> &Identity {
        &self.identity
    }

    /// Whether the connection must end, because the certificate would not be accepted any more. The task is woken when
    /// that changes.
    pub fn must_leave(&self, context: &Context<'_>) -> bool {
        self.waker.register(context.waker());
        self.shown_out.load(Ordering::Acquire)
    }

    pub(crate) fn show_out(&self) {
        self.shown_out.store(true, Ordering::Release);
        self.waker.wake();
    }
}
