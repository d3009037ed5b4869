//! Reads the steps that an edge decides: a plain hold, and a settlement with shares and quantities.

use std::time::Duration;

use farthing_ledger::billing::wallet::{SPENDERS_MAX, is_spender};
use farthing_ledger::billing::{
    COST_SUFFIX, Credit, Hold, Intent, KEY_BYTES_MAX, Leg, Notes, PERCENT_DECIMALS, PERCENT_WHOLE,
    Route, SHARES_MAX, Share, ShareSize, Transaction, Usage,
};
use farthing_ledger::{Transfer, TransferId};
use farthing_proto::error::{Reason, Refused};
use farthing_proto::keys::{fingerprint, short};
use farthing_proto::v1::{self, share::Size};
use tonic::Status;

use crate::call::{Call, Cost};
use crate::clock::NS_PER_S;
use crate::server::caller::{Action, Caller, denied};
use crate::server::named::units;
use crate::server::{EdgeService, invalid, status};
use crate::store::Account;

/// How much the clocks of a client and its edge may differ.
const SKEW_MAX_NS: u64 = 60 * NS_PER_S;
const RECIPIENT_RETRY: Duration = Duration::from_millis(500);

/// An edge does not know who has `backdate_usage`, and an earlier time would evade spending limits.
pub(super) fn check_used_at(used_at: u64, call: &Call, now: u64) -> Result<(), Status> {
    let running = call.held_at.saturating_sub(SKEW_MAX_NS)..=now + SKEW_MAX_NS;
    match used_at == 0 || running.contains(&used_at) {
        true => Ok(()),
        false => Err(denied(
            "at an edge, a time of use must lie between the hold and its settlement",
        )),
    }
}

/// Of a settlement or void.
pub(super) fn end_fingerprint(sent: &v1::Transaction) -> u64 {
    short(fingerprint(sent, &Notes::default())) as u64
}

/// `None` if it is invalid, or has an option that only the ledger knows.
pub(super) fn hold<'a>(
    id: TransferId,
    sent: &'a v1::Transaction,
    payer: &Account,
    payee: &Account,
) -> Option<Transaction<'a>> {
    let leg = &sent.legs[0];
    let plain = v1::Leg {
        kind: leg.kind,
        debit_account: leg.debit_account.clone(),
        credit_account: leg.credit_account.clone(),
        amount: leg.amount.clone(),
        code: leg.code,
        timeout_s: leg.timeout_s,
        include_balances: leg.include_balances,
        ..Default::default()
    };
    let notes = Notes {
        description: &sent.description,
        metadata: (sent.metadata.iter())
            .map(|(key, value)| (key.as_str(), value.as_str()))
            .collect(),
    };
    let is_valid = *leg == plain
        && (1..=KEY_BYTES_MAX - COST_SUFFIX.len()).contains(&sent.key.len())
        && (sent.used_at, sent.quantities.len()) == (0, 0)
        && sent.spenders.len() <= SPENDERS_MAX
        && sent.spenders.iter().all(|label| is_spender(label))
        && notes.violation().is_none()
        && payer.id != payee.id
        && payer.ledger == payee.ledger;
    is_valid.then_some(())?;
    let mut spenders = Vec::new();
    for label in &sent.spenders {
        spenders.extend((!spenders.contains(&label.as_str())).then_some(label.as_str()));
    }
    let leg = Leg {
        route: Route {
            payer: payer.id,
            payee: payee.id,
            ledger: payer.ledger,
            code: leg.code.max(1).try_into().ok()?,
            user_data: None,
        },
        intent: Intent::Hold(Hold {
            amount: units(leg.amount.as_deref()?, payer.scale).ok()?,
            credit: Credit::Any,
            timeout_s: leg.timeout_s,
            ..Hold::default()
        }),
    };
    Some(Transaction {
        id: id.0,
        fingerprint: short(fingerprint(sent, &notes)),
        spenders,
        legs: vec![leg],
        key: &sent.key,
        notes,
        ..Transaction::default()
    })
}

