//! Questions that only the node program can answer, because it wrote the files or reads the settings: what its
//! configuration comes to, and what a directory holds. It is asked as a process and answers with JSON, so that the
//! answer is that of the program that would run, and this one needs none of its code.

use std::ffi::OsStr;
use std::io::{BufRead as _, BufReader, Read as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::failure::{Code, Failure};
use crate::local::binary;

/// The node program.
#[derive(Clone, Debug)]
pub struct NodeProgram {
    path: PathBuf,
}

impl NodeProgram {
    /// The program named, else the one that a local cluster would start.
    ///
    /// # Errors
    /// [`Code::Process`] when there is none.
    pub fn find(named: Option<&Path>) -> Result<Self, Failure> {
        let path = binary::find(named)?;
        Ok(Self { path })
    }

    /// Asks; the answer is read whatever the exit status is.
    ///
    /// # Errors
    /// [`Code::Usage`] when the program refuses its flags, [`Code::Process`] when it cannot be run or answers
    /// something else.
    pub fn ask<T: DeserializeOwned>(
        &self,
        arguments: impl IntoIterator<Item = impl AsRef<OsStr>>,
    ) -> Result<T, Failure> {
        let failed = |reason: &dyn std::fmt::Display| {
            Failure::new(
                Code::Process,
                format!("{} gave no valid response", self.path.display()),
            )
            .because(reason)
        };
        let output = Command::new(&self.path)
            .args(arguments)
            .stdin(Stdio::null())
            .output()
            .map_err(|error| failed(&error))?;
        let said = String::from_utf8_lossy(&output.stderr);
        if output.stdout.is_empty() && output.status.code() == Some(2) {
            let first = said.lines().next().unwrap_or_default();
            let what = first.trim_start_matches("error: ");
            return Err(Failure::new(Code::Usage, what)
                .advise(format!("see `{} --help`", self.path.display())));
        }
        serde_json::from_slice(&output.stdout).map_err(|error| {
            let last = said.lines().last().unwrap_or_default();
            failed(&format!("{}; {error} {last}", output.status))
                .advise("farthing and farthing-node must be the same version")
        })
    }

    /// Has a node's directory made. `folder` holds a local node's configuration; without it, the settings come from the
    /// environment. `told` hears of each line of progress.
    ///
    /// # Errors
    /// [`Code::Process`] when the program cannot be run or answers something else, otherwise why nothing was made.
    pub fn make(
        &self,
        folder: Option<&Path>,
        arguments: impl IntoIterator<Item = impl AsRef<OsStr>>,
        told: impl Fn(&Made),
    ) -> Result<Made, Failure> {
        let failed = |reason: &dyn std::fmt::Display| {
            let what = format!("{} returned no result", self.path.display());
            Failure::new(Code::Process, what).because(reason)
        };
        let mut command = Command::new(&self.path);
        if let Some(folder) = folder {
            command.args(["--config", "node.toml"]).current_dir(folder);
        }
        let mut child = command
            .args(arguments)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .map_err(|error| failed(&error))?;
        let mut last = String::new();
        // It answers once at the end, in a line: less than a pipe holds.
        for line in child.stderr.take().into_iter().map(BufReader::new) {
            for line in line.lines().map_while(Result::ok) {
                match line.strip_prefix("progress ").map(serde_json::from_str) {
                    Some(Ok(made)) => told(&made),
                    _ => last = line,
                }
            }
        }
        let mut answer = String::new();
        if let Some(mut stdout) = child.stdout.take() {
            let read = stdout.read_to_string(&mut answer);
            read.map_err(|error| failed(&error))?;
        }
        child.wait().map_err(|error| failed(&error))?;
        match serde_json::from_str(&answer) {
            Ok(Answer::Made(made)) => Ok(made),
            Ok(Answer::Refused { refused, what }) => Err(Failure::new(
                match refused.as_str() {
                    "taken" | "out_of_reach" => Code::Usage,
                    "in_use" => Code::Busy,
                    "io" => Code::Io,
                    _ => Code::CheckFailed,
                },
                what,
            )),
            Err(_) => Err(failed(&last)),
        }
    }
}

/// What a node's directory was made into: see `farthing-node restore`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)] // named as in the report of the node program, which says what each is
pub struct Made {
    pub cluster_id: String,
    pub node_id: u64,
    pub base_index: u64,
    pub entries: u64,
    pub log_index: u64,
    pub cut: bool,
    pub sequence: u64,
    pub timestamp: u64,
    pub digest: String,
    pub digests_compared: u64,
    pub account_count: u64,
    pub transfer_count: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kept: Option<String>,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Answer {
    Made(Made),
    Refused { refused: String, what: String },
}
