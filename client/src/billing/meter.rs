//! Meters a call: holds an estimate before the work, and settles its cost afterwards.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::num::NonZeroU64;
use std::sync::Arc;
use std::time::SystemTime;

use bytes::Bytes;
use farthing_ledger::billing::KEY_BYTES_MAX;
use farthing_proto::convert::amount::parse_amount;
use farthing_proto::edge::v1::MeterReply;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};

use super::wire::{self, share::Size};
use super::write::of_edge;
use super::{
    Billing, ItemResult, Leg, Money, PaymentView, Share, Transaction, TransactionResult,
    check_limit,
};
use crate::trace::{self, TraceParent};
use crate::{Consistency, Error};

const COST_SUFFIX: &str = ":cost";
const VOID_SUFFIX: &str = ":void";
const TIMEOUT_S: u32 = 600;
const SHARES_MAX: usize = 16;
const QUANTITIES_MAX: usize = 8;
const QUANTITY_NAME_BYTES_MAX: usize = 32;
/// The limit of a client's background settlements, and of the failures that it keeps for [`Billing::flush`].
const QUEUE_MAX: usize = 1_024;

/// What an edge gave for a hold. Empty if that is not known, and `None` if the ledger has the hold.
type Ticket = Option<Bytes>;

/// The terms of a call for [`Billing::meter`].
#[derive(Debug, Clone, PartialEq)]
#[must_use]
pub struct Meter {
    key: String,
    hold: Leg,
    /// The hold's transaction, without its leg.
    details: Transaction,
    shares: Vec<Share>,
}

impl Meter {
    /// A call for which `payer` pays `payee`. `key` identifies it, in 1 to 250 bytes, and must not end in `:cost` or `:void`.
    pub fn new(
        key: impl Into<String>,
        payer: impl Into<String>,
        payee: impl Into<String>,
        estimate: impl Into<Money>,
    ) -> Self {
        let key = key.into();
        Self {
            hold: Leg::hold(payer, payee, estimate).timeout_s(TIMEOUT_S),
            details: Transaction::new(&key),
            key,
            shares: Vec::new(),
        }
    }

    /// Appends shares of the cost, up to 16.
    pub fn shares(mut self, shares: impl IntoIterator<Item = Share>) -> Self {
        self.shares.extend(shares);
        self
    }

    /// Appends labels whose spending limits apply: see [`Transaction::spenders`].
    pub fn spenders(mut self, labels: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.details = self.details.spenders(labels);
        self
    }

    /// Sets the payment's description.
    pub fn description(mut self, text: impl Into<String>) -> Self {
        self.details = self.details.description(text);
        self
    }

    /// Adds or replaces a metadata pair of the payment.
    pub fn metadata(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.details = self.details.metadata(key, value);
        self
    }

    /// Sets when the hold expires. A later settlement still bills. Default: 600 s.
    pub fn timeout_s(mut self, seconds: u32) -> Self {
        self.hold = self.hold.timeout_s(seconds);
        self
    }
}

/// What a call cost, for [`Billing::settle_call`].
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
#[must_use]
pub struct CallCost {
    /// The key of the call's [`Meter`].
    pub key: String,
    /// It may exceed the estimate.
    pub cost: Money,
    /// The parts of the cost that the payee passes on.
    pub shares: Vec<Share>,
    /// See [`Transaction::quantity`].
    pub quantities: BTreeMap<String, u64>,
    /// See [`Transaction::used_at`].
    pub used_at: Option<SystemTime>,
}

impl CallCost {
    /// The cost of the call with `key`.
    pub fn new(key: impl Into<String>, cost: impl Into<Money>) -> Self {
        Self {
            key: key.into(),
            cost: cost.into(),
            shares: Vec::new(),
            quantities: BTreeMap::new(),
            used_at: None,
        }
    }

    /// Appends shares.
    pub fn shares(mut self, shares: impl IntoIterator<Item = Share>) -> Self {
        self.shares.extend(shares);
        self
    }

    /// Adds or replaces a quantity.
    pub fn quantity(mut self, name: impl Into<String>, count: u64) -> Self {
        self.quantities.insert(name.into(), count);
        self
    }

    /// States when the usage happened.
    pub fn used_at(mut self, time: SystemTime) -> Self {
        self.used_at = Some(time);
        self
    }

    fn transaction(&self) -> Transaction {
        let leg = Leg::settle_by_key(&self.key, self.cost.clone()).shares(self.shares.clone());
        let mut transaction = Transaction::new(format!("{}{COST_SUFFIX}", self.key)).leg(leg);
        for (name, count) in &self.quantities {
            transaction = transaction.quantity(name, *count);
        }
        match self.used_at {
            Some(time) => transaction.used_at(time),
            None => transaction,
        }
    }
}

