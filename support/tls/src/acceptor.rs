//! The end that listens: lets in whoever shows a good certificate, and shows out whose certificate is good no more.

mod expiries;

use std::collections::HashMap;
use std::fmt;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, Instant};

use arc_swap::ArcSwap;
use rustls::client::danger::HandshakeSignatureValid;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{NoServerSessionStorage, WebPkiClientVerifier};
use rustls::version::TLS13;
use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, OtherError, ServerConfig,
    SignatureScheme,
};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::{Accept, TlsAcceptor};

use crate::credentials::{Credentials, Error, Stamp, Usage, provider, unfit};
use crate::expiry::{Expiry, Recent};
use crate::guest::Guest;
use crate::identity::{Identity, Principal};
use crate::revocation::Verifiers;

/// Between two looks at the files. A revocation counts after so much time at the latest, on open connections too.
const LOOK_PERIOD: Duration = Duration::from_secs(1);
/// Between two looks at those who are in, when the files have not changed: certificates expire.
const GUESTS_PERIOD: Duration = Duration::from_secs(60);
/// Expiring certificates that alarms name; the rest are counted.
const NAMED_MAX: usize = 10;

/// Whom a listener serves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Whom {
    /// Clients of the cluster.
    Clients,
    /// Its other nodes.
    Nodes,
}

impl Whom {
    fn includes(self, principal: &Principal) -> bool {
        match principal {
            Principal::Client(_) | Principal::Edge(_) => self == Self::Clients,
            Principal::Node(_) => self == Self::Nodes,
        }
    }
}

/// Accepts connections for one listener. Cheap to clone; all clones share what they know.
#[derive(Debug, Clone)]
pub struct Acceptor {
    inner: Arc<Inner>,
    /// Its listener speaks HTTP/1.1, not HTTP/2.
    is_http1: bool,
}

#[derive(Debug)]
struct Inner {
    folder: PathBuf,
    own: Identity,
    whom: Whom,
    current: ArcSwap<Current>,
    guests: Mutex<Guests>,
    trouble: Mutex<Option<String>>,
    /// When a refusal was logged last, and how many have not been since.
    refusal: Mutex<(Option<Instant>, u64)>,
}

/// What the files said when they were last read whole.
#[derive(Debug)]
struct Current {
    stamp: Stamp,
    config: Arc<ServerConfig>,
    verifier: Arc<Verifier>,
    credentials: Credentials,
}

#[derive(Debug)]
struct Guests {
    all: Vec<Weak<Guest>>,
    looked_at: Instant,
    recent: Recent,
    due: Vec<Expiry>,
    /// When each expiring certificate was last logged.
    warned: HashMap<Principal, Instant>,
}

impl Acceptor {
    /// Reads the folder of a listener of the node or edge `own`.
    ///
    /// # Errors
    /// What is wrong with the folder: a file, or a certificate that is not this node's, has expired or is not fit to listen
    /// with.
    pub fn open(folder: &Path, own: Identity, whom: Whom) -> Result<Self, Error> {
        let current = Current::read(folder, &own, whom)?;
        let acceptor = Self {
            inner: Arc::new(Inner {
                folder: folder.to_owned(),
                own,
                whom,
                current: ArcSwap::from_pointee(current),
                guests: Mutex::new(Guests {
                    all: Vec::new(),
                    looked_at: Instant::now(),
                    recent: Recent::default(),
                    due: Vec::new(),
                    warned: HashMap::new(),
                }),
                trouble: Mutex::new(None),
                refusal: Mutex::default(),
            }),
            is_http1: false,
        };
        acceptor.check_expiries();
        Ok(acceptor)
    }

    /// The same for a listener of HTTP/1.1: scrapers offer both, and go by what they are told.
    #[must_use]
    pub fn http1(&self) -> Self {
        Self {
            inner: Arc::clone(&self.inner),
            is_http1: true,
        }
    }

    /// Begins the handshake on an accepted connection. It goes on when it is polled, which whoever listens bounds in time.
    pub fn accept<S: AsyncRead + AsyncWrite + Unpin>(&self, stream: S) -> Accept<S> {
        let mut config = Arc::clone(&self.inner.current.load().config);
        if self.is_http1 {
            Arc::make_mut(&mut config).alpn_protocols = vec![b"http/1.1".to_vec()];
        }
        TlsAcceptor::from(config).accept(stream)
    }

