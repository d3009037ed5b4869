//! The two dated keys that the state machine would refuse although they are valid:
//!
//! - Its date is right by the voters' system clocks, but the cluster's time is still behind them.
//! - It was used below feature level 5, and so has a permanent id.
//!
//! The state machine finds a repeat by the id, and checks a date only if the key's text shows one. So the leader logs such a key
//! with its usual id and a masked text.

use std::borrow::Cow;

use farthing_ledger::billing::dated::{self, AHEAD_MAX_S};
use farthing_ledger::billing::{Command, Transaction};
use farthing_ledger::{NS_PER_S, TransferId};

use super::commit::{Needs, Prepared};
use super::hashes::Secret;
use super::{Call, Failure, Views};
use crate::storage::Error;

/// Replaces [`dated::PREFIX`], and has its length so that the key stays within its limit.
const MASK: &str = "ahead~";

/// The key that the client sent for the transaction with this id and stored key. Only a masked key has both a dated id and the mask.
pub(super) fn sent_key(id: u128, stored: &str) -> Cow<'_, str> {
    match stored.strip_prefix(MASK) {
        Some(rest) if dated::id_second(id).is_some() => [dated::PREFIX, rest].concat().into(),
        _ => stored.into(),
    }
}

fn needs_mask(views: &Views<'_>, transaction: &Transaction<'_>) -> Result<bool, Error> {
    let Some(second) = dated::id_second(transaction.id) else {
        // A repeat stores nothing.
        return Ok(dated::key_second(transaction.key).is_some()
            && views.reader.find_ids(&[TransferId(transaction.id)])? != [None]);
    };
    let is_ahead_of = |time_ns: u64| second > time_ns / NS_PER_S + AHEAD_MAX_S;
    // The ledger's last timestamp settles most keys without a look at the clocks.
    if !is_ahead_of(views.reader.applied().clock.timestamp) || !is_ahead_of(views.now()) {
        return Ok(false);
    }
    let consensus = views.call.context.consensus();
    let voters_ns = consensus.time().ok().and_then(|time| time.system_ns);
    Ok(!is_ahead_of(
        voters_ns.unwrap_or_else(|| consensus.system_time_ns()),
    ))
}

impl<'a> Prepared<'a> {
    /// Encodes a transaction that has a client's key.
    pub(super) fn keyed(
        views: &Views<'_>,
        transaction: Transaction<'a>,
        needs: Needs,
    ) -> Result<Self, Error> {
        if !needs_mask(views, &transaction)? {
            return Ok(Self::new(Command::Transaction(transaction), needs));
        }
        let key = transaction.key.replacen(dated::PREFIX, MASK, 1);
        let masked = Command::Transaction(Transaction {
            key: &key,
            ..transaction.clone()
        });
        Ok(Prepared::new(masked, needs).map(|_| Command::Transaction(transaction)))
    }
}

impl Call {
    /// The id of the caller's transaction with this key.
    pub(super) fn transaction_id(&self, secret: Secret, key: &str) -> Result<u128, Failure> {
        let reader = self.context.storage().reader()?;
        Ok(secret.booked_id(&reader, &self.key_space, key)?)
    }
}
