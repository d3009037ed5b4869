//! Decides which items an entry of the bank belongs to. Every entry belongs to some: what names nothing becomes its own.

use std::collections::{BTreeMap, BTreeSet};

use super::duplicates::Screen;
use super::entries::Line;
use super::{Cash, Day, Flow, Kind, Returned};
use crate::files::orders::{Orders, State};
use crate::files::records::excerpt;
use crate::files::{Error, FileRail};
use crate::reasons;
use crate::workflow::returns::{identification_of, key_of};

/// Bounds the search for the rejected orders that a batch entry includes.
const SUMS_MAX: usize = 10_000;

/// The ids that could be ours: end-to-end ids have 32 characters, and ACH identifications and file ids have 15.
pub(crate) fn candidates(line: &Line<'_>) -> BTreeSet<String> {
    let ids = line
        .part
        .ids
        .iter()
        .filter(|id| matches!(id.len(), 15 | 32));
    ids.map(|id| identification_of(id))
        .filter(|id| id.len() == 15 && key_of(id).is_some())
        .collect()
}

/// An order that a restore has lost is recognised by the form of its id. Payers also use that form.
fn lost_order(line: &Line<'_>) -> Option<String> {
    let ids: BTreeSet<_> = line
        .part
        .ids
        .iter()
        .filter(|id| id.len() == 32 && u128::from_str_radix(id, 16).is_ok())
        .collect();
    let is_ours = ids.len() == 1 && (line.amount > 0) == line.part.returned.is_some();
    ids.first()
        .filter(|_| is_ours)
        .map(|id| identification_of(id))
}

/// The orders that add up to an entry, apart from a fee of at most `fee_max`.
pub(super) fn members(orders: &Orders, amount: i128, fee_max: i128) -> Option<Vec<&String>> {
    let value = |name: &String| i128::from(orders[name].value.amount);
    let (rejected, accepted): (Vec<_>, Vec<_>) = orders
        .keys()
        .partition(|name| orders[*name].value.state.is_rejected());
    let (net, gross) = (
        accepted.iter().copied().map(value).sum::<i128>(),
        orders.keys().map(value).sum::<i128>(),
    );
    let mut subsets = BTreeMap::from([(0, Vec::new())]);
    for name in rejected.iter().take(20) {
        for (sum, mut subset) in Vec::from_iter(subsets.clone().into_iter().take(SUMS_MAX)) {
            subset.push(*name);
            subsets.entry(sum + value(name)).or_insert(subset);
        }
    }
    subsets.insert(gross - net, rejected);
    let with_accepted = |sum: i128| {
        subsets
            .get(&(sum - net))
            .map(|subset| [&accepted[..], subset].concat())
    };
    let exact = subsets
        .get(&amount)
        .cloned()
        .or_else(|| with_accepted(amount.abs()));
    let with_fee = || {
        [gross, net]
            .into_iter()
            .find(|sum| (1..=fee_max).contains(&(amount.abs() - sum)))
            .and_then(with_accepted)
    };
    exact.or_else(with_fee)
}