    /// Who is at the other end of a connection after its handshake. It must leave when [`Guest::must_leave`] says so.
    ///
    /// # Errors
    /// When its certificate has ceased to be good meanwhile.
    pub fn admit<S>(&self, stream: &tokio_rustls::server::TlsStream<S>) -> io::Result<Arc<Guest>> {
        let (_, session) = stream.get_ref();
        let certificates = session.peer_certificates().unwrap_or_default().to_vec();
        let refused = |why: String| io::Error::new(io::ErrorKind::PermissionDenied, why);
        let first = certificates.first();
        let first = first.ok_or_else(|| refused("there is no certificate".to_owned()))?;
        let identity = Identity::of(first).map_err(refused)?;
        let guest = Arc::new(Guest::new(identity, certificates));
        // Noted first, checked then: whatever is read between the handshake and now, one of the two sees it.
        self.guests().all.push(Arc::downgrade(&guest));
        let verifier = Arc::clone(&self.inner.current.load().verifier);
        if !verifier.accepts(&guest.certificates) {
            return Err(refused("the certificate has been revoked".to_owned()));
        }
        self.guests().recent.note(&guest);
        Ok(guest)
    }

    /// Reads the files again if they have changed, and shows out whose certificate is good no more. When they cannot be
    /// used, what was read before stays.
    pub fn look(&self) {
        let inner = &*self.inner;
        let before = inner.current.load_full();
        let mut has_changed = false;
        if Stamp::of(&inner.folder) != before.stamp {
            match Current::read(&inner.folder, &inner.own, inner.whom) {
                Ok(current) => {
                    tracing::info!(folder = %inner.folder.display(), "certificates reloaded");
                    inner.current.store(Arc::new(current));
                    has_changed = true;
                    self.note(None);
                }
                Err(error) => self.note(Some(error.to_string())),
            }
        }
        self.check_expiries();
        let mut guests = self.guests();
        guests.all.retain(|guest| guest.strong_count() > 0);
        if !has_changed && guests.looked_at.elapsed() < GUESTS_PERIOD {
            return;
        }
        guests.looked_at = Instant::now();
        let all: Vec<Arc<Guest>> = guests.all.iter().filter_map(Weak::upgrade).collect();
        let verifier = Arc::clone(&inner.current.load().verifier);
        if has_changed {
            guests.recent.retain(|chain| verifier.accepts(chain));
        }
        drop(guests);
        let now_s = UnixTime::now().as_secs();
        // A client has many connections and one certificate.
        let mut verdicts: HashMap<&[CertificateDer<'static>], bool> = HashMap::new();
        for guest in &all {
            let chain = guest.certificates.as_slice();
            if !*verdicts
                .entry(chain)
                .or_insert_with(|| verifier.accepts(chain))
            {
                tracing::info!(who = %guest.identity(), "closing a connection: its certificate is no longer valid");
                guest.show_out();
            } else if inner.whom == Whom::Clients
                && guest.validity.needs_handshake(guest.admitted_s, now_s)
            {
                tracing::info!(who = %guest.identity(), "closing a connection to see whether its certificate was renewed");
                guest.show_out();
            }
        }
    }

    /// Looks every second. Never ends.
    pub async fn keep_looking(self) {
        loop {
            tokio::time::sleep(LOOK_PERIOD).await;
            let looking = self.clone();
            // Files, and a signature to check for each who is in.
            let _ = tokio::task::spawn_blocking(move || looking.look()).await;
        }
    }

    /// Logs why somebody was not let in, at most once a second: whoever causes it would otherwise also fill the log.
    pub fn note_refusal(&self, address: Option<SocketAddr>, why: &io::Error) {
        let mut noted = self.inner.refusal.lock();
        let noted = noted.as_deref_mut();
        let Ok((when, before)) = noted else { return };
        if when.is_some_and(|when: Instant| when.elapsed() < LOOK_PERIOD) {
            *before += 1;
            return;
        }
        tracing::info!(?address, %why, not_logged = *before, "connection rejected");
        (*when, *before) = (Some(Instant::now()), 0);
    }

    /// What a person must look at, in words.
    #[must_use]
    pub fn alarms(&self) -> Vec<String> {
        let trouble = self.lock_trouble().clone();
        let trouble = trouble
            .map(|why| format!("cannot reload certificates; using the previous ones: {why}"));
        let due = self.guests().due.clone();
        let named = due
            .iter()
            .take(NAMED_MAX)
            .map(|expiry| self.describe(expiry));
        let rest = (due.len() > NAMED_MAX).then(|| {
            format!(
                "{} more certificates expire soon; the log names them",
                due.len() - NAMED_MAX
            )
        });
        trouble.into_iter().chain(named).chain(rest).collect()
    }

    /// Remembers what is wrong, and logs it when it is news.
    fn note(&self, trouble: Option<String>) {
        let mut noted = self.lock_trouble();
        if let Some(why) = &trouble
            && noted.as_ref() != Some(why)
        {
            tracing::warn!(%why, "cannot reload certificates; using the previous ones");
        }
        *noted = trouble;
    }

    /// Nothing that can panic runs while these are held.
    fn guests(&self) -> MutexGuard<'_, Guests> {
        let guests = self.inner.guests.lock();
        guests.unwrap_or_else(PoisonError::into_inner)
    }

