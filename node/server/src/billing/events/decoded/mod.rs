//! `farthing.v1.DecodedEvents`: the one decoder behind sinks, the gateway, the SDKs and `events tail`.
//!
//! `group` finds the changes of one command, and `decoder` turns them into the `model`. An event does not depend on where a
//! page starts, and shows nothing that happened later.
//!
//! To add a kind, name it in `farthing_proto::decoded`, add its object to `model` and `proto/decoded-event.schema.json`, and
//! give it an arm in `Decoder::describe`. Get its accounts from `Decoder::party`, which applies permissions and filters. A new
//! record also needs a topic in the catalog.

mod bank;
mod decoder;
mod filter;
mod group;
mod legs;
mod model;
mod scalars;
mod schedule;
mod wallet;

use std::time::{Duration, Instant};

use farthing_proofs::Change;
use farthing_proto::v1::{self, decoded_events_server::DecodedEvents};
use tonic::{Request, Response, Status};

use self::decoder::Decoder;
use self::filter::Filter;
use super::changes::{Feed, Log, SCANNED_MAX, missing};
use super::wait::{self, Page};
use crate::billing::{Call, Failure, Service, Views};
use crate::storage::Error;

/// With one more event, a page stays below gRPC's usual limit of 4 MiB.
const PAGE_BYTES_MAX: usize = 3 << 20;
const PAGE_TIME_MAX: Duration = Duration::from_millis(500);

#[tonic::async_trait]
impl DecodedEvents for Service {
    async fn poll_decoded_events(
        &self,
        request: Request<v1::PollDecodedEventsRequest>,
    ) -> Result<Response<v1::DecodedEventPage>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(poll(&call, &request).await)
    }
}

async fn poll(
    call: &Call,
    request: &v1::PollDecodedEventsRequest,
) -> Result<v1::DecodedEventPage, Failure> {
    let filter = Filter::new(call, request).await?;
    let page = wait::poll(
        call,
        request.after_sequence,
        filter.until,
        request.wait_ms,
        |call, views, after| Ok(scan(call, views, &filter, after)?),
    )
    .await?;
    Ok(v1::DecodedEventPage {
        events: page.events,
        last_sequence: page.last,
        newest_sequence: page.newest,
    })
}

fn scan(
    call: &Call,
    views: &mut Views<'_>,
    filter: &Filter,
    after: u64,
) -> Result<Page<v1::DecodedEvent>, Error> {
    let (reader, started) = (views.reader, Instant::now());
    let mut decoder = Decoder::new(call, views, filter);
    let mut page = Page::empty(reader, after);
    let end = page.newest.min(filter.until);
    let (mut bytes, mut members) = (0, Vec::new());
    let mut feed = Feed {
        account: filter.account,
        tenant: filter.tenant(call),
        after,
    };
    while page.last < end && page.last - after < SCANNED_MAX {
        let (changes, examined) = feed.next(reader, &page)?;
        let mut log = Log::new(reader, &changes);
        // A page can start inside a transaction, after the account's own leg.
        let start = (page.last == after && after >= reader.pruned_sequence()).then_some(after + 1);
        for sequence in start
            .into_iter()
            .chain(changes.iter().map(Change::sequence))
        {
            if sequence <= page.last {
                continue;
            }
            // Pruning keeps some changes, but not the rest of their transactions.
            if sequence <= reader.pruned_sequence() {
                return Err(Error::Archived(sequence));
            }
            let group = group::around(&mut log, sequence)?;
            if *group.end() > end {
                return Ok(Page { last: end, ..page });
            }
            page.last = *group.end();
            members.clear();
            for sequence in group {
                members.push(log.get(sequence)?.ok_or_else(|| missing(sequence))?.clone());
            }
            if let Some(event) = decoder.decode(&members)? {
                bytes += event.json.len();
                page.events.push(event);
            }
            if page.events.len() >= filter.size
                || bytes >= PAGE_BYTES_MAX
                || started.elapsed() >= PAGE_TIME_MAX
            {
                return Ok(page);
            }
        }
        page.last = page.last.max(examined.min(end));
    }
    Ok(page)
}
