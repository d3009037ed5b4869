//! `farthing gateway`.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use farthing_gateway::{Config, Error, Service, TlsFiles, WhenDown};
use farthing_support::machine;
use serde::Serialize;

use super::globals::Globals;
use super::resources::http_connections_max;
use super::service::StateFlags;
use super::values::duration;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{self, Printer, Report, Table};

/// Serve the HTTP/JSON API.
///
/// Requests authenticate with keys from `farthing api-key create`, so the gateway's own identity needs no role. It stores
/// no ledger data, and several can run side by side. It prints its URL and serves the OpenAPI document at /openapi.json.
#[derive(Debug, Args)]
pub(super) struct GatewayArgs {
    /// Listen address.
    #[arg(long, default_value = "127.0.0.1:8080", value_name = "ADDRESS")]
    listen: SocketAddr,
    /// Serve HTTPS with this PEM certificate chain; reloaded every minute.
    #[arg(long, requires = "tls_key", value_name = "FILE")]
    tls_certificate: Option<PathBuf>,
    /// The certificate's PEM private key.
    #[arg(long, requires = "tls_certificate", value_name = "FILE")]
    tls_key: Option<PathBuf>,
    /// Allow plain HTTP beyond loopback, for use behind a proxy that terminates TLS.
    #[arg(long)]
    allow_plaintext: bool,
    /// Maximum open connections; further ones wait. Event streams may use half [default: 512 per CPU as memory allows, from
    /// 1024 to 16384].
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..), value_name = "COUNT")]
    connections_max: Option<u32>,
    /// How long a client may idle, stop reading, or take to send its headers or body.
    #[arg(long, default_value = "30s", value_parser = duration, value_name = "TIME")]
    client_timeout: Duration,
    /// Log every request, without its URL, credentials or body. Server errors are always logged.
    #[arg(long)]
    access_log: bool,
    /// The edge that scores customers' payments, HOST:PORT. It must run with --risk and trust this gateway.
    #[arg(long, value_name = "ADDRESS")]
    scorer: Option<String>,
    /// What happens to such a payment when the scorer fails or times out.
    #[arg(
        long,
        value_enum,
        default_value = "refuse",
        requires = "scorer",
        value_name = "ACTION"
    )]
    scorer_down: ScorerDown,
    /// How long each call to the scorer may take.
    #[arg(long, default_value = "2s", value_parser = duration, requires = "scorer", value_name = "TIME")]
    scorer_timeout: Duration,
    /// Score only debits of accounts with this name prefix, such as users:. Repeatable [default: infer the customer].
    #[arg(long = "customer-prefix", requires = "scorer", value_name = "PREFIX")]
    customer_prefixes: Vec<String>,
    /// Refuse a customer's payment that has no `device_id` in its `risk_context`.
    #[arg(long, requires = "customer_prefixes")]
    require_scoring: bool,
    /// A client that may approve a flagged payment, such as client/support. Repeatable.
    #[arg(long = "reviewer", requires = "scorer", value_name = "PRINCIPAL")]
    reviewers: Vec<String>,
    #[command(flatten)]
    pub(super) state: StateFlags,
    #[command(flatten)]
    service: crate::cli::service::Flags,
}

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum ScorerDown {
    /// Respond with 503 and book nothing.
    Refuse,
    /// Book it without a score.
    Allow,
}

#[derive(Serialize)]
struct Listening {
    url: String,
}

impl Report for Listening {
    fn table(&self) -> Table {
        Table::pairs([("url", self.url.clone())])
    }

    fn prose(&self) -> Option<String> {
        Some(format!("{}\n", self.url))
    }
}

impl GatewayArgs {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let mut config = Config::new(self.listen);
        config.tls = self
            .tls_certificate
            .zip(self.tls_key)
            .map(|(certificate, key)| TlsFiles { certificate, key });
        config.allow_plaintext = self.allow_plaintext;
        config.connections_max = self.connections_max.map_or_else(
            || http_connections_max(machine::cpus(), machine::memory_bytes()),
            |count| count as usize,
        );
        config.client_timeout = self.client_timeout;
        config.access_log = self.access_log;
        let mut service = Service::bind(config).await.map_err(cannot_start)?;
        let (client, _position) = self.state.connect(globals).await?;
        tracing::info!(target: "resources", connections_max = service.connections_max(), "listening");
        if let Some(address) = &self.scorer {
            let edge = client
                .with_deadline(self.scorer_timeout)
                .edge(address)
                .map_err(failure)?;
            let when_down = match self.scorer_down {
                ScorerDown::Refuse => WhenDown::Refuse,
                ScorerDown::Allow => WhenDown::Allow,
            };
            let mut rules = farthing_gateway::ScoringRules::default();
            rules.customer_prefixes = self.customer_prefixes;
            rules.is_required = self.require_scoring;
            rules.reviewers = self.reviewers;
            service = service
                .with_scorer(edge, when_down)
                .with_scoring_rules(rules);
        }
        let runtime = super::service::start(&self.service).await?;
        printer.print(&Listening { url: service.url() })?;
        output::tell("The API is described at /openapi.json; Ctrl-C stops the gateway.");
        service
            .run_monitored(client, runtime.stop.clone(), &runtime.monitor)
            .await;
        Ok(ExitCode::SUCCESS)
    }
}

pub(super) fn cannot_start(error: Error) -> Failure {
    let text = error.to_string();
    match error {
        Error::Plaintext(_) => Failure::new(Code::Usage, text).advise(
            "pass --tls-certificate and --tls-key, or --allow-plaintext behind a TLS proxy",
        ),
        Error::Tls(_) => Failure::new(Code::Usage, text),
        _ => Failure::new(Code::Process, text),
    }
}
