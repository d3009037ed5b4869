//! `farthing.v1.Imports`.

use farthing_ledger::billing::{Command, OPTIONS_FEATURE_LEVEL, Options, Transaction};
use farthing_ledger::{SectionKind, Transfer, TransferFlags, TransferId};
use farthing_proto::convert::id::parse_id;
use farthing_proto::error::{Reason, Refused};
use farthing_proto::v1;
use farthing_proto::v1::imports_server::Imports;
use tonic::{Request, Response, Status};

use super::commit::Prepared;
use super::input::{self, invalid};
use super::{Call, Failure, Service};
use crate::server::forward;
use crate::server::transfers::check_count;
use crate::storage::Lead;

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
        call.reply(import(&call, &request.transfers).await)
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
    transfers: &[v1::ImportedTransfer],
) -> Result<v1::ImportTransfersReply, Failure> {
    check_count("transfers and their details", 2 * transfers.len())?;
    call.require_feature_level(OPTIONS_FEATURE_LEVEL).await?;

    // History cannot be inserted later, so no item may be applied after one that was refused.
    let mut needs = Vec::with_capacity(transfers.len() * Transfer::BYTES);
    for (index, item) in transfers.iter().enumerate() {
        transaction(item).map_err(|failure| {
            input::renamed(failure, |field| format!("transfers[{index}].{field}"))
        })?;
        needs.extend_from_slice(&item.transfer);
    }
    if !call.rights.everything {
        call.authorise_part(&(SectionKind::Transfers, needs))
            .await?;
    }

    // The setup row precedes every other billing command.
    call.secret().await?;
    let (statuses, log_index) = call
        .commit(
            transfers,
            |_, item| prepare(item),
            |_, done| match done {
                Ok((_, [first, ..])) => Ok(first.status),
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
    })
}

fn transaction(item: &v1::ImportedTransfer) -> Result<Transaction<'_>, Failure> {
    let bytes = item.transfer[..].try_into();
    let transfer =
        Transfer::from_bytes(bytes.map_err(|_| invalid("transfer", "expected 128 bytes"))?);
    if !TransferFlags::IMPORTED.contains(transfer.flags) {
        return Err(invalid("transfer", "the only flag allowed is imported"));
    }
    let notes = input::notes(&item.description, &item.metadata)?;
    Ok(Transaction::importing(transfer, notes))
}

fn prepare(item: &v1::ImportedTransfer) -> Result<Prepared<'_>, Failure> {
    let mut options = Options::default();
    options.imported = true;
    Ok(Prepared {
        command: Command::Transaction(transaction(item)?),
        options,
        needs: (SectionKind::Transfers, item.transfer.to_vec()),
    })
}

async fn find_declined(call: &Call, ids: &[String]) -> Result<v1::FindDeclinedReply, Failure> {
    call.require_feature_level(OPTIONS_FEATURE_LEVEL).await?;
    call.access.pay(ids.len())?;
    let ids: Result<Vec<_>, _> = ids.iter().map(|id| parse_id(id).map(TransferId)).collect();
    let ids = ids.map_err(|error| invalid("ids", error))?;
    let found = call
        .read(None, |views| Ok(views.reader.transfers(&ids)?))
        .await?;
    Ok(v1::FindDeclinedReply {
        declined: found
            .iter()
            .map(|lead| matches!(lead, Some(Lead::Refused)))
            .collect(),
    })
}
