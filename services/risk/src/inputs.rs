//! What a verdict is computed from, for a model of either feature version.

use crate::baselines::Baselines;
use crate::context::Context;
use crate::features::AllFeatures;
use crate::model::Model;
use crate::payment::Payment;
use crate::v2::features::{EXPOSURE, FEATURES_V2};

/// The numbers are public.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Version {
    One = 1,
    Two = 2,
}

/// The features and the amount of one payment.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Inputs {
    pub(crate) version: Version,
    /// Version 2 has fewer features, and zeros follow them.
    pub(crate) values: AllFeatures,
    pub(crate) amount: u128,
}

impl Inputs {
    pub(crate) fn v1(values: &AllFeatures, amount: u128) -> Self {
        Self {
            version: Version::One,
            values: *values,
            amount,
        }
    }

    /// The values of [`crate::feature_names`] in version 1, or of [`FEATURES_V2`].
    pub fn values(&self) -> &[f32] {
        match self.version {
            Version::One => &self.values,
            Version::Two => &self.values[..FEATURES_V2.len()],
        }
    }

    /// The spend of the payment's burst, in typical amounts. Version 1 does not track bursts.
    pub(crate) fn exposure(&self) -> f32 {
        match self.version {
            Version::One => 1.0,
            Version::Two => self.values[EXPOSURE],
        }
    }
}

impl Baselines {
    /// What this model needs to score a payment. Nothing is learned.
    pub fn inputs(&self, model: &Model, payment: &Payment, context: &Context) -> Inputs {
        match model.version {
            Version::One => Inputs::v1(
                &self.features_with_context(payment, context),
                payment.amount,
            ),
            Version::Two => self.inputs_v2(payment, context),
        }
    }

    /// The inputs of any version 2 model. Every payer looks new until [`Baselines::upgrade`].
    pub fn inputs_v2(&self, payment: &Payment, context: &Context) -> Inputs {
        Inputs {
            version: Version::Two,
            values: self.features_v2(payment, context),
            amount: payment.amount,
        }
    }
}
