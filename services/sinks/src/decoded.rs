//! Decoded events as a source. Their sequences increase, with gaps.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use farthing_client::Client;
use farthing_client::billing::{Billing, DecodedEvent, DecodedEventPage, PollDecodedEventsRequest};
use farthing_client::events::EventKind;
use tokio::task::JoinSet;

use crate::source::{from_client, poll_newest};
use crate::{Delivery, Error, Events, Origin, Source};

/// Short, because an idle poll reports its position only when it ends.
const WAIT_MS: u32 = 1_000;

/// Selects decoded events. An empty set selects all.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Selection {
    /// Kinds, such as `hold.expired`, or families, such as `hold`.
    pub kinds: BTreeSet<String>,
    /// Prefixes of account names.
    pub name_prefixes: BTreeSet<String>,
}

/// The decoded events of a cluster. A node decodes the next page while the sink delivers the current one.
#[derive(Debug)]
pub struct Decoded {
    client: Client,
    billing: Billing,
    origin: Origin,
    /// The poll that follows the events already returned.
    request: PollDecodedEventsRequest,
    /// At most one. Dropping the set cancels it.
    polls: JoinSet<Result<DecodedEventPage, farthing_client::Error>>,
    newest: Arc<AtomicU64>,
    is_served: bool,
}

impl Decoded {
    /// The selected events, up to `until` if that is given.
    ///
    /// # Errors
    /// [`Error::Client`] if a node refuses the selection. Call this before a sink takes over its destination.
    pub async fn open(
        client: &Client,
        selection: Selection,
        until: Option<u64>,
    ) -> Result<Self, Error> {
        let origin = Events::origin(client)?.decoded(&selection);
        let request = PollDecodedEventsRequest {
            until_sequence: until.unwrap_or(0),
            kinds: selection.kinds.into_iter().collect(),
            name_prefixes: selection.name_prefixes.into_iter().collect(),
            size: u32::MAX,
            wait_ms: WAIT_MS,
            ..Default::default()
        };
        let billing = client.billing();
        let check = PollDecodedEventsRequest {
            after_sequence: 1,
            until_sequence: 1,
            ..request.clone()
        };
        match billing
            .poll_decoded_events(check)
            .await
            .map_err(from_client)
        {
            // The runner waits out an outage.
            Ok(_) | Err(Error::Transient { .. }) => {}
            // The selection is valid. Whether the sink needs archived events depends on its position.
            Err(Error::Client(error)) if error.is_archived() => {}
            Err(error) => return Err(error),
        }
        let newest = Arc::default();
        tokio::spawn(poll_newest(client.clone(), Arc::downgrade(&newest)));
        Ok(Self {
            client: client.clone(),
            billing,
            origin,
            request,
            polls: JoinSet::new(),
            newest,
            is_served: false,
        })
    }

    /// The origin that the sink must be opened with. It names the selection, so a destination never mixes two.
    #[must_use]
    pub fn origin(&self) -> Origin {
        self.origin.clone()
    }

    fn prefetch(&mut self) {
        let has_ended = (1..=self.request.after_sequence).contains(&self.request.until_sequence);
        if self.polls.is_empty() && !has_ended {
            let (billing, request) = (self.billing.clone(), self.request.clone());
            self.polls
                .spawn(async move { billing.poll_decoded_events(request).await });
        }
    }
}

impl Source for Decoded {
    fn require(&mut self, sequence: u64, timestamp: u64) {
        self.billing = self.client.with_history(sequence, timestamp).billing();
    }

    fn begin(&mut self, after: u64) {
        self.polls = JoinSet::new();
        self.request.after_sequence = after;
    }

    async fn next(&mut self) -> Result<Option<Vec<Delivery>>, Error> {
        self.prefetch();
        while let Some(polled) = self.polls.join_next().await {
            self.is_served = matches!(polled, Ok(Ok(_)));
            let page = polled
                .map_err(|error| Error::transient(error.to_string()))?
                .map_err(from_client)?;
            self.request.after_sequence = page.last_sequence;
            self.newest
                .fetch_max(page.newest_sequence, Ordering::Relaxed);
            self.prefetch();
            if !page.events.is_empty() {
                return page
                    .events
                    .into_iter()
                    .map(delivery)
                    .collect::<Result<_, _>>()
                    .map(Some);
            }
        }
        Ok(None)
    }

    fn newest(&self) -> u64 {
        self.newest.load(Ordering::Relaxed)
    }

    fn examined(&self) -> u64 {
        self.request.after_sequence
    }

    fn is_served(&self) -> bool {
        self.is_served
    }
}

fn delivery(event: DecodedEvent) -> Result<Delivery, Error> {
    if kind(event.json.as_bytes()) != Some(&event.kind) {
        return Err(Error::permanent(
            format!(
                "event {} has a format unknown to this binary",
                event.sequence
            ),
            "upgrade farthing",
        ));
    }
    Ok(Delivery {
        sequence: event.sequence,
        timestamp: event.timestamp,
        kind: EventKind::Decoded,
        subject: event.subject,
        data: event.json.into(),
        is_cursor: false,
    })
}

/// The kind of a decoded event, which the protocol makes its first field.
pub(crate) fn kind(json: &[u8]) -> Option<&str> {
    let rest = json.strip_prefix(br#"{"kind":""#)?;
    str::from_utf8(rest.split(|byte| *byte == b'"').next()?).ok()
}
