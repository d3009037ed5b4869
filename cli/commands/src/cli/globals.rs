//! Flags that every command has.

use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use clap::{Args, ValueEnum};
use farthing_client::{Builder, Client, Consistency, Reason, parse_id};

use super::items::Freshness;
use super::values::duration;
use crate::connect::{self, Way};
use crate::failure::{Code, Failure};
use crate::local::Layout;
use crate::output::{Format, Printer};

/// The values of `--output`.
#[derive(Clone, Copy, Debug, Default, ValueEnum)]
pub(super) enum OutputFlag {
    /// Aligned columns.
    #[default]
    Table,
    /// One JSON value.
    Json,
    /// Comma-separated values with a header line; text is escaped for spreadsheets.
    Csv,
    /// CSV with the exact text, for scripts.
    CsvRaw,
}

impl OutputFlag {
    pub(super) const fn format(self) -> Format {
        match self {
            Self::Table => Format::Table,
            Self::Json => Format::Json,
            Self::Csv | Self::CsvRaw => Format::Csv,
        }
    }

    pub(super) fn printer(self) -> Printer {
        let printer = Printer::new(self.format());
        if matches!(self, Self::CsvRaw) {
            printer.raw()
        } else {
            printer
        }
    }
}

/// Flags that every command has.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Global options")]
pub(super) struct Globals {
    /// Output format.
    #[arg(
        short,
        long,
        global = true,
        value_enum,
        default_value_t,
        value_name = "FORMAT"
    )]
    pub(super) output: OutputFlag,
    /// Local cluster directory. Its nodes are the default endpoints.
    #[arg(
        long,
        global = true,
        default_value = "farthing-data",
        value_name = "DIR"
    )]
    pub(super) dir: PathBuf,
    /// Comma-separated node client addresses, HOST:PORT. One is enough to discover the rest.
    #[arg(long, global = true, value_delimiter = ',', value_name = "ADDRESSES")]
    pub(super) endpoints: Vec<String>,
    /// Folder with a client certificate and key from `farthing cert client` [default: that of client/admin in DIR, if
    /// present].
    #[arg(long, global = true, value_name = "FOLDER")]
    pub(super) identity: Option<PathBuf>,
    /// File with an API key. The command then has the roles and idempotency keys of that key's client.
    #[arg(long, global = true, value_name = "FILE")]
    pub(super) api_key_file: Option<PathBuf>,
    /// Timeout per request, such as 10s or 500ms.
    #[arg(long, global = true, default_value = "10s", value_parser = duration, value_name = "TIME")]
    pub(super) deadline: Duration,
    /// The connection that commands of one prompt share.
    #[arg(skip)]
    pub(super) kept: Kept,
}

/// A connection kept from one command to the next, while they ask for the same one. Clones share it.
#[derive(Clone, Debug, Default)]
pub(super) struct Kept(Arc<Mutex<Option<Connection>>>);

#[derive(Clone, Debug)]
struct Connection {
    /// What was asked for: the nodes that were given, or those of the cluster then, and as whom.
    way: Way,
    client: Client,
}

impl Kept {
    fn lock(&self) -> MutexGuard<'_, Option<Connection>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Globals {
    pub(super) fn layout(&self) -> Layout {
        Layout::new(&self.dir)
    }

    /// The way to the endpoints given, else to the local cluster.
    ///
    /// # Errors
    /// [`Code::NoCluster`] when there are neither. [`Code::Usage`] with an API key, which the caller would ignore.
    pub(super) fn way(&self) -> Result<Way, Failure> {
        if self.api_key_file.is_some() {
            return Err(
                Failure::new(Code::Usage, "this command cannot use an API key").advise(
                    "omit --api-key-file, and pass the client's certificate with --identity",
                ),
            );
        }
        self.certificate_way()
    }

    pub(super) fn certificate_way(&self) -> Result<Way, Failure> {
        let layout = self.layout();
        let endpoints = if self.endpoints.is_empty() {
            layout.existing()?.endpoints()
        } else {
            self.endpoints.clone()
        };
        let identity = self.identity.clone().or_else(|| layout.operator());
        Ok(Way {
            endpoints,
            identity,
        })
    }

    /// A client for answers as fresh as that: whoever asks any node needs no leader.
    ///
    /// # Errors
    /// As [`Globals::connect`].
    pub(super) async fn connect_for(&self, freshness: Freshness) -> Result<Client, Failure> {
        if freshness.consistency() == Consistency::Linearizable {
            return self.connect().await;
        }
        let client = self
            .certificate_way()?
            .client()
            .deadline(self.deadline)
            .build();
        self.with_api_key(client.map_err(connect::failure)?).await
    }

    /// A client of the cluster.
    ///
    /// # Errors
    /// As [`Globals::way`], and when no node answers.
    pub(super) async fn connect(&self) -> Result<Client, Failure> {
        self.with_api_key(self.connect_by_certificate().await?)
            .await
    }

    /// Fails if the cluster lacks the history position that is saved in `--dir`. Other faults are left to the command.
    pub(super) async fn check_history(&self) -> Result<(), Failure> {
        if !self.has_dir() {
            return Ok(());
        }
        let client = self.settings(&self.certificate_way()?)?.build();
        match client.map_err(connect::failure)?.lookup_ledgers(&[1]).await {
            Err(error) if error.reason() == Some(Reason::HistoryMismatch) => {
                Err(connect::failure(error))
            }
            _ => Ok(()),
        }
    }

    /// With `--endpoints`, the directory need not exist or be accessible.
    fn has_dir(&self) -> bool {
        std::fs::read_dir(&self.dir).is_ok()
    }

    /// The settings of a client that honours the history position in `--dir`, and advances that of the local cluster.
    fn settings(&self, way: &Way) -> Result<Builder, Failure> {
        let settings = way.client().deadline(self.deadline);
        if !self.has_dir() {
            return Ok(settings);
        }
        let local = self.layout().existing().ok();
        let owner = local.and_then(|cluster| parse_id(&cluster.cluster_id).ok());
        settings
            .last_seen_in(&self.dir, owner)
            .map_err(|error| Failure::new(Code::Io, error.to_string()))
    }

    async fn with_api_key(&self, client: Client) -> Result<Client, Failure> {
        let Some(path) = &self.api_key_file else {
            return Ok(client);
        };
        let text =
            std::fs::read_to_string(path).map_err(|error| Failure::io("read", path, &error))?;
        let key = text.trim_start_matches('\u{feff}').trim();
        // A wrong key fails here, before the command does anything.
        client
            .billing()
            .identify_key(key)
            .await
            .map_err(connect::failure)?;
        client.with_api_key(key).map_err(connect::failure)
    }

    async fn connect_by_certificate(&self) -> Result<Client, Failure> {
        let way = self.certificate_way()?;
        let kept = self.kept.lock().clone();
        if let Some(kept) = kept
            && kept.way == way
        {
            return Ok(kept.client.with_deadline(self.deadline));
        }
        let client = connect::connect_by(&way, self.settings(&way)?.connections(1)).await?;
        *self.kept.lock() = Some(Connection {
            way,
            client: client.clone(),
        });
        Ok(client)
    }
}
