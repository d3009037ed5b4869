//! The JSON of a role, which keeps its grants in three lists. `docs/internals/disk.md` specifies it.

use std::ops::Not;

use serde::{Deserialize, Serialize};

use super::{Grant, IdRange, Role, Verb};

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct StoredRole {
    version: u32,
    grants: Vec<Plain>,
    /// Their verbs do not count.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    request_payouts: Vec<Plain>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    narrow: Vec<Extended>,
}

#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Plain {
    verbs: Vec<Verb>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    ledgers: Option<Vec<u32>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    accounts: Option<Vec<IdRange>>,
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        with = "amount_as_text"
    )]
    amount_max: Option<u128>,
}

/// Its transfers credit only its prefixes and payees, even if it has none.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Extended {
    grant: Plain,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    prefixes: Option<Vec<String>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    payees: Vec<String>,
    #[serde(default, skip_serializing_if = "Not::not")]
    open_prepaid: bool,
    #[serde(default, skip_serializing_if = "Not::not")]
    request_payouts: bool,
    #[serde(default, skip_serializing_if = "Not::not")]
    manage_wallets: bool,
    #[serde(default, skip_serializing_if = "Not::not")]
    record_debt: bool,
    #[serde(default, skip_serializing_if = "Not::not")]
    support: bool,
    #[serde(default, skip_serializing_if = "Not::not")]
    refund: bool,
    #[serde(default, skip_serializing_if = "Not::not")]
    backdate_usage: bool,
    #[serde(default, skip_serializing_if = "Not::not")]
    manage_payees: bool,
}

impl From<Plain> for Grant {
    fn from(plain: Plain) -> Self {
        Self {
            verbs: plain.verbs,
            ledgers: plain.ledgers,
            accounts: plain.accounts,
            amount_max: plain.amount_max,
            ..Self::default()
        }
    }
}

impl From<StoredRole> for Role {
    fn from(stored: StoredRole) -> Self {
        let plain = stored.grants.into_iter().map(Grant::from);
        let payouts = stored.request_payouts.into_iter().map(|plain| Grant {
            verbs: Vec::new(),
            request_payouts: true,
            ..plain.into()
        });
        let extended = stored.narrow.into_iter().map(|extended| Grant {
            prefixes: extended.prefixes,
            payees: Some(extended.payees),
            open_prepaid: extended.open_prepaid,
            request_payouts: extended.request_payouts,
            manage_wallets: extended.manage_wallets,
            record_debt: extended.record_debt,
            support: extended.support,
            refund: extended.refund,
            backdate_usage: extended.backdate_usage,
            manage_payees: extended.manage_payees,
            ..extended.grant.into()
        });
        Self {
            version: stored.version,
            grants: plain.chain(payouts).chain(extended).collect(),
        }
    }
}

impl From<Role> for StoredRole {
    fn from(role: Role) -> Self {
        let (mut grants, mut request_payouts, mut narrow) = (Vec::new(), Vec::new(), Vec::new());
        for grant in role.grants {
            let depends_on_names = grant.depends_on_names();
            let mut extended = Extended {
                grant: Plain {
                    verbs: grant.verbs,
                    ledgers: grant.ledgers,
                    accounts: grant.accounts,
                    amount_max: grant.amount_max,
                },
                prefixes: grant.prefixes,
                payees: grant.payees.unwrap_or_default(),
                open_prepaid: grant.open_prepaid,
                request_payouts: grant.request_payouts,
                manage_wallets: grant.manage_wallets,
                record_debt: grant.record_debt,
                support: grant.support,
                refund: grant.refund,
                backdate_usage: grant.backdate_usage,
                manage_payees: grant.manage_payees,
            };
            if depends_on_names {
                narrow.push(extended);
                continue;
            }
            if !extended.grant.verbs.is_empty() {
                grants.push(extended.grant.clone());
                extended.grant.verbs.clear();
            }
            if std::mem::take(&mut extended.request_payouts) {
                request_payouts.push(extended.grant.clone());
            }
            if grant.open_prepaid
                || grant.manage_wallets
                || grant.record_debt
                || grant.support
                || grant.refund
                || grant.backdate_usage
                || grant.manage_payees
            {
                narrow.push(extended);
            }
        }
        Self {
            version: role.version,
            grants,
            request_payouts,
            narrow,
        }
    }
}

/// JSON has no numbers of 128 bits.
mod amount_as_text {
    use serde::{Deserialize as _, Deserializer, Serializer, de::Error as _};

    // What serde calls it with.
    #[allow(clippy::ref_option)]
    pub(super) fn serialize<S: Serializer>(
        amount: &Option<u128>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&amount.unwrap_or_default())
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Option<u128>, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map(Some).map_err(D::Error::custom)
    }
}
