//! The node's id and its cluster's. Each comes from its setting, or else from the node's certificate.

use std::path::Path;

use farthing_proto::convert::id::{format_id, parse_id};
use farthing_tls::{Credentials, Principal};

use super::source::Source;

pub(super) struct Ids {
    pub(super) node_id: u64,
    pub(super) cluster_id: u128,
    /// The node id is the certificate's, so the other settings may be those of the node that it replaces.
    pub(super) is_certified: bool,
}

impl Ids {
    pub(super) fn read(source: &mut Source<'_>, certificates: Option<&Path>) -> Self {
        let node_id = source.optional::<u64>("node_id");
        if node_id == Some(0) {
            source.refuse("node_id", "must be at least 1");
        }
        let cluster_id = source.optional::<String>("cluster_id").map(|text| {
            match parse_id(&text) {
                Ok(0) => source.refuse("cluster_id", "must not be zero"),
                Ok(id) => return id,
                Err(error) => source.refuse("cluster_id", error),
            }
            0
        });
        let defaults = match certificates {
            _ if node_id.is_some() && cluster_id.is_some() => None,
            // A text alone is checked without the file system.
            Some(folder) if source.matches.is_some() => certified(folder)
                .map_err(|why| source.refuse("certificates", why))
                .ok(),
            _ => {
                if node_id.is_none() {
                    source.miss("node_id", "");
                }
                if cluster_id.is_none() {
                    source.miss("cluster_id", "");
                }
                None
            }
        };
        let ids = Self {
            node_id: node_id
                .or(defaults.as_ref().map(|ids| ids.node_id))
                .unwrap_or(1),
            cluster_id: cluster_id
                .or(defaults.as_ref().map(|ids| ids.cluster_id))
                .unwrap_or(0),
            is_certified: node_id.is_none() && defaults.is_some(),
        };
        if ids.is_certified {
            source.uses("node_id", ids.node_id);
        }
        if ids.cluster_id != 0 {
            source.uses("cluster_id", format_id(ids.cluster_id));
        }
        ids
    }
}

fn certified(folder: &Path) -> Result<Ids, String> {
    let credentials =
        Credentials::read(&folder.join("peers")).map_err(|error| error.to_string())?;
    let identity = credentials.identity();
    match identity.principal {
        Principal::Node(node_id) => Ok(Ids {
            node_id,
            cluster_id: identity.cluster_id,
            is_certified: true,
        }),
        _ => Err(format!(
            "the certificate is for {}, not for a node",
            identity.principal
        )),
    }
}
