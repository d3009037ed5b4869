//! Finds the row that a scorer recorded for a transfer. The row is near the transfer in the log, so no index is needed.

use std::collections::{HashMap, HashSet};

use farthing_client::Client;
use farthing_client::edge::Lesson;
use farthing_client::events::EventsOptions;
use farthing_ledger::Transfer;

use super::feed::{Feed, Row};
use crate::clock::NS_PER_S;
use crate::error::Error;

/// A settlement's records precede its transfers.
const BEFORE_NS: u64 = NS_PER_S;
/// A search ends when it is past its transfer by both this time and this number of rows.
const AFTER_NS: u64 = 120 * NS_PER_S;
const AFTER_ROWS: usize = 100_000;
/// Reading so many events takes less time than halving them further.
const SCAN_EVENTS: u64 = 1_024;

/// An event shortly before this time, or 0.
pub(super) async fn event_before(client: &Client, unix_ns: u64, newest: u64) -> Result<u64, Error> {
    let (mut low, mut high) = (0, newest);
    while high - low > SCAN_EVENTS {
        let middle = low.midpoint(high);
        let options = EventsOptions {
            from: middle,
            until: Some(middle),
            patience: Some(client.deadline()),
            ..EventsOptions::default()
        };
        match client.events(options).next_event().await {
            Ok(Some(event)) if event.timestamp < unix_ns => low = middle,
            Ok(_) => high = middle,
            // The rows of retained transfers come later.
            Err(error) if error.is_archived() => low = middle,
            Err(error) => return Err(error.into()),
        }
    }
    Ok(low)
}

/// The rows of those transfers that were scored, by transfer id.
pub(crate) async fn payments(
    client: &Client,
    transfers: &[Transfer],
) -> Result<HashMap<u128, Row>, Error> {
    let mut found = HashMap::new();
    if transfers.is_empty() {
        return Ok(found);
    }
    let wanted: HashSet<u128> = transfers.iter().map(|transfer| transfer.id.0).collect();
    let mut transfers = transfers.to_vec();
    transfers.sort_by_key(|transfer| transfer.timestamp);
    let newest = client.newest_sequence().await?;
    let mut feed = Feed::new(client, 0, Some(newest));
    let (mut read_ns, mut rows) = (0, 0);
    for transfer in transfers {
        let from_ns = transfer.timestamp.saturating_sub(BEFORE_NS);
        if from_ns > read_ns {
            feed = Feed::new(
                client,
                event_before(client, from_ns, newest).await?,
                Some(newest),
            );
            rows = 0;
        }
        while !found.contains_key(&transfer.id.0)
            && (rows < AFTER_ROWS || read_ns < transfer.timestamp.saturating_add(AFTER_NS))
        {
            let Some(batch) = feed.next().await? else {
                return Ok(found);
            };
            read_ns = read_ns.max(batch.timestamp);
            rows += batch.rows.len();
            for row in batch.rows {
                if matches!(row.lesson.lesson, Lesson::Elsewhere { .. })
                    && wanted.contains(&row.lesson.transfer)
                {
                    found.entry(row.lesson.transfer).or_insert(row);
                }
            }
        }
    }
    Ok(found)
}
