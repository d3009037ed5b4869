//! Tells the sender of a snapshot which bytes its receiver still holds from an interrupted transfer.
//!
//! A release without this reports no files and skips none, so the transfer starts again.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use farthing_proto::peer::v1 as wire;
use farthing_proto::peer::v1::peer_client::PeerClient;
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::{Request, Status};

use super::aside;
use super::channel::Channel;
use crate::storage::{Manifest, Store};

/// A probe with this metadata key is answered with the held files.
const LIST_HELD_FILES: &str = "farthing-list-held-files";
/// The receiver looks at each of up to 671,088 files.
const LIST_TIMEOUT: Duration = Duration::from_secs(60);

/// Asks a receiver what it holds.
pub(super) async fn ask(
    client: &mut PeerClient<Channel>,
    mut request: Request<wire::ProbeRequest>,
) -> Result<Vec<wire::HeldFile>, Status> {
    let value = MetadataValue::from_static("1");
    request.metadata_mut().insert(LIST_HELD_FILES, value);
    let reply = tokio::time::timeout(LIST_TIMEOUT, client.probe(request)).await;
    let reply = reply.map_err(|_| Status::deadline_exceeded("listing held files timed out"))??;
    Ok(reply.into_inner().held)
}

pub(super) fn is_asked(metadata: &MetadataMap) -> bool {
    metadata.contains_key(LIST_HELD_FILES)
}

/// What this node holds.
pub(crate) async fn held_files(storage: Arc<dyn Store>) -> Result<Vec<wire::HeldFile>, Status> {
    let held = aside::run(move || storage.held_files()).await;
    let held = held.map_err(|error| Status::internal(error.to_string()))?;
    let files = held.into_iter().map(|held| wire::HeldFile {
        name: held.file.name,
        length: held.file.length,
        crc32c: held.file.crc32c,
        held_bytes: held.bytes,
    });
    Ok(files.collect())
}

/// For each file of the manifest, the bytes that need not be sent; empty if there are none.
pub(super) fn skipped(manifest: &Manifest, held: &[wire::HeldFile]) -> Vec<u64> {
    let held: HashMap<_, _> = held
        .iter()
        .map(|file| {
            (
                (file.name.as_str(), file.length, file.crc32c),
                file.held_bytes,
            )
        })
        .collect();
    let skipped = manifest.files.iter().map(|file| {
        let bytes = held.get(&(file.name.as_str(), file.length, file.crc32c));
        bytes.map_or(0, |bytes| file.length.min(*bytes))
    });
    let skipped: Vec<u64> = skipped.collect();
    match skipped.iter().any(|bytes| *bytes > 0) {
        true => skipped,
        false => vec![],
    }
}
