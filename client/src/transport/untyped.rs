//! Calls methods with requests that are not of their generated types, so that items are encoded once for all attempts.

use farthing_proto::limits::MESSAGE_BYTES_MAX;
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::Channel;
use tonic::{Request, Response, Status};
use tonic_prost::ProstCodec;

/// Enough for the largest response: 1,000 transactions of 64 transfers.
pub(crate) const RESPONSE_BYTES_MAX: usize = 8 * MESSAGE_BYTES_MAX;

pub(super) async fn ready(channel: Channel) -> Result<Grpc<Channel>, Status> {
    let mut client = Grpc::new(channel).max_decoding_message_size(RESPONSE_BYTES_MAX);
    client
        .ready()
        .await
        .map_err(|error| Status::unknown(format!("Service was not ready: {error}")))?;
    Ok(client)
}

pub(crate) async fn call<Q: prost::Message + 'static, R: prost::Message + Default + 'static>(
    path: &'static str,
    channel: Channel,
    request: Request<Q>,
) -> Result<Response<R>, Status> {
    let path = PathAndQuery::from_static(path);
    ready(channel)
        .await?
        .unary(request, path, ProstCodec::default())
        .await
}
