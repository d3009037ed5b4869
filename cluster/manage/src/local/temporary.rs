//! A single-node cluster in a temporary directory, for `farthing dev`.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rustix::process::{Pid, WaitOptions, waitpid};
use tempfile::TempDir;

use super::operate::{UpOptions, up};
use super::process::Identity;
use super::{Layout, Tethers, node_log, stop};
use crate::failure::{Code, Failure};

const NODE: u64 = 1;
const START_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_PERIOD: Duration = Duration::from_millis(250);
/// Another process can take a free port before the node binds it.
const START_ATTEMPTS: usize = 5;
const LOG_LINES: usize = 8;
/// Keeps the directory small, so that many instances fit on one disk.
const VARIABLES: &[(&str, &str)] = &[
    ("FARTHING_NODE_DISK_BALLAST_BYTES", "0"),
    ("FARTHING_NODE_LOG_SEGMENT_BYTES", "8388608"),
];

/// Dropping it kills the node and deletes its data. The node also stops if this process is killed.
#[derive(Debug)]
pub struct TemporaryNode {
    tethers: Arc<Tethers>,
    dir: TempDir,
}

impl TemporaryNode {
    /// Starts a node on free ports. It inherits no `FARTHING_*` variable. Cancelling the call cleans up.
    ///
    /// # Errors
    /// As [`up`], and [`Code::Io`] if the directory cannot be created.
    pub async fn start(node_bin: Option<&Path>) -> Result<Self, Failure> {
        let mut attempt = 1;
        loop {
            let node = Self::create()?;
            let options = UpOptions {
                nodes: Some(1),
                node_bin: node_bin.map(Path::to_owned),
                insecure: false,
                wait: START_TIMEOUT,
                tethers: Some(Arc::clone(&node.tethers)),
            };
            let Err(mut failure) = up(&node.layout(), &options).await else {
                return Ok(node);
            };
            let log = node.log_tail();
            if log.is_empty() {
                return Err(failure);
            }
            if attempt == START_ATTEMPTS || !log.contains("cannot listen on") {
                // The advice is to read the log, which is about to be deleted.
                failure.advice = None;
                return Err(failure.because(format!("the node's log ends with\n    {log}")));
            }
            attempt += 1;
        }
    }

    fn create() -> Result<Self, Failure> {
        let dir = tempfile::Builder::new()
            .prefix("farthing-dev-")
            .permissions(Permissions::from_mode(0o700))
            .tempdir()
            .map_err(|error| Failure::io("create a directory in", &std::env::temp_dir(), &error))?;
        Ok(Self {
            tethers: Arc::new(Tethers::isolated(VARIABLES)),
            dir,
        })
    }

    /// The cluster directory, as an absolute path.
    #[must_use]
    pub fn layout(&self) -> Layout {
        Layout::new(self.dir.path())
    }

    /// Waits until the node exits, and returns a failure with the end of its log.
    pub async fn exited(&self) -> Failure {
        let process = self.process();
        while process.as_ref().and_then(Identity::activity).is_some() {
            tokio::time::sleep(POLL_PERIOD).await;
        }
        Failure::new(Code::Process, "the node exited")
            .because(format!("its log ends with\n    {}", self.log_tail()))
    }

    fn process(&self) -> Option<Identity> {
        Identity::load(&self.layout().node_pid(NODE))
    }

    fn log_tail(&self) -> String {
        node_log::tail(&self.layout().node_log(NODE), LOG_LINES).join("\n    ")
    }
}

impl Drop for TemporaryNode {
    fn drop(&mut self) {
        stop::end_at_once(&self.layout(), [NODE]);
        // A container may have no init process to reap the node.
        if let Some(pid) = self.process().and_then(|node| Pid::from_raw(node.pid)) {
            let _ = waitpid(Some(pid), WaitOptions::NOHANG);
        }
    }
}
