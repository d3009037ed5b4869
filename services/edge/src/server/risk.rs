//! The `Risk` service: typed scores, and payments with a context.

use farthing_client::edge::{CONTEXT_FIELD_BYTES_MAX, IN_DOUBT_HEADER};
use farthing_ledger::Transfer;
use farthing_proto::edge::v1 as wire;
use farthing_proto::edge::v1::risk_server::Risk;
use farthing_proto::limits::ITEMS_MAX;
use farthing_risk::{Decision, MILLION, PaymentKind, Verdict};
use tonic::{Request, Response, Status};

use super::access::{self, May};
use super::{EdgeService, account, invalid};

#[tonic::async_trait]
impl Risk for EdgeService {
    async fn score(
        &self,
        request: Request<wire::ScoreRequest>,
    ) -> Result<Response<wire::ScoreReply>, Status> {
        // Scores reveal the habits of any account, so a payment token is not enough.
        let who = access::who(&request);
        if !matches!(self.access.of(&self.handle, &who, &[])?, May::Everything) {
            self.access.check_operator(&who)?;
        }
        if request.get_ref().payments.len() > ITEMS_MAX {
            return Err(invalid("payments", format!("expected at most {ITEMS_MAX}")));
        }
        let shared = &self.handle.shared;
        let now = shared.clock.now();
        let mut scores = Vec::new();
        for (at, payment) in request.into_inner().payments.into_iter().enumerate() {
            let transfer = transfer(at, &payment)?;
            let context = payment.context.unwrap_or_default();
            check(at, &context)?;
            let verdict = shared
                .engine()
                .risk_mut()
                .map(|risk| risk.score(PaymentKind::Charge, &transfer, &context, &now));
            let verdict = verdict
                .ok_or_else(|| Status::failed_precondition("this edge runs without --risk"))?;
            scores.push(typed(&verdict));
        }
        Ok(Response::new(wire::ScoreReply { scores }))
    }

    async fn authorise_with_context(
        &self,
        request: Request<wire::AuthoriseWithContextRequest>,
    ) -> Result<Response<wire::AuthoriseReply>, Status> {
        let who = access::who(&request);
        let in_doubt = request.metadata().contains_key(IN_DOUBT_HEADER);
        let wire::AuthoriseWithContextRequest { request, contexts } = request.into_inner();
        for (at, context) in contexts.iter().enumerate() {
            check(at, context)?;
        }
        self.decide(&who, request.unwrap_or_default(), contexts, in_doubt)
            .await
    }
}

pub(super) fn check(at: usize, context: &wire::PaymentContext) -> Result<(), Status> {
    for (field, value) in [
        ("device_id", &context.device_id),
        ("network", &context.network),
        ("country", &context.country),
        ("channel", &context.channel),
    ] {
        if value.len() > CONTEXT_FIELD_BYTES_MAX {
            let why = format!("longer than {CONTEXT_FIELD_BYTES_MAX} bytes at index {at}");
            return Err(invalid(field, why));
        }
    }
    Ok(())
}

fn transfer(at: usize, payment: &wire::ScorePayment) -> Result<Transfer, Status> {
    let wrong = |field: &str, why: &str| invalid(&format!("payments[{at}].{field}"), why);
    let id = |field: &str, text: &str| {
        let id = account(field, text).ok().flatten();
        id.ok_or_else(|| wrong(field, "expected an id, such as a UUID"))
    };
    if payment.ledger == 0 {
        return Err(wrong("ledger", "required"));
    }
    let amount = payment.amount.parse::<u128>();
    let code = u16::try_from(payment.code).ok().filter(|code| *code != 0);
    Ok(Transfer {
        debit_account_id: id("debit_account_id", &payment.debit_account_id)?,
        credit_account_id: id("credit_account_id", &payment.credit_account_id)?,
        amount: amount.map_err(|_| wrong("amount", "expected an integer in the smallest unit"))?,
        ledger: payment.ledger,
        code: code.ok_or_else(|| wrong("code", "expected 1 to 65535"))?,
        user_data_64: payment.user_data_64,
        ..Transfer::default()
    })
}

pub(super) fn kind(kind: wire::PaymentKind) -> PaymentKind {
    match kind {
        wire::PaymentKind::Unspecified => PaymentKind::Charge,
        wire::PaymentKind::Hold => PaymentKind::Hold,
        wire::PaymentKind::Settlement => PaymentKind::Settlement,
    }
}

pub(super) fn advice(decision: Decision) -> wire::Advice {
    match decision {
        Decision::Allow => wire::Advice::Allow,
        Decision::Review => wire::Advice::Review,
        Decision::Deny => wire::Advice::Deny,
    }
}

pub(super) fn typed(verdict: &Verdict) -> wire::Score {
    let reasons = verdict
        .reasons
        .iter()
        .flatten()
        .map(|it| wire::ScoreReason {
            feature: it.name().to_owned(),
            percent: i32::from(it.share),
        });
    wire::Score {
        probability: f64::from(verdict.score) / f64::from(MILLION),
        advice: advice(verdict.advice).into(),
        reasons: reasons.collect(),
        model: format!("{:016x}", u64::from_be_bytes(verdict.model)),
    }
}
