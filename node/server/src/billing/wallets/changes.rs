//! Grants and revocations become transactions of one leg. Limits and alerts share the keys of account updates.

mod grants;

use farthing_ledger::Account;
use farthing_ledger::billing::wallet::{
    Alert, LimitChange, LimitEdit, Percents, Period, SERVICE_CODES_FROM, Schedule, UpdateWallet,
    WalletSetting,
};
use farthing_ledger::billing::{BillingStatus, Command, Leg, Notes, Row, Transaction};
use farthing_proto::v1::{self, wallet_change::Action};

pub(super) use self::grants::reverse;
use super::super::commit::{Done, Needs, Permission, Prepared};
use super::super::draft::unbooked_leg;
use super::super::hashes::{Fingerprint, Secret};
use super::super::input::{self, invalid};
use super::super::lifecycle::response;
use super::super::results::{self, KEY_CONFLICT, Parts, status, status_name};
use super::super::transactions::repeat_or;
use super::super::{Call, Failure, Views};
use super::terms::{bound_spender, is_limited_spender};

const UTC_OFFSET_MINUTES_MAX: u32 = 14 * 60;

pub(super) async fn apply(
    call: &Call,
    changes: &[v1::WalletChange],
) -> Result<v1::TransactionResults, Failure> {
    input::count("changes", changes.len())?;
    let secret = call.secret().await?;
    call.commit(
        changes,
        |views, change| prepare(views, secret, change),
        finish,
    )
    .await
    .map(response)
}

struct Draft {
    wallet: Option<Account>,
    scale: Option<u8>,
    content: Fingerprint,
    needs: Needs,
}

/// The leg to book, or the status of a decline.
type Booking = Result<Leg, u32>;

fn prepare<'a>(
    views: &mut Views<'_>,
    secret: Secret,
    sent: &'a v1::WalletChange,
) -> Result<Prepared<'a>, Failure> {
    let (key, notes) = (
        input::key(&sent.key)?,
        input::notes(&sent.description, &sent.metadata)?,
    );
    let action = sent
        .action
        .as_ref()
        .ok_or_else(|| invalid("action", "is missing or unknown"))?;
    let wallet = match action {
        Action::Revoke(_) if sent.account.is_empty() => None,
        _ => views.find_account("account", &sent.account)?,
    };
    if wallet.is_some_and(|wallet| wallet.code >= SERVICE_CODES_FROM) {
        return Err(invalid(
            "account",
            format!(
                "codes from {SERVICE_CODES_FROM} are for services, whose accounts cannot be wallets"
            ),
        ));
    }
    let mut draft = Draft {
        wallet,
        scale: wallet
            .map(|wallet| views.scale(wallet.ledger))
            .transpose()?,
        content: Fingerprint::new(&notes),
        needs: Needs::transfers(Vec::new()),
    };
    draft
        .content
        .text(Some("wallet change"))
        .reference(&sent.account);
    let mut transaction = Transaction {
        id: secret.booked_id(views.reader, &views.call.key_space, key)?,
        key,
        notes,
        ..Transaction::default()
    };
    let update_id = secret.update_id(&views.call.key_space, key);
    let setting = match action {
        Action::Grant(grant) => {
            let booking = draft.grant(views, grant)?;
            if grant.payee.is_empty() && grant.payees.is_empty() {
                // Such a grant was valid below feature level 5, and its repeat must replay.
                transaction.fingerprint = draft.content.finish();
                let why = "is required: name the accounts or prefixes that the credit may pay";
                return repeat_or(views, transaction, invalid("payee", why));
            }
            return draft.book(views, transaction, booking);
        }
        Action::Revoke(id) => {
            let booking = draft.revoke(views, id, !sent.account.is_empty())?;
            return draft.book(views, transaction, booking);
        }
        _ if transaction.notes != Notes::default() => {
            return Err(invalid(
                "description",
                "a description and metadata are only for a grant or revocation",
            ));
        }
        Action::Limit(limit) => draft.limit(views, limit)?,
        Action::Alert(alert) => draft.alert(views, update_id, alert)?,
    };
    let update = UpdateWallet {
        id: update_id,
        fingerprint: draft.content.finish(),
        account: wallet.unwrap_or_default().id,
        setting,
    };
    let mut needs = Needs::account(wallet.as_ref());
    needs
        .others
        .extend(wallet.map(|wallet| Permission::ManageWallet(wallet.ledger, wallet.id, 0)));
    Ok(Prepared::new(Command::Wallet(update), needs))
}

