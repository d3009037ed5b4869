//! Commands that could double, misreport or reveal money.

use farthing_client::events::{CURSOR_NAMESPACE, Cursor};
use farthing_client::{Reason, RecordFlags, RecordItem, VERSION_ANY, format_id};
use farthing_rails::workflow::{Desk, books};
use farthing_treasury::{fx, queue};

use super::certificates::as_client;
use super::support::Cluster;

const PAY: &str = "transfer create --debit 1 --credit 2 --ledger 7 --code 1 --amount 100.00";

fn bank() -> Cluster {
    let cluster = Cluster::start_nodes(1, &[]);
    cluster.open_ledger("7", "EUR");
    for id in 1..=2 {
        cluster.ok(format!("account create --ledger 7 --code 1 --id {id}").split(' '));
    }
    cluster
}

/// The exit code and standard error.
fn run<'a>(cluster: &Cluster, words: impl IntoIterator<Item = &'a str>) -> (i32, String) {
    let output = cluster.run(words);
    (
        output.status.code().unwrap(),
        String::from_utf8(output.stderr).unwrap(),
    )
}

#[test]
fn a_changed_chain_fails_and_names_the_difference() {
    let cluster = bank();
    cluster.ok(format!("{PAY} --pending --id 9").split(' '));
    let chain = |second| {
        [
            "transfer",
            "chain",
            "id=1 debit=1 credit=2 ledger=7 code=1 amount=8",
            second,
        ]
    };
    cluster.ok(chain("id=2 post=9 amount=2"));
    for (second, field) in [
        ("id=2 post=9 amount=3", "amount"),
        ("id=2 post=9 amount=all", "amount"),
        ("id=2 void=9", "flags"),
        ("id=3 post=9 amount=2", "id"),
    ] {
        let (code, error) = run(&cluster, chain(second));
        assert_eq!(code, 1, "{second}");
        assert!(
            error.contains(&format!("transfer 2 has a different {field}")),
            "{error}"
        );
    }
    assert!(
        cluster
            .ok(chain("id=2 post=9 amount=2"))
            .contains("already applied")
    );
}

#[test]
fn a_decimal_id_of_32_digits_is_not_paid_again_as_hexadecimal() {
    let cluster = bank();
    let id: u128 = 20_261_230_000_000_000_000_000_000_000_001;
    cluster.ok(format!("{PAY} --id {id:#x}").split(' '));
    let (_, error) = run(&cluster, format!("{PAY} --id {id}").split(' '));
    assert!(error.contains("ambiguous"), "{error}");
    assert_eq!(
        cluster.json(["account", "get", "2"])[0]["credits_posted"],
        "100.00"
    );
    // Without such a conflict the digits keep their hexadecimal meaning.
    cluster.ok(format!("{PAY} --id {}", id + 1).split(' '));
    cluster.ok(format!("transfer get 0x{}", id + 1).split(' '));
}

#[test]
fn filters_include_their_last_day_and_zero_matches_nothing() {
    let cluster = bank();
    let timestamp = cluster.json(PAY.split(' '))[0]["timestamp"].to_string();
    let day = chrono::DateTime::from_timestamp_nanos(timestamp.trim_matches('"').parse().unwrap())
        .date_naive();
    let shows_it = |command: &str| cluster.ok(command.split(' ')).contains("100.00");
    for command in ["account sums 2", "account balances 2", "transfer list"] {
        assert!(
            shows_it(&format!("{command} --from {day} --to {day}")),
            "{command}"
        );
        assert!(
            !shows_it(&format!("{command} --to {}", day.pred_opt().unwrap())),
            "{command}"
        );
    }
    for command in [
        "transfer list --code 0",
        "transfer list --ledger 0",
        "account list --ledger 0",
    ] {
        assert!(!shows_it(command), "{command}");
    }
    let newest = tokio::runtime::Runtime::new().unwrap().block_on(async {
        let client = cluster.way().client().connect().await.unwrap();
        client.newest_sequence().await.unwrap()
    });
    assert!(shows_it(&format!("events tail --until {newest} --code 1")));
    assert!(!shows_it(&format!("events tail --until {newest} --code 0")));
}

#[test]
fn an_account_before_its_ledger_warns_about_the_scale() {
    let cluster = bank();
    for (ledger, warns) in [(7, false), (8, true)] {
        let (code, error) = run(
            &cluster,
            format!("account create --code 1 --ledger {ledger}").split(' '),
        );
        assert_eq!((code, error.contains("fixed at 0")), (0, warns), "{error}");
    }
}

#[test]
fn a_balancing_transfer_needs_read_access_to_the_balanced_account() {
    let cluster = bank();
    for (name, readable, allowed, denied) in [
        ("payer", 1, "debit", "credit"),
        ("payee", 2, "credit", "debit"),
    ] {
        cluster.ok(["cert", "client", name]);
        cluster.ok([
            "role",
            "set",
            name,
            "transfer",
            &format!("read accounts={readable}"),
        ]);
        cluster.ok(["role", "assign", &format!("client/{name}"), name]);
        let identity = cluster.path().join(format!("cluster/certs/client-{name}"));
        let balance = |side: &str| {
            let command = format!("{PAY} --pending --balancing-{side} --identity");
            run(&cluster, command.split(' ').chain(identity.to_str()))
        };
        let (code, error) = balance(allowed);
        assert_eq!(code, 0, "{error}");
        let (_, error) = balance(denied);
        assert!(
            error.contains(&format!("needs `read` for its {denied} account")),
            "{error}"
        );
    }
}

