//! Delivers each order in at most one file.
//!
//! 1. One chain takes the orders out of the queue, and records the file's id and content. Of competing workers, one wins.
//! 2. The winner uploads the file and renames it into the outbox; see `delivery`.
//! 3. Workers watch the outbox until the bank has collected the file; see `collection`.
//!
//! From step 1 on the bank may have the file, so its orders never enter another.

use farthing_client::{AccountId, PendingStatus, TransferId};
use serde::{Deserialize, Serialize};

use super::collection::Outbox;
use super::corrections;
use super::delivery::Staged;
use super::orders::{Record, State, Waiting};
use super::records::{
    Chain, Key, LOOKUP_MAX, Stored, load, load_all, load_or_new, queue_namespace, slots,
};
use super::totals::{self, SentFile};
use super::{Error, FileRail, Format};
use crate::ach::outgoing::identification;
use crate::adapter::Now;
use crate::cash::accounts::position::Headroom;
use crate::cash::{TRANSIT_DAYS, day_of};
use crate::failure::{Class, Failure};
use crate::http::bank::expired;
use crate::order::Order;
use crate::payee::Details;
use crate::workflow::Phase;
use crate::workflow::payout::Payout;
use crate::workflow::returns::names_order;
use crate::workflow::steps::SECOND_NS;
use crate::workflow::store::Store;

/// Orders in one record of a file's contents.
const PAGE_ORDERS: usize = 200;

/// A rail's latest file.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Head {
    number: u64,
    /// Set from step 1 until the rename is known to be done.
    pub(super) staged: Option<Staged>,
    #[serde(default)]
    pub(crate) outbox: Outbox,
}

impl Head {
    pub(super) fn is_staged(&self, file: &str) -> bool {
        self.staged.as_ref().is_some_and(|it| it.file == file)
    }
}

struct Member {
    slot: Stored<Waiting>,
    record: Stored<Record>,
    order: Order,
    details: Details,
    payer: AccountId,
}

pub(super) fn page_key(rail: &str, file: &str, page: usize) -> Key {
    Key::hashed(&["file", rail, file, &page.to_string()])
}

/// The orders of a file of any of these rails; none if the file is unknown.
pub(crate) async fn contents(
    store: &dyn Store,
    rails: &[String],
    file: &str,
) -> Result<Vec<String>, Error> {
    let mut orders = Vec::new();
    for rail in rails {
        let mut page = 0;
        while let Some(found) = load::<Vec<String>>(store, page_key(rail, file, page)).await? {
            orders.extend(found.value);
            page += 1;
        }
    }
    Ok(orders)
}

impl FileRail {
    pub(crate) async fn head(&self) -> Result<Stored<Head>, Error> {
        Ok(load_or_new(&*self.store, Key::head(&self.name)).await?)
    }

    /// Sends the files that are due or full.
    ///
    /// # Errors
    /// When the cluster or the transport fails, or an upload is quarantined. Calling it again is safe.
    pub async fn send_files(&self) -> Result<(), Error> {
        let sent = self.send_due_files().await;
        sent.and(self.watch_outbox().await)
    }

