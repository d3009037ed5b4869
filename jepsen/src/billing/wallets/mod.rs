//! `--wallets`: in each round, 64 callers drain a new wallet while a sold grant expires and the wallet is briefly frozen.
//! That grant is then charged back.

mod caller;
mod check;

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use farthing_client::Ledger;
use farthing_client::billing::{
    Billing, CreditGrant, Leg, Money, Period, SpendingLimit, Transaction, WalletChange, wire,
};
use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};
use tokio::task::{JoinHandle, JoinSet};

use self::caller::Caller;
use self::check::{Call, Grant, Model};
use crate::hosts::{client, until};
use crate::nemesis::Field;

pub(crate) const LEDGER: u32 = 352;
pub(crate) const REQUIRED: [&str; 20] = [
    "wallets.split",
    "wallets.limited",
    "wallets.drained",
    "wallets.expired",
    "wallets.credit_refunded",
    "wallets.held_credit_spent",
    "wallets.incurred_above_limit",
    "wallets.debt",
    "wallets.settled_while_frozen",
    "wallets.charged_back_while_frozen",
    "wallets.suspended",
    "wallets.topped_up_while_frozen",
    "wallets.declined_while_frozen",
    "wallets.unusable_credit",
    "wallets.settled_below_hold",
    "wallets.settled_above_hold",
    "wallets.settled_after_hold",
    "wallets.shortfall",
    "wallets.shared",
    "wallets.share_refunded_in_part",
];
const CALLERS: u64 = 64;
const SUSPENSE: &str = "wallets:suspense";
const INCOME: &str = "wallets:income";
const HOUSE: &str = "wallets:house:main";
const HOUSE_PREFIX: &str = "wallets:house:";
const PROVIDER: &str = "wallets:provider";
/// It is never opened.
const MISSING: &str = "wallets:missing";
const SPENDER: &str = "agent";

#[derive(Debug)]
struct Round {
    wallet: String,
    opening: Model,
    calls: Vec<Call>,
}

pub(crate) struct Wallets {
    billing: Billing,
    task: JoinHandle<anyhow::Result<Vec<Round>>>,
}

impl Wallets {
    pub(crate) async fn start(field: &Arc<Field>, seed: u64) -> anyhow::Result<Self> {
        let client = client(
            field.cluster.nodes.iter().map(|node| node.direct),
            Duration::from_secs(5),
        )?;
        let ledgers = [Ledger::new(LEDGER, "ISK", 0)];
        until("cannot create the wallets ledger", || {
            client.create_ledgers(&ledgers)
        })
        .await?;
        let (billing, field) = (client.billing(), Arc::clone(field));
        for name in [HOUSE, PROVIDER, SUSPENSE, INCOME] {
            open(&billing, name, None).await?;
        }
        let task = tokio::spawn(async move {
            let (mut random, mut rounds) = (StdRng::seed_from_u64(seed), Vec::new());
            while !field.over.load(Ordering::Relaxed) {
                rounds.push(
                    round(
                        &client.billing(),
                        format!("wallets:{}", rounds.len()),
                        &mut random,
                    )
                    .await?,
                );
            }
            Ok(rounds)
        });
        Ok(Self { billing, task })
    }

    /// Saves the history to `path` and checks it.
    pub(crate) async fn finish(mut self, field: &Field, path: &Path) -> anyhow::Result<()> {
        let rounds = (&mut self.task).await??;
        std::fs::write(path, format!("{rounds:#?}"))?;
        let deadline = Instant::now() + Duration::from_secs(60);
        for Round {
            wallet,
            opening: mut model,
            calls,
        } in rounds
        {
            let sold = model.grants[0].free;
            let replayed = calls.iter().try_for_each(|call| {
                model
                    .apply(call)
                    .map_err(|finding| format!("{finding}: {call:?}"))
            });
            if let Err(finding) = replayed {
                field.violation(format!("{wallet}: {finding}"));
            } else {
                // The chargeback costs the customer what the grant has paid for.
                let expected = model.cash - (sold - model.grants[0].free);
                let cash = self.final_cash(&wallet, expected, deadline).await?;
                if cash != expected {
                    field.violation(format!("{wallet} has {cash} in cash, expected {expected}"));
                }
            }
            model.reached.iter().for_each(|point| field.reached(point));
        }
        Ok(())
    }

