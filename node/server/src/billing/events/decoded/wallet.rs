//! Decodes the events of credit, limits and alerts. They have no legs: any transfer is in the event before.

use farthing_ledger::AccountId;
use farthing_ledger::billing::wallet::{Alert, Limit, NEVER, Notice, Part};
use farthing_proto::decoded::Kind;
use serde::Serialize;

use super::decoder::{Decoder, non_empty};
use super::model::Object;
use super::scalars::{Decimal, Id, Time};
use crate::storage::Error;

#[derive(Serialize)]
pub(super) struct Wallet {
    pub(super) account_id: Id,
    name: Option<String>,
    ledger: u32,
    currency: Option<String>,
    #[serde(flatten)]
    detail: Detail,
}

#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
enum Detail {
    Grant {
        id: Id,
        amount: Decimal,
        expires_at: Option<Time>,
        #[serde(skip_serializing_if = "Option::is_none")]
        remainder_to_id: Option<Id>,
        #[serde(skip_serializing_if = "Option::is_none")]
        starts_at: Option<Time>,
    },
    Limit {
        spender: Option<String>,
        period: &'static str,
        amount: Decimal,
        remaining: Decimal,
        resets_at: Option<Time>,
        #[serde(skip_serializing_if = "Vec::is_empty")]
        thresholds: Vec<u8>,
        #[serde(skip_serializing_if = "Option::is_none")]
        percent: Option<u8>,
    },
    Alert {
        below: Decimal,
        rearm_at: Decimal,
        #[serde(skip_serializing_if = "Option::is_none")]
        funds: Option<Decimal>,
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        ignore_holds: bool,
    },
}

impl Decoder<'_, '_> {
    pub(super) fn wallet(
        &mut self,
        id: AccountId,
        notice: Notice,
    ) -> Result<Option<(Kind, Object<'static>)>, Error> {
        let ledger = self
            .views
            .reader
            .account(id)?
            .ok_or_else(|| Error::damaged("accounts", "a wallet's account is missing"))?
            .ledger;
        let scale = self.views.scale(ledger)?;
        let amount = |units| Decimal::new(units, scale);
        let time = |time| (time != NEVER).then_some(Time(time));
        let grant = |part: Part, starts_at: u64| {
            self.views
                .reader
                .remainder_account(part.grant)
                .map(|remainder| Detail::Grant {
                    id: Id(part.grant),
                    amount: amount(part.amount),
                    expires_at: time(part.expires_at),
                    remainder_to_id: remainder.map(|id| Id(id.0)),
                    starts_at: (starts_at != 0).then_some(Time(starts_at)),
                })
        };
        let limit = |spender, limit: Limit, percent| Detail::Limit {
            spender: non_empty(spender),
            period: limit.period.name(),
            amount: amount(limit.amount),
            remaining: amount(limit.remaining()),
            resets_at: time(limit.resets_at),
            thresholds: limit
                .thresholds
                .unwrap_or_default()
                .percents
                .each()
                .collect(),
            percent,
        };
        let ignore_holds = matches!(notice, Notice::PostedAlertSet(_));
        let alert = |alert: Alert, funds| Detail::Alert {
            below: amount(alert.threshold),
            rearm_at: amount(alert.rearm_at),
            funds,
            ignore_holds,
        };
        let (kind, detail) = match notice {
            Notice::Granted(new) => (
                Kind::CreditGranted,
                grant(new.part(new.amount), new.starts_at)?,
            ),
            Notice::Expired(part) => (Kind::CreditExpired, grant(part, 0)?),
            Notice::Revoked(part) => (Kind::CreditRevoked, grant(part, 0)?),
            Notice::LimitSet(spender, set) => (Kind::LimitSet, limit(spender, set, None)),
            Notice::LimitRemoved(spender, removed) => {
                (Kind::LimitRemoved, limit(spender, removed, None))
            }
            Notice::ThresholdReached(spender, reached, percent) => (
                Kind::LimitThresholdReached,
                limit(spender, reached, Some(percent)),
            ),
            Notice::AlertSet(set) | Notice::PostedAlertSet(set) => {
                (Kind::WalletAlertSet, alert(set, None))
            }
            Notice::LowBalance(crossed, funds) => {
                (Kind::WalletLowBalance, alert(crossed, Some(amount(funds))))
            }
            _ => return Ok(None),
        };
        let wallet = Wallet {
            account_id: Id(id.0),
            name: self.party(ledger, id)?.name,
            ledger,
            currency: non_empty(self.views.currency(ledger)?),
            detail,
        };
        Ok(Some((kind, Object::Wallet(Box::new(wallet)))))
    }
}
