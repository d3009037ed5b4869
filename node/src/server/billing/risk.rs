//! Legs that a risk scorer declined. The decision is stored under the key, so that a retry cannot get another result.

use std::borrow::Cow;

use farthing_ledger::SETTING_FEATURE_LEVEL;
use farthing_ledger::billing::BillingStatus::{RiskDenied, RiskNotScored, RiskReview};
use farthing_proto::v1::{self, LegKind};

use super::input::invalid;
use super::{Failure, Views};

/// Older nodes have no names for the statuses.
const FEATURE_LEVEL: u16 = 3;

/// The leg as it would have been sent without a decline, and the status to decline it with.
pub(super) fn split<'a>(
    views: &mut Views<'_>,
    leg: &'a v1::Leg,
) -> Result<(Cow<'a, v1::Leg>, Option<u32>), Failure> {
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
    if views.reader.setting(SETTING_FEATURE_LEVEL)? < Some(FEATURE_LEVEL.into()) {
        views.has_missed = true;
        return Err(wrong(
            "needs feature level 3: upgrade every node, then run `farthing cluster raise-level`",
        ));
    }
    let plain = v1::Leg {
        amount: Some(decline.amount.clone()),
        risk_decline: None,
        ..leg.clone()
    };
    Ok((Cow::Owned(plain), Some(status.code())))
}
