//! Resolves grants and revocations.

use farthing_ledger::billing::wallet::{
    DrawKind, GRANT_CODE, PAYEES_MAX, Payee, RETURN_CODE, SUSPENSE_CODE, remainder_account,
};
use farthing_ledger::billing::{BillingStatus, Credit, Grant, Intent, Leg, Pay, Route};
use farthing_ledger::{Account, CreateTransferStatus, NS_PER_S, Transfer};
use farthing_proto::v1;

use super::super::terms::other_account;
use super::{Booking, Draft};
use crate::billing::commit::Permission;
use crate::billing::input::{self, invalid};
use crate::billing::{Failure, Views};

const PRIORITY_DEFAULT: u32 = 50;
const PRIORITY_MAX: u32 = 100;

/// The route that takes a grant's credit back.
pub(in crate::billing) fn reverse(grant: &Transfer) -> Route {
    Route::of(&Transfer {
        debit_account_id: grant.credit_account_id,
        credit_account_id: remainder_account(grant).unwrap_or(grant.debit_account_id),
        user_data_128: grant.id.0,
        ledger: grant.ledger,
        code: RETURN_CODE,
        ..Transfer::default()
    })
}

/// What a grant to this wallet may pay.
fn payees(
    views: &mut Views<'_>,
    sent: &v1::NewCreditGrant,
    wallet: &Account,
) -> Result<Vec<Payee>, Failure> {
    let texts = std::iter::once(&sent.payee)
        .filter(|text| !text.is_empty())
        .chain(&sent.payees);
    if texts.clone().count() > PAYEES_MAX {
        return Err(invalid("payees", format!("the limit is {PAYEES_MAX}")));
    }
    let name = views
        .call
        .context
        .names()
        .name_in(views.reader, wallet.id)?;
    let mut payees = Vec::new();
    for text in texts {
        let payee = if text.ends_with(|last: char| last.is_ascii_punctuation()) {
            input::name_prefix("payee", text)?;
            Payee::Prefix(text.clone())
        } else {
            let found = views
                .find_with_ledger("payee", text)?
                .filter(|payee| payee.ledger == wallet.ledger);
            let why = "no such account on the wallet's ledger; a prefix ends with punctuation, as in revenue:";
            Payee::Account(found.ok_or_else(|| invalid("payee", why))?.id)
        };
        // The customer's other wallets would receive the credit as cash.
        if payee.covers(wallet.id, &name) {
            return Err(invalid("payee", "must not cover the wallet itself"));
        }
        payees.push(payee);
    }
    Ok(payees)
}

