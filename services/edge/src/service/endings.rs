//! Tells the ledger of declines, and of holds that have ended without a cost, so that lookups and events have them.

use std::time::Duration;

use farthing_client::{Reason, TransferId};
use farthing_ledger::billing::EdgeTransaction;
use farthing_ledger::edge::Directive;

use super::{Shared, calls, turns};
use crate::answer::Refusal;
use crate::call;
use crate::engine::Engine;
use crate::error::Error;
use crate::key::UsedKey;
use crate::store::Write;

const PERIOD: Duration = Duration::from_millis(250);
/// Of one request.
const ENDINGS_MAX: usize = 500;

/// Queues the decline of an encoded payment or hold.
pub(super) fn decline(
    engine: &mut Engine,
    id: TransferId,
    encoded: &[u8],
    why: Refusal,
) -> Option<Write> {
    let ending = engine.add_ending(call::declined(encoded, why)?)?;
    Some(Write::Ending(id, Some(ending)))
}

/// Ends only when the disk fails.
pub(super) async fn run(shared: &Shared) -> Result<(), Error> {
    loop {
        tokio::time::sleep(PERIOD).await;
        send_all(shared).await?;
    }
}

/// Stops early if the ledger does not respond.
pub(super) async fn send_all(shared: &Shared) -> Result<(), Error> {
    loop {
        match send(shared).await {
            Ok(ENDINGS_MAX) => {}
            Err(Error::Lost(lost)) => return Err(lost.into()),
            Ok(_) | Err(_) => return Ok(()),
        }
    }
}

async fn send(shared: &Shared) -> Result<usize, Error> {
    let endings = Vec::from_iter(
        shared
            .engine()
            .endings()
            .take(ENDINGS_MAX)
            .map(<[u8]>::to_vec),
    );
    if endings.is_empty() {
        return Ok(0);
    }
    // A crash must not undo what the ledger has been told.
    shared.writer.write(Vec::new()).await?;
    let (mut directives, mut items) = (Vec::new(), Vec::new());
    for ending in endings {
        let sent = EdgeTransaction::from_bytes(&ending).unwrap_or_default();
        items.extend(sent.items(0));
        directives.push(Directive::Transaction(
            TransferId(sent.transaction.id),
            ending,
        ));
    }
    match turns::submit(shared, &directives, &[], &items).await {
        // They move no money, and must not keep later ones from the ledger.
        Err(error) if error.reason() == Some(Reason::PermissionDenied) => {
            tracing::error!(%error, count = directives.len(), "cannot record declines and unpaid calls");
        }
        sent => drop(sent?),
    }
    let place = shared.writer.place().await?;
    let written = {
        let (mut engine, mut writes) = (shared.engine(), Vec::new());
        for directive in &directives {
            let Directive::Transaction(id, ending) = directive else {
                continue;
            };
            match engine.ending_was_sent(*id, ending) {
                Some(true) => {
                    calls::remember(shared, *id, UsedKey::Referred);
                    writes.push(Write::Call(*id, None));
                }
                Some(false) => writes.push(Write::Ending(*id, None)),
                None => {}
            }
        }
        calls::write(shared, &mut engine, place, writes)
    };
    written.await?;
    Ok(directives.len())
}
