//! Follows decoded events: one per transaction, with names, metadata and resulting balances.

use std::collections::VecDeque;
use std::time::Duration;

pub use farthing_proto::decoded::{Kind as DecodedKind, SCHEMA as DECODED_EVENT_SCHEMA};
use farthing_proto::v1::decoded_events_client::DecodedEventsClient;
pub use farthing_proto::v1::{DecodedEvent, DecodedEventPage, PollDecodedEventsRequest};

use super::{Billing, unreadable};
use crate::{Consistency, Error};

const WAIT_MS: u32 = 5_000;
/// Prevents a busy loop if a node returns nothing without waiting.
const IDLE_PAUSE: Duration = Duration::from_millis(10);

impl Billing {
    /// Polls once. Continue after the page's `last_sequence`, also when it has no events.
    ///
    /// # Errors
    /// See [`Error`]. An unknown kind or account is an invalid field.
    pub async fn poll_decoded_events(
        &self,
        request: PollDecodedEventsRequest,
    ) -> Result<DecodedEventPage, Error> {
        // Long polls rotate over the nodes, so they neither stay on an isolated node nor occupy the connection for writes.
        let waits = request.wait_ms > 0;
        let route = if waits {
            Consistency::Stale
        } else {
            self.consistency
        };
        let mut last = request.after_sequence;
        let mut page = self
            .read(route, request, |channel, request| async move {
                DecodedEventsClient::new(channel)
                    .poll_decoded_events(request)
                    .await
            })
            .await?;
        if waits && page.last_sequence <= last {
            tokio::time::sleep(IDLE_PAUSE).await;
        }
        for event in &page.events {
            if event.sequence <= last {
                return Err(unreadable(format!(
                    "event {} follows event {last}",
                    event.sequence
                )));
            }
            last = event.sequence;
        }
        // A lagging node must not move the position back.
        page.last_sequence = page.last_sequence.max(last);
        Ok(page)
    }

    /// Follows the decoded events after `request.after_sequence`. The follower sets `wait_ms` itself.
    #[must_use]
    pub fn follow_decoded(&self, request: PollDecodedEventsRequest) -> DecodedFollower {
        DecodedFollower {
            billing: self.clone(),
            request: PollDecodedEventsRequest {
                wait_ms: WAIT_MS,
                ..request
            },
            buffer: VecDeque::new(),
        }
    }
}

/// Returns each decoded event once and in order, also across leader changes. It buffers one page.
#[derive(Debug)]
pub struct DecodedFollower {
    billing: Billing,
    /// The poll that follows the buffered events.
    request: PollDecodedEventsRequest,
    buffer: VecDeque<DecodedEvent>,
}

impl DecodedFollower {
    /// Waits for the next event; `None` after the request's `until_sequence`. Cancelling the call loses no event.
    ///
    /// # Errors
    /// A poll was refused, or no node responded within the client's deadline. Call again to resume.
    pub async fn next(&mut self) -> Result<Option<DecodedEvent>, Error> {
        while self.buffer.is_empty()
            && !(1..=self.request.after_sequence).contains(&self.request.until_sequence)
        {
            let page = self
                .billing
                .poll_decoded_events(self.request.clone())
                .await?;
            self.request.after_sequence = page.last_sequence;
            self.buffer = page.events.into();
        }
        Ok(self.buffer.pop_front())
    }

    /// The `after_sequence` that resumes with the first event not yet returned. Save it after handling an event.
    #[must_use]
    pub fn position(&self) -> u64 {
        self.buffer
            .front()
            .map_or(self.request.after_sequence, |event| event.sequence - 1)
    }
}
