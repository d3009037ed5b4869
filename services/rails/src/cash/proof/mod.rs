//! The proof of cash: the bank's closing balance is our balance, plus the items in transit, plus the exceptions.

mod overdue;
mod resolve;

use std::fmt;
use std::time::Duration;

use chrono::DateTime;
use farthing_client::{Client, format_id};
use serde::{Serialize, Serializer};

pub use self::resolve::{Resolution, accept_remainder, resolve};
#[cfg(test)]
pub(crate) use self::resolve::{accept_remainder_in, resolve_in};
use super::accounts;
use super::{Cash, Day, Item, Kind, day_of};
use crate::adapter::Now;
use crate::files::Error;
use crate::files::store::FileStore;
use crate::order::Currency;
use crate::workflow::steps::SECOND_NS;
use crate::workflow::store::Cluster;

/// Reports arrive in any order, so a younger exception may still clear itself.
const ALERT_AFTER_NS: u64 = 3_600 * SECOND_NS;

/// An amount that prints as a decimal. Positive means money in, or that the bank has more than the ledger says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Amount {
    /// In minor units.
    pub minor: i128,
    digits: u8,
}

impl fmt::Display for Amount {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (size, width) = (self.minor.unsigned_abs(), usize::from(self.digits));
        let unit = 10_u128.pow(self.digits.into());
        write!(
            formatter,
            "{}{}",
            if self.minor < 0 { "-" } else { "" },
            size / unit
        )?;
        if width > 0 {
            write!(formatter, ".{:0width$}", size % unit)?;
        }
        Ok(())
    }
}

impl Serialize for Amount {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// An item in transit, or an exception.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct Difference {
    /// For [`resolve()`].
    pub id: String,
    /// Its bank account.
    pub rail: String,
    /// The date of the entry, or else of the transfer.
    pub date: Option<String>,
    /// Its share of the bank's balance minus ours.
    pub amount: Amount,
    /// Its currency.
    pub currency: Currency,
    /// What it is.
    pub reason: String,
    /// The bank's reference, or the id of the order or transfer.
    pub reference: String,
    /// The entry's text.
    pub remittance: String,
    /// The payout that it concerns.
    pub payout: Option<String>,
    /// The wallet or other account that it concerns.
    pub account: Option<String>,
}

/// The proof for one bank account.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct Proof {
    /// The bank account.
    pub rail: String,
    /// Its currency.
    pub currency: Currency,
    /// The date of the latest statement.
    pub statement_date: Option<String>,
    /// Its closing balance.
    pub bank_balance: Option<Amount>,
    /// Our current balance there, less what we owe, plus our own money in transit to it.
    pub our_balance: Amount,
    /// Differences in timing.
    pub in_transit: Vec<Difference>,
    /// Differences that need an operator.
    pub exceptions: Vec<Difference>,
    /// What the items do not explain. It is not zero when a statement is missing.
    pub remainder: Option<Amount>,
    /// Why workers raise an alert.
    pub alert: Option<String>,
    /// Moves to this account that lack one of their ends. They are not part of the sum.
    pub moves: Vec<Difference>,
}

impl Proof {
    /// Whether there is a statement, and no exception or alert.
    #[must_use]
    pub fn passes(&self) -> bool {
        self.bank_balance.is_some() && self.alert.is_none() && self.exceptions.is_empty()
    }
}

fn date(day: Day) -> Option<String> {
    let time = DateTime::from_timestamp(i64::from(day) * 86_400, 0).filter(|_| day > 0)?;
    Some(time.date_naive().to_string())
}

impl Item {
    /// The amount to list as an exception. A disputed payout is money that the bank may still have.
    fn listed_exception(&self, stated_until: Day) -> i128 {
        match self.exception(stated_until) {
            0 if !self.dispute.is_empty() => self.amount,
            amount => amount,
        }
    }

    fn reason(&self, amount: i128, stated_until: Day) -> &str {
        let bank = if self.is_final(stated_until) {
            self.view(super::STATED)
        } else {
            self.reported()
        };
        match (self.kind, amount > 0) {
            _ if !self.dispute.is_empty() => &self.dispute,
            (Kind::Gap, _) => "an accepted remainder, or its statement that arrived later",
            (Kind::Opening, _) => "the first statement's opening balance differs from ours",
            (Kind::Move, _) if self.similar != 0 && self.in_transit > 0 => {
                "a move that may have arrived with another amount"
            }
            (Kind::Move, false) => "a move that has not arrived",
            (Kind::Move, true) if self.pending >= amount && self.is_final(stated_until) => {
                "a move that its sending end has not booked"
            }
            (Kind::Move, true) => "a credit beyond the amount of its move",
            _ if bank.beyond(self.booked).net() == 0 => "booked, but on no statement",
            (Kind::Order, _) if self.payout == 0 => "an entry for an unknown order",
            (Kind::Order, true) => "a reversal or credit for a payout",
            (Kind::Order, false) if self.is_rejected => "a debit for a rejected order",
            (Kind::Order, false) if bank.debit > self.amount => {
                "a payout was debited again, or with more than its amount"
            }
            (Kind::Order, false) => "a debit for a payout that is not booked as paid",
            (Kind::File, _) => "an entry for a file that does not add up to its orders",
            (_, true) if self.is_return => "a credit that may return a payout",
            (_, false) if self.is_return => "the bank reversed a credit",
            (_, true) => "a credit that is not booked",
            (_, false) => "a debit that is not booked",
        }
    }

