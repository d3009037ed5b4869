//! An edge as a process of its own, with certificates: what it accepts is paid once, whoever is killed.

mod fallback;
pub(super) mod process;
mod risk;

use std::time::{Duration, Instant};

use farthing_client::edge::{Answer, Decision, EdgeClient, Paid, Right, RightLimits, Terms};
use farthing_client::{
    Account, AccountFlags, AccountId, Client, CreateTransferStatus, Transfer, TransferId, ids,
};
use serde_json::Value;

use self::process::{Edge, command, prepared};
use super::certificates::as_client;
use super::console::Console;

const LEDGER: u32 = 31;
const ALICE: AccountId = AccountId(101);
const SHOP: AccountId = AccountId(102);

fn payment(amount: u128) -> Transfer {
    Transfer {
        id: TransferId(ids::new()),
        debit_account_id: ALICE,
        credit_account_id: SHOP,
        amount,
        ledger: LEDGER,
        code: 1,
        ..Transfer::default()
    }
}

async fn prepare(client: &Client) {
    let account = |id, flags| Account {
        id,
        ledger: LEDGER,
        code: 1,
        flags,
        ..Account::default()
    };
    let limited = AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS;
    let accounts = vec![
        account(ALICE, limited),
        account(SHOP, AccountFlags::default()),
    ];
    let made = client.create_accounts(accounts).await.unwrap();
    assert!(made.iter().all(|it| it.is_success()));
    let income = Transfer {
        debit_account_id: SHOP,
        credit_account_id: ALICE,
        ..payment(10_000)
    };
    assert!(client.create_transfers(vec![income]).await.unwrap()[0].is_success());
}

async fn spent(client: &Client) -> (u128, u128) {
    let alice = client.lookup_accounts(&[ALICE]).await.unwrap()[0].unwrap();
    (alice.debits_posted, alice.debits_pending)
}

