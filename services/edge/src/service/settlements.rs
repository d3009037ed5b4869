//! Learns the cost of each scored hold from the ledger's events, whichever client settles it.

use farthing_client::events::{EventBody, EventFilter, EventKind, EventsOptions};
use farthing_ledger::TransferFlags;
use farthing_risk::PaymentKind;

use super::Shared;
use super::lessons::learn;
use super::sharing::scoring;
use crate::error::Error;

/// Reads the events since the last call.
pub(super) async fn catch_up(shared: &Shared) -> Result<(), Error> {
    let now_ns = shared.clock.now().unix_ns;
    scoring(&mut shared.engine())?.holds.trim(now_ns);
    let Some(cursor) = scoring(&mut shared.engine())?.holds.cursor else {
        return Ok(());
    };
    let newest = shared.client.newest_sequence().await?;
    if newest <= cursor {
        return Ok(());
    }
    let mut events = shared.client.events(EventsOptions {
        from: cursor + 1,
        until: Some(newest),
        patience: Some(shared.client.deadline()),
        filter: EventFilter {
            kinds: vec![EventKind::TransferCreated],
            ..EventFilter::default()
        },
        ..EventsOptions::default()
    });
    while let Some(batch) = events.next().await? {
        let now = shared.clock.now();
        let transfers = batch.events.iter().filter_map(|event| match &event.body {
            EventBody::TransferCreated(created) => Some(&created.transfer),
            _ => None,
        });
        learn(shared, |engine| {
            let ends = transfers.filter(|transfer| transfer.flags.resolves_pending());
            let learned = ends.filter_map(|end| {
                let risk = engine.risk_mut()?;
                let context = risk.holds.end(end.pending_id)?;
                if !end.flags.contains(TransferFlags::POST_PENDING_TRANSFER) || end.amount == 0 {
                    return None;
                }
                let lesson = risk.booked(PaymentKind::Settlement, end, &context, &now);
                engine.learn_with_context(end, lesson, context)
            });
            learned.collect()
        })
        .await?;
    }
    scoring(&mut shared.engine())?.holds.cursor = Some(newest);
    Ok(())
}
