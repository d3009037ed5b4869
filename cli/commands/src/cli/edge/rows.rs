//! What an edge says of itself, for people and scripts.

use farthing_client::Client;
use farthing_client::edge::{Allowance, Answer, StatusReply};
use serde::Serialize;

use super::super::items::scales;
use crate::failure::Failure;
use crate::output::{Align, Report, Table, count, scaled};

#[derive(Debug, Serialize)]
pub(super) struct AllowanceRow {
    account: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    account_name: Option<String>,
    /// With an account, it is the lease of a busy wallet.
    #[serde(skip_serializing_if = "String::is_empty")]
    prefix: String,
    ledger: u32,
    name: String,
    pub(super) reserved: String,
    /// The part of it that is granted credit.
    credit: String,
    /// The estimates of running calls.
    held: String,
    unsettled: String,
    valid_for_s: u32,
    accepted_count: u64,
    settled_count: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) right: Option<String>,
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct Allowances(pub(super) Vec<AllowanceRow>);

impl Report for Allowances {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("account", Align::Left),
            ("ledger", Align::Right),
            ("name", Align::Left),
            ("reserved", Align::Right),
            ("held", Align::Right),
            ("unsettled", Align::Right),
            ("valid for", Align::Right),
            ("accepted", Align::Right),
            ("settled", Align::Right),
        ]);
        for row in &self.0 {
            table.row(vec![
                match row.account.as_str() {
                    "" => format!("{}*", row.prefix),
                    _ => row.account_name.as_ref().unwrap_or(&row.account).clone(),
                },
                row.ledger.to_string(),
                row.name.clone(),
                row.reserved.clone(),
                row.held.clone(),
                row.unsettled.clone(),
                format!("{} s", row.valid_for_s),
                count(row.accepted_count),
                count(row.settled_count),
            ]);
        }
        table
    }
}

pub(super) fn of_prefix(terms: farthing_client::edge::WireTerms) -> Allowance {
    Allowance {
        terms: Some(terms),
        ..Allowance::default()
    }
}

/// Those of prefixes come first.
pub(super) async fn rows(
    client: &Client,
    found: Vec<Allowance>,
) -> Result<Vec<AllowanceRow>, Failure> {
    let ledgers = found
        .iter()
        .filter_map(|it| Some(it.terms.as_ref()?.ledger));
    let scales = scales(client, ledgers).await?;
    let rows = found.into_iter().map(|allowance| {
        let terms = allowance.terms.unwrap_or_default();
        let scale = scales.get(&terms.ledger).copied().unwrap_or(0);
        let amount = |units: &str| scaled(if units.is_empty() { "0" } else { units }, scale);
        AllowanceRow {
            account: terms.account,
            account_name: None,
            prefix: terms.prefix,
            credit: amount(&allowance.credit),
            held: amount(&allowance.held),
            ledger: terms.ledger,
            name: terms.name,
            reserved: amount(&allowance.reserved),
            unsettled: amount(&allowance.unsettled),
            valid_for_s: allowance.valid_for_s,
            accepted_count: allowance.accepted_count,
            settled_count: allowance.settled_count,
            right: None,
        }
    });
    let mut rows: Vec<AllowanceRow> = rows.collect();
    let prefixes = rows.partition_point(|row| row.account.is_empty());
    for page in rows[prefixes..].chunks_mut(super::PAGE as usize) {
        let ids: Vec<String> = page.iter().map(|row| row.account.clone()).collect();
        // An edge's operator may lack `read`, and then sees ids.
        let Ok(views) = client.billing().accounts(&ids).await else {
            break;
        };
        for (row, view) in page.iter_mut().zip(views) {
            row.account_name = view.map(|view| view.name).filter(|name| !name.is_empty());
        }
    }
    Ok(rows)
}

#[derive(Debug, Serialize)]
pub(super) struct Status {
    edge: String,
    allowances: u64,
    accepted: u64,
    refused: u64,
    unsettled: u64,
    settled: u64,
    /// Accepted payments that the ledger refused.
    unpaid: u64,
    /// Those that are neither booked nor cancelled yet.
    listed: u64,
    transfers: u64,
    ledger_silent_ms: u64,
    decision_us: [u64; 2],
    durable_us: [u64; 2],
    refusals: Vec<(String, u64)>,
    /// Ledger, what is reserved there, and what of it nobody can use until the ledger is reached again.
    outstanding: Vec<(u32, String, String)>,
}

impl Report for Status {
    fn table(&self) -> Table {
        let times = |us: [u64; 2]| format!("{} us, p99 {} us", us[0], us[1]);
        let mut pairs = vec![
            ("edge", self.edge.clone()),
            ("allowances", count(self.allowances)),
            ("accepted", count(self.accepted)),
            ("refused", count(self.refused)),
            ("settled", count(self.settled)),
            ("not settled yet", count(self.unsettled)),
            ("refused by the ledger", count(self.unpaid)),
            ("listed as unpaid", count(self.listed)),
            ("transfers for that", count(self.transfers)),
            (
                "ledger last heard",
                format!("{} ms ago", self.ledger_silent_ms),
            ),
            ("decisions take", times(self.decision_us)),
            ("with the disk", times(self.durable_us)),
        ];
        for (ledger, reserved, stranded) in &self.outstanding {
            let text = format!("{reserved} on ledger {ledger}, of which {stranded} stranded");
            pairs.push(("reserved", text));
        }
        for (why, times) in &self.refusals {
            pairs.push(("refused for", format!("{why}: {}", count(*times))));
        }
        Table::pairs(pairs)
    }

    fn display_table(&self) -> Table {
        self.table().reworded(&[
            ("refused", "declined"),
            ("refused by the ledger", "declined by the ledger"),
            ("refused for", "declined for"),
        ])
    }
}

/// The name of an answer as scripts see it.
pub(super) fn answer(number: i32) -> String {
    let name = Answer::try_from(number).unwrap_or_default().as_str_name();
    name.trim_start_matches("ANSWER_").to_lowercase()
}

pub(super) async fn status(client: &Client, found: StatusReply) -> Result<Status, Failure> {
    let ledgers = found.outstanding.iter().map(|it| it.ledger);
    let scales = scales(client, ledgers).await?;
    let scale = |ledger| scales.get(&ledger).copied().unwrap_or(0);
    let is_yes = |number: i32| number == i32::from(Answer::Accepted);
    let answers = found.answers.iter().filter(|it| !is_yes(it.answer));
    let refusals: Vec<_> = answers.map(|it| (answer(it.answer), it.count)).collect();
    let accepted = found.answers.iter().find(|it| is_yes(it.answer));
    Ok(Status {
        edge: found.name,
        allowances: found.allowance_count,
        accepted: accepted.map_or(0, |it| it.count),
        refused: refusals.iter().map(|(_, count)| count).sum(),
        unsettled: found.unsettled_count,
        settled: found.settled_count,
        unpaid: found.refused_count,
        listed: found.listed_count,
        transfers: found.transfer_count,
        ledger_silent_ms: found.ledger_silent_ms,
        decision_us: [found.decision_us_p50, found.decision_us_p99],
        durable_us: [found.durable_us_p50, found.durable_us_p99],
        refusals,
        outstanding: found
            .outstanding
            .iter()
            .map(|it| {
                let scaled = |text: &str| scaled(text, scale(it.ledger));
                (it.ledger, scaled(&it.reserved), scaled(&it.stranded))
            })
            .collect(),
    })
}