#[test]
fn what_an_edge_accepts_is_paid_once_whoever_is_killed() {
    let (cluster, runtime) = prepared(3, "berlin");
    let _within = runtime.enter();
    let connect = |name| {
        let way = as_client(&cluster, name);
        runtime.block_on(async { way.client().connect().await.unwrap() })
    };
    let (admin, gateway, stranger) = (connect("admin"), connect("gateway"), connect("stranger"));
    runtime.block_on(prepare(&admin));
    let edge = Edge::start(&cluster, &crate::port::free_address());

    // Nobody has an allowance yet.
    let at = edge.address.clone();
    let paying = gateway.edge(&at).unwrap();
    let none = runtime.block_on(paying.authorise(&[payment(1)])).unwrap();
    assert_eq!(none[0].answer, Answer::NoAllowance);
    let allowed = cluster.json([
        "edge", "allow", "101", "--ledger", "31", "--max", "40.00", "--min", "40.00", "--edge", &at,
    ]);
    assert_eq!(allowed[0]["reserved"], "40.00", "{allowed}");

    // Payments while the edge, and the ledger's leader, are killed; whoever hears nothing asks again with the same ids.
    let payments: Vec<Transfer> = (0..300).map(|_| payment(10)).collect();
    let first = runtime
        .block_on(paying.authorise(&payments[..200]))
        .unwrap();
    assert!(first.iter().all(|it| it.answer == Answer::Accepted));
    let console = Console::open(&cluster, &["--edge", &at]);
    let begun = Instant::now();
    while !console.page("/edges").contains(">200</td>") {
        let waited = begun.elapsed();
        assert!(waited.as_secs() < 30, "{}", console.page("/edges"));
        std::thread::sleep(Duration::from_millis(100));
    }
    assert!(console.page("/transfers").contains("Reserve of edge "));
    drop(console);
    edge.kill();
    let leader = cluster.wait_for_leader().to_string();
    cluster.ok(["cluster", "kill", &leader]);
    let edge = Edge::start(&cluster, &at);
    let again = runtime.block_on(paying.authorise(&payments)).unwrap();
    assert_eq!(again[..200], first[..]);
    let sequences: Vec<u64> = again.iter().map(|it| it.sequence).collect();
    assert_eq!(sequences, (1..=300).collect::<Vec<u64>>());
    cluster.ok(["cluster", "restart", &leader]);
    let settled = cluster.ok(["edge", "settle", "--edge", &at]);
    assert!(settled.contains("0 declined"), "{settled}");
    let (posted, pending) = runtime.block_on(spent(&admin));
    assert_eq!(posted, 3_000, "every payment once");
    assert!(
        (1_000..=4_000).contains(&pending),
        "{pending} stay reserved"
    );
    let ids: Vec<TransferId> = payments.iter().map(|it| it.id).collect();
    let found = runtime.block_on(admin.lookup_transfers(&ids)).unwrap();
    assert!(found.iter().all(Option::is_some));

    // More than is reserved: the ledger decides, under the same id.
    let large = admin
        .transfer()
        .debit(ALICE)
        .credit(SHOP)
        .amount(4_500_u128)
        .ledger(LEDGER)
        .code(1);
    let operator = admin.edge(&at).unwrap();
    let terms = Terms {
        amount_min: 500,
        amount_max: 1_000,
        ..Terms::new(ALICE.0, LEDGER, 1_000)
    };
    let (_, right) = runtime.block_on(operator.allow(&terms)).unwrap();
    let paid = runtime
        .block_on(operator.with_right(&right).pay(&large))
        .unwrap();
    assert!(
        matches!(paid, Paid::ByTheLedger(outcome) if outcome.is_success()),
        "{paid:?}"
    );
    // An account's allowances come together, however few are asked for.
    let second = Terms {
        name: "second".into(),
        ..terms.clone()
    };
    runtime.block_on(operator.allow(&second)).unwrap();
    let listed = runtime.block_on(operator.allowances(None, 1)).unwrap();
    assert_eq!(listed.len(), 2);

    // Whoever hears nothing pays again, and finds an edge that is gone and has settled.
    let small = admin
        .transfer()
        .debit(ALICE)
        .credit(SHOP)
        .amount(7_u128)
        .ledger(LEDGER)
        .code(1);
    let paying = operator.with_right(&right);
    let paid = runtime.block_on(paying.pay(&small)).unwrap();
    assert!(matches!(paid, Paid::Here(_)), "{paid:?}");
    cluster.ok(["edge", "settle", "--edge", &at]);
    edge.kill();
    // Over a connection of its own: one that has just died may leave open whether it was heard.
    let anew = admin.edge(&at).unwrap().with_right(&right);
    let again = runtime.block_on(anew.pay(&small)).unwrap();
    let is_paid = matches!(again, Paid::ByTheLedger(outcome) if outcome.status == CreateTransferStatus::Exists);
    assert!(is_paid, "{again:?}");
    let edge = Edge::start(&cluster, &at);

    // Whoever is not trusted needs a right, and can do what it says.
    let alone = stranger.edge(&at).unwrap();
    let refused = runtime.block_on(alone.authorise(&[payment(1)])).unwrap();
    assert_eq!(refused[0].answer, Answer::NotPermitted);
    let narrow = right
        .narrowed(&RightLimits {
            payment_max: Some(5),
            ..RightLimits::default()
        })
        .unwrap();
    let right_text = right.to_string();
    let told = cluster.json(["edge", "narrow", &right_text, "--payment-max", "5"]);
    let told = told["right"].as_str().unwrap();
    assert!(told.parse::<Right>().is_ok(), "{told}");
    let with_right = alone.with_right(&narrow);
    let answers = runtime
        .block_on(with_right.authorise(&[payment(5), payment(6)]))
        .unwrap();
    assert_eq!(
        [answers[0].answer, answers[1].answer],
        [Answer::Accepted, Answer::NotPermitted]
    );
    assert!(
        runtime.block_on(alone.allow(&terms)).is_err(),
        "a stranger keeps no allowances"
    );

    // A right ends when its allowance is given back, and another allowance comes with another right.
    cluster.ok(["edge", "release", "--edge", &at]);
    let (_, right) = runtime.block_on(operator.allow(&terms)).unwrap();
    let ask = |right| {
        let asked = alone.with_right(right);
        runtime.block_on(asked.authorise(&[payment(1)])).unwrap()[0].answer
    };
    assert_eq!(ask(&narrow), Answer::NotPermitted);
    assert_eq!(ask(&right), Answer::Accepted);

    // An operator who gives up while the ledger is silent leaves nothing behind that cannot be settled.
    let nodes = ["1", "2", "3"];
    for node in nodes {
        cluster.ok(["cluster", "pause", node]);
    }
    assert_eq!(ask(&right), Answer::Accepted);
    let hasty = admin.with_deadline(Duration::from_millis(300));
    let given_up = runtime.block_on(hasty.edge(&at).unwrap().settle(None));
    assert!(given_up.is_err(), "{given_up:?}");
    // A right that was taken back meanwhile is not good again after a restart.
    std::thread::sleep(Duration::from_secs(1));
    let released = runtime.block_on(operator.release(None));
    let is_done = released.as_ref().is_ok_and(|it| it.left_count == 0);
    assert!(!is_done, "{released:?}");
    edge.kill();
    for node in nodes {
        cluster.ok(["cluster", "resume", node]);
    }
    cluster.wait_for_leader();
    let edge = Edge::start(&cluster, &at);
    assert_ne!(ask(&right), Answer::Accepted);

    // What is left goes back.
    cluster.ok(["edge", "release", "--edge", &at]);
    assert_eq!(runtime.block_on(spent(&admin)), (7_514, 0));
    let status = cluster.json(["edge", "status", "--edge", &at]);
    assert_eq!(
        (&status["allowances"], &status["unpaid"]),
        (&0.into(), &0.into()),
        "{status}"
    );
    cluster.ok(["verify"]);
    drop(edge);
}

