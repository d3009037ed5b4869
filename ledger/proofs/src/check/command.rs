//! The command line `farthing-verify`.

use std::fs::File;
use std::io::{self, IsTerminal, Read, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _, Parser};

use super::report::{grouped, json};
use super::{Report, Status, verify_files};
use crate::Verifier;
use crate::export::Progress;

/// A file of keys is no longer than this, in bytes.
const KEY_FILE_BYTES_MAX: u64 = 1 << 20;

/// Verify a Farthing cluster's exported histories and proofs offline.
///
/// An export is valid if no line was altered, no event is missing between the first and the last, and a trusted key
/// signed them. Multiple exports must form one history, in the order given.
///
/// Exit status: 0 verified; 1 verification failed; 2 usage error or unreadable file.
#[derive(Debug, Parser)]
#[command(name = "farthing-verify", version)]
pub struct Command {
    /// A node's public key, as NAME+HASH+KEY. Get it from a trusted source other than the file's.
    #[arg(
        long = "key",
        value_name = "KEY",
        required_unless_present = "key_files"
    )]
    keys: Vec<Verifier>,
    /// File of trusted keys, one per line; blank lines and lines starting with # are ignored.
    #[arg(long = "key-file", value_name = "FILE")]
    key_files: Vec<PathBuf>,
    /// Verify each export on its own, not as one history.
    #[arg(long)]
    separate: bool,
    /// Print one JSON object instead of text.
    #[arg(long)]
    json: bool,
    /// Exports and proofs; `-` is standard input.
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
}

/// Runs the program. `version` is the text that `--version` prints.
#[must_use]
pub fn main(version: &'static str) -> ExitCode {
    // Clap ends the process with 2 by itself when the command line is wrong.
    let matches = Command::command().version(version).get_matches();
    let command = Command::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    match command.run(&mut io::stdout().lock(), &mut io::stderr()) {
        Ok(status) => ExitCode::from(status as u8),
        // Whoever reads has gone, or its disk is full; nobody must take that for a verdict.
        Err(error) => {
            drop(writeln!(
                io::stderr(),
                "farthing-verify: the result cannot be written: {error}"
            ));
            ExitCode::from(Status::Unreadable as u8)
        }
    }
}

impl Command {
    /// Checks the files, and says so: results to `out`, progress and mistakes to `err`.
    ///
    /// # Errors
    /// When `out` cannot be written.
    pub fn run(
        &self,
        out: &mut impl Write,
        err: &mut (impl Write + IsTerminal),
    ) -> io::Result<Status> {
        let keys = match read_keys(&self.keys, &self.key_files) {
            Ok(keys) => keys,
            Err(why) => {
                writeln!(err, "farthing-verify: {why}")?;
                return Ok(Status::Unreadable);
            }
        };
        let terminal = err.is_terminal();
        let outcomes = verify_files(&self.files, &keys, self.separate, |path, at| {
            if terminal {
                // A progress line that cannot be written is no reason to stop.
                drop(show(err, path, at));
            }
        });
        if terminal {
            write!(err, "\r\x1b[K")?;
        }
        if self.json {
            writeln!(out, "{}", json(&outcomes)?)?;
        } else {
            for outcome in &outcomes {
                write!(out, "{}", Report::new(outcome))?;
            }
        }
        out.flush()?;
        Ok(Status::of(&outcomes))
    }
}

/// Keys that were given, and those in files.
///
/// # Errors
/// Which file cannot be read or holds something that is no key, in words.
pub fn read_keys(keys: &[Verifier], files: &[PathBuf]) -> Result<Vec<Verifier>, String> {
    let mut keys = keys.to_vec();
    for path in files {
        let in_file = |why: &dyn std::fmt::Display| format!("{}: {why}", path.display());
        let mut text = String::new();
        File::open(path)
            .and_then(|file| file.take(KEY_FILE_BYTES_MAX).read_to_string(&mut text))
            .map_err(|error| in_file(&error))?;
        for (at, line) in text.lines().enumerate() {
            let line = line.trim();
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            let key = line
                .parse()
                .map_err(|error| in_file(&format_args!("line {}: {error}", at + 1)))?;
            keys.push(key);
        }
    }
    match keys.is_empty() && !files.is_empty() {
        true => Err("the key files contain no key".to_owned()),
        false => Ok(keys),
    }
}

fn show(err: &mut impl Write, path: &Path, at: Progress) -> io::Result<()> {
    let (events, mib) = (grouped(at.events), grouped(at.bytes >> 20));
    write!(err, "\r{}: {events} events, {mib} MiB", path.display())?;
    err.flush()
}
