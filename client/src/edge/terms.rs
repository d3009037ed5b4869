//! What an allowance is for, and within which limits.

use farthing_ledger::TransferId;
use farthing_ledger::billing::is_name;
use farthing_proto::convert::id::{format_id, parse_id};
use farthing_proto::edge::v1 as wire;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

/// Bytes of a name at most.
const NAME_BYTES_MAX: usize = 32;
/// Caps of one allowance at most.
const CAPS_MAX: usize = 4;
/// Codes that one allowance can name.
const CODES_MAX: usize = 64;
/// Shortest time for which payments are accepted without the ledger: a turn must fit into half of it.
const VALID_S_MIN: u32 = 2;

/// At most so much within a time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cap {
    /// Seconds, 1 or more.
    pub window_s: u32,
    /// In the ledger's smallest unit.
    pub amount: u128,
}

/// Which funds are reserved at an edge, and what they may be spent on. Amounts are in the ledger's smallest unit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Terms {
    /// Whose funds: the account that payments debit.
    pub account: u128,
    /// Its ledger.
    pub ledger: u32,
    /// Tells several allowances for one account apart; up to 32 bytes.
    pub name: String,
    /// The most that is reserved at a time. How much of it is follows from what is spent.
    pub amount_max: u128,
    /// The least that is kept reserved.
    pub amount_min: u128,
    /// The most that one payment may take.
    pub payment_max: Option<u128>,
    /// Limits over time.
    pub caps: Vec<Cap>,
    /// Codes of transfers that may be paid; none: all.
    pub codes: Vec<u16>,
    /// Seconds for which payments are accepted after the ledger was last asked to reserve.
    pub valid_s: u32,
    /// Seconds for which funds stay reserved after that, for what was accepted.
    pub grace_s: u32,
    /// Of several allowances for an account the one with the lowest pays first.
    pub priority: u32,
    /// One transfer for each payee instead of one for each payment.
    pub net: bool,
    /// Accepted on top of what was, when the ledger is out of reach for longer: out of what is reserved, and until a quarter
    /// of the grace is left.
    pub offline_max: u128,
    /// Keeps a tenth of `amount_max` reserved while nothing is spent, within a quarter of the spare funds. Only without `amount_min`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_standby: bool,
    /// With an `account` of 0: the terms of every busy wallet whose name starts with this.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub prefix: String,
}

/// Terms that make no sense.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {why}")]
pub struct TermsError {
    /// The field.
    pub field: &'static str,
    /// What is wrong with it.
    pub why: String,
}

/// Identity of an allowance: always the same for one edge, account, ledger and name, so that what stands in the ledger under it is
/// written again and again, not added to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct AllowanceId(pub u128);

impl Terms {
    /// An allowance for everything the account pays, valid for a minute and settled for an hour after that.
    #[must_use]
    pub fn new(account: u128, ledger: u32, amount_max: u128) -> Self {
        Self {
            account,
            ledger,
            name: String::new(),
            amount_max,
            amount_min: 0,
            payment_max: None,
            caps: Vec::new(),
            codes: Vec::new(),
            valid_s: 60,
            grace_s: 3_600,
            priority: 0,
            net: false,
            offline_max: 0,
            has_standby: false,
            prefix: String::new(),
        }
    }

    /// Whether they make sense together.
    ///
    /// # Errors
    /// The first field that does not.
    pub fn check(&self) -> Result<(), TermsError> {
        let wrong = |field, why: &str| {
            Err(TermsError {
                field,
                why: why.to_owned(),
            })
        };
        if self.prefix.is_empty() {
            if self.account == 0 || self.account == u128::MAX {
                return wrong("account", "invalid account id");
            }
        } else if self.account != 0 {
            return wrong("prefix", "cannot be combined with an account");
        } else if !is_name(&self.prefix) || self.prefix.ends_with(char::is_alphanumeric) {
            return wrong(
                "prefix",
                "expected the start of a name that ends with punctuation, such as users:",
            );
        } else if self.net || !self.caps.is_empty() {
            return wrong(
                "prefix",
                "cannot be combined with caps or net; give the wallets spending limits",
            );
        }
        if self.ledger == 0 {
            return wrong("ledger", "must not be 0");
        }
        if self.name.len() > NAME_BYTES_MAX {
            return wrong("name", "must be at most 32 bytes");
        }
        if self.amount_max == 0 || self.amount_min > self.amount_max {
            return wrong("amount_max", "must be at least 1 and at least amount_min");
        }
        if self.caps.len() > CAPS_MAX || self.caps.iter().any(|cap| cap.window_s == 0) {
            return wrong("caps", "at most 4 are allowed, each 1 second or longer");
        }
        if self.codes.len() > CODES_MAX || self.codes.contains(&0) {
            return wrong("codes", "at most 64 are allowed, each 1 or more");
        }
        if self.valid_s < VALID_S_MIN {
            return wrong("valid_s", "must be at least 2 seconds");
        }
        if self.grace_s < self.valid_s || self.valid_s.checked_add(self.grace_s).is_none() {
            return wrong(
                "grace_s",
                "must be at least valid_s, and their sum must be under 136 years",
            );
        }
        Ok(())
    }

