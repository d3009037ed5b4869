//! `farthing console`.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use farthing_backup::Place;
use farthing_client::Client;
use farthing_console::{Beside, TeamConsole};
use farthing_gateway::{Config, TlsFiles};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use super::gateway::cannot_start;
use super::globals::Globals;
use super::rails::registry;
use super::values::duration;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::local::restore;
use crate::output::{self, Printer};

/// Serve a read-only web console.
///
/// Shows accounts, transactions, reports, payouts, the treasury, events and nodes. By default it has this client's
/// permissions, and anyone with the printed URL has access. With --team, each person signs in with their own API key.
#[derive(Debug, Args)]
pub(super) struct ConsoleArgs {
    /// Listen address. Loopback only, unless --team is set.
    #[arg(long, default_value = "127.0.0.1:0", value_name = "ADDRESS")]
    listen: SocketAddr,
    /// Backup directory or URL, as for `farthing backup`.
    #[arg(long, value_name = "DESTINATION")]
    backups: Option<String>,
    /// Edge to show, HOST:PORT; repeatable.
    #[arg(long = "edge", value_name = "ADDRESS")]
    edges: Vec<String>,
    /// Rails file (TOML), to show opening hours and limits.
    #[arg(long, value_name = "FILE")]
    rails: Option<PathBuf>,
    /// Let each person sign in with an API key, and show what their role allows.
    #[arg(long)]
    team: bool,
    /// Serve HTTPS with this PEM certificate chain; reloaded every minute.
    #[arg(long, requires_all = ["team", "tls_key"], value_name = "FILE")]
    tls_certificate: Option<PathBuf>,
    /// The certificate's PEM private key.
    #[arg(long, requires = "tls_certificate", value_name = "FILE")]
    tls_key: Option<PathBuf>,
    /// Serve plain HTTP on any address, because a proxy terminates TLS. Browsers must still use HTTPS.
    #[arg(long, requires = "team")]
    allow_plaintext: bool,
    /// How long a session lasts after its sign-in.
    #[arg(long, default_value = "8h", value_parser = duration, requires = "team", value_name = "TIME")]
    session_lifetime: Duration,
    #[command(flatten)]
    pub(super) resources: super::resources::Resources,
}

impl ConsoleArgs {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        if self.team {
            return self.run_for_team(globals, printer).await;
        }
        if !self.listen.ip().is_loopback() {
            let what = format!("{} is not a loopback address", self.listen);
            return Err(Failure::new(Code::Usage, what)
                .because("without --team, the console has no TLS")
                .advise("use --team, or forward a port: ssh -L 8080:127.0.0.1:8080 HOST"));
        }
        let (client, beside) = self.connect(globals).await?;
        let failed = |error: std::io::Error| {
            let what = format!("cannot listen on {}", self.listen);
            Failure::new(Code::Process, what).because(error)
        };
        let listener = TcpListener::bind(self.listen).await.map_err(failed)?;
        let address = listener.local_addr().map_err(failed)?;
        let key = farthing_console::new_key().map_err(failed)?;
        printer.say(&format!("http://{address}/?key={key}"))?;
        output::tell("Open this address in a browser; Ctrl-C stops the console.");
        // Pages that are open keep a connection, which nobody waits for.
        tokio::select! {
            served = farthing_console::serve(
                listener, client, beside, key, std::future::pending(),
            ) => served.map_err(failed)?,
            () = interrupted() => {}
        }
        Ok(ExitCode::SUCCESS)
    }

    async fn run_for_team(self, globals: &Globals, printer: Printer) -> Result<ExitCode, Failure> {
        if self.session_lifetime < Duration::from_secs(1) {
            return Err(Failure::new(
                Code::Usage,
                "--session-lifetime must be at least 1s",
            ));
        }
        let mut config = Config::new(self.listen);
        let files = self.tls_certificate.clone().zip(self.tls_key.clone());
        config.tls = files.map(|(certificate, key)| TlsFiles { certificate, key });
        config.allow_plaintext = self.allow_plaintext;
        let console = TeamConsole::bind(config, self.session_lifetime).await;
        let console = console.map_err(cannot_start)?;
        let (client, beside) = self.connect(globals).await?;
        printer.say(&format!("{}/", console.url()))?;
        output::tell(
            "Sign in with a key from `farthing api-key create`; Ctrl-C stops the console.",
        );
        tokio::select! {
            () = console.run(client, beside, CancellationToken::new()) => {}
            () = interrupted() => {}
        }
        Ok(ExitCode::SUCCESS)
    }

    async fn connect(&self, globals: &Globals) -> Result<(Client, Beside), Failure> {
        let rails = self.rails.as_deref().map(registry).transpose()?;
        super::service::start_logs(Default::default());
        let client = self.resources.connect(globals).await?;
        let backups = self
            .backups
            .as_deref()
            .map(Place::open_existing)
            .transpose();
        let edges = self.edges.iter().map(|address| client.edge(address));
        let beside = Beside {
            backups: backups.map_err(restore::failure)?,
            edges: edges.collect::<Result<_, _>>().map_err(failure)?,
            rails: rails.unwrap_or_default(),
        };
        Ok((client, beside))
    }
}

/// Waits for Ctrl-C. Without that signal, the console runs until it is killed.
async fn interrupted() {
    if tokio::signal::ctrl_c().await.is_err() {
        std::future::pending::<()>().await;
    }
}
