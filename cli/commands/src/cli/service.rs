//! Starts the logs, probes and signal handlers of long-running commands.

use std::io::ErrorKind;
use std::path::PathBuf;

use clap::{ArgMatches, Args};
use farthing_client::{Client, HistoryFile, Reason};
use farthing_support::logs;
pub(super) use farthing_support::service::Flags;
use farthing_support::service::{Error, Runtime};

use super::env::exported_cluster;
use super::globals::Globals;
use super::resources::Resources;
use crate::failure::{Code, Failure};

pub(super) fn start_logs(format: logs::Format) {
    logs::start(format, "warn,progress=info,access=info,resources=info");
}

/// Runs before the command, so that a failure to connect is logged in the same format.
pub(super) fn start_logs_of(matches: &ArgMatches) {
    if let Some((_, inner)) = matches.subcommand() {
        start_logs_of(inner);
    } else if let Ok(Some(format)) = matches.try_get_one("log_format") {
        start_logs(*format);
    }
}

pub(super) async fn start(flags: &Flags) -> Result<Runtime, Failure> {
    start_logs(flags.log_format);
    Runtime::start(flags).await.map_err(|error| match error {
        Error::NotLoopback(_) => Failure::new(Code::Usage, error.to_string()),
        _ => Failure::new(Code::Process, error.to_string()),
    })
}

/// Starts a service that is ready only while the cluster serves it.
pub(super) async fn start_with(flags: &Flags, client: &Client) -> Result<Runtime, Failure> {
    let mut runtime = start(flags).await?;
    let (monitor, client) = (runtime.monitor.clone(), client.clone());
    runtime.spawn(async move { monitor.watch("cluster", || client.check_ready()).await });
    Ok(runtime)
}

#[derive(Debug, Args)]
pub(super) struct StateFlags {
    /// Where the service remembers the cluster's history, so that it refuses another after a restart [default: systemd's
    /// state directory, else the local cluster's directory, else the identity folder].
    #[arg(long, env = "FARTHING_STATE_DIR", value_name = "DIR")]
    state_dir: Option<PathBuf>,
    #[command(flatten)]
    pub(super) resources: Resources,
}

impl StateFlags {
    /// Connects a client that refuses another history. Keep the file for as long as the service runs.
    pub(super) async fn connect(
        &self,
        globals: &Globals,
    ) -> Result<(Client, Option<HistoryFile>), Failure> {
        self.bind(self.resources.connect(globals).await?, globals)
            .await
    }

    /// Like [`StateFlags::connect`], for a client that is connected already.
    pub(super) async fn bind(
        &self,
        client: Client,
        globals: &Globals,
    ) -> Result<(Client, Option<HistoryFile>), Failure> {
        let is_local = globals.endpoints.is_empty() || exported_cluster(globals).is_some();
        let dir = self
            .state_dir
            .clone()
            .or_else(|| std::env::split_paths(&std::env::var_os("STATE_DIRECTORY")?).next())
            .or_else(|| is_local.then(|| globals.dir.clone()))
            .or(globals.way()?.identity);
        let (client, file) = match dir.map(|dir| client.with_history_in(&dir)) {
            Some(Ok((client, file))) => (client, Some(file)),
            Some(Err(error))
                if self.state_dir.is_some() || error.kind() == ErrorKind::InvalidData =>
            {
                return Err(Failure::new(Code::Io, error.to_string()));
            }
            _ => {
                tracing::warn!(
                    "no writable state directory: pass --state-dir, or this service accepts another history after a restart"
                );
                (client.with_history(0, 0), None)
            }
        };
        match client.lookup_ledgers(&[1]).await {
            Err(error) if error.reason() == Some(Reason::HistoryMismatch) => {
                Err(crate::connect::failure(error))
            }
            // The service itself waits out an outage.
            _ => Ok((client, file)),
        }
    }
}
