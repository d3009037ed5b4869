#![allow(clippy::unwrap_used)]

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::sync::Arc;
use std::time::Duration;

use farthing_rails::adapter::{Adapter, Now, Standing};
use farthing_rails::failure::{Class, Failure};
use farthing_rails::order::{Order, Party};
use farthing_rails::workflow::heal::Adjustment;
use farthing_rails::workflow::{Open, Payment, Phase, Progress, Workflow};
use farthing_support::metrics::page;
use farthing_treasury::operate::{
    Entry, Inspection, Journal, Round, Rules, Seen, Standing as Moved, View,
};
use farthing_treasury::plan::Move;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use prometheus_client::registry::Registry;

use super::payments::{Payments, Seen as OpenSeen};
use super::treasury::{Looks, Treasury};
use super::{Calls, Last, registry};

const NOW: u64 = 1_772_445_600_000_000_000;
const SECOND_NS: u64 = 1_000_000_000;

/// The value of a sample, named with its labels.
fn value(page: &str, sample: &str) -> f64 {
    let found = page.lines().find_map(|line| {
        let (name, value) = line.rsplit_once(' ')?;
        (name == sample).then(|| value.parse().unwrap())
    });
    found.unwrap_or_else(|| panic!("no {sample} in\n{page}"))
}

fn order() -> (Order, Party) {
    let party = Party {
        name: "Payee".to_owned(),
        account: "1".to_owned(),
        bank: String::new(),
    };
    let order = Order {
        id: 1,
        currency: "EUR".parse().unwrap(),
        amount: 1,
        debtor: party.clone(),
        creditor: party.clone(),
        remittance: String::new(),
        valid_until: u64::MAX,
    };
    (order, party)
}

/// Payments with one that failed and one that is 90 s late, and what a worker did.
fn of_payments(calls: &Calls) -> Registry {
    let (order, party) = order();
    let payment = Payment {
        account: farthing_client::AccountId(1),
        ledger: 978,
        code: 1,
        currency: order.currency,
        amount: 1,
        debtor: party.clone(),
        creditor: party,
        remittance: String::new(),
        deadline_s: 3_600,
        rail: None,
    };
    let late = Workflow::new(1, payment, 1, 0, NOW - 90 * SECOND_NS);
    let failed = Workflow {
        phase: Phase::Failed {
            at: NOW,
            seen: false,
        },
        ..late.clone()
    };
    let open = Open {
        count: 7,
        first_due: late.due(),
        payments: vec![late, failed],
    };
    let progress = Progress {
        orders: 3,
        healed: vec![(Class::RailDown, Adjustment::Switch, 2)],
        ..Progress::default()
    };
    let mut registry = registry();
    registry.register_collector(Box::new(Payments {
        progress: Arc::new(progress.into()),
        open: Last::new(OpenSeen::new(&open, NOW)),
    }));
    registry.register_collector(Box::new(super::waiting::Waiting::new()));
    calls.register(&mut registry);
    registry
}

/// A pool that lacks 20 cents, and a move that cost 3.
fn of_treasury() -> Registry {
    let rules = r#"
        limits = { cost_per_day = { EUR = 500 } }
        [[pools]]
        id = "bank"
        account = "00000000-0000-0000-0000-000000000001"
        currency = "EUR"
        lowest = 100
        target = 200
        highest = 300
        [[pools]]
        id = "rail"
        account = "rail"
        currency = "EUR"
        lowest = 0
        target = 0
        highest = 0
        [[ways]]
        from = "bank"
        to = "rail"
        rail = "books"
        most = 100
    "#;
    let what = Move {
        way: 0,
        from: "bank".to_owned(),
        to: "rail".to_owned(),
        rail: "books".to_owned(),
        amount: 50,
        arriving: 50,
        cost: 3,
        starts_s: Some(0),
        arrives_s: Some(0),
    };
    let moved = Entry {
        id: "1".to_owned(),
        at: NOW - 1,
        currency: "EUR".to_owned(),
        what,
        standing: Moved::Done,
    };
    let view = View {
        rules: Rules::load(rules).unwrap(),
        seen: vec![
            Seen {
                balance: 70,
                in_flight: 10,
                leaves: 0,
            },
            Seen::default(),
        ],
        journal: Journal {
            moves: vec![moved],
            ..Journal::default()
        },
        stopped: Some("audit".to_owned()),
    };
    let mut inspection = Inspection::new(&view);
    inspection.ways[0] = Err("no bank is told".to_owned());
    let round = Round::decide(view, inspection, NOW).unwrap();
    let looks = Looks::default();
    looks.at(NOW);
    let mut registry = registry();
    registry.register_collector(Box::new(Treasury {
        looks,
        seen: Last::new(Some((round, NOW))),
    }));
    registry
}

#[test]
fn a_scraper_sees_what_needs_somebody() {
    let page = page(&of_payments(&Calls::default()));
    assert!(page.ends_with("# EOF\n"), "{page}");
    let figures = [
        ("farthing_payments_open{phase=\"failed\"}", 1.0),
        ("farthing_payments_open{phase=\"not_read\"}", 5.0),
        ("farthing_payments_overdue_seconds", 90.0),
        ("farthing_payments_orders_total", 3.0),
        (
            "farthing_payments_failures_total{class=\"rail_down\",then=\"switch\"}",
            2.0,
        ),
    ];
    for (sample, expected) in figures {
        assert_eq!(value(&page, sample), expected, "{sample}");
    }
}

