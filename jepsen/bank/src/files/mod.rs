//! A bank that exchanges files. It detects no duplicates, and reports late, twice and out of order. It can also make mistakes:
//! it debits twice, reverses, books again, nets fees and reuses references.

mod banks;
mod cover;
pub mod formats;

use std::collections::{BTreeMap, BTreeSet};

use rand::rngs::SmallRng;
use rand::{Rng as _, SeedableRng as _};

pub use self::banks::{Banks, Route};
pub use self::cover::Knowledge;
use self::cover::{Cover, News};
use self::formats::{Entry, Mark, Order, Writer};

/// One account at the bank.
#[derive(Debug)]
pub struct FileBank {
    /// Nacha and BAI2 instead of ISO 20022.
    pub is_ach: bool,
    /// The probability that it gets an entry wrong.
    pub mistakes: f64,
    /// The probability that it rejects an ISO 20022 order.
    pub rejections: f64,
    /// As one of [`Banks`], it writes no statement at weekends, and dates those days' entries Monday.
    pub closes_at_weekends: bool,
    /// It debits each order, instead of a file's total.
    pub itemises: bool,
    /// Our balance, in cents.
    pub balance: i64,
    /// The business day, in days since 1970.
    pub day: i64,
    /// The orders that it accepted and has not returned, by payee.
    pub paid: BTreeMap<String, Order>,
    /// What happened, and how often.
    pub counts: BTreeMap<&'static str, u64>,
    /// Payees that we asked it to pay while it had paid them.
    paid_twice: BTreeSet<String>,
    /// Notifications and statements give an entry different references.
    renumbers: bool,
    entries: Vec<Entry>,
    notified: usize,
    tomorrow: Vec<Entry>,
    mail: Vec<(String, News)>,
    writer: Writer,
    cover: Cover,
    references: u64,
    random: SmallRng,
}

impl FileBank {
    /// The seed also chooses how it reports.
    pub fn new(seed: u64, is_ach: bool, day: i64, balance: i64) -> Self {
        let mut random = SmallRng::seed_from_u64(seed);
        Self {
            is_ach,
            mistakes: 0.0,
            rejections: 0.15,
            closes_at_weekends: false,
            itemises: random.random(),
            balance,
            day,
            paid: BTreeMap::new(),
            counts: BTreeMap::new(),
            paid_twice: BTreeSet::new(),
            renumbers: random.random(),
            entries: Vec::new(),
            notified: 0,
            tomorrow: Vec::new(),
            mail: Vec::new(),
            writer: Writer::default(),
            cover: Cover::new(balance),
            references: 0,
            random,
        }
    }

    /// Sets the account number and the currency, which must have two decimals.
    #[must_use]
    pub fn with_account(mut self, number: &str, currency: &str) -> Self {
        self.writer.account = number.to_owned();
        self.writer.currency = Some(currency.to_owned());
        self
    }

    /// Sets the reason code of its ISO 20022 returns. The default is MD07.
    #[must_use]
    pub fn with_return_code(mut self, code: &'static str) -> Self {
        self.writer.return_code = code;
        self
    }

    fn count(&mut self, what: &'static str) {
        *self.counts.entry(what).or_default() += 1;
    }

    /// Books an entry today, exactly as given. It gets a reference if it has none.
    pub fn post(&mut self, mut entry: Entry) {
        if entry.reference.is_empty() {
            self.references += 1;
            entry.reference = format!("B{}", self.references);
        }
        self.balance += entry.cents;
        self.cover.post(&entry);
        self.entries.push(Entry {
            day: self.day,
            ..entry
        });
    }

    /// Books an entry, perhaps wrongly.
    pub fn book(&mut self, mut entry: Entry) {
        let reversal = Entry {
            cents: -entry.cents,
            mark: Mark::Reversal,
            ..entry.clone()
        };
        let mistake = self
            .random
            .random_bool(self.mistakes)
            .then(|| self.random.random_range(0..5));
        let (name, more) = match mistake {
            Some(0) if entry.cents < 0 => ("double debits", vec![entry.clone()]),
            Some(1) => ("reversals", vec![reversal]),
            Some(2) => ("entries booked again", vec![reversal, entry.clone()]),
            Some(3) => {
                entry.cents -= 35;
                ("netted fees", Vec::new())
            }
            Some(4) => {
                entry.reference = format!("B{}", self.references);
                ("reused references", Vec::new())
            }
            _ => ("correct entries", Vec::new()),
        };
        self.count(name);
        self.post(entry);
        let today = self.random.random_range(0..=more.len());
        more[..today]
            .iter()
            .for_each(|entry| self.post(entry.clone()));
        self.tomorrow.extend_from_slice(&more[today..]);
    }

    /// Executes a payment file.
    pub fn take(&mut self, text: &str) {
        let (file, orders) = formats::read(text);
        self.execute(file, orders, self.knowledge());
    }

