//! What a worker asks about rails. The router answers it; a test may have rails of its own.

use super::circumstances::{Choice, Circumstances};
use super::payment::Payment;
use super::routing::Routing;
use crate::adapter::{Now, Standing};
use crate::failure::Failure;
use crate::route::State;

/// Which rails may be chosen.
#[derive(Debug, Clone, Copy)]
pub struct Limits<'a> {
    /// Only this one, when there is one.
    pub stay: Option<&'a str>,
    /// Not these, until the time beside them.
    pub avoid: &'a [(String, Now)],
    /// No order is worth anything after this, in ns.
    pub deadline: Now,
}

/// In [`Limits::avoid`]: the payout does not wait for this rail. Stored, it means that the rail refused the payout.
pub(super) const INDEFINITELY: Now = i64::MAX as Now;

/// Knows the rails.
pub trait Chooser: Send + Sync {
    /// The rail for a payment at this moment.
    ///
    /// # Errors
    /// Why there is none, as a failure: all closed is `CutoffMissed`, too large for each is `LimitExceeded`, none works is `RailDown`.
    fn choose(&self, payment: &Payment, limits: Limits<'_>, now: Now) -> Result<Choice, Failure>;

    /// The rail that was chosen last for some payment does not get its order after all.
    fn spare(&self, rail: &str);

    /// What is possible for a payment after `rail` has failed or answered; `rail` is empty when none was chosen.
    fn around(&self, payment: &Payment, rail: &str, limits: Limits<'_>, now: Now) -> Circumstances;

    /// How an order ended, so many ms after it was sent: what the rail took, or why it failed.
    fn learn(
        &self,
        payment: &Payment,
        rail: &str,
        ended: Result<u64, &Failure>,
        took_ms: u64,
        now: Now,
    );

    /// A rail accepted an order, and will report its outcome later.
    fn accepted(&self, _rail: &str, _now: Now) {}

    /// Applies the rail's own rejection codes to its response.
    ///
    /// # Errors
    /// The response's failure, unless it is a rejection with such a code.
    fn classify(&self, _rail: &str, heard: Result<Standing, Failure>) -> Result<Standing, Failure> {
        heard
    }

    /// A payment that a rail had made came back.
    fn returned(&self, payment: &Payment, rail: &str, now: Now);

    /// How it routes, for clients that check or preview payouts. Without it they check nothing, and schedules cannot run.
    fn routing(&self) -> Option<Routing> {
        None
    }

    /// What it has learned, for the next worker.
    fn learned(&self) -> Option<State> {
        None
    }

    /// Goes on with what others have learned; called once, before anything is sent.
    fn take_over(&self, _learned: State) {}
}
