//! Authorises each resolved item of a billing write.

use farthing_ledger::billing::Command;
use farthing_ledger::{Account, SectionKind};
use farthing_proto::error::Refused;
use farthing_proto::v1;

use super::commit::{Prepared, of_item};
use super::hashes::Secret;
use super::{Call, Failure};
use crate::server::access::{AccountEdit, Rights};

impl Call {
    /// Replaces each item that the caller may not send by its refusal.
    pub(super) async fn authorise(
        &self,
        items: &mut [Result<Prepared<'_>, v1::Refusal>],
    ) -> Result<(), Failure> {
        let secret = self.secret().await?;
        let sections: Vec<_> = items.iter().flatten().map(Prepared::section).collect();
        let are_plain = self.access.ends_only_plain_holds(&self.rights, &sections)?;
        for item in items.iter_mut() {
            let Ok(prepared) = item else { continue };
            let allowed = self
                .permit(prepared.section(), Some(prepared), secret, are_plain)
                .await;
            if let Err(refusal) = of_item(allowed.map_err(Failure::from))? {
                *item = Err(refusal);
            }
        }
        // Few requests touch a service's account, so one check usually covers every item.
        let sections: Vec<_> = items.iter().flatten().map(Prepared::section).collect();
        if self
            .access
            .check_reservations(&self.rights, &sections, self.until)
            .await
            .is_ok()
        {
            return Ok(());
        }
        for item in items {
            let Ok(prepared) = item else { continue };
            let allowed = self
                .access
                .check_reservations(&self.rights, &[prepared.section()], self.until)
                .await;
            if let Err(refusal) = of_item(allowed.map_err(Failure::from))? {
                *item = Err(refusal);
            }
        }
        Ok(())
    }

    /// Refuses the whole call unless the caller may send these transfers, or edit these stored accounts.
    pub(super) async fn authorise_part(
        &self,
        (kind, items): &(SectionKind, Vec<u8>),
    ) -> Result<(), Failure> {
        let section = (*kind, 0, items.as_slice());
        self.permit(section, None, self.secret().await?, false)
            .await?;
        Ok(self
            .access
            .check_reservations(&self.rights, &[section], self.until)
            .await?)
    }

    async fn permit(
        &self,
        section: (SectionKind, usize, &[u8]),
        item: Option<&Prepared<'_>>,
        secret: Secret,
        ends_only_plain_holds: bool,
    ) -> Result<(), Refused> {
        let holds = match ends_only_plain_holds {
            true => Default::default(),
            false => self.access.check_holds(&[section], self.until).await?,
        };
        let refusal = |rights: &Rights| {
            let plain = match section {
                // A limit or alert leaves the account's details alone.
                (SectionKind::Accounts, ..)
                    if item.is_some_and(|item| item.options.needs_wallets()) =>
                {
                    None
                }
                (SectionKind::Accounts, _, accounts) => {
                    refusal_of_edits(rights, accounts, item.map(|item| &item.command), secret)
                }
                _ => holds.refusal(rights, &[section]),
            };
            plain.or_else(|| super::wallets::refusal(rights, item?))
        };
        if refusal(&self.rights).is_some() {
            self.access.require(refusal).await?;
        }
        Ok(())
    }
}

impl Prepared<'_> {
    pub(super) fn section(&self) -> (SectionKind, usize, &[u8]) {
        (self.needs.0, 0, &self.needs.1)
    }
}

fn refusal_of_edits(
    rights: &Rights,
    accounts: &[u8],
    command: Option<&Command<'_>>,
    secret: Secret,
) -> Option<String> {
    accounts.as_chunks().0.iter().find_map(|account| {
        let plain = AccountEdit::plain(&Account::from_bytes(account));
        let stored = AccountEdit {
            name: None,
            chooses_id: false,
            creates_money: false,
            ..plain
        };
        let edit = match command {
            Some(Command::Open(open)) => {
                let name = open.name.map_or("", |name| name.text);
                AccountEdit {
                    name: Some(name),
                    chooses_id: plain.id != secret.account_id(name),
                    creates_money: plain.creates_money || open.overdraft_limit > 0,
                    ..plain
                }
            }
            Some(Command::Update(update)) => AccountEdit {
                creates_money: update.overdraft_limit > Some(0),
                ..stored
            },
            _ => stored,
        };
        Some(format!("the account {}", rights.refusal_of_edit(&edit)?))
    })
}
