//! A served archive refuses a time range that ends after it, because the result would look complete.
//!
//! The archive ends with its last transfer, and not when it was copied: the cluster can still import transfers with any later timestamp.

use chrono::SecondsFormat;
use farthing_proto::error::{FieldError, Reason, Refused};
use farthing_support::time::Zone;

use super::Context;
use crate::storage::Reader;

impl Context {
    /// Every read of a time range calls this with the last timestamp of the range, or `None` if it runs up to now.
    pub(crate) fn require_history_through(
        &self,
        reader: &Reader,
        last: Option<u64>,
    ) -> Result<(), Refused> {
        let newest = reader.applied().clock.transfer_timestamp;
        if !self.is_read_only() || last.is_some_and(|last| last <= newest) {
            return Ok(());
        }
        let end = Zone::UTC
            .local(newest + 1)
            .to_rfc3339_opts(SecondsFormat::Nanos, true);
        let message = format!(
            "this archive ends at {end}: end the range at that time or earlier, and read the rest from the next archive or the cluster"
        );
        Err(Refused {
            violations: vec![FieldError::new("until", "is after the end of the archive")],
            ..Refused::new(Reason::Archived, message)
        })
    }
}
