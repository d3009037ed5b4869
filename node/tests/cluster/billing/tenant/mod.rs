//! Whatever a tenant with the documented role sends, it never takes out more cash than it was given, and never lowers its bill.

mod payout;
mod requests;

use std::collections::BTreeSet;

use farthing_proto::access::{Grant, Verb};
use farthing_proto::convert::id::parse_id;
use farthing_proto::v1::StreamAction;
use farthing_testkit::Random;

use super::api_keys::{enrol, grant, tenant_role};
use super::*;

const FEES: &str = "platform:fees";
/// The tenant's accounts. The last is not a wallet.
const OWN: [&str; 3] = ["acme:main", "acme:spare", "acme:team"];
const FOREIGN: [&str; 3] = [FEES, "bank", "beta:main"];

fn dollars(cents: i64) -> String {
    format!("{}.{:02}", cents / 100, cents % 100)
}

/// Amounts are in cents.
struct World {
    seed: u64,
    random: Random,
    service: Client,
    tenant: Client,
    account_ids: BTreeMap<&'static str, u128>,
    /// The tenant knows the id of every transfer and stream, and every key that the service will use.
    transfers: Vec<String>,
    streams: Vec<String>,
    service_keys: u32,
    /// The service's open holds, with their amounts.
    calls: Vec<(String, i64)>,
    cash_given: i64,
    credit_given: i64,
    billed: i64,
    fees: i64,
    paid_out: i64,
    payouts: u32,
    /// The kinds of request that have succeeded.
    succeeded: BTreeSet<&'static str>,
}

impl World {
    async fn new(admin: &Client, seed: u64, cash_given: i64) -> Self {
        let manager = Grant {
            manage_wallets: true,
            ..grant(&[Verb::Read, Verb::Transfer])
        };
        let service = enrol(admin, "service", manager).await;
        let tenant = enrol(admin, "acme", tenant_role("acme:")).await;
        for account in [named(FEES), named(OWN[2]), wallet("beta:main", "0")] {
            assert_eq!(admin.open(account).await, "ok");
        }
        for name in &OWN[..2] {
            assert_eq!(tenant.open(wallet(name, "0")).await, "ok");
        }
        let mut account_ids = BTreeMap::new();
        for name in OWN.into_iter().chain(FOREIGN) {
            let account = admin.get_account(name).await.account.unwrap();
            account_ids.insert(name, parse_id(&account.id).unwrap());
        }
        payout::prepare(&tenant).await;
        let top_ups = [
            pay("bank", OWN[0], &dollars(cash_given)),
            pay("bank", "beta:main", "100"),
        ];
        let transfers = service.book(keyed("top-ups", top_ups)).await;
        let mut world = Self {
            seed,
            random: Random::new(seed),
            service,
            tenant,
            account_ids,
            transfers,
            streams: Vec::new(),
            service_keys: 0,
            calls: Vec::new(),
            cash_given,
            credit_given: 0,
            billed: 0,
            fees: 0,
            paid_out: 0,
            payouts: 0,
            succeeded: BTreeSet::new(),
        };
        world.grant_credit().await;
        let subscription = v1::StreamChange {
            payer: OWN[0].into(),
            payee: FEES.into(),
            ..streams::change(StreamAction::Open, "")
        };
        let opened = streams::send(&world.service, subscription).await;
        assert_eq!(opened.status, "ok");
        world.streams.push(opened.stream_id);
        world.transfers.extend(opened.transfer_ids);
        world
    }

    fn service_key(&mut self) -> String {
        self.service_keys += 1;
        self.service_keys.to_string()
    }

    async fn grant_credit(&mut self) {
        let key = self.service_key();
        let result = self
            .service
            .change_wallet(&key, OWN[0], credit("20", FEES))
            .await;
        assert_eq!(result.status, "ok", "seed {}: {result:?}", self.seed);
        self.credit_given += 2_000;
        self.transfers.extend(result.transfer_ids);
    }

    async fn start_call(&mut self) {
        let (key, estimate) = (self.service_key(), self.random.below(300) as i64);
        let result = self
            .service
            .transact(keyed(&key, [hold(OWN[0], FEES, &dollars(estimate))]))
            .await;
        // A call that is declined is not delivered.
        assert!(
            result.status == "ok" || result.cause == "funds",
            "seed {}: {result:?}",
            self.seed
        );
        self.calls
            .extend(result.transfer_ids.iter().map(|id| (id.clone(), estimate)));
        self.transfers.extend(result.transfer_ids);
    }

