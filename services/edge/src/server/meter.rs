//! `Meter.Transact`: the hold, settlement or void of a metered call. A step that it cannot read goes to the ledger, which says why.

mod read;
mod results;
mod ticket;

use farthing_client::format_id;
use farthing_ledger::billing::{COST_SUFFIX, EdgeTransaction, VOID_SUFFIX};
use farthing_ledger::{CreateTransferStatus as Declined, TransferId};
use farthing_proto::edge::v1::meter_server::Meter;
use farthing_proto::edge::v1::{MeterReply, MeterRequest};
use farthing_proto::v1::{self, LegKind};
use tonic::{Request, Response, Status};

use super::caller::{Action, Caller, denied};
use super::{EdgeService, invalid, status};
use crate::call::{Call, Void};
use crate::funds::Spender;
use crate::key::{End, EndedCall, KeySpace, UsedKey};
use crate::service::{Ended, Held, Known, Step};
use crate::store::Account;

#[tonic::async_trait]
impl Meter for EdgeService {
    async fn transact(
        &self,
        request: Request<MeterRequest>,
    ) -> Result<Response<MeterReply>, Status> {
        let caller = self.caller(&request, &[])?;
        if !caller.pays_any() {
            let why = format!(
                "{} may not meter calls at this edge; see --trust",
                caller.principal
            );
            return Err(denied(&why));
        }
        let MeterRequest {
            transaction,
            ticket,
        } = request.into_inner();
        let sent = transaction.ok_or_else(|| invalid("transaction", "required"))?;
        let [leg] = &sent.legs[..] else {
            return Err(invalid("legs", "expected one hold, settlement or void"));
        };
        let space = self.handle.key_space(&caller.principal).await;
        let reply = match (space.map_err(status)?, leg.kind()) {
            (None, _) => MeterReply::default(),
            (Some(space), LegKind::Hold) => self.hold(&caller, &space, &sent).await?,
            (Some(space), LegKind::Capture | LegKind::Void) => {
                self.end(&caller, &space, &sent, &ticket).await?
            }
            _ => return Err(invalid("legs", "expected one hold, settlement or void")),
        };
        Ok(Response::new(reply))
    }
}

impl EdgeService {
    async fn hold(
        &self,
        caller: &Caller<'_>,
        space: &KeySpace,
        sent: &v1::Transaction,
    ) -> Result<MeterReply, Status> {
        let (leg, id) = (&sent.legs[0], space.id(&sent.key));
        let payer = self.handle.account(&leg.debit_account).await.ok().flatten();
        let payee = self
            .handle
            .account(&leg.credit_account)
            .await
            .ok()
            .flatten();
        let accounts = payer.zip(payee);
        let may_credit = match &accounts {
            Some((_, payee)) => self.may_credit(caller, &leg.credit_account, payee).await?,
            None => false,
        };
        let hold = accounts.as_ref().and_then(|(payer, payee)| {
            let hold = EdgeTransaction {
                principal: &caller.principal,
                other_id: space.id(&format!("{}{COST_SUFFIX}", sent.key)),
                transaction: read::hold(id, sent, payer, payee)?,
                ..EdgeTransaction::default()
            };
            let call = Call::new(&hold, self.handle.shared.clock.now().unix_ns)?;
            let is_permitted = may_credit && caller.permits(Action::Debit(&call.transfer), payer);
            is_permitted.then_some((call, hold.transaction.spenders))
        });
        let (call, labels) = hold.unzip();
        let fingerprint = call.as_ref().map(|call| call.fingerprint);
        let asked = call.zip(accounts.as_ref()).map(|(call, (payer, payee))| {
            let spender = Spender {
                principal: &caller.principal,
                labels: labels.as_deref().unwrap_or_default(),
                payee_name: &payee.name,
                needs_ledger: false,
            };
            (call, spender, payer.name.as_str())
        });
        let scale = accounts.as_ref().map_or(0, |(payer, _)| payer.scale);
        let placed = |call: &Call, replayed| MeterReply {
            result: Some(v1::TransactionResult {
                replayed,
                ..results::booked(id, call.held_at, &[call.transfer.amount], scale)
            }),
            ticket: ticket::sign(&self.handle.shared.key, call),
            payment: None,
        };
        let held = self.handle.hold(id, asked).await.map_err(status)?;
        if held.is_declined() && self.handle.has_booked_key(id).await {
            return Ok(MeterReply::default());
        }
        Ok(match held {
            Held::Referred => MeterReply::default(),
            Held::Open(call) => placed(&call, false),
            Held::Declined(why) => results::reply(results::declined(why, false)),
            Held::Earlier(Known::Open(call) | Known::Expired(call))
                if Some(call.fingerprint) == fingerprint =>
            {
                placed(&call, true)
            }
            Held::Earlier(Known::Used(UsedKey::Call(EndedCall {
                fingerprint: first,
                end: End::Declined(why),
                ..
            }))) if Some(first) == fingerprint => results::reply(results::declined(why, true)),
            Held::Earlier(known) => MeterReply {
                payment: Some(self.payment(caller, id, &sent.key, &known).await?),
                ..results::reply(results::status(results::KEY_CONFLICT))
            },
        })
    }

