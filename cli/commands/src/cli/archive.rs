//! `farthing archive`: moving old history to a backup destination, and reading it there.

use std::convert::Infallible;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand};
use farthing_backup::Place;
use farthing_client::archives::{ArchiveState, ArchivedRange};
use farthing_client::events::{CURSOR_NAMESPACE, Cursor};
use farthing_client::{Backoff, Client, RecordFlags, RecordItem, VERSION_ANY, ids};
use serde::Serialize;

use super::backup::Shown;
use super::cluster::Start;
use super::globals::Globals;
use super::values::{duration, moment_text};
use crate::connect;
use crate::failure::{Code, Failure};
use crate::local::NODE_BIN_VARIABLE;
use crate::local::archive::{CreateOptions, create, serve};
use crate::local::operate::UpOptions;
use crate::local::restore::failure;
use crate::output::{self, Align, Printer, Report, Table};

/// A shorter retention is more likely a missing unit than intended.
const RETENTION_MIN: Duration = Duration::from_secs(7 * 86_400);

#[derive(Debug, Subcommand)]
pub(super) enum ArchiveCommand {
    /// Set how much history the nodes keep. Older history is pruned once `archive create` or `backup follow --archive` has archived it.
    ///
    /// Older transfers can no longer be refunded, so choose more than your refund period. Needs `govern`.
    Retention {
        /// Such as 180d, or `off` to keep everything from now on.
        #[arg(value_name = "TIME", value_parser = retention)]
        retention: Duration,
        /// Allow less than 7 days, for a test.
        #[arg(long)]
        allow_short: bool,
    },
    /// Show the retention and where each archive is.
    List,
    /// Archive the history that is older than the retention, verify the archive with a restore, and then prune the nodes.
    ///
    /// Repeat an interrupted run to finish it. The archive is then the only copy of that history.
    Create {
        /// A bucket's URL, or a directory that holds this cluster's backup. It must hold the earlier archives.
        #[arg(value_name = "DESTINATION")]
        place: String,
        #[command(flatten)]
        check: CheckArgs,
    },
    /// Delete the cursor of a consumer that is gone, so that it no longer holds archiving back.
    ForgetCursor {
        /// As `archive list` shows it.
        name: String,
    },
    /// Download an archive into --dir and serve it read-only.
    ///
    /// Other commands then read it with the same --dir. Stop it with `farthing cluster down`.
    Serve {
        /// The archive's directory or URL, from `archive list` or an ARCHIVED error.
        #[arg(value_name = "LOCATION")]
        location: String,
        /// Disable TLS and authentication (loopback only).
        #[arg(long)]
        insecure: bool,
        #[command(flatten)]
        start: Start,
    },
}

/// Zero means off.
fn retention(text: &str) -> Result<Duration, String> {
    match text {
        "off" => Ok(Duration::ZERO),
        text => duration(text).and_then(|time| {
            if time.is_zero() {
                Err("use `off` to keep everything".to_owned())
            } else {
                Ok(time)
            }
        }),
    }
}

/// How an archive is verified.
#[derive(Debug, Args)]
pub(super) struct CheckArgs {
    /// Scratch directory for verifying an archive; needs twice the size of the state [default: the system temporary directory].
    #[arg(long, value_name = "DIR")]
    scratch: Option<PathBuf>,
    /// Node binary [default: farthing-node next to this binary, else on PATH].
    #[arg(long, env = NODE_BIN_VARIABLE, value_name = "FILE")]
    node_bin: Option<PathBuf>,
    /// Do not look for the archives up to this last change, because you have erased them.
    #[arg(long, default_value_t = 0, value_name = "SEQUENCE")]
    erased_through: u64,
}

impl CheckArgs {
    pub(super) fn options(self) -> CreateOptions {
        let mut options = CreateOptions::default();
        (options.scratch, options.node_bin) = (self.scratch, self.node_bin);
        options.erased_through = self.erased_through;
        options
    }
}