    pub(super) async fn send_due_files(&self) -> Result<(), Error> {
        if !self.resume().await? {
            return Ok(());
        }
        let mut queue = slots::<Waiting>(&*self.store, queue_namespace(&self.name)).await?;
        queue.sort_by_key(|it| it.value.due);
        let (again, first): (Vec<_>, Vec<_>) =
            queue.into_iter().partition(|it| it.value.is_reinitiated);
        let most = self.settings.entries_max;
        for batch in again.chunks(most).chain(first.chunks(most)) {
            let now = self.clock.now();
            if self.calendar.is_open(now) && (batch.len() == most || batch[0].value.due <= now) {
                let mut members = Vec::new();
                for part in batch.chunks(LOOKUP_MAX) {
                    members.extend(self.admit(part, now).await?);
                }
                if !members.is_empty() && !self.send_file(members).await? {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Returns the orders that may still be sent, and takes the others out of the queue.
    async fn admit(&self, waiting: &[Stored<Waiting>], now: Now) -> Result<Vec<Member>, Error> {
        let keys: Vec<_> = waiting
            .iter()
            .map(|it| Key::order(&self.name, &it.value.order))
            .collect();
        let records = load_all::<Record>(&*self.store, &keys).await?;
        let wanted: Vec<_> = records.iter().flatten().map(|it| it.value.payout).collect();
        let payouts = Payout::load_all(&*self.store, &wanted).await?;
        let holds: Vec<_> = payouts
            .iter()
            .map(|it| TransferId(it.workflow.hold))
            .collect();
        let holds = self.store.pendings(holds).await?;
        let mut headroom = Headroom::load(&*self.store, &self.name, &payouts).await?;
        let (mut members, mut dropped) = (Vec::new(), Chain::default());
        for (slot, record) in waiting.iter().zip(records) {
            // Without a record, the slot belongs to a rail whose name has the same hash.
            let Some(mut record) = record else { continue };
            if record.value.state == State::Queued {
                let found = payouts
                    .iter()
                    .zip(&holds)
                    .find(|it| it.0.workflow.id == record.value.payout);
                let order = found.map_or(Err(State::Doubtful), |(payout, hold)| {
                    let is_reserved = hold
                        .as_ref()
                        .is_some_and(|it| it.status == PendingStatus::Pending);
                    let order = self.sendable(payout, &slot.value, is_reserved, now)?;
                    headroom.keep(payout).map_err(State::Rejected)?;
                    Ok((order, payout))
                });
                match order {
                    Ok((order, payout)) => {
                        members.push(Member {
                            slot: slot.clone(),
                            record,
                            order,
                            details: payout.details.clone(),
                            payer: payout.workflow.payment.account,
                        });
                        continue;
                    }
                    Err(state) => record.value.state = state,
                }
                dropped.put(&record);
            }
            dropped.delete(slot);
        }
        dropped.commit(&*self.store).await?;
        Ok(members)
    }

    fn sendable(
        &self,
        payout: &Payout,
        waiting: &Waiting,
        is_reserved: bool,
        now: Now,
    ) -> Result<Order, State> {
        let order = match &payout.workflow.phase {
            Phase::Sent(attempt)
                if !payout.is_held() && names_order(&waiting.order, attempt.order) =>
            {
                payout.workflow.order(attempt)
            }
            _ => return Err(State::Doubtful),
        };
        if !is_reserved {
            return Err(State::Rejected(Failure::new(
                Class::Permanent,
                "unreserved",
                "its hold was voided, so it was not sent",
            )));
        }
        // A weekend or holiday before its file was due does not count against a deadline of a day or more.
        let allowed_s = u64::from(payout.workflow.payment.deadline_s);
        let is_excused =
            payout.workflow.payment.may_settle_late() && now < waiting.due + allowed_s * SECOND_NS;
        if now >= payout.workflow.deadline() && !is_excused {
            return Err(State::Rejected(expired()));
        }
        // The settings may have changed since it was queued, and one bad order must not block the file.
        self.check(&order, &payout.details, now)
            .map_err(State::Rejected)?;
        Ok(order)
    }

    /// Returns false if another worker was first.
    async fn send_file(&self, mut members: Vec<Member>) -> Result<bool, Error> {
        let mut head = self.head().await?;
        if head.value.staged.is_some() {
            return Ok(false);
        }
        self.sweep(head.value.number).await?;
        let mut total = 0_u64;
        members.retain(|it| {
            total = total.saturating_add(it.order.amount);
            total <= self.total_max()
        });
        let (mut orders, details): (Vec<_>, Vec<_>) = members
            .iter()
            .map(|member| (member.order.clone(), member.details.clone()))
            .unzip();
        if matches!(self.format, Format::Ach(_)) {
            let payers: Vec<_> = members.iter().map(|member| member.payer).collect();
            corrections::apply(&*self.store, &payers, &mut orders).await?;
        }
        // Not derived from the number, which a restore rolls back.
        let file = identification(self.store.new_id());
        let bytes = self
            .render(
                &file,
                &orders,
                &details,
                members[0].slot.value.is_reinitiated,
            )
            .await?;
        let at = self.clock.now();
        let settles = self.settles(at);
        let mut chain = Chain::default();
        head.value.number += 1;
        head.value.outbox.add(&file);
        head.value.staged = Some(
            self.stage(&mut chain, head.value.number, &file, &bytes)
                .await?,
        );
        chain.put_first(&head);
        self.remember_remittances(&mut chain, &orders);
        for member in &mut members {
            member.record.value.state = State::Filed {
                file: file.clone(),
                settles,
            };
            chain.put(&member.record);
            chain.delete(&member.slot);
        }
        for (page, members) in members.chunks(PAGE_ORDERS).enumerate() {
            let names: Vec<_> = members.iter().map(|it| &it.slot.value.order).collect();
            chain.create(page_key(&self.name, &file, page), &names);
        }
        let sent = SentFile {
            rail: self.name.clone(),
            id: file,
            recorded: at,
            last_day: day_of(settles) + TRANSIT_DAYS,
        };
        let total = orders.iter().map(|order| i128::from(order.amount)).sum();
        totals::add(&*self.store, &mut chain, &sent, total).await?;
        let has_won = chain.commit(&*self.store).await?;
        if has_won {
            head.version += 1;
            self.upload(head, bytes).await?;
        }
        Ok(has_won)
    }

    /// Deletes what is left of earlier uploads. Listing also shows that the bank is reachable before a file is recorded.
    async fn sweep(&self, published: u64) -> Result<(), Error> {
        let (directory, prefix) = (&self.settings.staging, format!(".{}.", self.name));
        for file in self
            .at_bank(directory, |bank, path| bank.list(path))
            .await?
        {
            let number = file
                .name
                .strip_prefix(&prefix)
                .and_then(|it| it.split('.').next()?.parse::<u64>().ok());
            if file.name.ends_with(".part") && number.is_some_and(|it| it <= published) {
                // A leftover is harmless, and some banks forbid deletion.
                let _ = self
                    .at_bank(&format!("{directory}/{}", file.name), |bank, path| {
                        bank.remove(path)
                    })
                    .await;
            }
        }
        Ok(())
    }
}
