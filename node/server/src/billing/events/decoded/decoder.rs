//! Turns a group of changes into the event that the caller may see.

use std::collections::HashMap;
use std::collections::hash_map::Entry;

use farthing_ledger::billing::wallet::Notice;
use farthing_ledger::billing::{
    AccountDetails, BillingEvent, RATE_DECIMALS, Row, Stream, StreamState, marks_freeze,
};
use farthing_ledger::custody::payout_id;
use farthing_ledger::{Account, AccountFlags, AccountId, EventBody, Ledger, Record, TransferFlags};
use farthing_proofs::Change;
use farthing_proto::access::Verb;
use farthing_proto::decoded::Kind;
use farthing_proto::services::payout;
use farthing_proto::v1;

use super::super::closed;
use super::filter::Filter;
use super::model::{self, Balance, Event, Leg, Object, UserData};
use super::scalars::{Decimal, Id, Metadata, Time};
use crate::billing::{Call, Views};
use crate::storage::{Error, Reader, query};

pub(super) type Described<'c> = Result<(Kind, Object<'c>), Error>;

pub(super) struct Decoder<'a, 'v> {
    pub(super) call: &'a Call,
    pub(super) views: &'a mut Views<'v>,
    pub(super) draft: Draft,
    filter: &'a Filter,
    /// `None` for an account that the caller may not see.
    names: HashMap<(u32, AccountId), Option<Name>>,
    buffer: Vec<u8>,
}

/// The parts of the current event that every kind can have.
#[derive(Default)]
pub(super) struct Draft {
    pub(super) legs: Vec<Leg>,
    pub(super) balances: Vec<Balance>,
    /// The further kinds that select a transaction: those of its legs.
    pub(super) kinds: Vec<Kind>,
    names_as_of: u64,
    /// It mentions an account that the caller may see and that matches the filter.
    is_selected: bool,
}

/// An account as the caller sees it.
#[derive(Default)]
pub(super) struct Party {
    pub(super) is_visible: bool,
    pub(super) name: Option<String>,
}

struct Name {
    text: String,
    /// When the account got it; 0 if it was opened with it.
    since: u64,
}

impl Name {
    fn read(reader: &Reader, id: AccountId) -> Result<Self, Error> {
        let row = reader.account_row(id)?;
        let details = row.details();
        let since = match row.0.version {
            _ if details.name.is_empty() => 0,
            1 if details.opened_by.is_some() => 0,
            _ => reader
                .record(&Row::Name(query::name(details.name)).key())?
                .map_or(0, |claim| claim.timestamp),
        };
        Ok(Self {
            text: details.name.to_owned(),
            since,
        })
    }
}

pub(super) fn non_empty(text: String) -> Option<String> {
    (!text.is_empty()).then_some(text)
}

/// Whether a node has only changed the form of a freeze.
fn is_conversion(group: &[Change]) -> bool {
    let [Change::Event(event), _, Change::Transfer(last)] = group else {
        return false;
    };
    marks_freeze(&last.transfer)
        && matches!(BillingEvent::of(event), Some(BillingEvent::Transaction(_, details)) if details.key.is_empty())
}

impl<'a, 'v> Decoder<'a, 'v> {
    pub(super) fn new(call: &'a Call, views: &'a mut Views<'v>, filter: &'a Filter) -> Self {
        Self {
            call,
            views,
            draft: Draft::default(),
            filter,
            names: HashMap::new(),
            buffer: Vec::new(),
        }
    }

