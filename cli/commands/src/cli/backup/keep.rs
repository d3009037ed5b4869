//! `farthing backup create` and `follow`.

use std::sync::Mutex;
use std::time::Duration;

use clap::Args;
use farthing_backup::{Catalog, FollowOptions, Place, Told, follow, take};
use tokio_util::task::AbortOnDropHandle;

use super::super::globals::Globals;
use super::super::values::duration;
use super::shown::Bases;
use crate::cli::archive::{CheckArgs, keep_archiving};
use crate::cli::metrics::BackupMetrics;
use crate::display::Display;
use crate::failure::Failure;
use crate::local::restore::failure;
use crate::output::{self, Printer, bytes, count};

/// Take a base backup of the current state.
///
/// It includes all acknowledged writes. Files already in the destination are skipped, so an interrupted backup resumes.
#[derive(Debug, Args)]
pub(in crate::cli) struct CreateArgs {
    /// Backup directory or URL.
    #[arg(value_name = "DESTINATION")]
    place: String,
}

impl CreateArgs {
    pub(super) async fn run(self, globals: &Globals, printer: Printer) -> Result<(), Failure> {
        let place = Place::open(&self.place).map_err(failure)?;
        let client = globals.connect().await?;
        let display = Mutex::new(Display::new("taking", "bytes", 0));
        let base = take(&client, &place, |taken, all| {
            if let Ok(mut display) = display.lock() {
                display.show(taken, taken.saturating_mul(1_000) / all.max(1));
            }
        });
        let base = base.await.map_err(failure)?;
        drop(display);
        printer.print(&Bases::one(&base))
    }
}

/// Back up the log continuously, with periodic base backups, until SIGTERM or Ctrl-C.
///
/// Enables point-in-time restore up to a few seconds ago. Resumes after a crash or restart. If the cluster has purged
/// log entries that the backup lacks, it takes a new base backup.
#[derive(Debug, Args)]
pub(in crate::cli) struct FollowArgs {
    /// Backup directory or URL.
    #[arg(value_name = "DESTINATION")]
    place: String,
    /// Maximum upload delay, which bounds the data lost in a restore (RPO).
    #[arg(long, default_value = "5s", value_parser = duration, value_name = "TIME")]
    every: Duration,
    /// Interval between base backups. A restore replays the log from the latest one.
    #[arg(long, default_value = "24h", value_parser = duration, value_name = "TIME")]
    base_every: Duration,
    /// Number of base backups to retain [default: all].
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..))]
    keep: Option<u32>,
    /// Retain every restore point this recent, such as 30d. With --keep, both apply.
    #[arg(long, value_name = "TIME", value_parser = duration)]
    keep_for: Option<Duration>,
    /// Also archive the history that is older than `farthing archive retention`, and then prune it from the nodes.
    #[arg(long)]
    archive: bool,
    /// History in one archive, at most the retention [default: half the retention].
    #[arg(long, value_name = "TIME", value_parser = duration, requires = "archive")]
    archive_every: Option<Duration>,
    #[command(flatten)]
    check: CheckArgs,
    #[command(flatten)]
    pub(in crate::cli) resources: crate::cli::resources::Resources,
    #[command(flatten)]
    service: crate::cli::service::Flags,
}

impl FollowArgs {
    pub(super) async fn run(self, globals: &Globals, _: Printer) -> Result<(), Failure> {
        let place = match self.archive {
            true => Place::open_existing(&self.place),
            false => Place::open(&self.place),
        };
        let place = place.map_err(failure)?;
        if self.archive {
            crate::local::archive::check_directory(&place).await?;
        }
        let client = self.resources.connect_quietly(globals).await?;
        let options = FollowOptions {
            every: self.every,
            base_every: self.base_every,
            keep: self.keep.map(|keep| keep as usize),
        };
        let runtime = crate::cli::service::start_with(&self.service, &client).await?;
        let metrics = BackupMetrics::new(&Catalog::read(&place).await.map_err(failure)?);
        // A task of its own, so that verifying an archive never delays the log.
        let _archiving = self.archive.then(|| {
            let errors = metrics.errors.clone();
            let note_failure = move || {
                errors.inc();
            };
            AbortOnDropHandle::new(tokio::spawn(keep_archiving(
                client.clone(),
                place.clone(),
                self.check.options(),
                self.archive_every,
                note_failure,
            )))
        });
        let is_monitored = self.service.metrics.is_some();
        let is_current = || metrics.is_current(self.every + Duration::from_secs(60));
        let readiness = async {
            runtime.monitor.started(metrics.registry());
            loop {
                runtime.monitor.report("backup", !is_current());
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
        };
        let report = |told: Told<'_>| {
            metrics.update(&told);
            tell(told);
        };
        tokio::select! {
            ended = follow(&client, &place, &options, self.keep_for, &runtime.stop, &report) => ended.map_err(failure),
            never = metrics.track_age(&client), if is_monitored => match never {},
            never = readiness => never,
        }
    }
}

/// One line for each thing that was kept, on standard error.
fn tell(told: Told<'_>) {
    output::tell(match told {
        Told::Taking(..) | Told::Checked(None) => return,
        Told::Checked(Some(fault)) => format!("the latest point cannot be restored: {fault}"),
        Told::Base(base) => format!(
            "base: {} transfers up to change {}, {}",
            count(base.transfer_count),
            base.sequence,
            bytes(base.length())
        ),
        Told::Log(part) => format!(
            "log: entries {} to {}{}, {}",
            part.first,
            part.last,
            match part.sequence {
                0 => String::new(),
                sequence => format!(", up to change {sequence}"),
            },
            bytes(part.length)
        ),
        Told::Pruned(pruned) => format!(
            "removed: {} old bases, {}",
            pruned.bases,
            bytes(pruned.bytes)
        ),
        Told::Waiting(error) => format!("waiting: {error}"),
    });
}
