//! Finds a transaction by its id, or by the key of any client.

use std::collections::BTreeSet;

use farthing_ledger::billing::{KEY_BYTES_MAX, TransactionDetails};
use farthing_ledger::{RecordKey, Transfer, TransferId, TransferRow};
use farthing_proto::access::{Member, NAMESPACE, SUPPORT, id_source};
use farthing_proto::convert::id::{format_id, parse_id};
use farthing_proto::services::payout_id;
use farthing_proto::v1;

use super::super::dated_keys::sent_key;
use super::super::hashes::Secret;
use super::super::input::{self, invalid};
use super::super::{Failure, Views};
use super::declines;
use crate::access::{Rights, visible_transfer};
use crate::storage::{Error, Lead};

/// With more clients, the caller must name one.
const CLIENTS_MAX: usize = 10_000;
/// Keeps the response within a message.
const MATCHES_MAX: usize = 16;

pub(super) fn denial(rights: &Rights) -> Option<String> {
    (!rights.supports()).then(|| format!("it needs `{SUPPORT}`"))
}

/// The principal whose key the request asks for.
pub(super) fn named_client(request: &v1::FindTransactionsRequest) -> Option<String> {
    match request.client.as_str() {
        "" => None,
        principal if principal.contains('/') => Some(principal.to_owned()),
        name => Some(format!("client/{name}")),
    }
}

pub(super) fn find(
    views: &mut Views<'_>,
    request: &v1::FindTransactionsRequest,
) -> Result<v1::FoundTransactions, Failure> {
    if request.id.is_empty() == request.key.is_empty() {
        return Err(invalid("id", "expected either an id or a key"));
    }
    if request.client.len() > KEY_BYTES_MAX
        || (request.key.is_empty() && !request.client.is_empty())
    {
        return Err(invalid(
            "client",
            "expected the name of a client, together with a key",
        ));
    }
    if !request.key.is_empty() {
        return by_key(views, input::key(&request.key)?, named_client(request));
    }
    let found = match views.find_transfer("id", &request.id)? {
        Some(row) => applied(views, &row, false)?,
        None => declined(views, parse_id(&request.id).unwrap_or_default(), false)?,
    };
    Ok(v1::FoundTransactions {
        transactions: found.into_iter().collect(),
        searched: String::new(),
    })
}

fn by_key(
    views: &mut Views<'_>,
    key: &str,
    client: Option<String>,
) -> Result<v1::FoundTransactions, Failure> {
    let (call, reader) = (views.call, views.reader);
    let limit = if call.rights.supports_everything() {
        ""
    } else {
        ", for the accounts that this role may support"
    };
    let (principals, searched) = match client {
        Some(client) if client != call.principal => {
            (vec![client.clone()], format!("the keys of {client}{limit}"))
        }
        None if call.rights.supports() => (
            all_principals(views)?,
            format!("the keys of every client{limit}"),
        ),
        _ => {
            let searched = format!(
                "only the keys of {}; those of other clients need `{SUPPORT}`",
                call.principal
            );
            (vec![call.principal.clone()], searched)
        }
    };
    let secret = Secret::read(reader)?;
    let (mut transactions, mut searched_spaces) = (Vec::new(), BTreeSet::new());
    let mut is_expired = false;
    for principal in principals {
        let key_space = key_space(views, &principal)?.unwrap_or_else(|| principal.clone());
        let is_own = key_space == call.key_space;
        // Edge payments belong to a principal, and everything else to its key space.
        let secret = secret.filter(|_| searched_spaces.insert(key_space.clone()));
        let may_see =
            |leg: &Transfer| (is_own && call.rights.reaches(leg)) || supports(&call.rights, leg);
        let mut rows = reader.edge_payments(&principal, key, call.until, may_see)?;
        let mut found = Vec::new();
        let ids =
            secret.map(|secret| super::super::edges::id_of_key(views, secret, &key_space, key));
        for id in ids
            .transpose()?
            .into_iter()
            .chain(secret.map(|_| payout_id::derive(&key_space, key)))
        {
            match reader.transfer_of_key(TransferId(id)) {
                // Another key space may still have this key.
                Err(Error::Archived(0)) => is_expired = true,
                lead => match lead? {
                    Some(Lead::Transfer(row)) => rows.push(row),
                    Some(Lead::Refused) => found.extend(declined(views, id, is_own)?),
                    None => {}
                },
            }
        }
        // A stream command's payment has its id, and its deposit or refund the next.
        let stream = secret.map(|secret| secret.stream_change_id(&key_space, key));
        for id in stream.into_iter().flat_map(|id| [id, id + 1]) {
            let row = reader.transfer(TransferId(id))?.and_then(|lead| lead.row());
            if let Some(row) = row.filter(|row| may_see(&row.transfer)) {
                found.extend(applied(views, &row, is_own)?);
            }
        }
        for row in rows {
            // Without its key, the caller may read the transaction but not learn who sent it.
            let is_payout = views.labels.payout(&row.transfer)?.is_some() && may_see(&row.transfer);
            found
                .extend(applied(views, &row, is_own)?.filter(|it| is_payout || !it.key.is_empty()));
        }
        let named = |view: v1::TransactionView| v1::TransactionView {
            key: key.to_owned(),
            // A payout or stream command does not say who in the key space sent it.
            client: if view.client.is_empty() {
                principal.clone()
            } else {
                view.client.clone()
            },
            ..view
        };
        transactions.extend(found.into_iter().map(named));
        if transactions.len() > MATCHES_MAX {
            return Err(invalid(
                "client",
                format!("more than {MATCHES_MAX} clients have used this key: name one"),
            ));
        }
    }
    if is_expired && transactions.is_empty() {
        return Err(Error::Archived(0).into());
    }
    Ok(v1::FoundTransactions {
        transactions,
        searched: format!(
            "Searched {searched}. Account updates, and stream commands that moved no money, are not searched."
        ),
    })
}

