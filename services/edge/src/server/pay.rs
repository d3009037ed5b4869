//! `Payments.Pay`: one payment by account name and idempotency key.

use std::time::Duration;

use bytes::Bytes;
use farthing_client::edge::keyed_id;
use farthing_client::parse_id;
use farthing_ledger::billing::{KEY_BYTES_MAX, Notes};
use farthing_ledger::{Transfer, edge};
use farthing_proto::edge::v1 as wire;
use farthing_proto::error::{ARCHIVED_KEY, Reason, Refused};
use tonic::{Request, Response, Status};

use super::caller::{Action, Caller, denied};
use super::{EdgeService, answers, invalid, named, risk, status};
use crate::answer::{Answer, Refusal};
use crate::error::Error;
use crate::service::{Booked, Keyed};
use crate::store::Account;

/// One response for both, so that a caller cannot probe for names.
fn unknown_or_denied() -> Status {
    denied(
        "the payment is not permitted, or this edge cannot find its accounts; see --trust and `farthing edge narrow --payee`",
    )
}

impl EdgeService {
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

    pub(super) async fn pay_keyed(
        &self,
        request: Request<wire::PayRequest>,
    ) -> Result<Response<wire::PayReply>, Status> {
        let caller = self.caller(&request, &request.get_ref().right)?;
        let wire::PayRequest {
            key,
            payment,
            metadata,
            ..
        } = request.into_inner();
        if !(1..=KEY_BYTES_MAX).contains(&key.len()) {
            return Err(invalid(
                "key",
                "an idempotency key must have 1 to 255 bytes",
            ));
        }
        let notes = Notes {
            description: "",
            metadata: metadata
                .iter()
                .map(|(key, value)| (key.as_str(), value.as_str()))
                .collect(),
        };
        if let Some((field, why)) = notes.violation() {
            return Err(invalid(field, why));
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
        let mut transfer = match named::payable(&payment, &payer, &payee) {
            Ok(transfer) => Transfer {
                id: keyed_id(&caller.principal, payer.id, &key),
                ..transfer
            },
            Err(error) if knows_both => return Err(Refused::invalid(vec![error]).into()),
            Err(_) => return Err(unknown_or_denied()),
        };
        let is_permitted = knows_both && caller.permits(Action::Debit(&transfer), &payer);
        let keyed = Keyed {
            metadata_hash: (!metadata.is_empty())
                .then(|| xxhash_rust::xxh3::xxh3_64(&notes.to_bytes())),
            details: edge::details(transfer.id, &caller.principal, &key, notes).to_bytes(),
        };
        let decided = self
            .handle
            .decide_key(transfer, context, keyed, is_permitted)
            .await
            .map_err(status)?;
        let (answer, replayed) = (decided.answer, decided.replayed);
        let (booked_at, fall_back) = match answer {
            Answer::Accepted { .. } => (0, false),
            Answer::Refused { .. } if decided.differs => (0, false),
            Answer::Refused { why, .. } => match self.handle.booked(&transfer).await {
                Some(Booked::Same(booked)) => {
                    transfer.id = booked.id;
                    (booked.timestamp, false)
                }
                // This edge knows that the key was used for another payment.
                Some(Booked::Archived) if why == Refusal::IdTaken && !replayed => (0, false),
                // A receipt would confirm any amount that the caller names.
                Some(Booked::Archived) => {
                    return Err(Refused::new(Reason::Archived, ARCHIVED_KEY).into());
                }
                None if why == Refusal::NotPermitted => return Err(unknown_or_denied()),
                None => (0, why.leaves_it_to_the_ledger()),
            },
        };
        if fall_back
            && Box::pin(
                self.handle
                    .may_be_accepted_elsewhere(&transfer, &payment.amount),
            )
            .await
        {
            let message = "another edge has reserved the payer's funds and may have accepted this key; repeat the call, here or at that edge";
            return Err(Refused::new(Reason::OutcomeUnknown, message)
                .with_retry_after(Duration::from_millis(500))
                .into());
        }
        Ok(Response::new(wire::PayReply {
            decision: Some(answers::decision(&answer)),
            transfer: Bytes::copy_from_slice(&transfer.to_bytes()),
            replayed,
            fall_back,
            booked_at,
        }))
    }
}
