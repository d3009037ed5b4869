//! What is written down of a decision, so that it can be explained and made again.

use xxhash_rust::xxh3::xxh3_64;

use crate::inputs::Inputs;
use crate::model::Model;
use crate::payment::PaymentKind;
use crate::policy::{Decision, MILLION, Policy};
use crate::spending::SPEND_FEATURES;
use crate::v2::features::FEATURES_V2;

/// Reasons of a verdict.
pub const REASONS: usize = 4;
/// Bytes of a verdict.
pub const VERDICT_BYTES: usize = 32;

const VERSION: u8 = 1;
const INPUTS: usize = FEATURES_V2.len() + SPEND_FEATURES.len();
/// Stands for the feature of a reason that is not there.
const NO_FEATURE: u8 = u8::MAX;
/// The number of the first version 2 feature in a reason.
const FIRST_V2: u8 = 64;
/// The version 1 features, which stored verdicts number from 0.
pub(crate) const FEATURES_V1: &str = "amount,amount_distance,amount_ratio,amount_payee_distance,unusual_week,\
    payments_hour,payments_day,payments_week,payments_month,spent_hour,spent_day,spent_week,gap_distance,hour_share,\
    payee_known,payer_payments,payee_payments_day,payee_payments_month,payee_payers,payee_risk_day,payee_risk_week,\
    payee_risk_month,payee_streak,payee_streak_days,payee_genuine_days,amount_segment_distance,novelty,\
    device_new,device_days,payer_devices,device_payers,network_new,country_new,channel_new";

/// How much a feature had to do with a score.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Reason {
    /// 64 plus its index in [`FEATURES_V2`], which [`SPEND_FEATURES`] follow. Lower numbers are version 1 features in stored verdicts.
    pub feature: u8,
    /// Percent of everything that moved the score, from -100 to 100: above zero it speaks for fraud. Never zero.
    pub share: i8,
}

impl Reason {
    /// The features that moved a score most, largest first.
    pub fn of(model: &Model, inputs: &Inputs) -> [Option<Self>; REASONS] {
        let mut parts = [0.0; INPUTS];
        let (features, surges) = parts.split_at_mut(FEATURES_V2.len());
        features.copy_from_slice(&model.feature_contributions(inputs));
        surges.copy_from_slice(&model.surge_contributions(inputs));
        reasons(&parts)
    }

    /// The feature's name.
    pub fn name(&self) -> &'static str {
        let name = match self.feature.checked_sub(FIRST_V2) {
            Some(index) => FEATURES_V2
                .into_iter()
                .chain(SPEND_FEATURES)
                .nth(index.into()),
            None => FEATURES_V1.split(',').nth(usize::from(self.feature)),
        };
        name.unwrap_or("unknown")
    }
}

/// A decision and what it rests on: integers only, 32 bytes. Equal inputs give equal bytes on every machine.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Verdict {
    /// What the policy would do.
    pub advice: Decision,
    /// What is done: the advice of an active policy.
    pub effect: Decision,
    /// What was scored.
    pub kind: PaymentKind,
    /// Probability of fraud in millionths.
    pub score: u32,
    /// The first eight bytes of the model's hash.
    pub model: [u8; 8],
    /// XXH3 of the features.
    pub features: u64,
    /// What moved the score most, the largest first. Advice to allow needs none: that would take as long as the score.
    pub reasons: [Option<Reason>; REASONS],
}

impl Verdict {
    /// The verdict on the result of [`crate::Baselines::inputs`].
    pub fn of(model: &Model, policy: &Policy, inputs: &Inputs) -> Self {
        let score = (model.score(inputs) * MILLION as f32).round() as u32;
        let advice = policy.advice(score, policy.stake(inputs));
        let reasons = if advice == Decision::Allow {
            [None; REASONS]
        } else {
            Reason::of(model, inputs)
        };
        let mut hash = [0; 8];
        hash.copy_from_slice(&model.hash()[..8]);
        Self {
            advice,
            effect: policy.effect(advice),
            kind: inputs.kind,
            score,
            model: hash,
            features: digest(model, inputs),
            reasons,
        }
    }

