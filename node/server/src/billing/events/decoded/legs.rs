//! Decodes transactions, with their legs and resulting balances.

use farthing_ledger::billing::{BillingEvent, FREEZE_CODE, LegKind as Booked, TransactionDetails};
use farthing_ledger::{Balances, EventBody, Record, Transfer, TransferFlags, TransferRow};
use farthing_proofs::Change;
use farthing_proto::access::Verb;
use farthing_proto::decoded::Kind;

use super::super::closed::closes;
use super::decoder::{Decoder, Described, non_empty};
use super::model::{Balance, GrantPart, Leg, LegKind, Object, State, Transaction, UserData};
use super::scalars::{Decimal, Id, Metadata, Time};
use crate::billing::dated_keys::sent_key;
use crate::billing::wallets::details::WalletDetails;
use crate::storage::Error;

impl Decoder<'_, '_> {
    /// A keyed transaction, a chain of plain transfers or a deposit.
    pub(super) fn transfers<'c>(
        &mut self,
        group: &'c [Change],
        last: &TransferRow,
    ) -> Described<'c> {
        let (id, details) = match &group[0] {
            Change::Transfer(first) => (first.transfer.id, TransactionDetails::default()),
            Change::Event(event) => match BillingEvent::of(event) {
                Some(BillingEvent::Transaction(id, details)) => (id, details),
                _ => return Err(Error::damaged("events", "malformed transaction details")),
            },
        };
        self.add_legs(group, &details)?;
        if group.len() == 1
            && let Some(deposit) = self.deposit(&last.transfer)?
        {
            return Ok(deposit);
        }
        Ok(self.transaction(
            id.0,
            details,
            last.transfer.flags.contains(TransferFlags::LINKED),
        ))
    }

    /// The details of the transaction that made an expired hold, and the hold's position in it.
    pub(super) fn origin_of_expiry(
        &self,
        change: &Change,
    ) -> Result<Option<(Record, usize)>, Error> {
        if let Change::Event(event) = change
            && let EventBody::TransferExpired { transfer, .. } = &event.body
            && let Some(hold) = self.views.reader.pending(transfer.id)?
        {
            return self.views.reader.transaction_of(transfer.id, hold.sequence);
        }
        Ok(None)
    }

    pub(super) fn expiry<'c>(
        &mut self,
        hold: &Transfer,
        after: [&Balances; 2],
        origin: Option<&'c (Record, usize)>,
    ) -> Described<'c> {
        self.add_leg(None, hold, hold.id.0, after)?;
        let details = origin.and_then(|(record, _)| TransactionDetails::from_bytes(&record.value));
        let id = hold.id.0 - origin.map_or(0, |(_, position)| *position as u128);
        Ok(self.transaction(id, details.unwrap_or_default(), false))
    }

    fn transaction<'c>(
        &mut self,
        id: u128,
        details: TransactionDetails<'c>,
        linked: bool,
    ) -> (Kind, Object<'c>) {
        let draft = &mut self.draft;
        draft.kinds.extend(
            draft
                .legs
                .iter()
                .filter(|leg| !leg.marks_freeze)
                .filter_map(|leg| match leg.kind {
                    LegKind::Transfer => Some(Kind::TransactionCreated),
                    LegKind::Refund => Some(Kind::RefundCreated),
                    LegKind::Hold => Some(Kind::HoldCreated),
                    LegKind::Capture => Some(Kind::HoldCaptured),
                    LegKind::Void => Some(Kind::HoldVoided),
                    LegKind::Expiry => Some(Kind::HoldExpired),
                    // It is part of its payment.
                    LegKind::Share => None,
                }),
        );
        draft.kinds.dedup();
        let mut kind = match draft.kinds[..] {
            [only] => only,
            _ => Kind::TransactionCreated,
        };
        for (state, change) in [
            (State::Open, Kind::AccountReopened),
            (State::Frozen, Kind::AccountFrozen),
            (State::Closed, Kind::AccountClosed),
        ] {
            if draft
                .balances
                .iter()
                .any(|balance| balance.state == Some(state))
            {
                draft.kinds.push(change);
                kind = change;
            }
        }
        // A caller without limits can read every key in the raw events anyway.
        let shows_key =
            self.call.rights.may_anywhere(Verb::Follow) || self.views.owns_key(id, &details);
        let shown = |text: &'c str| (shows_key && !text.is_empty()).then_some(text);
        let transaction = Transaction {
            id: Id(id),
            key: shown(details.key).map(|key| sent_key(id, key)),
            principal: shown(details.principal),
            description: details.notes.description,
            metadata: Metadata(details.notes.metadata),
            quantities: details.usage.quantities.into_iter().collect(),
            used_at: (details.usage.used_at != 0).then_some(Time(details.usage.used_at)),
            linked,
        };
        (kind, Object::Transaction(transaction))
    }

    /// Adds the transfers of a group, which has these details.
    pub(super) fn add_legs(
        &mut self,
        group: &[Change],
        details: &TransactionDetails<'_>,
    ) -> Result<(), Error> {
        let rows = group.iter().filter_map(|change| match change {
            Change::Transfer(row) => Some(row),
            Change::Event(_) => None,
        });
        for (position, row) in rows.enumerate() {
            let refund_of = details.refunds.get(position).copied().flatten();
            let collector = details.collector(position);
            let shared =
                collector.map(|collector| row.transfer.id.0 - (position - collector) as u128);
            let original = refund_of.or(shared).unwrap_or(row.transfer.pending_id.0);
            let kind = Some(details.kind(position, &row.transfer));
            self.add_leg(
                kind,
                &row.transfer,
                original,
                [&row.debit_after, &row.credit_after],
            )?;
        }
        Ok(())
    }

    /// Adds a leg if the caller may see one of its accounts, and the balances of those that it may see. An edge's reservation is left out.
    /// `booked` is `None` for an expiry.
    fn add_leg(
        &mut self,
        booked: Option<Booked>,
        transfer: &Transfer,
        original: u128,
        [debit_after, credit_after]: [&Balances; 2],
    ) -> Result<(), Error> {
        let Transfer {
            ledger,
            debit_account_id,
            credit_account_id,
            ..
        } = *transfer;
        if self.views.reader.is_reservation(transfer)? {
            return Ok(());
        }
        let debit = self.party(ledger, debit_account_id)?;
        let credit = self.party(ledger, credit_account_id)?;
        if !debit.is_visible && !credit.is_visible {
            return Ok(());
        }
        let kind = match booked {
            Some(Booked::Hold | Booked::Close) => LegKind::Hold,
            Some(Booked::Capture | Booked::Settle) => LegKind::Capture,
            Some(Booked::Void) => LegKind::Void,
            Some(Booked::Refund | Booked::ShareRefund) => LegKind::Refund,
            Some(Booked::Share) => LegKind::Share,
            Some(_) => LegKind::Transfer,
            None => LegKind::Expiry,
        };
        let scale = self.views.scale(ledger)?;
        let voided = match kind {
            LegKind::Void => self.views.reader.pending(transfer.pending_id)?,
            _ => None,
        };
        let hold = voided.as_ref().map_or(transfer, |hold| &hold.transfer);
        for (id, party, after) in [
            (debit_account_id, &debit, debit_after),
            (credit_account_id, &credit, credit_after),
        ] {
            if party.is_visible {
                self.set_balance(Balance {
                    account_id: Id(id.0),
                    name: party.name.clone(),
                    ledger,
                    balance: Decimal::difference(after.credits_posted, after.debits_posted, scale),
                    debits_posted: Decimal::new(after.debits_posted, scale),
                    credits_posted: Decimal::new(after.credits_posted, scale),
                    debits_pending: Decimal::new(after.debits_pending, scale),
                    credits_pending: Decimal::new(after.credits_pending, scale),
                    state: match (booked, kind) {
                        (Some(Booked::Freeze), _) if id == credit_account_id => Some(State::Frozen),
                        (Some(Booked::Unfreeze), _) if id == debit_account_id => Some(State::Open),
                        _ if !closes(hold, id) => None,
                        (_, LegKind::Hold) if hold.code == FREEZE_CODE => Some(State::Frozen),
                        (_, LegKind::Hold) => Some(State::Closed),
                        _ => Some(State::Open),
                    },
                });
            }
        }
        let refund_of = matches!(kind, LegKind::Refund).then_some(original);
        let wallet = WalletDetails::of(self.views, transfer, refund_of)?;
        let draw = &wallet.draw;
        let grants = wallet.grants().iter().map(|part| GrantPart {
            grant_id: Id(part.grant),
            amount: Decimal::new(part.amount, scale),
        });
        let unless_zero = |units| (units > 0).then(|| Decimal::new(units, scale));
        let label = self.views.labels.transfer(transfer)?;
        // Without the name of a bank account, which can be recorded later and would change the event.
        let mut label_of = |id| match label {
            "" => Ok(None),
            _ => self.views.labels.account(ledger, id, false).map(non_empty),
        };
        let leg = Leg {
            debit_account_label: label_of(debit_account_id)?,
            credit_account_label: label_of(credit_account_id)?,
            label: non_empty(label.to_owned()),
            grants: grants.collect(),
            spender: wallet.spenders.first().cloned(),
            spenders: wallet.spenders,
            credit_amount: unless_zero(draw.credit()),
            shortfall: draw.shortfall.and_then(unless_zero),
            debt: draw.debt.and_then(unless_zero),
            id: Id(transfer.id.0),
            kind,
            marks_freeze: matches!(booked, Some(Booked::Freeze | Booked::Unfreeze)),
            amount: Decimal::new(transfer.amount, scale),
            currency: non_empty(self.views.currency(ledger)?),
            ledger,
            code: transfer.code,
            debit_account_id: Id(debit_account_id.0),
            debit_account_name: debit.name,
            credit_account_id: Id(credit_account_id.0),
            credit_account_name: credit.name,
            original_id: Id::unless_zero(draw.settlement.unwrap_or(original)),
            expires_at: transfer.expires_at().map(Time),
            payout_id: self.views.labels.payout(transfer)?.map(Id),
            user_data: UserData::new(
                transfer.user_data_128,
                transfer.user_data_64,
                transfer.user_data_32,
            ),
        };
        self.draft.legs.push(leg);
        Ok(())
    }

    fn set_balance(&mut self, balance: Balance) {
        let balances = &mut self.draft.balances;
        match balances
            .iter_mut()
            .find(|earlier| earlier.account_id == balance.account_id)
        {
            Some(earlier) => {
                *earlier = Balance {
                    state: balance.state.or(earlier.state),
                    ..balance
                }
            }
            None => balances.push(balance),
        }
    }
}
