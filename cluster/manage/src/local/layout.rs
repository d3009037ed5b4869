//! Names of files in a cluster's directory, and the description of the cluster that is kept there.

use std::fs;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use farthing_tls::Principal;
use serde::{Deserialize, Serialize};

use super::process::Identity;
use crate::certificates::{Certificates, OPERATOR};
use crate::connect::Way;
use crate::failure::{Code, Failure};

/// Version of `cluster.toml`.
const FORMAT_VERSION: u32 = 1;

/// Paths of a local cluster.
#[derive(Clone, Debug)]
pub struct Layout {
    dir: PathBuf,
}

/// What `cluster.toml` holds: identity and addresses, fixed when the cluster is made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Description {
    /// Version of this file's format.
    pub format_version: u32,
    /// The cluster's id, UUID text.
    pub cluster_id: String,
    /// Nodes and clients speak plaintext, as somebody said aloud when the cluster was made.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub insecure: bool,
    /// The nodes, by id.
    pub nodes: Vec<NodeEntry>,
}

/// One node of a local cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeEntry {
    /// Node id, from 1.
    pub id: u64,
    /// Where clients connect.
    pub client_address: SocketAddr,
    /// Where the other nodes connect.
    pub peer_address: SocketAddr,
    /// Where scrapers and probes connect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub admin_address: Option<SocketAddr>,
}

impl Description {
    pub(super) fn new(cluster_id: String, insecure: bool, nodes: Vec<NodeEntry>) -> Self {
        Self {
            format_version: FORMAT_VERSION,
            cluster_id,
            insecure,
            nodes,
        }
    }

    /// Client addresses of the nodes.
    #[must_use]
    pub fn endpoints(&self) -> Vec<String> {
        self.nodes
            .iter()
            .map(|node| node.client_address.to_string())
            .collect()
    }
}

/// Holds the directory's lock; dropping it releases the lock.
#[derive(Debug)]
pub struct LayoutLock {
    file: fs::File,
}

impl Drop for LayoutLock {
    fn drop(&mut self) {
        // Closing is not enough: a child that another thread is starting shares the open file, and with it the lock,
        // until it runs its program.
        let _ = self.file.unlock();
    }
}

impl Layout {
    /// The layout of a directory, which need not exist.
    pub fn new(dir: impl Into<PathBuf>) -> Self {
        Self { dir: dir.into() }
    }

    /// The cluster's directory.
    #[must_use]
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    fn description_path(&self) -> PathBuf {
        self.dir.join("cluster.toml")
    }

    /// Directory of a node, with its configuration, log and process id.
    #[must_use]
    pub fn node_dir(&self, id: u64) -> PathBuf {
        self.dir.join(format!("node-{id}"))
    }

    /// Data directory of a node: `data`, unless the operator has changed its configuration.
    pub(super) fn node_data(&self, id: u64) -> PathBuf {
        let text = fs::read_to_string(self.node_config(id)).unwrap_or_default();
        let config: toml::Table = text.parse().unwrap_or_default();
        let dir = config.get("dir").and_then(toml::Value::as_str);
        self.node_dir(id).join(dir.unwrap_or("data"))
    }

    /// Where the directory of a node goes when the node is no member any more. Its id is never used again.
    #[must_use]
    pub fn removed_node_dir(&self, id: u64) -> PathBuf {
        self.dir.join(format!("removed-node-{id}"))
    }

    /// The cluster's certificates.
    #[must_use]
    pub fn certificates(&self) -> Certificates {
        Certificates::new(self.dir.join("certs"))
    }

    /// The way to the cluster, for the tool itself.
    #[must_use]
    pub fn way(&self, description: &Description) -> Way {
        Way {
            endpoints: description.endpoints(),
            identity: self.operator(),
        }
    }

    /// The folder of the tool's own certificate, if there is one.
    #[must_use]
    pub fn operator(&self) -> Option<PathBuf> {
        let operator = Principal::Client(OPERATOR.to_owned());
        let folder = self.certificates().folder(&operator);
        folder.exists().then_some(folder)
    }

