//! What is read while more comes in.

use std::fmt::Write as _;

use super::{HEADER, report, time, write};
use crate::e2e::support::Cluster;

/// Several pages, at one moment, while more transfers come in.
#[test]
fn what_is_read_is_one_cut() {
    let cluster = Cluster::start_nodes(1, &[]);
    let way = cluster.way();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let client = runtime.block_on(async {
        let client = way.client().connect().await.unwrap();
        crate::e2e::queries::shop(&client).await;
        client
    });
    let rows = cluster.json("account history 1 --limit 0".split(' '));
    let mut text = HEADER.to_owned();
    for row in rows.as_array().unwrap() {
        let at = time(row["timestamp"].as_u64().unwrap());
        let (id, amount) = (row["id"].as_str().unwrap(), row["amount"].as_str().unwrap());
        // The shop's own point of view: what it earned is credited.
        writeln!(text, "{id},{amount},USD,{at},").unwrap();
    }
    let file = write(&cluster, "shop.csv", &text);
    let more = async move {
        for number in 0_u128.. {
            let transfer = farthing_client::Transfer {
                id: farthing_client::TransferId(1_000_000 + number),
                debit_account_id: farthing_client::AccountId(2),
                credit_account_id: farthing_client::AccountId(1),
                amount: 1,
                ledger: 840,
                code: 1,
                ..farthing_client::Transfer::default()
            };
            client.create_transfers(vec![transfer]).await.unwrap();
        }
    };
    let writing = runtime.spawn(more);
    let mut counts = Vec::new();
    for _ in 0..3 {
        let (cut, status) = report(&cluster, &file, &["--sides", "same", "--to", "2100-01-01"]);
        // That the transfers come to the change of the balances is checked by the command, which would have failed.
        assert_eq!(status, 1);
        let settled = cut["cut"]["settled"].as_u64().unwrap();
        assert_eq!(cut["summary"]["ledger"]["count"], settled);
        assert_eq!(
            cut["summary"]["classes"][5]["items"], 3_000,
            "{}",
            cut["summary"]
        );
        counts.push(settled);
    }
    writing.abort();
    assert!(
        counts.is_sorted() && counts[0] > 3_000 && counts[2] > counts[0],
        "{counts:?}"
    );
    let times = rows
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["timestamp"].as_u64().unwrap());
    let end = (times.max().unwrap() + 1).to_string();
    let (settled, status) = report(&cluster, &file, &["--sides", "same", "--to", &end]);
    assert_eq!(status, 0, "{}", settled["summary"]);
}
