//! Turns the freezes from below feature level 5, which are closing holds, into the state that later freezes have.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use farthing_ledger::billing::{Command, FREEZE_CODE, Intent, Leg, Route, Transaction};
use farthing_ledger::{AccountId, Order, Transfer};
use farthing_proto::error::Refused;

use super::super::commit::{Needs, Prepared};
use super::super::hashes::Secret;
use super::super::{Call, Failure};
use crate::access::Access;
use crate::admission::Priority;
use crate::context::Context;
use crate::storage::query::Paging;

const PAGE_HOLDS: usize = 1_000;
const PAGE_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns whether the cluster has the level, so that no such freeze is left. It is safe to repeat.
pub(crate) async fn convert(context: &Context) -> Result<bool, Refused> {
    convert_all(context)
        .await
        .map_err(|failure| failure.refused(context))
}

async fn convert_all(context: &Context) -> Result<bool, Failure> {
    let reader = context.storage().reader()?;
    // The raise to feature level 5 sets `dated_from`.
    let Some(secret) = Secret::read(&reader)?.filter(|secret| secret.dated_from.is_some()) else {
        return Ok(false);
    };
    let ledgers = reader.ledgers()?;
    drop(reader);
    for ledger in ledgers {
        let mut after = None;
        loop {
            let until = Instant::now() + PAGE_TIMEOUT;
            let mut call = Call::new(context, Access::own(context), until).await?;
            let paging = Paging {
                order: Order::Reversed,
                after,
                limit: PAGE_HOLDS,
                until,
            };
            // Each freeze keeps its author, who may lift it.
            let mut by_author: BTreeMap<String, Vec<Prepared<'_>>> = BTreeMap::new();
            after = call
                .read(None, |views| {
                    let account = AccountId(secret.closure_account_id(ledger.ledger));
                    let page = views.reader.open_holds(account, &paging)?;
                    let holds = page.rows.iter().map(|hold| &hold.transfer);
                    for hold in holds.filter(|hold| hold.code == FREEZE_CODE) {
                        let author = views.reader.placed_by(hold.id)?.unwrap_or_default();
                        let needs = Needs::transfers(Vec::new());
                        let item = Prepared::new(command(secret, hold), needs);
                        by_author.entry(author).or_default().push(item);
                    }
                    Ok(page.next)
                })
                .await?;
            for (author, items) in by_author {
                call.principal = author;
                call.propose(
                    &Vec::from_iter(&items),
                    Priority::Protective,
                    &Default::default(),
                )
                .await?;
            }
            if after.is_none() {
                break;
            }
        }
    }
    Ok(true)
}

/// It has no key, which tells readers that no client sent it.
fn command(secret: Secret, hold: &Transfer) -> Command<'static> {
    let route = Route::of(hold);
    let legs = [Intent::Void(hold.id), Intent::Freeze].map(|intent| Leg { route, intent });
    Command::Transaction(Transaction {
        id: secret.conversion_id(hold.id.0),
        legs: legs.into(),
        ..Transaction::default()
    })
}