/// What the ids of a principal's keys derive from.
/// `None` if it has never had a role.
pub(in crate::billing) fn key_space(
    views: &Views<'_>,
    principal: &str,
) -> Result<Option<String>, Error> {
    let key = RecordKey::new(NAMESPACE, principal.as_bytes());
    let record = key
        .map(|key| views.reader.record(&key))
        .transpose()?
        .flatten();
    let has_role = record.is_some() || matches!(principal, "" | "client/admin");
    let key_space = record.and_then(|record| Member::read(&record.value).ok()?.key_space);
    let key_space = key_space
        .as_deref()
        .map_or_else(|| principal.to_owned(), id_source);
    Ok(has_role.then_some(key_space))
}

/// Every principal that can have sent a key. Removing a client's roles leaves its record.
fn all_principals(views: &Views<'_>) -> Result<Vec<String>, Failure> {
    let mut principals = vec![String::new(), "client/admin".to_owned()];
    for prefix in ["client/", "edge/"] {
        for row in views
            .reader
            .records_with_prefix(NAMESPACE, prefix.as_bytes())?
        {
            principals.push(String::from_utf8_lossy(row?.0.key()).into_owned());
            if principals.len() > CLIENTS_MAX {
                return Err(invalid(
                    "client",
                    format!("the cluster has more than {CLIENTS_MAX} clients: name one"),
                ));
            }
        }
    }
    principals.sort_unstable();
    principals.dedup();
    views.call.access.charge(principals.len() / 100);
    Ok(principals)
}

pub(super) fn supports(rights: &Rights, leg: &Transfer) -> bool {
    [leg.debit_account_id, leg.credit_account_id]
        .into_iter()
        .any(|id| rights.may_support(leg.ledger, id))
}

/// The transaction that has this transfer. It must have a leg that the caller may read, or reaches if its key is the caller's.
fn applied(
    views: &mut Views<'_>,
    row: &TransferRow,
    is_own: bool,
) -> Result<Option<v1::TransactionView>, Error> {
    let (call, reader) = (views.call, views.reader);
    let found = reader.transaction_of(row.transfer.id, row.sequence)?;
    let timestamp = found
        .as_ref()
        .map_or(row.transfer.timestamp, |(record, _)| record.timestamp);
    let (record, position) = found.unwrap_or_default();
    let details = TransactionDetails::from_bytes(&record.value).unwrap_or_default();
    let id = row.transfer.id.0 - position as u128;
    let mut legs = reader.legs(id, details.refunds.len().max(1))?;
    let is_own = is_own && legs.iter().any(|leg| call.rights.reaches(&leg.transfer));
    legs.retain(|leg| visible_transfer(&call.rights, &leg.transfer));
    if legs.is_empty() && !is_own {
        return Ok(None);
    }
    let shows_key = views.owns_key(id, &details)
        || legs.iter().any(|leg| supports(&call.rights, &leg.transfer));
    let shown = |text: &str| {
        if shows_key {
            text.to_owned()
        } else {
            String::new()
        }
    };
    let metadata = details
        .notes
        .metadata
        .iter()
        .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()));
    call.access.charge(legs.len());
    Ok(Some(v1::TransactionView {
        id: format_id(id),
        status: "ok".to_owned(),
        timestamp,
        key: shown(&sent_key(id, details.key)),
        client: shown(details.principal),
        description: details.notes.description.to_owned(),
        metadata: metadata.collect(),
        quantities: super::super::usage::quantities(&details.usage),
        used_at: details.usage.used_at,
        legs: legs
            .iter()
            .map(|leg| views.transfer(&leg.transfer, Some(leg.sequence)))
            .collect::<Result<_, _>>()?,
        decline: None,
    }))
}

fn declined(
    views: &mut Views<'_>,
    id: u128,
    is_own: bool,
) -> Result<Option<v1::TransactionView>, Error> {
    Ok(
        declines::find(views, id, is_own)?.map(|decline| v1::TransactionView {
            id: decline.transaction_id.clone(),
            status: decline.status.clone(),
            timestamp: decline.timestamp,
            key: decline.key.clone(),
            client: decline.client.clone(),
            description: decline.description.clone(),
            decline: Some(decline),
            ..Default::default()
        }),
    )
}
