//! The edge's own gRPC: payments by whoever may pay, allowances by operators.

mod access;
mod answers;
mod caller;
mod meter;
mod named;
mod pay;
mod payments;
mod risk;
mod scoring;
mod unpaid;

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use farthing_client::AccountId;
use farthing_client::edge::{IN_DOUBT_HEADER, Terms};
use farthing_ledger::{Transfer, TransferId};
use farthing_listener::{HeldMax, Limits, Listener, Weigh};
use farthing_proto::convert::id::{format_id, parse_id};
use farthing_proto::edge::v1 as wire;
use farthing_proto::edge::v1::edge_server::{Edge, EdgeServer};
use farthing_proto::edge::v1::payments_server::PaymentsServer;
use farthing_proto::edge::v1::risk_server::RiskServer;
use farthing_proto::edge::v1::unpaid_server::UnpaidServer;
use farthing_proto::error::{FieldError, Reason, Refused};
use farthing_proto::limits::{ITEMS_MAX, MESSAGE_BYTES_MAX};
use farthing_tls::{Acceptor, Whom};
use tonic::{Request, Response, Status};

pub use self::access::Access;
use crate::answer::{Answer, Refusal};
use crate::engine::Selected;
use crate::error::Error;
use crate::service::{Handle, Remember};

const LIMITS: Limits = Limits {
    stream_window_bytes: 1 << 20,
    connection_window_bytes: 2 << 20,
    frame_bytes: 16 << 10,
    streams_max: 1_024,
    keepalive_interval: Duration::from_secs(20),
    keepalive_timeout: Duration::from_secs(10),
};
const HELD_MAX: HeldMax = HeldMax {
    connection_bytes: 16 << 20,
    all_bytes: 128 << 20,
};
const CONNECTIONS_MAX: usize = 10_000;
const PREFACE_WITHIN: Duration = Duration::from_secs(10);
/// When a caller that was refused for want of room may come back.
const RETRY_AFTER: Duration = Duration::from_millis(100);
/// Allowances of a page.
const PAGE: usize = 100;
const PAGE_MAX: usize = 1_000;

/// Binds the edge's address, within a Tokio runtime. Without certificates it speaks plaintext with whoever comes, which only a loopback address may.
///
/// # Errors
/// [`Error::Listen`].
pub fn listen(address: &str, certificates: Option<&Path>) -> Result<Listener, Error> {
    let failed = |why: String| Error::Listen {
        address: address.to_owned(),
        why,
    };
    let acceptor = certificates.map(|folder| {
        let own = farthing_tls::Credentials::read(folder)?.identity().clone();
        Acceptor::open(folder, own, Whom::Clients)
    });
    let acceptor = acceptor
        .transpose()
        .map_err(|error| failed(error.to_string()))?;
    if let Some(acceptor) = &acceptor {
        // Whoever is revoked is shown out, and what was renewed is taken up.
        tokio::spawn(acceptor.clone().keep_looking());
    }
    let is_plaintext = acceptor.is_none();
    let config = farthing_listener::Config {
        name: "payers",
        connections_max: CONNECTIONS_MAX,
        preface_within: PREFACE_WITHIN,
        taken_within: LIMITS.taken_within(),
        held: HELD_MAX,
        acceptor,
    };
    let listener = Listener::bind(address, config).map_err(|error| failed(error.to_string()))?;
    let bound = listener
        .local_addr()
        .map_err(|error| failed(error.to_string()))?;
    if is_plaintext && !bound.ip().is_loopback() {
        return Err(failed(
            "plaintext is for loopback addresses only".to_owned(),
        ));
    }
    Ok(listener)
}

