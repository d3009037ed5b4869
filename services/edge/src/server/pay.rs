//! `Payments.Pay`: one payment by account name and idempotency key.

use std::time::Duration;

use bytes::Bytes;
use farthing_client::edge::keyed_id;
use farthing_client::format_id;
use farthing_ledger::billing::{
    Credit, EdgeKind, EdgeTransaction, Intent, KEY_BYTES_MAX, Leg, Notes, Pay, Route, Transaction,
    Usage,
};
use farthing_ledger::{Transfer, edge};
use farthing_proto::edge::v1 as wire;
use farthing_proto::error::{ARCHIVED_KEY, Reason, Refused};
use farthing_proto::keys::{edge_payment, fingerprint, short};
use tonic::{Request, Response, Status};
use xxhash_rust::xxh3::xxh3_64;

use super::caller::{Action, Caller, denied};
use super::{EdgeService, answers, invalid, named, risk, status};
use crate::answer::{Answer, Refusal};
use crate::error::Error;
use crate::service::{Booked, KeyedPayment};
use crate::store::Account;

/// One response for both, so that a caller cannot probe for names.
fn unknown_or_denied() -> Status {
    denied(
        "the payment is not permitted, or this edge cannot find its accounts; see --trust and `farthing edge narrow --payee`",
    )
}

fn reference(account: &Account) -> String {
    match account.name.is_empty() {
        true => format_id(account.id.0),
        false => account.name.clone(),
    }
}

fn pay_leg(transfer: &Transfer) -> Leg {
    Leg {
        route: Route::of(transfer),
        intent: Intent::Pay(Pay {
            amount: transfer.amount,
            credit: Credit::Any,
            ..Pay::default()
        }),
    }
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
        let knows_both = caller.permits(Action::Name, &payer)
            && self
                .may_credit(&caller, &payment.credit_account, &payee)
                .await?;
        let mut transfer = match named::payable(&payment, &payer, &payee) {
            Ok(transfer) => Transfer {
                id: keyed_id(&caller.principal, payer.id, &key),
                ..transfer
            },
            Err(error) if knows_both => return Err(Refused::invalid(vec![error]).into()),
            Err(_) => return Err(unknown_or_denied()),
        };
        let is_permitted = knows_both && caller.permits(Action::Debit(&transfer), &payer);
        // A caller that may do nothing here must not make the edge ask the ledger, or store anything.
        let space = match is_permitted {
            true => self.handle.key_space(&caller.principal).await,
            false => self.handle.known_key_space(&caller.principal),
        };
        let was_used = self.handle.shared.lookups.key(transfer.id);
        let was_used = was_used.map_err(|error| status(error.into()))?.is_some();
        let space = space.map_err(status)?;
        if is_permitted && space.is_none() {
            self.handle.report_own_keys(&caller.principal).await;
        }
        let space = space.filter(|_| !was_used);
        let mut keyed = KeyedPayment {
            principal: caller.principal.clone(),
            payee_name: payee.name.clone(),
            details: Vec::new(),
            is_transaction: space.is_some(),
            content: (!metadata.is_empty()).then(|| xxh3_64(&notes.to_bytes())),
        };
        keyed.details = match space {
            None => edge::details(transfer.id, &caller.principal, &key, notes).to_bytes(),
            Some(space) => {
                let other_id = std::mem::replace(&mut transfer.id, space.id(&key));
                keyed.content = Some(xxh3_64(
                    &[&payer.id.0.to_le_bytes()[..], &notes.to_bytes()].concat(),
                ));
                let sent = edge_payment(
                    &reference(&payer),
                    &reference(&payee),
                    &payment.amount,
                    transfer.code,
                );
                let transaction = Transaction {
                    id: transfer.id.0,
                    fingerprint: short(fingerprint(&sent, &notes)),
                    legs: vec![pay_leg(&transfer)],
                    key: &key,
                    notes,
                    usage: Usage {
                        used_at: self.handle.shared.clock.now().unix_ns,
                        ..Usage::default()
                    },
                    ..Transaction::default()
                };
                let charge = EdgeTransaction {
                    kind: EdgeKind::Charge,
                    principal: &caller.principal,
                    other_id,
                    sent_at: 0,
                    other_fingerprint: 0,
                    transaction,
                };
                charge.to_bytes()
            }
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
