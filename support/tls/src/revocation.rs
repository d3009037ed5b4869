//! Checks a certificate against every revocation list. webpki alone uses only the first list with the issuer's name.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{VerifierBuilderError, WebPkiServerVerifier};
use rustls::pki_types::{CertificateDer, CertificateRevocationListDer, ServerName, UnixTime};
use rustls::{CertificateError, DigitallySignedStruct, Error, SignatureScheme};

type List = CertificateRevocationListDer<'static>;

/// A verifier without lists, and one for each list with the identifier of the key that signed it.
#[derive(Debug)]
pub(crate) struct Verifiers<V: ?Sized> {
    pub(crate) plain: Arc<V>,
    lists: Vec<(Option<Vec<u8>>, Arc<V>)>,
}

impl<V: ?Sized> Verifiers<V> {
    pub(crate) fn new(
        lists: &[List],
        build: impl Fn(Option<List>) -> Result<Arc<V>, VerifierBuilderError>,
    ) -> Result<Self, VerifierBuilderError> {
        let lists = lists.iter().map(|list| {
            let signer = signer_of(list);
            build(Some(list.clone())).map(|verifier| (signer, verifier))
        });
        Ok(Self {
            plain: build(None)?,
            lists: lists.collect::<Result<_, _>>()?,
        })
    }

    /// A list that cannot be verified refuses the certificate, unless it names a key that signed no part of the chain.
    pub(crate) fn verify<T>(
        &self,
        leaf: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        check: impl Fn(&V) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let verified = check(&self.plain)?;
        for (signer, verifier) in &self.lists {
            let Err(error) = check(verifier) else {
                continue;
            };
            let is_unrelated = signer.is_some()
                && others.iter().chain([leaf]).all(|certificate| {
                    let own = signer_of(certificate);
                    own.is_some() && own != *signer
                });
            if !is_unrelated || error == CertificateError::Revoked.into() {
                return Err(error);
            }
        }
        Ok(verified)
    }
}

/// The authority key identifier of a certificate or a list. In both, the extensions end the signed part (RFC 5280).
fn signer_of(der: &[u8]) -> Option<Vec<u8>> {
    const OID: [u8; 5] = [0x06, 0x03, 0x55, 0x1d, 0x23];
    const KEY_IDENTIFIER_TAG: u8 = 0x80;
    let fields =
        |der: &[u8]| yasna::parse_der(der, |it| it.collect_sequence_of(|it| it.read_der())).ok();
    let wrapped = |der: &[u8]| {
        fields(
            yasna::parse_der(der, |it| it.read_tagged_der())
                .ok()?
                .value(),
        )
    };
    let extensions = wrapped(fields(fields(der)?.first()?)?.last()?)?;
    let extension = extensions
        .iter()
        .filter_map(|it| fields(it))
        .find(|it| it.first().is_some_and(|oid| *oid == OID))?;
    wrapped(extension.last()?)?
        .into_iter()
        .find(|it| it.first() == Some(&KEY_IDENTIFIER_TAG))
}

impl ServerCertVerifier for Verifiers<WebPkiServerVerifier> {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.verify(leaf, others, |it| {
            it.verify_server_cert(leaf, others, name, ocsp, now)
        })
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.plain
            .verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.plain
            .verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.plain.supported_verify_schemes()
    }
}
