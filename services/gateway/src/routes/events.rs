//! Events with one transfer or account each.

pub(super) mod decoded;
mod feed;

use std::sync::Arc;

use farthing_client::billing::{Billing, BillingEvent, EventBody, PollEventsRequest};
use farthing_views::{AccountDetails, Timestamp, Transfer};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::feed::{Batch, Events, Feed, StreamHeaders, message, respond};
use crate::input::Query;
use crate::ledger_ref::LedgerFilter;
use crate::problem::Problem;
use crate::scalars::{AccountRef, Sequence};
use crate::sessions::Session;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct EventSearch {
    /// Start after this sequence; 0 by default. The Last-Event-ID header overrides it.
    after: Option<Sequence>,
    account: Option<AccountRef>,
    #[schemars(with = "crate::ledger_ref::LedgerRef")]
    ledger: Option<LedgerFilter>,
}

/// In a stream, this is the `data` of a message whose `id` is the sequence.
#[derive(Serialize, JsonSchema)]
struct Event {
    sequence: u64,
    #[serde(rename = "type")]
    #[schemars(extend("enum" = ["transfer_created", "hold_expired", "account_created", "account_updated"]))]
    kind: &'static str,
    time: Timestamp,
    transfer: Option<Transfer>,
    account: Option<AccountDetails>,
}

impl Event {
    /// `None` for a kind that only newer nodes know.
    fn new(event: BillingEvent) -> Option<Self> {
        let (kind, transfer, account) = match event.body? {
            EventBody::TransferCreated(view) => ("transfer_created", Some(view), None),
            EventBody::HoldExpired(view) => ("hold_expired", Some(view), None),
            EventBody::AccountCreated(view) => ("account_created", None, Some(view)),
            EventBody::AccountUpdated(view) => ("account_updated", None, Some(view)),
        };
        Some(Self {
            sequence: event.sequence,
            kind,
            time: event.timestamp.into(),
            transfer: transfer.map(Transfer::in_event),
            account: account.map(AccountDetails::from),
        })
    }
}

#[derive(Serialize, JsonSchema)]
pub(super) struct EventList {
    data: Vec<Event>,
    /// Pass this as `after` to continue.
    last_sequence: u64,
    /// Pass this as `after` to skip the history.
    newest_sequence: u64,
}

impl Feed for PollEventsRequest {
    type Page = EventList;

    async fn poll(
        &self,
        billing: &Billing,
        after: u64,
        wait_ms: u32,
    ) -> Result<EventList, Problem> {
        let page = billing
            .poll_events(Self {
                after_sequence: after,
                wait_ms,
                ..self.clone()
            })
            .await?;
        Ok(EventList {
            data: page.events.into_iter().filter_map(Event::new).collect(),
            last_sequence: page.last_sequence,
            newest_sequence: page.newest_sequence,
        })
    }

    fn batch(page: EventList) -> Batch {
        Batch {
            messages: page
                .data
                .iter()
                .map(|event| message(event.sequence, event))
                .collect(),
            last_sequence: page.last_sequence,
            newest_sequence: page.newest_sequence,
        }
    }
}

pub(super) async fn list_events(
    session: Arc<Session>,
    (headers, Query(search)): (StreamHeaders, Query<EventSearch>),
) -> Result<Events<EventList>, Problem> {
    let request = PollEventsRequest {
        account: search.account.unwrap_or_default().0,
        ledger: LedgerFilter::resolve(search.ledger, &session.billing).await?,
        ..Default::default()
    };
    respond(session, headers, search.after, request).await
}
