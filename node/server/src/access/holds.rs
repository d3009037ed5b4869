//! Who may end a hold, and close an account with one. Every API's transfers pass here.

use std::collections::BTreeMap;
use std::time::Instant;

use farthing_ledger::billing::{closed_accounts, is_closing};
use farthing_ledger::{Account, SectionKind, Transfer, TransferId};
use farthing_proto::access::Verb;
use farthing_proto::convert::id::format_id;
use farthing_proto::error::{Reason, Refused};
use farthing_tls::Principal;

use super::super::context::storage_failed;
use super::reservations::{resolved_holds, transfers};
use super::{Access, FIRST, Rights, Who, refusal_of};
use crate::storage::{Error, Reader};

type Section<'a> = (SectionKind, usize, &'a [u8]);

/// The sections, by position, that are authorised with other items than were sent.
#[derive(Default)]
pub(crate) struct Substitutes(BTreeMap<usize, Vec<u8>>);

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
    pub(crate) fn refusal(&self, rights: &Rights, sections: &[Section<'_>]) -> Option<String> {
        sections.iter().enumerate().find_map(|(at, &(kind, count, items))| match self.0.get(&at) {
            Some(items) => refusal_of(rights, &[(kind, count, items)])
                .map(|why| format!("{why}; for a hold that its payee controls, the payee's account counts instead")),
            None => refusal_of(rights, &[(kind, count, items)]),
        })
    }
}

impl Access {
    /// Refuses a request that ends a hold which the caller does not control. The caller must authorise the rest through the result.
    pub(crate) async fn check_holds(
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
        let (mut payee_holds, mut placers) = (BTreeMap::new(), Vec::new());
        self.read_locally(ids.len(), |reader| {
            for hold in holds.into_iter().filter(|hold| !is_closing(hold)) {
                if reader.is_payee_hold(hold.id)? {
                    payee_holds.insert(hold.id, hold);
                } else if !rights.debits_all_of(hold.ledger) && !rights.may(Verb::Reserve) {
                    placers.extend(reader.placer(hold.id)?.map(|placer| (placer, hold)));
                }
            }
            Ok(())
        })?;
        for (placer, hold) in placers {
            self.check_control(&placer, &hold).await?;
        }
        Ok(Substitutes::new(sections, &payee_holds))
    }

    /// Refuses a plain transfer that closes an account with an unfinished stream, which would go on without it.
    pub(crate) fn check_closures(
        &self,
        sections: &[Section<'_>],
        until: Instant,
    ) -> Result<(), Refused> {
        let closed: Vec<_> = transfers(sections)
            .filter(is_closing)
            .flat_map(|hold| closed_accounts(&hold).collect::<Vec<_>>())
            .collect();
        for account in closed {
            if self.read_locally(1, |reader| reader.has_unfinished_stream(account, until))? {
                let message = format!(
                    "account_has_streams: close and settle the streams of account {} before you close it, or freeze it instead",
                    format_id(account.0)
                );
                return Err(Refused::new(Reason::InvalidField, message));
            }
        }
        Ok(())
    }

    /// Refuses unless the caller placed this closing hold and could still do so, or may manage every account.
    pub(crate) async fn check_reopening(&self, hold: &Transfer) -> Result<(), Refused> {
        let closed_by = self.read_locally(1, |reader| reader.placed_by(hold.id))?;
        let is_own = |rights: &Rights| match &closed_by {
            Some(principal) => {
                *principal == self.principal()
                    && closed_accounts(hold).any(|id| rights.may_close_plainly(hold.ledger, id))
            }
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

    /// Refuses unless the caller is `author`, who has frozen the account and could still do so, or may manage every account.
    pub(crate) async fn check_unfreezing(
        &self,
        author: &str,
        account: &Account,
    ) -> Result<(), Refused> {
        let why = "lifting a freeze needs `open_accounts` for the account";
        self.require(|rights| {
            (!rights.may_close(account.ledger, account.id)).then(|| why.to_owned())
        })
        .await?;
        let why =
            "another client froze the account; lifting that needs `open_accounts` without limits";
        self.require(|rights| {
            (author != self.principal() && !rights.may_anywhere(Verb::OpenAccounts))
                .then(|| why.to_owned())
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
    pub(super) fn read_locally<T>(
        &self,
        rows: usize,
        read: impl FnOnce(&Reader) -> Result<T, Error>,
    ) -> Result<T, Refused> {
        let storage = self.context.storage();
        crate::blocking(rows, || read(&storage.reader()?))
            .map_err(|error| storage_failed(storage, &error))
    }
}
