//! Converts a [`Workflow`] to and from its stored form, which the nodes share.

use farthing_client::services::payout;
use farthing_ledger::AccountId;

use super::payment::Payment;
use super::state::{Note, Phase, Workflow};
use crate::order::{NoCurrency, Party};

pub(crate) type Record = payout::Record<Phase, Note>;

impl From<Workflow> for Record {
    fn from(workflow: Workflow) -> Self {
        let party = |Party {
                         name,
                         account,
                         bank,
                     }| payout::Party {
            name,
            account,
            bank,
        };
        let payment = workflow.payment;
        Self {
            id: workflow.id,
            payment: payout::Payment {
                account: payment.account.0,
                ledger: payment.ledger,
                code: payment.code,
                currency: payment.currency.into(),
                amount: payment.amount,
                debtor: party(payment.debtor),
                creditor: party(payment.creditor),
                remittance: payment.remittance,
                deadline_s: payment.deadline_s,
                rail: payment.rail,
                payee_fee: workflow.payee_fee,
                returned_fee: workflow.returned_fee,
            },
            unit: workflow.unit,
            hold: workflow.hold,
            since: workflow.since,
            slot: workflow.slot,
            phase: workflow.phase,
            attempts: workflow.attempts,
            patience: workflow.patience,
            shares: workflow.shares,
            avoid: workflow.avoid,
            history: workflow.history,
            run: workflow.run,
        }
    }
}

impl TryFrom<Record> for Workflow {
    type Error = NoCurrency;

    fn try_from(record: Record) -> Result<Self, NoCurrency> {
        let party = |payout::Party {
                         name,
                         account,
                         bank,
                     }| Party {
            name,
            account,
            bank,
        };
        let payment = record.payment;
        Ok(Self {
            id: record.id,
            payment: Payment {
                account: AccountId(payment.account),
                ledger: payment.ledger,
                code: payment.code,
                currency: payment.currency.parse()?,
                amount: payment.amount,
                debtor: party(payment.debtor),
                creditor: party(payment.creditor),
                remittance: payment.remittance,
                deadline_s: payment.deadline_s,
                rail: payment.rail,
            },
            unit: record.unit,
            hold: record.hold,
            since: record.since,
            slot: record.slot,
            phase: record.phase,
            attempts: record.attempts,
            patience: record.patience,
            shares: record.shares,
            avoid: record.avoid,
            history: record.history,
            payee_fee: payment.payee_fee,
            returned_fee: payment.returned_fee,
            run: record.run,
        })
    }
}
