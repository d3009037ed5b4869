//! A transaction with captures inherits the description and metadata that their holds share.
//!
//! They are copied into its command, so searches and events need no special case. Its fingerprint covers only what was sent.

use std::collections::BTreeMap;

use farthing_ledger::billing::{Command, LEGS_MAX, Notes, TransactionDetails};
use farthing_proto::access::Verb;
use farthing_proto::convert::consistency::Consistency;

use farthing_proto::limits::ITEMS_MAX;
use farthing_proto::v1::{self, LegKind};

use super::commit::{Prepared, REFUSED, of_item};
use super::hashes::Secret;
use super::results::{Parts, finish, status};
use super::{Call, Failure, Views};
use super::{originals, transactions};

/// Inherited bytes in one proposal. A request with more is committed in parts, because it might not fit a log entry.
const PART_BYTES: usize = 256 << 10;

struct Item<'a> {
    sent: &'a v1::Transaction,
    /// The encoded notes that replace its own; empty if it inherits nothing.
    notes: Vec<u8>,
}

impl Item<'_> {
    fn prepare(
        &self,
        call: &Call,
        views: &mut Views<'_>,
        secret: Secret,
    ) -> Result<Prepared<'_>, Failure> {
        let mut prepared = transactions::prepare(views, secret, &call.principal, self.sent)?;
        if let (Command::Transaction(command), Some(notes)) =
            (&mut prepared.command, Notes::from_bytes(&self.notes))
        {
            command.notes = notes;
        }
        Ok(prepared)
    }
}

/// Commits transactions in order, each with what it inherits.
pub(super) async fn commit(
    call: &Call,
    sent: &[v1::Transaction],
    secret: Secret,
    with_transfers: bool,
) -> Result<v1::TransactionResults, Failure> {
    let items = items(call, sent, secret).await?;
    let mut reply = v1::TransactionResults::default();
    while let rest @ [_, ..] = &items[reply.results.len()..] {
        let (mut bytes, mut weight) = (0, 0);
        let count = rest
            .iter()
            .take_while(|item| {
                bytes += item.notes.len();
                // A refund can book up to three transfers, which the client could not count.
                let refunds = item
                    .sent
                    .legs
                    .iter()
                    .filter(|leg| leg.kind() == LegKind::Refund);
                weight += 1 + LEGS_MAX.min(item.sent.transfers_max() + 2 * refunds.count());
                bytes <= PART_BYTES && weight <= ITEMS_MAX
            })
            .count();
        let mut sent = rest.iter();
        let committed = call.commit(
            &rest[..count],
            |views, item| item.prepare(call, views, secret),
            |views, done| {
                let parts = sent
                    .next()
                    .map_or(Parts::ALL, |item| Parts::of(item.sent, with_transfers));
                Ok(finish(views, done, parts)?)
            },
        );
        match committed.await {
            Ok((results, log_index)) => {
                reply.results.extend(results);
                reply.log_index = reply.log_index.max(log_index);
            }
            // As the error of the call, it would deny that the earlier parts were applied.
            Err(Failure::Refused(refused))
                if refused.nothing_happened() && !reply.results.is_empty() =>
            {
                let result = v1::TransactionResult {
                    refusal: Some((*refused).into()),
                    ..status(REFUSED)
                };
                reply.results.resize(items.len(), result);
            }
            Err(failure) => return Err(failure),
        }
    }
    Ok(reply)
}

fn captured(sent: &v1::Transaction) -> impl Iterator<Item = &v1::Leg> {
    sent.legs
        .iter()
        .take(LEGS_MAX)
        .filter(|leg| leg.kind() == LegKind::Capture)
}

async fn items<'a>(
    call: &Call,
    sent: &'a [v1::Transaction],
    secret: Secret,
) -> Result<Vec<Item<'a>>, Failure> {
    let mut items: Vec<_> = sent
        .iter()
        .map(|sent| Item {
            sent,
            notes: Vec::new(),
        })
        .collect();
    if sent.iter().all(|sent| captured(sent).next().is_none()) {
        return Ok(items);
    }
    for consistency in [Consistency::Stale, Consistency::Linearizable] {
        let reader = call.context.reader(consistency, call.until).await?;
        let mut views = Views::new(call, &reader, Verb::Read);
        crate::server::blocking(items.len(), || {
            items.iter_mut().try_for_each(|item| {
                notes(&mut views, item.sent, secret).map(|notes| item.notes = notes)
            })
        })?;
        if !views.has_missed {
            break;
        }
    }
    Ok(items)
}

fn notes(
    views: &mut Views<'_>,
    sent: &v1::Transaction,
    secret: Secret,
) -> Result<Vec<u8>, Failure> {
    let mut rows = Vec::new();
    for leg in captured(sent) {
        let hold = originals::with_id(views, secret, leg)
            .and_then(|(leg, _)| views.find_transfer("original_id", &leg.original_id));
        // Invalid legs are reported when the transaction is prepared.
        let hold = of_item(hold.map_err(|failure| failure.of_original(&views.call.context)))?
            .unwrap_or_default();
        let found = hold
            .map(|hold| views.reader.transaction_of(hold.transfer.id, hold.sequence))
            .transpose()?;
        rows.push(found.flatten().unwrap_or_default().0);
    }
    let of_holds = rows.iter().map(|row| {
        TransactionDetails::from_bytes(&row.value)
            .unwrap_or_default()
            .notes
    });
    let shared = of_holds.reduce(|mut shared, next| {
        shared.metadata.retain(|pair| next.metadata.contains(pair));
        if shared.description != next.description {
            shared.description = "";
        }
        shared
    });
    let (Some(shared), Ok(mut notes)) = (
        shared.filter(|shared| *shared != Notes::default()),
        super::input::notes(&sent.description, &sent.metadata),
    ) else {
        return Ok(Vec::new());
    };
    if notes.description.is_empty() {
        notes.description = shared.description;
    }
    let pairs: BTreeMap<_, _> = shared
        .metadata
        .iter()
        .chain(&notes.metadata)
        .copied()
        .collect();
    let merged = Notes {
        description: notes.description,
        metadata: pairs.into_iter().collect(),
    };
    // A capture that is valid as sent must not fail because of its hold's pairs.
    Ok(if merged.violation().is_none() {
        merged
    } else {
        notes
    }
    .to_bytes())
}
