//! Opens, changes and settles payment streams.
//!
//! A stream's funding is in an escrow account that is created closed. The ordinary rules therefore refuse every transfer, hold
//! and refund on it, and there is no closing hold whose void could reopen it. Only [`transfer`] is exempt.
//!
//! The first tick of a command is for the new account or the payment, the second for the deposit or refund, the third for the event.

use farthing_ledger::billing::wallet::{Exceeded, RULES_FEATURE_LEVEL};
use farthing_ledger::billing::{
    ACCOUNT_UNUSABLE, BillingStatus as Status, Credit, Freeze, PAYMENTS_FEATURE_LEVEL, Row,
    STREAM_CODE, Stream, StreamAction as Action, StreamChange, StreamReceipt, StreamState as State,
};
use farthing_ledger::{
    Account, AccountFlags, AccountId, CreateTransferStatus, EventBody, ItemResult, Record,
    Transfer, TransferId,
};

use super::{declines, put, record};
use crate::state::command::{Command as _, Scope};
use crate::state::create_transfer::create_transfer;
use crate::state::overlay::next;
use crate::state::policy::{Access, LegResult, Policy, WalletTerms};
use crate::state::wallet::streams;
use crate::state::{Broken, Overlay, View};

const OK: u32 = Status::Ok.code();

pub(super) fn apply<V: View>(
    overlay: &mut Overlay<'_, V>,
    change: &StreamChange,
    principal: &str,
    now: u64,
    results: &mut [ItemResult],
) -> Result<u32, Broken> {
    let row = Row::StreamReceipt(change.id);
    if overlay.record(&row.key()).is_some() {
        return Ok(Status::Repeated.code());
    }
    overlay.begin_chain();
    let (mut receipt, exceeded) = attempt(overlay, change, principal, now)?;
    receipt.fingerprint = change.fingerprint;
    match receipt.status {
        OK => overlay.keep_chain(),
        _ => overlay.undo_chain(),
    }
    if change.action.has_amount() && overlay.has_level(PAYMENTS_FEATURE_LEVEL) {
        let deposit = Transfer {
            debit_account_id: AccountId(change.payer),
            ..Transfer::default()
        };
        let result = LegResult {
            status: receipt.status,
            ..LegResult::default()
        };
        let cause = declines::cause(overlay, &deposit, &result);
        if declines::names_unusable_account(receipt.status, cause) {
            results[0].status = receipt.status;
            return Ok(ACCOUNT_UNUSABLE);
        }
    }
    let exceeded = exceeded.filter(|_| overlay.has_level(RULES_FEATURE_LEVEL));
    put(overlay, row, receipt.encode_with(&exceeded), now);
    Ok(receipt.status)
}

fn attempt<V: View>(
    overlay: &mut Overlay<'_, V>,
    change: &StreamChange,
    principal: &str,
    now: u64,
) -> Result<(StreamReceipt, Option<Exceeded>), Broken> {
    let declined = |status| StreamReceipt {
        status,
        ..StreamReceipt::default()
    };
    let key = Row::Stream(change.stream).key();
    let row = overlay.record(&key).cloned().unwrap_or_default();
    let found = match (change.declined, change.action) {
        (Some(status), _) => Err(status),
        (None, Action::Open) => open(overlay, change, principal, now)?,
        (None, _) => Stream::from_bytes(&row.value)
            .filter(|it| {
                (it.payer, it.payee, it.ledger) == (change.payer, change.payee, change.ledger)
            })
            .ok_or(Status::StreamNotFound.code()),
    };
    let before = match found {
        Ok(stream) => stream.under(&freeze(overlay, change), now),
        Err(status) => return Ok((declined(status), None)),
    };
    let mut stream = before;
    let result = act(overlay, change, principal, &mut stream, now)?;
    if !result.is_booked() {
        return Ok((declined(result.status), result.exceeded.map(|limit| *limit)));
    }
    if stream != before {
        let record = Record {
            version: next(row.version)?,
            ..record(stream.to_bytes(), now + 2)
        };
        overlay.set_record(key, record.clone());
        overlay.add_event(now + 2, EventBody::RecordWritten { key, record })?;
    }
    let receipt = StreamReceipt {
        paid: stream.paid - before.paid,
        refunded: stream.refunded - before.refunded,
        ..StreamReceipt::default()
    };
    Ok((receipt, None))
}

fn freeze<V: View>(overlay: &mut Overlay<'_, V>, change: &StreamChange) -> Freeze {
    match overlay.has_level(PAYMENTS_FEATURE_LEVEL) {
        true => overlay.freeze(AccountId(change.payer)),
        false => Freeze::default(),
    }
}

