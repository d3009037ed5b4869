//! `farthing dev`.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use farthing_client::Client;
use farthing_client::access::{Member, Role};
use farthing_console::Beside;
use farthing_gateway::{Config, Service};
use serde::Serialize;
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

use super::globals::Globals;
use super::grant::Granted;
use super::member::assign;
use super::{api_key, gateway};
use crate::connect::connect;
use crate::failure::{Code, Failure};
use crate::local::{NODE_BIN_VARIABLE, TemporaryNode};
use crate::output::{self, Format, Report, Table};
use crate::roles::write;

/// What the API key may do: everything that an application needs, but no administration.
const PERMISSIONS: &str = "read,transfer,open_accounts,register_ledgers,use_records,follow,settle,manage_wallets,manage_payees,record_debt,backdate_usage,support";

/// Run a temporary node with the gateway and console, for development and tests.
///
/// Prints the addresses and an API key when ready; `-o json` prints them on one line. Runs until SIGINT, SIGTERM or SIGHUP,
/// then deletes its data. It never uses an existing cluster, and ignores --dir, --endpoints and --identity.
#[derive(Debug, Args)]
pub(super) struct DevArgs {
    /// The gateway's port on 127.0.0.1 [default: a free port].
    #[arg(long, value_name = "PORT")]
    gateway_port: Option<u16>,
    /// Also stop when standard input closes, so that a killed test process leaves nothing behind.
    #[arg(long)]
    end_with_stdin: bool,
    /// Node binary [default: farthing-node next to this binary, else on PATH].
    #[arg(long, env = NODE_BIN_VARIABLE, value_name = "FILE")]
    node_bin: Option<PathBuf>,
}

#[derive(Serialize)]
struct Ready {
    endpoints: Vec<String>,
    identity: PathBuf,
    ca: PathBuf,
    api_key: String,
    gateway: String,
    console: String,
    dir: PathBuf,
}

impl Report for Ready {
    fn table(&self) -> Table {
        Table::pairs([
            ("endpoints", self.endpoints.join(",")),
            ("identity", self.identity.display().to_string()),
            ("ca", self.ca.display().to_string()),
            ("api_key", self.api_key.clone()),
            ("gateway", self.gateway.clone()),
            ("console", self.console.clone()),
            ("dir", self.dir.display().to_string()),
        ])
    }

    /// Ignores the terminal's width, so that long values can be copied.
    fn prose(&self) -> Option<String> {
        Some(self.table().to_width(None, false))
    }

    fn notes(&self) -> Vec<String> {
        vec!["\nCtrl-C stops the node and deletes its data.".to_owned()]
    }
}

impl DevArgs {
    pub(super) async fn run(self, globals: &Globals) -> Result<ExitCode, Failure> {
        // The handlers are installed first, so that a signal during the start also cleans up.
        let mut interrupt = signal(SignalKind::interrupt()).map_err(failed)?;
        let mut terminate = signal(SignalKind::terminate()).map_err(failed)?;
        let mut hangup = signal(SignalKind::hangup()).map_err(failed)?;
        tokio::select! {
            biased;
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            _ = hangup.recv() => {}
            () = stdin_closed(), if self.end_with_stdin => {}
            served = Box::pin(self.serve(globals)) => served?,
        }
        Ok(ExitCode::SUCCESS)
    }

    async fn serve(&self, globals: &Globals) -> Result<(), Failure> {
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, self.gateway_port.unwrap_or(0)));
        let gateway = Service::bind(Config::new(address))
            .await
            .map_err(gateway::cannot_start)?;
        let console = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))
            .await
            .map_err(failed)?;
        let console_address = console.local_addr().map_err(failed)?;
        let console_key = farthing_console::new_key().map_err(failed)?;

        let node = TemporaryNode::start(self.node_bin.as_deref()).await?;
        let layout = node.layout();
        let way = layout.way(&layout.existing()?);
        let client = connect(&way, globals.deadline).await?;
        let identity = way
            .identity
            .ok_or_else(|| failed("the admin identity is missing"))?;
        let ready = Ready {
            endpoints: way.endpoints,
            ca: identity.join(farthing_tls::AUTHORITY),
            identity,
            api_key: create_key(&client).await?,
            gateway: gateway.url(),
            console: format!("http://{console_address}/?key={console_key}"),
            dir: layout.dir().to_owned(),
        };
        if globals.output.format() == Format::Json {
            let line = serde_json::to_string(&ready).map_err(failed)? + "\n";
            output::write_stdout(line.as_bytes())?;
        } else {
            globals.output.printer().print(&ready)?;
        }

        tokio::spawn(gateway.run(client.clone(), CancellationToken::new()));
        let console = farthing_console::serve(
            console,
            client,
            Beside::default(),
            console_key,
            std::future::pending(),
        );
        tokio::select! {
            served = console => served.map_err(failed),
            failure = node.exited() => Err(failure),
        }
    }
}

async fn create_key(client: &Client) -> Result<String, Failure> {
    let mut role = Role::new(Vec::new());
    let granted: Granted = PERMISSIONS.parse().map_err(failed)?;
    granted.add_to(&mut role, client).await?;
    write(client, "role/dev", Some(&role.write())).await?;
    let member = Member::new(vec!["dev".to_owned()], None);
    assign(client, "client/dev", member).await?;
    Ok(api_key::create(client, "client/dev".to_owned()).await?.key)
}

async fn stdin_closed() {
    // An input that cannot be read counts as closed.
    let _ = tokio::task::spawn_blocking(|| io::copy(&mut io::stdin(), &mut io::sink())).await;
}

fn failed(error: impl std::fmt::Display) -> Failure {
    Failure::new(Code::Process, "cannot run the development cluster").because(error)
}
