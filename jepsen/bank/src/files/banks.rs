//! Our accounts at several banks, and the money that travels between them.

use std::collections::BTreeMap;
use std::ops::{Index, IndexMut};

use super::formats::{self, Entry, Order};
use super::{FileBank, Knowledge};

/// How a file's orders travel to our other accounts. By default they arrive at once, with their text and id.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct Route {
    /// The business days that they take.
    pub days: u32,
    /// The credit lacks the remittance text.
    pub drops_text: bool,
    /// The credit lacks the end-to-end id.
    pub drops_id: bool,
    /// They come back instead of arriving, less so many cents.
    pub returned_less: Option<i64>,
    /// What the product could know when it recorded the file. The default is what it can know when the bank takes it.
    pub recorded: Option<Knowledge>,
}

impl Route {
    /// Arrival after so many business days.
    pub fn after_days(days: u32) -> Self {
        Self {
            days,
            ..Self::default()
        }
    }
}

#[derive(Debug)]
enum Arrival {
    Credit(Entry),
    Return { payee: String, fee: i64 },
}

#[derive(Debug)]
struct Transit {
    account: String,
    days_left: u32,
    arrival: Arrival,
}

/// Accounts by name, with one calendar.
#[derive(Debug)]
pub struct Banks {
    /// Today, in days since 1970.
    pub day: i64,
    accounts: BTreeMap<String, FileBank>,
    in_transit: Vec<Transit>,
}

fn is_weekend(day: i64) -> bool {
    // 1970 began on a Thursday.
    matches!(day % 7, 2 | 3)
}

impl Index<&str> for Banks {
    type Output = FileBank;

    fn index(&self, name: &str) -> &FileBank {
        &self.accounts[name]
    }
}

impl IndexMut<&str> for Banks {
    fn index_mut(&mut self, name: &str) -> &mut FileBank {
        self.accounts.get_mut(name).expect("an open account")
    }
}

impl Banks {
    /// Starts on this day, without accounts.
    pub fn new(day: i64) -> Self {
        Self {
            day,
            accounts: BTreeMap::new(),
            in_transit: Vec::new(),
        }
    }

    /// Adds an account.
    pub fn open(&mut self, name: &str, bank: FileBank) {
        self.accounts.insert(name.to_owned(), bank);
    }

    fn creditor(&self, order: &Order) -> Option<String> {
        let (name, _) = self
            .accounts
            .iter()
            .find(|(_, bank)| bank.writer.account == order.account())?;
        Some(name.clone())
    }

    /// Executes a payment file of this account, and returns the accepted orders. Those to our own accounts take `route`, and get
    /// their id as their payee.
    pub fn take(&mut self, name: &str, text: &str, route: Route) -> Vec<Order> {
        let (file, mut orders) = formats::read(text);
        for order in orders
            .iter_mut()
            .filter(|order| self.creditor(order).is_some())
        {
            order.payee.clone_from(&order.id);
        }
        let known = route.recorded.unwrap_or_else(|| self[name].knowledge());
        let accepted = self[name].execute(file, orders, known);
        for order in &accepted {
            let Some(target) = self.creditor(order) else {
                self[name].count("customer payouts");
                continue;
            };
            if let Some(fee) = route.returned_less {
                self[name].count(if fee > 0 {
                    "moves returned less a fee"
                } else {
                    "moves returned in full"
                });
                self.send(
                    name,
                    route.days,
                    Arrival::Return {
                        payee: order.payee.clone(),
                        fee,
                    },
                );
                continue;
            }
            let credit = Entry {
                cents: order.cents,
                order: if route.drops_id { "" } else { &order.id }.to_owned(),
                text: if route.drops_text {
                    ""
                } else {
                    order.remittance(text)
                }
                .to_owned(),
                ..Entry::default()
            };
            self[name].count(match (credit.text.is_empty(), credit.order.is_empty()) {
                (false, false) => "moves with text and id",
                (false, true) => "moves with text only",
                (true, false) => "moves with id only",
                (true, true) => "moves without a reference",
            });
            self[name].count(if route.days == 0 {
                "same-day moves"
            } else {
                "next-day moves"
            });
            self.send(&target, route.days, Arrival::Credit(credit));
        }
        accepted
    }

    /// Debits what a conversion sells. That is an order of ours, which was decided with this knowledge.
    pub fn sell(&mut self, name: &str, cents: i64, known: Knowledge) {
        let bank = &mut self[name];
        let reference = format!("FX{}", bank.cover.entry_count());
        bank.cover.order(&reference, cents, known);
        bank.post(Entry {
            cents: -cents,
            reference,
            ..Entry::default()
        });
    }

    /// Credits what a conversion buys, after so many business days.
    pub fn buy(&mut self, name: &str, cents: i64, days: u32) {
        self.send(
            name,
            days,
            Arrival::Credit(Entry {
                cents,
                ..Entry::default()
            }),
        );
    }

    fn send(&mut self, account: &str, days_left: u32, arrival: Arrival) {
        match arrival {
            _ if days_left > 0 => self.in_transit.push(Transit {
                account: account.to_owned(),
                days_left,
                arrival,
            }),
            Arrival::Credit(entry) => self[account].book(entry),
            Arrival::Return { payee, fee } => self[account].give_back_less(&payee, fee),
        }
    }

    /// Writes today's statements, begins the next calendar day and books what arrives on it.
    pub fn close_day(&mut self) {
        self.day += 1;
        for bank in self
            .accounts
            .values_mut()
            .filter(|bank| bank.day < self.day)
        {
            let mut next = self.day;
            while bank.closes_at_weekends && is_weekend(next) {
                bank.count("weekend days without a statement");
                next += 1;
            }
            bank.close_until(next);
        }
        for transit in std::mem::take(&mut self.in_transit) {
            let is_closed = is_weekend(self.day);
            if is_closed {
                self[&transit.account].count("weekend days in transit");
            }
            self.send(
                &transit.account,
                transit.days_left - u32::from(!is_closed),
                transit.arrival,
            );
        }
    }

    /// Whether nothing is between two banks, and delivered statements list every entry.
    pub fn is_idle(&self) -> bool {
        let is_reported = |bank: &FileBank| {
            bank.entries.is_empty() && bank.tomorrow.is_empty() && bank.mail.is_empty()
        };
        self.in_transit.is_empty() && self.accounts.values().all(is_reported)
    }

    /// The checker, for when the banks are idle and every report has been read. `ledger` gives our balance of an account.
    pub fn violations(&self, ledger: impl Fn(&str) -> i128) -> Vec<String> {
        let mut found = Vec::new();
        for (name, bank) in &self.accounts {
            let of_bank = bank
                .overdrafts()
                .into_iter()
                .chain(bank.violations(ledger(name), 0));
            found.extend(of_bank.map(|what| format!("{name}: {what}")));
        }
        found.extend(self.in_transit.iter().map(|transit| {
            format!(
                "{}: still in transit: {:?}",
                transit.account, transit.arrival
            )
        }));
        found
    }
}
