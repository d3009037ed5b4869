//! Finds accounts by id or name in one read view, and builds the messages that the caller may see.

use std::collections::{BTreeMap, HashMap};
use std::time::{Duration, Instant};

use farthing_ledger::billing::wallet::Draw;
use farthing_ledger::billing::{
    AccountDetails, LegKind, Notes, TransactionDetails, dated, is_name,
};
use farthing_ledger::{
    Account, AccountFlags, AccountId, Ledger, PendingStatus, Record, Transfer, TransferFlags,
    TransferId, TransferRow,
};
use farthing_proto::access::Verb;
use farthing_proto::convert::amount::{format_amount, format_difference};
use farthing_proto::convert::id::{format_id, format_optional_id, parse_id};
use farthing_proto::error::Refused;
use farthing_proto::{convert, v1};

use super::booked::Booked;
use super::dated_keys::sent_key;
use super::hashes::Secret;
use super::input::invalid;
use super::labels::Labels;
use super::lifecycle::State;
use super::wallets::details::WalletDetails;
use super::{Call, Failure};
use crate::names::Named;
use crate::storage::{Error, Reader};

/// How long one call may search histories for what ended unindexed holds.
const SEARCH_MAX: Duration = Duration::from_secs(2);

pub(super) struct Views<'a> {
    pub(super) reader: &'a Reader,
    /// Whether a lookup found nothing.
    pub(super) has_missed: bool,
    /// Whether it resolves the items of a write.
    pub(super) is_write: bool,
    pub(super) call: &'a Call,
    pub(super) labels: Labels<'a>,
    pub(super) booked: Option<&'a Booked>,
    /// What the refunds that this write has resolved so far will subtract.
    pub(super) refunding: super::refunded_quantities::Refunding,
    /// Whether any transfer has a draw to show, once read.
    has_draws: Option<bool>,
    verb: Verb,
    search_until: Instant,
    ledgers: BTreeMap<u32, Option<Ledger>>,
    names: HashMap<AccountId, String>,
}

pub(super) fn metadata(notes: &Notes<'_>) -> BTreeMap<String, String> {
    notes
        .metadata
        .iter()
        .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
        .collect()
}

impl<'a> Views<'a> {
    pub(super) fn new(call: &'a Call, reader: &'a Reader, verb: Verb) -> Self {
        let search_until = call.until.min(Instant::now() + SEARCH_MAX);
        Self {
            reader,
            has_missed: false,
            is_write: false,
            booked: None,
            refunding: BTreeMap::new(),
            has_draws: None,
            call,
            labels: Labels::new(reader),
            verb,
            search_until,
            ledgers: BTreeMap::new(),
            names: HashMap::new(),
        }
    }

    fn noted<T>(&mut self, found: Option<T>) -> Option<T> {
        self.has_missed |= found.is_none();
        found
    }

    pub(super) fn sees(&self, ledger: u32, account: AccountId) -> bool {
        self.call.rights.may_with(self.verb, ledger, account.0)
    }

    pub(super) fn find_id(
        &mut self,
        field: &str,
        reference: &str,
    ) -> Result<Option<AccountId>, Failure> {
        match parse_id(reference) {
            Ok(id) => Ok(Some(AccountId(id))),
            Err(_) if is_name(reference) => Ok(self.find_named(reference)?.map(|named| named.id)),
            Err(_) => Err(invalid(
                field,
                "expected an account id or a name such as users:42:wallet",
            )),
        }
    }

    /// A name outside the caller's prefixes gets the same response whether or not it exists.
    fn find_named(&mut self, name: &str) -> Result<Option<Named>, Failure> {
        if self.call.rights.may_name(name) {
            return Ok(self.noted(self.call.context.names().account(self.reader, name)?));
        }
        match self.is_write {
            true => Err(self
                .call
                .access
                .deny(&format!("{name} is outside the role's prefixes and payees"))
                .into()),
            false => Ok(None),
        }
    }

    /// An account's id and ledger. A name needs no read.
    pub(super) fn find_with_ledger(
        &mut self,
        field: &str,
        reference: &str,
    ) -> Result<Option<Named>, Failure> {
        match is_name(reference) {
            true => self.find_named(reference),
            false => Ok(self.find_account(field, reference)?.map(Named::from)),
        }
    }

