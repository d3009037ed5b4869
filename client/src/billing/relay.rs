//! Merges the transactions of many API keys into one request.
//!
//! A caller that must retry, for example at its rate limit, does so in its own queue and delays nobody else.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use tokio::time::Instant;

use super::item::Results;
use super::{TransactionResult, wire};
use crate::api_key::ApiKey;
use crate::batch::batcher::Batcher;
use crate::batch::call::Delivered;
use crate::batch::{Load, Size};
use crate::transport::failure::Failure;
use crate::transport::node::Node;
use crate::transport::router::Router;
use crate::transport::transactions::Encoded;
use crate::{Error, Reason, Refused};

type Write = super::load::Write<wire::Transaction>;

/// An encoded caller, at most.
const CALLER_BYTES: usize = 96;

pub(crate) struct Relay {
    batcher: Batcher<Relayed>,
}

impl Relay {
    pub(crate) fn new(router: Router) -> Self {
        Self {
            batcher: Batcher::start(Arc::new(router)),
        }
    }

    /// Sends one transaction. `own` is the key's own queue.
    pub(super) async fn call(
        &self,
        key: &ApiKey,
        write: Arc<Write>,
        own: &Batcher<Write>,
        deadline: Instant,
    ) -> Result<Delivered<Results<TransactionResult>>, Error> {
        let part = Relayed {
            key: key.clone(),
            write: Arc::clone(&write),
        };
        let delivered = self.batcher.call(Arc::new(part), deadline).await?;
        let refusal = delivered
            .answer
            .results
            .iter()
            .find_map(|result| result.refusal.clone())
            .map(Refused::from);
        let Some(refused) =
            refusal.filter(|refused| refused.reason.is_some_and(Reason::is_retryable))
        else {
            return Ok(delivered);
        };
        if Instant::now() + refused.retry_after.unwrap_or_default() >= deadline {
            return Ok(delivered);
        }
        let may_be_applied = delivered.after_unknown || !refused.nothing_happened();
        match own.call(write, deadline).await {
            Ok(delivered) => Ok(Delivered {
                after_unknown: delivered.after_unknown || may_be_applied,
                ..delivered
            }),
            Err(error) if may_be_applied && !error.is_unknown_outcome() && !error.is_archived() => {
                Err(Error::UnknownOutcome {
                    ids: Vec::new(),
                    cause: error.to_string(),
                })
            }
            Err(error) => Err(error),
        }
    }
}

struct Relayed {
    key: ApiKey,
    write: Arc<Write>,
}

fn writes<'a>(parts: &[&'a Relayed]) -> Vec<&'a Write> {
    parts.iter().map(|part| &*part.write).collect()
}

impl Load for Relayed {
    type Part = Self;
    type Answer = Results<TransactionResult>;
    type Request = Encoded;
    type Reply = wire::TransactionsReply;

    /// Keeps a request within the limit on callers.
    const ITEMS_MAX: usize = 1_000;

    fn send(node: &Node, request: Self::Request) -> BoxFuture<'_, Result<Self::Reply, Failure>> {
        Box::pin(request.send(node))
    }

    fn size(part: &Self) -> Size {
        let size = Write::size(&part.write);
        Size {
            bytes: size.bytes + CALLER_BYTES,
            ..size
        }
    }

    fn joins(previous: &Self, next: &Self) -> bool {
        Write::joins(&previous.write, &next.write)
    }

    fn request(parts: &[&Self], remaining: Duration) -> Self::Request {
        let runs = parts.chunk_by(|one, next| one.key.as_str() == next.key.as_str());
        let callers = runs.map(|run| wire::RelayedCaller {
            api_key: run[0].key.as_str().to_owned(),
            count: run
                .iter()
                .map(|part| part.write.batch.items.len() as u32)
                .sum(),
        });
        Write::request(&writes(parts), remaining).into_transactions(callers.collect())
    }

    fn answers(parts: &[&Self], reply: Self::Reply) -> Result<Vec<Self::Answer>, String> {
        Write::answers(
            &writes(parts),
            Results {
                results: reply.results,
                log_index: reply.log_index,
            },
        )
    }

    fn ids(part: &Self) -> Option<Vec<u128>> {
        Write::ids(&part.write)
    }

    fn is_repeatable(_: &Self) -> bool {
        true
    }

    fn only_ends(_: &Self) -> bool {
        false
    }
}
