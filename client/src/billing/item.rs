//! What differs between the kinds of write.

use super::load::Batch;
use super::{AccountResult, TransactionResult, wire};
use crate::Error;
use crate::transport::failure::Failure;
use crate::transport::node::Node;
use crate::transport::transactions;

const ACCOUNTS_MAX: usize = 1_000;

/// One result per item.
pub(super) struct Results<R> {
    pub(super) results: Vec<R>,
    pub(super) log_index: u64,
}

/// An item of a write request.
pub(super) trait Item: prost::Message + Default + Clone + Send + Sync + 'static {
    type Result: Verdict;
    type Reply: prost::Message + Default + 'static;

    /// The gRPC method. Its request has the items in field 1, or is the item itself if `WEIGHT_MAX` is 1.
    const PATH: &'static str;

    /// The request's list, as field paths name it.
    const FIELD: &'static str;
    /// Limit of a request's total weight.
    const WEIGHT_MAX: usize = ACCOUNTS_MAX;
    /// What the weight counts.
    const WEIGHT_UNIT: &'static str = Self::FIELD;

    fn weight(&self) -> usize {
        1
    }

    /// Whether a node accepts it on a nearly full disk.
    fn only_ends(&self) -> bool {
        false
    }

    fn results(reply: Self::Reply) -> Results<Self::Result>;

    /// Sends a request once.
    fn send(
        node: &Node,
        batch: Batch,
    ) -> impl Future<Output = Result<Results<Self::Result>, Failure>> + Send {
        async move { batch.call::<Self>(node).await.map(Self::results) }
    }
}

impl Item for wire::Transaction {
    type Result = TransactionResult;
    type Reply = wire::TransactionResults;

    const PATH: &'static str = transactions::PATH;
    const FIELD: &'static str = "transactions";
    const WEIGHT_MAX: usize = crate::ITEMS_MAX;
    const WEIGHT_UNIT: &'static str = "transactions and legs";

    fn weight(&self) -> usize {
        1 + self.transfers_max()
    }

    fn only_ends(&self) -> bool {
        self.legs.iter().all(|leg| {
            !leg.settle
                && leg.shares.is_empty()
                && matches!(leg.kind(), wire::LegKind::Capture | wire::LegKind::Void)
        })
    }

    fn results(reply: Self::Reply) -> Results<Self::Result> {
        Results {
            results: reply.results,
            log_index: reply.log_index,
        }
    }

    async fn send(node: &Node, batch: Batch) -> Result<Results<Self::Result>, Failure> {
        let reply = batch.into_transactions(Vec::new()).send(node).await?;
        Ok(Results {
            results: reply.results,
            log_index: reply.log_index,
        })
    }
}

impl Item for wire::NewAccount {
    type Result = AccountResult;
    type Reply = wire::AccountResults;

    const PATH: &'static str = "/farthing.v1.Billing/OpenAccounts";
    const FIELD: &'static str = "accounts";

    fn results(reply: Self::Reply) -> Results<Self::Result> {
        account_results(reply)
    }
}

impl Item for wire::AccountUpdate {
    type Result = AccountResult;
    type Reply = wire::AccountResults;

    const PATH: &'static str = "/farthing.v1.Billing/UpdateAccounts";
    const FIELD: &'static str = "updates";

    fn only_ends(&self) -> bool {
        self.overdraft_limit
            .as_ref()
            .is_some_and(|limit| limit.bytes().all(|digit| b"0.".contains(&digit)))
    }

    fn results(reply: Self::Reply) -> Results<Self::Result> {
        account_results(reply)
    }
}

fn account_results(reply: wire::AccountResults) -> Results<AccountResult> {
    Results {
        results: reply.results,
        log_index: reply.log_index,
    }
}

/// The wire result of an item.
pub(super) trait Verdict: Send + 'static {
    fn status(&self) -> &str;
    fn into_refusal(self) -> Option<wire::Refusal>;
    fn into_decline(self) -> Error;
}

impl Verdict for TransactionResult {
    fn status(&self) -> &str {
        &self.status
    }

    fn into_refusal(self) -> Option<wire::Refusal> {
        self.refusal
    }

    fn into_decline(self) -> Error {
        Error::Declined {
            status: self.status,
            failed_leg: self.failed_leg,
            replayed: self.replayed,
            timestamp: self.timestamp,
            cause: self.cause,
        }
    }
}

impl Verdict for AccountResult {
    fn status(&self) -> &str {
        &self.status
    }

    fn into_refusal(self) -> Option<wire::Refusal> {
        self.refusal
    }

    fn into_decline(self) -> Error {
        Error::Declined {
            status: self.status,
            failed_leg: None,
            replayed: self.replayed,
            timestamp: 0,
            cause: String::new(),
        }
    }
}
