//! `--wallets`: in each round, 64 callers drain a new wallet while one of its grants expires.

mod check;

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use anyhow::Context as _;
use farthing_client::Ledger;
use farthing_client::billing::{
    Billing, CreditGrant, Decision, Leg, Money, Period, SpendingLimit, Transaction, WalletChange,
    wire,
};
use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};
use tokio::task::{JoinHandle, JoinSet};

use self::check::{Action, Call, Model};
use crate::hosts::{client, until};
use crate::nemesis::Field;

pub(crate) const LEDGER: u32 = 352;
pub(crate) const REQUIRED: [&str; 5] = [
    "wallets.split",
    "wallets.limited",
    "wallets.drained",
    "wallets.expired",
    "wallets.credit_refunded",
];
const CALLERS: u64 = 64;
const CALLS: usize = 12;
const HOUSE: &str = "wallets:house";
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
        until("cannot raise the feature level", || {
            client.raise_feature_level(3)
        })
        .await?;
        let ledgers = [Ledger::new(LEDGER, "ISK", 0)];
        until("cannot create the wallets ledger", || {
            client.create_ledgers(&ledgers)
        })
        .await?;
        let (billing, field) = (client.billing(), Arc::clone(field));
        open(&billing, HOUSE, None).await?;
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
    pub(crate) async fn finish(self, field: &Field, path: &Path) -> anyhow::Result<()> {
        let rounds = self.task.await??;
        std::fs::write(path, format!("{rounds:#?}"))?;
        for Round {
            wallet,
            opening: mut model,
            calls,
        } in rounds
        {
            let view = until("cannot read a wallet", || self.billing.wallet(&wallet))
                .await?
                .context("a wallet is missing")?;
            let replayed = calls.iter().try_for_each(|call| {
                model
                    .apply(call)
                    .map_err(|finding| format!("{finding}: {call:?}"))
            });
            if let Err(finding) = replayed {
                field.violation(format!("{wallet}: {finding}"));
            } else if view.cash != model.cash.to_string() {
                field.violation(format!(
                    "{wallet} has {} in cash, expected {}",
                    view.cash, model.cash
                ));
            }
            model.reached.iter().for_each(|point| field.reached(point));
        }
        Ok(())
    }
}

fn money(units: u64) -> anyhow::Result<Money> {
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
        credit: [if random.random() { 300 } else { 9_000 }, 100],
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
            CreditGrant::new(HOUSE, money(opening.credit[1])?),
        ),
        WalletChange::grant(
            key("expiring"),
            &wallet,
            CreditGrant::new(HOUSE, money(opening.credit[0])?).expires_in_s(1),
        ),
    ] {
        opening.expires_at = until("cannot change a wallet", || {
            billing.change_wallet(change.clone())
        })
        .await?
        .timestamp
            + 1_000_000_000;
    }
    let callers: JoinSet<_> = (0..CALLERS)
        .map(|number| {
            caller(
                billing.clone(),
                wallet.clone(),
                number,
                StdRng::from_rng(random),
            )
        })
        .collect();
    let mut calls = Vec::new();
    for own in callers.join_all().await {
        calls.extend(own?);
    }
    calls.sort_by_key(|call| call.time);
    Ok(Round {
        wallet,
        opening,
        calls,
    })
}

/// Resends each request until it has a result.
async fn caller(
    billing: Billing,
    wallet: String,
    number: u64,
    mut random: StdRng,
) -> anyhow::Result<Vec<Call>> {
    let (mut calls, mut paid) = (Vec::new(), Vec::<(u64, String)>::new());
    for step in 0..CALLS {
        tokio::time::sleep(Duration::from_millis(random.random_range(0..250))).await;
        let transaction = Transaction::new(format!("{wallet}:{number}:{step}")).include_balances();
        let (amount, by_spender, cash_only) = (
            random.random_range(1..=20),
            random.random_ratio(1, 4),
            random.random_ratio(1, 8),
        );
        let (action, transaction) = match paid.pop_if(|_| random.random_ratio(1, 5)) {
            Some((time, id)) => (
                Action::Refund { of: time },
                transaction.leg(Leg::refund(id)),
            ),
            None => {
                let leg = Leg::transfer(&wallet, HOUSE, money(amount)?);
                let transaction = transaction
                    .spender(if by_spender { SPENDER } else { "" })
                    .leg(if cash_only { leg.cash_only() } else { leg });
                (
                    Action::Charge {
                        amount,
                        by_spender,
                        cash_only,
                    },
                    transaction,
                )
            }
        };
        let result = match until("a charge got no result", || {
            billing.decide(transaction.clone())
        })
        .await?
        {
            Decision::Applied(applied) => applied.result,
            Decision::Declined(result) => result,
        };
        if let (Action::Charge { .. }, [id]) = (action, &result.transfer_ids[..]) {
            paid.push((result.timestamp, id.clone()));
        }
        let draw = result
            .movements
            .first()
            .and_then(|movement| movement.draw.as_ref());
        let credit = draw.map_or(Ok(0), |draw| draw.credit_amount.parse())?;
        calls.push(Call {
            action,
            time: result.timestamp,
            status: result.status,
            credit,
        });
    }
    Ok(calls)
}
