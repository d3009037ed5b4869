//! The calls that continue an interrupted snapshot copy.

use std::sync::Arc;

use farthing_proto::peer::v1 as wire;
use farthing_proto::peer::v1::resume_server::Resume;
use futures::stream::BoxStream;
use tonic::{Request, Response, Status};

use super::PeerService;
use crate::transport::resume;

#[tonic::async_trait]
impl Resume for PeerService {
    async fn list_held_files(
        &self,
        request: Request<wire::ListHeldFilesRequest>,
    ) -> Result<Response<wire::HeldFiles>, Status> {
        self.identity.check(request.metadata())?;
        let held = resume::held_files(Arc::clone(&self.storage)).await?;
        Ok(Response::new(held))
    }

    type ResumeCheckpointStream = BoxStream<'static, Result<wire::SnapshotChunk, Status>>;

    async fn resume_checkpoint(
        &self,
        request: Request<wire::ResumeCheckpointRequest>,
    ) -> Result<Response<Self::ResumeCheckpointStream>, Status> {
        let from = self.identity.check(request.metadata())?;
        if !self.may_give_state() {
            return Err(Status::failed_precondition("this node's state is suspect"));
        }
        let answer = self.giver.give(from, request.into_inner()).await?;
        Ok(Response::new(answer))
    }
}