impl Draft {
    pub(super) fn grant(
        &mut self,
        views: &mut Views<'_>,
        sent: &v1::NewCreditGrant,
    ) -> Result<Booking, Failure> {
        let from_account = match (sent.from_account.as_str(), sent.paid_from.as_str()) {
            (account, "") | ("", account) => account,
            _ => return Err(invalid("paid_from", "cannot be combined with from_account")),
        };
        // The funding account gives the ledger, because the wallet may be missing or on another.
        let source = match sent.suspense_account.as_str() {
            "" => None,
            _ => views.find_account("from_account", from_account)?,
        };
        if let Some(source) = source {
            self.scale = Some(views.scale(source.ledger)?);
        }
        let amount = input::amount("amount", &sent.amount, self.scale)?;
        if amount == 0 {
            return Err(invalid("amount", "must be above zero"));
        }
        let priority = sent.priority.unwrap_or(PRIORITY_DEFAULT);
        if priority > PRIORITY_MAX {
            return Err(invalid("priority", format!("expected 0 to {PRIORITY_MAX}")));
        }
        let (expiry, is_relative) = match (sent.expires_at, sent.expires_in_s) {
            (Some(_), Some(_)) => {
                return Err(invalid(
                    "expires_in_s",
                    "cannot be combined with expires_at",
                ));
            }
            (_, Some(0)) => return Err(invalid("expires_in_s", "must be above zero")),
            (_, Some(seconds)) => (u64::from(seconds) * NS_PER_S, true),
            (Some(time), None) => (input::timestamp("expires_at", time)?, false),
            (None, None) => (u64::MAX, false),
        };
        let starts_at = input::timestamp("starts_at", sent.starts_at)?;
        if starts_at != 0 && !is_relative && expiry <= starts_at {
            return Err(invalid("starts_at", "must be before expires_at"));
        }
        self.content
            .text(Some("grant"))
            .reference(from_account)
            .reference(&sent.payee)
            .amount(Some(&sent.amount));
        self.content
            .number(expiry)
            .number(is_relative)
            .number(priority);
        if !sent.remainder_to.is_empty() || !sent.suspense_account.is_empty() {
            self.content
                .reference(&sent.remainder_to)
                .reference(&sent.suspense_account);
        }
        for payee in &sent.payees {
            self.content.text(Some("payee")).reference(payee);
        }
        if starts_at != 0 {
            self.content.text(Some("starts at")).number(starts_at);
        }
        let mut diverts_to = None;
        if let Some(source) = source
            && let Some(suspense) = other_account(
                views,
                "suspense_account",
                &sent.suspense_account,
                source.ledger,
            )?
        {
            if suspense == source.id {
                return Err(invalid("suspense_account", "must differ from from_account"));
            }
            let diverted = Transfer {
                debit_account_id: source.id,
                credit_account_id: suspense,
                amount,
                ledger: source.ledger,
                code: SUSPENSE_CODE,
                ..Transfer::default()
            };
            self.needs.add(&diverted);
            if self
                .wallet
                .is_none_or(|wallet| wallet.ledger != source.ledger)
            {
                let pay = Pay {
                    amount,
                    credit: Credit::None,
                    ..Pay::default()
                };
                return Ok(Ok(Leg {
                    route: Route::of(&diverted),
                    intent: Intent::Pay(pay),
                }));
            }
            diverts_to = Some(suspense);
        }
        let funder = views.find_id("from_account", from_account)?;
        let Some(wallet) = self.wallet else {
            return Ok(Err(BillingStatus::AccountNotFound.code()));
        };
        let Some(debit_account_id) = funder else {
            return Ok(Err(CreateTransferStatus::DebitAccountNotFound.code()));
        };
        let payees = payees(views, sent, &wallet)?;
        let remainder = other_account(views, "remainder_to", &sent.remainder_to, wallet.ledger)?;
        if remainder.is_some_and(|id| id == wallet.id || id == debit_account_id) {
            return Err(invalid(
                "remainder_to",
                "must differ from the wallet and from_account",
            ));
        }
        let route = Route {
            payer: debit_account_id,
            payee: wallet.id,
            ledger: wallet.ledger,
            code: GRANT_CODE,
            user_data: None,
        };
        for payee in std::iter::once(wallet.id).chain(remainder) {
            self.needs
                .add(&route.between(route.payer, payee).transfer(amount));
        }
        self.needs
            .others
            .push(Permission::ManageWallet(wallet.ledger, wallet.id, amount));
        let grant = Grant {
            amount,
            expiry,
            is_relative,
            priority: priority as u8,
            payees,
            remainder,
            suspense: diverts_to,
            starts_at,
        };
        Ok(Ok(Leg {
            route,
            intent: Intent::Grant(Box::new(grant)),
        }))
    }

    pub(super) fn revoke(
        &mut self,
        views: &mut Views<'_>,
        id: &str,
        names_wallet: bool,
    ) -> Result<Booking, Failure> {
        self.content.text(Some("revoke")).reference(id);
        if let Some(grant) = views.find_transfer("revoke", id)?.map(|row| row.transfer)
            && views.draw(&grant)?.kind == DrawKind::Granted
            && (!names_wallet
                || self
                    .wallet
                    .is_some_and(|wallet| wallet.id == grant.credit_account_id))
        {
            let permission = Permission::ManageWallet(grant.ledger, grant.credit_account_id, 0);
            self.needs.others.push(permission);
            return Ok(Ok(Leg {
                route: reverse(&grant),
                intent: Intent::Revoke(grant.id.0),
            }));
        }
        Ok(Err(BillingStatus::GrantNotFound.code()))
    }
}
