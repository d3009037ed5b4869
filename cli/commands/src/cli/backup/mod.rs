//! `farthing backup`: keeping what a cluster has elsewhere, and making clusters out of it.

mod keep;
mod restore;
mod shown;
mod verify;

use std::process::ExitCode;
use std::sync::Mutex;

use clap::{Args, Subcommand};
use farthing_backup::{Catalog, Place, Retention, Wanted, prune};

use self::keep::{CreateArgs, FollowArgs};
use self::restore::RestoreArgs;
pub(in crate::cli) use self::shown::Restored;
use self::shown::{Bases, PrunedRow};
use self::verify::VerifyArgs;
use super::globals::Globals;
use super::values::{duration, end_moment};
use crate::display::Display;
use crate::failure::{Code, Failure};
use crate::local::restore::{Step, failure};
use crate::output::{self, Printer};

/// Where backups are, everywhere: a directory, or a URL such as s3://bucket/path, gs://bucket/path, az://container/path. Keys and
/// endpoints of object storage come from the environment: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION, AWS_ENDPOINT ...
#[derive(Debug, Subcommand)]
pub(super) enum BackupCommand {
    Create(CreateArgs),
    Follow(FollowArgs),
    /// List base backups and the log range after each.
    List {
        /// Backup directory or URL.
        #[arg(value_name = "DESTINATION")]
        place: String,
    },
    Verify(VerifyArgs),
    Restore(RestoreArgs),
    /// Delete old base backups and the files only they need.
    Prune {
        /// Backup directory or URL.
        #[arg(value_name = "DESTINATION")]
        place: String,
        /// Number of base backups to retain. The log is kept from the oldest of them.
        #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..), required_unless_present = "keep_for")]
        keep: Option<u32>,
        /// Retain every restore point this recent, such as 30d. With --keep, both apply.
        #[arg(long, value_name = "TIME", value_parser = duration)]
        keep_for: Option<std::time::Duration>,
    },
}

/// The moment that is wanted.
#[derive(Clone, Copy, Debug, Default, Args)]
struct Until {
    /// Restore up to this event sequence [default: the latest].
    #[arg(long, value_name = "SEQUENCE", value_parser = clap::value_parser!(u64).range(1..))]
    until_sequence: Option<u64>,
    /// Restore up to the end of this day (UTC), or to just before this time: 2026-11-23T04:00:00Z, or ns since 1970.
    #[arg(long, value_name = "TIME", value_parser = end_moment)]
    until_time: Option<u64>,
}

impl Until {
    fn wanted(self) -> Wanted {
        Wanted {
            sequence: self.until_sequence,
            timestamp: self.until_time,
        }
    }
}

impl BackupCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        super::service::start_logs(Default::default());
        match self {
            Self::Create(args) => args.run(globals, printer).await?,
            Self::Follow(args) => args.run(globals, printer).await?,
            Self::List { place } => {
                let place = Place::open_existing(&place).map_err(failure)?;
                let catalog = Catalog::read(&place).await.map_err(failure)?;
                printer.print(&Bases::of(&catalog))?;
                for base in &catalog.cold {
                    output::tell(format!("not listed: {} is in cold storage", base.object));
                }
            }
            Self::Verify(args) => return args.run(printer).await,
            Self::Restore(args) => args.run(globals, printer).await?,
            Self::Prune {
                place,
                keep,
                keep_for,
            } => {
                let place = Place::open_existing(&place).map_err(failure)?;
                let retention = Retention {
                    count: keep.map(|keep| keep as usize),
                    age: keep_for,
                };
                let pruned = prune(&place, retention).await.map_err(failure)?;
                printer.print(&PrunedRow::from(&pruned))?;
                if let Some(why) = pruned.refused {
                    return Err(Failure::new(Code::Io, "some old objects were not deleted")
                        .because(why)
                        .advise("the backup is intact; prune again when the lock has expired"));
                }
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}

/// Progress of a restore.
#[derive(Default)]
pub(super) struct Shown {
    fetching: Mutex<Option<Display>>,
    applying: Mutex<Option<Display>>,
}

impl Shown {
    pub(super) fn step(&self, step: &Step<'_>) {
        let (display, what, unit, done, permille) = match step {
            Step::Fetching(come, all) => {
                let permille = come.saturating_mul(1_000) / (*all).max(1);
                (&self.fetching, "fetching", "bytes", *come, permille)
            }
            // How much log there is, nobody knows before it is read.
            Step::Applying(made) => {
                self.fetching.lock().ok().and_then(|mut shown| shown.take());
                (&self.applying, "applying", "changes", made.sequence, 0)
            }
        };
        if let Ok(mut shown) = display.lock() {
            let shown = shown.get_or_insert_with(|| Display::new(what, unit, 0));
            shown.show(done, permille);
        }
    }
}