/// Serves until `stop` resolves.
///
/// # Errors
/// [`Error::Listen`] when the listener fails.
pub async fn serve(
    listener: Listener,
    handle: Handle,
    access: Access,
    stop: impl Future<Output = ()> + Send + 'static,
) -> Result<(), Error> {
    let failed = |why: String| Error::Listen {
        address: String::new(),
        why,
    };
    let incoming = listener
        .accept()
        .map_err(|error| failed(error.to_string()))?;
    let overloaded = |message| {
        let refused = Refused::new(Reason::Overloaded, message);
        refused.with_retry_after(RETRY_AFTER).into()
    };
    let trusted = access
        .trusted
        .iter()
        .map(|it| it.split('=').next().unwrap_or(it).to_owned());
    tokio::spawn(handle.clone().learn_key_spaces(trusted.collect()));
    let tenants = access.trusted.iter().filter_map(|it| it.split_once('='));
    let tenants = BTreeSet::from_iter(tenants.map(|(tenant, _)| tenant.to_owned()));
    tokio::spawn(handle.clone().follow_payees(Vec::from_iter(tenants)));
    let service = EdgeService { handle, access };
    let meter = wire::meter_server::MeterServer::new(service.clone());
    let unpaid = UnpaidServer::new(service.clone());
    let scoring = wire::scoring_server::ScoringServer::new(service.clone());
    let payments =
        PaymentsServer::new(service.clone()).max_decoding_message_size(MESSAGE_BYTES_MAX);
    let risk = RiskServer::new(service.clone())
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX);
    let service = EdgeServer::new(service)
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX);
    farthing_listener::server(&LIMITS)
        .layer(Weigh {
            refuse: overloaded,
            until_answered: true,
            decoding: farthing_proto::codec::reserving,
        })
        .add_service(service)
        .add_service(risk)
        .add_service(scoring)
        .add_service(payments)
        .add_service(meter)
        .add_service(unpaid)
        .serve_with_incoming_shutdown(incoming, stop)
        .await
        .map_err(|error| failed(error.to_string()))
}

#[derive(Clone)]
struct EdgeService {
    handle: Handle,
    access: Access,
}

fn invalid(field: &str, why: impl Into<String>) -> Status {
    Refused::invalid(vec![FieldError::new(field, why)]).into()
}

fn status(error: Error) -> Status {
    let (reason, message) = match &error {
        Error::Terms(error) => return invalid(error.field, error.why.clone()),
        Error::Busy(why) => (Reason::Overloaded, (*why).to_owned()),
        Error::Ledger(_) => (Reason::NoLeader, error.to_string()),
        // It may be on disk all the same, and is paid then.
        Error::Lost(_) => (Reason::OutcomeUnknown, error.to_string()),
        _ => (Reason::ShuttingDown, error.to_string()),
    };
    Refused::new(reason, message).into()
}

fn account(field: &str, text: &str) -> Result<Option<AccountId>, Status> {
    if text.is_empty() {
        return Ok(None);
    }
    let id = parse_id(text).map_err(|_| invalid(field, "expected an id, such as a UUID"))?;
    Ok(Some(AccountId(id)))
}

fn ids(field: &str, bytes: &[u8]) -> Result<Vec<TransferId>, Status> {
    let (ids, rest) = bytes.as_chunks::<16>();
    if !rest.is_empty() {
        return Err(invalid(field, "each id must be 16 bytes"));
    }
    let ids = ids.iter().map(|id| TransferId(u128::from_le_bytes(*id)));
    Ok(ids.collect())
}

impl EdgeService {
    /// The account that an operator gave by id or name; `None` for empty text.
    async fn selected(&self, text: &str) -> Result<Option<AccountId>, Status> {
        if let Ok(id) = account("account", text) {
            return Ok(id);
        }
        let found = self.handle.account(text).await.map_err(status)?;
        Ok(Some(
            found
                .ok_or_else(|| invalid("account", "not found in the ledger"))?
                .id,
        ))
    }

