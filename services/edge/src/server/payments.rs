//! The `Payments` service: pays, scores and reports by account name and idempotency key.

use std::collections::BTreeSet;

use farthing_client::edge::{ASSESSED_MAX, keyed_id, second_id};
use farthing_client::{format_id, parse_id};
use farthing_ledger::edge::second_transaction_id;
use farthing_ledger::{Transfer, TransferId};
use farthing_proto::edge::v1 as wire;
use farthing_proto::edge::v1::payments_server::Payments;
use farthing_proto::error::{FieldError, Reason, Refused};
use tonic::{Request, Response, Status};

use super::caller::{Action, Caller, denied};
use super::{EdgeService, invalid, named, risk, status};
use crate::error::Error;

fn no_risk() -> Status {
    Refused::new(Reason::Unsupported, "this edge runs without --risk").into()
}

pub(super) fn transfer_id(text: &str) -> Result<TransferId, Status> {
    parse_id(text)
        .map(TransferId)
        .map_err(|error| invalid("transfer_id", error.to_string()))
}

impl EdgeService {
    pub(super) fn check_scoring(&self, is_permitted: bool, payments: usize) -> Result<(), Status> {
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

    /// The first of these transfers that exists, if the caller may report it. A capture or void stands for its hold.
    pub(super) async fn reportable(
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
        self.pay_keyed(request).await
    }

    async fn assess(
        &self,
        request: Request<wire::AssessRequest>,
    ) -> Result<Response<wire::AssessReply>, Status> {
        let caller = self.caller(&request, &[])?;
        let payments = &request.get_ref().payments;
        let kinds = Vec::from_iter(request.get_ref().kinds().map(risk::kind));
        if ![0, payments.len()].contains(&kinds.len()) {
            return Err(invalid("kinds", "expected one for each payment, or none"));
        }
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
                    let verdict = shared.engine().risk_mut().ok_or_else(no_risk)?.score(
                        kinds.get(index).copied().unwrap_or_default(),
                        &transfer,
                        &context,
                        &now,
                    );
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
        let payments = super::scoring::observed(request.into_inner())?;
        let learned_count = self.handle.observe(&payments).await.map_err(status)?;
        Ok(Response::new(wire::ObserveReply { learned_count }))
    }

    async fn report(
        &self,
        request: Request<wire::ReportRequest>,
    ) -> Result<Response<wire::ReportReply>, Status> {
        let caller = self.caller(&request, &[])?;
        self.check_scoring(caller.assesses_any(), 1)?;
        let request = request.into_inner();
        let mut ids = Vec::new();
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
                let space = self.handle.key_space(&caller.principal).await;
                let shared = space.map_err(status)?.map(|space| space.id(&request.key));
                ids.extend(
                    shared
                        .into_iter()
                        .flat_map(|id| [id, second_transaction_id(id)]),
                );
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
        ids.extend(
            id.into_iter()
                .flat_map(|id| [id, second_id(id), second_transaction_id(id)]),
        );
        if id.is_some()
            && let Some(transfer) = self.reportable(&caller, &ids).await.map_err(status)?
        {
            reply.transfer_id = format_id(transfer.id.0);
            reply.replayed = self.handle.report(transfer).await.map_err(status)?;
        }
        Ok(Response::new(reply))
    }
}
