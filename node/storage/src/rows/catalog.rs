//! The catalog: lists of events by [`Topic`], in the family `current`. It is derived, and not part of the digest.
//!
//! key = tag, `kind u8`, the topic's value as u128 BE, first sequence u64 BE; value as in [`super::postings`], with log index 0.

use farthing_ledger::billing::BillingEvent;
use farthing_ledger::billing::wallet::Notice;
use farthing_ledger::{AccountId, Event, EventBody};
use farthing_proto::services::payout::payer;
use farthing_proto::services::schedule::Wallet;

use super::current::TAG_CATALOG;

/// Farthing's own record namespaces, other than billing.
pub(crate) const NAMESPACES: std::ops::Range<u32> = 1..1_000;

/// What events are listed by. The order is that of the keys.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Topic {
    /// Accounts created on a ledger.
    Ledger(u32),
    /// Accounts created with a code.
    Code(u16),
    /// Writes to one of [`NAMESPACES`].
    Namespace(u32),
    /// Writes of an account's name, metadata and limit.
    Details(AccountId),
    /// Changes of the streams and payouts that an account takes part in, and its wallet and payee events.
    Party(AccountId),
    /// Openings of the streams with this payer or payee; of all streams for [`AccountId::ZERO`].
    Streams(AccountId),
    /// The account created at a time. Only in windows, because the disk has `account_times`.
    CreatedAt(u64),
}

impl Topic {
    pub(crate) fn kind_and_value(self) -> (u8, u128) {
        match self {
            Self::Ledger(ledger) => (0, ledger.into()),
            Self::Code(code) => (1, code.into()),
            Self::Namespace(namespace) => (2, namespace.into()),
            Self::Details(id) => (3, id.0),
            Self::Party(id) => (4, id.0),
            Self::Streams(id) => (5, id.0),
            Self::CreatedAt(time) => (u8::MAX, time.into()),
        }
    }

    /// The part of a key before the sequence.
    pub(crate) fn list(self) -> Vec<u8> {
        let (kind, value) = self.kind_and_value();
        [&[TAG_CATALOG, kind][..], &value.to_be_bytes()].concat()
    }
}

/// The distinct stored topics of an event.
pub(crate) fn topics(event: &Event) -> Vec<Topic> {
    match (&event.body, BillingEvent::of(event)) {
        (EventBody::AccountCreated(account), _) => {
            vec![Topic::Ledger(account.ledger), Topic::Code(account.code)]
        }
        (_, Some(BillingEvent::Account(id, _))) => vec![Topic::Details(id)],
        (_, Some(BillingEvent::Stream(id, stream))) => {
            let mut parties = [id.0, stream.payer, stream.payee]
                .map(|id| Topic::Party(AccountId(id)))
                .to_vec();
            if opened_stream(event).is_some() {
                parties.extend(
                    [0, stream.payer, stream.payee].map(|id| Topic::Streams(AccountId(id))),
                );
            }
            parties.dedup();
            parties
        }
        (EventBody::RecordWritten { key, .. }, _) if NAMESPACES.contains(&key.namespace()) => {
            vec![Topic::Namespace(key.namespace())]
        }
        (EventBody::RecordWritten { key, record }, _)
            if farthing_ledger::custody::payout_id(key).is_some() =>
        {
            payer(&record.value).map(Topic::Party).into_iter().collect()
        }
        (EventBody::RecordWritten { key, .. }, _)
            if let Some(wallet) = Wallet::of_record(key.namespace(), key.key()) =>
        {
            vec![Topic::Party(wallet.account)]
        }
        _ => Notice::of(event)
            .map(|(wallet, _)| Topic::Party(wallet))
            .into_iter()
            .collect(),
    }
}

/// The stream that an event opens.
pub(crate) fn opened_stream(event: &Event) -> Option<AccountId> {
    match (&event.body, BillingEvent::of(event)?) {
        (EventBody::RecordWritten { record, .. }, BillingEvent::Stream(id, _))
            if record.version == 1 =>
        {
            Some(id)
        }
        _ => None,
    }
}