/// A settlement that was refused, was declined or still failed at the client's deadline.
#[derive(Debug, Clone, thiserror::Error)]
#[error("call {:?} is not settled at its cost of {}: {cause}", call.key, call.cost)]
#[non_exhaustive]
pub struct Unsettled {
    /// Store it, and pass it to [`Billing::settle_call`] later.
    pub call: CallCost,
    /// Why it failed.
    pub cause: Error,
}

/// A call whose estimate is held. Run the work, [`charge`](Self::charge) its cost, and [`finish`](Self::finish).
///
/// Dropping it, as `?`, a panic or a dropped future does, ends the call in the background: a recorded cost is settled, and
/// otherwise the hold is voided. Call [`Billing::flush`] before the process exits.
#[derive(Debug)]
#[must_use = "dropping it ends the call"]
pub struct MeteredCall {
    billing: Billing,
    key: String,
    ticket: Ticket,
    shares: Vec<Share>,
    cost: Option<CallCost>,
    /// Whether the drop must settle or void. It stays set while a method waits for the cluster, so that a cancelled request is
    /// sent again under the same key.
    is_open: bool,
    slot: Option<OwnedSemaphorePermit>,
    trace: Option<TraceParent>,
}

impl MeteredCall {
    /// Records the cost and quantities so far, and sends nothing. Call it again as a stream advances: the last one counts.
    ///
    /// # Errors
    /// The cost is negative, or the [quantities](Transaction::quantity) are invalid. The earlier cost then remains.
    pub fn charge(
        &mut self,
        cost: impl Into<Money>,
        quantities: &[(&str, u64)],
    ) -> Result<(), Error> {
        let mut call = CallCost::new(&self.key, cost).shares(self.shares.clone());
        check_amount(&call.cost.0)?;
        check_limit("quantities", quantities.len(), QUANTITIES_MAX)?;
        for &(name, count) in quantities {
            check_quantity(name, count)?;
            if call.quantities.insert(name.to_owned(), count).is_some() {
                return Err(Error::invalid(
                    "quantities",
                    format!("{name} appears twice"),
                ));
            }
        }
        self.cost = Some(call);
        Ok(())
    }

    /// Settles the recorded cost. The result's first movement has any shortfall.
    ///
    /// # Errors
    /// [`Error::Unsettled`]. Without a recorded cost, [`Error::InvalidRequest`], and the hold stays open.
    pub async fn finish(mut self) -> ItemResult<TransactionResult> {
        let cost = self.recorded_cost()?;
        let result = self.billing.settle(cost, &self.ticket).await;
        self.is_open = false;
        result
    }

    /// Queues the settlement, and waits only while the client has 1,024 others in its queue. A failure goes to
    /// [`Builder::on_unsettled`](crate::Builder::on_unsettled) or [`Billing::flush`].
    ///
    /// # Errors
    /// Without a recorded cost, [`Error::InvalidRequest`], and the hold stays open.
    pub async fn finish_in_background(mut self) -> Result<(), Error> {
        let _ = self.recorded_cost()?;
        self.slot = self.billing.settlements().slot().await;
        Ok(())
    }

    fn recorded_cost(&mut self) -> Result<CallCost, Error> {
        self.is_open = self.cost.is_some();
        self.cost.clone().ok_or_else(|| {
            let key = &self.key;
            let problem =
                format!("call {key:?} finished without a charge, and its hold stays open");
            Error::invalid("cost", problem)
        })
    }
}

impl Drop for MeteredCall {
    fn drop(&mut self) {
        if !self.is_open {
            return;
        }
        let settlements = self.billing.settlements();
        let mut number = 0;
        settlements.state.send_modify(|state| {
            number = state.next_number;
            state.next_number += 1;
            state.running.insert(number);
        });
        // A drop cannot wait for a slot. `Billing::meter` waits in its place, which bounds the excess by the open calls.
        let free_slot = || Arc::clone(&settlements.slots).try_acquire_owned().ok();
        let job = Job {
            billing: self.billing.clone(),
            number,
            key: std::mem::take(&mut self.key),
            ticket: self.ticket.take(),
            cost: self.cost.take(),
            _slot: self.slot.take().or_else(free_slot),
        };
        let traced = trace::merged(self.trace.iter(), job.run());
        self.billing.client.router().runtime.spawn(traced);
    }
}

/// A settlement or void in the background.
struct Job {
    billing: Billing,
    number: u64,
    key: String,
    ticket: Ticket,
    /// Set until the settlement has a result.
    cost: Option<CallCost>,
    _slot: Option<OwnedSemaphorePermit>,
}