fn enrol(cluster: &Cluster, name: &str, grant: &str) {
    cluster.ok(["cert", "client", name]);
    cluster.ok(["role", "set", name, grant]);
    cluster.ok(["role", "assign", &format!("client/{name}"), name]);
}

#[test]
fn an_ordinary_role_cannot_touch_the_holds_and_accounts_of_payouts() {
    let cluster = bank();
    enrol(&cluster, "shop", "transfer,read,open_accounts");
    enrol(&cluster, "payouts", "transfer,read,settle");
    let run_as = |name: &str, command: &str| {
        let identity = cluster.path().join(format!("cluster/certs/client-{name}"));
        run(
            &cluster,
            command
                .split(' ')
                .chain(["--identity"])
                .chain(identity.to_str()),
        )
    };
    assert_eq!(run_as("shop", &format!("{PAY} --pending --id 8")).0, 0);
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let client = cluster.way().client().connect().await.unwrap();
        Desk::new(&client)
            .open_accounts("bank", 7, false)
            .await
            .unwrap();
    });
    cluster.ok("transfer create --debit 2 --credit 1 --amount 200.00".split(' '));
    let start =
        "payout create --id 9 --from 1 --amount 100.00 --currency EUR --to Payee --to-account 5";
    assert_eq!(run_as("payouts", start).0, 0);
    let mut commands = [
        "transfer create --void 9",
        "transfer create --void 9 --debit 1 --ledger 7",
        "transfer create --post 9 --amount 0",
        "account create --ledger 7 --code 60003",
    ]
    .map(String::from)
    .to_vec();
    let accounts = books::accounts("bank", 7, false)
        .into_iter()
        .map(|it| it.id);
    for id in accounts.chain([fx::position_account(7), queue::clearing_account(7)]) {
        let id = format_id(id.0);
        commands.push(PAY.replace("--debit 1", &format!("--debit {id}")));
        commands.push(PAY.replace("--credit 2", &format!("--credit {id}")));
    }
    for command in commands {
        let (_, error) = run_as("shop", &command);
        assert!(error.contains("need `settle`"), "{command}: {error}");
    }
    assert_eq!(run_as("shop", "transfer create --void 8").0, 0);
    assert_eq!(
        cluster.json(["account", "get", "1"])[0]["debits_pending"],
        "100.00"
    );
    assert_eq!(run_as("payouts", "payout cancel 9").0, 0);
}

#[test]
fn a_consumer_cannot_move_the_cursor_of_another() {
    let cluster = Cluster::start_nodes(1, &[]);
    enrol(&cluster, "shop", "follow ledgers=7");
    enrol(&cluster, "books", "follow");
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let connect = async |name| as_client(&cluster, name).client().connect().await.unwrap();
        let (admin, shop, books) = (
            connect("admin").await,
            connect("shop").await,
            connect("books").await,
        );
        let save = async |client, name| {
            Cursor::open(client, name)
                .await
                .unwrap()
                .claim(1)
                .await
                .map_err(|it| it.reason())
        };
        let denied = Err(Some(Reason::PermissionDenied));
        assert_eq!(save(&shop, "sink/webhook").await, denied);
        // Checked before the next refusal: the audit log keeps only the latest reason for each caller and call.
        cluster.wait_for("the audit record", |_| {
            cluster.ok(["audit", "--refused"]).contains("sink/webhook")
        });
        for (client, name, expected) in [
            (&admin, "sink/webhook", Ok(())),
            (&shop, "sink/webhook", denied),
            (&books, "sink/webhook", denied),
            (&shop, "sink/shop-orders", Ok(())),
            (&shop, "orders", Ok(())),
            (&books, "orders", denied),
            (&admin, "orders", Ok(())),
            (&shop, "orders", Ok(())),
        ] {
            assert_eq!(save(client, name).await, expected, "{name}");
        }
        for key in [
            "owners/orders",
            "cursor/orders",
            "target/orders",
            "resume/orders",
        ] {
            let delete = RecordItem {
                operation_id: 1,
                expected_version: VERSION_ANY,
                namespace: CURSOR_NAMESPACE,
                flags: RecordFlags::DELETE,
                reserved: 0,
                key: key.as_bytes(),
                value: &[],
            };
            assert_eq!(
                books
                    .write_records(&[delete])
                    .await
                    .map(drop)
                    .map_err(|it| it.reason()),
                denied
            );
        }
        cluster.ok(["role", "cursor", "orders", "client/books"]);
        assert_eq!(save(&books, "orders").await, Ok(()));
        assert_eq!(save(&shop, "orders").await, denied);
    });
}
