//! All baselines together: what a stream of payments and labels makes of them.

use farthing_ledger::AccountId;

use crate::context::{Context, ContextText};
use crate::devices::Devices;
use crate::math::{mix, seconds};
use crate::payee::PayeeProfile;
use crate::payer::PayerProfile;
use crate::payment::{Label, Payment, PaymentKind, Seen};
use crate::prior::Prior;
use crate::sparse::Sparse;
use crate::spending::Meter;
use crate::table::{Row, Table};
use crate::unreported::Unreported;
use crate::v2;

/// Segments that are told apart.
pub(crate) const SEGMENTS_MAX: u32 = 1_024;

impl Row for PayerProfile {
    fn worth(&self) -> u64 {
        self.last
    }
}

impl Row for PayeeProfile {
    fn worth(&self) -> u64 {
        self.last
    }
}

impl Row for Prior {
    /// Payments, not time: else whoever pays once under each of many codes makes the habits of all others forgotten.
    fn worth(&self) -> u64 {
        u64::from(self.count)
    }
}

/// Habits of payers, payees and the whole population.
#[derive(Clone)]
pub struct Baselines {
    pub(crate) seed: u64,
    pub(crate) payers: Table<PayerProfile>,
    pub(crate) payees: Table<PayeeProfile>,
    pub(crate) segments: Table<Prior>,
    pub(crate) devices: Devices,
    /// By payee slot.
    pub(crate) unreported: Sparse<Unreported>,
    pub(crate) label_delay_s: u32,
    pub(crate) is_upgraded: bool,
    /// Empty until the upgrade.
    pub(crate) v2: v2::State,
    /// By payer and class of origin.
    pub(crate) meters: Table<Meter>,
    pub(crate) lacks_spending: bool,
}

impl Baselines {
    /// Empty.
    pub fn new(payers_max: u32, payees_max: u32, seed: u64) -> Self {
        Self {
            seed,
            payers: Table::new(payers_max, seed),
            payees: Table::new(payees_max, seed),
            segments: Table::new(SEGMENTS_MAX, seed),
            devices: Devices::new(payers_max),
            unreported: Sparse::default(),
            label_delay_s: 0,
            is_upgraded: true,
            v2: v2::State::new(payers_max, seed),
            meters: Table::new(payers_max.saturating_mul(2), seed),
            lacks_spending: false,
        }
    }

    /// Whether they have format 1 or 2, which stores no spend. They keep that format until [`Baselines::upgrade`].
    pub fn lacks_spending(&self) -> bool {
        self.lacks_spending
    }

    /// Forgets every payer's spend. A replay calls it where the scorer upgraded, because the scorer knew none at that point.
    pub fn forget_spending(&mut self) {
        self.meters = Table::new(self.meters.capacity(), self.seed);
    }

    /// Empty, and without the state that [`Baselines::upgrade`] starts. For rebuilding a scorer whose history has an upgrade.
    pub fn before_upgrade(payers_max: u32, payees_max: u32, seed: u64) -> Self {
        Self {
            is_upgraded: false,
            lacks_spending: true,
            ..Self::new(payers_max, payees_max, seed)
        }
    }

    /// Seconds after which an observed payment without a label counts as genuine. Zero, the default, means never.
    pub fn label_delay_s(&self) -> u32 {
        self.label_delay_s
    }

    /// Sets [`Baselines::label_delay_s`]. Payments observed while it is zero count only through labels.
    pub fn set_label_delay_s(&mut self, delay_s: u32) {
        self.label_delay_s = delay_s;
        if delay_s == 0 {
            self.unreported = Sparse::default();
        }
    }

    /// The time of the latest payment whose label delay has passed at `now`.
    fn due_through_s(&self, now: u64) -> u32 {
        seconds(now).saturating_sub(self.label_delay_s)
    }

    /// The seed of the hashes.
    pub fn seed(&self) -> u64 {
        self.seed
    }

    /// Hashes a context with the seed of these baselines.
    pub fn context(&self, text: &ContextText<'_>) -> Context {
        Context::new(text, self.seed)
    }

    /// How an account pays, when it is known.
    pub fn payer(&self, id: AccountId) -> Option<&PayerProfile> {
        self.payers.get(id)
    }

    /// How an account is paid, when it is known.
    pub fn payee(&self, id: AccountId) -> Option<&PayeeProfile> {
        self.payees.get(id)
    }

