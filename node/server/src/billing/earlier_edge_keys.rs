//! A dated key that was used below feature level 5 has a permanent id, which an edge cannot know.
//!
//! The leader gives such a payment of an edge that id. The state machine then treats it as the repeat that it is.

use std::collections::BTreeMap;
use std::time::Instant;

use farthing_ledger::billing::{EdgeTransaction, dated};
use farthing_ledger::edge::Directive;
use farthing_ledger::{RecordItem, SectionKind, Transfer, TransferId};
use farthing_proto::convert::consistency::Consistency;
use farthing_proto::error::Refused;

use super::books::key_space;
use super::hashes::Secret;
use super::{Call, Views};
use crate::access::{Access, written};
use crate::context::Context;
use crate::storage::Error;

type Sections<'a> = [(SectionKind, usize, &'a [u8])];
/// Permanent ids by the dated ids that they replace.
type Replaced = BTreeMap<u128, u128>;

/// The items of each section with the earlier ids. `None` if no payment needs one.
pub(crate) async fn with_earlier_ids(
    context: &Context,
    access: &Access,
    sections: &Sections<'_>,
    until: Instant,
) -> Result<Option<Vec<Vec<u8>>>, Refused> {
    let call = Call::new(context, access.clone(), until).await?;
    let secret = call.result(call.secret().await)?;
    if !secret.has_undated_history {
        return Ok(None);
    }
    // Those keys were booked before the raise, so any view has them.
    let replaced = call.read(Consistency::Stale.into(), |views| {
        Ok(find(views, secret, sections)?)
    });
    let replaced = call.result(replaced.await)?;
    let each = sections.iter();
    let rewritten = each.map(|(kind, _, items)| rewrite(*kind, items, &replaced));
    Ok((!replaced.is_empty()).then(|| rewritten.collect()))
}

fn dated_payment<'a>(item: &RecordItem<'a>) -> Option<EdgeTransaction<'a>> {
    dated::id_second(item.operation_id).filter(|_| Directive::acts_for_client(item))?;
    EdgeTransaction::from_bytes(item.value)
}

fn find(views: &Views<'_>, secret: Secret, sections: &Sections<'_>) -> Result<Replaced, Error> {
    let (mut spaces, mut candidates) = (BTreeMap::new(), Vec::new());
    for sent in written(sections).filter_map(|item| dated_payment(&item)) {
        if !spaces.contains_key(sent.principal) {
            spaces.insert(sent.principal, key_space(views, sent.principal)?);
        }
        let (id, key) = (sent.transaction.id, sent.transaction.key);
        // After a decline or a conflict, an edge books under another id on purpose.
        if let Some(space) = &spaces[sent.principal]
            && secret.transaction_id(space, key) == id
        {
            candidates.push((id, secret.permanent_id(space, key)));
        }
    }
    let ids = Vec::from_iter(candidates.iter().map(|(_, id)| TransferId(*id)));
    let found = candidates.into_iter().zip(views.reader.find_ids(&ids)?);
    Ok(found
        .filter_map(|(ids, found)| found.map(|_| ids))
        .collect())
}

fn rewrite(kind: SectionKind, items: &[u8], replaced: &Replaced) -> Vec<u8> {
    let mut rewritten = Vec::with_capacity(items.len());
    match kind {
        SectionKind::Transfers => {
            for mut transfer in items.as_chunks().0.iter().map(Transfer::from_bytes) {
                let first = dated::first_leg(transfer.id.0);
                if let Some(earlier) = replaced.get(&first) {
                    transfer.id.0 = earlier + (transfer.id.0 - first);
                }
                transfer.write_to(&mut rewritten);
            }
        }
        SectionKind::Records => {
            for item in written(&[(kind, 0, items)]) {
                match dated_payment(&item).zip(replaced.get(&item.operation_id)) {
                    Some((mut sent, earlier)) => {
                        sent.transaction.id = *earlier;
                        let directive =
                            Directive::Transaction(TransferId(*earlier), sent.to_bytes());
                        directive.item(&mut Vec::new()).write_to(&mut rewritten);
                    }
                    None => item.write_to(&mut rewritten),
                }
            }
        }
        _ => rewritten.extend_from_slice(items),
    }
    rewritten
}