#[test]
fn verdicts_come_out_the_same_again_from_the_ledgers_events() {
    let (cluster, runtime) = prepared(1, "paris");
    let _within = runtime.enter();
    let way = as_client(&cluster, "admin");
    let admin = runtime.block_on(async { way.client().connect().await.unwrap() });
    runtime.block_on(prepare(&admin));
    let watching = ["--risk", "watch", "--address", "127.0.0.1:0"];
    let start = || {
        let mut command = command(&cluster, "paris");
        Edge::spawn(command.args(watching).args(["--trust", "client/admin"]))
    };
    let terms = Terms {
        amount_min: 2_000,
        ..Terms::new(ALICE.0, LEDGER, 2_000)
    };
    let pay = |edge: &EdgeClient, rounds: u128| {
        runtime.block_on(edge.allow(&terms)).unwrap();
        let mut ids = Vec::new();
        for round in 0..rounds {
            let payments: Vec<Transfer> = (0..20).map(|at| payment(1 + round * at % 7)).collect();
            let decisions = runtime.block_on(edge.authorise(&payments)).unwrap();
            let is_judged = |it: &Decision| it.answer == Answer::Accepted && it.verdict.len() == 32;
            assert!(decisions.iter().all(is_judged), "{decisions:?}");
            ids.extend(payments.iter().map(|it| it.id));
        }
        runtime.block_on(edge.release(None)).unwrap();
        ids
    };
    let edge = start();
    let paying = admin.edge(&edge.address).unwrap();
    let ids = pay(&paying, 10);
    // What becomes known later is learned from as well...
    let labelled = runtime
        .block_on(paying.label(&ids[..3], &ids[3..20]))
        .unwrap();
    assert_eq!((labelled.learned_count, labelled.unknown_count), (20, 0));
    let strange = cluster.run(["edge", "label", "99", "--edge", &edge.address]);
    let said = String::from_utf8_lossy(&strange.stderr).into_owned();
    assert!(said.contains("does not have 1 of them"), "{said}");
    // ...and what the ledger pays, because the edge has no funds for it.
    let large = admin.transfer().debit(ALICE).credit(SHOP);
    let large = large.amount(2_500_u128).ledger(LEDGER).code(1);
    let paid = runtime.block_on(paying.pay(&large)).unwrap();
    assert!(matches!(paid, Paid::ByTheLedger(outcome) if outcome.is_success()));
    let replay = |flags: &[&str]| {
        let mut command = command(&cluster, "paris");
        command.args(["--replay", "--risk", "watch"]).args(flags);
        let output = command.output().unwrap();
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        let [equal, labels] = ["equal", "labels"].map(|name| report[name].as_u64().unwrap());
        (output.status.success(), equal, labels)
    };
    // The edge tells the ledger what it was told, and looks once a second what the ledger has made.
    let begun = Instant::now();
    while replay(&[]) != (true, 201, 20) {
        assert!(
            begun.elapsed() < Duration::from_secs(20),
            "{:?}",
            replay(&[])
        );
    }
    // An edge that has lost its disk knows everything again, and goes on where it was.
    edge.kill();
    std::fs::remove_dir_all(cluster.path().join("edge-paris")).unwrap();
    let edge = start();
    pay(&admin.edge(&edge.address).unwrap(), 3);
    assert_eq!(replay(&[]), (true, 261, 20));
    // Another model does not reproduce them.
    let other = crate::manual::root().join("services/risk/tests/golden/lightgbm.onnx");
    let (is_same, equal, _) = replay(&["--model", other.to_str().unwrap()]);
    assert!(!is_same && equal < 261, "{equal}");
}
