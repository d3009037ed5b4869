//! The `Unpaid` service: lists and resolves accepted payments that the ledger has not booked.

use std::collections::BTreeSet;

use farthing_client::{format_id, parse_id};
use farthing_ledger::AccountId;
use farthing_ledger::edge::SHARE_UNPAYABLE;

use farthing_proto::edge::v1 as wire;
use farthing_proto::edge::v1::unpaid_server::Unpaid;
use tokio::task::JoinSet;
use tonic::{Request, Response, Status};

use super::access::{self, Who};
use super::{EdgeService, invalid, status};
use crate::accepted::Accepted;
use crate::clock::NS_PER_S;
use crate::finish::ARCHIVED_ID;
use crate::service::Booked;
use crate::unpaid::{Entry, Goal, Hold};

const PAGE: usize = 500;
/// A settlement that takes longer counts as failing.
const STALLED_NS: u64 = 5 * NS_PER_S;

pub(super) fn decimal(units: u128, scale: usize) -> String {
    let mut digits = format!("{units:0width$}", width = scale + 1);
    if scale > 0 {
        digits.insert(digits.len() - scale, '.');
    }
    digits
}

impl EdgeService {
    /// It uses only the names on disk, so that the list works without the ledger.
    fn unsettled_row(
        &self,
        accepted: &Accepted,
        details: &[u8],
    ) -> Result<wire::UnpaidPayment, Status> {
        let (payment, details) = (accepted.transfer, accepted.described(details));
        let describe = |id: AccountId| -> Result<_, Status> {
            let account = self
                .handle
                .shared
                .lookups
                .account(&format_id(id.0))
                .map_err(|error| status(error.into()))?;
            let (name, scale) = account
                .map(|account| (account.name, account.scale))
                .unwrap_or_default();
            Ok((
                if name.is_empty() {
                    format_id(id.0)
                } else {
                    name
                },
                scale,
            ))
        };
        let (payer, scale) = describe(payment.debit_account_id)?;
        Ok(wire::UnpaidPayment {
            sequence: accepted.sequence,
            transfer_id: format_id(payment.id.0),
            payer,
            payee: describe(payment.credit_account_id)?.0,
            amount: decimal(payment.amount, scale.into()),
            ledger: payment.ledger,
            key: details.key.to_owned(),
            principal: details.principal.to_owned(),
            metadata: details
                .notes
                .metadata
                .into_iter()
                .map(|(key, value)| (key.to_owned(), value.to_owned()))
                .collect(),
            accepted_at: accepted.decided_at,
            reason: "unsettled".to_owned(),
            hold_id: String::new(),
            next: "settle".to_owned(),
        })
    }

    async fn listed_rows(&self, entries: &[Entry]) -> Result<Vec<wire::UnpaidPayment>, Status> {
        let ids: Vec<_> = entries
            .iter()
            .flat_map(|entry| {
                [
                    entry.accepted.transfer.debit_account_id,
                    entry.accepted.transfer.credit_account_id,
                ]
            })
            .map(|id| format_id(id.0))
            .collect();
        let names = self
            .handle
            .accounts(ids.iter().map(String::as_str).collect());
        let _ = tokio::time::timeout(std::time::Duration::from_secs(1), names).await;
        entries
            .iter()
            .map(|entry| {
                Ok(wire::UnpaidPayment {
                    reason: if entry.status() == ARCHIVED_ID {
                        "archived_key"
                    } else if entry.status() == SHARE_UNPAYABLE {
                        "share_unpayable"
                    } else if entry.is_conflict() {
                        "key_conflict"
                    } else {
                        entry.status().name()
                    }
                    .to_owned(),
                    hold_id: match entry.state.hold {
                        Hold::Open(id) => format_id(id),
                        Hold::None | Hold::Planned(_) => String::new(),
                    },
                    next: match entry.state.goal {
                        Goal::Ask => "operator",
                        Goal::Cancel => "cancel",
                        Goal::Book | Goal::Force | Goal::Release => "retry",
                    }
                    .to_owned(),
                    ..self.unsettled_row(&entry.accepted, &entry.details)?
                })
            })
            .collect()
    }
}

