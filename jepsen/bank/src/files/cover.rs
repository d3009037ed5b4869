//! Checks our orders and our books against what an honest bank had reported at the time.
//!
//! An account's cover is its reported credits, less its reported debits, less all our orders. Every race is decided in the
//! product's favour: a credit or rejection counts once its report is delivered, and a debit that we did not order only once a
//! worker has had a whole poll to read it.

use std::collections::BTreeMap;
use std::ops::Range;

use super::FileBank;
use super::formats::{Entry, Mark};

/// What the product could know of an account at some moment. A later moment does not compare less.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Knowledge {
    /// The number of reports delivered.
    delivered: usize,
    /// The number of those that a worker must have read.
    read: usize,
}

/// What a report discloses.
#[derive(Debug, Clone)]
pub(super) enum News {
    Entries(Range<usize>),
    Rejection(String),
}

#[derive(Debug)]
struct Line {
    /// Zero for an entry that executes or undoes an order, because the order itself counts.
    cents: i64,
    /// The rejected order that it credits back.
    undoes: Option<String>,
    /// The first report that disclosed it.
    report: Option<usize>,
}

#[derive(Debug)]
struct Ordered {
    cents: i64,
    known: Knowledge,
    /// The first report that disclosed its rejection.
    rejection: Option<usize>,
}

#[derive(Debug)]
pub(super) struct Cover {
    /// The opening balance and every entry.
    lines: Vec<Line>,
    orders: BTreeMap<String, Ordered>,
    delivered: usize,
    read: usize,
}

impl Cover {
    pub(super) fn new(opening: i64) -> Self {
        Self {
            lines: vec![Line {
                cents: opening,
                undoes: None,
                report: None,
            }],
            orders: BTreeMap::new(),
            delivered: 0,
            read: 0,
        }
    }

    pub(super) fn entry_count(&self) -> usize {
        self.lines.len()
    }

    pub(super) fn order(&mut self, id: &str, cents: i64, known: Knowledge) {
        self.orders.insert(
            id.to_owned(),
            Ordered {
                cents,
                known,
                rejection: None,
            },
        );
    }

    pub(super) fn post(&mut self, entry: &Entry) {
        let names_order = [&entry.order, &entry.reference]
            .iter()
            .any(|id| self.orders.contains_key(*id));
        let is_ordered = entry.mark == Mark::None && (names_order || !entry.file.is_empty());
        self.lines.push(Line {
            cents: if is_ordered { 0 } else { entry.cents },
            undoes: (is_ordered && entry.cents > 0).then(|| entry.order.clone()),
            report: None,
        });
    }

    /// Returns the name under which this kind of delivery is counted.
    pub(super) fn deliver(&mut self, news: &News) -> &'static str {
        let number = self.delivered;
        let mut reject = |id: &String| {
            if let Some(order) = self.orders.get_mut(id) {
                order.rejection.get_or_insert(number);
            }
        };
        let mut kind = "reports in order";
        match news {
            News::Rejection(id) => reject(id),
            News::Entries(range) => {
                for line in &mut self.lines[range.clone()] {
                    line.report.get_or_insert(number);
                    line.undoes.iter().for_each(&mut reject);
                }
                if self.lines[range.end..]
                    .iter()
                    .any(|line| line.report.is_some())
                {
                    kind = "overtaken reports";
                }
            }
        }
        self.delivered += 1;
        kind
    }

    fn at(&self, known: Knowledge, read: usize) -> i64 {
        let is_among = |report: Option<usize>, count| report.is_some_and(|number| number < count);
        let reported = self.lines.iter().filter(|line| {
            is_among(
                line.report,
                if line.cents > 0 {
                    known.delivered
                } else {
                    read
                },
            )
        });
        let ordered = self
            .orders
            .values()
            .filter(|order| order.known <= known && !is_among(order.rejection, known.delivered));
        reported.map(|line| line.cents).sum::<i64>() - ordered.map(|order| order.cents).sum::<i64>()
    }
}

