//! Follows the events that take funds from a wallet. Each gets its allowances a turn, which reads the wallet anew.

use std::time::Duration;

use farthing_client::billing::{DecodedEvent, PollDecodedEventsRequest};
use farthing_client::{Error, Reason, parse_id};
use serde::Deserialize;

use super::Shared;
use crate::allowances::Place;

const PERIOD: Duration = Duration::from_millis(500);
/// A refund takes funds from a wallet if it reverses a top-up.
const REFUND: &str = "refund.created";
const KINDS: [&str; 5] = [
    "account.frozen",
    "credit.revoked",
    "limit.removed",
    "limit.set",
    REFUND,
];
/// Raw events. An edge that is further behind has been away so long that all its allowances have had a turn.
const LAG_MAX: u64 = 1_000_000;
/// A poll after this sequence only asks for the newest.
const END: u64 = u64::MAX;

#[derive(Default, Deserialize)]
struct Event {
    wallet: Option<Wallet>,
    legs: Vec<Leg>,
}

#[derive(Deserialize)]
struct Wallet {
    account_id: String,
    ledger: u32,
}

#[derive(Deserialize)]
struct Leg {
    debit_account_id: String,
    credit_account_id: String,
    ledger: u32,
}

fn accounts(event: &DecodedEvent) -> Vec<Place> {
    let Event { wallet, legs } = serde_json::from_str(&event.json).unwrap_or_default();
    let mut all = Vec::from_iter(wallet.map(|it| (it.account_id, it.ledger)));
    for leg in legs {
        all.push((leg.debit_account_id, leg.ledger));
        all.extend((event.kind != REFUND).then_some((leg.credit_account_id, leg.ledger)));
    }
    let parsed = all
        .iter()
        .map(|(id, ledger)| Some((parse_id(id).ok()?, *ledger)));
    parsed.flatten().collect()
}

/// Reads the events after `cursor`, and advances it.
async fn catch_up(shared: &Shared, cursor: &mut u64) -> Result<(), Error> {
    if shared.engine().allowances().next().is_none() {
        *cursor = END;
    }
    loop {
        let request = PollDecodedEventsRequest {
            after_sequence: *cursor,
            kinds: KINDS.map(str::to_owned).into(),
            size: 1_000,
            ..Default::default()
        };
        let page = shared.client.billing().poll_decoded_events(request).await?;
        for account in page.events.iter().flat_map(accounts) {
            shared.engine().review(account);
        }
        let lag = page.newest_sequence.saturating_sub(page.last_sequence);
        *cursor = match *cursor == END || lag > LAG_MAX {
            true => page.newest_sequence,
            false => page.last_sequence,
        };
        if *cursor >= page.newest_sequence {
            return Ok(());
        }
    }
}

/// Never ends.
pub(super) async fn run<T>(shared: &Shared) -> T {
    let (mut cursor, mut was_denied) = (END, false);
    loop {
        let failure = catch_up(shared, &mut cursor).await.err();
        let is_denied =
            (failure.as_ref()).and_then(Error::reason) == Some(Reason::PermissionDenied);
        if is_denied && !was_denied {
            tracing::warn!(
                "this edge's role lacks `follow`, so it learns of freezes and limits only when it settles"
            );
        }
        was_denied = is_denied;
        if failure.is_some_and(|error| error.is_archived()) {
            cursor = END;
        }
        tokio::time::sleep(PERIOD).await;
    }
}
