//! Legs that a risk scorer declined. The decision is stored under the key, so that a retry cannot get another result.

use std::borrow::Cow;

use farthing_ledger::billing::BillingStatus::{RiskDenied, RiskNotScored, RiskReview};
use farthing_proto::v1::{self, LegKind};

use super::Failure;
use super::input::invalid;

/// The leg as it would have been sent without a decline, and the status to decline it with.
pub(super) fn split(leg: &v1::Leg) -> Result<(Cow<'_, v1::Leg>, Option<u32>), Failure> {
    let Some(decline) = &leg.risk_decline else {
        return Ok((Cow::Borrowed(leg), None));
    };
    let wrong = |why: &str| invalid("risk_decline", why);
    if leg.amount.is_some()
        || !(leg.settle || matches!(leg.kind(), LegKind::Transfer | LegKind::Hold))
    {
        return Err(wrong(
            "is only for a transfer, hold or settlement, and replaces its amount",
        ));
    }
    let status = [RiskDenied, RiskReview, RiskNotScored]
        .into_iter()
        .find(|status| status.name() == decline.status)
        .ok_or_else(|| wrong("expected risk_denied, risk_review or risk_not_scored"))?;
    let plain = v1::Leg {
        amount: Some(decline.amount.clone()),
        risk_decline: None,
        ..leg.clone()
    };
    Ok((Cow::Owned(plain), Some(status.code())))
}
