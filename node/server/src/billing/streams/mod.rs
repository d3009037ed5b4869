//! `farthing.v1.Streams`.

mod prepare;

use farthing_ledger::AccountId;
use farthing_ledger::billing::{ACCOUNT_UNUSABLE, BillingStatus, Command, Stream, StreamState};
use farthing_proto::access::Verb;
use farthing_proto::convert::amount::format_amount;
use farthing_proto::convert::id::{format_id, parse_id};
use farthing_proto::v1;
use farthing_proto::v1::streams_server::Streams;
use tonic::{Request, Response, Status};

use self::prepare::{prepare, rate_scale};
use super::commit::{Done, REFUSED};
use super::input::{self, invalid};
use super::lifecycle::UNKNOWN_ACCOUNT;
use super::lists::page_of;
use super::results::{KEY_CONFLICT, status_name, unusable_account};
use super::wallets::view::exceeded;
use super::{Call, Failure, Service, Views};
use crate::forward;
use crate::queries::token::Kind;
use crate::storage::Error;
use crate::storage::query::Scope;

#[tonic::async_trait]
impl Streams for Service {
    async fn change_streams(
        &self,
        request: Request<v1::ChangeStreamsRequest>,
    ) -> Result<Response<v1::StreamResults>, Status> {
        if let Some(reply) = forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let (call, request) = self.call(request).await?;
        call.reply(change(&call, &request.changes).await)
    }

    async fn get_streams(
        &self,
        request: Request<v1::GetRequest>,
    ) -> Result<Response<v1::StreamPage>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(
            call.read(request.consistency, |views| {
                get(&call, views, &request.references)
            })
            .await,
        )
    }
}

async fn change(call: &Call, changes: &[v1::StreamChange]) -> Result<v1::StreamResults, Failure> {
    input::count("changes", changes.len())?;
    let secret = call.secret().await?;
    let (results, log_index) = call
        .commit(
            changes,
            |views, it| prepare(call, views, secret, it),
            |views, done| Ok(finish(views, done)?),
        )
        .await?;
    Ok(v1::StreamResults { results, log_index })
}

fn finish(views: &mut Views<'_>, done: Done<'_, '_>) -> Result<v1::StreamResult, Error> {
    let status = |name: &str| v1::StreamResult {
        status: name.to_owned(),
        ..Default::default()
    };
    let Ok((Command::Stream(sent), [first, rest @ ..])) = &done else {
        return Ok(v1::StreamResult {
            refusal: done.err(),
            ..status(REFUSED)
        });
    };
    if first.status == ACCOUNT_UNUSABLE {
        return Ok(v1::StreamResult {
            refusal: Some(unusable_account("payer or payee", rest).into()),
            ..status(REFUSED)
        });
    }
    // Only a malformed command has no receipt.
    let Some((receipt, timestamp)) = views.reader.stream_receipt(sent.id)? else {
        return Ok(status(status_name(first.status)));
    };
    if receipt.fingerprint != sent.fingerprint {
        return Ok(status(KEY_CONFLICT));
    }
    let result = v1::StreamResult {
        replayed: first.status == BillingStatus::Repeated.code(),
        timestamp,
        ..status(status_name(receipt.status))
    };
    if receipt.status != BillingStatus::Ok.code() {
        let limit = views.reader.stream_limit(sent.id)?;
        return Ok(v1::StreamResult {
            exceeded_limit: exceeded(views, sent.ledger, AccountId(sent.payer), limit.as_ref())?,
            ..result
        });
    }
    // This attempt may have been resolved before the accounts existed, so its own ledger can be missing.
    let ledger = views
        .reader
        .stream(sent.stream)?
        .map_or(sent.ledger, |it| it.ledger);
    let scale = views.scale(ledger)?;
    let payment = (receipt.paid > 0).then_some(sent.id);
    let deposit_or_refund =
        (sent.action.has_amount() || receipt.refunded > 0).then_some(sent.id + 1);
    Ok(v1::StreamResult {
        stream_id: format_id(sent.stream),
        paid: format_amount(receipt.paid, scale),
        refunded: format_amount(receipt.refunded, scale),
        transfer_ids: payment
            .into_iter()
            .chain(deposit_or_refund)
            .map(format_id)
            .collect(),
        scale: scale.into(),
        stream: view(views, sent.stream, first.timestamp)?,
        ..result
    })
}