    /// `None` if the group is internal, hidden from the caller or filtered out.
    pub(super) fn decode(&mut self, group: &[Change]) -> Result<Option<v1::DecodedEvent>, Error> {
        let (Some(first), Some(last)) = (group.first(), group.last()) else {
            return Ok(None);
        };
        self.draft = Draft {
            names_as_of: match last {
                // Its time can precede its accounts and their names.
                Change::Transfer(row) if row.transfer.flags.contains(TransferFlags::IMPORTED) => {
                    u64::MAX
                }
                _ => last.timestamp(),
            },
            ..Draft::default()
        };
        let origin = self.origin_of_expiry(first)?;
        let Some((kind, object)) = self.describe(group, &origin).transpose()? else {
            return Ok(None);
        };
        let draft = &self.draft;
        if !draft.is_selected
            || !draft
                .kinds
                .iter()
                .chain([&kind])
                .any(|kind| self.filter.has_kind(*kind))
        {
            return Ok(None);
        }
        let event = Event {
            kind,
            sequence: last.sequence(),
            time: Time(first.timestamp()),
            object,
            legs: &draft.legs,
            balances: &draft.balances,
        };
        self.buffer.clear();
        let written = serde_json::to_writer(&mut self.buffer, &event).ok();
        let json = written.and_then(|()| str::from_utf8(&self.buffer).ok());
        let json =
            json.ok_or_else(|| Error::Broken(format!("cannot encode event {}", event.sequence)))?;
        Ok(Some(v1::DecodedEvent {
            sequence: event.sequence,
            timestamp: event.time.0,
            kind: kind.name().to_owned(),
            subject: event.object.subject(),
            json: json.to_owned(),
        }))
    }