    /// Finds an account whether or not the caller may see it.
    pub(super) fn find_account(
        &mut self,
        field: &str,
        reference: &str,
    ) -> Result<Option<Account>, Failure> {
        let id = self.find_id(field, reference)?;
        Ok(self.account_by_id(id)?)
    }

    pub(super) fn account_by_id(
        &mut self,
        id: Option<AccountId>,
    ) -> Result<Option<Account>, Error> {
        let found = id.map(|id| self.reader.account(id)).transpose()?;
        Ok(self.noted(found.flatten()))
    }

    pub(super) fn find_visible(
        &mut self,
        field: &str,
        reference: &str,
    ) -> Result<Option<Account>, Failure> {
        Ok(self
            .find_account(field, reference)?
            .filter(|it| self.sees(it.ledger, it.id)))
    }

    pub(super) fn find_transfer(
        &mut self,
        field: &str,
        id: &str,
    ) -> Result<Option<TransferRow>, Failure> {
        let id = TransferId(parse_id(id).map_err(|error| invalid(field, error))?);
        let found = self.reader.transfer_of_receipt(id)?;
        Ok(self.noted(found))
    }

    /// Whether the key of the transaction with this id is in the caller's key space.
    pub(super) fn owns_key(&self, id: u128, details: &TransactionDetails<'_>) -> bool {
        let call = self.call;
        let is_shared = call.rights.everything || call.rights.key_space.is_some();
        let is_derived = |secret: Secret| {
            let key = sent_key(id, details.key);
            let derived = secret.transaction_id(&call.key_space, &key);
            let is_dated = dated::id_second(derived).is_some();
            id == derived
                || id == dated::late_id(derived)
                || (is_dated && id == secret.permanent_id(&call.key_space, &key))
        };
        let secret = || {
            let known = call.context.secret().get().copied();
            known.or_else(|| Secret::read(self.reader).ok()?)
        };
        details.principal == call.principal
            || (is_shared && !details.key.is_empty() && secret().is_some_and(is_derived))
    }

    pub(super) fn ledger(&mut self, number: u32) -> Result<Option<Ledger>, Error> {
        if let Some(known) = self.ledgers.get(&number) {
            return Ok(*known);
        }
        let found = self.noted(self.reader.ledger(number)?);
        self.ledgers.insert(number, found);
        Ok(found)
    }

    pub(super) fn has_draws(&mut self) -> Result<bool, Error> {
        if self.has_draws.is_none() {
            self.has_draws = Some(self.reader.swept()?.is_some());
        }
        Ok(self.has_draws == Some(true))
    }

    /// The wallet details of a transfer as it was booked.
    pub(super) fn draw(&mut self, transfer: &Transfer) -> Result<Draw, Error> {
        if !self.has_draws()? {
            return Ok(Draw::default());
        }
        let mut draw = match self.booked.and_then(|booked| booked.draw(transfer)) {
            Some(draw) => draw,
            None => self.reader.draw(transfer.id)?.unwrap_or_default(),
        };
        draw.settlement
            .take_if(|_| transfer.flags.contains(TransferFlags::PENDING));
        Ok(draw)
    }

    /// The time (ns) that a write would get now. An archive stays at its last account or transfer, so that no stream accrues there.
    pub(super) fn now(&self) -> u64 {
        let (context, clock) = (&self.call.context, self.reader.applied().clock);
        if context.is_read_only() {
            return clock.transfer_timestamp.max(clock.account_timestamp);
        }
        context.consensus().estimated_time_ns().max(clock.timestamp)
    }

    /// Refuses a filter whose range ends after a served archive.
    pub(super) fn require_transfers(
        &self,
        filter: Option<&v1::TransferFilter>,
    ) -> Result<(), Refused> {
        let last = filter.map(|it| it.timestamp_max).filter(|last| *last != 0);
        self.call.context.require_history_through(self.reader, last)
    }

    pub(super) fn scale(&mut self, ledger: u32) -> Result<u8, Error> {
        Ok(self.ledger(ledger)?.map_or(0, |it| it.scale))
    }

    pub(super) fn currency(&mut self, ledger: u32) -> Result<String, Error> {
        Ok(self
            .ledger(ledger)?
            .as_ref()
            .and_then(Ledger::currency)
            .unwrap_or_default()
            .to_owned())
    }

