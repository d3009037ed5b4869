//! Accounts of customers and shops, what is reserved for the edges, and whether it all comes out right.

use farthing_client::edge::{EdgeClient, Terms};
use farthing_client::{Client, Error, ITEMS_MAX};
use farthing_ledger::{Account, AccountFlags, AccountId, Ledger, Transfer, TransferId};
use tokio::task::JoinSet;

use super::super::books::all_made;
use super::super::payments::{Payment, Payments, SCALE};
use super::report::Tally;
use crate::connect::failure;
use crate::failure::{Code, Failure};

const LEDGER: u32 = 840;
const CURRENCY: &str = "USD";
const CODE: u16 = 1;
const BANK: AccountId = AccountId(1);
/// Numbers of customers and shops are counted from here.
const CUSTOMERS: u128 = 1_000_000;
const SHOPS: u128 = 2_000_000;
/// Everybody has so much more than they need, in cents.
const SPARE: u64 = 100_000;
/// Allowances that are asked for at a time.
const AT_A_TIME: usize = 128;

/// Who has accounts.
#[derive(Debug)]
pub(super) struct Accounts {
    /// What each customer spends if all payments are made.
    spends: Vec<u64>,
    shops: usize,
}

impl Accounts {
    /// Opens them all, and gives the customers their funds.
    pub(super) async fn open(client: &Client, payments: &Payments) -> Result<Self, Failure> {
        let mut spends = vec![0_u64; payments.customers];
        for payment in &payments.all {
            spends[payment.customer as usize] += payment.amount;
        }
        let ledgers = [Ledger::new(LEDGER, CURRENCY, SCALE)];
        let made = client.create_ledgers(&ledgers).await.map_err(failure)?;
        all_made(made.iter().map(|outcome| outcome.is_success()))?;
        let account = |id, flags| Account {
            id,
            ledger: LEDGER,
            code: CODE,
            flags,
            ..Account::default()
        };
        let limited = AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS;
        let customers = (0..payments.customers).map(|it| account(customer(it), limited));
        let shops = (0..payments.shops).map(|it| account(shop(it), AccountFlags::default()));
        let bank = std::iter::once(account(BANK, AccountFlags::default()));
        let accounts: Vec<Account> = bank.chain(customers).chain(shops).collect();
        for accounts in accounts.chunks(ITEMS_MAX) {
            let made = client.create_accounts(accounts.to_vec()).await;
            all_made(made.map_err(failure)?.iter().map(|it| it.is_success()))?;
        }
        let funds = spends.iter().enumerate().map(|(number, spends)| Transfer {
            id: TransferId(farthing_client::ids::new()),
            debit_account_id: BANK,
            credit_account_id: customer(number),
            // Twice: what is reserved for an edge is not there for whoever asks the ledger itself.
            amount: u128::from(2 * spends + SPARE),
            ledger: LEDGER,
            code: CODE,
            ..Transfer::default()
        });
        let funds: Vec<Transfer> = funds.collect();
        for funds in funds.chunks(ITEMS_MAX) {
            let made = client.create_transfers(funds.to_vec()).await;
            all_made(made.map_err(failure)?.iter().map(|it| it.is_success()))?;
        }
        Ok(Self {
            spends,
            shops: payments.shops,
        })
    }

    /// Has funds of these customers reserved for an edge.
    pub(super) async fn reserve(
        &self,
        edge: &EdgeClient,
        customers: impl Iterator<Item = usize>,
    ) -> Result<(), Failure> {
        let mut asked = JoinSet::<Result<(), Error>>::new();
        let ended = |ended: Option<Result<Result<(), Error>, tokio::task::JoinError>>| match ended {
            None | Some(Ok(Ok(()))) => Ok(()),
            Some(Ok(Err(error))) => Err(failure(error)),
            Some(Err(error)) => Err(Failure::new(Code::Internal, "cannot reserve").because(error)),
        };
        for number in customers {
            // As much as there may ever be: how much of it is reserved follows from what is spent.
            let max = u128::from(self.spends[number] + SPARE);
            // Card holders pay too seldom for a reservation to follow, and they must be able to pay during the partition.
            let terms = Terms {
                amount_min: max / 4,
                ..Terms::new(customer(number).0, LEDGER, max)
            };
            let edge = edge.clone();
            asked.spawn(async move { edge.allow(&terms).await.map(drop) });
            if asked.len() >= AT_A_TIME {
                ended(asked.join_next().await)?;
            }
        }
        while let Some(next) = asked.join_next().await {
            ended(Some(next))?;
        }
        Ok(())
    }

    /// A payment as the ledger takes it.
    pub(super) fn transfer(&self, payment: &Payment) -> Transfer {
        Transfer {
            id: TransferId(farthing_client::ids::new()),
            debit_account_id: customer(payment.customer as usize),
            credit_account_id: shop(payment.shop as usize),
            amount: u128::from(payment.amount),
            user_data_64: payment.time_ns,
            ledger: LEDGER,
            code: CODE,
            ..Transfer::default()
        }
    }

    /// What does not agree between the ledger and those who paid, in words.
    pub(super) async fn differences(
        &self,
        client: &Client,
        tally: &Tally,
    ) -> Result<Vec<String>, Failure> {
        let paid = tally.paid();
        let all: Vec<AccountId> = (0..self.spends.len())
            .map(customer)
            .chain((0..self.shops).map(shop))
            .collect();
        let (mut wrong, mut earned) = (Vec::new(), 0);
        let mut number = 0;
        for ids in all.chunks(ITEMS_MAX) {
            let found = client.lookup_accounts(ids).await.map_err(failure)?;
            for account in found {
                let account = account.unwrap_or_default();
                match paid.get(number) {
                    Some(paid) if account.debits_posted != *paid || account.debits_pending != 0 => {
                        wrong.push(format!(
                            "customer {number} paid {paid}, but the ledger shows {} and {} reserved",
                            account.debits_posted, account.debits_pending
                        ));
                    }
                    Some(_) => {}
                    None => earned += account.credits_posted,
                }
                number += 1;
            }
        }
        let sum: u128 = paid.iter().sum();
        if earned != sum {
            wrong.push(format!(
                "customers have paid {sum}, and shops were paid {earned}"
            ));
        }
        wrong.truncate(5);
        Ok(wrong)
    }
}

fn customer(number: usize) -> AccountId {
    AccountId(CUSTOMERS + number as u128)
}

fn shop(number: usize) -> AccountId {
    AccountId(SHOPS + number as u128)
}