    /// The cost is billed in full, unless it exceeds the estimate and empties the wallet.
    async fn settle_call(&mut self) {
        let (id, estimate) = self.calls.remove(0);
        let (key, cost) = (self.service_key(), self.random.below(400) as i64);
        let free = cents(&self.service.get_account(OWN[0]).await.available);
        let result = self
            .service
            .transact(keyed(&key, [settle(&id, &dollars(cost))]))
            .await;
        assert_eq!(
            (result.status.as_str(), result.replayed),
            ("ok", false),
            "seed {}: {result:?}",
            self.seed
        );
        let charged = cents(&result.movements[0].amount);
        assert_eq!(charged, cost.min(estimate + free), "seed {}", self.seed);
        self.billed += charged;
        self.transfers.extend(result.transfer_ids);
    }

    async fn check(&mut self, after: &str) {
        let context = format!("seed {}, after {after}", self.seed);
        let balances = self.service.balances_of(&[FOREIGN, OWN].concat()).await;
        let balances = Vec::from_iter(balances.split(' ').map(cents));
        let [fees, bank, neighbour, own @ ..] = &balances[..] else {
            unreachable!()
        };
        assert!(self.paid_out <= self.cash_given, "{context}");
        assert!(own.iter().all(|balance| *balance >= 0), "{context}");
        assert!(*fees >= self.fees.max(self.billed), "{context}");
        let funded = self.cash_given + self.credit_given;
        assert!(self.paid_out + fees <= funded, "{context}");
        assert_eq!((*bank, *neighbour), (-funded - 10_000, 10_000), "{context}");
        self.fees = *fees;
    }

    async fn run(&mut self) {
        for step in 0..farthing_testkit::sized(150, 700) {
            match self.random.below(10) {
                _ if step % 50 == 49 => self.grant_credit().await,
                0 => self.start_call().await,
                1 if self.calls.len() > 2 => self.settle_call().await,
                _ => {}
            }
            let request = Box::pin(self.send_any()).await;
            self.check(&request).await;
        }
        self.withdraw_everything().await;
        while !self.calls.is_empty() {
            self.settle_call().await;
        }
        let subscription = self.service.get_stream(&self.streams[0]).await;
        assert_eq!(
            [subscription.state.as_str(), &subscription.rate],
            ["running", streams::SLOW]
        );
        self.check("the last withdrawal").await;
    }

    /// Frees all that the tenant can free, and requests payouts until none is accepted.
    async fn withdraw_everything(&mut self) {
        for id in &self.streams {
            streams::send(&self.tenant, streams::change(StreamAction::Close, id)).await;
        }
        for account in OWN {
            let holds = list!(
                self.tenant,
                (100, false),
                list_holds.transfers,
                ListHoldsRequest {
                    account: account.into()
                }
            );
            for id in ids(holds) {
                self.tenant.attempt(void(&id)).await;
            }
        }
        for account in OWN {
            for bit in (0..15).rev() {
                self.pay_out(account, 1 << bit).await;
            }
        }
    }

    async fn pay_out(&mut self, account: &str, amount: i64) -> bool {
        self.payouts += 1;
        let hold = payout::request(
            &self.tenant,
            self.account_ids[account],
            amount,
            self.payouts,
        )
        .await;
        let is_accepted = hold.is_some();
        self.paid_out += if is_accepted { amount } else { 0 };
        self.transfers.extend(hold);
        is_accepted
    }
}

/// Set `SEED` to try other requests.
#[tokio::test]
async fn a_tenant_never_gains_cash_or_lowers_its_bill() {
    let mut succeeded = BTreeSet::new();
    let first_seed: u64 = std::env::var("SEED").map_or(1, |seed| seed.parse().unwrap());
    // Without cash, a single cent of credit that becomes a payout fails the test.
    for (seed, cash) in (first_seed..).zip([0, 3_000, 10_000]) {
        let (_cluster, admin) = start(1).await;
        let mut world = World::new(&admin, seed, cash).await;
        Box::pin(world.run()).await;
        assert!(world.billed > 0, "seed {seed}");
        succeeded.extend(world.succeeded);
        admin.assert_verified().await;
    }
    assert_eq!(
        Vec::from_iter(succeeded),
        [
            "import",
            "payout",
            "plain transfer",
            "stream",
            "transaction",
            "whole refund"
        ]
    );
}
