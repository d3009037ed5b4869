//! `jepsen damage`.

use std::fs::{File, TryLockError};
use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context, bail};
use clap::Args;
use rand::SeedableRng;
use rand::rngs::StdRng;

use crate::nemesis::{Edit, Zone};

/// Damage one file of a stopped node, as the nemeses do, to see what the node makes of it.
///
/// There is no way back. The same files and seed give the same damage. `farthing inspect --verify`
/// tells whether it is noticed; bytes that nothing refers to are harmless.
#[derive(Debug, Args)]
pub(super) struct Damage {
    /// The node's directory.
    dir: PathBuf,
    /// What is done.
    #[arg(long, value_enum)]
    edit: Edit,
    /// To which kind of file.
    #[arg(long, value_enum)]
    zone: Zone,
    /// Chooses the file and the place.
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

impl Damage {
    pub(super) fn run(&self) -> anyhow::Result<ExitCode> {
        let dir = self.dir.display();
        if !self.dir.join("node.meta").is_file() {
            bail!("{dir} is no node's directory: it has no node.meta");
        }
        // Held to the end, so that no node starts meanwhile.
        let lock = File::open(self.dir.join("LOCK")).with_context(|| format!("{dir}/LOCK"))?;
        match lock.try_lock() {
            Err(TryLockError::WouldBlock) => bail!("a node runs on {dir}: stop it first"),
            locked => locked?,
        }
        let mut random = StdRng::seed_from_u64(self.seed);
        let Some(path) = self.zone.file(&self.dir, &mut random) else {
            bail!("{dir} has no file of that zone: give the node more to do, or take another");
        };
        let done = self.edit.apply(self.zone, &path, &mut random);
        let how = done.with_context(|| path.display().to_string())?;
        writeln!(io::stdout(), "{}: {how}", path.display())?;
        Ok(ExitCode::SUCCESS)
    }
}
