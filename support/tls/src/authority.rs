//! An authority: makes certificates that the rest of this crate accepts, and lists of those that it shall accept no more.

use std::path::Path;
use std::time::{Duration, SystemTime};

use rcgen::{
    BasicConstraints, CertificateParams, CertificateRevocationListParams, DistinguishedName,
    DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyIdMethod, KeyPair, KeyUsagePurpose,
    PKCS_ECDSA_P256_SHA256, RevokedCertParams, SanType, SerialNumber,
};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use webpki::EndEntityCert;

use crate::acceptor::Whom;
use crate::credentials::CERTIFICATE;
use crate::dialer::{EDGE_NAME, NODE_NAME};
use crate::identity::{Identity, Principal};

/// Certificates count from so long before they are made: clocks differ.
const CLOCKS_DIFFER: Duration = Duration::from_secs(3_600);
/// How long an authority lasts, and a list of its revocations: ten years.
const AUTHORITY_VALIDITY: Duration = Duration::from_secs(10 * 365 * 24 * 3_600);

/// Why no certificate was made.
#[derive(Debug, thiserror::Error)]
pub enum AuthorityError {
    /// The key is none, or of another kind than the authority's.
    #[error("the key cannot be read: {0}")]
    Key(rcgen::Error),
    /// A name cannot stand in a certificate.
    #[error("invalid host name {name:?}")]
    Host {
        /// The name.
        name: String,
    },
    /// The authority is for nodes only.
    #[error("{0} is not a node, and this CA signs only nodes")]
    NotANode(Principal),
    /// Anything else.
    #[error(transparent)]
    Other(#[from] rcgen::Error),
}

/// A certificate with its key, both in PEM.
#[derive(Clone)]
pub struct Issued {
    /// The certificate.
    pub certificate: String,
    /// Its private key: whoever has it is the one whom the certificate names.
    pub key: String,
    /// The certificate's number at its authority, in hexadecimal digits.
    pub serial: String,
    /// From when on it counts.
    pub from: SystemTime,
    /// Until when.
    pub until: SystemTime,
}

/// Without the key, which no log may hold.
impl std::fmt::Debug for Issued {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter
            .debug_struct("Issued")
            .field("serial", &self.serial)
            .field("from", &self.from)
            .field("until", &self.until)
            .finish_non_exhaustive()
    }
}

/// The authority behind one kind of listener of one cluster.
#[derive(Debug)]
pub struct Authority {
    cluster_id: u128,
    whom: Whom,
    issuer: Issuer<'static, KeyPair>,
}

impl Authority {
    /// Makes a new one, with the certificate by which it is known.
    ///
    /// # Errors
    /// When the system gives no randomness.
    pub fn create(cluster_id: u128, whom: Whom) -> Result<(Self, Issued), AuthorityError> {
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
        let mut params = params(cluster_id, whom, &key);
        let (from, until) = validity(AUTHORITY_VALIDITY);
        (params.not_before, params.not_after) = (from.into(), until.into());
        let certificate = params.self_signed(&key)?;
        let issued = Issued {
            serial: serial(certificate.der()),
            certificate: certificate.pem(),
            key: key.serialize_pem(),
            from,
            until,
        };
        let issuer = Issuer::new(params, key);
        let authority = Self {
            cluster_id,
            whom,
            issuer,
        };
        Ok((authority, issued))
    }

    /// The one that has this key, in PEM.
    ///
    /// # Errors
    /// [`AuthorityError::Key`].
    pub fn of_key(cluster_id: u128, whom: Whom, key: &str) -> Result<Self, AuthorityError> {
        let key = KeyPair::from_pem(key).map_err(AuthorityError::Key)?;
        let issuer = Issuer::new(params(cluster_id, whom, &key), key);
        Ok(Self {
            cluster_id,
            whom,
            issuer,
        })
    }

