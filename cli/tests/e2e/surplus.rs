//! More money than a pool needs, while the rail that would take it away is down.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use farthing_client::format_id;
use farthing_rails::registry::Registry;
use farthing_rails::route::{self, Router};
use farthing_rails::workflow::books::rail_account;
use farthing_rails::workflow::{Clock, Config, Desk, Phase, Routed, Worker, Worth};

use crate::e2e::support::Cluster;
use crate::e2e::treasury::{fund, prepare};

const EUR: u32 = 978;

#[test]
fn a_surplus_that_waits_for_its_rail_is_moved_once_also_when_it_is_divided() {
    let cluster = Cluster::start_nodes(1, &[]);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let rail = rail_account("sweep", EUR);
    let client = runtime.block_on(async {
        let client = cluster.way().client().connect().await.unwrap();
        prepare(&client).await;
        let desk = Desk::new(&client);
        desk.open_accounts("sweep", EUR, true).await.unwrap();
        fund(&client, rail, 500_000).await;
        client
    });
    let rules = format!(
        "[limits]\ncool_down_s = 0\n\
         [[pools]]\nid = \"rail\"\naccount = \"{}\"\ncurrency = \"EUR\"\nlowest = 0\ntarget = 100000\nhighest = 200000\n\
         [[pools]]\nid = \"bank\"\naccount = \"{}\"\ncurrency = \"EUR\"\nlowest = 0\ntarget = 500000\nhighest = 10000000\n\
         outside = {{ name = \"Us\", account = \"DE89370400440532013000\" }}\n\
         [[ways]]\nfrom = \"rail\"\nto = \"bank\"\nrail = \"sweep\"\nmost = 1000000\n",
        format_id(rail.0),
        format_id(101)
    );
    let file = cluster.path().join("treasury.toml");
    std::fs::write(&file, rules).unwrap();
    cluster.ok(["treasury", "rules", file.to_str().unwrap()]);
    // No worker runs, as if the rail were down.
    for _ in 0..2 {
        cluster.json(["treasury", "run", "--once"]);
    }
    let open = runtime.block_on(Desk::new(&client).list(10)).unwrap();
    assert_eq!(open.len(), 1);

    // The rail takes less at once, and nobody speaks to it: the payment becomes two that wait.
    let rails = "[[rail]]\nname = \"sweep\"\nadapter = \"simulated\"\ncurrencies.EUR = { amount_max = 250000 }\n";
    let registry = Registry::load(rails).unwrap();
    let router = Router::new(&registry, route::Config::default(), 1).unwrap();
    let chooser = Arc::new(Routed::new(registry, router, Worth::default()));
    let worker = Worker::new(
        &client,
        Config::new(BTreeMap::new(), Arc::clone(&chooser) as _),
    );
    runtime
        .block_on(async { worker.run(tokio::time::sleep(Duration::from_secs(3))).await })
        .unwrap();
    cluster.json(["treasury", "run", "--once"]);
    let open = runtime.block_on(Desk::new(&client).list(10)).unwrap();
    assert_eq!(open.len(), 2, "{open:?}");

    // Its deadline passes, and the treasury decides anew.
    let later = Clock::of_cluster().now() + 25 * 3_600_000_000_000;
    let config = Config {
        clock: Arc::new(Clock::of_another_day(later, 1)),
        ..Config::new(BTreeMap::new(), chooser)
    };
    let worker = Worker::new(&client, config);
    runtime
        .block_on(async { worker.run(tokio::time::sleep(Duration::from_secs(3))).await })
        .unwrap();
    cluster.json(["treasury", "run", "--once"]);
    let open = runtime.block_on(Desk::new(&client).list(10)).unwrap();
    let is_failed = |phase: &Phase| matches!(phase, Phase::Failed { .. });
    assert!(
        !open.iter().any(|it| is_failed(&it.workflow.phase)),
        "{open:?}"
    );
}

#[test]
fn a_way_that_no_rail_can_take_is_refused_with_the_rules() {
    let cluster = Cluster::start_nodes(1, &[]);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        prepare(&cluster.way().client().connect().await.unwrap()).await;
    });
    let pool = |id: &str, account| {
        format!(
            "[[pools]]\nid = \"{id}\"\naccount = \"{}\"\ncurrency = \"EUR\"\nlowest = 0\ntarget = 1\nhighest = 2\n",
            format_id(account)
        )
    };
    let way = "[[ways]]\nfrom = \"bank\"\nto = \"shop\"\nrail = \"sweep\"\nmost = 9\n";
    let file = cluster.path().join("treasury.toml");
    std::fs::write(&file, pool("bank", 101) + &pool("shop", 102) + way).unwrap();
    let refused = cluster.run(["treasury", "rules", file.to_str().unwrap()]);
    let said = String::from_utf8_lossy(&refused.stderr);
    assert!(said.contains("only from its own account"), "{said}");
}