    /// The allowance that an edge keeps on these terms.
    #[must_use]
    pub fn id(&self, edge: &str) -> AllowanceId {
        let mut hash = Sha256::new_with_prefix(b"farthing allowance 1\0");
        hash.update(edge.as_bytes());
        hash.update([0]);
        hash.update(self.account.to_le_bytes());
        hash.update(self.ledger.to_le_bytes());
        hash.update(self.name.as_bytes());
        if self.account == 0 {
            hash.update([0]);
            hash.update(self.prefix.as_bytes());
        }
        AllowanceId(id_of(hash))
    }
}

/// The account that an edge's reservations credit while they are pending. It never gets anything: its pending credits are what
/// the edge has outstanding on the ledger.
#[must_use]
pub fn reserve_account(edge: &str, ledger: u32) -> u128 {
    farthing_proto::services::account("reserve", Some(edge), ledger).0
}

impl From<&Terms> for wire::Terms {
    fn from(terms: &Terms) -> Self {
        let optional = |amount: Option<u128>| amount.map(|it| it.to_string()).unwrap_or_default();
        Self {
            account: match terms.account {
                0 => String::new(),
                account => format_id(account),
            },
            prefix: terms.prefix.clone(),
            ledger: terms.ledger,
            name: terms.name.clone(),
            amount_max: terms.amount_max.to_string(),
            amount_min: optional(
                Some(terms.amount_min).filter(|min| *min > 0 || !terms.has_standby),
            ),
            payment_max: optional(terms.payment_max),
            caps: terms
                .caps
                .iter()
                .map(|cap| wire::Cap {
                    window_s: cap.window_s,
                    amount: cap.amount.to_string(),
                })
                .collect(),
            codes: terms.codes.iter().copied().map(u32::from).collect(),
            valid_s: terms.valid_s,
            grace_s: terms.grace_s,
            priority: terms.priority,
            net: terms.net,
            offline_max: terms.offline_max.to_string(),
        }
    }
}

/// A whole number; nothing is 0.
pub(crate) fn amount(field: &'static str, text: &str) -> Result<u128, TermsError> {
    if text.is_empty() {
        return Ok(0);
    }
    text.parse().map_err(|_| TermsError {
        field,
        why: format!("{text:?} is not an integer in the ledger's smallest unit"),
    })
}

impl TryFrom<wire::Terms> for Terms {
    type Error = TermsError;

    /// Also checks them. Times that are left out are those of [`Terms::new`].
    fn try_from(terms: wire::Terms) -> Result<Self, TermsError> {
        let wrong = |field, why: &str| TermsError {
            field,
            why: why.to_owned(),
        };
        let usual = Self::new(0, 0, 0);
        let or = |given: u32, usual| if given == 0 { usual } else { given };
        let caps = terms.caps.iter().map(|cap| {
            Ok(Cap {
                window_s: cap.window_s,
                amount: amount("caps", &cap.amount)?,
            })
        });
        let codes = terms.codes.iter().map(|code| {
            u16::try_from(*code).map_err(|_| wrong("codes", "a code must be at most 65535"))
        });
        let terms = Self {
            account: match terms.account.as_str() {
                "" if !terms.prefix.is_empty() => 0,
                id => parse_id(id).map_err(|_| wrong("account", "invalid id: expected a UUID"))?,
            },
            has_standby: terms.amount_min.is_empty() && terms.prefix.is_empty(),
            prefix: terms.prefix,
            ledger: terms.ledger,
            amount_max: amount("amount_max", &terms.amount_max)?,
            amount_min: amount("amount_min", &terms.amount_min)?,
            payment_max: match terms.payment_max.as_str() {
                "" => None,
                text => Some(amount("payment_max", text)?),
            },
            caps: caps.collect::<Result<_, _>>()?,
            codes: codes.collect::<Result<_, _>>()?,
            valid_s: or(terms.valid_s, usual.valid_s),
            grace_s: or(terms.grace_s, usual.grace_s),
            priority: terms.priority,
            net: terms.net,
            offline_max: amount("offline_max", &terms.offline_max)?,
            name: terms.name,
        };
        terms.check()?;
        Ok(terms)
    }
}