fn get(call: &Call, views: &mut Views<'_>, ids: &[String]) -> Result<v1::StreamPage, Failure> {
    input::count("references", ids.len().max(1))?;
    call.access.pay(ids.len())?;
    let now = views.now();
    let mut streams = Vec::with_capacity(ids.len());
    for id in ids {
        let id = parse_id(id).map_err(|error| invalid("references", error))?;
        streams.push(view(views, id, now)?.unwrap_or_default());
    }
    Ok(v1::StreamPage {
        streams,
        applied_index: views.reader.applied_index(),
        next_page_token: String::new(),
    })
}

pub(super) fn list(
    call: &Call,
    views: &mut Views<'_>,
    mut request: v1::ListStreamsRequest,
) -> Result<v1::StreamPage, Failure> {
    let page = request.page.take().unwrap_or_default();
    request.consistency = None;
    let asked = page_of(call, Kind::ListStreams, &request, &page)?;
    if page.reversed {
        return Err(invalid(
            "page.reversed",
            "a list of streams cannot be reversed",
        ));
    }
    if !["", "running", "dry", "paused", "closed"].contains(&request.state.as_str()) {
        return Err(invalid("state", "expected running, dry, paused or closed"));
    }
    let party = match request.account.as_str() {
        "" => None,
        reference => Some(
            views
                .find_visible("account", reference)?
                .ok_or_else(|| invalid("account", UNKNOWN_ACCOUNT))?,
        ),
    };
    let now = views.now();
    let mut scopes = call.rights.scopes(Verb::Read, request.ledger);
    scopes.extend(party.map(|account| Scope::of_account(account.id)));
    let found = views.reader.streams(&scopes, &asked.paging, |stream| {
        party.is_none_or(|party| [stream.payer, stream.payee].contains(&party.id.0))
            && [0, stream.ledger].contains(&request.ledger)
            && (request.state.is_empty()
                || at(views, stream, now).is_ok_and(|stream| request.state == state(&stream)))
            && is_visible(views, stream)
    })?;
    let mut streams = Vec::with_capacity(found.rows.len());
    for id in found.rows {
        streams.extend(view(views, id, now)?);
    }
    call.access.charge(streams.len());
    Ok(v1::StreamPage {
        streams,
        next_page_token: asked.token(found.next),
        applied_index: views.reader.applied_index(),
    })
}

fn is_visible(views: &Views<'_>, stream: &Stream) -> bool {
    [stream.payer, stream.payee]
        .into_iter()
        .any(|party| views.sees(stream.ledger, AccountId(party)))
}

/// The stream at a time. It shows as paused while its payer is frozen.
fn at(views: &Views<'_>, stream: &Stream, now: u64) -> Result<Stream, Error> {
    let freeze = views.reader.freeze(AccountId(stream.payer))?;
    let mut stream = stream.under(&freeze, now);
    if freeze.since.is_some() && stream.state == StreamState::Running {
        stream.state = StreamState::Paused;
    }
    Ok(stream)
}

fn state(stream: &Stream) -> &'static str {
    match stream.state {
        StreamState::Closed => "closed",
        StreamState::Paused => "paused",
        _ if stream.remaining() == 0 => "dry",
        _ => "running",
    }
}

/// `None` if the stream does not exist or the caller may read neither party.
fn view(views: &mut Views<'_>, id: u128, now: u64) -> Result<Option<v1::StreamView>, Error> {
    let found = views.reader.stream(id)?.filter(|it| is_visible(views, it));
    let Some(stream) = found.map(|it| at(views, &it, now)).transpose()? else {
        return Ok(None);
    };
    let scale = views.scale(stream.ledger)?;
    let (decimals, factor) = rate_scale(scale);
    Ok(Some(v1::StreamView {
        id: format_id(id),
        payer_id: format_id(stream.payer),
        payee_id: format_id(stream.payee),
        ledger: stream.ledger,
        currency: views.currency(stream.ledger)?,
        scale: scale.into(),
        state: state(&stream).to_owned(),
        rate: format_amount(stream.rate / factor, decimals),
        funded: format_amount(stream.funded, scale),
        paid: format_amount(stream.paid, scale),
        due: format_amount(stream.due(), scale),
        remaining: format_amount(stream.remaining(), scale),
        refunded: format_amount(stream.refunded, scale),
        arrears: format_amount(stream.arrears(), scale),
        runs_dry_at: stream.runs_dry_at(),
        as_of: stream.as_of,
        payer_name: views.name(stream.ledger, AccountId(stream.payer))?,
        payee_name: views.name(stream.ledger, AccountId(stream.payee))?,
    }))
}
