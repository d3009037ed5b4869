//! Scores orders, books them, and lets the scorer learn from those that were booked.

use std::collections::HashMap;

use farthing_client::Reason;
use farthing_client::billing::{Decision, LegKind, TransactionResult, wire};
use farthing_client::edge::NamedPayment;

use super::facts::Facts;
use super::{Order, RiskAdvice, WhenDown};
use crate::problem::Problem;
use crate::sessions::Session;

/// The scorer learns after so many purchases of one customer. Otherwise a whole burst would fit into one bulk request.
const ROUND_PURCHASES_MAX: usize = 32;

pub(crate) struct Booked {
    pub(crate) result: TransactionResult,
    pub(crate) advice: Option<RiskAdvice>,
}

/// The ids of a result's transfers, except those that pay a share or take one back.
pub(crate) fn ids_without_shares(result: &TransactionResult) -> impl Iterator<Item = &String> {
    let is_share = |index: usize| {
        result
            .movements
            .get(index)
            .is_some_and(|movement| movement.is_share)
    };
    let ids = result.transfer_ids.iter().enumerate();
    ids.filter(move |(index, _)| !is_share(*index))
        .map(|(_, id)| id)
}

/// Finds the purchases in the orders.
pub(super) async fn prepare(session: &Session, orders: &mut [Order]) -> Result<(), Problem> {
    let mut legs: Vec<&wire::Leg> = Vec::new();
    for order in orders.iter().filter(|order| order.is_screened) {
        legs.extend(
            order
                .transaction
                .legs
                .iter()
                .filter(|leg| !matches!(leg.kind(), LegKind::Refund | LegKind::Void)),
        );
    }
    let mut facts = Facts::default();
    facts.read_keys(session, &legs).await?;
    let is_read = facts.read(session, &legs).await.is_ok();
    for order in orders.iter_mut().filter(|order| order.is_screened) {
        match is_read {
            true => order.find_purchases(&facts, &session.scorer.rules),
            false => scorer_is_down(session, order),
        }
    }
    Ok(())
}

fn scorer_is_down(session: &Session, order: &mut Order) {
    order.purchases.clear();
    order.advice = Some(RiskAdvice::Unscored);
    if session.scorer.when_down == WhenDown::Refuse {
        order.withheld = Some(session.scorer.unavailable());
    }
}

/// Scores the first orders, and returns their number. If the scorer is down, that is all of them.
pub(super) async fn score_round(session: &Session, orders: &mut [Order]) -> usize {
    let mut counts = HashMap::<&str, usize>::new();
    let fitting = orders
        .iter()
        .take_while(|order| {
            order.purchases.iter().all(|purchase| {
                let count = counts.entry(&purchase.payer.id).or_default();
                *count += 1;
                *count <= ROUND_PURCHASES_MAX
            })
        })
        .count();
    let payments: Vec<NamedPayment> = orders[..fitting].iter().flat_map(Order::payments).collect();
    if payments.is_empty() {
        return fitting;
    }
    let purchases = orders[..fitting].iter().flat_map(|order| &order.purchases);
    let kinds = Vec::from_iter(purchases.map(|purchase| purchase.kind));
    let Ok(assessments) = session.scorer.assess(&payments, &kinds).await else {
        for order in orders
            .iter_mut()
            .filter(|order| !order.purchases.is_empty())
        {
            scorer_is_down(session, order);
        }
        return orders.len();
    };
    let mut assessments = assessments.into_iter();
    for order in &mut orders[..fitting] {
        order.judge(&mut assessments);
    }
    fitting
}

/// Whether a transaction has used the key of this lookup. A lookup also finds edge payments, whose keys are separate.
pub(super) fn is_used(result: Option<TransactionResult>) -> bool {
    result.is_some_and(|result| match result.refusal {
        Some(refusal) => refusal.reason == Reason::Archived.as_str(),
        None => !result.is_edge_payment,
    })
}

/// A used key books nothing more, so the nodes may compare the content and repeat its result.
async fn release_repeats(session: &Session, orders: &mut [Order]) -> Result<(), Problem> {
    let withheld: Vec<&mut Order> = orders
        .iter_mut()
        .filter(|order| order.withheld.is_some())
        .collect();
    let keys: Vec<String> = withheld
        .iter()
        .map(|order| order.transaction.key.clone())
        .collect();
    if !keys.is_empty() {
        for (order, result) in withheld
            .into_iter()
            .zip(session.billing.transactions(&keys).await?)
        {
            order.withheld.take_if(|_| is_used(result));
        }
    }
    Ok(())
}

/// Takes scored orders with their transfer ids. The money has moved, so a failure here must not fail the request.
pub(super) async fn observe(session: &Session, booked: &[(Order, Vec<String>)]) {
    let split: Vec<String> = booked
        .iter()
        .filter(|(order, ids)| !order.is_whole(ids))
        .flat_map(|(_, ids)| ids.clone())
        .collect();
    let mut facts = Facts::default();
    if facts.read_transfers(session, &split).await.is_err() {
        return;
    }
    let (payments, details): (Vec<_>, Vec<_>) = booked
        .iter()
        .flat_map(|(order, ids)| order.learned(ids, &facts))
        .unzip();
    if let Some(edge) = &session.scorer.edge
        && let Err(error) = edge.observe_purchases(&payments, &details).await
    {
        session.scorer.failed(&error);
    }
}

/// Applies the orders in order, and returns one result each.
pub(crate) async fn book(
    session: &Session,
    mut orders: Vec<Order>,
) -> Result<Vec<Result<Booked, Problem>>, Problem> {
    prepare(session, &mut orders).await?;
    let mut results = Vec::with_capacity(orders.len());
    while !orders.is_empty() {
        let count = score_round(session, &mut orders).await;
        match book_round(session, orders.drain(..count).collect()).await {
            Ok(round) => results.extend(round),
            Err(problem) if results.is_empty() => return Err(problem),
            // A 4xx would tell the client that nothing was booked.
            Err(_) => {
                return Err(Problem::new(
                    axum::http::StatusCode::GATEWAY_TIMEOUT,
                    "unknown_outcome",
                    "only some of the transactions were decided; retry with the same keys",
                ));
            }
        }
    }
    Ok(results)
}

async fn book_round(
    session: &Session,
    mut orders: Vec<Order>,
) -> Result<Vec<Result<Booked, Problem>>, Problem> {
    release_repeats(session, &mut orders).await?;
    let sent: Vec<wire::Transaction> = orders
        .iter_mut()
        .filter(|order| order.withheld.is_none())
        .map(|order| std::mem::take(&mut order.transaction))
        .collect();
    let mut applied = session.billing.decide_all(sent).await?.into_iter();
    let (mut results, mut booked) = (Vec::with_capacity(orders.len()), Vec::new());
    for mut order in orders {
        if let Some(problem) = order.withheld.take() {
            results.push(Err(problem));
            continue;
        }
        results.extend(applied.next().map(|decision| match decision? {
            Decision::Declined(result) => Err(Problem::of_transaction(
                result,
                order.first_amount.as_deref(),
            )),
            Decision::Applied(applied) => {
                let advice = order.advice.filter(|_| !applied.replayed);
                if order.is_scored() && !applied.replayed {
                    booked.push((
                        order,
                        ids_without_shares(&applied.result).cloned().collect(),
                    ));
                }
                Ok(Booked {
                    result: applied.result,
                    advice,
                })
            }
        }));
    }
    observe(session, &booked).await;
    Ok(results)
}