impl EdgeService {
    pub(super) async fn cost<'a>(
        &self,
        caller: &Caller<'_>,
        sent: &'a v1::Transaction,
        payer: &Account,
        payee: &Account,
    ) -> Result<Cost<'a>, Status> {
        let leg = &sent.legs[0];
        let plain = v1::Leg {
            kind: leg.kind,
            settle: true,
            original_key: leg.original_key.clone(),
            amount: leg.amount.clone(),
            shares: leg.shares.clone(),
            include_balances: leg.include_balances,
            ..Default::default()
        };
        if *leg != plain
            || !(sent.description.is_empty()
                && sent.metadata.is_empty()
                && sent.spenders.is_empty())
        {
            return Err(invalid(
                "legs",
                "a hold at an edge takes a settlement with only a cost, shares, quantities and a time of use",
            ));
        }
        let usage = Usage {
            used_at: sent.used_at,
            quantities: (sent.quantities.iter())
                .map(|(name, value)| (name.as_str(), *value))
                .collect(),
        };
        if let Some(why) = usage.violation() {
            return Err(invalid("quantities", why));
        }
        let amount = units(leg.amount.as_deref().unwrap_or_default(), payer.scale);
        Ok(Cost {
            amount: amount.map_err(|error| invalid("amount", error.to_string()))?,
            shares: self.shares(caller, &leg.shares, payer, payee).await?,
            usage,
            fingerprint: end_fingerprint(sent),
        })
    }

    async fn shares(
        &self,
        caller: &Caller<'_>,
        sent: &[v1::Share],
        payer: &Account,
        payee: &Account,
    ) -> Result<Vec<Share>, Status> {
        if sent.len() > SHARES_MAX {
            return Err(invalid("shares", format!("the limit is {SHARES_MAX}")));
        }
        if !sent.is_empty() && !caller.permits(Action::Debit(&Transfer::default()), payee) {
            return Err(denied("shares need --trust for the payee"));
        }
        let (mut shares, mut percent_left) = (Vec::new(), u128::from(PERCENT_WHOLE));
        for (index, share) in sent.iter().enumerate() {
            let wrong = |field: &str, why: &str| invalid(&format!("shares[{index}].{field}"), why);
            let size = match &share.size {
                Some(Size::Percent(text)) => {
                    let rate = units(text, PERCENT_DECIMALS)
                        .ok()
                        .filter(|it| *it <= percent_left);
                    let rate = rate.ok_or_else(|| {
                        wrong("percent", "expected percentages that add up to at most 100")
                    })?;
                    percent_left -= rate;
                    ShareSize::Percent(rate as u32)
                }
                Some(Size::Amount(text)) => ShareSize::Amount(
                    units(text, payer.scale)
                        .map_err(|error| wrong("amount", &error.to_string()))?,
                ),
                None => return Err(wrong("percent", "a share needs a percent or an amount")),
            };
            let found = self
                .handle
                .recipient(&caller.principal, &share.account, payer)
                .await;
            let recipient = found
                .map_err(status)?
                .filter(|it| it.ledger == payer.ledger && ![payer.id, payee.id].contains(&it.id));
            let why = "expected an account on the same ledger that this client may pay, other than the payer and the payee";
            let recipient = match recipient {
                Some(it) if self.may_credit(caller, &share.account, &it).await? => it.id,
                Some(it) if it.name.is_empty() && !self.handle.knows(it.id).map_err(status)? => {
                    let why = "this edge needs the ledger to check a share's recipient; retry";
                    let refused = Refused::new(Reason::Overloaded, why);
                    return Err(refused.with_retry_after(RECIPIENT_RETRY).into());
                }
                _ => return Err(wrong("account", why)),
            };
            shares.push(Share { recipient, size });
        }
        Ok(shares)
    }
}
