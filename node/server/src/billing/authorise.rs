//! Authorises each resolved item of a billing write.

use farthing_ledger::billing::{Command, Intent, Leg};
use farthing_ledger::{Account, SectionKind};
use farthing_proto::access::{BACKDATE_USAGE, MANAGE_WALLETS, RECORD_DEBT, Verb};
use farthing_proto::error::Refused;
use farthing_proto::v1;

use super::commit::{Needs, Permission, Prepared, of_item};
use super::hashes::Secret;
use super::{Call, Failure};
use crate::access::{AccountEdit, Rights};

impl Call {
    /// Replaces each item that the caller may not send by its refusal.
    pub(super) async fn authorise(
        &self,
        items: &mut [Result<Prepared<'_>, v1::Refusal>],
    ) -> Result<(), Failure> {
        let secret = self.secret().await?;
        for item in items.iter_mut() {
            let Ok(prepared) = item else { continue };
            let allowed = self
                .permit(&prepared.needs, Some(&prepared.command), secret)
                .await;
            if let Err(refusal) = of_item(allowed.map_err(Failure::from))? {
                *item = Err(refusal);
            }
        }
        // Few requests touch a service's account, so one check usually covers every item.
        let sections: Vec<_> = items
            .iter()
            .flatten()
            .map(|item| item.needs.section())
            .collect();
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
                .check_reservations(&self.rights, &[prepared.needs.section()], self.until)
                .await;
            if let Err(refusal) = of_item(allowed.map_err(Failure::from))? {
                *item = Err(refusal);
            }
        }
        Ok(())
    }

    /// Refuses the whole call unless the caller may send these transfers, or edit these stored accounts.
    pub(super) async fn authorise_part(&self, needs: &Needs) -> Result<(), Failure> {
        self.permit(needs, None, self.secret().await?).await?;
        Ok(self
            .access
            .check_reservations(&self.rights, &[needs.section()], self.until)
            .await?)
    }

    async fn permit(
        &self,
        needs: &Needs,
        command: Option<&Command<'_>>,
        secret: Secret,
    ) -> Result<(), Refused> {
        let section = needs.section();
        let holds = match needs.ends_own_holds {
            true => Default::default(),
            false => self.access.check_holds(&[section], self.until).await?,
        };
        let is_refund = |leg: &Leg| matches!(leg.intent, Intent::Refund(_));
        let only_refunds = !needs.reclaims_share
            && matches!(command, Some(Command::Transaction(sent)) if sent.legs.iter().all(is_refund));
        let refusal = |rights: &Rights| {
            let plain = match section {
                // A limit or alert leaves the account's details alone.
                _ if matches!(command, Some(Command::Wallet(_))) => None,
                (_, _, transfers) if only_refunds => rights.refusal_of_refunds(transfers),
                (SectionKind::Accounts, _, accounts) => {
                    refusal_of_edits(rights, accounts, command, secret)
                }
                _ => holds.refusal(rights, &[section]),
            };
            plain.or_else(|| {
                needs
                    .others
                    .iter()
                    .find_map(|permission| lacking(rights, permission))
            })
        };
        if refusal(&self.rights).is_some() {
            self.access.require(refusal).await?;
        }
        for permission in &needs.others {
            if let Permission::Control(placer, placed) = permission {
                self.access.check_control(placer, placed).await?;
            }
        }
        Ok(())
    }
}

fn lacking(rights: &Rights, permission: &Permission) -> Option<String> {
    let needs = |name: &str| format!("it needs `{name}` for the wallet and the amount");
    match permission {
        Permission::Read(ledger, account) => (!rights.may_with(Verb::Read, *ledger, account.0)).then(|| {
            "fallback accounts, collect, debt and incurred need `read` for the accounts that may fall short".to_owned()
        }),
        Permission::RecordDebt(debit) => (!rights.may_record_debt(debit)).then(|| needs(RECORD_DEBT)),
        Permission::ManageWallet(ledger, wallet, amount) => {
            (!rights.may_manage_wallet(*ledger, *wallet, *amount)).then(|| needs(MANAGE_WALLETS))
        }
        Permission::BackdateUsage(ledger, payer) => (!rights.may_backdate_usage(*ledger, *payer))
            .then(|| format!("a time of use needs `{BACKDATE_USAGE}` for the payer")),
        Permission::Control(..) => None,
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
