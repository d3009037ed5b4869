//! Where a command stops following events.

use farthing_client::billing::PollDecodedEventsRequest;
use farthing_client::{Client, Error};

use crate::connect::failure;
use crate::failure::Failure;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::cli) enum Until {
    Sequence(u64),
    /// The newest event when the command starts.
    Now,
}

impl Until {
    pub(in crate::cli) fn parse(text: &str) -> Result<Self, String> {
        match text {
            "now" => Ok(Self::Now),
            _ => text
                .parse()
                .map(Self::Sequence)
                .map_err(|_| "expected a sequence, or `now`".to_owned()),
        }
    }

    pub(in crate::cli) async fn resolve(
        until: Option<Self>,
        client: &Client,
    ) -> Result<Option<u64>, Failure> {
        Ok(match until {
            None => None,
            Some(Self::Sequence(sequence)) => Some(sequence),
            Some(Self::Now) => Some(newest_sequence(client).await.map_err(failure)?),
        })
    }
}

/// Every page has it, also for a client that may follow only some accounts.
pub(super) async fn newest_sequence(client: &Client) -> Result<u64, Error> {
    let billing = client.billing();
    let only = |sequence: u64| PollDecodedEventsRequest {
        after_sequence: sequence.saturating_sub(1),
        until_sequence: sequence,
        ..Default::default()
    };
    let page = match billing.poll_decoded_events(only(1)).await {
        Err(error) if error.is_archived() => {
            let signed = client.checkpoint().await?.size()?;
            billing.poll_decoded_events(only(signed.max(1))).await
        }
        page => page,
    };
    Ok(page?.newest_sequence)
}
