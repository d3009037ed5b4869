//! Models: what makes a probability of fraud out of features.

mod built_in;
mod forest;
mod linear;

use sha2::{Digest, Sha256};

pub(crate) use forest::{Forest, NODES_MAX, Tree, TreeNode};
pub(crate) use linear::Linear;

use crate::inputs::Inputs;
use crate::onnx::{self, ModelError};
use crate::spending::{SPEND_FEATURES, Spend};
use crate::v2::features::{FEATURES_V2, FEATURES_V2_WITHOUT_CONTEXT, Features};

/// What a sum becomes at the end.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Link {
    /// It is a probability already.
    Identity,
    /// It is the logarithm of odds.
    Logistic,
}

#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Scorer {
    Forest(Forest),
    Linear(Linear),
    BuiltIn,
}

/// A model, compiled: immutable, without I/O, and equal on every machine.
#[derive(Clone, PartialEq, Debug)]
pub struct Model {
    hash: [u8; 32],
    link: Link,
    scorer: Scorer,
    width: usize,
}

impl Model {
    /// Compiles an ONNX file: a forest (`TreeEnsembleClassifier`, `TreeEnsembleRegressor`) or a linear model (`LinearClassifier`,
    /// `LinearRegressor`, with or without a `Scaler`) that tells two classes apart, made for [`FEATURES_V2`], with or
    /// without those of the context.
    ///
    /// # Errors
    /// When the file is damaged, too large, does something else, or was made for other features.
    pub fn load(bytes: &[u8]) -> Result<Self, ModelError> {
        let (link, scorer, width) = onnx::read(bytes)?;
        Ok(Self {
            hash: Sha256::digest(bytes).into(),
            link,
            scorer,
            width,
        })
    }

    /// The default model, which needs no training. It flags spend far above the payer's peaks, reported devices
    /// and very high amounts. Its probabilities suit [`crate::Policy::default_for`], but are not calibrated on real fraud.
    pub fn built_in() -> Self {
        Self {
            hash: Sha256::digest(built_in::NAME).into(),
            link: Link::Logistic,
            scorer: Scorer::BuiltIn,
            width: FEATURES_V2.len(),
        }
    }

    /// Whether the model reads the features of the context.
    pub fn uses_context(&self) -> bool {
        self.width > FEATURES_V2_WITHOUT_CONTEXT
    }

    /// SHA-256 of the file it was compiled from.
    pub fn hash(&self) -> [u8; 32] {
        self.hash
    }

    /// How many of the features the model reads, from the first.
    pub fn feature_count(&self) -> usize {
        self.width
    }

    /// The probability that a payment is fraud, from 0 to 1.
    pub fn score(&self, inputs: &Inputs) -> f32 {
        let features = &inputs.values;
        let sum = match &self.scorer {
            Scorer::BuiltIn => built_in::sum(features, &inputs.spend),
            Scorer::Forest(forest) => forest.sum(features),
            Scorer::Linear(linear) => linear.sum(features),
        };
        let probability = match self.link {
            Link::Identity => sum.clamp(0.0, 1.0),
            Link::Logistic => 1.0 / (1.0 + libm::exp(-sum)),
        };
        probability as f32
    }

    /// Like [`Model::score`], for features from any source, and with no spend.
    pub fn probability(&self, features: &Features) -> f32 {
        self.score(&Inputs::new(*features, 0))
    }

    /// Whether a verdict is of an earlier built-in model, which cannot be run again.
    pub fn is_retired(verdict_model: [u8; 8]) -> bool {
        Sha256::digest(built_in::RETIRED_NAME)[..8] == verdict_model
    }

    pub(crate) fn reads_spend(&self) -> bool {
        matches!(self.scorer, Scorer::BuiltIn)
    }

    pub(crate) fn surge_contributions(&self, inputs: &Inputs) -> Spend {
        match self.reads_spend() {
            true => built_in::surge_contributions(&inputs.spend),
            false => [0.0; SPEND_FEATURES.len()],
        }
    }

    /// How much each feature raised or lowered the score, in the model's own unit (logarithms of odds, or probability): together
    /// with what the model expects of any payment they are the score.
    pub fn contributions(&self, features: &Features) -> Features {
        self.feature_contributions(&Inputs::new(*features, 0))
    }

    pub(crate) fn feature_contributions(&self, inputs: &Inputs) -> Features {
        let features = &inputs.values;
        match &self.scorer {
            Scorer::BuiltIn => built_in::contributions(features, &inputs.spend),
            Scorer::Forest(forest) => forest.contributions(features),
            Scorer::Linear(linear) => linear.contributions(features),
        }
    }
}
