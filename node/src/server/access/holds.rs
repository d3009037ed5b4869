//! Who may end a closing hold, or a hold that its payee controls. Every API's transfers pass here.

use std::collections::BTreeMap;
use std::time::Instant;

use farthing_ledger::billing::is_closing;
use farthing_ledger::{SectionKind, Transfer, TransferId};
use farthing_proto::access::Verb;
use farthing_proto::convert::id::format_id;
use farthing_proto::error::Refused;
use farthing_tls::Principal;

use super::super::context::storage_failed;
use super::reservations::resolved_holds;
use super::{Access, FIRST, Rights, Who, refusal_of};
use crate::storage::{Error, Reader};

type Section<'a> = (SectionKind, usize, &'a [u8]);

/// The sections, by position, that are authorised with other items than were sent.
#[derive(Default)]
pub(in crate::server) struct Substitutes(BTreeMap<usize, Vec<u8>>);

impl Substitutes {
    /// Ending one of these holds counts as a debit of its payee.
    fn new(sections: &[Section<'_>], payee_holds: &BTreeMap<TransferId, Transfer>) -> Self {
        let substitute = |item: &[u8; Transfer::BYTES]| {
            let sent = Transfer::from_bytes(item);
            match payee_holds
                .get(&sent.pending_id)
                .filter(|_| sent.flags.resolves_pending())
            {
                Some(hold) => Transfer {
                    debit_account_id: hold.credit_account_id,
                    ledger: hold.ledger,
                    amount: sent.amount.min(hold.amount),
                    ..sent
                }
                .to_bytes(),
                None => *item,
            }
        };
        let changed = sections
            .iter()
            .enumerate()
            .filter(|(_, (kind, ..))| *kind == SectionKind::Transfers && !payee_holds.is_empty());
        Self(
            changed
                .map(|(at, (_, _, items))| {
                    (
                        at,
                        items.as_chunks().0.iter().flat_map(substitute).collect(),
                    )
                })
                .collect(),
        )
    }

    /// [`refusal_of`], with the substitutes.
    pub(in crate::server) fn refusal(
        &self,
        rights: &Rights,
        sections: &[Section<'_>],
    ) -> Option<String> {
        sections.iter().enumerate().find_map(|(at, &(kind, count, items))| match self.0.get(&at) {
            Some(items) => refusal_of(rights, &[(kind, count, items)])
                .map(|why| format!("{why}; for a hold that its payee controls, the payee's account counts instead")),
            None => refusal_of(rights, &[(kind, count, items)]),
        })
    }
}

impl Access {
    /// Refuses a request that lifts another principal's closure. The caller must authorise the rest through the result.
    pub(in crate::server) async fn check_holds(
        &self,
        sections: &[Section<'_>],
        until: Instant,
    ) -> Result<Substitutes, Refused> {
        if self.is_unrestricted() {
            return Ok(Substitutes::default());
        }
        let ids = resolved_holds(sections);
        if ids.is_empty() {
            return Ok(Substitutes::default());
        }
        let rights = self
            .require(|rights| {
                (!rights.may(Verb::Transfer))
                    .then(|| refusal_of(rights, sections))
                    .flatten()
            })
            .await?;
        if rights.may_anywhere(Verb::Transfer) && rights.may_anywhere(Verb::OpenAccounts) {
            return Ok(Substitutes::default());
        }
        let holds = self.holds(&ids, until).await?;
        for hold in holds.iter().filter(|hold| is_closing(hold)) {
            self.check_reopening(hold).await?;
        }
        let payee_holds = self.read_locally(ids.len(), |reader| {
            let mut found = BTreeMap::new();
            for hold in holds {
                found.extend(reader.is_payee_hold(hold.id)?.then_some((hold.id, hold)));
            }
            Ok(found)
        })?;
        Ok(Substitutes::new(sections, &payee_holds))
    }

    /// Whether [`Access::check_holds`] has nothing to refuse or substitute in any of these sections.
    pub(in crate::server) fn ends_only_plain_holds(
        &self,
        rights: &Rights,
        sections: &[Section<'_>],
    ) -> Result<bool, Refused> {
        let ids = resolved_holds(sections);
        if ids.is_empty() || !rights.may(Verb::Transfer) {
            return Ok(ids.is_empty());
        }
        self.read_locally(ids.len(), |reader| {
            for id in &ids {
                // A hold that this node has not applied yet may be of any kind.
                if reader
                    .pending(*id)?
                    .is_none_or(|hold| is_closing(&hold.transfer))
                    || reader.is_payee_hold(*id)?
                {
                    return Ok(false);
                }
            }
            Ok(true)
        })
    }

    /// Refuses unless the caller placed this closing hold or may manage every account.
    pub(in crate::server) async fn check_reopening(&self, hold: &Transfer) -> Result<(), Refused> {
        let closed_by = self.read_locally(1, |reader| reader.closed_by(hold.id))?;
        let is_own = |rights: &Rights| match &closed_by {
            Some(principal) => *principal == self.principal(),
            // The author of an older hold is unknown. A tenant does not control the operator's side of it.
            None => [hold.debit_account_id, hold.credit_account_id]
                .iter()
                .all(|id| rights.may_with(Verb::Transfer, hold.ledger, id.0)),
        };
        self.require(|rights| {
            (!is_own(rights) && !rights.may_anywhere(Verb::OpenAccounts)).then(|| {
                format!("another client froze or closed the account with hold {}; lifting that needs `open_accounts` without limits", format_id(hold.id.0))
            })
        })
        .await
        .map(drop)
    }

    /// Whether the caller has every permission whatever the roles say.
    fn is_unrestricted(&self) -> bool {
        match &self.who {
            Who::Known(principal) => {
                matches!(&**principal, Principal::Client(name) if name == FIRST)
            }
            Who::Own | Who::Anybody => true,
        }
    }

    /// A hold's control is written with it, so a node that has found the hold has that too.
    fn read_locally<T>(
        &self,
        rows: usize,
        read: impl FnOnce(&Reader) -> Result<T, Error>,
    ) -> Result<T, Refused> {
        let storage = self.context.storage();
        crate::server::blocking(rows, || read(&storage.reader()?))
            .map_err(|error| storage_failed(storage, &error))
    }
}