    /// Records are internal unless they have an arm here, so roles and API key hashes never appear.
    fn describe<'c>(
        &mut self,
        group: &'c [Change],
        origin: &'c Option<(Record, usize)>,
    ) -> Option<Described<'c>> {
        let event = match group.last()? {
            Change::Transfer(_) if is_conversion(group) => return None,
            Change::Transfer(row) => return Some(self.transfers(group, row)),
            Change::Event(event) => event,
        };
        if let Some((wallet, notice)) = Notice::of(event) {
            return self.wallet(wallet, notice).transpose();
        }
        Some(match &event.body {
            EventBody::LedgerRegistered(ledger) => Ok(self.ledger(ledger)),
            EventBody::AccountCreated(account) => {
                self.account(Kind::AccountCreated, account, AccountDetails::default(), 0)
            }
            EventBody::TransferExpired {
                transfer,
                debit_after,
                credit_after,
            } => self.expiry(transfer, [debit_after, credit_after], origin.as_ref()),
            EventBody::RecordWritten { key, record } => match BillingEvent::of(event) {
                Some(BillingEvent::Account(id, details)) => {
                    self.details(group.first()?, id, details, record.version)
                }
                Some(BillingEvent::Stream(escrow, stream)) => {
                    self.stream(group, escrow, &stream, record.version)
                }
                _ => match payout_id(key) {
                    Some(id) => {
                        self.payout(id, payout::Record::parse(&record.value)?, record.version)
                    }
                    None => self.payee_or_run(key, record)?,
                },
            },
            EventBody::SettingChanged(_) => return None,
        })
    }

    /// Notes that the event mentions an account, and returns the name that it had then.
    pub(super) fn party(&mut self, ledger: u32, id: AccountId) -> Result<Party, Error> {
        let name = match self.names.entry((ledger, id)) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(slot) => slot.insert(
                self.views
                    .sees(ledger, id)
                    .then(|| Name::read(self.views.reader, id))
                    .transpose()?,
            ),
        };
        let Some(name) = name else {
            return Ok(Party::default());
        };
        let text = if name.since <= self.draft.names_as_of {
            name.text.as_str()
        } else {
            ""
        };
        self.draft.is_selected |= self.filter.has(ledger, Some(id), text);
        Ok(Party {
            is_visible: true,
            name: non_empty(text.to_owned()),
        })
    }

    /// Notes that the event is about a ledger, and mentions no account.
    pub(super) fn select_ledger(&mut self, ledger: u32, is_visible: bool) {
        self.draft.is_selected = is_visible && self.filter.has(ledger, None, "");
    }

    fn ledger(&mut self, ledger: &Ledger) -> (Kind, Object<'static>) {
        let is_visible = self.call.rights.may_on(Verb::Follow, ledger.ledger);
        self.select_ledger(ledger.ledger, is_visible);
        let ledger = model::Ledger {
            number: ledger.ledger,
            currency: ledger.currency().map(str::to_owned),
            scale: ledger.scale,
        };
        (Kind::LedgerCreated, Object::Ledger(ledger))
    }

    fn details<'c>(
        &mut self,
        first: &Change,
        id: AccountId,
        details: AccountDetails<'c>,
        version: u64,
    ) -> Described<'c> {
        if let Change::Event(event) = first
            && let EventBody::AccountCreated(account) = &event.body
        {
            return self.account(Kind::AccountCreated, account, details, version);
        }
        let reader = self.views.reader;
        let mut account = reader
            .account(id)?
            .ok_or_else(|| Error::damaged("accounts", "an updated account is missing"))?;
        self.party(account.ledger, id)?;
        if self.draft.is_selected {
            account.flags = closed::flags_before(reader, &account, first.sequence())?;
        }
        self.account(Kind::AccountUpdated, &account, details, version)
    }

    fn account<'c>(
        &mut self,
        kind: Kind,
        account: &Account,
        details: AccountDetails<'c>,
        version: u64,
    ) -> Described<'c> {
        let scale = self.views.scale(account.ledger)?;
        let has = |flag| account.flags.contains(flag);
        let account = model::Account {
            id: Id(account.id.0),
            name: self.party(account.ledger, account.id)?.name,
            ledger: account.ledger,
            currency: non_empty(self.views.currency(account.ledger)?),
            code: account.code,
            description: details.notes.description,
            metadata: Metadata(details.notes.metadata),
            overdraft_limit: has(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS)
                .then(|| Decimal::new(details.overdraft_limit, scale)),
            credits_must_not_exceed_debits: has(AccountFlags::CREDITS_MUST_NOT_EXCEED_DEBITS),
            closed: has(AccountFlags::CLOSED),
            version,
            user_data: UserData::new(
                account.user_data_128,
                account.user_data_64,
                account.user_data_32,
            ),
        };
        Ok((kind, Object::Account(account)))
    }

    fn stream(
        &mut self,
        group: &[Change],
        escrow: AccountId,
        stream: &Stream,
        version: u64,
    ) -> Described<'static> {
        self.add_legs(group, &Default::default())?;
        self.party(stream.ledger, escrow)?;
        let kind = match group.first() {
            _ if version == 1 => Kind::StreamOpened,
            _ if stream.state == StreamState::Closed => Kind::StreamClosed,
            Some(Change::Transfer(row)) if row.transfer.credit_account_id == escrow => {
                Kind::StreamFunded
            }
            Some(Change::Transfer(_)) => Kind::StreamSettled,
            _ => Kind::StreamUpdated,
        };
        let scale = self.views.scale(stream.ledger)?;
        let amount = |units| Decimal::new(units, scale);
        let stream = model::Stream {
            id: Id(escrow.0),
            state: match stream.state {
                StreamState::Closed => "closed",
                StreamState::Paused => "paused",
                _ if stream.remaining() == 0 => "dry",
                _ => "running",
            },
            ledger: stream.ledger,
            currency: non_empty(self.views.currency(stream.ledger)?),
            payer_id: Id(stream.payer),
            payer_name: self.party(stream.ledger, AccountId(stream.payer))?.name,
            payee_id: Id(stream.payee),
            payee_name: self.party(stream.ledger, AccountId(stream.payee))?.name,
            rate: Decimal::new(stream.rate, scale + RATE_DECIMALS).shortened(scale),
            funded: amount(stream.funded),
            paid: amount(stream.paid),
            due: amount(stream.due()),
            remaining: amount(stream.remaining()),
            refunded: amount(stream.refunded),
            arrears: amount(stream.arrears()),
            runs_dry_at: stream.runs_dry_at().map(Time),
        };
        Ok((kind, Object::Stream(Box::new(stream))))
    }
}
