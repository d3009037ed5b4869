//! The `Payments` service: pays, scores and reports by account name and idempotency key.

use std::collections::BTreeSet;

use bytes::Bytes;
use farthing_client::edge::{ASSESSED_MAX, keyed_id, second_id};
use farthing_client::{format_id, parse_id};
use farthing_ledger::billing::KEY_BYTES_MAX;
use farthing_ledger::{Transfer, TransferId};
use farthing_proto::edge::v1 as wire;
use farthing_proto::edge::v1::payments_server::Payments;
use farthing_proto::error::{FieldError, Reason, Refused};
use tonic::{Request, Response, Status};

use super::caller::{Action, Caller, denied};
use super::{EdgeService, answers, invalid, named, risk, status};
use crate::answer::{Answer, Refusal};
use crate::error::Error;
use crate::store::Account;

/// One response for both, so that a caller cannot probe for names.
fn unknown_or_denied() -> Status {
    denied(
        "the payment is not permitted, or this edge cannot find its accounts; see --trust and `farthing edge narrow --payee`",
    )
}

fn no_risk() -> Status {
    Refused::new(Reason::Unsupported, "this edge runs without --risk").into()
}

fn transfer_id(text: &str) -> Result<TransferId, Status> {
    parse_id(text)
        .map(TransferId)
        .map_err(|error| invalid("transfer_id", error.to_string()))
}

impl EdgeService {
    fn check_scoring(&self, is_permitted: bool, payments: usize) -> Result<(), Status> {
        if !is_permitted {
            return Err(denied("this call needs the edge's --trust or --operator"));
        }
        if payments > ASSESSED_MAX {
            return Err(invalid(
                "payments",
                format!("expected at most {ASSESSED_MAX}"),
            ));
        }
        self.handle
            .shared
            .engine()
            .risk_mut()
            .map(|_| ())
            .ok_or_else(no_risk)
    }

    async fn party(
        &self,
        caller: &Caller<'_>,
        field: &str,
        reference: &str,
    ) -> Result<Account, Status> {
        match self.handle.account(reference).await {
            Ok(Some(account)) => Ok(account),
            // The accounts of every key that this edge decided are on its disk.
            Ok(None) | Err(Error::Ledger(_)) if !caller.sees_all() => Err(unknown_or_denied()),
            Ok(None) => Err(invalid(field, "account not found")),
            Err(error) => Err(status(error)),
        }
    }

    /// The first of these transfers that exists, if the caller may report it. A capture or void stands for its hold.
    async fn reportable(
        &self,
        caller: &Caller<'_>,
        ids: &[TransferId],
    ) -> Result<Option<Transfer>, Error> {
        let client = &self.handle.shared.client;
        let Some(transfer) = client
            .lookup_transfers(ids)
            .await?
            .into_iter()
            .flatten()
            .next()
        else {
            return Ok(None);
        };
        for id in [transfer.debit_account_id, transfer.credit_account_id] {
            let account = self.handle.account(&format_id(id.0)).await?;
            if !account.is_some_and(|account| caller.permits(Action::Assess, &account)) {
                return Ok(None);
            }
        }
        if transfer.flags.resolves_pending() {
            return Ok(client
                .lookup_transfers(&[transfer.pending_id])
                .await?
                .pop()
                .flatten());
        }
        Ok(Some(transfer))
    }
}

#[tonic::async_trait]
impl Payments for EdgeService {
    async fn pay(
        &self,
        request: Request<wire::PayRequest>,
    ) -> Result<Response<wire::PayReply>, Status> {
        let caller = self.caller(&request, &request.get_ref().right)?;
        let wire::PayRequest { key, payment, .. } = request.into_inner();
        if !(1..=KEY_BYTES_MAX).contains(&key.len()) {
            return Err(invalid(
                "key",
                "an idempotency key must have 1 to 255 bytes",
            ));
        }
        let mut payment = payment.ok_or_else(|| invalid("payment", "required"))?;
        let context = payment.context.take().unwrap_or_default();
        risk::check(0, &context)?;
        let payer = self
            .party(&caller, "debit_account", &payment.debit_account)
            .await?;
        let payee = self
            .party(&caller, "credit_account", &payment.credit_account)
            .await?;
        // As in the ledger, any account may be credited by its id.
        let knows_both = caller.permits(Action::Name, &payer)
            && (parse_id(&payment.credit_account).is_ok() || caller.permits(Action::Name, &payee));
        let transfer = match named::payable(&payment, &payer, &payee) {
            Ok(transfer) => Transfer {
                id: keyed_id(&caller.principal, payer.id, &key),
                ..transfer
            },
            Err(error) if knows_both => return Err(Refused::invalid(vec![error]).into()),
            Err(_) => return Err(unknown_or_denied()),
        };
        let is_permitted = knows_both && caller.permits(Action::Debit(&transfer), &payer);
        let decided = self
            .handle
            .decide_key(transfer, context, is_permitted)
            .await
            .map_err(status)?;
        let (answer, replayed) = (decided.answer, decided.replayed);
        let (booked_at, fall_back) = match answer {
            Answer::Accepted { .. } => (0, false),
            Answer::Refused { why, .. } => match self.handle.booked_at(&transfer).await {
                Some(time) => (time, false),
                None if why == Refusal::NotPermitted => return Err(unknown_or_denied()),
                None => (0, why.leaves_it_to_the_ledger()),
            },
        };
        Ok(Response::new(wire::PayReply {
            decision: Some(answers::decision(&answer)),
            transfer: Bytes::copy_from_slice(&transfer.to_bytes()),
            replayed,
            fall_back,
            booked_at,
        }))
    }