impl ArchiveCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        match self {
            Self::Retention {
                retention,
                allow_short,
            } => {
                let retention = Some(retention).filter(|time| !time.is_zero());
                if let Some(short) = retention.filter(|time| *time < RETENTION_MIN && !allow_short)
                {
                    let what = format!(
                        "a retention of {} is less than 7 days",
                        output::duration(short)
                    );
                    return Err(Failure::new(Code::Usage, what)
                        .advise("give a time such as 180d, or add --allow-short"));
                }
                let state = globals.connect().await?.set_retention(retention).await;
                printer.print(&Archives::from(state.map_err(connect::failure)?))?;
            }
            Self::List => {
                let state = globals.connect().await?.archives().await;
                printer.print(&Archives::from(state.map_err(connect::failure)?))?;
            }
            Self::ForgetCursor { name } => {
                let client = globals.connect().await?;
                forget_cursor(&client, &name).await?;
                printer.print(&Archives::from(
                    client.archives().await.map_err(connect::failure)?,
                ))?;
            }
            Self::Create { place, check } => {
                super::service::start_logs(Default::default());
                let client = globals.connect().await?;
                if client
                    .archives()
                    .await
                    .map_err(connect::failure)?
                    .retention_s
                    == 0
                {
                    return Err(Failure::new(
                        Code::Usage,
                        "the cluster has no retention, so it keeps everything",
                    )
                    .advise("set one with `farthing archive retention`"));
                }
                let made = create(
                    &client,
                    &Place::open_existing(&place).map_err(failure)?,
                    &check.options(),
                )
                .await?;
                output::tell(made.as_ref().map_or(
                    "no further history can be archived yet".to_owned(),
                    describe,
                ));
                printer.print(&Archives::from(
                    client.archives().await.map_err(connect::failure)?,
                ))?;
            }
            Self::Serve {
                location,
                insecure,
                start,
            } => {
                let (layout, shown) = (globals.layout(), Shown::default());
                let options = UpOptions {
                    insecure,
                    ..start.options()
                };
                let actions = serve(&layout, &location, &options, |step| shown.step(&step)).await?;
                drop(shown);
                printer.print(&actions)?;
                let dir = layout.dir().display();
                printer.say(&format!("Read it with `farthing --dir {dir} ...`, and stop it with `farthing --dir {dir} cluster down`."))?;
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}

async fn forget_cursor(client: &Client, name: &str) -> Result<(), Failure> {
    if !Cursor::open(client, name)
        .await
        .map_err(connect::failure)?
        .exists()
    {
        return Err(Failure::new(
            Code::NotFound,
            format!("there is no cursor {name:?}"),
        ));
    }
    let key = format!("cursor/{name}");
    let deletion = RecordItem {
        operation_id: ids::new(),
        expected_version: VERSION_ANY,
        namespace: CURSOR_NAMESPACE,
        flags: RecordFlags::DELETE,
        reserved: 0,
        key: key.as_bytes(),
        value: &[],
    };
    client
        .write_records(&[deletion])
        .await
        .map(drop)
        .map_err(connect::failure)
}

fn describe(archive: &ArchivedRange) -> String {
    format!(
        "archived: changes {} to {} in {}",
        archive.first_sequence, archive.last_sequence, archive.location
    )
}

/// Archives whenever `every`, or half the retention, has become due. A failure is reported and retried.
pub(super) async fn keep_archiving(
    client: Client,
    place: Place,
    mut options: CreateOptions,
    every: Option<Duration>,
    note_failure: impl Fn(),
) -> Infallible {
    const PAUSE_MIN: Duration = Duration::from_secs(1);
    const PAUSE_MAX: Duration = Duration::from_secs(600);
    let (mut backoff, mut has_warned) = (None, false);
    loop {
        let attempt = async {
            let retention = Duration::from_secs(
                client
                    .archives()
                    .await
                    .map_err(connect::failure)?
                    .retention_s,
            );
            if retention.is_zero() {
                return Ok(None);
            }
            options.span_min = every.unwrap_or(retention / 2).min(retention);
            create(&client, &place, &options).await.map(Some)
        };
        let attempt: Result<_, Failure> = attempt.await;
        let pause = (options.span_min / 10).clamp(PAUSE_MIN, PAUSE_MAX);
        let pause = match attempt {
            Ok(made) => {
                match made {
                    Some(Some(archive)) => output::tell(describe(&archive)),
                    None if !std::mem::replace(&mut has_warned, true) => {
                        output::tell("not archiving until `farthing archive retention` sets one")
                    }
                    _ => {}
                }
                backoff = None;
                pause
            }
            Err(error) => {
                note_failure();
                output::tell(format!("waiting to archive: {error}"));
                // An attempt can download the whole state.
                backoff
                    .get_or_insert_with(|| Backoff::between(pause, 36 * pause))
                    .next(None)
            }
        };
        tokio::time::sleep(pause).await;
    }
}

#[derive(Debug, Serialize)]
struct Row {
    first_sequence: u64,
    last_sequence: u64,
    until: u64,
    location: String,
}

#[derive(Debug, Serialize)]
struct Archives {
    retention_s: u64,
    sealed_sequence: u64,
    archived_sequence: u64,
    pruned_sequence: u64,
    seal_is_due: bool,
    blocking_cursor: String,
    archives: Vec<Row>,
}

impl From<ArchiveState> for Archives {
    fn from(state: ArchiveState) -> Self {
        let row = |it: ArchivedRange| Row {
            first_sequence: it.first_sequence,
            last_sequence: it.last_sequence,
            until: it.until,
            location: it.location,
        };
        Self {
            retention_s: state.retention_s,
            sealed_sequence: state.sealed_sequence,
            archived_sequence: state.archived_sequence,
            pruned_sequence: state.pruned_sequence,
            seal_is_due: state.seal_is_due,
            blocking_cursor: state.blocking_cursor,
            archives: state.archives.into_iter().map(row).collect(),
        }
    }
}

impl Report for Archives {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("first change", Align::Right),
            ("last change", Align::Right),
            ("until", Align::Left),
            ("location", Align::Left),
        ]);
        for row in &self.archives {
            table.row(vec![
                row.first_sequence.to_string(),
                row.last_sequence.to_string(),
                // Rounded up, so that the cluster has everything from the time shown.
                moment_text(row.until.next_multiple_of(1_000_000_000)),
                row.location.clone(),
            ]);
        }
        table
    }

    fn notes(&self) -> Vec<String> {
        let mut notes = vec![match self.retention_s {
            0 => "There is no retention: nothing further is archived.".to_owned(),
            seconds if seconds % 86_400 == 0 => format!("The retention is {}d.", seconds / 86_400),
            seconds => format!("The retention is {seconds}s."),
        }];
        if self.sealed_sequence > self.archived_sequence {
            notes.push(format!(
                "History is sealed up to change {}, and {}.",
                self.sealed_sequence,
                match self.seal_is_due {
                    true => "waits for its archive",
                    false => "stays on the nodes while the retention or a cursor needs it",
                }
            ));
        }
        if self.pruned_sequence < self.archived_sequence {
            notes.push(format!(
                "The nodes are pruning; one has reached change {}.",
                self.pruned_sequence
            ));
        }
        if !self.blocking_cursor.is_empty() {
            notes.push(format!(
                "Cursor {:?} holds archiving back: let its consumer catch up, or use `farthing archive forget-cursor`.",
                self.blocking_cursor
            ));
        }
        notes
    }
}
