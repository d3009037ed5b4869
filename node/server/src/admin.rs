//! `farthing.v1.Admin`: how a node stands, and the few things an operator may ask of it.

use std::time::Duration;

use bytes::Bytes;
use farthing_proto::access::Verb;
use farthing_proto::error::{FieldError, Reason, Refused};
use farthing_proto::v1;
use farthing_proto::v1::admin_server::Admin;
use futures::stream::BoxStream;
use tonic::{Request, Response, Status};

use super::access::Access;
use super::context::{Context, deadline, storage_failed};
use super::{backup, level, members, status, verify};
use crate::consensus::Error;
use crate::consensus::clocks::keeper::AcceptError;

/// How long a transfer of leadership may take: it can stick when the target falls behind meanwhile.
const TRANSFER_MAX: Duration = Duration::from_secs(5);

/// The service.
#[derive(Clone)]
pub(super) struct Service(pub(super) Context);

#[tonic::async_trait]
impl Admin for Service {
    async fn status(
        &self,
        _request: Request<v1::StatusRequest>,
    ) -> Result<Response<v1::StatusReply>, Status> {
        let context = self.0.clone();
        let reply = tokio::task::block_in_place(|| status::of(&context))
            .map_err(|error| storage_failed(self.0.storage(), &error))?;
        Ok(self.0.reply(reply))
    }

    async fn digest(
        &self,
        request: Request<v1::DigestRequest>,
    ) -> Result<Response<v1::DigestReply>, Status> {
        let at_index = request.into_inner().at_index;
        let (index, digest) = match at_index {
            0 => {
                let applied = self.0.storage().applied();
                (
                    applied.log_id.ok_or_else(|| not_kept(0))?.index,
                    applied.comparable_digest(),
                )
            }
            index => (
                index,
                self.0
                    .storage()
                    .digest_at(index)
                    .ok_or_else(|| not_kept(index))?,
            ),
        };
        Ok(self.0.reply(v1::DigestReply {
            index,
            digest: Bytes::copy_from_slice(&digest.to_be_bytes()),
        }))
    }

    async fn transfer_leader(
        &self,
        request: Request<v1::TransferLeaderRequest>,
    ) -> Result<Response<v1::TransferLeaderReply>, Status> {
        if let Some(reply) = super::forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let until = deadline(request.metadata());
        let to = Some(request.into_inner().to).filter(|id| *id != 0);
        let status = self.0.consensus().status();
        if let Some(unknown) = to.filter(|id| {
            !status
                .members
                .iter()
                .any(|member| member.voter && member.id == *id)
        }) {
            let message = format!("node {unknown} is not a voter in this cluster");
            return Err(Refused::new(Reason::NodeUnknown, message).into());
        }
        if to == Some(status.node_id) && status.leader == to {
            return Ok(self.0.reply(v1::TransferLeaderReply {
                leader_id: status.node_id,
                term: status.term,
            }));
        }
        let timeout = until
            .saturating_duration_since(std::time::Instant::now())
            .min(TRANSFER_MAX);
        match self.0.consensus().hand_over(to, timeout).await {
            Ok(leader_id) if to.is_some_and(|target| target != leader_id) => {
                let message = format!("node {leader_id} was elected instead of the target");
                Err(Refused::new(Reason::LeaderTransferFailed, message).into())
            }
            Ok(leader_id) => {
                let term = self.0.consensus().status().term;
                Ok(self.0.reply(v1::TransferLeaderReply { leader_id, term }))
            }
            Err(Error::NotLeader { leader }) => {
                let refused =
                    Refused::new(Reason::NotLeader, "only the leader can transfer leadership");
                Err(match leader {
                    Some((_, member)) => refused.with_leader(member.client_address).into(),
                    None => refused.into(),
                })
            }
            Err(Error::NoQuorum(cause)) => {
                Err(Refused::new(Reason::LeaderTransferFailed, cause).into())
            }
            Err(error) => Err(Refused::new(Reason::LeaderTransferFailed, error.to_string()).into()),
        }
    }

    type VerifyStream = BoxStream<'static, Result<v1::VerifyReply, Status>>;

    async fn verify(
        &self,
        request: Request<v1::VerifyRequest>,
    ) -> Result<Response<Self::VerifyStream>, Status> {
        let continues = request
            .metadata()
            .contains_key(farthing_proto::metadata::CONTINUE_VERIFY);
        Ok(self
            .0
            .reply(verify::run(self.0.storage().clone(), continues)))
    }