    fn label(&self, amount: i128) -> &'static str {
        match self.kind {
            Kind::Accrual => "fees accrued and not yet charged",
            Kind::Order if self.is_due || self.is_booking => "payout being booked",
            Kind::Order | Kind::Payout if amount > 0 => "payout",
            Kind::Order | Kind::Payout => "return",
            Kind::Fee => "fee",
            Kind::Move => "move",
            Kind::Entry if amount < 0 => "deposit",
            _ => "funding or other transfer",
        }
    }
}

impl Cash<'_> {
    fn amount(&self, minor: i128) -> Amount {
        Amount {
            minor,
            digits: self.head.currency.digits(),
        }
    }

    fn describe(&self, id: u128, item: &Item, amount: i128, reason: &str) -> Difference {
        let named = |id: u128| (id != 0).then(|| format_id(id));
        Difference {
            id: format_id(id),
            rail: self.rail.to_owned(),
            date: date(item.day()),
            amount: self.amount(amount),
            currency: self.head.currency,
            reason: reason.to_owned(),
            reference: item.reference.clone(),
            remittance: item.text.clone(),
            payout: named(item.payout),
            account: named(item.wallet),
        }
    }

    pub(crate) async fn proof(&self) -> Result<Proof, Error> {
        let (ours, head) = (self.balance().await?, &self.head);
        let day = head.statements.day;
        let (mut in_transit, mut exceptions, mut is_overdue) = (Vec::new(), Vec::new(), false);
        for (id, item) in self
            .open_items()
            .filter(|(_, item)| day > 0 || item.kind != Kind::Opening)
        {
            let exception = item.listed_exception(day);
            if exception != 0 {
                exceptions.push(self.describe(id, item, exception, item.reason(exception, day)));
                is_overdue |= item.slot.is_some() && item.since + ALERT_AFTER_NS < self.now;
            }
            let rest = item.difference() - exception;
            if rest != 0 {
                let label = if exception == 0 {
                    item.label(rest)
                } else {
                    "an exception that no statement shows yet"
                };
                in_transit.push(self.describe(id, item, rest, label));
            }
        }
        for list in [&mut in_transit, &mut exceptions] {
            list.sort_by(|a, b| a.date.cmp(&b.date));
        }
        let listed: i128 = in_transit
            .iter()
            .chain(&exceptions)
            .map(|item| item.amount.minor)
            .sum();
        let remainder = head
            .statements
            .closing()
            .map(|closing| self.amount(closing - ours - listed));
        let moving = self.open_items().filter(|(_, item)| item.is_moving());
        let moves = moving.map(|(id, item)| {
            let reason = if item.pending == 0 {
                "sent, and not yet credited"
            } else if item.in_transit < 0 {
                "credited, and not yet booked as sent"
            } else {
                "ordered"
            };
            self.describe(id, item, item.expected().net(), reason)
        });
        let silent_days = day_of(self.now).saturating_sub(day.max(head.since));
        let alert = match remainder {
            Some(remainder) if remainder.minor != 0 => Some(format!(
                "{remainder} {} is unexplained: a statement is missing",
                head.currency
            )),
            _ if head.statement_days > 0 && silent_days > head.statement_days => {
                Some(format!("no statement for {silent_days} days"))
            }
            _ if is_overdue => Some("exceptions are waiting".to_owned()),
            _ => self.overdue(),
        };
        Ok(Proof {
            rail: self.rail.to_owned(),
            currency: head.currency,
            statement_date: date(day),
            bank_balance: head
                .statements
                .closing()
                .map(|closing| self.amount(closing)),
            our_balance: self.amount(ours),
            in_transit,
            exceptions,
            remainder,
            alert,
            moves: moves.collect(),
        })
    }
}

/// Repeats a call while workers change the book under it.
pub(crate) async fn retried<T, F: Future<Output = Result<T, Error>>>(
    call: impl Fn() -> F,
) -> Result<T, Error> {
    for attempt in 0..20 {
        match call().await {
            Err(Error::Conflict) => tokio::time::sleep(Duration::from_millis(50 * attempt)).await,
            result => return result,
        }
    }
    Err(Error::Conflict)
}

/// The current proof of a bank account, by its name or a rail's. It writes nothing.
///
/// # Errors
/// [`Error::NotFound`] if no worker has served the rail.
pub async fn of(client: &Client, rail: &str, now: Now) -> Result<Proof, Error> {
    of_in(&Cluster::new(client), rail, now).await
}

pub(crate) async fn of_in(store: &dyn FileStore, rail: &str, now: Now) -> Result<Proof, Error> {
    let name = &accounts::resolve_in(store, rail).await?;
    retried(|| Cash::snapshot(store, name, now))
        .await?
        .proof()
        .await
}

/// The proofs of all bank accounts that have a file rail.
///
/// # Errors
/// When a call fails.
pub async fn all(client: &Client, now: Now) -> Result<Vec<Proof>, Error> {
    let (store, mut proofs) = (&Cluster::new(client), Vec::new());
    for rail in accounts::with_books(store).await? {
        proofs.push(of_in(store, &rail, now).await?);
    }
    Ok(proofs)
}
