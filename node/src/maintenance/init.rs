//! `farthing-node init`: creating a cluster as an explicit act.

use std::path::Path;

use serde_json::{Value, json};

use super::Error;
use crate::consensus::INIT_PERMIT;
use crate::{log, meta};

/// Writes the permit. The node may be running, and checks again that every initial member is empty.
pub(super) fn run(dir: &Path) -> Result<Value, Error> {
    if has_history(dir).map_err(Error::at(dir))? {
        return Err(Error::Refused(format!(
            "{} already has a history: the cluster exists",
            dir.display()
        )));
    }
    std::fs::create_dir_all(dir).map_err(Error::at(dir))?;
    meta::replace(dir, INIT_PERMIT, b"").map_err(Error::at(dir))?;
    Ok(json!({"dir": dir.display().to_string(), "init": true}))
}

fn has_history(dir: &Path) -> std::io::Result<bool> {
    if dir.join("members.meta").try_exists()? || dir.join("suspect.meta").try_exists()? {
        return Ok(true);
    }
    // A node writes its identity before its log, so look for them in the opposite order.
    if !dir.join("log").try_exists()? {
        return Ok(false);
    }
    let Some(identity) = meta::look(dir).0 else {
        return Ok(std::fs::read_dir(dir.join("log"))?.next().is_some());
    };
    let log = log::inspect::inspect(&dir.join("log"), identity.cluster_id, identity.node_id)?;
    let has_entries = log.state.is_some_and(|state| state.last.is_some());
    Ok(has_entries || log.vote.is_some() || log.damage.is_some())
}
