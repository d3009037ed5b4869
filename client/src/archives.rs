//! Moving old history out of the nodes. `farthing archive` makes these calls in the right order.

use std::time::Duration;

#[doc(hidden)]
pub use farthing_proto::archive::READ_ONLY_FILE;
use farthing_proto::v1::archives_client::ArchivesClient;
pub use farthing_proto::v1::{ArchiveState, ArchivedRange};
use farthing_proto::v1::{
    GetArchivesRequest, PruneHistoryRequest, SealHistoryRequest, SetRetentionRequest,
};

use crate::client::Client;
use crate::error::Error;
use crate::unary::Repeat;

impl Client {
    /// The retention, and where the archived history is.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn archives(&self) -> Result<ArchiveState, Error> {
        self.ask_any(GetArchivesRequest {}, |channel, request| async move {
            ArchivesClient::new(channel).get_archives(request).await
        })
        .await
    }

    /// Sets how much history the nodes keep, rounded up to seconds. `None` keeps everything from now on.
    ///
    /// # Errors
    /// See [`Error`]. It needs `govern` and feature level 4.
    pub async fn set_retention(&self, retention: Option<Duration>) -> Result<ArchiveState, Error> {
        let seconds = |time: Duration| {
            time.as_secs()
                .saturating_add((time.subsec_nanos() > 0).into())
                .max(1)
        };
        let request = SetRetentionRequest {
            retention_s: retention.map_or(0, seconds),
        };
        self.ask_leader(Repeat::Always, request, |channel, request| async move {
            ArchivesClient::new(channel).set_retention(request).await
        })
        .await
    }

    /// Makes the history that is older than the retention final, if it spans at least `span_min`. It deletes nothing.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn seal_history(&self, span_min: Duration) -> Result<ArchiveState, Error> {
        let request = SealHistoryRequest {
            span_min_s: span_min.as_secs(),
        };
        self.ask_leader(Repeat::Always, request, |channel, request| async move {
            ArchivesClient::new(channel).seal_history(request).await
        })
        .await
    }

    /// Makes every node delete the sealed history. Call it only after restoring and verifying the archive at `location`.
    ///
    /// # Errors
    /// [`Error::InvalidRequest`] unless the sealed history ends with `last_sequence`.
    pub async fn prune_history(
        &self,
        last_sequence: u64,
        location: &str,
    ) -> Result<ArchiveState, Error> {
        let request = PruneHistoryRequest {
            last_sequence,
            location: location.to_owned(),
        };
        self.ask_leader(Repeat::Always, request, |channel, request| async move {
            ArchivesClient::new(channel).prune_history(request).await
        })
        .await
    }
}
