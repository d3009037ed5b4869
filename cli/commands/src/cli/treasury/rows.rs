//! The treasury as people and scripts read it.

use farthing_client::Client;
use farthing_treasury::Money;
use farthing_treasury::forecast::Forecast;
use farthing_treasury::gridlock::Settlement;
use farthing_treasury::operate::{Round, Rules};
use farthing_treasury::plan::Move;
use serde::Serialize;

use super::super::items::scales;
use super::super::values::moment_text;
use crate::failure::Failure;
use crate::output::{Align, Report, Table, count, scaled};

fn money(minor: i64, digits: u8) -> String {
    Money::new(minor, digits, "").number()
}

#[derive(Debug, Serialize)]
struct PoolRow {
    pool: String,
    currency: String,
    balance: String,
    in_flight: String,
    lowest: String,
    target: String,
    highest: String,
    /// What is expected to leave within the time that its rule names.
    leaves: String,
    within_band: bool,
    /// The part of the balance that the bank's reports support, if the pool has statements.
    #[serde(skip_serializing_if = "Option::is_none")]
    confirmed: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    waiting_payouts: Option<String>,
}

#[derive(Debug, Serialize)]
struct HeldRow {
    from: String,
    to: String,
    rail: String,
    cause: &'static str,
    reason: String,
}

#[derive(Debug, Serialize)]
pub(super) struct Status {
    pools: Vec<PoolRow>,
    moving: usize,
    /// What moves have cost in 24 hours, in minor units.
    spent: std::collections::BTreeMap<String, u64>,
    #[serde(skip)]
    costs: Vec<Money>,
    #[serde(skip_serializing_if = "Option::is_none")]
    stopped: Option<String>,
    held: Vec<HeldRow>,
}

impl Status {
    pub(super) fn new(round: Round, now: u64) -> Self {
        let (view, problem) = (round.view, round.decision.problem);
        let pools = view.rules.pools.iter().zip(&problem.pools).zip(&view.seen);
        let pools = pools
            .zip(&round.funds)
            .map(|(((rule, pool), seen), funds)| {
                let money = |minor| money(minor, rule.digits);
                PoolRow {
                    pool: rule.id.clone(),
                    currency: rule.currency.clone(),
                    balance: money(seen.balance),
                    in_flight: money(seen.in_flight),
                    lowest: money(pool.lowest),
                    target: money(pool.target),
                    highest: money(pool.highest),
                    leaves: money(i64::try_from(seen.leaves).unwrap_or(i64::MAX)),
                    within_band: (pool.lowest..=pool.highest)
                        .contains(&pool.balance.saturating_add(pool.in_flight)),
                    confirmed: funds.confirmed.map(money),
                    waiting_payouts: (funds.demand > 0).then(|| money(funds.demand)),
                }
            });
        let held = round.closed.into_iter().map(|way| HeldRow {
            cause: way.obstacle.name(),
            reason: way.to_string(),
            from: way.from,
            to: way.to,
            rail: way.rail,
        });
        let spent = view.journal.spent(now);
        let costs = spent
            .iter()
            .map(|(currency, spent)| view.rules.money(*spent, currency))
            .collect();
        Status {
            pools: pools.collect(),
            held: held.collect(),
            moving: view.journal.moving().count(),
            spent,
            costs,
            stopped: view.stopped,
        }
    }
}

impl Report for Status {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("pool", Align::Left),
            ("", Align::Left),
            ("balance", Align::Right),
            ("in flight", Align::Right),
            ("lowest", Align::Right),
            ("target", Align::Right),
            ("highest", Align::Right),
            ("will leave", Align::Right),
            ("band", Align::Left),
        ]);
        for row in &self.pools {
            let band = if row.within_band { "within" } else { "OUTSIDE" };
            table.row(vec![
                row.pool.clone(),
                row.currency.clone(),
                row.balance.clone(),
                row.in_flight.clone(),
                row.lowest.clone(),
                row.target.clone(),
                row.highest.clone(),
                row.leaves.clone(),
                band.to_owned(),
            ]);
        }
        table
    }

    fn notes(&self) -> Vec<String> {
        let mut notes = vec![format!("{} moves are in flight.", self.moving)];
        notes.extend(
            self.costs
                .iter()
                .map(|cost| format!("Moves have cost {cost} in 24 hours.")),
        );
        for row in &self.pools {
            let (pool, currency) = (&row.pool, &row.currency);
            if let Some(confirmed) = &row.confirmed
                && *confirmed != row.balance
            {
                notes.push(format!(
                    "The bank confirms {confirmed} {currency} in {pool}."
                ));
            }
            if let Some(waiting) = &row.waiting_payouts {
                notes.push(format!(
                    "Payouts are waiting for {waiting} {currency} in {pool}."
                ));
            }
        }
        notes.extend(self.held.iter().map(|way| way.reason.clone()));
        notes.extend(
            self.stopped
                .iter()
                .map(|why| format!("ALL MOVES ARE STOPPED: {why}")),
        );
        notes
    }
}