#[tonic::async_trait]
impl Unpaid for EdgeService {
    async fn list_unpaid(
        &self,
        request: Request<wire::ListUnpaidRequest>,
    ) -> Result<Response<wire::UnpaidPage>, Status> {
        self.access.check_operator(&access::who(&request))?;
        let request = request.into_inner();
        let only = self.selected(&request.account).await?;
        let is_wanted = |accepted: &Accepted| {
            accepted.sequence > request.after
                && only.is_none_or(|only| {
                    [
                        accepted.transfer.debit_account_id,
                        accepted.transfer.credit_account_id,
                    ]
                    .contains(&only)
                })
        };
        let (listed, stalled): (Vec<_>, Vec<_>) = {
            let (engine, now) = (self.handle.shared.engine(), self.handle.shared.clock.now());
            let failing = engine.allowances().filter(|allowance| {
                allowance.failures > 0
                    || allowance.saved.is_paused
                    || allowance
                        .saved
                        .turn
                        .as_ref()
                        .is_some_and(|turn| turn.since.until(now.moment) > STALLED_NS)
            });
            let mut stalled: Vec<_> = failing
                .flat_map(|allowance| {
                    allowance
                        .unsettled
                        .iter()
                        .filter(|accepted| is_wanted(accepted))
                        .take(PAGE)
                        .map(move |accepted| (accepted, allowance))
                })
                .collect();
            stalled.sort_unstable_by_key(|(accepted, _)| accepted.sequence);
            (
                engine
                    .unpaid
                    .after(request.after)
                    .filter(|entry| is_wanted(&entry.accepted))
                    .take(PAGE)
                    .cloned()
                    .collect(),
                stalled
                    .into_iter()
                    .take(PAGE)
                    .map(|(accepted, allowance)| {
                        (
                            *accepted,
                            allowance
                                .details
                                .get(&accepted.sequence)
                                .cloned()
                                .unwrap_or_default(),
                        )
                    })
                    .collect(),
            )
        };
        let mut payments = self.listed_rows(&listed).await?;
        for (accepted, details) in stalled {
            payments.push(self.unsettled_row(&accepted, &details)?);
        }
        payments.sort_unstable_by_key(|payment| payment.sequence);
        payments.truncate(PAGE);
        Ok(Response::new(wire::UnpaidPage {
            payments,
            already_booked: Vec::new(),
        }))
    }

    async fn resolve_unpaid(
        &self,
        request: Request<wire::ResolveUnpaidRequest>,
    ) -> Result<Response<wire::UnpaidPage>, Status> {
        let who = access::who(&request);
        self.access.check_operator(&who)?;
        let wire::ResolveUnpaidRequest {
            transfer_ids,
            cancel,
        } = request.into_inner();
        if !(1..=PAGE).contains(&transfer_ids.len()) {
            return Err(invalid("transfer_ids", format!("expected 1 to {PAGE}")));
        }
        let ids: BTreeSet<u128> = transfer_ids
            .iter()
            .map(|id| parse_id(id))
            .collect::<Result<_, _>>()
            .map_err(|error| invalid("transfer_ids", error.to_string()))?;
        let found: Vec<Accepted> = self
            .handle
            .shared
            .engine()
            .unpaid
            .after(0)
            .map(|entry| entry.accepted)
            .filter(|accepted| ids.contains(&accepted.transfer.id.0))
            .collect();
        if let Some(id) = ids
            .iter()
            .find(|id| found.iter().all(|accepted| accepted.transfer.id.0 != **id))
        {
            return Err(invalid(
                "transfer_ids",
                format!(
                    "{} is already resolved, still unsettled or unknown at this edge",
                    format_id(*id)
                ),
            ));
        }
        let operator = match who {
            Who::Known(principal) => principal.to_string(),
            Who::Anybody => String::new(),
        };
        tracing::warn!(
            operator,
            cancel,
            ?transfer_ids,
            "an operator resolves unpaid payments"
        );
        let sequences: Vec<u64> = found.iter().map(|accepted| accepted.sequence).collect();
        let left = self
            .handle
            .resolve(&sequences, cancel)
            .await
            .map_err(status)?;
        let lookups: JoinSet<_> = found
            .into_iter()
            .filter(|_| cancel)
            .map(|accepted| {
                let handle = self.handle.clone();
                async move {
                    match handle.booked(&accepted.sent()).await? {
                        Booked::Same(booked) => Some(format_id(booked.id.0)),
                        Booked::Archived => None,
                    }
                }
            })
            .collect();
        Ok(Response::new(wire::UnpaidPage {
            payments: self.listed_rows(&left).await?,
            already_booked: lookups.join_all().await.into_iter().flatten().collect(),
        }))
    }
}
