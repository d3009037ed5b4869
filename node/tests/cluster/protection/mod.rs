//! What a node protects itself and its cluster from: full disks, slow disks, a state that differs, a log nobody reads.

#[cfg(feature = "failpoints")]
mod digests;
mod elections;
#[cfg(feature = "failpoints")]
mod fatal_entry;
pub(crate) mod full_disks;
mod init;
mod log_lines;
mod reads;
mod repair;
mod scrub;
#[cfg(feature = "failpoints")]
mod slow_disks;

use tonic::Request;

use crate::support::{Cluster, Node};

/// A message as node `from` would send it.
fn as_peer<T>(cluster: &Cluster, from: u64, to: &Node, message: T) -> Request<T> {
    let mut request = Request::new(message);
    for (key, value) in [
        (
            "farthing-cluster-id",
            format!("{:032x}", cluster.cluster_id),
        ),
        ("farthing-from", from.to_string()),
        ("farthing-to", to.id.to_string()),
    ] {
        request.metadata_mut().insert(key, value.parse().unwrap());
    }
    request
}