impl Cash<'_> {
    pub(crate) async fn orders(&self, names: &[String]) -> Result<Orders, Error> {
        crate::files::orders::find(self.store, &self.names, names).await
    }

    pub(crate) async fn contents(&self, file: &str) -> Result<Vec<String>, Error> {
        crate::files::outbox::contents(self.store, &self.names, file).await
    }

    pub(crate) fn order_id(&self, order: &str) -> u128 {
        key_of(order).map_or_else(
            || self.id("unknown order", order),
            |key| self.id("order", key),
        )
    }

    /// Creates or updates the item of an order, which must have been fetched.
    pub(crate) fn order(&mut self, order: &str, known: &Orders) -> u128 {
        let id = self.order_id(order);
        let item = self.item(id, Kind::Order);
        item.reference = excerpt(order, 35);
        if let Some(record) = known.get(order).map(|record| &record.value) {
            item.is_rejected |= matches!(record.state, State::Rejected(_));
            if record.payout != 0 && record.amount != 0 {
                (item.payout, item.amount) = (record.payout, record.amount.into());
            }
            if let State::Filed { file, .. } = &record.state {
                item.group.clone_from(file);
            }
        }
        id
    }

    /// The charges that a line itemises. There are none if an earlier report has left the whole line to an operator.
    fn charges(&self, line: &Line<'_>) -> i128 {
        match self.items.get(&line.id) {
            Some(item) if item.kind != Kind::Fee => 0,
            _ if line.part.charges >= line.amount.unsigned_abs() => 0,
            _ => line.part.charges as i128,
        }
    }

    pub(crate) fn add(&mut self, id: u128, line: &Line<'_>, amount: i128) {
        for view in &line.views {
            self.report(id, view, Flow::of(amount), line.day);
        }
    }

    /// Gives a line, or the fee in it, an item of its own.
    pub(super) fn add_entry(&mut self, line: &Line<'_>, kind: Kind, amount: i128) {
        if amount != 0 {
            let item = self.item(line.id, kind);
            item.reference = excerpt(&line.booking.bank_reference, 70);
            item.text = excerpt(&line.part.remittance.join(" "), 280);
            item.group = format!("{:x}", line.entry >> 64);
            item.is_return |= line.part.returned.is_some();
            item.is_single |= line.part.is_single && amount < 0;
            self.add(line.id, line, amount);
        }
    }

    /// Spreads an entry for several orders over them, if it adds up. A bank debits a file with any of its rejected orders, and
    /// credits those back. Returns the rest, which is a fee of at most `fee_max`.
    pub(crate) async fn spread(
        &mut self,
        orders: &Orders,
        amount: i128,
        fee_max: i128,
        views: &[&str],
        day: Day,
    ) -> Result<Option<i128>, Error> {
        let value = |name: &String| i128::from(orders[name].value.amount);
        let Some(members) = members(orders, amount, fee_max) else {
            return Ok(None);
        };
        self.fetch(members.iter().map(|name| self.order_id(name)).collect())
            .await?;
        let mut rest = amount;
        for name in members {
            let (id, share) = (self.order(name, orders), amount.signum() * value(name));
            rest -= share;
            for view in views {
                self.report(id, view, Flow::of(share), day);
            }
        }
        Ok(Some(rest))
    }

    /// Spreads a line over the orders, with or without its itemised charges. Returns false if it does not add up.
    async fn spread_line(
        &mut self,
        orders: &Orders,
        line: &Line<'_>,
        fee_max: i128,
    ) -> Result<bool, Error> {
        let itemised = (line.amount.signum() * self.charges(line), 0);
        for (charges, fee_max) in [(0, fee_max)]
            .into_iter()
            .chain((itemised.0 != 0).then_some(itemised))
        {
            if let Some(fee) = self
                .spread(
                    orders,
                    line.amount - charges,
                    fee_max,
                    &line.views,
                    line.day,
                )
                .await?
            {
                self.add_entry(line, Kind::Fee, charges + fee);
                return Ok(true);
            }
        }
        Ok(false)
    }
}

