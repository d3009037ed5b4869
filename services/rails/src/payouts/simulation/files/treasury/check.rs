//! Gives the ledger's figures to the banks' checker, and checks that the product lists nothing as open at the end.

use super::company::WALLET_CENTS;
use super::*;

impl Run {
    pub(super) fn check_spendable(&mut self) {
        for account in ACCOUNTS {
            let cents = self.company.balance(account) - self.company.reserved(account);
            // The first is enough: it would repeat after every task.
            if self.violations.is_empty()
                && let Err(what) = self.banks[account.name].check_spendable(cents)
            {
                self.note("violations", (account.name, &what));
                self.violations.push(format!("{}: {what}", account.name));
            }
        }
    }

    pub(super) async fn is_idle(&self) -> bool {
        let company = &self.company;
        // A bank's charge replaces an order's fee in the poll after the one that books the order.
        for account in ACCOUNTS {
            let items = company.proof(account).await.in_transit;
            if items
                .iter()
                .any(|item| item.reason.starts_with("fees accrued"))
            {
                return false;
            }
        }
        self.banks.is_idle()
            && self.conversions.is_empty()
            && ACCOUNTS.iter().all(|account| {
                company.reserved(account) == 0 && company.world.balance(account.wallet).1 == 0
            })
            && company
                .treasury
                .journal()
                .await
                .unwrap()
                .moving()
                .next()
                .is_none()
    }

    async fn check_account(&self, account: &BankAccount) -> Vec<String> {
        let (name, world, proof) = (
            account.name,
            &self.company.world,
            self.company.proof(account).await,
        );
        let items = proof.in_transit.iter().chain(&proof.exceptions);
        let mut found = Vec::from_iter(
            items.map(|item| format!("{name}: the proof lists {}: {}", item.amount, item.reason)),
        );
        found.extend(proof.alert.map(|alert| format!("{name}: {alert}")));
        let payouts = self.payouts.iter().filter(|(_, payer)| payer.name == name);
        let paid: i64 = payouts.filter_map(|(id, _)| Some(self.paid(*id)?.1)).sum();
        let wallet = WALLET_CENTS + self.deposited.get(name).unwrap_or(&0) - paid;
        for (what, id, cents) in [
            ("the wallet", AccountId(account.wallet), -wallet),
            ("suspense", suspense::account(name, account.ledger), 0),
            (
                "the incoming account",
                books::incoming_account(name, account.ledger),
                0,
            ),
            (
                "the transit account",
                books::transit_account(account.ledger),
                0,
            ),
        ] {
            let (posted, pending) = world.balance(id.0);
            if (posted, pending) != (cents.into(), 0) {
                found.push(format!("{name}: {what} has net debits of {posted} and {pending} pending, expected {cents}"));
            }
        }
        found
    }

    pub(super) async fn check(mut self) -> Outcome {
        let balances =
            BTreeMap::from(ACCOUNTS.map(|account| (account.name, self.company.balance(account))));
        self.violations
            .extend(self.banks.violations(|name| balances[name]));
        for account in ACCOUNTS {
            self.violations.extend(self.check_account(account).await);
            for (what, count) in &self.banks[account.name].counts {
                *self.counts.entry(what).or_default() += count;
            }
        }
        let store = &self.company.world.ledger;
        let quarantined = quarantine::list_in(&**store).await.unwrap();
        self.violations.extend(
            quarantined
                .iter()
                .map(|file| format!("quarantined: {file:?}")),
        );
        farthing_rules::invariants::check_all(&lock(&store.state)).unwrap();
        if !self.violations.is_empty() && std::env::var_os("FARTHING_FILE_VERBOSE").is_some() {
            self.print().await;
        }
        (self.violations, self.counts)
    }

    async fn print(&self) {
        println!("{}", self.history.join("\n"));
        let moves = self.company.treasury.journal().await.unwrap().moves;
        moves.iter().for_each(|entry| println!("{entry:?}"));
        for id in self.payout_ids().await {
            if let Some(Payout { workflow, .. }) = self.company.world.payout(id).await {
                let codes = Vec::from_iter(workflow.history.iter().map(|note| &note.code));
                println!(
                    "payout {id:x} of {}: {} {codes:?}",
                    workflow.payment.amount,
                    workflow.phase.name()
                );
            }
        }
    }
}
