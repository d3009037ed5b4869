//! What somebody shows and trusts: a folder of PEM files, read whole and checked before it is used.

use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use rustls::RootCertStore;
use rustls::crypto::{CryptoProvider, ring};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, CertificateRevocationListDer, PrivateKeyDer, UnixTime};
use webpki::{EndEntityCert, KeyUsage};

use crate::identity::Identity;

/// Certificates of the authorities whose certificates are accepted. While one takes the place of another it holds both.
pub const AUTHORITY: &str = "ca.pem";
/// The own certificate, first, and those between it and the authority.
pub const CERTIFICATE: &str = "certificate.pem";
/// The private key of the own certificate.
pub const KEY: &str = "key.pem";
/// The authorities' lists of revoked certificates. It may be missing.
pub const REVOKED: &str = "revoked.pem";

const FILES: [&str; 4] = [AUTHORITY, CERTIFICATE, KEY, REVOKED];

/// A folder cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{path}: {why}")]
pub struct Error {
    /// The file or the folder.
    pub path: PathBuf,
    /// What is wrong with it.
    pub why: String,
}

/// When and with what length each file was written: another stamp, other files.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Stamp([Option<(i64, i64, u64, u64)>; FILES.len()]);

impl Stamp {
    pub(crate) fn of(folder: &Path) -> Self {
        Self(FILES.map(|name| {
            let file = fs::metadata(folder.join(name)).ok()?;
            Some((file.ctime(), file.ctime_nsec(), file.ino(), file.len()))
        }))
    }
}

/// What a certificate is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Usage {
    Server,
    Client,
}

/// What somebody shows and trusts.
#[derive(Debug)]
pub struct Credentials {
    pub(crate) identity: Identity,
    pub(crate) roots: Arc<RootCertStore>,
    pub(crate) revoked: Vec<CertificateRevocationListDer<'static>>,
    pub(crate) chain: Vec<CertificateDer<'static>>,
    pub(crate) key: PrivateKeyDer<'static>,
    pub(crate) certificate: PathBuf,
}

/// The one implementation of cryptography, named here so that no default of the process matters.
pub(crate) fn provider() -> Arc<CryptoProvider> {
    Arc::new(ring::default_provider())
}

impl Credentials {
    /// Reads a folder.
    ///
    /// # Errors
    /// The first file that is missing, cannot be read or does not hold what it should.
    pub fn read(folder: &Path) -> Result<Self, Error> {
        let mut credentials = Self::parse(
            folder,
            &read(folder, AUTHORITY)?,
            &read(folder, CERTIFICATE)?,
            &read(folder, KEY)?,
        )?;
        credentials.revoked = match read(folder, REVOKED) {
            Err(_) if !folder.join(REVOKED).exists() => Vec::new(),
            text => all(&text?, folder, REVOKED, "revocation list")?,
        };
        Ok(credentials)
    }

    /// Parses PEM texts. `folder` only names their source in errors.
    pub(crate) fn parse(
        folder: &Path,
        ca: &[u8],
        certificate: &[u8],
        key: &[u8],
    ) -> Result<Self, Error> {
        let authorities: Vec<CertificateDer<'static>> = all(ca, folder, AUTHORITY, "certificate")?;
        let mut roots = RootCertStore::empty();
        for authority in authorities {
            let added = roots.add(authority);
            added.map_err(|error| wrong(folder, AUTHORITY, &error))?;
        }
        let chain: Vec<CertificateDer<'static>> =
            all(certificate, folder, CERTIFICATE, "certificate")?;
        let identity = Identity::of(&chain[0]).map_err(|why| wrong(folder, CERTIFICATE, &why))?;
        let key = PrivateKeyDer::from_pem_slice(key)
            .map_err(|_| wrong(folder, KEY, &"no PEM private key found"))?;
        Ok(Self {
            identity,
            roots: Arc::new(roots),
            revoked: Vec::new(),
            chain,
            key,
            certificate: folder.join(CERTIFICATE),
        })
    }

    /// Whom the own certificate names.
    #[must_use]
    pub fn identity(&self) -> &Identity {
        &self.identity
    }

    /// Whether those who trust the same authorities will accept the own certificate after so much time; zero for now.
    pub(crate) fn check(&self, usage: Usage, after: Duration) -> Result<(), Error> {
        let wrong = |why: &dyn std::fmt::Display| Error {
            path: self.certificate.clone(),
            why: why.to_string(),
        };
        let certificate = EndEntityCert::try_from(&self.chain[0]).map_err(|error| wrong(&error))?;
        let now = SystemTime::now() + after;
        let since = now
            .duration_since(SystemTime::UNIX_EPOCH)
            .unwrap_or_default();
        let usage = match usage {
            Usage::Server => KeyUsage::server_auth(),
            Usage::Client => KeyUsage::client_auth(),
        };
        let checked = certificate.verify_for_usage(
            provider().signature_verification_algorithms.all,
            &self.roots.roots,
            &self.chain[1..],
            UnixTime::since_unix_epoch(since),
            usage,
            None,
            None,
        );
        match checked {
            Ok(_) => Ok(()),
            Err(webpki::Error::CertExpired { .. }) => Err(wrong(&"the certificate has expired")),
            Err(webpki::Error::CertNotValidYet { .. }) => Err(wrong(
                &"the certificate is not valid yet; check this machine's clock",
            )),
            Err(webpki::Error::UnknownIssuer) => Err(wrong(&format!(
                "the certificate is not signed by a CA in {AUTHORITY}"
            ))),
            Err(error) => Err(wrong(&format!(
                "the certificate is not valid for this use: {error}"
            ))),
        }
    }
}

/// Why certificate and key cannot be used together.
pub(crate) fn unfit(folder: &Path, error: &rustls::Error) -> Error {
    match error {
        rustls::Error::InconsistentKeys(_) => wrong(
            folder,
            KEY,
            &format!("the key does not match {CERTIFICATE}"),
        ),
        error => wrong(folder, CERTIFICATE, error),
    }
}

fn wrong(folder: &Path, name: &str, why: &dyn std::fmt::Display) -> Error {
    Error {
        path: folder.join(name),
        why: why.to_string(),
    }
}

fn read(folder: &Path, name: &str) -> Result<Vec<u8>, Error> {
    fs::read(folder.join(name)).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => wrong(folder, name, &"no such file"),
        _ => wrong(folder, name, &error),
    })
}

/// All parts of one kind in a file, which must have one.
fn all<T: PemObject>(text: &[u8], folder: &Path, name: &str, kind: &str) -> Result<Vec<T>, Error> {
    let parts: Result<Vec<T>, _> = T::pem_slice_iter(text).collect();
    match parts {
        Ok(parts) if !parts.is_empty() => Ok(parts),
        _ => Err(wrong(folder, name, &format!("no PEM {kind} found"))),
    }
}
