//! A key that this edge lacks the funds for may have been accepted by the edge that has reserved them. A decline would then be
//! wrong, so the outcome stays unknown until that edge has settled or its reservation has expired.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use farthing_client::billing::{DeclineCause, ListHoldsRequest, PageRequest};
use farthing_client::edge::reserve_account;
use farthing_client::{format_id, parse_id};
use farthing_ledger::edge::RESERVATION_MARK;
use farthing_ledger::{Transfer, TransferId};

use super::Handle;

const DOUBTS_MAX: usize = 100_000;
const TIMEOUT: Duration = Duration::from_secs(1);

/// For each payment, the time of the newest foreign reservation when it first lacked funds. A forgotten one waits again.
#[derive(Default)]
pub(super) struct Doubts(Mutex<HashMap<TransferId, u64>>);

impl Handle {
    /// `amount` is that of the payment, as decimal text.
    pub(crate) async fn may_be_accepted_elsewhere(&self, payment: &Transfer, amount: &str) -> bool {
        let times = self
            .foreign_reservations(payment, amount)
            .await
            .unwrap_or_default();
        let Some(newest) = times.iter().max() else {
            return false;
        };
        let mut doubts = self
            .shared
            .doubts
            .0
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        if doubts.len() >= DOUBTS_MAX {
            doubts.clear();
        }
        let first_seen = *doubts.entry(payment.id).or_insert(*newest);
        times.iter().any(|time| *time <= first_seen)
    }

    /// If the ledger would decline the payment, the times of other edges' reservations that could cover it.
    async fn foreign_reservations(&self, payment: &Transfer, amount: &str) -> Option<Vec<u64>> {
        let client = self.shared.client.with_deadline(TIMEOUT);
        let payer = client
            .lookup_accounts(&[payment.debit_account_id])
            .await
            .ok()?
            .pop()??;
        let account = format_id(payer.id.0);
        if payer.debits_pending < payment.amount
            || !matches!(
                client.billing().explain_debit(&account, amount).await,
                DeclineCause::InsufficientFunds | DeclineCause::Limit(_)
            )
        {
            return None;
        }
        let holds = client
            .billing()
            .page(ListHoldsRequest {
                account,
                page: Some(PageRequest {
                    size: u32::MAX,
                    ..Default::default()
                }),
                ..Default::default()
            })
            .await
            .ok()?;
        let marked = holds
            .transfers
            .into_iter()
            .filter_map(|view| view.transfer)
            .filter(|hold| hold.user_data_32 == RESERVATION_MARK);
        let ids: Vec<_> = marked
            .filter_map(|hold| parse_id(&hold.id).ok().map(TransferId))
            .collect();
        let own = reserve_account(&self.shared.engine().settings().edge, payment.ledger);
        let holds = client
            .lookup_transfers(&ids)
            .await
            .ok()?
            .into_iter()
            .flatten();
        Some(
            holds
                .filter(|hold| {
                    hold.debit_account_id == payer.id
                        && hold.credit_account_id.0 != own
                        && hold.amount >= payment.amount
                })
                .map(|hold| hold.timestamp)
                .collect(),
        )
    }
}