    /// The payee at the time of a payment, including the payments that count as genuine by then.
    pub(crate) fn payee_at(&self, id: AccountId, seen: &Seen) -> PayeeProfile {
        let Some(slot) = self.payees.find(id) else {
            return PayeeProfile::default();
        };
        let mut payee = *self.payees.at(slot);
        if let Some(unreported) = self.unreported.get(slot)
            && unreported.owner == seen.payee_bits as u32
        {
            unreported.preview(&mut payee, self.due_through_s(seen.timestamp));
        }
        payee
    }

    /// The habits of a segment. Those of one that nobody paid in yet are what this payment is: nothing is unusual there.
    fn prior(&self, segment: u64, seen: &Seen) -> Prior {
        let known = self.segments.get(segment_id(segment));
        known.copied().unwrap_or_else(|| {
            let mut prior = Prior::default();
            prior.observe(seen);
            prior
        })
    }

    /// Adds a context to the device history.
    pub(crate) fn observe_context(&mut self, payment: &Payment, context: &Context) {
        if context.is_empty() {
            return;
        }
        let seen = Seen::new(payment, self.seed);
        let prior = self.prior(payment.segment, &seen);
        let (slot, _) = self
            .payers
            .entry(payment.payer, || PayerProfile::new(&prior));
        self.observe_device(slot, &seen, context);
    }

    fn observe_device(&mut self, payer_slot: usize, seen: &Seen, context: &Context) {
        self.devices.observe_device(seen, context);
        if !self.is_upgraded {
            self.devices.observe_payer(payer_slot, seen, context);
        }
    }

    /// Learns from a charge that was booked.
    pub fn learn(&mut self, payment: &Payment, context: &Context) {
        self.learn_as(PaymentKind::Charge, payment, context);
    }

    /// Learns from a booked payment of any kind. The amount of a hold does not change the payer's typical amount.
    pub fn learn_as(&mut self, kind: PaymentKind, payment: &Payment, context: &Context) {
        if self.is_upgraded && payment.amount > 0 {
            self.learn_spend(kind, payment, context);
        }
        if kind == PaymentKind::Hold {
            return self.learn_context(&self.expected(payment), context);
        }
        if self.is_upgraded {
            self.v2.learn(payment, context, self.seed);
        }
        let seen = Seen::new(payment, self.seed);
        let prior = self.prior(payment.segment, &seen);
        let stranger = || PayerProfile::new(&prior);
        let (slot, payer) = self.payers.entry(payment.payer, stranger);
        payer.observe(&seen);
        if !context.is_empty() {
            self.observe_device(slot, &seen, context);
        }
        let through_s = self.due_through_s(seen.timestamp);
        let (slot, payee) = self.payees.entry(payment.payee, PayeeProfile::default);
        payee.observe(&seen);
        if self.label_delay_s > 0 {
            let unreported = self.unreported.entry(slot).claim(seen.payee_bits as u32);
            unreported.expire(payee, through_s);
            unreported.push(seen.timestamp);
        }
        let (_, segment) = self
            .segments
            .entry(segment_id(payment.segment), Prior::default);
        segment.observe(&seen);
    }

    /// Takes in what became known of a payment.
    pub fn label(&mut self, label: &Label) {
        let payment = &label.payment;
        let payer = self.payers.get(payment.payer);
        let excess = payer.map_or(0.0, |payer| payer.excess(payment.amount as f32));
        let blame = label.fraud.then_some(1.0 - excess);
        // A label has no arrival time. The segment's latest payment stands in for it.
        let segment = self.segments.get(segment_id(payment.segment));
        let through_s = self.due_through_s(segment.map_or(0, |segment| segment.last));
        let (slot, payee) = self.payees.entry(payment.payee, PayeeProfile::default);
        if self.label_delay_s > 0 {
            let owner = mix(payment.payee.0, self.seed) as u32;
            let unreported = self.unreported.entry(slot).claim(owner);
            unreported.report(payee, payment.timestamp, blame, through_s);
        } else if let Some(blame) = blame {
            payee.label_fraud(payment.timestamp, blame, true);
        } else {
            payee.label_genuine(payment.timestamp, 1, true);
        }
    }
}

/// Segments are kept like accounts.
pub(crate) fn segment_id(segment: u64) -> AccountId {
    AccountId(u128::from(segment))
}
