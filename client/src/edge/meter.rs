//! The steps of a metered call at an edge.

use bytes::Bytes;
use farthing_proto::edge::v1::meter_client::MeterClient;
use farthing_proto::edge::v1::{MeterReply, MeterRequest};
use farthing_proto::v1::Transaction;
use tokio::time::{Instant, sleep};

use super::EdgeClient;
use crate::Error;
use crate::transport::failure::Failure;

impl EdgeClient {
    /// Only this edge knows what it has decided, so the call waits for it until the deadline.
    pub(crate) async fn meter(
        &self,
        transaction: Transaction,
        ticket: Bytes,
    ) -> Result<MeterReply, Error> {
        let request = MeterRequest {
            transaction: Some(transaction),
            ticket,
        };
        let (deadline, mut backoff) = (self.client.ends_at(), self.client.backoff());
        let transact = |_, request| async move {
            MeterClient::new(self.channel.clone())
                .transact(request)
                .await
        };
        loop {
            let failure = match self.again(request.clone(), transact).await {
                Ok(reply) => return Ok(reply),
                Err(failure) => failure,
            };
            let wait = backoff.next(None);
            if matches!(failure, Failure::NotSent { .. }) && Instant::now() + wait < deadline {
                sleep(wait).await;
            } else if failure.is_retryable() || !failure.nothing_happened() {
                return Err(Error::UnknownOutcome {
                    ids: Vec::new(),
                    cause: failure.to_string(),
                });
            } else {
                return Err(failure.into_error());
            }
        }
    }
}
