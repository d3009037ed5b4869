//! Connects with the credentials in the servers' URLs, which async-nats ignores.

use std::path::PathBuf;

use async_nats::{Client, ConnectErrorKind, ConnectOptions, ServerAddr};
use farthing_sinks::Error;
use percent_encoding::percent_decode_str;

use super::ANSWER;

const ADVICE: &str = "use --credentials FILE, nats://USER:PASSWORD@HOST:PORT or nats://TOKEN@HOST:PORT, and percent-encode special characters";

/// Files for authentication and TLS.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Security {
    /// A `.creds` file with a user JWT and its seed.
    pub credentials: Option<PathBuf>,
    /// The servers' CA in PEM, instead of the system's.
    pub ca: Option<PathBuf>,
    /// A client certificate and its key, in PEM.
    pub client_certificate: Option<(PathBuf, PathBuf)>,
}

/// No error quotes a URL, because it may hold a secret.
pub(super) async fn connect(urls: &[String], files: &Security) -> Result<Client, Error> {
    let servers: Result<Vec<ServerAddr>, _> = urls.iter().map(|url| url.parse()).collect();
    let servers = servers.map_err(|_| Error::permanent("NATS: a server URL is invalid", ADVICE))?;
    let decode = |text: &str| percent_decode_str(text).decode_utf8_lossy().into_owned();
    let mut logins: Vec<_> = servers
        .iter()
        .filter_map(|it| Some((decode(it.username()?), it.password().map(decode))))
        .collect();
    logins.dedup();
    let mut options = match logins.as_slice() {
        [] => ConnectOptions::new(),
        [(token, None)] => ConnectOptions::with_token(token.clone()),
        [(user, Some(password))] => {
            ConnectOptions::with_user_and_password(user.clone(), password.clone())
        }
        _ => {
            return Err(Error::permanent(
                "NATS: the server URLs have different credentials",
                "use the same credentials for all servers",
            ));
        }
    };
    if let Some(path) = &files.credentials {
        let unusable = |error: std::io::Error| {
            Error::permanent(
                format!("NATS: cannot use {}: {}", path.display(), error.kind()),
                "use a .creds file with a user JWT and its seed",
            )
        };
        options = options.credentials_file(path).await.map_err(unusable)?;
    }
    if let Some(path) = &files.ca {
        options = options
            .require_tls(true)
            .add_root_certificates(path.clone());
    }
    if let Some((certificate, key)) = files.client_certificate.clone() {
        options = options
            .require_tls(true)
            .add_client_certificate(certificate, key);
    }
    let connected = options
        .name("farthing-sink")
        .request_timeout(Some(ANSWER))
        .connect(servers)
        .await;
    connected.map_err(|error| match error.kind() {
        ConnectErrorKind::AuthorizationViolation => {
            Error::permanent("NATS: the credentials are wrong or missing", ADVICE)
        }
        _ => Error::transient(format!("NATS: {error}")),
    })
}
