//! Runs the Rust samples of the manual. Each is a file in this folder, which its page must repeat exactly.

use std::process::Command;
use std::time::Duration;

use farthing_client::{AccountId, Client};
use tokio::time::{sleep, timeout};

use crate::e2e::support::{Cluster, succeeded};
use crate::manual::pages;

const TIMEOUT: Duration = Duration::from_secs(120);
const POLL: Duration = Duration::from_millis(50);

fn one_node() -> Cluster {
    Cluster::start_with(&[("FARTHING_CLUSTER_UP_NODES", "1")])
}

async fn connect(cluster: &Cluster) -> Client {
    let way = cluster.way();
    let builder = Client::builder().endpoints(way.endpoints);
    builder
        .identity(way.identity.unwrap())
        .connect()
        .await
        .unwrap()
}

#[test]
fn the_pages_show_the_samples_that_run() {
    let pages = pages();
    let shown: Vec<&str> = pages
        .iter()
        .filter(|page| page.name == "README.md" || page.name.starts_with("docs/coding/"))
        .flat_map(|page| page.blocks("rust"))
        .collect();
    let tested = [
        include_str!("events.rs"),
        include_str!("settlement.rs"),
        include_str!("payment.rs"),
        include_str!("fixture.rs"),
    ];
    assert_eq!(shown, tested);
}

mod fixture {
    include!("fixture.rs");
}

mod payment {
    use super::{Command, one_node, succeeded};

    include!("payment.rs");

    /// The sample reads the environment, which a test must not change. So the test runs itself again in a child process.
    #[test]
    fn pays_once() {
        if std::env::var_os("RUN_SAMPLE").is_some() {
            main().unwrap();
            main().unwrap();
            return;
        }
        let cluster = one_node();
        for command in [
            "ledger create 840 --currency USD --scale 9",
            "cert client billing",
            "role set billing read,transfer,open_accounts,manage_wallets",
            "role assign client/billing billing",
        ] {
            cluster.ok(command.split(' '));
        }
        let way = crate::e2e::certificates::as_client(&cluster, "billing");
        let child = Command::new(std::env::current_exe().unwrap())
            .args(["--exact", "e2e::samples::payment::pays_once"])
            .env("RUN_SAMPLE", "1")
            .env("FARTHING_ENDPOINTS", way.endpoints.join(","))
            .env("FARTHING_IDENTITY", way.identity.unwrap())
            .output();
        succeeded(child.unwrap());
        let transfers = cluster.ok(["transfer", "list"]);
        assert_eq!(transfers.lines().count(), 1 + 4, "{transfers}");
    }
}

mod events {
    use super::{POLL, TIMEOUT, connect, one_node, sleep, timeout};

    include!("events.rs");

    #[tokio::test]
    async fn handles_events_and_saves_its_cursor() {
        let cluster = one_node();
        cluster.open_ledger("840", "USD");
        let client = connect(&cluster).await;
        let saved = async {
            while Cursor::open(&client, "receipts").await.unwrap().sequence() == 0 {
                sleep(POLL).await;
            }
        };
        let mut sequences: Vec<u64> = Vec::new();
        tokio::select! {
            end = follow(&client, |event| sequences.push(event.sequence)) => panic!("ended: {end:?}"),
            waited = timeout(TIMEOUT, saved) => waited.unwrap(),
        }
        assert_eq!(sequences[0], 1);
    }
}

mod settlement {
    use super::{AccountId, POLL, TIMEOUT, connect, one_node, sleep, timeout};

    include!("settlement.rs");

    #[tokio::test]
    async fn posts_one_hold_and_voids_the_other() {
        let cluster = one_node();
        cluster.open_ledger("840", "USD");
        for command in [
            "account create --id 1",
            "account create --id 2",
            "transfer create --debit 1 --credit 2 --pending --amount 25",
            "transfer create --debit 1 --credit 2 --pending --amount 500",
        ] {
            cluster.ok(format!("{command} --ledger 840 --code 50").split(' '));
        }
        let client = connect(&cluster).await;
        let settled = async {
            loop {
                let shop = client.lookup_accounts(&[AccountId(2)]).await.unwrap()[0].unwrap();
                if (shop.credits_pending, shop.credits_posted) == (0, 25_00) {
                    break;
                }
                sleep(POLL).await;
            }
        };
        timeout(TIMEOUT, settle(&client, settled))
            .await
            .unwrap()
            .unwrap();
    }
}