    /// What signs, for certificates that [`Authority::issue`] does not make.
    #[must_use]
    pub fn issuer(&self) -> &Issuer<'static, KeyPair> {
        &self.issuer
    }

    /// A new certificate with a new key. A node's is good for listening, and between nodes for calling too; a client's for
    /// calling only, an edge's for both. `hosts` are names and addresses under which programs that know nothing of [`NODE_NAME`] reach a node.
    ///
    /// # Errors
    /// See [`AuthorityError`].
    pub fn issue(
        &self,
        principal: &Principal,
        hosts: &[String],
        valid_for: Duration,
    ) -> Result<Issued, AuthorityError> {
        let mut params = CertificateParams::default();
        let identity = Identity {
            cluster_id: self.cluster_id,
            principal: principal.clone(),
        };
        let uri = identity.to_string();
        params.subject_alt_names = vec![SanType::URI(uri.try_into()?)];
        let (server, client) = (
            ExtendedKeyUsagePurpose::ServerAuth,
            ExtendedKeyUsagePurpose::ClientAuth,
        );
        params.extended_key_usages = match (principal, self.whom) {
            (Principal::Node(_), Whom::Clients) => vec![server],
            (Principal::Node(_), Whom::Nodes) => vec![server, client],
            (Principal::Client(_), Whom::Clients) => vec![client],
            (Principal::Edge(_), Whom::Clients) => vec![server, client],
            (Principal::Client(_) | Principal::Edge(_), Whom::Nodes) => {
                return Err(AuthorityError::NotANode(principal.clone()));
            }
        };
        let own_name = match principal {
            Principal::Node(_) => Some(NODE_NAME),
            Principal::Edge(_) => Some(EDGE_NAME),
            Principal::Client(_) => None,
        };
        if let Some(own_name) = own_name {
            let own = std::iter::once(own_name).chain(hosts.iter().map(String::as_str));
            for name in own {
                params.subject_alt_names.push(host(name)?);
            }
        }
        params.distinguished_name = common_name(&principal.to_string());
        params.is_ca = IsCa::ExplicitNoCa;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.use_authority_key_identifier_extension = true;
        let (from, until) = validity(valid_for);
        (params.not_before, params.not_after) = (from.into(), until.into());
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
        let certificate = params.signed_by(&key, &self.issuer)?;
        Ok(Issued {
            serial: serial(certificate.der()),
            certificate: certificate.pem(),
            key: key.serialize_pem(),
            from,
            until,
        })
    }

    /// The list of revoked certificates, in PEM: all that are to be refused, not only new ones.
    ///
    /// # Errors
    /// When it cannot be signed.
    pub fn revocation_list<'a>(
        &self,
        serials: impl IntoIterator<Item = &'a str>,
    ) -> Result<String, AuthorityError> {
        let now = SystemTime::now();
        let revoked = |serial: &str| RevokedCertParams {
            serial_number: SerialNumber::from_slice(&bytes(serial)),
            revocation_time: now.into(),
            reason_code: None,
            invalidity_date: None,
        };
        let since = now
            .duration_since(SystemTime::UNIX_EPOCH)
            .unwrap_or_default();
        let list = CertificateRevocationListParams {
            this_update: now.into(),
            next_update: (now + AUTHORITY_VALIDITY).into(),
            crl_number: SerialNumber::from(since.as_secs()),
            issuing_distribution_point: None,
            revoked_certs: serials.into_iter().map(revoked).collect(),
            key_identifier_method: KeyIdMethod::Sha256,
        };
        Ok(list.signed_by(&self.issuer)?.pem()?)
    }
}

/// What an authority says of itself. Its name holds a part of its key's fingerprint: when one takes the place of another,
/// certificates and lists of both must be told apart.
fn params(cluster_id: u128, whom: Whom, key: &KeyPair) -> CertificateParams {
    let mut params = CertificateParams::default();
    let fingerprint = hex(&params.key_identifier(key));
    let whose = match whom {
        Whom::Clients => "clients",
        Whom::Nodes => "peers",
    };
    let name = format!(
        "Farthing {whose} {cluster_id:032x} {}",
        fingerprint.get(..8).unwrap_or_default()
    );
    params.distinguished_name = common_name(&name);
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

fn common_name(name: &str) -> DistinguishedName {
    let mut names = DistinguishedName::new();
    names.push(DnType::CommonName, name);
    names
}

fn host(name: &str) -> Result<SanType, AuthorityError> {
    if let Ok(address) = name.parse() {
        return Ok(SanType::IpAddress(address));
    }
    let wrong = || AuthorityError::Host {
        name: name.to_owned(),
    };
    rustls::pki_types::DnsName::try_from(name).map_err(|_| wrong())?;
    Ok(SanType::DnsName(name.try_into().map_err(|_| wrong())?))
}

/// Whole seconds, as certificates have them.
fn validity(valid_for: Duration) -> (SystemTime, SystemTime) {
    let since = SystemTime::now()
        .duration_since(SystemTime::UNIX_EPOCH)
        .unwrap_or_default();
    let now = SystemTime::UNIX_EPOCH + Duration::from_secs(since.as_secs());
    (now - CLOCKS_DIFFER, now + valid_for)
}

/// The number of the certificate in a folder, as [`Issued::serial`] has it; `None` when there is none.
#[must_use]
pub fn serial_in(folder: &Path) -> Option<String> {
    let certificate = CertificateDer::from_pem_file(folder.join(CERTIFICATE)).ok()?;
    Some(serial(&certificate))
}

fn serial(certificate: &CertificateDer<'_>) -> String {
    EndEntityCert::try_from(certificate).map_or_else(|_| String::new(), |it| hex(it.serial()))
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn bytes(hex: &str) -> Vec<u8> {
    let digits = hex.as_bytes().chunks(2);
    let byte = |pair: &[u8]| {
        let text = std::str::from_utf8(pair).ok()?;
        u8::from_str_radix(text, 16).ok()
    };
    digits.filter_map(byte).collect()
}
