//! Which rails can ever take a payout.

use super::Routed;
use crate::failure::{Class, Failure};
use crate::registry::Rail;
use crate::workflow::chooser::Limits;
use crate::workflow::payment::Payment;

impl Routed {
    /// Why the rail's scheme cannot pay the payee, if it cannot.
    pub(super) fn refusal(&self, rail: &Rail, payment: &Payment) -> Option<String> {
        self.profiles
            .get(&rail.name)?
            .refusal(&payment.creditor, payment.currency)
    }

    /// Fails if a scheme refuses the payee and no other rail could pay. Retrying would only keep the funds on hold.
    pub(super) fn check_reachable(
        &self,
        payment: &Payment,
        limits: Limits<'_>,
    ) -> Result<(), Failure> {
        let mut result = Ok(());
        for rail in &self.registry.rails {
            if !is_permitted(rail, limits) || !rail.currencies.contains_key(&payment.currency) {
                continue;
            }
            if let Some(problem) = self.refusal(rail, payment) {
                let message = format!("{}: {problem}", rail.name);
                result = Err(Failure::new(Class::InvalidDestination, "no_rail", message));
            } else if rail.adapter.reaches(&payment.creditor) {
                return Ok(());
            }
        }
        result
    }
}

pub(super) fn is_permitted(rail: &Rail, limits: Limits<'_>) -> bool {
    limits
        .stay
        .map_or(!rail.only_if_named, |stay| stay == rail.name)
}