    async fn allowances<'a>(
        &self,
        request: &'a wire::SettleRequest,
    ) -> Result<Selected<'a>, Status> {
        match (
            self.selected(&request.account).await?,
            request.prefix.as_str(),
        ) {
            (None, "") => Ok(Selected::All),
            (None, prefix) => Ok(Selected::Prefix(prefix)),
            (Some(account), "") => Ok(Selected::Account(account)),
            (Some(_), _) => Err(invalid("prefix", "cannot be combined with an account")),
        }
    }

    async fn decide(
        &self,
        who: &access::Who,
        request: wire::AuthoriseRequest,
        contexts: Vec<wire::PaymentContext>,
        in_doubt: bool,
    ) -> Result<Response<wire::AuthoriseReply>, Status> {
        let (transfers, rest) = request.transfers.as_chunks::<{ Transfer::BYTES }>();
        if !rest.is_empty() || transfers.len() > ITEMS_MAX {
            let why = format!("expected at most {ITEMS_MAX} transfers of 128 bytes");
            return Err(invalid("transfers", why));
        }
        let transfers: Vec<Transfer> = transfers.iter().map(Transfer::from_bytes).collect();
        if !contexts.is_empty() && contexts.len() != transfers.len() {
            return Err(invalid(
                "contexts",
                "expected one for each transfer, or none",
            ));
        }
        let may = self.access.of(&self.handle, who, &request.right)?;
        let now = self.handle.shared.clock.now();
        let is_asked: Vec<bool> = transfers.iter().map(|it| may.covers(it, &now)).collect();
        let asked = transfers.iter().zip(&is_asked);
        let asked: Vec<Transfer> = asked.filter(|(_, may)| **may).map(|(it, _)| *it).collect();
        let contexts = contexts.into_iter().zip(&is_asked);
        let contexts: Vec<_> = contexts
            .filter(|(_, may)| **may)
            .map(|(it, _)| it)
            .collect();
        let remember = if in_doubt {
            Remember::Refusals
        } else {
            Remember::Nothing
        };
        let (answers, has_room) = self
            .handle
            .decide(&asked, &contexts, remember)
            .await
            .map_err(status)?;
        if !has_room {
            let message = "this edge cannot remember more refused retries; try again later";
            let refused = Refused::new(Reason::OutcomeUnknown, message);
            return Err(refused.with_retry_after(RETRY_AFTER).into());
        }
        let mut answers = answers.into_iter();
        let decisions = is_asked.into_iter().map(|was_asked| {
            let answer = if was_asked { answers.next() } else { None };
            answers::decision(&answer.unwrap_or(Answer::refused(Refusal::NotPermitted)))
        });
        Ok(Response::new(wire::AuthoriseReply {
            decisions: decisions.collect(),
        }))
    }
}

#[tonic::async_trait]
impl Edge for EdgeService {
    async fn authorise(
        &self,
        request: Request<wire::AuthoriseRequest>,
    ) -> Result<Response<wire::AuthoriseReply>, Status> {
        let who = access::who(&request);
        let in_doubt = request.metadata().contains_key(IN_DOUBT_HEADER);
        self.decide(&who, request.into_inner(), Vec::new(), in_doubt)
            .await
    }

    async fn allow(
        &self,
        request: Request<wire::Terms>,
    ) -> Result<Response<wire::AllowReply>, Status> {
        self.access.check_operator(&access::who(&request))?;
        let mut terms = request.into_inner();
        if !terms.prefix.is_empty() {
            let terms = Terms::try_from(terms).map_err(|error| status(error.into()))?;
            self.handle
                .allow_prefix(terms.clone())
                .await
                .map_err(status)?;
            return Ok(Response::new(wire::AllowReply {
                allowance: Some(wire::Allowance {
                    terms: Some((&terms).into()),
                    ..Default::default()
                }),
                ..Default::default()
            }));
        }
        // This also stores the payer's name for use during a partition.
        match self.handle.account(&terms.account).await {
            Ok(Some(account)) => {
                terms.account = format_id(account.id.0);
                if terms.ledger == 0 {
                    terms.ledger = account.ledger;
                }
            }
            // Nodes from before billing have no names.
            _ if parse_id(&terms.account).is_ok() && terms.ledger != 0 => {}
            Ok(None) => return Err(invalid("account", "not found in the ledger")),
            Err(error) => return Err(status(error)),
        }
        let terms =
            Terms::try_from(terms).map_err(|error| invalid(error.field, error.why.clone()))?;
        let (id, right) = self.handle.allow(terms).await.map_err(status)?;
        let shared = &self.handle.shared;
        let engine = shared.engine();
        let now = shared.clock.now();
        let allowance = engine.get(id).map(|it| answers::allowance(it, &now));
        Ok(Response::new(wire::AllowReply {
            allowance,
            right: bytes::Bytes::copy_from_slice(right.as_bytes()),
        }))
    }

