//! File lists that exceed one message: the files a backup holds already, and its header.

use std::collections::HashSet;

use farthing_proto::error::{Reason, Refused};
use farthing_proto::limits::ITEMS_MAX;
use farthing_proto::v1::{BackupFile, BackupHeader, BackupRequest};
use futures::TryStreamExt as _;
use tonic::Streaming;

use super::{CHUNK_BYTES, TAKEN_WITHIN, failed};

/// More than a manifest can list. Further files are ignored, and so sent again.
const HELD_MAX: usize = 1_000_000;
/// No file of a snapshot has a longer name.
const NAME_BYTES_MAX: usize = 64;

#[derive(Default)]
pub(super) struct Held {
    source: String,
    files: HashSet<BackupFile>,
}

impl Held {
    pub(super) async fn read(mut pages: Streaming<BackupRequest>) -> Result<Self, Refused> {
        let mut held = Self::default();
        let late = |_| {
            Refused::new(
                Reason::Deadline,
                "timed out waiting for the list of held files",
            )
        };
        while let Some(page) = tokio::time::timeout(TAKEN_WITHIN, pages.try_next())
            .await
            .map_err(late)?
            .map_err(failed)?
        {
            let files = page
                .held
                .into_iter()
                .filter(|file| file.name.len() <= NAME_BYTES_MAX);
            held.files.extend(files.take(HELD_MAX - held.files.len()));
            held.source = page.held_source;
        }
        Ok(held)
    }

    /// Positions of the files to send.
    pub(super) fn missing(self, header: &BackupHeader) -> Vec<usize> {
        let is_held =
            |at: usize| self.source == header.source && self.files.contains(&header.files[at]);
        (0..header.files.len()).filter(|at| !is_held(*at)).collect()
    }
}

pub(super) fn split(mut header: BackupHeader) -> Vec<BackupHeader> {
    let mut pages = vec![];
    while header.files.len() > ITEMS_MAX || header.manifest.len() > CHUNK_BYTES {
        pages.push(BackupHeader {
            files: header
                .files
                .drain(..header.files.len().min(ITEMS_MAX))
                .collect(),
            manifest: header
                .manifest
                .split_to(header.manifest.len().min(CHUNK_BYTES)),
            ..BackupHeader::default()
        });
    }
    pages.push(header);
    pages
}
