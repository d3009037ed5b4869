//! The gateway's URL, credentials and connections.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::Uri;
use http_body_util::Full;
use hyper_rustls::{ConfigBuilderExt as _, HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::{ClientConfig, RootCertStore};

use crate::Error;
use crate::api_key::ApiKey;

/// Shorter than the gateway's default of 30 s, so that it does not close a connection during a request.
const IDLE_TIMEOUT: Duration = Duration::from_secs(20);
const IDLE_CONNECTIONS_MAX: usize = 16;

pub(super) type Http = Client<HttpsConnector<HttpConnector>, Full<Bytes>>;

#[derive(Debug)]
pub(super) struct Gateway {
    /// Without a trailing slash.
    pub(super) url: String,
    pub(super) api_key: ApiKey,
    pub(super) pooled: Http,
    /// For retries: when one idle connection has gone silent, the others often have too.
    pub(super) unpooled: Http,
}

impl Gateway {
    pub(super) fn new(url: &str, api_key: &str, ca: Option<&[u8]>) -> Result<Self, Error> {
        let is_https = check_url(url)?.scheme_str() == Some("https");
        let api_key = ApiKey::new(api_key);
        api_key.check()?;
        let tls = tls(is_https, ca).map_err(|error| Error::Identity {
            message: format!("the gateway's CA: {error}"),
        })?;
        let connector = HttpsConnectorBuilder::new()
            .with_tls_config(tls)
            .https_or_http()
            .enable_http1()
            .build();
        let http = |idle_max| {
            Client::builder(TokioExecutor::new())
                .pool_timer(TokioTimer::new())
                .pool_idle_timeout(IDLE_TIMEOUT)
                .pool_max_idle_per_host(idle_max)
                .build(connector.clone())
        };
        Ok(Self {
            url: url.trim_end_matches('/').to_owned(),
            api_key,
            pooled: http(IDLE_CONNECTIONS_MAX),
            unpooled: http(0),
        })
    }
}

/// Errors omit the URL, which may hold a password.
fn check_url(url: &str) -> Result<Uri, Error> {
    let uri = url
        .parse::<Uri>()
        .ok()
        .filter(|_| !url.contains(['@', '?', '#']));
    let uri = uri.ok_or_else(|| {
        Error::invalid(
            "url",
            "expected a URL without credentials, query or fragment",
        )
    })?;
    let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
    let is_loopback = host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
    match uri.scheme_str() {
        Some("https") => Ok(uri),
        Some("http") if is_loopback => Ok(uri),
        _ => Err(Error::invalid(
            "url",
            "expected https, or http on loopback, to protect the API key",
        )),
    }
}

fn tls(is_https: bool, ca: Option<&[u8]>) -> Result<ClientConfig, Box<dyn std::error::Error>> {
    // Without a named provider, rustls panics in an application that also enables another.
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let builder =
        ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
    let mut roots = RootCertStore::empty();
    match ca {
        Some(pem) => {
            for certificate in CertificateDer::pem_slice_iter(pem) {
                roots.add(certificate.map_err(|_| "malformed PEM")?)?;
            }
            if roots.is_empty() {
                return Err("no PEM certificate found".into());
            }
        }
        None if is_https => return Ok(builder.with_native_roots()?.with_no_client_auth()),
        None => {}
    }
    Ok(builder.with_root_certificates(roots).with_no_client_auth())
}