impl Job {
    async fn run(mut self) {
        let Some(call) = self.cost.clone() else {
            if let Err(error) = self.billing.void(&self.key, &self.ticket).await {
                tracing::warn!(key = self.key, %error, "a call's hold was not voided; its expiry releases it");
            }
            return;
        };
        let result = self.billing.end(call.transaction(), &self.ticket).await;
        self.cost = None;
        if let Err(cause) = result {
            self.billing.report_unsettled(Unsettled { call, cause });
        }
    }
}

impl Drop for Job {
    fn drop(&mut self) {
        if let Some(call) = self.cost.take() {
            let cause = Error::UnknownOutcome {
                ids: Vec::new(),
                cause: "the runtime shut down before a flush".to_owned(),
            };
            self.billing.report_unsettled(Unsettled { call, cause });
        }
        self.billing.settlements().state.send_modify(|state| {
            state.running.remove(&self.number);
        });
    }
}

/// A client's background settlements.
pub(super) struct Settlements {
    slots: Arc<Semaphore>,
    state: watch::Sender<State>,
}

#[derive(Default)]
struct State {
    next_number: u64,
    running: BTreeSet<u64>,
    failures: VecDeque<Unsettled>,
}

impl Settlements {
    pub(super) fn new() -> Self {
        Self {
            slots: Arc::new(Semaphore::new(QUEUE_MAX)),
            state: watch::Sender::new(State::default()),
        }
    }

    async fn slot(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.slots).acquire_owned().await.ok()
    }
}

#[derive(Clone)]
pub(crate) struct UnsettledHandler(pub(crate) Arc<dyn Fn(Unsettled) + Send + Sync>);

impl fmt::Debug for UnsettledHandler {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("UnsettledHandler")
    }
}

impl Billing {
    /// Holds a call's estimate. Run the work only after it returns `Ok`, which it does at most once for a key.
    ///
    /// # Errors
    /// [`Error::Declined`] if the payer cannot cover the estimate, and [`Error::AlreadyMetered`] if another attempt has used the
    /// key. After [`Error::UnknownOutcome`], or if this future is dropped, expiry releases any hold.
    pub async fn meter(&self, meter: Meter) -> Result<MeteredCall, Error> {
        check_key(&meter.key)?;
        check_shares(&meter.shares)?;
        drop(self.settlements().slot().await);
        let mut hold = wire::Transaction::from(meter.details.leg(meter.hold));
        hold.nonce = rand::random::<NonZeroU64>().get();
        let (result, ticket, payment) = match self.ask_edge(&hold, &Some(Bytes::new())).await? {
            Some((result, reply)) => (result, Some(reply.ticket), reply.payment),
            None => (self.transact(hold).await, None, None),
        };
        match result {
            Ok(_) => Ok(MeteredCall {
                billing: self.clone(),
                key: meter.key,
                ticket,
                shares: meter.shares,
                cost: None,
                is_open: true,
                slot: None,
                trace: trace::current(),
            }),
            Err(error) if error.is_key_conflict() => Err(Error::AlreadyMetered {
                payment: match ticket {
                    Some(_) => payment.map(Box::new),
                    None => self.own_payment(&meter.key).await.map(Box::new),
                },
                key: meter.key,
            }),
            Err(error) => Err(error),
        }
    }

    /// The edge's result and the rest of its reply. `None` if the step is the ledger's.
    async fn ask_edge(
        &self,
        step: &wire::Transaction,
        ticket: &Ticket,
    ) -> Result<Option<(ItemResult<TransactionResult>, MeterReply)>, Error> {
        let Some((link, ticket)) = self.client.metering_edge().zip(ticket.as_ref()) else {
            return Ok(None);
        };
        let edge = self.client.with_link(link.clone());
        let mut reply = Box::pin(edge.meter(step.clone(), ticket.clone())).await?;
        Ok(reply.result.take().map(|result| (of_edge(result), reply)))
    }

    /// Sends a settlement or void to where its hold is.
    async fn end(&self, step: Transaction, ticket: &Ticket) -> ItemResult<TransactionResult> {
        let step = wire::Transaction::from(step);
        match self.ask_edge(&step, ticket).await? {
            Some((result, _)) => result,
            None => self.transact(step).await,
        }
    }

    /// Settles a call under `KEY:cost`, for example after a crash. It is safe to repeat with the same cost.
    ///
    /// # Errors
    /// [`Error::Unsettled`].
    pub async fn settle_call(&self, call: CallCost) -> ItemResult<TransactionResult> {
        self.settle(call, &Some(Bytes::new())).await
    }