    async fn assess(
        &self,
        request: Request<wire::AssessRequest>,
    ) -> Result<Response<wire::AssessReply>, Status> {
        let caller = self.caller(&request, &[])?;
        let payments = request.into_inner().payments;
        self.check_scoring(caller.assesses_any(), payments.len())?;
        let references: BTreeSet<&str> = payments
            .iter()
            .flat_map(|payment| [payment.debit_account.as_str(), &payment.credit_account])
            .collect();
        let accounts = self.handle.accounts(references).await.map_err(status)?;
        let find = |field: &str, reference: &str| {
            accounts
                .get(reference)
                .filter(|account| caller.permits(Action::Assess, account))
                .ok_or_else(|| FieldError::new(field, "account not found"))
        };
        let resolve = |payment: &wire::NamedPayment| {
            named::transfer(
                payment,
                find("debit_account", &payment.debit_account)?,
                find("credit_account", &payment.credit_account)?,
            )
        };
        let shared = &self.handle.shared;
        let now = shared.clock.now();
        let mut assessments = Vec::with_capacity(payments.len());
        for (index, payment) in payments.iter().enumerate() {
            let context = payment.context.clone().unwrap_or_default();
            risk::check(index, &context)?;
            let mut assessment = wire::Assessment::default();
            match resolve(payment) {
                Ok(transfer) => {
                    let verdict = shared
                        .engine()
                        .risk_mut()
                        .ok_or_else(no_risk)?
                        .score(&transfer, &context, &now);
                    assessment.score = Some(risk::typed(&verdict));
                    assessment.set_action(risk::advice(verdict.effect));
                }
                Err(error) => assessment.error = error.to_string(),
            }
            assessments.push(assessment);
        }
        Ok(Response::new(wire::AssessReply { assessments }))
    }

    async fn observe(
        &self,
        request: Request<wire::ObserveRequest>,
    ) -> Result<Response<wire::ObserveReply>, Status> {
        self.check_scoring(
            self.caller(&request, &[])?.sees_all(),
            request.get_ref().payments.len(),
        )?;
        let (mut ids, mut contexts) = (Vec::new(), Vec::new());
        for (index, payment) in request.into_inner().payments.into_iter().enumerate() {
            let context = payment.context.unwrap_or_default();
            risk::check(index, &context)?;
            ids.push(transfer_id(&payment.transfer_id)?);
            contexts.push(context);
        }
        let learned_count = self.handle.observe(&ids, &contexts).await.map_err(status)?;
        Ok(Response::new(wire::ObserveReply { learned_count }))
    }

    async fn report(
        &self,
        request: Request<wire::ReportRequest>,
    ) -> Result<Response<wire::ReportReply>, Status> {
        let caller = self.caller(&request, &[])?;
        self.check_scoring(caller.assesses_any(), 1)?;
        let request = request.into_inner();
        let id = match [&request.transfer_id, &request.key, &request.debit_account]
            .map(|text| !text.is_empty())
        {
            [true, false, false] => Some(transfer_id(&request.transfer_id)?),
            [false, true, true] => {
                let payer = self
                    .handle
                    .account(&request.debit_account)
                    .await
                    .map_err(status)?;
                payer.map(|payer| keyed_id(&caller.principal, payer.id, &request.key))
            }
            _ => {
                return Err(invalid(
                    "transfer_id",
                    "set either this, or key and debit_account",
                ));
            }
        };
        let mut reply = wire::ReportReply::default();
        if let Some(id) = id
            && let Some(transfer) = self
                .reportable(&caller, &[id, second_id(id)])
                .await
                .map_err(status)?
        {
            reply.transfer_id = format_id(transfer.id.0);
            reply.replayed = self.handle.report(transfer).await.map_err(status)?;
        }
        Ok(Response::new(reply))
    }
}
