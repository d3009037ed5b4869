//! The two banks and the payees. They record what each payout cost and when it arrived.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt as _;

use farthing_test_bank::files::formats::{self, Entry, Mark};
use farthing_test_bank::files::{Banks, FileBank, Route};

use super::processes::Host;
use super::terms::{DAY, INSTANT, Payee, RAILS, Rail, Request, is_weekday};

pub(super) const ACCOUNTS: [&str; 2] = ["main", "pay"];

#[derive(Debug)]
pub(super) struct Payout {
    pub(super) id: u128,
    pub(super) request: Request,
    pub(super) rejections: u32,
    pub(super) fees: i64,
    pub(super) arrival: Option<i64>,
}

pub(super) struct Outside {
    pub(super) banks: Banks,
    /// By the payee's name.
    pub(super) payouts: BTreeMap<String, Payout>,
    /// The fee of each move between our accounts.
    pub(super) move_fees: Vec<i64>,
    report_count: u32,
}

impl Outside {
    pub(super) fn new(seed: u64, day: i64) -> Self {
        let mut banks = Banks::new(day);
        for (name, number, euros) in [
            ("main", "DE89370400440532013000", 200_000),
            // Below its band, so the first move cannot merge with the one that funds the largest payout.
            ("pay", "NL91ABNA0417164300", 11_000),
        ] {
            let mut bank = FileBank::new(seed, false, day, euros * 100)
                .with_account(number, "EUR")
                .with_return_code("AC04");
            bank.rejections = 0.0;
            bank.closes_at_weekends = name == "main";
            banks.open(name, bank);
        }
        Self {
            banks,
            payouts: BTreeMap::new(),
            move_fees: Vec::new(),
            report_count: 0,
        }
    }

    pub(super) fn charge(&mut self, account: &str, cents: i64) {
        self.banks[account].post(Entry {
            cents: -cents,
            mark: Mark::Fee,
            ..Entry::default()
        });
    }

    pub(super) fn deposit(&mut self, reference: &str, cents: i64) {
        self.banks["pay"].post(Entry {
            cents,
            text: reference.to_owned(),
            ..Entry::default()
        });
    }

    /// Writes the statements, and books the moves and returns that arrive on the next day.
    pub(super) fn close_day(&mut self) {
        self.banks.close_day();
        for (name, payout) in &self.payouts {
            if payout.request.payee == Payee::Returns
                && payout
                    .arrival
                    .is_some_and(|at| at / DAY + 2 == self.banks.day)
            {
                self.banks["pay"].give_back(name);
            }
        }
    }

    /// Executes the files in the outboxes, and delivers all reports.
    pub(super) fn exchange(&mut self, host: &Host, now: i64) {
        for rail in RAILS {
            for file in fs::read_dir(host.path().join(rail.name))
                .unwrap()
                .map(Result::unwrap)
            {
                // A second link means that the rename is in progress.
                if file.metadata().unwrap().nlink() == 1 {
                    let text = fs::read_to_string(file.path()).unwrap();
                    fs::remove_file(file.path()).unwrap();
                    let text = if rail == INSTANT {
                        self.reject(host, text)
                    } else {
                        text
                    };
                    self.execute(rail, &text, now);
                }
            }
        }
        for account in ACCOUNTS {
            self.banks[account].notify();
            for report in self.banks[account].reports() {
                self.deliver(host, account, &report);
            }
        }
    }

    /// Returns an instant file without the orders that payees' banks reject.
    fn reject(&mut self, host: &Host, mut text: String) -> String {
        let (file, orders) = formats::read(&text);
        for order in orders {
            let payout = self
                .payouts
                .get_mut(&order.payee)
                .expect("a customer's payout");
            let code = match payout.request.payee {
                Payee::LacksInstant => "AG03",
                Payee::BrieflyOffline if payout.rejections == 0 => "AB08",
                _ => continue,
            };
            payout.rejections += 1;
            self.deliver(
                host,
                INSTANT.account,
                &formats::rejection(&file, &order, code),
            );
            text = text.replace(&format!("<CdtTrfTxInf>{}", order.text), "");
        }
        text
    }

    fn execute(&mut self, rail: Rail, text: &str, now: i64) {
        let arrival = rail.arrival(now);
        // `Banks` knows weekends but no holidays.
        let days = (now / DAY + 1..=arrival / DAY)
            .filter(|day| is_weekday(*day))
            .count();
        let orders = self
            .banks
            .take(rail.account, text, Route::after_days(days as u32));
        for order in &orders {
            match self.payouts.get_mut(&order.payee) {
                Some(payout) => {
                    assert_eq!(
                        (payout.arrival, order.cents),
                        (None, payout.request.cents),
                        "{payout:?}"
                    );
                    payout.arrival = Some(arrival);
                    payout.fees += rail.fee;
                }
                None => self.move_fees.push(rail.fee),
            }
        }
        if !orders.is_empty() {
            self.charge(rail.account, rail.fee * orders.len() as i64);
        }
    }

    fn deliver(&mut self, host: &Host, account: &str, report: &str) {
        self.report_count += 1;
        host.write(&format!("{account}/{:05}.xml", self.report_count), report);
    }
}
