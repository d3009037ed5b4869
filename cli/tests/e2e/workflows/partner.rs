//! Payments into another ledger, where a partner keeps an account for us.

use farthing_client::{AccountFlags, format_id};
use farthing_rails::order::Order;
use farthing_rails::private::PrivateRail;

use super::*;

/// The partner's ledger; here it is kept by the same nodes.
const PARTNER: u32 = 10_978;
const OURS: AccountId = AccountId(500);
const PAYEE: AccountId = AccountId(501);

async fn open(client: &Client) {
    let ledger = Ledger::new(PARTNER, "EUR", 2);
    client.create_ledgers(&[ledger]).await.unwrap();
    let account = |id, flags| Account {
        id,
        ledger: PARTNER,
        code: 1,
        flags,
        ..Account::default()
    };
    let limited = AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS;
    let accounts = vec![
        account(OURS, limited),
        account(PAYEE, AccountFlags::default()),
    ];
    client.create_accounts(accounts).await.unwrap();
    let funds = Transfer {
        id: TransferId(ids::new()),
        debit_account_id: PAYEE,
        credit_account_id: OURS,
        amount: 10_000,
        ledger: PARTNER,
        code: 1,
        ..Transfer::default()
    };
    assert!(client.create_transfers(vec![funds]).await.unwrap()[0].is_success());
}

#[test]
fn a_partner_is_paid_and_a_late_order_cannot_arrive() {
    let cluster = Cluster::start_nodes(1, &[]);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let client = cluster.way().client().connect().await.unwrap();
        let desk = Desk::new(&client);
        prepare(&client, &desk, &["partner"]).await;
        open(&client).await;
        // The partner lets us do what we have to.
        cluster.ok(["cert", "client", "us"]);
        let rights = [
            "transfer ledgers=10978 accounts=500",
            "read ledgers=10978 accounts=500",
        ];
        cluster.ok(["role", "set", "us", rights[0], rights[1]]);
        cluster.ok(["role", "assign", "client/us", "us"]);
        let us = crate::e2e::certificates::as_client(&cluster, "us");
        let us = us.client().connect().await.unwrap();
        let rail = Arc::new(PrivateRail::new(us, OURS, 1));
        let rails = "[[rail]]\nname = \"partner\"\nadapter = \"private\"\ncurrencies.EUR = { amount_max = 1000000 }\n";
        let adapters = BTreeMap::from([("partner".to_owned(), Arc::clone(&rail) as Arc<dyn Adapter>)]);
        let clock = Arc::new(Clock::of_another_day(START, 1));
        let config = config_of(Registry::load(rails).unwrap(), adapters, &clock, 1);
        let working = tokio::spawn(Worker::new(&client, config).run(std::future::pending()));

        let mut paid = payment(4_000, 600);
        paid.creditor.account = format_id(PAYEE.0);
        let id = ids::new();
        desk.start(id, &paid, clock.now()).await.unwrap();
        until(&desk, id, "paid").await;
        assert_eq!(paid_out(&client).await, 4_000 * 100);
        // 100.00 went there, and 40.00 came.
        assert_eq!(balance(&client, PAYEE).await, 10_000 - 4_000);
        working.abort();

        let order = Order {
            id: ids::new(),
            currency: paid.currency,
            amount: 1_000,
            debtor: paid.debtor.clone(),
            creditor: paid.creditor.clone(),
            remittance: String::new(),
            valid_until: START,
        };
        assert_eq!(rail.ask(&order, START).await, Ok(Standing::Never));
        let dead = rail.ask(&order, START + 1).await;
        assert!(matches!(dead, Ok(Standing::Refused(_))), "{dead:?}");
        // Whoever woke up late sends it now.
        let late = rail.send(&order, START).await;
        assert!(matches!(late, Ok(Standing::Refused(_))), "{late:?}");
        assert_eq!(balance(&client, PAYEE).await, 10_000 - 4_000);
        let lacks = Order {
            id: ids::new(),
            amount: 99_999,
            ..order
        };
        let Ok(Standing::Refused(failure)) = rail.send(&lacks, START).await else {
            panic!("nobody pays more than is there");
        };
        assert_eq!(failure.class, Class::InsufficientFunds);
    });
}