#[test]
fn payments_that_wait_for_each_other_are_settled_with_a_look() {
    let cluster = Cluster::start_nodes(1, &[]);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let client = cluster.way().client().connect().await.unwrap();
        prepare(&client).await;
    });
    let rules = format!(
        "[[pools]]\nid = \"bank\"\naccount = \"{}\"\ncurrency = \"EUR\"\nlowest = 0\ntarget = 0\nhighest = 1000000\n",
        format_id(101)
    );
    let file = cluster.path().join("treasury.toml");
    std::fs::write(&file, rules).unwrap();
    cluster.ok(["treasury", "rules", file.to_str().unwrap()]);
    for id in ["1", "2", "3"] {
        let create = format!(
            "account create --id {id} --ledger {EUR} --code 1 --debits-must-not-exceed-credits"
        );
        cluster.ok(create.split(' '));
    }
    let waiting = || cluster.json(["treasury", "waiting"]);
    for (debit, credit) in [("1", "2"), ("2", "3"), ("3", "1")] {
        let queue = format!(
            "treasury queue --debit {debit} --credit {credit} --amount 100 --ledger {EUR} --code 7"
        );
        cluster.ok(queue.split(' '));
    }
    assert_eq!(waiting().as_array().unwrap().len(), 3);
    assert_eq!(waiting()[0]["amount"], "100.00");
    cluster.json(["treasury", "run", "--once", "--settle", "978"]);
    assert_eq!(waiting(), serde_json::json!([]));
}

#[test]
fn a_rejected_way_is_replaced_by_another_until_an_operator_resumes_it() {
    use farthing_commands::settle;

    let rail = |name: &str, account: &str, condition: &str| {
        format!(
            "[[rail]]\nname = '{name}'\nadapter = 'simulated'\ncurrencies.EUR.amount_max = 900000\n\
             settings = {{ bank_account = '{account}', conditions = [{{ {condition} }}] }}\n"
        )
    };
    let rails = [
        rail(
            "cheap",
            "main",
            "success_rate = 0.0, failures.invalid_destination = 1",
        ),
        rail("dear", "main", "success_rate = 1.0"),
        rail("pay", "pay", "success_rate = 1.0"),
    ];
    let registry = Registry::load(&rails.concat()).unwrap();
    let cluster = Cluster::start_nodes(1, &[]);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let client = cluster.way().client().connect().await.unwrap();
        prepare(&client).await;
        let (adapters, _) = settle::connect(
            &client,
            &registry,
            &Clock::of_cluster().into(),
            farthing_sftp::open,
        )
        .await
        .unwrap();
        settle::open_accounts(&client, &registry).await.unwrap();
        fund(&client, rail_account("main", EUR), 500_000).await;
        let chooser = settle::chooser(registry, Worth::default()).unwrap();
        tokio::spawn(
            Worker::new(&client, Config::new(adapters, Arc::new(chooser)))
                .run(std::future::pending()),
        );
    });
    let rules = "limits = { cool_down_s = 0, cost_per_day.EUR = 100 }
        ways = [{ from = 'main', to = 'pay', rail = 'cheap', most = 900000 }, { from = 'main', to = 'pay', rail = 'dear', most = 900000, fee = 9 }]
        pools = [
          { id = 'main', account = 'main', currency = 'EUR', lowest = 0, target = 0, highest = 900000 },
          { id = 'pay', account = 'pay', currency = 'EUR', lowest = 5000, target = 9000, highest = 9000, outside = { name = 'Us', account = '42' } },
        ]";
    let file = cluster.path().join("treasury.toml");
    std::fs::write(&file, rules).unwrap();
    cluster.ok(["treasury", "rules", file.to_str().unwrap()]);
    let status = || cluster.json(["treasury", "status"]);
    cluster.wait_for("the pool is funded", |_| {
        cluster.ok(["treasury", "run", "--once"]);
        status()["pools"][1]["balance"] == "90.00"
    });
    assert!(
        cluster
            .ok(["treasury", "explain"])
            .contains("by cheap is held")
    );
    cluster.ok(["treasury", "resume"]);
    assert_eq!(status()["held"][0]["cause"], "suspended");
    let resume = |rail| {
        cluster
            .run([
                "treasury", "resume", "--from", "main", "--to", "pay", "--rail", rail,
            ])
            .status
            .success()
    };
    assert_eq!(["dear", "cheap", "cheap"].map(resume), [false, true, false]);
    assert_eq!(status()["held"], serde_json::json!([]));
}
