//! Resolves the shares of a leg.

use farthing_ledger::Transfer;
use farthing_ledger::billing::{
    PERCENT_DECIMALS, PERCENT_WHOLE, PaidShare, Route, SHARES_MAX, Share, ShareSize,
};
use farthing_proto::v1::{self, share::Size};

use super::input::{self, invalid};
use super::{Failure, Views};

/// `None` if a recipient does not exist.
pub(super) fn resolve(
    views: &mut Views<'_>,
    sent: &[v1::Share],
    route: &Route,
) -> Result<Option<Vec<Share>>, Failure> {
    if sent.len() > SHARES_MAX {
        return Err(invalid("shares", format!("the limit is {SHARES_MAX}")));
    }
    let (mut shares, mut percent_left) = (Vec::with_capacity(sent.len()), PERCENT_WHOLE);
    for (index, share) in sent.iter().enumerate() {
        let resolved = one(views, share, route, &mut percent_left);
        let path = |field: &str| format!("shares[{index}].{field}");
        shares.push(resolved.map_err(|failure| input::renamed(failure, path))?);
    }
    Ok(shares.into_iter().collect())
}

fn one(
    views: &mut Views<'_>,
    sent: &v1::Share,
    route: &Route,
    percent_left: &mut u32,
) -> Result<Option<Share>, Failure> {
    let size = match &sent.size {
        Some(Size::Percent(text)) => {
            let rate = u32::try_from(input::amount("percent", text, Some(PERCENT_DECIMALS))?).ok();
            let rate = rate.filter(|rate| rate <= percent_left).ok_or_else(|| {
                invalid(
                    "percent",
                    "the percentages of a leg must add up to at most 100",
                )
            })?;
            *percent_left -= rate;
            ShareSize::Percent(rate)
        }
        Some(Size::Amount(text)) => ShareSize::Amount(input::amount(
            "amount",
            text,
            Some(views.scale(route.ledger)?),
        )?),
        None => return Err(invalid("percent", "a share needs a percent or an amount")),
    };
    let Some(recipient) = views.find_with_ledger("account", &sent.account)? else {
        return Ok(None);
    };
    // The payer would get its credit back as cash.
    if recipient.ledger != route.ledger || [route.payer, route.payee].contains(&recipient.id) {
        let why = "expected an account on the same ledger, other than the payer and the payee";
        return Err(invalid("account", why));
    }
    Ok(Some(Share {
        recipient: recipient.id,
        size,
    }))
}

pub(super) fn paid(share: &Transfer) -> PaidShare {
    PaidShare {
        transfer: share.id,
        recipient: share.credit_account_id,
    }
}