    async fn settle(&self, call: CallCost, ticket: &Ticket) -> ItemResult<TransactionResult> {
        self.end(call.transaction(), ticket)
            .await
            .map_err(|cause| Error::Unsettled(Box::new(Unsettled { call, cause })))
    }

    /// Releases a call's hold under `KEY:void`. It is safe to repeat, and succeeds if the hold has expired.
    ///
    /// # Errors
    /// See [`ItemResult`]. It is declined if the call was settled.
    pub async fn void_call(&self, key: &str) -> Result<(), Error> {
        self.void(key, &Some(Bytes::new())).await
    }

    async fn void(&self, key: &str, ticket: &Ticket) -> Result<(), Error> {
        let void = Transaction::new(format!("{key}{VOID_SUFFIX}")).leg(Leg::void_by_key(key));
        match self.end(void, ticket).await {
            Err(error) if error.declined() != Some("pending_transfer_expired") => Err(error),
            _ => Ok(()),
        }
    }

    /// Waits for the settlements and voids that this client and its clones have queued so far. A client for an API key has its own
    /// queue.
    ///
    /// # Errors
    /// [`Error::Unsettled`] for the oldest failure, unless the client has [`on_unsettled`](crate::Builder::on_unsettled). Call it
    /// again for the next one; the client keeps 1,024.
    pub async fn flush(&self) -> Result<(), Error> {
        let state = &self.settlements().state;
        let end = state.borrow().next_number;
        let is_done = |state: &State| state.running.range(..end).next().is_none();
        // This fails only without a sender, and `state` is one.
        let _ = state.subscribe().wait_for(is_done).await.map(drop);
        let mut failure = None;
        state.send_modify(|state| failure = state.failures.pop_front());
        failure.map_or(Ok(()), |failure| Err(Error::Unsettled(Box::new(failure))))
    }

    fn settlements(&self) -> &Settlements {
        &self.client.billing_queues().settlements
    }

    fn report_unsettled(&self, unsettled: Unsettled) {
        if let Some(handler) = &self.client.router().config.on_unsettled {
            return handler.0(unsettled);
        }
        tracing::error!(call = ?unsettled.call, cause = %unsettled.cause, "a metered call is not settled");
        self.settlements().state.send_modify(|state| {
            if state.failures.len() < QUEUE_MAX {
                state.failures.push_back(unsettled);
            }
        });
    }

    async fn own_payment(&self, key: &str) -> Option<PaymentView> {
        let billing = self.clone().with_consistency(Consistency::Linearizable);
        let mut found = billing.payments_by_key(key, None).await.ok()?;
        // With `support`, the search also covers the key spaces of other clients.
        if found.payments.len() > 1 {
            let client = billing.identify().await.ok()?;
            found = billing.payments_by_key(key, Some(&client)).await.ok()?;
        }
        found.payments.into_iter().next()
    }
}

fn check_key(key: &str) -> Result<(), Error> {
    let most = KEY_BYTES_MAX - COST_SUFFIX.len().max(VOID_SUFFIX.len());
    if !(1..=most).contains(&key.len()) {
        return Err(Error::invalid(
            "key",
            format!("must have 1 to {most} bytes"),
        ));
    }
    // Its hold would use up the key that ends another call.
    if key.ends_with(COST_SUFFIX) || key.ends_with(VOID_SUFFIX) {
        return Err(Error::invalid("key", "must not end in :cost or :void"));
    }
    Ok(())
}

fn check_amount(text: &str) -> Result<(), Error> {
    text.parse::<Money>().map(drop)
}

/// The node sees the shares only after the work has run.
fn check_shares(shares: &[Share]) -> Result<(), Error> {
    check_limit("shares", shares.len(), SHARES_MAX)?;
    let is_percent =
        |text: &str| parse_amount(text, 6).is_ok_and(|millionths| millionths <= 100_000_000);
    for share in shares {
        match &share.0.size {
            Some(Size::Amount(amount)) => check_amount(amount)?,
            Some(Size::Percent(percent)) if is_percent(percent) => {}
            _ => {
                let problem = "a percentage must be from 0 to 100, with up to six decimals";
                return Err(Error::invalid("shares", problem));
            }
        }
    }
    Ok(())
}

fn check_quantity(name: &str, count: u64) -> Result<(), Error> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
    if !(1..=QUANTITY_NAME_BYTES_MAX).contains(&name.len()) || !name.bytes().all(is_allowed) {
        let problem =
            format!("the name {name:?} must have 1 to 32 ASCII letters, digits and underscores");
        return Err(Error::invalid("quantities", problem));
    }
    if count >= 1 << 53 {
        return Err(Error::invalid(
            "quantities",
            format!("{name} must be below 2^53"),
        ));
    }
    Ok(())
}
