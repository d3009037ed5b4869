//! Who calls whom between nodes: written into every call, checked on every call.

use farthing_tls::Principal;
use tonic::metadata::MetadataMap;
use tonic::{Request, Status};

use crate::adapter::types::RaftVote;
use crate::listener::Caller;

/// Metadata of every peer call.
const CLUSTER_ID: &str = "farthing-cluster-id";
const FROM: &str = "farthing-from";
const TO: &str = "farthing-to";

/// Which node of which cluster this process is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Identity {
    pub cluster_id: u128,
    pub node_id: u64,
}

impl Identity {
    /// Writes who calls whom into outgoing metadata.
    pub(crate) fn stamp(&self, metadata: &mut MetadataMap, to: u64) {
        let values = [
            (CLUSTER_ID, format!("{:032x}", self.cluster_id)),
            (FROM, self.node_id.to_string()),
            (TO, to.to_string()),
        ];
        for (key, value) in values {
            if let Ok(value) = value.parse() {
                metadata.insert(key, value);
            }
        }
    }

    /// Refuses a call from another cluster or meant for another node: a reused address must not mix two clusters.
    pub fn check(&self, metadata: &MetadataMap) -> Result<u64, Status> {
        let text = |key: &str| {
            metadata
                .get(key)
                .and_then(|value| value.to_str().ok())
                .ok_or_else(|| {
                    Status::unauthenticated(format!(
                        "metadata {key} is missing: this is a peer listener"
                    ))
                })
        };
        let cluster_id = text(CLUSTER_ID)?;
        if u128::from_str_radix(cluster_id, 16) != Ok(self.cluster_id) {
            let why = format!(
                "this node belongs to cluster {:032x}, the caller to {cluster_id}",
                self.cluster_id
            );
            return Err(Status::failed_precondition(why));
        }
        let to = text(TO)?;
        if to.parse() != Ok(self.node_id) {
            let why = format!("this is node {}, the call is for node {to}", self.node_id);
            return Err(Status::failed_precondition(why));
        }
        text(FROM)?
            .parse()
            .map_err(|_| Status::unauthenticated("metadata farthing-from is not a node id"))
    }
}

/// Refuses a call in another node's name than that of the caller's certificate. Without TLS nobody vouches for anybody.
///
/// # Errors
/// `PERMISSION_DENIED`.
pub(crate) fn vouch(request: Request<()>) -> Result<Request<()>, Status> {
    let caller = request.extensions().get::<Caller>();
    let Some(identity) = caller.and_then(Caller::identity) else {
        return Ok(request);
    };
    let from = request.metadata().get(FROM);
    let from = from.and_then(|value| value.to_str().ok()?.parse().ok());
    match &identity.principal {
        Principal::Node(id) if from == Some(*id) => Ok(request),
        principal => Err(Status::permission_denied(format!(
            "the caller does not match its certificate, issued to {principal}"
        ))),
    }
}

/// Refuses a node that speaks for another: votes, appends and snapshots carry the sender's own vote. Whether the sender
/// is a member cannot be asked here, because a node that is behind may not know its leader's membership yet.
pub(crate) fn speaks_for_itself(from: u64, vote: &RaftVote) -> Result<(), Status> {
    let named = vote.leader_id.voted_for;
    if named == from {
        return Ok(());
    }
    Err(Status::permission_denied(format!(
        "node {from} claims to be node {named}"
    )))
}
