//! `farthing.v1.Imports`.

use farthing_ledger::archive::ARCHIVED;
use farthing_ledger::billing::{Command, Import};
use farthing_ledger::{CreateTransferStatus, Transfer, TransferFlags, TransferId};
use farthing_proto::convert::id::parse_id;
use farthing_proto::error::{ARCHIVED_KEY, Reason, Refused};
use farthing_proto::v1;
use farthing_proto::v1::imports_server::Imports;
use tonic::{Request, Response, Status};

use super::commit::{Needs, Permission, Prepared};
use super::input::{self, invalid};
use super::{Call, Failure, Service};
use crate::storage::{Found, Lead, unless_archived};
use crate::transfers::check_count;
use crate::{forward, level};

#[tonic::async_trait]
impl Imports for Service {
    async fn import_transfers(
        &self,
        request: Request<v1::ImportTransfersRequest>,
    ) -> Result<Response<v1::ImportTransfersReply>, Status> {
        if let Some(reply) = forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let (call, request) = self.call(request).await?;
        call.reply(import(&call, &request).await)
    }

    async fn find_declined(
        &self,
        request: Request<v1::FindDeclinedRequest>,
    ) -> Result<Response<v1::FindDeclinedReply>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(find_declined(&call, &request.ids).await)
    }
}

async fn import(
    call: &Call,
    request: &v1::ImportTransfersRequest,
) -> Result<v1::ImportTransfersReply, Failure> {
    let transfers = &request.transfers;
    check_count("transfers and their details", 2 * transfers.len())?;

    // History cannot be inserted later, so no item may be applied after one that was refused.
    let mut needs = Needs::transfers(Vec::with_capacity(transfers.len() * Transfer::BYTES));
    for (index, item) in transfers.iter().enumerate() {
        let Import { transfer, .. } = read(item, "").map_err(|failure| {
            input::renamed(failure, |field| format!("transfers[{index}].{field}"))
        })?;
        needs.add(&transfer);
        if is_late(&transfer) && request.edge_key.is_empty() {
            let (ledger, payer) = (transfer.ledger, transfer.debit_account_id);
            needs.others.push(Permission::BackdateUsage(ledger, payer));
        }
    }
    if !needs.others.is_empty() {
        require_times_of_use(call)?;
    }
    if !call.rights.everything {
        call.authorise_part(&needs).await?;
    }

    // The setup row precedes every other billing command.
    let secret = call.secret().await?;
    if let [item] = &transfers[..]
        && let transfer = read(item, "")?.transfer
        && transfer.id.0 == secret.transaction_id(&call.key_space, &request.edge_key)
    {
        return super::edges::fall_back(call, secret, &request.edge_key, item, transfer).await;
    }
    let key = edge_key(request)?;
    let has_times_of_use = key.is_empty() && has_times_of_use(call)?;
    let mut timestamp = 0;
    let (statuses, log_index) = call
        .commit(
            transfers,
            |_, item| {
                let needs = Needs::transfers(item.transfer.to_vec());
                let mut import = read(item, key)?;
                if has_times_of_use {
                    take_time_of_use(call, &mut import);
                }
                Ok(Prepared::new(Command::Import(import), needs))
            },
            |views, done| match done {
                Ok((Command::Import(sent), [first, leg])) => {
                    if !request.edge_key.is_empty() {
                        // The caller would take `exists` as a receipt for whatever it has sent.
                        if first.status == ARCHIVED {
                            return Err(Refused::new(Reason::Archived, ARCHIVED_KEY).into());
                        }
                        let stored = unless_archived(views.reader.transfer(sent.transfer.id))?
                            .flatten()
                            .and_then(Lead::row);
                        timestamp = stored.map_or(leg.timestamp, |row| row.transfer.timestamp);
                    }
                    // A file that is imported again must not fail at rows that have been archived since.
                    Ok(match first.status {
                        ARCHIVED => CreateTransferStatus::Exists.code(),
                        status => status,
                    })
                }
                _ => Err(Refused::new(
                    Reason::Internal,
                    "permissions changed during the call, and some transfers may be applied",
                )
                .into()),
            },
        )
        .await?;
    Ok(v1::ImportTransfersReply {
        statuses,
        log_index,
        timestamp,
    })
}

/// Whether the timestamp of a transfer is only its time of use.
pub(super) fn is_late(transfer: &Transfer) -> bool {
    transfer.timestamp != 0 && !transfer.flags.contains(TransferFlags::IMPORTED)
}

fn has_times_of_use(call: &Call) -> Result<bool, Failure> {
    Ok(level::of(&call.context)? >= Import::USED_AT_FEATURE_LEVEL.into())
}

pub(super) fn require_times_of_use(call: &Call) -> Result<(), Failure> {
    if has_times_of_use(call)? {
        return Ok(());
    }
    let why = "late usage needs feature level 6; run `farthing cluster raise-level`";
    Err(Refused::new(Reason::InvalidField, why).into())
}

/// A backdated transfer needs no permission, so it passes a spending limit only if the caller may state a time of use.
fn take_time_of_use(call: &Call, import: &mut Import<'_>) {
    let transfer = &mut import.transfer;
    let (ledger, payer) = (transfer.ledger, transfer.debit_account_id);
    if is_late(transfer) {
        import.used_at = std::mem::take(&mut transfer.timestamp);
    } else if call.rights.everything || call.rights.may_backdate_usage(ledger, payer) {
        import.used_at = transfer.timestamp;
    }
}

/// The key to store.
fn edge_key(request: &v1::ImportTransfersRequest) -> Result<&str, Failure> {
    let key = request.edge_key.as_str();
    match &request.transfers[..] {
        _ if key.is_empty() => Ok(key),
        [item] if read(item, key)?.is_valid() => Ok(key),
        _ => Err(invalid(
            "edge_key",
            "expected at most 255 bytes, and only the transfer that the edge returned",
        )),
    }
}

fn read<'a>(item: &'a v1::ImportedTransfer, edge_key: &'a str) -> Result<Import<'a>, Failure> {
    let bytes = item.transfer[..].try_into();
    let transfer =
        Transfer::from_bytes(bytes.map_err(|_| invalid("transfer", "expected 128 bytes"))?);
    if !TransferFlags::IMPORTED.contains(transfer.flags) {
        return Err(invalid("transfer", "the only flag allowed is imported"));
    }
    let notes = input::notes(&item.description, &item.metadata)?;
    Ok(Import {
        transfer,
        edge_key,
        notes,
        used_at: 0,
    })
}

async fn find_declined(call: &Call, ids: &[String]) -> Result<v1::FindDeclinedReply, Failure> {
    call.access.pay(ids.len())?;
    let ids: Result<Vec<_>, _> = ids.iter().map(|id| parse_id(id).map(TransferId)).collect();
    let ids = ids.map_err(|error| invalid("ids", error))?;
    let found = call
        .read(None, |views| Ok(views.reader.find_ids(&ids)?))
        .await?;
    Ok(v1::FindDeclinedReply {
        declined: found
            .iter()
            .map(|lead| matches!(lead, Some(Found::Lead(Lead::Refused))))
            .collect(),
    })
}
