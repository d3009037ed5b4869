//! Writes a checked file, in an order that a later run can resume at any point.

use farthing_client::billing::{
    AccountUpdate, CreditGrant, ItemResult, Leg, Money, NewAccount, SpendingLimit, Transaction,
    WalletChange,
};
use farthing_client::{Client, Error, format_id, ids};

use super::BATCH_ROWS;
use super::booked;
use super::check::Checked;
use super::columns::{BALANCE, CREDIT, limit_names};
use super::report::Summary;
use super::row::Row;
use crate::connect::{failure, patiently};
use crate::failure::{Code, Failure};

impl Checked {
    /// Books what is missing, and reads all rows back. [`Summary::failure`] says whether the sums agree.
    ///
    /// # Errors
    /// The first write that is refused or declined. Earlier writes stay, and a later run resumes.
    pub async fn book(&self, client: &Client) -> Result<Summary, Failure> {
        let (billing, options) = (&client.billing(), &self.options);
        let (ledger, opening) = (options.plan.ledger, options.opening_account.as_str());
        if self.opening.is_none() {
            let account = NewAccount::named(opening, ledger);
            let call = || billing.open_account(account.clone());
            let opened = patiently(options.timeout, |_| {}, call).await;
            opened.map_err(|failure| stopped(format!("cannot open {opening}"), failure))?;
        }

        let missing = self.new_rows().filter(|(_, account)| account.is_none());
        let wallets = missing.map(|(row, _)| {
            let overdraft_limit = self.money(row.overdraft_limit.unwrap_or(0));
            let wallet = NewAccount::named(&row.account, ledger).overdraft_limit(overdraft_limit);
            (row, wallet)
        });
        self.send("open", wallets, |items| billing.open_accounts(items))
            .await?;

        // These precede the balance, so a repeat of the import never undoes a later change.
        let existing = self.new_rows().filter(|(_, account)| account.is_some());
        let updates = existing.filter_map(|(row, _)| {
            let overdraft_limit = self.money(row.overdraft_limit?);
            let update = AccountUpdate::new(format_id(ids::new()), &row.account);
            Some((row, update.overdraft_limit(overdraft_limit)))
        });
        let update = |items| billing.update_accounts(items);
        self.send("set the overdraft limit of", updates, update)
            .await?;

        // Debts are first, so a role that may not record them stops the import before any money moves.
        for is_debt in [true, false] {
            let rows = self.new_rows().map(|(row, _)| row);
            let rows = rows.filter(|row| (row.balance < 0) == is_debt);
            let transactions = rows.map(|row| (row, self.transaction(row)));
            let transact = |items| billing.create_transactions(items);
            self.send("book the balance of", transactions, transact)
                .await?;
        }

        let grants = self.new_credit().map(|(row, credit)| {
            let mut grant =
                CreditGrant::new(opening, self.money(credit.amount)).payees(&credit.payees);
            if let Some(ns) = credit.expires_at_ns {
                grant = grant.expires_at(ns);
            }
            let change = WalletChange::grant(row.key(CREDIT), &row.account, grant);
            (row, change.description("Opening credit"))
        });
        let change = |items| billing.change_wallets(items);
        self.send("grant the credit of", grants, change).await?;

        // Limits are last, so they do not count the debt. Their keys cannot be looked up, and a repeat changes nothing.
        let limits = self.kept_rows().flat_map(|(row, _)| {
            row.limits.iter().map(move |limit| {
                let mut terms = SpendingLimit::per(limit.period);
                if let Some(spent) = limit.spent {
                    terms = terms.spent(self.money(spent));
                }
                let key = row.key(limit_names(limit.period)[0]);
                let amount = self.money(limit.amount);
                (
                    row,
                    WalletChange::set_limit(key, &row.account, amount, terms),
                )
            })
        });
        self.send("set a limit of", limits, change).await?;

        let booked = booked::read(client, options, &self.file.rows).await?;
        let opening = booked::accounts(client, options, &[opening]).await?;
        Ok(self.summary(&booked, opening.iter().flatten().next(), false))
    }

    fn money(&self, units: i128) -> Money {
        Money::from_minor_units(units.unsigned_abs(), self.options.plan.scale)
    }

    fn transaction(&self, row: &Row) -> Transaction {
        let (opening, amount) = (&self.options.opening_account, self.money(row.balance));
        let leg = if row.balance < 0 {
            let debt = Leg::transfer(&row.account, opening, amount);
            debt.incurred().cash_only()
        } else {
            Leg::transfer(opening, &row.account, amount)
        };
        let mut transaction = Transaction::new(row.key(BALANCE)).leg(leg);
        for (name, value) in row.values(&self.options) {
            transaction = transaction.metadata(name, value);
        }
        transaction.description("Opening balance")
    }

    /// Sends one batch after another, and stops after a batch with an item that was not applied.
    async fn send<'a, I: Clone, T, F>(
        &self,
        action: &str,
        mut items: impl Iterator<Item = (&'a Row, I)>,
        call: impl Fn(Vec<I>) -> F,
    ) -> Result<(), Failure>
    where
        F: Future<Output = Result<Vec<ItemResult<T>>, Error>>,
    {
        loop {
            let (rows, batch): (Vec<_>, Vec<_>) = items.by_ref().take(BATCH_ROWS).unzip();
            if rows.is_empty() {
                return Ok(());
            }
            let results = patiently(self.options.timeout, |_| {}, || call(batch.clone())).await;
            let results =
                results.map_err(|failure| stopped("the import stopped".into(), failure))?;
            for (row, result) in rows.into_iter().zip(results) {
                let cause = match result {
                    Ok(_) => continue,
                    Err(Error::Declined { status, .. }) => Failure::new(Code::ItemRefused, status),
                    Err(error) => failure(error),
                };
                let what = format!("line {}: cannot {action} {}", row.line, row.account);
                return Err(stopped(what, cause));
            }
        }
    }
}

fn stopped(what: String, mut failure: Failure) -> Failure {
    failure.what = format!("{what}: {}", failure.what);
    failure.advise("fix the cause and run the import again; it books only what is missing")
}
