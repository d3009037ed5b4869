//! Validates and resolves a stream change, and determines the permission that it needs.

use farthing_ledger::billing::{
    BillingStatus, Command, Notes, RATE_DECIMALS, StreamAction as Action, StreamChange,
};
use farthing_ledger::{AccountId, CreateTransferStatus, SCALE_MAX, Transfer};
use farthing_proto::access::Verb;
use farthing_proto::convert::id::parse_id;
use farthing_proto::v1;

use super::super::commit::{Needs, Permission, Prepared};
use super::super::hashes::{Fingerprint, Secret};
use super::super::input::{self, invalid};
use super::super::{Call, Failure, Views};

#[derive(Clone, Copy, Default)]
struct Parties {
    payer: u128,
    payee: u128,
    ledger: u32,
    deposit_max: u128,
}

pub(super) fn prepare<'a>(
    call: &Call,
    views: &mut Views<'_>,
    secret: Secret,
    message: &'a v1::StreamChange,
) -> Result<Prepared<'a>, Failure> {
    let id = secret.stream_change_id(&call.key_space, input::key(&message.key)?);
    let action = check_fields(message)?;
    let (stream, found) = if action == Action::Open {
        (id, find_accounts(views, message)?)
    } else {
        let stream = parse_id(&message.stream_id).map_err(|error| invalid("stream_id", error))?;
        (stream, find_stream(views, stream)?)
    };
    let scale = found.ok().map(|it| views.scale(it.ledger)).transpose()?;
    let Parties {
        payer,
        payee,
        ledger,
        deposit_max,
    } = found.unwrap_or_default();
    let change = StreamChange {
        id,
        fingerprint: Fingerprint::new(&Notes::default())
            .number(message.action.unsigned_abs())
            .reference(&message.stream_id)
            .reference(&message.payer)
            .reference(&message.payee)
            .amount(Some(message.amount.as_str()))
            .amount(Some(message.rate.as_str()))
            .finish(),
        declined: found.err(),
        action,
        stream,
        payer,
        payee,
        ledger,
        amount: positive("amount", &message.amount, scale)?,
        rate: rate(&message.rate, scale)?,
    };
    let mut needs = Needs::transfers(Vec::new());
    if found.is_ok() {
        needs.add(&equivalent_transfer(call, &change, deposit_max));
        let needs_control = match action {
            Action::SetRate | Action::Pause | Action::Resume => true,
            // A payee may always stop being paid.
            Action::Close => !call.rights.may_with(Verb::Transfer, ledger, payee),
            _ => false,
        };
        if needs_control && !call.rights.debits_all_of(ledger) {
            let opener = views.reader.stream_opener(stream)?;
            let escrow = views.reader.account(AccountId(stream))?;
            let placed = Transfer {
                timestamp: escrow.map_or(0, |escrow| escrow.timestamp),
                debit_account_id: AccountId(payer),
                credit_account_id: AccountId(payee),
                ledger,
                ..Transfer::default()
            };
            needs
                .others
                .extend(opener.map(|opener| Permission::Control(opener, placed)));
        }
    }
    Ok(Prepared::new(Command::Stream(change), needs))
}

/// The plain transfer that the caller must be allowed to make.
fn equivalent_transfer(call: &Call, change: &StreamChange, deposit_max: u128) -> Transfer {
    let StreamChange {
        payer,
        payee,
        ledger,
        ..
    } = *change;
    let is_payee = call.rights.may_with(Verb::Transfer, ledger, payee);
    let (debit, credit, amount) = match change.action {
        Action::Open | Action::TopUp => (payer, payee, change.amount),
        Action::Settle | Action::Close if is_payee => (payee, payee, 0),
        Action::Settle | Action::Close | Action::Pause => (payer, payer, 0),
        // A new rate or a resume releases funding that a principal with a higher limit may have deposited.
        _ => (payer, payee, deposit_max),
    };
    Transfer {
        debit_account_id: AccountId(debit),
        credit_account_id: AccountId(credit),
        amount,
        ledger,
        ..Transfer::default()
    }
}

fn check_fields(message: &v1::StreamChange) -> Result<Action, Failure> {
    let action = match message.action() {
        v1::StreamAction::Unspecified => return Err(invalid("action", "is missing or unknown")),
        v1::StreamAction::Open => Action::Open,
        v1::StreamAction::TopUp => Action::TopUp,
        v1::StreamAction::SetRate => Action::SetRate,
        v1::StreamAction::Pause => Action::Pause,
        v1::StreamAction::Resume => Action::Resume,
        v1::StreamAction::Settle => Action::Settle,
        v1::StreamAction::Close => Action::Close,
    };
    for (field, text, is_needed) in [
        ("stream_id", &message.stream_id, action != Action::Open),
        ("payer", &message.payer, action == Action::Open),
        ("payee", &message.payee, action == Action::Open),
        ("amount", &message.amount, action.has_amount()),
        ("rate", &message.rate, action.has_rate()),
    ] {
        match (is_needed, text.is_empty()) {
            (true, true) => return Err(invalid(field, "is required")),
            (false, false) => return Err(invalid(field, "is not allowed with this action")),
            _ => {}
        }
    }
    Ok(action)
}

fn find_accounts(
    views: &mut Views<'_>,
    message: &v1::StreamChange,
) -> Result<Result<Parties, u32>, Failure> {
    let payer = views.find_account("payer", &message.payer)?;
    let payee = views.find_account("payee", &message.payee)?;
    Ok(match (payer, payee) {
        (None, _) => Err(CreateTransferStatus::DebitAccountNotFound.code()),
        (_, None) => Err(CreateTransferStatus::CreditAccountNotFound.code()),
        (Some(payer), Some(payee)) => Ok(Parties {
            payer: payer.id.0,
            payee: payee.id.0,
            ledger: payer.ledger,
            deposit_max: 0,
        }),
    })
}

fn find_stream(views: &mut Views<'_>, id: u128) -> Result<Result<Parties, u32>, Failure> {
    let found = views.reader.stream(id)?.map(|it| Parties {
        payer: it.payer,
        payee: it.payee,
        ledger: it.ledger,
        deposit_max: it.deposit_max,
    });
    views.has_missed |= found.is_none();
    Ok(found.ok_or(BillingStatus::StreamNotFound.code()))
}

/// An absent field is 0.
fn positive(field: &str, text: &str, scale: Option<u8>) -> Result<u128, Failure> {
    if text.is_empty() {
        return Ok(0);
    }
    match input::amount(field, text, scale)? {
        0 => Err(invalid(field, "must be above zero")),
        amount => Ok(amount),
    }
}

fn rate(text: &str, scale: Option<u8>) -> Result<u128, Failure> {
    let Some((decimals, factor)) = scale.map(rate_scale) else {
        return positive("rate", text, None);
    };
    if text
        .split_once('.')
        .is_some_and(|(_, it)| it.trim_end_matches('0').len() > usize::from(decimals))
    {
        return Err(invalid(
            "rate",
            format!("a rate on this ledger has at most {decimals} decimals"),
        ));
    }
    positive("rate", text, Some(decimals))?
        .checked_mul(factor)
        .ok_or_else(|| invalid("rate", "is too large"))
}

/// The decimals of a rate's text on a ledger of this scale, and the stored value of its last digit.
pub(super) fn rate_scale(scale: u8) -> (u8, u128) {
    let stored = scale + RATE_DECIMALS;
    let decimals = stored.min(SCALE_MAX);
    (decimals, 10_u128.pow(u32::from(stored - decimals)))
}