    /// Returns the orders that it accepts.
    fn execute(&mut self, file: String, orders: Vec<Order>, known: Knowledge) -> Vec<Order> {
        let (mut debits, mut accepted) = (Vec::new(), Vec::new());
        for order in orders {
            self.cover.order(&order.id, order.cents, known);
            let debit = Entry {
                cents: -order.cents,
                order: order.id.clone(),
                ..Entry::default()
            };
            if self.paid.contains_key(&order.payee) {
                self.paid_twice.insert(order.payee.clone());
            }
            if self.is_ach || self.random.random_bool(1.0 - self.rejections) {
                accepted.push(order.clone());
                self.paid.insert(order.payee.clone(), order);
                debits.push(debit);
                continue;
            }
            self.count("rejections");
            let code = if self.random.random() { "AC04" } else { "AM04" };
            self.mail.push((
                formats::rejection(&file, &order, code),
                News::Rejection(order.id.clone()),
            ));
            if self.random.random() {
                self.tomorrow.push(Entry {
                    cents: order.cents,
                    ..debit.clone()
                });
                debits.push(debit);
            }
        }
        if !self.itemises && !debits.is_empty() {
            debits = vec![Entry {
                cents: debits.iter().map(|debit| debit.cents).sum(),
                file,
                ..Entry::default()
            }];
        }
        debits.into_iter().for_each(|debit| self.book(debit));
        accepted
    }

    /// Returns this payee's payment, if there is one.
    pub fn give_back(&mut self, payee: &str) {
        self.give_back_less(payee, 0);
    }

    /// Like [`Self::give_back`], less a fee. An ACH return has the full amount, and the fee is a separate entry.
    pub fn give_back_less(&mut self, payee: &str, fee: i64) {
        let Some(order) = self.paid.remove(payee) else {
            return;
        };
        self.count("returns");
        let mut entry = Entry {
            cents: order.cents,
            mark: Mark::Return,
            ..Entry::default()
        };
        if self.is_ach {
            let next = self.cover.entry_count();
            self.mail.push((
                formats::nacha(&[(&order, "R03", "")]),
                News::Entries(next..next + 1),
            ));
        } else {
            entry.order = order.id;
            entry.cents -= fee;
        }
        self.book(entry);
        if self.is_ach && fee > 0 {
            self.book(Entry {
                cents: -fee,
                mark: Mark::Fee,
                ..Entry::default()
            });
        }
    }

    /// Writes an intraday report.
    pub fn notify(&mut self) {
        let mut entries = self.entries[if self.is_ach { 0 } else { self.notified }..].to_vec();
        if std::mem::replace(&mut self.notified, self.entries.len()) == self.entries.len() {
            return;
        }
        for entry in entries.iter_mut().filter(|_| self.renumbers) {
            entry.reference.insert(0, 'N');
        }
        let report = match self.is_ach {
            true => self.writer.bai2(self.day, None, &entries),
            false => self.writer.camt054(&entries),
        };
        let end = self.cover.entry_count();
        self.mail
            .push((report, News::Entries(end - entries.len()..end)));
    }

    /// Writes the day's statement, and begins the next day.
    pub fn close_day(&mut self) {
        self.close_until(self.day + 1);
    }

    fn close_until(&mut self, next_day: i64) {
        self.notify();
        let entries = std::mem::take(&mut self.entries);
        let report = match self.is_ach {
            true => self.writer.bai2(self.day, Some(self.balance), &entries),
            false => self.writer.camt053(self.day, self.balance, &entries),
        };
        // A closing balance includes every earlier entry.
        self.mail
            .push((report, News::Entries(0..self.cover.entry_count())));
        (self.day, self.notified) = (next_day, 0);
        std::mem::take(&mut self.tomorrow)
            .into_iter()
            .for_each(|entry| self.post(entry));
    }

    /// Any of the undelivered reports. It may be delivered again.
    pub fn next_report(&mut self) -> Option<String> {
        let at = self.random.random_range(0..self.mail.len().max(1));
        let (report, news) = self.mail.get(at)?.clone();
        let order = self.cover.deliver(&news);
        self.count(order);
        if self.random.random_bool(0.85) {
            self.mail.swap_remove(at);
        } else {
            self.count("repeated reports");
        }
        Some(report)
    }

    /// All undelivered reports, in order.
    pub fn reports(&mut self) -> Vec<String> {
        let deliver = |(report, news)| {
            self.cover.deliver(&news);
            report
        };
        self.mail.drain(..).map(deliver).collect()
    }

    /// The checker, for when every statement has been read. `listed` is the sum of the differences that the product shows.
    pub fn violations(&self, our_balance: i128, listed: i128) -> Vec<String> {
        let hidden = i128::from(self.balance) - our_balance - listed;
        let twice = self
            .paid_twice
            .iter()
            .map(|payee| format!("paid twice: {payee}"));
        twice
            .chain((hidden != 0).then(|| format!("unlisted difference: {hidden} cents")))
            .collect()
    }
}