impl Draft {
    fn book<'a>(
        self,
        views: &Views<'_>,
        mut transaction: Transaction<'a>,
        booking: Booking,
    ) -> Result<Prepared<'a>, Failure> {
        transaction.fingerprint = self.content.finish();
        transaction.declined = booking.as_ref().err().map(|status| (0, *status));
        transaction
            .legs
            .push(booking.unwrap_or_else(|_| unbooked_leg()));
        Ok(Prepared::keyed(views, transaction, self.needs)?)
    }

    fn limit<'a>(
        &mut self,
        views: &mut Views<'_>,
        sent: &'a v1::SpendingLimitChange,
    ) -> Result<WalletSetting<'a>, Failure> {
        let period = Period::ALL
            .into_iter()
            .find(|period| period.name() == sent.period);
        let period = period
            .ok_or_else(|| invalid("period", "expected hour, day, week, month or lifetime"))?;
        let offset = sent.utc_offset_minutes.unwrap_or(0);
        if offset.unsigned_abs() > UTC_OFFSET_MINUTES_MAX {
            return Err(invalid(
                "utc_offset_minutes",
                "the limit is 14 hours either way",
            ));
        }
        let schedule =
            (sent.anchor != 0 || sent.utc_offset_minutes.is_some()).then_some(Schedule {
                anchor: input::timestamp("anchor", sent.anchor)?,
                utc_offset_minutes: offset as i16,
            });
        if schedule.is_some() && period == Period::Lifetime {
            return Err(invalid(
                "period",
                "a lifetime limit has no anchor or offset",
            ));
        }
        let amount = sent
            .amount
            .as_deref()
            .map(|amount| input::amount("amount", amount, self.scale))
            .transpose()?;
        let spender = bound_spender("spender", &sent.spender)?;
        let change = LimitChange {
            period,
            amount,
            schedule,
        };
        self.content
            .text(Some("limit"))
            .text(Some(&sent.period))
            .text(Some(&sent.spender))
            .amount(sent.amount.as_deref());
        self.content
            .number(schedule.is_some())
            .number(sent.anchor)
            .number(offset.cast_unsigned());
        let edit = self.limit_edit(sent)?;
        let call = views.call;
        if let Some(wallet) = self.wallet
            && is_limited_spender(views, wallet.id)?
        {
            return Err(call.access.deny("a client with a spending limit on an account cannot change that account's limits").into());
        }
        Ok(WalletSetting::Limit(spender, change, edit))
    }

    fn limit_edit(&mut self, sent: &v1::SpendingLimitChange) -> Result<LimitEdit, Failure> {
        let mut edit = LimitEdit::default();
        if let Some(spent) = &sent.spent {
            edit.spent = Some(input::amount("spent", spent, self.scale)?);
            self.content.text(Some("spent")).amount(Some(spent));
        }
        if let Some(thresholds) = &sent.thresholds {
            let percents = Percents::new(&thresholds.percents).ok_or_else(|| {
                invalid("thresholds", "expected up to 8 percentages from 1 to 100")
            })?;
            edit.thresholds = Some(percents);
            self.content.text(Some("thresholds"));
            for percent in percents.each() {
                self.content.number(percent);
            }
        }
        Ok(edit)
    }

    fn alert(
        &mut self,
        views: &Views<'_>,
        id: u128,
        sent: &v1::LowBalanceAlert,
    ) -> Result<WalletSetting<'static>, Failure> {
        let threshold = input::amount("below", &sent.below, self.scale)?;
        let rearm_at = match sent.rearm_at.as_str() {
            "" => threshold,
            level => input::amount("rearm_at", level, self.scale)?,
        };
        if rearm_at < threshold && self.wallet.is_some() {
            return Err(invalid("rearm_at", "must not be below the threshold"));
        }
        // Stored fingerprints have either name, by whether the alert ignored holds.
        let [content, other] = ["alert", "posted alert"].map(|name| {
            let mut content = self.content.clone();
            content
                .text(Some(name))
                .amount(Some(&sent.below))
                .amount(Some(&sent.rearm_at));
            content
        });
        let stored = views.reader.outcome(Row::Outcome(id))?;
        let is_other = stored.is_some_and(|(outcome, _)| outcome.fingerprint == other.finish());
        self.content = if is_other { other } else { content };
        Ok(WalletSetting::Alert(Alert {
            threshold,
            rearm_at,
            is_low: false,
        }))
    }
}

fn finish(views: &mut Views<'_>, done: Done<'_, '_>) -> Result<v1::TransactionResult, Failure> {
    let Ok((Command::Wallet(sent), [result])) = &done else {
        return Ok(results::finish(views, done, Parts::ALL)?);
    };
    Ok(match views.reader.outcome(Row::Outcome(sent.id))? {
        Some((outcome, timestamp)) if outcome.fingerprint == sent.fingerprint => {
            v1::TransactionResult {
                replayed: result.status == BillingStatus::Repeated.code(),
                timestamp,
                ..status(status_name(outcome.status))
            }
        }
        _ => status(KEY_CONFLICT),
    })
}