/// Checks the payee and creates the escrow account. The first deposit checks the payer.
fn open<V: View>(
    overlay: &mut Overlay<'_, V>,
    change: &StreamChange,
    principal: &str,
    now: u64,
) -> Result<Result<Stream, u32>, Broken> {
    let StreamChange {
        payer,
        payee,
        ledger,
        rate,
        ..
    } = *change;
    let slot = overlay.find_account(AccountId(payee));
    let problem = match slot.map(|slot| overlay.account(slot)) {
        None => Some(CreateTransferStatus::CreditAccountNotFound),
        Some(_) if payer == payee => Some(CreateTransferStatus::AccountsMustBeDifferent),
        Some(it) if it.ledger != ledger => {
            Some(CreateTransferStatus::AccountsMustHaveTheSameLedger)
        }
        Some(it) if it.flags.contains(AccountFlags::CLOSED) => {
            Some(CreateTransferStatus::CreditAccountAlreadyClosed)
        }
        Some(_) => None,
    };
    if let Some(status) = problem {
        return Ok(Err(status.code()));
    }
    let escrow = Account {
        id: AccountId(change.stream),
        ledger,
        code: STREAM_CODE,
        flags: AccountFlags::CLOSED.with(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS),
        ..Account::default()
    };
    // An existing account is never adopted: a hold could have closed it.
    if escrow.execute(overlay, &mut Scope::default(), now)?.status != OK {
        return Ok(Err(CreateTransferStatus::IdAlreadyFailed.code()));
    }
    if overlay.has_level(RULES_FEATURE_LEVEL) {
        for row in [payer, payee].map(|id| Row::LastStream(AccountId(id))) {
            // A row must be read before it is replaced.
            overlay.record(&row.key());
            put(overlay, row, Vec::new(), now);
        }
    }
    if overlay.has_level(PAYMENTS_FEATURE_LEVEL) {
        put(
            overlay,
            Row::StreamOpener(change.stream),
            principal.into(),
            now,
        );
    }
    Ok(Ok(Stream {
        payer,
        payee,
        ledger,
        state: State::Running,
        rate,
        as_of: now,
        earned: 0,
        remainder: 0,
        funded: 0,
        deposit_max: 0,
        paid: 0,
        refunded: 0,
        frozen_ns: freeze(overlay, change).total_ns(now),
    }))
}

fn act<V: View>(
    overlay: &mut Overlay<'_, V>,
    change: &StreamChange,
    principal: &str,
    stream: &mut Stream,
    now: u64,
) -> Result<LegResult, Broken> {
    match change.action {
        Action::Settle => return settle(overlay, change, principal, stream, now),
        _ if stream.state == State::Closed => return Ok(Status::StreamClosed.into()),
        Action::Open | Action::TopUp => {
            let credit = streams::usable(overlay, change.stream, stream);
            let result = transfer(
                overlay,
                change,
                principal,
                Flow::Deposit(credit),
                change.amount,
                now,
            )?;
            if !result.is_booked() {
                return Ok(result);
            }
            streams::add(
                overlay,
                change.stream,
                stream,
                TransferId(change.id + 1),
                now + 1,
            );
            // This equals the escrow account's credits, so it fits.
            stream.funded += change.amount;
            stream.deposit_max = stream.deposit_max.max(change.amount);
        }
        Action::SetRate => stream.rate = change.rate,
        Action::Pause => stream.state = State::Paused,
        Action::Resume => stream.state = State::Running,
        Action::Close => {
            stream.state = State::Closed;
            stream.earned = stream.accrued();
            stream.remainder = 0;
            // A share that cannot be delivered waits for a later settlement.
            settle(overlay, change, principal, stream, now)?;
        }
    }
    Ok(LegResult::default())
}

/// Delivers each share independently, so that neither party can block the other by closing its own account. It is declined only
/// if something is owed and nothing can be delivered.
fn settle<V: View>(
    overlay: &mut Overlay<'_, V>,
    change: &StreamChange,
    principal: &str,
    stream: &mut Stream,
    now: u64,
) -> Result<LegResult, Broken> {
    let due = stream.due();
    let rest = if stream.state == State::Closed {
        stream.remaining()
    } else {
        0
    };
    let (mut outcome, before) = (None, *stream);
    for (flow, amount, total) in [
        (Flow::Payment, due, &mut stream.paid),
        (Flow::Refund, rest, &mut stream.refunded),
    ] {
        if amount == 0 {
            continue;
        }
        match transfer(overlay, change, principal, flow, amount, now)?.status {
            OK => {
                if farthing_ledger::planted("stream-payment-forgotten") && *total > 0 {
                    continue;
                }
                *total += amount;
                if matches!(flow, Flow::Refund) {
                    let refund = TransferId(change.id + 1);
                    streams::give_back(overlay, change.stream, &before, refund, now + 1);
                }
                outcome = Some(OK);
            }
            status => outcome = outcome.or(Some(status)),
        }
    }
    Ok(LegResult {
        status: outcome.unwrap_or(OK),
        ..LegResult::default()
    })
}

#[derive(Clone, Copy)]
enum Flow {
    Deposit(Credit),
    Payment,
    Refund,
}

/// Books one transfer into or out of the escrow account. The other account must be open.
fn transfer<V: View>(
    overlay: &mut Overlay<'_, V>,
    change: &StreamChange,
    principal: &str,
    flow: Flow,
    amount: u128,
    now: u64,
) -> Result<LegResult, Broken> {
    let (tick, debit, credit) = match flow {
        Flow::Payment => (0_u64, change.stream, change.payee),
        Flow::Deposit(_) => (1, change.payer, change.stream),
        Flow::Refund => (1, change.stream, change.payer),
    };
    let transfer = Transfer {
        id: TransferId(change.id + u128::from(tick)),
        debit_account_id: AccountId(debit),
        credit_account_id: AccountId(credit),
        amount,
        ledger: change.ledger,
        code: STREAM_CODE,
        ..Transfer::default()
    };
    let (debit_access, credit_access) = match flow {
        Flow::Deposit(_) => (Access::Open, Access::Any),
        Flow::Payment | Flow::Refund => (Access::Any, Access::Open),
    };
    let policy = Policy {
        principal,
        debit_access,
        credit_access,
        // The receipt stands for the key, which a missing or closed account leaves unused.
        keeps_id: overlay.has_level(PAYMENTS_FEATURE_LEVEL),
        wallet: WalletTerms {
            credit: if let Flow::Deposit(credit) = flow {
                credit
            } else {
                Credit::None
            },
            beneficiary: Some(AccountId(change.payee)),
            funds_stream: matches!(flow, Flow::Deposit(_)).then_some(change.stream),
            returns_from: matches!(flow, Flow::Refund).then_some(change.stream),
            ..WalletTerms::default()
        },
        ..Policy::default()
    };
    create_transfer(overlay, &transfer, &policy, now + tick)
}