    /// The last sweep may still be ahead.
    async fn final_cash(
        &self,
        wallet: &str,
        expected: i64,
        deadline: Instant,
    ) -> anyhow::Result<i64> {
        loop {
            let view = until("cannot read a wallet", || self.billing.wallet(wallet)).await?;
            let cash = view.context("a wallet is missing")?.cash.parse()?;
            if cash == expected || Instant::now() > deadline {
                return Ok(cash);
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }
}

fn money(units: i64) -> anyhow::Result<Money> {
    Ok(units.to_string().parse()?)
}

async fn open(
    billing: &Billing,
    name: &str,
    overdraft_limit: Option<String>,
) -> anyhow::Result<()> {
    let account = wire::NewAccount {
        name: name.into(),
        ledger: LEDGER,
        overdraft_limit,
        ..Default::default()
    };
    until("cannot open an account", || {
        billing.open_account(account.clone())
    })
    .await
    .map(drop)
}

async fn round(billing: &Billing, wallet: String, random: &mut StdRng) -> anyhow::Result<Round> {
    let mut opening = Model {
        cash: 300,
        grants: [if random.random() { 300 } else { 9_000 }, 100].map(|free| Grant {
            free,
            ..Grant::default()
        }),
        room: [random.random_range(2_000..9_000), 150],
        ..Model::default()
    };
    open(billing, &wallet, Some("0".into())).await?;
    let top_up = Transaction::new(&wallet).leg(Leg::transfer(HOUSE, &wallet, money(opening.cash)?));
    until("cannot top up", || billing.transact(top_up.clone())).await?;
    let (key, limit) = (
        |name| format!("{wallet}:{name}"),
        SpendingLimit::per(Period::Lifetime),
    );
    let mut grant_ids = Vec::new();
    for change in [
        WalletChange::set_limit(key("own"), &wallet, money(opening.room[0])?, limit.clone()),
        WalletChange::set_limit(
            key("spender"),
            &wallet,
            money(opening.room[1])?,
            limit.spender(SPENDER),
        ),
        WalletChange::grant(
            key("lasting"),
            &wallet,
            CreditGrant::new(HOUSE, money(opening.grants[1].free)?)
                .payees([SUSPENSE, HOUSE_PREFIX]),
        ),
        WalletChange::grant(
            key("expiring"),
            &wallet,
            CreditGrant::new(HOUSE, money(opening.grants[0].free)?)
                .payee(HOUSE)
                .expires_in_s(1)
                .remainder_to(INCOME),
        ),
    ] {
        let result = until("cannot change a wallet", || {
            billing.change_wallet(change.clone())
        })
        .await?
        .result;
        opening.expires_at = result.timestamp + 1_000_000_000;
        grant_ids.extend(result.transfer_ids);
    }
    grant_ids.reverse();
    let callers: JoinSet<_> = (0..CALLERS)
        .map(|number| {
            Caller {
                billing: billing.clone(),
                wallet: wallet.clone(),
                grant_ids: grant_ids.clone(),
                number,
                random: StdRng::from_rng(random),
                calls: Vec::new(),
            }
            .run()
        })
        .collect();
    let mut calls = Vec::new();
    for own in callers.join_all().await {
        calls.extend(own?);
    }
    calls.sort_by_key(|call| call.time);
    let chargeback =
        Transaction::new(key("chargeback")).leg(Leg::refund_by_key(key("expiring")).incurred());
    until("cannot charge back", || {
        billing.transact(chargeback.clone())
    })
    .await?;
    Ok(Round {
        wallet,
        opening,
        calls,
    })
}