    /// The row that travels with the transfer; `docs/internals/disk.md` has its fields.
    pub fn to_bytes(&self) -> [u8; VERDICT_BYTES] {
        let mut bytes = [0; VERDICT_BYTES];
        bytes[..4].copy_from_slice(&[
            VERSION,
            self.advice as u8,
            self.effect as u8,
            self.kind as u8,
        ]);
        bytes[4..8].copy_from_slice(&self.score.to_le_bytes());
        bytes[8..16].copy_from_slice(&self.model);
        bytes[16..24].copy_from_slice(&self.features.to_le_bytes());
        for (at, reason) in self.reasons.iter().enumerate() {
            let (feature, share) = reason.map_or((NO_FEATURE, 0), |it| (it.feature, it.share));
            bytes[24 + 2 * at] = feature;
            bytes[25 + 2 * at] = share.to_le_bytes()[0];
        }
        bytes
    }

    /// Reads [`Verdict::to_bytes`]; nothing when the bytes are not of its version and shape.
    pub fn from_bytes(bytes: &[u8; VERDICT_BYTES]) -> Option<Self> {
        let mut model = [0; 8];
        model.copy_from_slice(&bytes[8..16]);
        let mut digest = [0; 8];
        digest.copy_from_slice(&bytes[16..24]);
        let mut reasons = [None; REASONS];
        for (reason, pair) in reasons.iter_mut().zip(bytes[24..].chunks_exact(2)) {
            *reason = (pair[0] != NO_FEATURE).then_some(Reason {
                feature: pair[0],
                share: i8::from_le_bytes([pair[1]]),
            });
        }
        let score = u32::from_le_bytes([bytes[4], bytes[5], bytes[6], bytes[7]]);
        let verdict = Self {
            advice: decision(bytes[1])?,
            effect: decision(bytes[2])?,
            kind: *[
                PaymentKind::Charge,
                PaymentKind::Hold,
                PaymentKind::Settlement,
            ]
            .get(usize::from(bytes[3]))?,
            score,
            model,
            features: u64::from_le_bytes(digest),
            reasons,
        };
        // What would be written otherwise was not written by us.
        (verdict.score <= MILLION && verdict.to_bytes() == *bytes).then_some(verdict)
    }
}

fn decision(number: u8) -> Option<Decision> {
    let all = [Decision::Allow, Decision::Review, Decision::Deny];
    all.into_iter().find(|decision| *decision as u8 == number)
}

/// Of the inputs that the model reads.
fn digest(model: &Model, inputs: &Inputs) -> u64 {
    let mut bytes = [0; 4 * INPUTS];
    let values = inputs.values.iter().chain(&inputs.spend);
    for (place, value) in bytes.chunks_exact_mut(4).zip(values) {
        place.copy_from_slice(&value.to_le_bytes());
    }
    let count = if model.reads_spend() {
        INPUTS
    } else {
        model.feature_count()
    };
    xxh3_64(&bytes[..4 * count])
}

fn reasons(contributions: &[f32; INPUTS]) -> [Option<Reason>; REASONS] {
    let all: f32 = contributions.iter().map(|part| part.abs()).sum();
    let mut left = contributions.map(|part| part / all * 100.0);
    let mut reasons = [None; REASONS];
    for reason in &mut reasons {
        let mut largest = 0;
        for (at, part) in left.iter().enumerate() {
            if part.abs() > left[largest].abs() {
                largest = at;
            }
        }
        let share = left[largest].round() as i8;
        if share == 0 {
            break;
        }
        *reason = Some(Reason {
            feature: FIRST_V2 + largest as u8,
            share,
        });
        left[largest] = 0.0;
    }
    reasons
}
