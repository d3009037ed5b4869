//! What is done about a probability of fraud: the cheapest thing.

use crate::inputs::Inputs;
use crate::model::Model;

/// One in a million: the unit of scores and shares.
pub const MILLION: u32 = 1_000_000;

/// What happens to a payment. The numbers are frozen.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum Decision {
    /// It is made.
    Allow = 1,
    /// It waits as a pending transfer until somebody has looked.
    Review = 2,
    /// It is not made.
    Deny = 3,
}

/// How far a policy has come. The numbers are frozen.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum Stage {
    /// Tried on the past only.
    Draft = 1,
    /// Says of every payment what it would do; every payment is allowed.
    Shadow = 2,
    /// What it says is done.
    Active = 3,
}

/// What mistakes cost, in the ledger's smallest unit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Costs {
    /// Of a fraud that is allowed: this share of its amount, in millionths, up to a million.
    pub fraud_share: u32,
    /// Of a genuine payment that is denied: this share of its amount, in millionths, up to a million...
    pub denial_share: u32,
    /// ...and this much whatever the amount: a customer is annoyed.
    pub denial: u128,
    /// Of looking at a payment.
    pub review: u128,
}

/// Costs, for one model, and how far they are trusted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Policy {
    stage: Stage,
    costs: Costs,
    /// Whether the costs are in millionths of the payer's typical amount and apply to the burst.
    is_relative: bool,
}

const RELATIVE_COSTS: Costs = Costs {
    fraud_share: MILLION,
    denial_share: 250_000,
    denial: 1_000_000,
    review: 250_000,
};
/// A review holds up the whole burst. At a fixed cost, any long honest burst would be worth one.
const RELATIVE_REVIEW_SHARE: u32 = 100_000;

/// Why there is no such policy.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum PolicyError {
    /// A share is over a million.
    #[error("a share is in millionths: {0} exceeds 1,000,000")]
    ShareTooLarge(u32),
}

/// A share of an amount in millionths, rounded down, without overflow.
fn share(amount: u128, millionths: u32) -> u128 {
    // 128-bit division is slow, and nearly every amount fits this.
    if amount < 1 << 44 {
        return u128::from(amount as u64 * u64::from(millionths.min(MILLION)) / u64::from(MILLION));
    }
    let (million, share) = (u128::from(MILLION), u128::from(millionths.min(MILLION)));
    amount / million * share + amount % million * share / million
}

impl Policy {
    /// A draft.
    ///
    /// # Errors
    /// When a share is more than a million millionths.
    pub fn new(costs: Costs) -> Result<Self, PolicyError> {
        for share in [costs.fraud_share, costs.denial_share] {
            if share > MILLION {
                return Err(PolicyError::ShareTooLarge(share));
            }
        }
        Ok(Self {
            stage: Stage::Draft,
            costs,
            is_relative: false,
        })
    }

    /// The default draft for a model.
    ///
    /// It weighs the spend of the payment's burst. The amounts of `Policy::costs` and
    /// [`Policy::advice`] are millionths of the payer's typical amount, and a review also costs a tenth of the spend.
    pub fn default_for(_model: &Model) -> Self {
        Self {
            stage: Stage::Draft,
            costs: RELATIVE_COSTS,
            is_relative: true,
        }
    }

    /// The amount that [`Policy::advice`] weighs.
    pub(crate) fn stake(&self, inputs: &Inputs) -> u128 {
        if self.is_relative {
            u128::from((inputs.exposure() * MILLION as f32) as u64)
        } else {
            inputs.amount
        }
    }

    /// How far it has come.
    pub fn stage(&self) -> Stage {
        self.stage
    }

    /// One stage further: a policy is never active that was not in the shadow.
    #[must_use]
    pub fn promoted(self) -> Self {
        let stage = match self.stage {
            Stage::Draft => Stage::Shadow,
            Stage::Shadow | Stage::Active => Stage::Active,
        };
        Self { stage, ..self }
    }

    /// What costs least for an amount and a probability of fraud in millionths, whatever the stage. Of equals it is the one that
    /// hinders least.
    pub fn advice(&self, score: u32, amount: u128) -> Decision {
        let score = score.min(MILLION);
        let costs = &self.costs;
        let allowed = share(share(amount, costs.fraud_share), score);
        let denial = share(amount, costs.denial_share).saturating_add(costs.denial);
        let denied = share(denial, MILLION - score);
        let mut review = costs.review;
        if self.is_relative {
            review += share(amount, RELATIVE_REVIEW_SHARE);
        }
        if allowed <= review && allowed <= denied {
            Decision::Allow
        } else if review <= denied {
            Decision::Review
        } else {
            Decision::Deny
        }
    }

    /// What is done with a payment for which that is the advice.
    pub fn effect(&self, advice: Decision) -> Decision {
        if self.stage == Stage::Active {
            advice
        } else {
            Decision::Allow
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const COSTS: Costs = Costs {
        fraud_share: MILLION,
        denial_share: 50_000,
        denial: 200,
        review: 300,
    };

    #[test]
    fn the_cheapest_decision_is_advised() {
        let policy = Policy::new(COSTS).unwrap();
        // Score in millionths, amount, advice.
        let table = [
            (0, u128::MAX, Decision::Allow),
            (10_000, 5_000, Decision::Allow),
            // A fraud in ten: 1,000 is expected to be lost, a review costs 300, a denial nine times 700 in ten.
            (100_000, 10_000, Decision::Review),
            // Nine in ten: 9,000 is expected to be lost, a denial costs 70.
            (900_000, 10_000, Decision::Deny),
            // Nothing to lose worth a look.
            (900_000, 10, Decision::Allow),
            (MILLION, u128::MAX, Decision::Deny),
            (u32::MAX, 100_000, Decision::Deny),
        ];
        for (score, amount, advice) in table {
            assert_eq!(policy.advice(score, amount), advice, "{score} {amount}");
        }
    }

    #[test]
    fn only_an_active_policy_has_an_effect() {
        let draft = Policy::new(COSTS).unwrap();
        let shadow = draft.promoted();
        let active = shadow.promoted();
        let stages = [draft, shadow, active].map(|policy| policy.stage());
        assert_eq!(stages, [Stage::Draft, Stage::Shadow, Stage::Active]);
        let effects = [draft, shadow, active].map(|policy| policy.effect(Decision::Deny));
        assert_eq!(effects, [Decision::Allow, Decision::Allow, Decision::Deny]);
        let wrong = Costs {
            denial_share: MILLION + 1,
            ..COSTS
        };
        assert!(Policy::new(wrong).is_err());
    }

    #[test]
    fn shares_are_exact() {
        assert_eq!(share(u128::MAX, MILLION), u128::MAX);
        assert_eq!(share(3, 333_333), 0);
        for amount in [(1 << 44) - 1, 1 << 44] {
            assert_eq!(share(amount, 999_999), amount * 999_999 / 1_000_000);
        }
        assert_eq!(share(3_000_001, 500_000), 1_500_000);
    }
}
