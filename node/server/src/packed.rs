//! `farthing.v1.Packed`: the throughput path. The bytes a client packed are the bytes in the log.

use std::time::Instant;

use farthing_ledger::{AccountId, SectionKind, TransferId};
use farthing_proto::access::Verb;
use farthing_proto::error::Refused;
use farthing_proto::packed::{LookupAnswer, check_lookup, check_request, write_results};
use farthing_proto::v1;
use farthing_proto::v1::packed_server::Packed;
use tonic::{Request, Response, Status, Streaming};

use super::access::{Access, visible_account, visible_transfer};
use super::context::{Context, storage_failed, unary_deadline};
use super::history::Check;
use super::numbered::{Replies, replies};
use crate::access::Rights;
use crate::storage::{Error, Found, Lead};

/// Streams are opened before anybody knows what they will carry, so each message is asked for.
fn may_read(rights: &Rights) -> Option<String> {
    (!rights.may(Verb::Read)).then(|| format!("it needs `{}`", Verb::Read))
}

/// The service.
#[derive(Clone)]
pub(super) struct Service(pub(super) Context);

impl Service {
    async fn submit(
        &self,
        access: &Access,
        history: &Check,
        request: &v1::SubmitRequest,
        until: Instant,
    ) -> Result<v1::SubmitReply, Refused> {
        check_request(request)?;
        let method = "farthing.v1.Packed/Submit";
        if let Some(reply) =
            super::forward::message(&self.0, access, history, method, request, until).await?
        {
            return Ok(reply);
        }
        let mut sections: Vec<(SectionKind, usize, &[u8])> =
            Vec::with_capacity(request.sections.len());
        for section in &request.sections {
            // Checked above: the kinds of the wire are the client's part of the log's kinds, by number.
            let kind = u16::try_from(section.kind)
                .ok()
                .and_then(SectionKind::from_code);
            let kind = kind.ok_or_else(|| Refused::invalid(Vec::new()))?;
            sections.push((kind, section.count as usize, &section.items));
        }
        let answer = self.0.submit(access, &sections, until).await?;
        let answered = sections.iter().zip(&answer.results.sections).enumerate();
        let results = answered.map(|(at, ((kind, _, items), results))| {
            let resent = super::resent::compare(&self.0, *kind, items, results, at > 0);
            farthing_proto::resent::write(write_results(results), &resent)
        });
        Ok(v1::SubmitReply {
            request_number: request.request_number,
            results: results.collect(),
            log_index: answer.log_index,
            ..Default::default()
        })
    }

    async fn lookup(
        &self,
        access: &Access,
        mut request: v1::LookupRequest,
        until: Instant,
    ) -> Result<v1::LookupReply, Refused> {
        let (kind, ids) = check_lookup(&request)?;
        // The message would be held with them for as long as the question waits.
        drop(std::mem::take(&mut request.ids));
        let rights = access.require(may_read).await?;
        access.pay(ids.len())?;
        let reader = self.0.reader(request.consistency.into(), until).await?;
        let answer = tokio::task::block_in_place(|| {
            let mut answer = LookupAnswer::with_capacity(kind, ids.len());
            match kind {
                v1::LookupKind::Accounts => {
                    let ids: Vec<AccountId> = ids.into_iter().map(AccountId).collect();
                    for account in reader.accounts(&ids)? {
                        match account {
                            // What may not be seen is as if it were not there.
                            Some(account) if visible_account(&rights, &account) => {
                                // Clients expect zero where the wallet mark is stored.
                                answer.push_found(
                                    &farthing_ledger::Account {
                                        reserved: 0,
                                        ..account
                                    }
                                    .to_bytes(),
                                );
                            }
                            _ => answer.push_not_found(),
                        }
                    }
                }
                v1::LookupKind::Transfers => {
                    let ids: Vec<TransferId> = ids.into_iter().map(TransferId).collect();
                    for seen in reader.find_ids(&ids)? {
                        match seen {
                            Some(Found::Lead(Lead::Transfer(row)))
                                if visible_transfer(&rights, &row.transfer) =>
                            {
                                answer.push_found(&row.transfer.to_bytes());
                            }
                            Some(Found::Lead(Lead::Refused)) => answer.push_refused(),
                            Some(Found::Old(_)) if request.mark_archived => answer.push_archived(),
                            Some(Found::Old(sequence)) => return Err(Error::Archived(sequence)),
                            _ => answer.push_not_found(),
                        }
                    }
                }
                v1::LookupKind::Pendings => {
                    let ids: Vec<TransferId> = ids.into_iter().map(TransferId).collect();
                    for pending in reader.pendings_unless_archived(&ids)? {
                        match pending {
                            Some(pending) if visible_transfer(&rights, &pending.transfer) => {
                                answer.push_found(&pending.to_bytes());
                            }
                            _ => answer.push_not_found(),
                        }
                    }
                }
                v1::LookupKind::Unspecified => {}
            }
            Ok(answer)
        });
        let answer = answer.map_err(|error: Error| storage_failed(self.0.storage(), &error))?;
        Ok(answer.finish(request.request_number, reader.applied_index()))
    }
}

#[tonic::async_trait]
impl Packed for Service {
    async fn submit(
        &self,
        request: Request<v1::SubmitRequest>,
    ) -> Result<Response<v1::SubmitReply>, Status> {
        let until = unary_deadline(request.metadata(), request.get_ref().deadline_ms);
        let access = Access::of(&request)?;
        let history = Check::of(&request)?;
        let reply = Service::submit(self, &access, &history, request.get_ref(), until).await?;
        Ok(self.0.reply(reply))
    }

    type SubmitStreamStream = Replies<v1::SubmitReply>;

    async fn submit_stream(
        &self,
        request: Request<Streaming<v1::SubmitRequest>>,
    ) -> Result<Response<Self::SubmitStreamStream>, Status> {
        let service = self.clone();
        Ok(self.0.reply(replies(request, move |request, exchange| {
            let service = service.clone();
            async move {
                let (access, history) = (&exchange.access, &exchange.history);
                Service::submit(&service, access, history, &request, exchange.until).await
            }
        })?))
    }

    async fn lookup(
        &self,
        request: Request<v1::LookupRequest>,
    ) -> Result<Response<v1::LookupReply>, Status> {
        let until = unary_deadline(request.metadata(), request.get_ref().deadline_ms);
        let access = Access::of(&request)?;
        Ok(self
            .0
            .reply(Service::lookup(self, &access, request.into_inner(), until).await?))
    }

    type LookupStreamStream = Replies<v1::LookupReply>;

    async fn lookup_stream(
        &self,
        request: Request<Streaming<v1::LookupRequest>>,
    ) -> Result<Response<Self::LookupStreamStream>, Status> {
        let service = self.clone();
        Ok(self.0.reply(replies(request, move |request, exchange| {
            let service = service.clone();
            async move {
                let begun = Instant::now();
                let reply =
                    Service::lookup(&service, &exchange.access, request, exchange.until).await;
                exchange.access.answered(begun);
                reply
            }
        })?))
    }
}
