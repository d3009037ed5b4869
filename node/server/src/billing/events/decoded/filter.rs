//! Validates a request, and matches kinds and accounts against it.

use farthing_ledger::AccountId;
use farthing_proto::access::Verb;
use farthing_proto::convert::consistency::Consistency;
use farthing_proto::decoded::Kind;
use farthing_proto::v1;

use crate::billing::input::{self, invalid};
use crate::billing::{Call, Failure, Views};
use crate::storage::query::Scope;

const ITEMS_MAX: usize = 64;
const PAGE_EVENTS_MAX: u32 = 4_096;

pub(super) struct Filter {
    pub(super) until: u64,
    pub(super) size: usize,
    pub(super) account: Option<AccountId>,
    ledger: u32,
    kinds: Vec<Kind>,
    prefixes: Vec<String>,
}

impl Filter {
    pub(super) async fn new(
        call: &Call,
        request: &v1::PollDecodedEventsRequest,
    ) -> Result<Self, Failure> {
        for (field, items) in [
            ("kinds", &request.kinds),
            ("name_prefixes", &request.name_prefixes),
        ] {
            if items.len() > ITEMS_MAX {
                return Err(invalid(field, format!("the limit is {ITEMS_MAX}")));
            }
        }
        for prefix in &request.name_prefixes {
            input::name_prefix("name_prefixes", prefix)?;
        }
        let kinds = kinds(&request.kinds)?;
        Ok(Self {
            until: match request.until_sequence {
                0 => u64::MAX,
                until => until,
            },
            size: match request.size {
                0 => 100,
                size => size.min(PAGE_EVENTS_MAX) as usize,
            },
            account: account(call, &request.account).await?,
            ledger: request.ledger,
            kinds,
            prefixes: request.name_prefixes.clone(),
        })
    }

    /// The caller's prefixes, if they alone explain why events are rare. Other grants also show ledgers, which no account lists.
    pub(super) fn tenant(&self, call: &Call) -> Vec<Scope> {
        let only_prefixes = |scope: &Scope| scope.ledgers.is_empty() && scope.ids.is_empty();
        let scope = call.rights.scope(Verb::Follow).filter(only_prefixes);
        scope
            .filter(|_| self.kinds.is_empty() && self.prefixes.is_empty())
            .into_iter()
            .collect()
    }

    pub(super) fn has_kind(&self, kind: Kind) -> bool {
        self.kinds.is_empty() || self.kinds.contains(&kind)
    }

    pub(super) fn has(&self, ledger: u32, account: Option<AccountId>, name: &str) -> bool {
        [0, ledger].contains(&self.ledger)
            && (self.account.is_none() || self.account == account)
            && (self.prefixes.is_empty()
                || self
                    .prefixes
                    .iter()
                    .any(|prefix| farthing_proto::access::has_prefix(name, prefix)))
    }
}

fn kinds(texts: &[String]) -> Result<Vec<Kind>, Failure> {
    let mut kinds = Vec::new();
    for text in texts {
        let count = kinds.len();
        kinds.extend(
            Kind::ALL
                .iter()
                .copied()
                .filter(|kind| kind.name() == text || kind.family() == text),
        );
        if kinds.len() == count {
            let names: Vec<_> = Kind::ALL.iter().map(|kind| kind.name()).collect();
            return Err(invalid(
                "kinds",
                format!(
                    "expected a family, such as hold, or one of {}",
                    names.join(", ")
                ),
            ));
        }
    }
    Ok(kinds)
}

async fn account(call: &Call, reference: &str) -> Result<Option<AccountId>, Failure> {
    if reference.is_empty() {
        return Ok(None);
    }
    // This node may lag, so a quorum is asked before the account is reported as missing.
    for consistency in [Consistency::Stale, Consistency::Linearizable] {
        let reader = call.context.reader(consistency, call.until).await?;
        if let Some(account) =
            Views::new(call, &reader, Verb::Follow).find_visible("account", reference)?
        {
            return Ok(Some(account.id));
        }
    }
    Err(invalid(
        "account",
        "the account does not exist, or you may not follow it",
    ))
}