    fn lock_trouble(&self) -> MutexGuard<'_, Option<String>> {
        let trouble = self.inner.trouble.lock();
        trouble.unwrap_or_else(PoisonError::into_inner)
    }
}

impl Current {
    fn read(folder: &Path, own: &Identity, whom: Whom) -> Result<Self, Error> {
        // Before the files: should they change meanwhile, the next look reads them again.
        let stamp = Stamp::of(folder);
        let credentials = Credentials::read(folder)?;
        let wrong = |why: &dyn fmt::Display| Error {
            path: folder.to_owned(),
            why: why.to_string(),
        };
        if credentials.identity != *own {
            let found = &credentials.identity;
            return Err(wrong(&format!(
                "the certificate names {found}, expected {own}"
            )));
        }
        credentials.check(Usage::Server, Duration::ZERO)?;
        let provider = provider();
        // An authority need not have a list.
        let chain = Verifiers::new(&credentials.revoked, |list| {
            WebPkiClientVerifier::builder_with_provider(
                Arc::clone(&credentials.roots),
                Arc::clone(&provider),
            )
            .with_crls(list)
            .allow_unknown_revocation_status()
            .build()
        });
        let verifier = Arc::new(Verifier {
            chain: chain.map_err(|error| wrong(&error))?,
            cluster_id: own.cluster_id,
            whom,
        });
        let mut config = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&TLS13])
            .map_err(|error| wrong(&error))?
            .with_client_cert_verifier(Arc::clone(&verifier) as Arc<dyn ClientCertVerifier>)
            .with_single_cert(credentials.chain.clone(), credentials.key.clone_key())
            .map_err(|error| unfit(folder, &error))?;
        config.alpn_protocols = vec![b"h2".to_vec()];
        // Whoever resumes a session is not asked for its certificate again, revoked or not.
        config.session_storage = Arc::new(NoServerSessionStorage {});
        config.send_tls13_tickets = 0;
        Ok(Self {
            stamp,
            config: Arc::new(config),
            verifier,
            credentials,
        })
    }
}

/// Accepts certificates of the authorities that name somebody of this cluster whom the listener serves.
#[derive(Debug)]
struct Verifier {
    chain: Verifiers<dyn ClientCertVerifier>,
    cluster_id: u128,
    whom: Whom,
}

/// Why a certificate that is good as such is refused.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct NotServed(String);

impl Verifier {
    fn accepts(&self, certificates: &[CertificateDer<'static>]) -> bool {
        let Some((first, others)) = certificates.split_first() else {
            return false;
        };
        self.verify_client_cert(first, others, UnixTime::now())
            .is_ok()
    }

    fn check(&self, certificate: &CertificateDer<'_>) -> Result<(), String> {
        let identity = Identity::of(certificate)?;
        if identity.cluster_id != self.cluster_id {
            return Err(format!("{identity} belongs to another cluster"));
        }
        if !self.whom.includes(&identity.principal) {
            let whom = match self.whom {
                Whom::Clients => "clients",
                Whom::Nodes => "the cluster's nodes",
            };
            return Err(format!("this listener serves only {whom}, not {identity}"));
        }
        Ok(())
    }
}

impl ClientCertVerifier for Verifier {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.chain.plain.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        certificate: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        let verified = self.chain.verify(certificate, others, |it| {
            it.verify_client_cert(certificate, others, now)
        })?;
        self.check(certificate).map_err(|why| {
            let other = OtherError(Arc::new(NotServed(why)));
            rustls::Error::InvalidCertificate(CertificateError::Other(other))
        })?;
        Ok(verified)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.chain
            .plain
            .verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.chain
            .plain
            .verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.chain.plain.supported_verify_schemes()
    }
}
