//! Decides each idempotency key once. The answer is written in the same transaction as the payment.

use std::sync::Arc;
use std::time::Duration;

use farthing_client::archives::Stored;
use farthing_client::edge::{PaymentContext, second_id};
use farthing_ledger::{Transfer, TransferId};
use tokio::sync::Mutex;

use super::{Handle, Remember};
use crate::answer::{Answer, Refusal};
use crate::error::Error;
use crate::store::Lost;
use crate::turn::is_same_payment;

const LOCKS: u128 = 4_096;
/// How long a refusal waits for the ledger, which an edge must work without.
const LOOKUP_TIMEOUT: Duration = Duration::from_millis(500);

/// Serialises the work on a transfer id from reading the store until the write is durable.
pub(super) struct Locks(Vec<Arc<Mutex<()>>>);

impl Locks {
    pub(super) fn new() -> Self {
        Self((0..LOCKS).map(|_| Arc::default()).collect())
    }

    /// The work is a task of its own, so that a caller that disconnects does not release the lock early.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        id: TransferId,
        work: impl Future<Output = Result<T, Error>> + Send + 'static,
    ) -> Result<T, Error> {
        let lock = Arc::clone(&self.0[(id.0 % LOCKS) as usize])
            .lock_owned()
            .await;
        let task = tokio::spawn(async move {
            let _lock = lock;
            work.await
        });
        task.await.map_err(|_| Lost)?
    }
}

/// What a keyed payment has beside its transfer.
#[derive(PartialEq, Eq)]
pub(crate) struct Keyed {
    /// Encoded as the ledger stores them.
    pub(crate) details: Vec<u8>,
    pub(crate) metadata_hash: Option<u64>,
}

pub(crate) struct Decided {
    pub(crate) answer: Answer,
    pub(crate) replayed: bool,
    /// Only the metadata differs from the first use, so the booked transfer is not this payment.
    pub(crate) differs: bool,
}

/// What the ledger has under a payment's ids.
pub(crate) enum Booked {
    /// The payment, with the id that refunds it.
    Same(Transfer),
    /// An archived transfer, which cannot be compared with the payment.
    Archived,
}

impl Handle {
    /// The key's answer. A caller that lost its permission still gets the answer to the same payment.
    pub(crate) async fn decide_key(
        &self,
        transfer: Transfer,
        context: PaymentContext,
        keyed: Keyed,
        is_permitted: bool,
    ) -> Result<Decided, Error> {
        let handle = self.clone();
        let work = async move {
            let (answer, replayed) = match handle.shared.lookups.key(&transfer)? {
                Some(used)
                    if used.transfer == transfer
                        && handle.shared.lookups.metadata(transfer.id)? == keyed.metadata_hash =>
                {
                    (used.answer, true)
                }
                _ if !is_permitted => (Answer::refused(Refusal::NotPermitted), false),
                Some(used) => {
                    return Ok(Decided {
                        answer: Answer::refused(Refusal::IdTaken),
                        replayed: false,
                        differs: used.transfer == transfer,
                    });
                }
                None => {
                    let (answers, _) = handle
                        .decide(&[transfer], &[context], Remember::Key(&keyed))
                        .await?;
                    (answers[0], false)
                }
            };
            Ok(Decided {
                answer,
                replayed,
                differs: false,
            })
        };
        self.shared.locks.run(transfer.id, work).await
    }

    /// The payment, if the ledger has booked it: as a fallback, for another edge, or before this edge lost its disk.
    pub(crate) async fn booked(&self, payment: &Transfer) -> Option<Booked> {
        let client = self.shared.client.with_deadline(LOOKUP_TIMEOUT);
        let ids = [payment.id, second_id(payment.id)];
        let found = client.lookup_stored(&ids).await.ok()?;
        let is_same = |found: &Transfer| {
            is_same_payment(
                payment,
                &Transfer {
                    id: payment.id,
                    ..*found
                },
            )
        };
        let is_taken = *found.first()? != Stored::Missing;
        let refunded_by = |id| if is_taken { id } else { payment.id };
        if let Some(booked) = found
            .iter()
            .filter_map(|stored| stored.retained())
            .find(is_same)
        {
            return Some(Booked::Same(Transfer {
                id: refunded_by(booked.id),
                ..booked
            }));
        }
        found
            .contains(&Stored::Archived)
            .then_some(Booked::Archived)
    }
}