    async fn settle(
        &self,
        request: Request<wire::SettleRequest>,
    ) -> Result<Response<wire::SettleReply>, Status> {
        self.access.check_operator(&access::who(&request))?;
        let selected = self.allowances(request.get_ref()).await?;
        let settled = self.handle.settle(selected).await.map_err(status)?;
        Ok(Response::new(answers::settled(settled)))
    }

    async fn release(
        &self,
        request: Request<wire::SettleRequest>,
    ) -> Result<Response<wire::SettleReply>, Status> {
        self.access.check_operator(&access::who(&request))?;
        let selected = self.allowances(request.get_ref()).await?;
        let settled = self.handle.release(selected).await.map_err(status)?;
        Ok(Response::new(answers::settled(settled)))
    }

    async fn list(
        &self,
        request: Request<wire::ListRequest>,
    ) -> Result<Response<wire::ListReply>, Status> {
        self.access.check_operator(&access::who(&request))?;
        let request = request.into_inner();
        let only = self.selected(&request.account).await?;
        let after = account("after", &request.after)?;
        let most = match request.limit as usize {
            0 => PAGE,
            limit => limit.min(PAGE_MAX),
        };
        let shared = &self.handle.shared;
        let (engine, now) = (shared.engine(), shared.clock.now());
        let wanted = engine.allowances().filter(|allowance| {
            let id = allowance.saved.terms.account;
            only.is_none_or(|only| only.0 == id) && after.is_none_or(|after| id > after.0)
        });
        // The next page begins behind an account, so this one ends with a whole one.
        let (mut count, mut last) = (0, None);
        let page = wanted.take_while(|allowance| {
            let account = Some(allowance.saved.terms.account);
            let is_same = std::mem::replace(&mut last, account) == account;
            count += 1;
            count <= most || is_same
        });
        let allowances = page.map(|it| answers::allowance(it, &now));
        Ok(Response::new(wire::ListReply {
            allowances: allowances.collect(),
            prefixes: engine
                .prefixes()
                .filter(|_| only.or(after).is_none())
                .map(Into::into)
                .collect(),
        }))
    }

    async fn label(
        &self,
        request: Request<wire::LabelRequest>,
    ) -> Result<Response<wire::LabelReply>, Status> {
        self.access.check_operator(&access::who(&request))?;
        let request = request.into_inner();
        let (fraud, genuine) = (
            ids("fraud", &request.fraud)?,
            ids("genuine", &request.genuine)?,
        );
        if fraud.len() + genuine.len() > ITEMS_MAX {
            let why = format!("more than {ITEMS_MAX} ids in total");
            return Err(invalid("genuine", why));
        }
        let labelled = self.handle.label(&fraud, &genuine).await.map_err(status)?;
        Ok(Response::new(wire::LabelReply {
            learned_count: labelled.learned,
            unknown_count: labelled.unknown,
        }))
    }

    async fn status(
        &self,
        _: Request<wire::StatusRequest>,
    ) -> Result<Response<wire::StatusReply>, Status> {
        Ok(Response::new(answers::status(&self.handle.shared)))
    }
}