/// The id under which an edge pays when the ledger has refused the payment's own, and for ever, because somebody went there with it while
/// there was nothing left but what was reserved for the edge.
#[must_use]
pub fn second_id(id: TransferId) -> TransferId {
    farthing_proto::services::second_id(id)
}

fn id_of(hash: Sha256) -> u128 {
    let hash: [u8; 32] = hash.finalize().into();
    let mut bytes = [0; 16];
    bytes.copy_from_slice(&hash[..16]);
    // Neither 0 nor the highest number, which name nothing.
    u128::from_le_bytes(bytes).clamp(1, u128::MAX - 1)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn terms_that_make_no_sense_are_refused_by_field() {
        let good = Terms::new(7, 840, 100);
        assert_eq!(good.check(), Ok(()));
        type Change = fn(&mut Terms);
        let table: [(&str, Change); 12] = [
            ("account", |terms| terms.account = 0),
            ("account", |terms| terms.account = u128::MAX),
            ("ledger", |terms| terms.ledger = 0),
            ("name", |terms| terms.name = "a".repeat(33)),
            ("amount_max", |terms| terms.amount_max = 0),
            ("amount_max", |terms| terms.amount_min = 101),
            ("caps", |terms| {
                terms.caps = vec![Cap {
                    window_s: 0,
                    amount: 1,
                }];
            }),
            ("codes", |terms| terms.codes = vec![3, 0]),
            ("codes", |terms| terms.codes = vec![1; 65]),
            ("valid_s", |terms| terms.valid_s = 1),
            ("grace_s", |terms| terms.grace_s = 59),
            ("grace_s", |terms| terms.grace_s = u32::MAX),
        ];
        for (field, change) in table {
            let mut terms = good.clone();
            change(&mut terms);
            assert_eq!(terms.check().unwrap_err().field, field);
        }
    }

    #[test]
    fn terms_travel_whole() {
        let terms = Terms {
            name: "food".into(),
            amount_min: 5,
            payment_max: Some(0),
            caps: vec![Cap {
                window_s: 60,
                amount: u128::MAX,
            }],
            codes: vec![1, u16::MAX],
            priority: 3,
            net: true,
            offline_max: 9,
            ..Terms::new(u128::MAX - 1, 840, u128::MAX)
        };
        let mut wire = wire::Terms::from(&terms);
        assert_eq!(Terms::try_from(wire.clone()), Ok(terms));
        wire.codes = vec![65_536];
        assert_eq!(Terms::try_from(wire.clone()).unwrap_err().field, "codes");
        wire.codes.clear();
        wire.amount_max = "12.5".into();
        assert_eq!(Terms::try_from(wire).unwrap_err().field, "amount_max");
    }

    /// These stand in ledgers: they may never change.
    #[test]
    fn ids_are_what_they_were() {
        let terms = Terms::new(7, 840, 100);
        assert_eq!(
            terms.id("berlin").0,
            0x6a77_3206_c241_4943_d835_c352_9be5_07fd
        );
        assert_eq!(
            reserve_account("berlin", 840),
            0xd3b1_b604_f776_5bcd_fe28_3463_f0cf_6ecb
        );
        assert_ne!(terms.id("berlin"), terms.id("paris"));
        let named = Terms {
            name: "food".into(),
            ..terms.clone()
        };
        assert_ne!(named.id("berlin"), terms.id("berlin"));
    }
}
