//! `farthing backup verify`.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use farthing_backup::{Archive, Catalog, Place, check};

use super::shown::Verified;
use super::{Shown, Until};
use crate::failure::{Code, Failure};
use crate::local::restore::{RestoreOptions, failure, restore};
use crate::local::{Layout, NODE_BIN_VARIABLE};
use crate::output::Printer;

/// Verify a backup with a test restore.
///
/// Checks the checksums of every base backup and log object, and that the log after the newest base has no gap. Earlier
/// gaps are reported. Then restores the latest or given point into a temporary directory, checking rows, digests and
/// changes as a real restore does.
#[derive(Debug, Args)]
pub(in crate::cli) struct VerifyArgs {
    /// Backup directory or URL.
    #[arg(value_name = "DESTINATION")]
    place: String,
    #[command(flatten)]
    until: Until,
    /// Check only the manifests and that every file exists with its length.
    #[arg(long)]
    quick: bool,
    /// Scratch directory; needs twice the size of the state [default: the system temporary directory].
    #[arg(long, value_name = "DIR")]
    scratch: Option<PathBuf>,
    /// Node binary [default: farthing-node next to this binary, else on PATH].
    #[arg(long, env = NODE_BIN_VARIABLE, value_name = "FILE")]
    node_bin: Option<PathBuf>,
}

impl VerifyArgs {
    pub(super) async fn run(self, printer: Printer) -> Result<ExitCode, Failure> {
        let place = Place::open_existing(&self.place).map_err(failure)?;
        let catalog = Catalog::read(&place).await.map_err(failure)?;
        let findings = check(&place, &catalog, !self.quick)
            .await
            .map_err(failure)?;
        if catalog.bases.is_empty() && findings.wrong.is_empty() {
            let what = format!("there is no backup in {}", self.place);
            return Err(
                Failure::new(Code::NotFound, what).advise("take one with `farthing backup create`")
            );
        }

        let wrong = findings.wrong.first().cloned();
        let restored = match (&wrong, self.quick) {
            (None, false) => {
                let scratch = self.scratch.unwrap_or_else(std::env::temp_dir);
                let scratch = tempfile::tempdir_in(&scratch)
                    .map_err(|error| Failure::io("create a directory in", &scratch, &error))?;
                let options = RestoreOptions {
                    wanted: self.until.wanted(),
                    nodes: 1,
                    insecure: true,
                    node_bin: self.node_bin,
                };
                let layout = Layout::new(scratch.path());
                let shown = Shown::default();
                Some(restore(&layout, &place, &options, |step| shown.step(&step)).await?)
            }
            _ => None,
        };
        printer.print(&Verified::new(&catalog, findings, restored))?;
        match wrong {
            None => Ok(ExitCode::SUCCESS),
            Some(wrong) if matches!(Archive::read(&place).await, Ok(Some(_))) => Err(Failure::new(Code::CheckFailed, "the archive is not complete")
                .because(wrong)
                .advise("restore its objects from versioning or a copy; a new backup lacks the history that was pruned")),
            Some(wrong) => Err(Failure::new(Code::CheckFailed, "the backup is not complete")
                .because(wrong)
                .advise("run `farthing backup create`, which repairs shared files; other corrupt objects are reported until `farthing backup prune` removes their base")),
        }
    }
}
