//! `farthing sink run nats`.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use farthing_sinks::nats::{Config, JetStream, Security};

use super::With;
use super::flags::{RunFlags, place_name};
use crate::failure::Failure;

/// Publishes every event into a stream of NATS JetStream, where each is once.
///
/// Every message is published on condition that the one before it is the stream's last, so a crash, a retry or a second sink
/// cannot make an event come twice or be left out. Of two sinks one ends with FENCED. Where the sink goes on, the stream's
/// last message says.
///
/// The stream is this sink's alone: its subjects are PREFIX.> and nothing else, and it drops messages only by age (limits
/// retention, file storage; with a limit of size, discard new). That is checked every second.
#[derive(Debug, Args)]
pub(in crate::cli) struct NatsFlags {
    /// Comma-separated servers. Credentials are percent-encoded: nats://NAME:PASSWORD@HOST:PORT or
    /// nats://TOKEN@HOST:PORT. Pass them in the environment variable, not on the command line.
    #[arg(
        long,
        default_value = "nats://127.0.0.1:4222",
        value_delimiter = ',',
        hide_env_values = true,
        value_name = "URLS"
    )]
    server: Vec<String>,
    /// The stream.
    #[arg(long, default_value = "FARTHING", value_name = "NAME")]
    stream: String,
    /// Subject prefix, as in PREFIX.transfer.created.
    #[arg(long, default_value = "farthing", value_name = "PREFIX")]
    subject: String,
    /// Sink name, which identifies its cursor. A new sink with the same name takes over [default: derived from the client,
    /// the stream and the filters].
    #[arg(long, value_parser = place_name, value_name = "NAME")]
    name: Option<String>,
    /// Create the stream if missing, with this many replicas.
    #[arg(long, num_args = 0..=1, default_missing_value = "1", value_parser = clap::value_parser!(u8).range(1..=5), value_name = "REPLICAS")]
    create: Option<u8>,
    /// A .creds file with a user JWT and its seed.
    #[arg(long, value_name = "FILE")]
    credentials: Option<PathBuf>,
    /// The servers' CA in PEM; requires TLS.
    #[arg(long, value_name = "FILE")]
    tls_ca: Option<PathBuf>,
    /// A client certificate in PEM.
    #[arg(long, requires = "tls_key", value_name = "FILE")]
    tls_certificate: Option<PathBuf>,
    /// The key of the client certificate.
    #[arg(long, requires = "tls_certificate", value_name = "FILE")]
    tls_key: Option<PathBuf>,
    #[command(flatten)]
    pub(super) run: RunFlags,
}

impl NatsFlags {
    pub(super) async fn run(self, with: With) -> Result<ExitCode, Failure> {
        let config = Config {
            servers: self.server,
            stream: self.stream,
            subject: self.subject,
            create: self.create.map(usize::from),
        };
        let mut security = Security::default();
        security.credentials = self.credentials;
        security.ca = self.tls_ca;
        security.client_certificate = self.tls_certificate.zip(self.tls_key);
        let mut sink = JetStream::new(config, with.origin.clone())
            .with_security(security)
            .with_cursor(&with.client, self.name);
        with.run(&mut sink, &self.run).await
    }
}