    /// A name may be personal data, so a counterparty's is shown only to those who may see that account.
    pub(super) fn name(&mut self, ledger: u32, id: AccountId) -> Result<String, Error> {
        if !self.names.contains_key(&id) && self.sees(ledger, id) {
            self.names
                .insert(id, self.reader.account_row(id)?.details().name.to_owned());
        }
        Ok(self.names.get(&id).cloned().unwrap_or_default())
    }

    /// The name of one side of a transfer, and its label if it shows no name.
    fn side(&mut self, ledger: u32, id: AccountId) -> Result<(String, String), Error> {
        let name = self.name(ledger, id)?;
        let label = match name.is_empty() {
            true => self.labels.account(ledger, id, self.sees(ledger, id))?,
            false => String::new(),
        };
        Ok((name, label))
    }

    /// The view of an account with the details in `row`, without balance figures.
    pub(super) fn described_account(
        &mut self,
        account: &Account,
        row: &Record,
    ) -> Result<v1::AccountView, Error> {
        let details = details(&row.value, AccountDetails::from_bytes)?;
        let scale = self.scale(account.ledger)?;
        let is_limited = account
            .flags
            .contains(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS);
        Ok(v1::AccountView {
            account: Some(convert::account::to_wire(account, scale)),
            name: details.name.to_owned(),
            label: match details.name {
                "" => self.labels.account(account.ledger, account.id, true)?,
                _ => String::new(),
            },
            description: details.notes.description.to_owned(),
            metadata: metadata(&details.notes),
            overdraft_limit: is_limited.then(|| format_amount(details.overdraft_limit, scale)),
            version: row.version,
            currency: self.currency(account.ledger)?,
            scale: scale.into(),
            ..Default::default()
        })
    }

    pub(super) fn account(&mut self, account: &Account) -> Result<v1::AccountView, Error> {
        let (row, scale) = (
            self.reader.account_row(account.id)?,
            self.scale(account.ledger)?,
        );
        let wallet = self.reader.wallet(account)?;
        let credit = wallet.credit(self.now());
        let (funds, used) = match account
            .flags
            .contains(AccountFlags::CREDITS_MUST_NOT_EXCEED_DEBITS)
        {
            true => (
                account.debits_posted,
                account.credits_posted + account.credits_pending,
            ),
            false => (
                account
                    .credits_posted
                    .saturating_add(row.details().overdraft_limit),
                wallet.committed(account),
            ),
        };
        Ok(v1::AccountView {
            balance: format_difference(account.credits_posted, account.debits_posted, scale),
            available: match credit {
                0 => format_difference(funds, used, scale),
                // Credit stays usable in debt.
                _ => format_amount(funds.saturating_sub(used).saturating_add(credit), scale),
            },
            credit: if wallet.grants.is_empty() {
                String::new()
            } else {
                format_amount(credit, scale)
            },
            state: State::of(account, self.reader.closing_hold(account)?.as_ref())
                .name()
                .to_owned(),
            ..self.described_account(account, &row.0)?
        })
    }

    /// A view that needs no other row.
    pub(super) fn bare_transfer(&mut self, transfer: &Transfer) -> Result<v1::TransferView, Error> {
        let scale = self.scale(transfer.ledger)?;
        Ok(v1::TransferView {
            transfer: Some(convert::transfer::to_wire(transfer, scale)),
            scale: scale.into(),
            ..Default::default()
        })
    }