    /// An account of a call that this edge has decided, and so has on disk.
    async fn stored(&self, id: u128) -> Result<Account, Status> {
        let found = self.handle.account(&format_id(id)).await.map_err(status)?;
        found.ok_or_else(|| invalid("ticket", "its accounts are unknown at this edge"))
    }

    async fn payment(
        &self,
        caller: &Caller<'_>,
        id: TransferId,
        key: &str,
        known: &Known,
    ) -> Result<v1::PaymentView, Status> {
        let (state, call) = results::state(known);
        let mut payment = v1::PaymentView {
            id: format_id(id.0),
            status: state.to_owned(),
            key: key.to_owned(),
            ..Default::default()
        };
        if let Some(([payer, payee], amounts)) = call
            && let payer = self.stored(payer).await?
            && caller.permits(Action::Name, &payer)
        {
            results::describe(&mut payment, payer, payee, amounts);
        }
        Ok(payment)
    }

    async fn end(
        &self,
        caller: &Caller<'_>,
        space: &KeySpace,
        sent: &v1::Transaction,
        ticket: &[u8],
    ) -> Result<MeterReply, Status> {
        let (leg, handle) = (&sent.legs[0], &self.handle);
        let (id, is_void) = (space.id(&leg.original_key), leg.kind() == LegKind::Void);
        let known = handle.known(id).map_err(status)?;
        let known = known.or_else(|| ticket::read(&handle.shared.key, ticket, id).map(Known::Open));
        let (payer, payee) = match &known {
            None | Some(Known::Used(UsedKey::Referred | UsedKey::Payment(_))) => {
                return Ok(MeterReply::default());
            }
            Some(Known::Open(call) | Known::Expired(call)) => (
                call.transfer.debit_account_id.0,
                call.transfer.credit_account_id.0,
            ),
            Some(Known::Used(UsedKey::Call(call))) => (call.payer, call.payee),
        };
        let (payer, payee) = (self.stored(payer).await?, self.stored(payee).await?);
        if !caller.permits(Action::Debit(&Default::default()), &payer) {
            return Err(denied("this client may not end that hold; see --trust"));
        }
        let suffix = if is_void { VOID_SUFFIX } else { COST_SUFFIX };
        if sent.key.strip_suffix(suffix) != Some(&leg.original_key) {
            return Err(invalid(
                "key",
                format!("expected that of the hold, and {suffix}"),
            ));
        }
        let step = match is_void {
            true => Step::Void(Void {
                id: space.id(&sent.key),
                fingerprint: read::end_fingerprint(sent),
            }),
            false => Step::Settle(self.cost(caller, sent, &payer, &payee).await?),
        };
        let paid = match &step {
            Step::Settle(cost) => Some((cost.fingerprint, results::amounts(cost))),
            Step::Void(_) => None,
        };
        let Ended { used, replayed } = match known {
            Some(Known::Used(used)) => {
                handle.synced().await.map_err(status)?;
                Ended {
                    used,
                    replayed: true,
                }
            }
            Some(Known::Open(call) | Known::Expired(call)) => {
                read::check_used_at(sent.used_at, &call, handle.shared.clock.now().unix_ns)?;
                handle.end_call(&call, step).await.map_err(status)?
            }
            None => return Ok(MeterReply::default()),
        };
        let UsedKey::Call(call) = used else {
            return Ok(MeterReply::default());
        };
        let result = match (call.end, paid) {
            (End::Voided, None) => results::booked(id, call.ended_at, &[], payer.scale),
            (End::Settled { fingerprint, .. }, Some((asked, amounts))) if asked == fingerprint => {
                results::booked(id, call.ended_at, &amounts, payer.scale)
            }
            (End::Settled { .. }, Some(_)) => {
                return Ok(results::reply(results::status(results::KEY_CONFLICT)));
            }
            (End::Settled { .. }, None) => {
                results::failed(Declined::PendingTransferAlreadyPosted.name())
            }
            (End::Voided, Some(_)) => {
                results::failed(Declined::PendingTransferAlreadyVoided.name())
            }
            (End::Declined(_), _) => results::failed(Declined::PendingTransferNotFound.name()),
        };
        Ok(results::reply(v1::TransactionResult { replayed, ..result }))
    }
}
