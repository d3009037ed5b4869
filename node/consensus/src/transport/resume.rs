//! Tells the sender of a snapshot which bytes its receiver still holds from an interrupted transfer.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use farthing_proto::peer::v1 as wire;
use farthing_proto::peer::v1::resume_client::ResumeClient;
use tonic::{Request, Response, Status, Streaming};

use super::aside;
use super::channel::Channel;
use super::network::MESSAGE_BYTES_MAX;
use crate::storage::{HeldFile, ManifestFile, Store};

/// The receiver looks at each of up to 671,088 files.
const LIST_TIMEOUT: Duration = Duration::from_secs(60);

/// Asks a receiver what it holds.
pub(super) async fn ask(
    channel: Channel,
    request: Request<wire::ListHeldFilesRequest>,
) -> Result<wire::HeldFiles, Status> {
    let mut client = ResumeClient::new(channel).max_decoding_message_size(MESSAGE_BYTES_MAX);
    match tokio::time::timeout(LIST_TIMEOUT, client.list_held_files(request)).await {
        Err(_) => Err(Status::deadline_exceeded("listing held files timed out")),
        Ok(reply) => reply.map(Response::into_inner),
    }
}

/// Asks a peer for a checkpoint, without what this node holds.
pub(crate) async fn fetch_checkpoint(
    channel: Channel,
    request: Request<wire::ResumeCheckpointRequest>,
) -> Result<Streaming<wire::SnapshotChunk>, Status> {
    let mut client = ResumeClient::new(channel).max_decoding_message_size(MESSAGE_BYTES_MAX);
    client
        .resume_checkpoint(request)
        .await
        .map(Response::into_inner)
}

/// What this node holds.
pub(crate) async fn held_files(storage: Arc<dyn Store>) -> Result<wire::HeldFiles, Status> {
    aside::run(move || to_wire(&storage.held_files()))
        .await
        .map_err(|error| Status::internal(error.to_string()))
}

fn to_wire(held: &[HeldFile]) -> wire::HeldFiles {
    let names: Vec<&str> = held.iter().map(|held| held.file.name.as_str()).collect();
    wire::HeldFiles {
        names: names.join("/"),
        lengths: held.iter().map(|held| held.file.length).collect(),
        crc32cs: held.iter().map(|held| held.file.crc32c).collect(),
        held_bytes: held.iter().map(|held| held.bytes).collect(),
    }
}

/// For each file of a manifest, the bytes that need not be sent; empty if there are none.
pub(super) fn skipped(files: &[ManifestFile], held: &wire::HeldFiles) -> Vec<u64> {
    let identities = held.names.split('/').zip(&held.lengths).zip(&held.crc32cs);
    let held: HashMap<_, _> = identities.zip(&held.held_bytes).collect();
    let skipped = files.iter().map(|file| {
        let bytes = held.get(&((file.name.as_str(), &file.length), &file.crc32c));
        bytes.map_or(0, |bytes| file.length.min(**bytes))
    });
    let skipped: Vec<u64> = skipped.collect();
    match skipped.iter().any(|bytes| *bytes > 0) {
        true => skipped,
        false => vec![],
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use prost::Message as _;

    use super::*;

    #[test]
    fn the_largest_snapshot_resumes() {
        let file = |number: u32| ManifestFile {
            name: format!("{number:09}.sst"),
            length: 512 << 20,
            crc32c: number,
        };
        let mut files: Vec<_> = (0..671_088).map(file).collect();
        let held = |file: &ManifestFile| HeldFile::new(file.clone(), file.crc32c.into());
        let sent = to_wire(&files.iter().rev().map(held).collect::<Vec<_>>()).encode_to_vec();
        assert!(sent.len() < MESSAGE_BYTES_MAX);
        let received = farthing_proto::codec::decode(sent.into()).unwrap();

        files[1].crc32c = 0;
        files[2].length = 7;
        let expected: Vec<u64> = [0, 0, 0].into_iter().chain(3..671_088).collect();
        assert!(skipped(&files, &received) == expected);
    }
}
