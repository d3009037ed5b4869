//! Decoded events, passed on as the node wrote them.

use std::borrow::Cow;
use std::sync::Arc;

use farthing_client::billing::{
    Billing, DECODED_EVENT_SCHEMA, DecodedEvent, PollDecodedEventsRequest,
};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize, Serializer, ser};
use serde_json::Value;
use serde_json::value::RawValue;

use super::feed::{Batch, Events, Feed, StreamHeaders, message, respond};
use crate::input::Query;
use crate::ledger_ref::LedgerFilter;
use crate::problem::Problem;
use crate::scalars::{AccountRef, Sequence, Text};
use crate::sessions::Session;

type List = Text<1, 2_048>;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct DecodedSearch {
    /// Start after this sequence; 0 by default. The Last-Event-ID header overrides it.
    after: Option<Sequence>,
    account: Option<AccountRef>,
    #[schemars(with = "crate::ledger_ref::LedgerRef")]
    ledger: Option<LedgerFilter>,
    /// Comma-separated kinds, such as hold.expired, or families, such as hold.
    kind: Option<List>,
    /// Comma-separated prefixes of account names.
    name_prefix: Option<List>,
}

struct Event(DecodedEvent);

impl Serialize for Event {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let json: &RawValue = serde_json::from_str(&self.0.json).map_err(ser::Error::custom)?;
        json.serialize(serializer)
    }
}

impl JsonSchema for Event {
    fn schema_name() -> Cow<'static, str> {
        "DecodedEvent".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let text = DECODED_EVENT_SCHEMA.replace("#/$defs/", "#/components/schemas/");
        let mut schema: Schema = serde_json::from_str(&text).expect("the built-in schema is valid");
        schema.remove("$schema");
        if let Some(Value::Object(definitions)) = schema.remove("$defs") {
            generator.definitions_mut().extend(definitions);
        }
        schema
    }
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct DecodedEventList {
    /// In a stream, each is the `data` of a message whose `id` is the sequence.
    data: Vec<Event>,
    /// Pass this as `after` to continue.
    last_sequence: u64,
    /// Pass this as `after` to skip the history.
    newest_sequence: u64,
}

impl Feed for PollDecodedEventsRequest {
    type Page = DecodedEventList;

    async fn poll(
        &self,
        billing: &Billing,
        after: u64,
        wait_ms: u32,
    ) -> Result<DecodedEventList, Problem> {
        let page = billing
            .poll_decoded_events(Self {
                after_sequence: after,
                wait_ms,
                ..self.clone()
            })
            .await?;
        Ok(DecodedEventList {
            data: page.events.into_iter().map(Event).collect(),
            last_sequence: page.last_sequence,
            newest_sequence: page.newest_sequence,
        })
    }

    fn batch(page: DecodedEventList) -> Batch {
        Batch {
            messages: page
                .data
                .iter()
                .map(|event| message(event.0.sequence, event))
                .collect(),
            last_sequence: page.last_sequence,
            newest_sequence: page.newest_sequence,
        }
    }
}

pub(crate) async fn list_decoded_events(
    session: Arc<Session>,
    (headers, Query(search)): (StreamHeaders, Query<DecodedSearch>),
) -> Result<Events<DecodedEventList>, Problem> {
    let items = |list: Option<List>| {
        list.iter()
            .flat_map(|list| list.0.split(','))
            .map(str::to_owned)
            .collect()
    };
    let request = PollDecodedEventsRequest {
        account: search.account.unwrap_or_default().0,
        ledger: LedgerFilter::resolve(search.ledger, &session.billing).await?,
        kinds: items(search.kind),
        name_prefixes: items(search.name_prefix),
        ..Default::default()
    };
    respond(session, headers, search.after, request).await
}