    /// Configuration of a node.
    #[must_use]
    pub fn node_config(&self, id: u64) -> PathBuf {
        self.node_dir(id).join("node.toml")
    }

    /// Process id and start time of a node.
    #[must_use]
    pub fn node_pid(&self, id: u64) -> PathBuf {
        self.node_dir(id).join("node.pid")
    }

    /// Process id of a node that runs or is paused; `None` when it is not there.
    #[must_use]
    pub fn pid(&self, id: u64) -> Option<i32> {
        let identity = Identity::load(&self.node_pid(id))?;
        identity.activity().map(|_| identity.pid)
    }

    /// Text log of a node.
    #[must_use]
    pub fn node_log(&self, id: u64) -> PathBuf {
        self.node_dir(id).join("node.log")
    }

    /// What a node printed when it began to listen.
    #[must_use]
    pub fn node_ready(&self, id: u64) -> PathBuf {
        self.node_dir(id).join("ready.json")
    }

    /// Reads the description; `None` when no cluster was made here.
    ///
    /// # Errors
    /// [`Code::Io`] when it cannot be read, [`Code::Usage`] when it is not a description of this version.
    pub fn description(&self) -> Result<Option<Description>, Failure> {
        Self::read(&self.description_path())
    }

    fn recovery_path(&self) -> PathBuf {
        self.dir.join("recovery.toml")
    }

    /// The cluster that one of these nodes is beginning on its own, from the moment that this was wanted until it is there.
    ///
    /// # Errors
    /// As [`Layout::description`].
    pub(super) fn recovery(&self) -> Result<Option<Description>, Failure> {
        Self::read(&self.recovery_path())
    }

    /// Notes it, so that an interrupted recovery goes on with the same id.
    pub(super) fn begin_recovery(&self, description: &Description) -> Result<(), Failure> {
        write_description(&self.recovery_path(), description)
    }

    /// Nothing has come of it.
    pub(super) fn forget_recovery(&self) -> Result<(), Failure> {
        let path = self.recovery_path();
        fs::remove_file(&path).map_err(|error| Failure::io("remove", &path, &error))
    }

    /// It is there: its description takes the place of the old cluster's.
    pub(super) fn end_recovery(&self) -> Result<(), Failure> {
        let (from, to) = (self.recovery_path(), self.description_path());
        fs::rename(&from, &to).map_err(|error| Failure::io("rename", &from, &error))
    }

