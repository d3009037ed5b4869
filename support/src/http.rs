//! The HTTP client for banks and webhooks.
//!
//! It uses no retries, redirects or proxies, so [`reqwest::Error::is_connect`] proves that a request was not sent. After any other
//! error from sending, the outcome is unknown. That includes `is_builder`, which a malformed `Location` response header can cause.

use std::error::Error as _;
use std::io;
use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use hyper_rustls::ConfigBuilderExt as _;
use reqwest::{Client, Response, redirect, retry};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

/// Builds an HTTP/1.1 client. On Linux, the kernel stops sending data that is unacknowledged after `tcp_user_timeout`.
///
/// # Errors
/// When the system's CA certificates cannot be read.
pub fn client(
    user_agent: &'static str,
    connect_timeout: Duration,
    tcp_user_timeout: Option<Duration>,
) -> io::Result<Client> {
    client_with(user_agent, connect_timeout, tcp_user_timeout, None, None)
}

/// Like [`client`], with PEM files: CAs that replace the system's, and a client certificate chain with its key.
///
/// # Errors
/// When a file cannot be read or used.
#[cfg_attr(not(target_os = "linux"), allow(unused_variables))]
pub fn client_with(
    user_agent: &'static str,
    connect_timeout: Duration,
    tcp_user_timeout: Option<Duration>,
    ca: Option<&Path>,
    identity: Option<(&Path, &Path)>,
) -> io::Result<Client> {
    let tls = rustls::ClientConfig::builder();
    let tls = match ca {
        Some(path) => {
            let mut roots = rustls::RootCertStore::empty();
            for certificate in certificates(path)? {
                roots
                    .add(certificate)
                    .map_err(|error| unusable(path, error))?;
            }
            tls.with_root_certificates(roots)
        }
        None => tls.with_native_roots()?,
    };
    let tls = match identity {
        Some((chain, path)) => {
            let key = PrivateKeyDer::from_pem_file(path).map_err(|error| unusable(path, error))?;
            tls.with_client_auth_cert(certificates(chain)?, key)
                .map_err(|error| unusable(path, error))?
        }
        None => tls.with_no_client_auth(),
    };
    let builder = Client::builder()
        .tls_backend_preconfigured(tls)
        .http1_only()
        .retry(retry::never())
        .redirect(redirect::Policy::none())
        .no_proxy()
        // With a short user timeout, one lost probe would abort a request that is waiting for its response.
        .tcp_keepalive(None)
        .tcp_keepalive_interval(None)
        .tcp_keepalive_retries(None)
        .user_agent(user_agent)
        .connect_timeout(connect_timeout);
    #[cfg(target_os = "linux")]
    let builder = builder.tcp_user_timeout(tcp_user_timeout);
    builder.build().map_err(io::Error::other)
}

fn certificates(path: &Path) -> io::Result<Vec<CertificateDer<'static>>> {
    let found = CertificateDer::pem_file_iter(path)
        .and_then(|all| all.collect::<Result<Vec<_>, _>>())
        .map_err(|error| unusable(path, error))?;
    if found.is_empty() {
        return Err(unusable(path, "no PEM certificate found"));
    }
    Ok(found)
}

fn unusable(path: &Path, error: impl std::fmt::Display) -> io::Error {
    io::Error::other(format!("{}: {error}", path.display()))
}

/// Reads a response body.
///
/// # Errors
/// When the body is truncated or longer than `bytes_max`.
pub async fn read_body(response: &mut Response, bytes_max: usize) -> Result<Bytes, String> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(describe)? {
        if body.len() + chunk.len() > bytes_max {
            return Err("length limit exceeded".to_owned());
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body.into())
}

/// Formats an error with its causes. Omits the URL, which may contain a token.
pub fn describe(error: reqwest::Error) -> String {
    let error = error.without_url();
    std::iter::successors(error.source(), |&cause| cause.source())
        .fold(error.to_string(), |text, cause| format!("{text}: {cause}"))
}
