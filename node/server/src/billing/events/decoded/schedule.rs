//! Decodes changes of stored payees and of payout runs. A payee's event has no personal data, because sinks cannot erase it.

use farthing_ledger::{Record, RecordKey};
use farthing_proto::access::Verb;
use farthing_proto::decoded::Kind;
use farthing_proto::services::currency_digits;
use farthing_proto::services::schedule::{
    PAYEES, PayeeRecord, RUNS, Run, RunStatus, Suspension, Wallet, account_ending,
};
use serde::Serialize;

use super::decoder::{Decoder, Described};
use super::model::Object;
use super::scalars::{Decimal, Id};

#[derive(Serialize)]
pub(super) struct Payee {
    pub(super) account_id: Id,
    name: Option<String>,
    ledger: u32,
    #[serde(flatten)]
    change: PayeeChange,
}

#[derive(Default, Serialize)]
struct PayeeChange {
    account_ending: Option<String>,
    changed_by: Option<String>,
    payout_id: Option<Id>,
    reason_code: Option<String>,
}

#[derive(Serialize)]
pub(super) struct PayoutRun {
    pub(super) id: String,
    schedule: String,
    period: String,
    status: RunStatus,
    ledger: u32,
    currency: String,
    payouts: u64,
    amount: Decimal,
    waiting: u64,
    failed: u64,
    problem: Option<String>,
}

fn payee_change(namespace: u32, record: &Record) -> Option<(Kind, PayeeChange)> {
    if namespace == PAYEES {
        let payee: PayeeRecord = serde_json::from_slice(&record.value).ok()?;
        let kind = match payee.party {
            Some(_) => Kind::PayeeSet,
            None => Kind::PayeeErased,
        };
        let change = PayeeChange {
            account_ending: payee.party.map(|party| account_ending(&party.account)),
            changed_by: Some(payee.changed_by),
            ..PayeeChange::default()
        };
        return Some((kind, change));
    }
    if record.deleted {
        return Some((Kind::PayeeResumed, PayeeChange::default()));
    }
    let suspension: Suspension = serde_json::from_slice(&record.value).ok()?;
    let change = PayeeChange {
        account_ending: Some(suspension.account_ending),
        changed_by: None,
        payout_id: Some(Id(suspension.payout)),
        reason_code: Some(suspension.code),
    };
    Some((Kind::PayeeSuspended, change))
}

impl Decoder<'_, '_> {
    /// `None` if the record is neither a payee, a suspension nor a run.
    pub(super) fn payee_or_run(
        &mut self,
        key: &RecordKey,
        record: &Record,
    ) -> Option<Described<'static>> {
        if key.namespace() == RUNS {
            let run = serde_json::from_slice(&record.value).ok()?;
            return Some(Ok(self.run(run, record.version)));
        }
        let wallet = Wallet::of_record(key.namespace(), key.key())?;
        let (kind, change) = payee_change(key.namespace(), record)?;
        // The writer chose the ledger in the key, and a payee under another ledger is never used.
        match self.views.reader.account(wallet.account) {
            Ok(account) => account.filter(|account| account.ledger == wallet.ledger)?,
            Err(error) => return Some(Err(error)),
        };
        Some(self.party(wallet.ledger, wallet.account).map(|party| {
            let payee = Payee {
                account_id: Id(wallet.account.0),
                name: party.name,
                ledger: wallet.ledger,
                change,
            };
            (kind, Object::Payee(payee))
        }))
    }

    /// A run sums many wallets, so only a caller that follows their whole ledger sees it.
    fn run(&mut self, run: Run, version: u64) -> (Kind, Object<'static>) {
        let rights = &self.call.rights;
        self.select_ledger(
            run.ledger,
            rights.may_ask(Verb::Follow, Some(run.ledger), None),
        );
        let kind = match run.status {
            _ if version == 1 => Kind::PayoutRunStarted,
            RunStatus::Finished => Kind::PayoutRunFinished,
            RunStatus::Failed => Kind::PayoutRunFailed,
            RunStatus::Running | RunStatus::Waiting => Kind::PayoutRunUpdated,
        };
        let run = PayoutRun {
            id: run.id(),
            amount: Decimal::new(run.amount.into(), currency_digits(run.currency.as_bytes())),
            schedule: run.schedule,
            period: run.period,
            status: run.status,
            ledger: run.ledger,
            currency: run.currency,
            payouts: run.payouts,
            waiting: run.waiting,
            failed: run.failed,
            problem: run.problem,
        };
        (kind, Object::PayoutRun(run))
    }
}