    fn read(path: &Path) -> Result<Option<Description>, Failure> {
        let text = match fs::read_to_string(path) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(Failure::io("read", path, &error)),
        };
        let description: Description = toml::from_str(&text).map_err(|error| {
            Failure::new(
                Code::Usage,
                format!("{} is not a cluster description", path.display()),
            )
            .because(error.message())
            .advise("restore the file, or choose another directory with --dir")
        })?;
        if description.format_version != FORMAT_VERSION {
            return Err(Failure::new(
                Code::Usage,
                format!(
                    "{} has format version {}, expected {FORMAT_VERSION}",
                    path.display(),
                    description.format_version
                ),
            )
            .advise("use the farthing version that created the cluster, or a newer one"));
        }
        Ok(Some(description))
    }

    /// Reads the description of a cluster that must exist.
    ///
    /// # Errors
    /// [`Code::NoCluster`] when there is none, and as [`Layout::description`].
    pub fn existing(&self) -> Result<Description, Failure> {
        self.description()?.ok_or_else(|| {
            Failure::new(
                Code::NoCluster,
                format!("no cluster is configured in {}", self.dir.display()),
            )
            .because("it was never started there, or --dir is wrong")
            .advise("start one with `farthing cluster up`, or set --endpoints")
        })
    }

    /// Writes the description so that a crash leaves the old file or the new one.
    ///
    /// # Errors
    /// [`Code::Io`] when it cannot be written.
    pub fn save(
        &self,
        cluster_id: String,
        insecure: bool,
        nodes: Vec<NodeEntry>,
    ) -> Result<Description, Failure> {
        let description = Description::new(cluster_id, insecure, nodes);
        if !self.description_path().exists() {
            super::first_start::permit(self, &description)?;
        }
        self.write(&description)?;
        Ok(description)
    }

    /// The same for a description that was made before.
    pub(super) fn write(&self, description: &Description) -> Result<(), Failure> {
        write_description(&self.description_path(), description)
    }

    /// Takes the directory's lock, so that two commands do not start the same nodes. Held until dropped.
    ///
    /// # Errors
    /// [`Code::Busy`] when another command holds it, [`Code::Io`] when the directory cannot be made.
    pub fn lock(&self) -> Result<LayoutLock, Failure> {
        fs::create_dir_all(&self.dir)
            .map_err(|error| Failure::io("create the directory", &self.dir, &error))?;
        let path = self.dir.join("lock");
        let file = fs::OpenOptions::new()
            .create(true)
            .truncate(false)
            .write(true)
            .open(&path)
            .map_err(|error| Failure::io("open", &path, &error))?;
        match file.try_lock() {
            Ok(()) => Ok(LayoutLock { file }),
            Err(fs::TryLockError::WouldBlock) => Err(Failure::new(
                Code::Busy,
                format!("another command has locked {}", self.dir.display()),
            )
            .advise("wait for it to finish, then retry")),
            Err(fs::TryLockError::Error(error)) => Err(Failure::io("lock", &path, &error)),
        }
    }
}

fn write_description(path: &Path, description: &Description) -> Result<(), Failure> {
    let text = toml::to_string(description).map_err(|error| {
        Failure::new(Code::Internal, "cannot encode the cluster's description").because(error)
    })?;
    let text = format!(
        "# Generated by `farthing cluster`. Ports are assigned at creation and do not change.\n{text}"
    );
    write_whole(path, text.as_bytes())
}

/// Writes a file by way of a synced temporary one beside it.
///
/// # Errors
/// [`Code::Io`] naming the path.
pub(super) fn write_whole(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    farthing_support::files::replace(path, None, bytes)
        .map_err(|error| Failure::io("write", path, &error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn description_survives_writing_and_reading() {
        let dir = tempfile::tempdir().unwrap();
        let layout = Layout::new(dir.path());
        assert_eq!(layout.description().unwrap(), None);
        assert_eq!(layout.existing().unwrap_err().code, Code::NoCluster);
        let node = NodeEntry {
            id: 1,
            client_address: "127.0.0.1:4001".parse().unwrap(),
            peer_address: "127.0.0.1:4002".parse().unwrap(),
            admin_address: Some("127.0.0.1:4003".parse().unwrap()),
        };
        let saved = layout.save("an-id".into(), false, vec![node]).unwrap();
        assert_eq!(layout.existing().unwrap(), saved);
    }

    #[test]
    fn an_unknown_version_or_key_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let layout = Layout::new(dir.path());
        for text in [
            "format_version = 2\ncluster_id = \"x\"\nnodes = []\n",
            "format_version = 1\ncluster_id = \"x\"\nnodes = []\nmystery = 1\n",
        ] {
            fs::write(dir.path().join("cluster.toml"), text).unwrap();
            assert_eq!(layout.existing().unwrap_err().code, Code::Usage);
        }
    }

    #[test]
    fn the_lock_is_held_by_one() {
        let dir = tempfile::tempdir().unwrap();
        let layout = Layout::new(dir.path().join("new"));
        let held = layout.lock().unwrap();
        assert_eq!(layout.lock().unwrap_err().code, Code::Busy);
        let _of_a_child_being_started = held.file.try_clone().unwrap();
        drop(held);
        assert!(layout.lock().is_ok());
    }
}
