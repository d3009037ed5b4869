//! `farthing backup verify`.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use farthing_backup::{
    Archive, Base, Catalog, Error, Place, archive_faults, check, probe, with_described,
};

use super::shown::Verified;
use super::{Shown, Until};
use crate::failure::{Code, Failure};
use crate::local::archive::listed_in;
use crate::local::restore::{RestoreOptions, failure, restore};
use crate::local::{Layout, NODE_BIN_VARIABLE};
use crate::output::Printer;

/// Verify a backup with a test restore.
///
/// Checks the checksums of every base backup and log object, and that the log after the newest base has no gap. Earlier
/// gaps are reported. Then restores the latest or given point into a temporary directory, checking rows, digests and
/// changes as a real restore does. It also checks every archive of pruned history.
#[derive(Debug, Args)]
pub(in crate::cli) struct VerifyArgs {
    /// Backup directory or URL.
    #[arg(value_name = "DESTINATION")]
    place: String,
    #[command(flatten)]
    until: Until,
    /// Check only the manifests, that every file exists with its length, and that the latest point is readable.
    #[arg(long, conflicts_with_all = ["until_sequence", "until_time"])]
    quick: bool,
    /// Scratch directory; needs twice the size of the state [default: the system temporary directory].
    #[arg(long, value_name = "DIR")]
    scratch: Option<PathBuf>,
    /// Node binary [default: farthing-node next to this binary, else on PATH].
    #[arg(long, env = NODE_BIN_VARIABLE, value_name = "FILE")]
    node_bin: Option<PathBuf>,
    /// Do not look for the archives up to this last change, because you have erased them.
    #[arg(long, default_value_t = 0, value_name = "SEQUENCE")]
    erased_through: u64,
}

async fn is_archive(place: &Place) -> bool {
    matches!(
        Archive::read(place).await,
        Ok(Some(_)) | Err(Error::Cold { .. })
    )
}

impl VerifyArgs {
    pub(super) async fn run(self, printer: Printer) -> Result<ExitCode, Failure> {
        let place = Place::open_existing(&self.place).map_err(failure)?;
        let catalog = Catalog::read(&place).await.map_err(failure)?;
        let mut findings = check(&place, &catalog, !self.quick)
            .await
            .map_err(failure)?;
        if catalog.bases.is_empty() && catalog.cold.is_empty() && findings.wrong.is_empty() {
            let what = format!("there is no backup in {}", self.place);
            return Err(
                Failure::new(Code::NotFound, what).advise("take one with `farthing backup create`")
            );
        }

        // A full check meets cold storage in its restore.
        if self.quick && findings.wrong.is_empty() {
            match probe(&place, &catalog).await {
                // Cold storage is the usual place for an archive.
                Err(Error::Cold { object, .. }) if is_archive(&place).await => {
                    if !findings.cold.contains(&object) {
                        findings.cold.push(object);
                    }
                }
                probed => probed.map_err(failure)?,
            }
        }
        let wrong = findings.wrong.first().cloned();
        // A restore also finds the archives that were made after the newest base.
        let mut listed = catalog.bases.last().map(Base::archives).unwrap_or_default();
        let restored = match (&wrong, self.quick) {
            (None, false) => {
                let scratch = self.scratch.unwrap_or_else(std::env::temp_dir);
                let scratch = tempfile::Builder::new()
                    .permissions(Permissions::from_mode(0o700))
                    .tempdir_in(&scratch)
                    .map_err(|error| Failure::io("create a directory in", &scratch, &error))?;
                let options = RestoreOptions {
                    wanted: self.until.wanted(),
                    nodes: 1,
                    insecure: true,
                    node_bin: self.node_bin,
                };
                let layout = Layout::new(scratch.path());
                let shown = Shown::default();
                let made = restore(&layout, &place, &options, |step| shown.step(&step)).await?;
                listed = listed_in(&layout, options.node_bin.as_deref())?;
                Some(made)
            }
            _ => None,
        };
        let listed_at = restored.as_ref().map_or(0, |made| made.timestamp + 1);
        let listed = with_described(&place, listed, listed_at)
            .await
            .map_err(failure)?;
        let lost = archive_faults(&place, &listed, self.erased_through, !self.quick)
            .await
            .map_err(failure)?;
        findings.wrong.extend(lost.iter().cloned());
        printer.print(&Verified::new(&catalog, findings, restored))?;
        match wrong {
            None if lost.is_empty() => Ok(ExitCode::SUCCESS),
            None => Err(Failure::new(Code::CheckFailed, "the backup lacks archived history").because(lost.join("; "))),
            Some(wrong) if is_archive(&place).await => Err(Failure::new(Code::CheckFailed, "the archive is not complete")
                .because(wrong)
                .advise("restore its objects from versioning or a copy; a new backup lacks the history that was pruned")),
            Some(wrong) => Err(Failure::new(Code::CheckFailed, "the backup is not complete")
                .because(wrong)
                .advise("run `farthing backup create`, which repairs shared files; other corrupt objects are reported until `farthing backup prune` removes their base")),
        }
    }
}