#[test]
fn a_scraper_sees_pools_against_their_bands_and_costs_against_the_budget() {
    let page = page(&of_treasury());
    let figures = [
        (
            "farthing_treasury_pool_outside_minor_units{pool=\"bank\"}",
            -20.0,
        ),
        ("farthing_treasury_moves{standing=\"done\"}", 1.0),
        ("farthing_treasury_spent_minor_units{currency=\"EUR\"}", 3.0),
        (
            "farthing_treasury_budget_minor_units{currency=\"EUR\"}",
            500.0,
        ),
        ("farthing_treasury_stopped", 1.0),
        (
            r#"farthing_treasury_way_held{from="bank",to="rail",rail="books",cause="unsafe"}"#,
            1.0,
        ),
        (
            "farthing_treasury_looked_timestamp_seconds",
            (NOW / SECOND_NS) as f64,
        ),
    ];
    for (sample, expected) in figures {
        assert_eq!(value(&page, sample), expected, "{sample}");
    }
}

/// Answers questions by a refusal, and orders never.
struct Silent;

impl Adapter for Silent {
    fn send<'a>(&'a self, _: &'a Order, _: Now) -> BoxFuture<'a, Result<Standing, Failure>> {
        std::future::pending().boxed()
    }

    fn ask<'a>(&'a self, _: &'a Order, _: Now) -> BoxFuture<'a, Result<Standing, Failure>> {
        let closed = Failure::new(Class::InvalidDestination, "AC04", "closed");
        std::future::ready(Ok(Standing::Refused(closed))).boxed()
    }
}

#[tokio::test]
async fn an_order_that_nobody_waits_for_any_more_counts_as_not_answered() {
    let calls = Calls::default();
    let silent: Arc<dyn Adapter> = Arc::new(Silent);
    let adapters = calls.count(BTreeMap::from([("slow".to_owned(), silent)]));
    let (order, _) = order();
    let sent = adapters["slow"].send(&order, NOW);
    tokio::time::timeout(Duration::from_millis(1), sent)
        .await
        .unwrap_err();
    adapters["slow"].ask(&order, NOW).await.unwrap();
    let page = page(&of_payments(&calls));
    let count = |call: &str, answer: &str| {
        let labels = format!("rail=\"slow\",call=\"{call}\",answer=\"{answer}\"");
        value(&page, &format!("farthing_rail_calls_total{{{labels}}}"))
    };
    assert_eq!((count("send", "none"), count("ask", "given")), (1.0, 1.0));
    // They are there before they count anything, so that the first one is seen to be more.
    assert_eq!((count("send", "given"), count("ask", "down")), (0.0, 0.0));
}

/// A row for each metric of a page, in the form of docs/reference/metrics.md.
fn table(page: &str) -> String {
    let mut text = String::from("| metric | kind | labels | what it is |\n|---|---|---|---|\n");
    let told = page.lines().filter_map(|line| line.strip_prefix("# "));
    let told: Vec<&str> = told.collect();
    for head in told.iter().filter_map(|line| line.strip_prefix("TYPE ")) {
        let (name, kind) = head.split_once(' ').unwrap();
        let about = format!("HELP {name} ");
        let about = told.iter().find_map(|line| line.strip_prefix(&about));
        let about = about.unwrap().trim_end_matches('.');
        let suffix = if kind == "counter" { "_total" } else { "" };
        let sample = format!("{name}{suffix}{{");
        let sample = page.lines().find_map(|line| line.strip_prefix(&sample));
        let labels = sample.map_or("", |labels| labels.split_once('}').unwrap().0);
        let labels = labels.split(',').filter_map(|label| label.split_once('='));
        let labels: Vec<String> = labels.map(|(label, _)| format!("`{label}`")).collect();
        let labels = labels.join(", ");
        writeln!(text, "| `{name}{suffix}` | {kind} | {labels} | {about} |").unwrap();
    }
    text
}

/// The end of the page about metrics tells those that there are; its beginning is made of what nodes and edges say.
#[test]
fn the_reference_tells_what_scrapers_see() {
    const BEGIN: &str = "\n## Payouts\n\n";
    let calls = Calls::default();
    let silent: Arc<dyn Adapter> = Arc::new(Silent);
    drop(calls.count(BTreeMap::from([("slow".to_owned(), silent)])));
    let text = format!(
        "{BEGIN}From `farthing payout run --metrics 127.0.0.1:9402`, in OpenMetrics 1.0 format.\n\n{}\n## The treasury\n\n\
         From `farthing treasury run --metrics 127.0.0.1:9403`, in the same format.\n\n{}",
        table(&page(&of_payments(&calls))),
        table(&page(&of_treasury()))
    );
    let path = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../../docs/reference/metrics.md"
    );
    let there = std::fs::read_to_string(path).unwrap();
    let begin = there.find(BEGIN).unwrap_or(there.len());
    let end = there.find("\n## The gateway\n").unwrap_or(there.len());
    farthing_testkit::golden::check(path, format!("{}{text}{}", &there[..begin], &there[end..]));
}
