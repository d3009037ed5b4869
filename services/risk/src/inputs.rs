//! What a verdict is computed from.

use crate::baselines::Baselines;
use crate::context::Context;
use crate::model::Model;
use crate::payment::{Payment, PaymentKind};
use crate::spending::{NONE, SPEND_FEATURES, Spend};
use crate::v2::features::{EXPOSURE, Features};

/// The features and the amount of one payment.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Inputs {
    pub(crate) values: Features,
    pub(crate) spend: Spend,
    pub(crate) kind: PaymentKind,
    pub(crate) amount: u128,
}

impl Inputs {
    /// The inputs of a charge whose payer's spend is unknown.
    pub(crate) fn new(values: Features, amount: u128) -> Self {
        Self {
            values,
            spend: [NONE; SPEND_FEATURES.len()],
            kind: PaymentKind::Charge,
            amount,
        }
    }

    /// The values of [`SPEND_FEATURES`].
    pub fn spend(&self) -> &[f32; SPEND_FEATURES.len()] {
        &self.spend
    }

    /// The values of [`crate::FEATURES_V2`].
    pub fn values(&self) -> &Features {
        &self.values
    }

    /// The spend of the payment's burst, in typical amounts.
    pub(crate) fn exposure(&self) -> f32 {
        self.values[EXPOSURE]
    }
}

impl Baselines {
    /// What this model needs to score a payment. Nothing is learned.
    pub fn inputs(&self, _model: &Model, payment: &Payment, context: &Context) -> Inputs {
        self.inputs_v2(payment, context)
    }

    /// The same inputs, for a caller that has no model.
    pub fn inputs_v2(&self, payment: &Payment, context: &Context) -> Inputs {
        self.inputs_of(PaymentKind::Charge, payment, context)
    }

    /// The inputs for a payment of any kind. A hold is scored for its expected cost. A settlement has no surge, because its
    /// work is done and a refusal would not slow the payer down.
    pub fn inputs_of(&self, kind: PaymentKind, payment: &Payment, context: &Context) -> Inputs {
        let payment = match kind {
            PaymentKind::Hold => &self.expected(payment),
            PaymentKind::Charge | PaymentKind::Settlement => payment,
        };
        let values = self.features_v2(payment, context);
        Inputs {
            spend: self.spend_features(kind, payment, context, &values),
            values,
            kind,
            amount: payment.amount,
        }
    }
}