    /// The view of a transfer without what changes later. The sequence of an expired hold is looked up.
    pub(super) fn described_transfer(
        &mut self,
        transfer: &Transfer,
        sequence: Option<u64>,
    ) -> Result<v1::TransferView, Error> {
        let sequence = match sequence {
            Some(sequence) => sequence,
            None => self
                .reader
                .pending(transfer.id)?
                .map_or(0, |it| it.sequence),
        };
        let (row, leg) = self
            .reader
            .transaction_of(transfer.id, sequence)?
            .unwrap_or_default();
        let details = details(&row.value, TransactionDetails::from_bytes)?;
        let refund_of = details.refunds.get(leg).copied().flatten();
        let transaction_id = transfer.id.0 - leg as u128;
        let kind = match details.kind(leg, transfer) {
            LegKind::Hold | LegKind::Close => v1::LegKind::Hold,
            LegKind::Capture | LegKind::Settle => v1::LegKind::Capture,
            LegKind::Void => v1::LegKind::Void,
            LegKind::Refund | LegKind::ShareRefund => v1::LegKind::Refund,
            _ => v1::LegKind::Transfer,
        };
        let scale = self.scale(transfer.ledger)?;
        let wallet = WalletDetails::of(self, transfer, refund_of)?;
        let (debit_account_name, debit_account_label) =
            self.side(transfer.ledger, transfer.debit_account_id)?;
        let (credit_account_name, credit_account_label) =
            self.side(transfer.ledger, transfer.credit_account_id)?;
        Ok(v1::TransferView {
            draw: wallet.to_wire(scale),
            spender: wallet.spender(""),
            spenders: wallet.spenders,
            quantities: match details.shows_quantities(leg) {
                true => super::usage::quantities(&details.usage),
                false => BTreeMap::new(),
            },
            used_at: details.usage.used_at,
            transfer: Some(convert::transfer::to_wire(transfer, scale)),
            kind: kind.into(),
            has_key: Some(!details.key.is_empty()),
            debit_account_name,
            debit_account_label,
            credit_account_name,
            credit_account_label,
            transaction_id: format_id(transaction_id),
            share_of: format_optional_id(
                details
                    .collector(leg)
                    .map_or(0, |position| transaction_id + position as u128),
            ),
            label: self.labels.transfer(transfer)?.to_owned(),
            payout_id: format_optional_id(self.labels.payout(transfer)?.unwrap_or(0)),
            key: if self.owns_key(transaction_id, &details) {
                sent_key(transaction_id, details.key).into_owned()
            } else {
                String::new()
            },
            description: details.notes.description.to_owned(),
            metadata: metadata(&details.notes),
            original_id: format_optional_id(
                refund_of
                    .or(wallet.draw.settlement)
                    .unwrap_or(transfer.pending_id.0),
            ),
            currency: self.currency(transfer.ledger)?,
            scale: scale.into(),
            ..Default::default()
        })
    }

    pub(super) fn transfer(
        &mut self,
        transfer: &Transfer,
        sequence: Option<u64>,
    ) -> Result<v1::TransferView, Error> {
        let scale = self.scale(transfer.ledger)?;
        let is_hold = transfer.flags.contains(TransferFlags::PENDING);
        Ok(v1::TransferView {
            hold: if is_hold {
                self.hold(transfer.id, scale)?
            } else {
                None
            },
            refunded: format_amount(self.reader.refunded(transfer.id)?, scale),
            ..self.described_transfer(transfer, sequence)?
        })
    }

    fn hold(&self, id: TransferId, scale: u8) -> Result<Option<v1::Hold>, Error> {
        let Some(hold) = self.reader.pending(id)? else {
            return Ok(None);
        };
        let resolver = || self.reader.resolver(&hold, self.search_until);
        let (state, resolver) = match hold.status {
            PendingStatus::Pending => (v1::HoldState::Open, None),
            PendingStatus::Posted => (v1::HoldState::Posted, resolver()?),
            PendingStatus::Voided | PendingStatus::Expired => {
                match self.reader.late_settlement(&hold)? {
                    None if hold.status == PendingStatus::Voided => {
                        (v1::HoldState::Voided, resolver()?)
                    }
                    None => (v1::HoldState::Expired, None),
                    settled => (v1::HoldState::Posted, settled),
                }
            }
        };
        let post = resolver.filter(|_| state != v1::HoldState::Voided);
        Ok(Some(v1::Hold {
            state: state.into(),
            resolved_by: resolver.map(|it| format_id(it.id.0)).unwrap_or_default(),
            posted_amount: post
                .map(|it| format_amount(it.amount, scale))
                .unwrap_or_default(),
            payee_controls: self.reader.is_payee_hold(id)?,
            expires_at: hold.transfer.expires_at().unwrap_or(0),
        }))
    }
}

/// Decodes details. Plain accounts and transfers have none.
fn details<'a, T: Default>(value: &'a [u8], decode: fn(&'a [u8]) -> Option<T>) -> Result<T, Error> {
    match value {
        [] => Ok(T::default()),
        _ => {
            decode(value).ok_or_else(|| Error::damaged("billing row", "cannot decode the details"))
        }
    }
}