    async fn snapshot(
        &self,
        _request: Request<v1::SnapshotRequest>,
    ) -> Result<Response<v1::SnapshotReply>, Status> {
        let consensus = self.0.consensus();
        let wanted = consensus.status().applied_index;
        consensus
            .snapshot()
            .await
            .map_err(|error| Refused::new(Reason::ShuttingDown, error.to_string()))?;
        // The snapshot is built in the background; the caller wants to know when it is there.
        for _ in 0..600 {
            let built = consensus.status().snapshot_index;
            if built >= wanted {
                return Ok(self.0.reply(v1::SnapshotReply {
                    index: built.unwrap_or(0),
                }));
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        Err(Refused::new(
            Reason::Deadline,
            "the snapshot was not built within a minute; see the node's log",
        )
        .into())
    }

    async fn compact(
        &self,
        _request: Request<v1::CompactRequest>,
    ) -> Result<Response<v1::CompactReply>, Status> {
        let storage = self.0.storage().clone();
        let mut ticket = None;
        if storage.applied().log_id.is_some() {
            let sealed = self.0.consensus().seal().await;
            ticket = Some(
                sealed.map_err(|error| Refused::new(Reason::ShuttingDown, error.to_string()))?,
            );
        }
        let work = tokio::task::spawn_blocking(move || {
            ticket.map_or(Ok(()), |ticket| storage.wait_flushed(ticket))?;
            let bytes_before = storage.disk_bytes()?;
            storage.compact()?;
            Ok::<_, crate::storage::Error>(v1::CompactReply {
                bytes_before,
                bytes_after: storage.disk_bytes()?,
            })
        });
        let reply = work
            .await
            .map_err(|error| Refused::new(Reason::Internal, error.to_string()))?;
        Ok(self
            .0
            .reply(reply.map_err(|error| storage_failed(self.0.storage(), &error))?))
    }

    async fn allot_node_id(
        &self,
        request: Request<v1::AllotNodeIdRequest>,
    ) -> Result<Response<v1::AllotNodeIdReply>, Status> {
        if let Some(reply) = super::forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let until = deadline(request.metadata());
        let node_id = members::allot(&self.0, until).await?;
        Ok(self.0.reply(v1::AllotNodeIdReply { node_id }))
    }

    async fn add_learner(
        &self,
        request: Request<v1::AddLearnerRequest>,
    ) -> Result<Response<v1::MembersReply>, Status> {
        if let Some(reply) = super::forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let until = deadline(request.metadata());
        let reply = members::add_learner(&self.0, request.into_inner(), until).await?;
        Ok(self.0.reply(reply))
    }

    async fn change_voters(
        &self,
        request: Request<v1::ChangeVotersRequest>,
    ) -> Result<Response<v1::MembersReply>, Status> {
        if let Some(reply) = super::forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let until = deadline(request.metadata());
        let reply = members::change_voters(&self.0, &request.into_inner(), until).await?;
        Ok(self.0.reply(reply))
    }

    async fn raise_feature_level(
        &self,
        request: Request<v1::RaiseFeatureLevelRequest>,
    ) -> Result<Response<v1::RaiseFeatureLevelReply>, Status> {
        if let Some(reply) = super::forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let until = deadline(request.metadata());
        let level = level::raise(&self.0, request.into_inner().level, until).await?;
        Ok(self.0.reply(v1::RaiseFeatureLevelReply { level }))
    }

    type ArchiveStream = BoxStream<'static, Result<v1::ArchiveReply, Status>>;

    async fn archive(
        &self,
        request: Request<v1::ArchiveRequest>,
    ) -> Result<Response<Self::ArchiveStream>, Status> {
        let access = Access::of(&request)?;
        let place = self.0.backup_place()?;
        let blocks = backup::follow(access, &self.0, place, request.into_inner());
        Ok(self.0.reply(blocks))
    }
}

#[tonic::async_trait]
impl v1::backups_server::Backups for Service {
    type TakeStream = BoxStream<'static, Result<v1::BackupReply, Status>>;

    async fn take(
        &self,
        request: Request<tonic::Streaming<v1::BackupRequest>>,
    ) -> Result<Response<Self::TakeStream>, Status> {
        let until = deadline(request.metadata());
        let access = Access::of(&request)?;
        let place = self.0.backup_place()?;
        let files = backup::take(access, &self.0, place, request.into_inner(), until).await?;
        Ok(self.0.reply(files))
    }
}

#[tonic::async_trait]
impl v1::members_server::Members for Service {
    async fn set_address(
        &self,
        request: Request<v1::SetAddressRequest>,
    ) -> Result<Response<v1::MembersReply>, Status> {
        if let Some(reply) = super::forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let until = deadline(request.metadata());
        Ok(self
            .0
            .reply(members::set_address(&self.0, request.into_inner(), until).await?))
    }
}

#[tonic::async_trait]
impl v1::time_server::Time for Service {
    async fn accept_time(
        &self,
        request: Request<v1::AcceptTimeRequest>,
    ) -> Result<Response<v1::AcceptTimeReply>, Status> {
        if let Some(reply) = super::forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        // A step moves money, and every backup has `operate`.
        Access::of(&request)?
            .require(|rights| {
                (!rights.may_anywhere(Verb::Transfer))
                    .then(|| "it needs `transfer` without limits".to_owned())
            })
            .await?;
        let step_max = Duration::from_millis(request.into_inner().step_max_ms);
        let step_ns = self
            .0
            .consensus()
            .accept_time(step_max)
            .await
            .map_err(|error| {
                let reason = match error {
                    AcceptError::NoSystemTime => Reason::NoLeader,
                    AcceptError::TooLarge(_) => {
                        let field = FieldError::new("step_max_ms", error.to_string());
                        return Refused::invalid(vec![field]);
                    }
                    AcceptError::Unconfirmed => Reason::OutcomeUnknown,
                };
                Refused::new(reason, error.to_string())
            })?;
        Ok(self.0.reply(v1::AcceptTimeReply {
            step_ms: step_ns / 1_000_000,
        }))
    }
}

fn not_kept(index: u64) -> Refused {
    let message = match index {
        0 => "the node has applied nothing yet".to_owned(),
        index => {
            format!("the digest at index {index} is not retained; use 0 for the applied index")
        }
    };
    Refused::new(Reason::DigestNotKept, message)
}