#[derive(Debug, Serialize)]
struct MoveRow {
    from: String,
    to: String,
    rail: String,
    amount: u64,
    arriving: u64,
    currency: String,
    cost: u64,
    #[serde(skip)]
    digits: u8,
    #[serde(skip_serializing_if = "Option::is_none")]
    held: Option<String>,
}

#[derive(Debug, Serialize)]
pub(super) struct Decided {
    moves: Vec<MoveRow>,
    explanation: String,
    #[serde(skip)]
    words: bool,
}

impl Decided {
    pub(super) fn moves(round: Round) -> Self {
        let explanation = round.explain();
        let rules = round.view.rules;
        let row = |what: Move, currency: String, held| MoveRow {
            digits: rules.digits(&currency),
            from: what.from,
            to: what.to,
            rail: what.rail,
            amount: what.amount,
            arriving: what.arriving,
            currency,
            cost: what.cost,
            held,
        };
        let moves = round.decision.moves.into_iter().map(|proposed| {
            row(
                proposed.what,
                proposed.currency,
                proposed.held.map(|held| held.to_string()),
            )
        });
        let withheld = round
            .withheld
            .into_iter()
            .map(|held| row(held.what, held.currency, Some(held.obstacle.to_string())));
        Decided {
            moves: moves.chain(withheld).collect(),
            explanation,
            words: false,
        }
    }

    pub(super) fn words(round: Round) -> Self {
        Decided {
            words: true,
            ..Self::moves(round)
        }
    }
}

impl Report for Decided {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("from", Align::Left),
            ("to", Align::Left),
            ("rail", Align::Left),
            ("amount", Align::Right),
            ("", Align::Left),
            ("cost", Align::Right),
            ("held back", Align::Left),
        ]);
        for row in &self.moves {
            let number = |minor: u64| Money::new(minor, row.digits, &row.currency).number();
            table.row(vec![
                row.from.clone(),
                row.to.clone(),
                row.rail.clone(),
                number(row.amount),
                row.currency.clone(),
                number(row.cost),
                row.held.clone().unwrap_or_default(),
            ]);
        }
        table
    }

    fn prose(&self) -> Option<String> {
        let is_quiet = self.moves.is_empty() || self.words;
        is_quiet.then(|| self.explanation.clone())
    }
}

#[derive(Debug, Serialize)]
struct FlowRow {
    pool: String,
    hour: String,
    /// In minor units; negative when more comes than leaves.
    leaves: f64,
    likely_at_most: f64,
    #[serde(skip)]
    digits: u8,
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Flows(Vec<FlowRow>);

const HOUR_NS: u64 = 3_600_000_000_000;

impl Flows {
    pub(super) fn new(forecasts: Vec<(String, Forecast)>, rules: &Rules, now: u64) -> Self {
        let rows = forecasts.into_iter().flat_map(|(pool, forecast)| {
            let rule = rules.pools.iter().find(|rule| rule.id == pool);
            let digits = rule.map_or(2, |rule| rule.digits);
            let most = forecast
                .quantile(0.95)
                .unwrap_or_else(|_| forecast.point.clone());
            let hours = (now / HOUR_NS..).map(|hour| moment_text(hour * HOUR_NS));
            let rows = forecast.point.into_iter().zip(most).zip(hours).map(
                move |((leaves, most), hour)| FlowRow {
                    pool: pool.clone(),
                    hour,
                    leaves: leaves.round(),
                    likely_at_most: most.round(),
                    digits,
                },
            );
            rows.collect::<Vec<_>>()
        });
        Flows(rows.collect())
    }
}

impl Report for Flows {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("pool", Align::Left),
            ("hour from", Align::Left),
            ("leaves", Align::Right),
            ("19 times of 20 at most", Align::Right),
        ]);
        for row in &self.0 {
            table.row(vec![
                row.pool.clone(),
                row.hour.clone(),
                money(row.leaves as i64, row.digits),
                money(row.likely_at_most as i64, row.digits),
            ]);
        }
        table
    }

    fn notes(&self) -> Vec<String> {
        vec!["A negative amount is an inflow.".to_owned()]
    }
}

#[derive(Debug, Serialize)]
pub(super) struct Settled {
    payments: usize,
    value: String,
    /// Transfers of the chain, with the advances that were given and returned.
    transfers: usize,
    /// More can be settled than one chain holds.
    more: bool,
}

impl Settled {
    pub(super) async fn new(
        client: &Client,
        ledger: u32,
        settled: &Settlement,
    ) -> Result<Self, Failure> {
        let scale = scales(client, [ledger].into_iter())
            .await?
            .get(&ledger)
            .copied()
            .unwrap_or(0);
        Ok(Settled {
            payments: settled.payments,
            value: scaled(&settled.value.to_string(), scale),
            transfers: settled.links.len(),
            more: settled.more,
        })
    }
}

impl Report for Settled {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("payments", Align::Right),
            ("value", Align::Right),
            ("transfers", Align::Right),
        ]);
        table.row(vec![
            count(self.payments as u64),
            self.value.clone(),
            count(self.transfers as u64),
        ]);
        table
    }

    fn notes(&self) -> Vec<String> {
        let more = "The chain limit was reached: settle again for the rest.";
        self.more.then(|| more.to_owned()).into_iter().collect()
    }
}
