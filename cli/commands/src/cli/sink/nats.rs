//! `farthing sink run nats`.

use std::path::PathBuf;

use clap::Args;

use super::flags::{RunFlags, place_name};

/// Publishes every event into a stream of NATS JetStream, where each is once.
///
/// Every message is published on condition that the one before it is the stream's last, so a crash, a retry or a second sink
/// cannot make an event come twice or be left out. Of two sinks one ends with FENCED. Where the sink goes on, the stream's
/// last message says.
///
/// The stream is this sink's alone: its subjects are PREFIX.> and nothing else, and it drops messages only by age (limits
/// retention, file storage; with a limit of size, discard new). That is checked every second.
#[derive(Debug, Args)]
pub struct NatsFlags {
    /// Comma-separated servers. Credentials are percent-encoded: nats://NAME:PASSWORD@HOST:PORT or
    /// nats://TOKEN@HOST:PORT. Pass them in the environment variable, not on the command line.
    #[arg(
        long,
        default_value = "nats://127.0.0.1:4222",
        value_delimiter = ',',
        hide_env_values = true,
        value_name = "URLS"
    )]
    pub server: Vec<String>,
    /// The stream.
    #[arg(long, default_value = "FARTHING", value_name = "NAME")]
    pub stream: String,
    /// Subject prefix, as in PREFIX.transfer.created.
    #[arg(long, default_value = "farthing", value_name = "PREFIX")]
    pub subject: String,
    /// Sink name, which identifies its cursor. A new sink with the same name takes over [default: derived from the client,
    /// the stream and the filters].
    #[arg(long, value_parser = place_name, value_name = "NAME")]
    pub name: Option<String>,
    /// Create the stream if missing, with this many replicas.
    #[arg(long, num_args = 0..=1, default_missing_value = "1", value_parser = clap::value_parser!(u8).range(1..=5), value_name = "REPLICAS")]
    pub create: Option<u8>,
    /// A .creds file with a user JWT and its seed.
    #[arg(long, value_name = "FILE")]
    pub credentials: Option<PathBuf>,
    /// The servers' CA in PEM; requires TLS.
    #[arg(long, value_name = "FILE")]
    pub tls_ca: Option<PathBuf>,
    /// A client certificate in PEM.
    #[arg(long, requires = "tls_key", value_name = "FILE")]
    pub tls_certificate: Option<PathBuf>,
    /// The key of the client certificate.
    #[arg(long, requires = "tls_certificate", value_name = "FILE")]
    pub tls_key: Option<PathBuf>,
    #[command(flatten)]
    #[allow(missing_docs)] // clap would show them
    pub run: RunFlags,
}
