//! Payments over a bank that is not ours: it pays, refuses, and gives money back days later.

use farthing_rails::calendar::Calendar;
use farthing_rails::http::Endpoint;
use farthing_rails::http::bank::BankConfig;
use farthing_rails::iso20022::adapter::CreditTransferBank;

use super::*;
use crate::python::MockBank;

/// Monday, 5 October 2026, 09:00 UTC, as in the bank.
const NOW: u64 = 1_791_190_800_000_000_000;
const DAY_NS: u64 = 86_400_000_000_000;
const OPEN: &str = "NL14MOCK0000000002";
const CLOSED: &str = "NL84MOCK0000000003";

const RAILS: &str = "
[[rail]]
name = \"bank\"
adapter = \"instant\"
calendar = { finality = { business_days = 5 } }
currencies.EUR = { amount_max = 10_000_00, fee = [{ fixed = 20 }] }
";

fn worker(client: &Client, bank: &MockBank, clock: &Arc<Clock>) -> tokio::task::JoinHandle<()> {
    let config = BankConfig::of_mock(Endpoint::new(bank.url()));
    let adapter = CreditTransferBank::new(config, Calendar::default()).unwrap();
    let adapters = BTreeMap::from([("bank".to_owned(), Arc::new(adapter) as Arc<dyn Adapter>)]);
    let config = config_of(Registry::load(RAILS).unwrap(), adapters, clock, 1);
    let worker = Worker::new(client, config);
    tokio::spawn(async move {
        worker.run(std::future::pending()).await.unwrap();
    })
}

#[test]
fn a_bank_pays_refuses_and_gives_back() {
    let cluster = Cluster::start_nodes(1, &[]);
    let bank = MockBank::start(&[]);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let client = cluster.way().client().connect().await.unwrap();
        let desk = Desk::new(&client);
        prepare(&client, &desk, &["bank"]).await;
        let clock = Arc::new(Clock::of_another_day(NOW, 1));
        let working = worker(&client, &bank, &clock);
        let pay = async |to: &str, amount| {
            let mut payment = payment(amount, 3_600);
            payment.debtor.account = "NL41MOCK0000000001".to_owned();
            payment.creditor.account = to.to_owned();
            for party in [&mut payment.debtor, &mut payment.creditor] {
                party.bank = "MOCKNL2A".to_owned();
            }
            let id = ids::new();
            desk.start(id, &payment, clock.now()).await.unwrap();
            id
        };
        until(&desk, pay(OPEN, 1_000).await, "paid").await;
        let refused = until(&desk, pay(CLOSED, 5_000).await, "failed").await;
        assert_eq!(
            refused.history.len(),
            1,
            "nothing is tried twice at a closed account"
        );
        assert_eq!(refused.history[0].class, Class::InvalidDestination);
        assert_eq!(refused.history[0].code, "AC04");
        assert_eq!(paid_out(&client).await, 1_000 * 100);

        let later = r#"{"behaviour": "return-later", "parameters": {"days": 3, "reason": "MD07"}}"#;
        bank.control("PATCH", "/_mock/accounts/ACME", later);
        let returned = pay(OPEN, 2_000).await;
        until(&desk, returned, "paid").await;
        assert_eq!(paid_out(&client).await, 3_000 * 100);
        working.abort();

        bank.control("POST", "/_mock/advance?days=4", "");
        let clock = Arc::new(Clock::of_another_day(NOW + 4 * DAY_NS, 1));
        let working = worker(&client, &bank, &clock);
        let found = until(&desk, returned, "returned").await;
        assert_eq!(found.history.last().unwrap().code, "MD07");
        assert_eq!(paid_out(&client).await, 1_000 * 100, "the money is back");
        working.abort();
    });
}
