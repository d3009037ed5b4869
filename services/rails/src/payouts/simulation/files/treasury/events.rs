//! What the banks and the customers do.

use super::*;

fn fee(cents: i64) -> Entry {
    Entry {
        mark: Mark::Fee,
        ..credit(-cents, "")
    }
}

impl Run {
    pub(super) async fn event(&mut self) {
        let account = self.random.pick(&[&MAIN, &PAY, &PAY, &PAY, &ABROAD]);
        match self.random.below(20) {
            0..7 => self.pay(account).await,
            7..11 => self.deposit(account),
            11..13 => self.give_back(),
            13..15 => {
                self.note("bank fees", account.name);
                self.banks[account.name].post(fee(150));
            }
            15 => self.debit(account),
            16 if self.random.one_in(2) => self.debit(&MAIN),
            _ => {}
        }
    }

    async fn pay(&mut self, account: &'static BankAccount) {
        let id = 1 + self.payouts.len() as u128;
        let payment = Payment {
            amount: self
                .random
                .pick(&[7_700, 90_000, 400_000, 400_000, 850_000]),
            rail: (!self.random.one_in(4)).then(|| self.random.pick(account.rails).to_owned()),
            ..self.company.setup.payment(account, id)
        };
        self.note("started payouts", (id, payment.amount, &payment.rail));
        self.payouts.insert(id, account);
        start(&self.company.world, id, payment).await;
    }

    fn deposit(&mut self, account: &BankAccount) {
        if self.company.setup.deposits.contains_key(account.name) {
            // A deposit with the amount of a move must not be taken for it.
            let cents = self.random.pick(&[2_000, 500_000, self.last_move_cents]);
            self.note("deposits", (account.name, cents));
            *self.deposited.entry(account.name).or_default() += cents;
            self.banks[account.name]
                .post(credit(cents, &format!("Top-up users:{}", account.wallet)));
        }
    }

    /// The bank that has paid a customer's payout, and its cents.
    pub(super) fn paid(&self, id: u128) -> Option<(&'static str, i64)> {
        let payee = format!("P{id}");
        ACCOUNTS.iter().find_map(|account| {
            Some((
                account.name,
                self.banks[account.name].paid.get(&payee)?.cents,
            ))
        })
    }

    fn give_back(&mut self) {
        let id = 1 + self.random.index(self.payouts.len().max(1)) as u128;
        if let Some((bank, _)) = self.paid(id) {
            self.note("customer returns", id);
            self.banks[bank].give_back(&format!("P{id}"));
        }
    }

    /// Takes most of the balance, as a tax office might.
    fn debit(&mut self, account: &BankAccount) {
        let cents = self.banks[account.name].balance * 9 / 10 - self.random.below(1_000) as i64;
        if cents > 10_000 && self.unbooked.insert((account.name, (-cents).into())) {
            self.note("unbooked debits", (account.name, cents));
            self.banks[account.name].post(credit(-cents, "Direct debit"));
        }
    }

    pub(super) fn collect(&mut self, account: &BankAccount) {
        for rail in account.rails {
            let files = lock(&self.company.directories).take(&[&format!("out/{rail}")]);
            for file in files {
                let (id, orders) = formats::read(&file);
                let mut route = Route::after_days(self.random.pick(&[0, 1]));
                (route.drops_text, route.drops_id) = (self.random.one_in(2), self.random.one_in(2));
                route.returned_less = self.fault(4).then(|| self.random.pick(&[0, 400]));
                route.recorded = Some(self.known_at(account.name, self.company.recorded_at(&id)));
                let listed = Vec::from_iter(
                    orders
                        .iter()
                        .map(|order| (&order.id, &order.payee, order.cents)),
                );
                self.note("files", (rail, &id, listed, route));
                self.received.insert(id);
                for order in self.banks.take(account.name, &file, route) {
                    if order.payee == order.id {
                        self.last_move_cents = order.cents;
                    }
                }
                for order in orders {
                    self.received.insert(order.id);
                    if *rail == "instant" && self.company.setup.instant_fee > 0 {
                        self.banks[account.name].post(fee(self.company.setup.instant_fee));
                    }
                }
            }
        }
    }

    fn deliver(&mut self, account: &str, report: String) {
        let path = format!("in/{account}/{:05}", self.history.len());
        self.history.push(format!("{path}: {report}"));
        lock(&self.company.directories)
            .files
            .insert(path, report.into());
    }

    pub(super) fn report_all(&mut self, account: &str) {
        self.banks[account].notify();
        for report in self.banks[account].reports() {
            self.deliver(account, report);
        }
    }

    pub(super) fn report(&mut self, account: &BankAccount) {
        if !self.is_faulty {
            return self.report_all(account.name);
        }
        if self.random.one_in(2) {
            self.banks[account.name].notify();
        }
        for _ in 0..self.random.pick(&[0, 0, 1, 2]) {
            if let Some(report) = self.banks[account.name].next_report() {
                self.deliver(account.name, report);
            }
        }
    }
}