impl FileBank {
    /// What the product can know now. A report counts as delivered when [`Self::reports`] or [`Self::next_report`] returns it.
    pub fn knowledge(&self) -> Knowledge {
        Knowledge {
            delivered: self.cover.delivered,
            read: self.cover.read,
        }
    }

    /// Declares that a worker has had a whole poll for the reports that were delivered at that moment.
    pub fn mark_read(&mut self, then: Knowledge) {
        self.cover.read = self.cover.read.max(then.delivered);
    }

    /// The cents that we may still order.
    pub fn cover(&self) -> i64 {
        self.cover.at(self.knowledge(), self.cover.read)
    }

    /// The orders that the reported balance did not cover when they were recorded.
    pub fn overdrafts(&self) -> Vec<String> {
        let check = |(id, order): (&String, &Ordered)| {
            let left = self.cover.at(order.known, order.known.read);
            (left < 0).then(|| {
                format!(
                    "overdrawn: order {id} of {} cents leaves {left}",
                    order.cents
                )
            })
        };
        self.cover.orders.iter().filter_map(check).collect()
    }

    /// Checks the ledger's posted balance less its reservations, at any moment after the first statement. It may lack debits that
    /// we did not order, but must not include a credit twice, or before the bank reported it.
    ///
    /// # Errors
    /// The violation.
    pub fn check_spendable(&self, cents: i128) -> Result<(), String> {
        match cents - i128::from(self.cover.at(self.knowledge(), 0)) {
            ..=0 => Ok(()),
            excess => Err(format!("spendable but not reported: {excess} cents")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Banks, Route};
    use super::*;

    /// On a Friday, after statements of 50,000.00 for `main` and 1,000.00 for `pay`.
    fn banks() -> Banks {
        let mut banks = Banks::new(0);
        for (name, cents) in [("main", 5_000_000), ("pay", 100_000)] {
            let mut bank = FileBank::new(0, false, 0, cents).with_account(name, "EUR");
            bank.rejections = 0.0;
            bank.close_day();
            bank.reports();
            banks.open(name, bank);
        }
        banks.close_day();
        banks
    }

    const MOVE: &str =
        r#"<MsgId>F<CdtTrfTxInf><EndToEndId>A<InstdAmt Ccy="EUR">9000.00<CdtrAcct><Id><IBAN>pay<"#;

    #[test]
    fn a_debit_counts_against_the_orders_recorded_after_it_was_read() {
        for (is_read, expected) in [
            (false, ""),
            (true, "overdrawn: order A of 900000 cents leaves -400000"),
        ] {
            let mut banks = banks();
            banks["main"].post(Entry {
                cents: -4_500_000,
                ..Entry::default()
            });
            banks.close_day();
            banks["main"].reports();
            let unread = banks["main"].knowledge();
            banks["main"].mark_read(unread);
            banks.take(
                "main",
                MOVE,
                Route {
                    recorded: (!is_read).then_some(unread),
                    ..Route::default()
                },
            );
            assert_eq!(banks["main"].overdrafts().concat(), expected);
        }
    }

    #[test]
    fn a_move_is_spendable_once_and_only_after_its_report() {
        let mut banks = banks();
        banks.take("main", MOVE, Route::after_days(1));
        assert!(banks["main"].check_spendable(4_100_001).is_err());
        for _ in ["Friday", "Saturday", "Sunday"] {
            assert!(banks.violations(|name| banks[name].balance.into())[0].contains("in transit"));
            banks.close_day();
            banks["pay"].reports();
            assert!(banks["pay"].check_spendable(100_001).is_err());
        }
        banks["pay"].notify();
        banks["pay"].reports();
        assert_eq!(banks["pay"].check_spendable(1_000_000), Ok(()));
        assert!(banks["pay"].check_spendable(1_000_001).is_err());
        let counted_twice = |name: &str| if name == "pay" { 1_900_000 } else { 4_100_000 };
        assert_eq!(
            banks.violations(counted_twice),
            ["pay: unlisted difference: -900000 cents"]
        );
    }
}
