//! `farthing treasury trades`, `confirm` and `reject`.

use farthing_client::{ChainOutcome, Client, Ledger, Transfer};
use farthing_treasury::operate::Treasurer;
use farthing_treasury::trade::Trade;
use serde::Serialize;

use super::super::items::scales;
use super::super::values::moment_text;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Align, Report, Table, scaled};

#[derive(Debug, Serialize)]
struct Row {
    id: String,
    from: String,
    sell: String,
    sell_currency: String,
    to: String,
    buy: String,
    buy_currency: String,
    since: String,
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Trades(Vec<Row>);

impl Trades {
    pub(super) async fn read(client: &Client) -> Result<Self, Failure> {
        let treasurer = Treasurer::new(client);
        let trades = treasurer.trades().await.map_err(super::refused)?;
        let ledgers = client.ledgers().await.map_err(failure)?;
        let currency = |leg: Transfer| {
            let ledger = ledgers.iter().find(|found| found.ledger == leg.ledger);
            ledger
                .and_then(Ledger::currency)
                .unwrap_or_default()
                .to_owned()
        };
        let scales = scales(
            client,
            trades
                .iter()
                .flat_map(|(_, it)| [it.sold.ledger, it.bought.ledger]),
        )
        .await?;
        let amount = |leg: Transfer| scaled(&leg.amount.to_string(), scales[&leg.ledger]);
        let rows = trades.into_iter().map(|(entry, trade)| Row {
            id: entry.id,
            from: entry.what.from,
            sell: amount(trade.sold),
            sell_currency: currency(trade.sold),
            to: entry.what.to,
            buy: amount(trade.bought),
            buy_currency: currency(trade.bought),
            since: moment_text(entry.at),
        });
        Ok(Trades(rows.collect()))
    }
}

impl Report for Trades {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("id", Align::Left),
            ("from", Align::Left),
            ("sell", Align::Right),
            ("", Align::Left),
            ("to", Align::Left),
            ("buy", Align::Right),
            ("", Align::Left),
            ("since", Align::Left),
        ]);
        for row in &self.0 {
            table.row(
                [
                    &row.id,
                    &row.from,
                    &row.sell,
                    &row.sell_currency,
                    &row.to,
                    &row.buy,
                    &row.buy_currency,
                    &row.since,
                ]
                .map(String::clone)
                .to_vec(),
            );
        }
        table
    }
}

pub(super) async fn confirm(
    client: &Client,
    id: u128,
    received: &str,
    any_rate: bool,
) -> Result<(), Failure> {
    let trade = find(client, id).await?;
    let ledger = trade.bought.ledger;
    let scale = scales(client, std::iter::once(ledger)).await?[&ledger];
    let wrong = |why: String| Failure::new(Code::Usage, format!("--received {received}: {why}"));
    let received = farthing_ledger::amount::parse(received, scale)
        .map_err(|error| wrong(error.to_string()))?;
    if received == 0 {
        return Err(wrong(
            "use `farthing treasury reject` if there was no trade".to_owned(),
        ));
    }
    let planned = trade.bought.amount;
    if !any_rate && !(planned / 2..=planned.saturating_mul(2)).contains(&received) {
        return Err(Failure::new(
            Code::Usage,
            format!(
                "--received is far from the planned {}",
                scaled(&planned.to_string(), scale)
            ),
        )
        .advise("give a decimal amount, not minor units; if it is right, add --any-rate"));
    }
    ended(trade.confirm(client, received).await.map_err(failure)?)
}

pub(super) async fn reject(client: &Client, id: u128) -> Result<(), Failure> {
    ended(
        find(client, id)
            .await?
            .reject(client)
            .await
            .map_err(failure)?,
    )
}

async fn find(client: &Client, id: u128) -> Result<Trade, Failure> {
    let missing = || {
        Failure::new(Code::NotFound, "there is no such conversion")
            .advise("see `farthing treasury trades`")
    };
    Trade::find(client, id)
        .await
        .map_err(failure)?
        .ok_or_else(missing)
}

fn ended(outcome: ChainOutcome) -> Result<(), Failure> {
    let why = match outcome {
        ChainOutcome::Created | ChainOutcome::AlreadyApplied => return Ok(()),
        ChainOutcome::Refused { status, .. } => status.to_string(),
        ChainOutcome::Differs { .. } => "a transfer id is in use".to_owned(),
    };
    Err(Failure::new(
        Code::ItemRefused,
        format!("nothing was booked: {why}"),
    ))
}
