//! Models: what makes a probability of fraud out of features.

mod built_in;
mod forest;
mod linear;

use sha2::{Digest, Sha256};

pub(crate) use forest::{Forest, NODES_MAX, Tree, TreeNode};
pub(crate) use linear::Linear;

use crate::features::{ALL_COUNT, AllFeatures, FEATURES, Features, narrow, widen};
use crate::inputs::{Inputs, Version};
use crate::onnx::{self, ModelError};
use crate::v2::features::{FEATURES_V2, FEATURES_V2_WITHOUT_CONTEXT};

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
///
/// Scoring panics on features of another version than the model's. [`Features`] and [`AllFeatures`] are version 1, and
/// [`crate::Baselines::inputs`] suits any model.
#[derive(Clone, PartialEq, Debug)]
pub struct Model {
    hash: [u8; 32],
    link: Link,
    scorer: Scorer,
    width: usize,
    pub(crate) version: Version,
}

impl Model {
    /// Compiles an ONNX file: a forest (`TreeEnsembleClassifier`, `TreeEnsembleRegressor`) or a linear model (`LinearClassifier`,
    /// `LinearRegressor`, with or without a `Scaler`) that tells two classes apart, made for [`FEATURES`], optionally
    /// followed by [`crate::CONTEXT_FEATURES`].
    ///
    /// # Errors
    /// When the file is damaged, too large, does something else, or was made for other features.
    pub fn from_onnx(bytes: &[u8]) -> Result<Self, ModelError> {
        let model = Self::load(bytes)?;
        match model.version {
            Version::One => Ok(model),
            Version::Two => Err(ModelError::OtherFeatures),
        }
    }

    /// Like [`Model::from_onnx`], and also accepts a model made for [`FEATURES_V2`].
    ///
    /// # Errors
    /// As [`Model::from_onnx`].
    pub fn load(bytes: &[u8]) -> Result<Self, ModelError> {
        let (link, scorer, version, width) = onnx::read(bytes)?;
        Ok(Self {
            hash: Sha256::digest(bytes).into(),
            link,
            scorer,
            width,
            version,
        })
    }

    /// The default model, which needs no training. It flags bursts from unfamiliar devices, sudden surges, reported devices
    /// and very high amounts. Its probabilities suit [`crate::Policy::default_for`], but are not calibrated on real fraud.
    pub fn built_in() -> Self {
        Self {
            hash: Sha256::digest(built_in::NAME).into(),
            link: Link::Logistic,
            scorer: Scorer::BuiltIn,
            width: FEATURES_V2.len(),
            version: Version::Two,
        }
    }

    /// 1 for a model of [`FEATURES`], or 2 for one of [`FEATURES_V2`].
    pub fn feature_version(&self) -> u8 {
        self.version as u8
    }

    /// Whether the model reads the features of the context.
    pub fn uses_context(&self) -> bool {
        match self.version {
            Version::One => self.width > FEATURES.len(),
            Version::Two => self.width > FEATURES_V2_WITHOUT_CONTEXT,
        }
    }

    /// The built-in model of feature version 1, for replaying its verdicts. It flags busy honest payers, so prefer
    /// [`Model::built_in`].
    pub fn without_labels() -> Self {
        let mut weights = [0.0; ALL_COUNT];
        for (name, weight) in WITHOUT_LABELS {
            for (at, feature) in FEATURES.iter().enumerate() {
                if *feature == name {
                    weights[at] = weight;
                }
            }
        }
        let mut hash = Sha256::new_with_prefix("farthing without labels");
        for weight in narrow(&weights) {
            hash.update(weight.to_le_bytes());
        }
        Self {
            hash: hash.finalize().into(),
            link: Link::Logistic,
            width: FEATURES.len(),
            version: Version::One,
            scorer: Scorer::Linear(Linear::new(weights, [0.0; ALL_COUNT], WITHOUT_LABELS_BASE)),
        }
    }

    /// SHA-256 of the file it was compiled from.
    pub fn hash(&self) -> [u8; 32] {
        self.hash
    }

    /// How many of its version's features the model reads, from the first.
    pub fn feature_count(&self) -> usize {
        self.width
    }

    /// The probability that a payment is fraud, from 0 to 1.
    pub fn probability(&self, features: &Features) -> f32 {
        self.probability_with_context(&widen(features))
    }

    /// Like [`Model::probability`], with the features of the context.
    pub fn probability_with_context(&self, features: &AllFeatures) -> f32 {
        self.score(&Inputs::v1(features, 0))
    }

    fn values<'a>(&self, inputs: &'a Inputs) -> &'a AllFeatures {
        assert_eq!(
            self.version, inputs.version,
            "wrong feature version: use Baselines::inputs"
        );
        &inputs.values
    }

    /// The probability that a payment is fraud, from 0 to 1.
    pub fn score(&self, inputs: &Inputs) -> f32 {
        let features = self.values(inputs);
        let sum = match &self.scorer {
            Scorer::BuiltIn => built_in::sum(features),
            Scorer::Forest(forest) => forest.sum(features),
            Scorer::Linear(linear) => linear.sum(features),
        };
        let probability = match self.link {
            Link::Identity => sum.clamp(0.0, 1.0),
            Link::Logistic => 1.0 / (1.0 + libm::exp(-sum)),
        };
        probability as f32
    }

    /// How much each feature raised or lowered the score, in the model's own unit (logarithms of odds, or probability): together
    /// with what the model expects of any payment they are the score.
    pub fn contributions(&self, features: &Features) -> Features {
        narrow(&self.contributions_with_context(&widen(features)))
    }

    /// Like [`Model::contributions`], with the features of the context.
    pub fn contributions_with_context(&self, features: &AllFeatures) -> AllFeatures {
        self.explain(&Inputs::v1(features, 0))
    }

    pub(crate) fn explain(&self, inputs: &Inputs) -> AllFeatures {
        let features = self.values(inputs);
        match &self.scorer {
            Scorer::BuiltIn => built_in::contributions(features),
            Scorer::Forest(forest) => forest.contributions(features),
            Scorer::Linear(linear) => linear.contributions(features),
        }
    }
}

/// Four times the usual amount of a payer whose segment pays that now and then is as likely fraud as not.
const WITHOUT_LABELS: [(&str, f32); 3] = [
    ("amount_ratio", 3.0),
    ("amount_segment_distance", 0.9),
    ("unusual_week", 0.6),
];
const WITHOUT_LABELS_BASE: f32 = -7.5;