impl FileRail {
    /// Adds lines until the chain is full, and returns how many.
    pub(super) async fn add_lines(
        &self,
        cash: &mut Cash<'_>,
        lines: &[Line<'_>],
        screen: Option<&Screen>,
    ) -> Result<usize, Error> {
        let names: Vec<_> = lines.iter().flat_map(candidates).collect();
        let known = cash.orders(&names).await?;
        cash.fetch(
            names
                .iter()
                .map(|name| cash.order_id(name))
                .chain(lines.iter().map(|line| line.id))
                .collect(),
        )
        .await?;
        let moves = cash.recognise(lines, &known).await?;
        let (mut others, mut done) = (Vec::new(), 0);
        for line in lines {
            if line.part.is_fee {
                cash.add_entry(line, Kind::Fee, line.amount);
            } else if let Some(id) = moves.get(&line.id) {
                cash.add_arrival(*id, line, self.settings.fee_max.into());
            } else if !self.add_to_orders(cash, line, &known).await? {
                others.push(line);
            }
            done += 1;
            if cash.is_full() {
                break;
            }
        }
        self.add_unmatched(cash, &others, screen).await?;
        Ok(done)
    }

    /// Returns false if the line names no order or file.
    async fn add_to_orders(
        &self,
        cash: &mut Cash<'_>,
        line: &Line<'_>,
        known: &Orders,
    ) -> Result<bool, Error> {
        let fee_max = i128::from(self.settings.fee_max);
        let (named, others): (Vec<_>, Vec<_>) = candidates(line).into_iter().partition(|name| {
            known.contains_key(name) || cash.items.contains_key(&cash.order_id(name))
        });
        let charges = line.amount.signum() * cash.charges(line);
        let is_alone = |order: &String| {
            !line.part.is_total
                || (charges != 0
                    && known.get(order).is_some_and(|record| {
                        i128::from(record.value.amount) == (line.amount - charges).abs()
                    }))
        };
        if let [order] = &named[..]
            && is_alone(order)
        {
            self.add_to_order(cash, line, order, known);
            return Ok(true);
        }
        let listed: Orders = named
            .iter()
            .filter_map(|name| Some((name.clone(), known.get(name)?.clone())))
            .collect();
        if !listed.is_empty() && cash.spread_line(&listed, line, 0).await? {
            return Ok(true);
        }
        for file in others {
            let orders = cash.orders(&cash.contents(&file).await?).await?;
            if orders.is_empty() {
                continue;
            }
            if !cash.spread_line(&orders, line, fee_max).await? {
                // A rejection may still explain it.
                cash.add_entry(line, Kind::File, line.amount);
                cash.edit(line.id).group = file;
            }
            return Ok(true);
        }
        match lost_order(line) {
            _ if !named.is_empty() => cash.add_entry(line, Kind::Entry, line.amount),
            Some(order) => self.add_to_order(cash, line, &order, known),
            None => return Ok(false),
        }
        Ok(true)
    }

    fn add_to_order(&self, cash: &mut Cash<'_>, line: &Line<'_>, order: &str, known: &Orders) {
        let (id, charges) = (cash.order(order, known), cash.charges(line));
        let item = cash.edit(id);
        let (size, sign) = (line.amount.abs(), line.amount.signum());
        let code = line
            .part
            .returned
            .as_ref()
            .filter(|_| sign > 0 && !line.part.is_reversal);
        let is_small = |fee: i128| (1..=i128::from(self.settings.fee_max)).contains(&fee);
        // Another format may have itemised the charge, or counted the whole entry as the payment.
        let is_itemised =
            |fee: i128| fee > 0 && item.itemised != size && [charges, item.charged].contains(&fee);
        let fee = if item.amount > 0 && is_itemised(size - item.amount) {
            size - item.amount
        } else if item.amount == 0 || size % item.amount == 0 {
            0
        } else if is_small(size - item.amount) {
            size - item.amount
        } else if is_small(size) && (code.is_none() || size == item.charged) {
            size
        } else {
            0
        };
        if sign < 0 {
            item.itemised = item.itemised.max(size - fee);
            item.charged = if fee > 0 { fee } else { item.charged };
        }
        // A copy that comes back as a duplicate says nothing about the original.
        if let Some(code) = code.filter(|code| fee < size && !reasons::is_duplicate(code)) {
            item.returned = Some(Returned {
                amount: (size - fee) as u64,
                code: excerpt(code, 35),
            });
        }
        cash.add(id, line, sign * (size - fee));
        cash.add_entry(line, Kind::Fee, sign * fee);
    }
}
