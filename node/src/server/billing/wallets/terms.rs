//! Builds the legs and options of a command. One leg of a request can become several.

use farthing_ledger::billing::wallet::{is_spender, spender_of};
use farthing_ledger::billing::{Leg, Options};
use farthing_ledger::{AccountId, Transfer, TransferFlags, TransferId};
use farthing_proto::v1::{self, LegKind, OnShortfall};

use super::super::hashes::Fingerprint;
use super::super::input::{self, invalid};
use super::super::legs::{Resolved, resolve};
use super::super::lifecycle::{LEVEL_NEEDED, has_level};
use super::super::{Failure, Views};

#[derive(Default)]
pub(in crate::server::billing) struct Plan {
    pub(in crate::server::billing) legs: Vec<Leg>,
    pub(in crate::server::billing) options: Options,
    /// For each resolved leg, the transfers whose permissions it needs.
    pub(in crate::server::billing) needs: Vec<u8>,
    pub(in crate::server::billing) declined: Option<(u8, u32)>,
}

pub(super) fn spender(field: &str, label: &str) -> Result<String, Failure> {
    match label.is_empty() || is_spender(label) {
        true => Ok(label.to_owned()),
        false => Err(invalid(
            field,
            "a spender has up to 47 ASCII letters, digits and characters of \":_-.@+\"",
        )),
    }
}

/// Adds the wallet fields. A request without any keeps its released fingerprint.
pub(in crate::server::billing) fn fingerprint(sent: &v1::Transaction, content: &mut Fingerprint) {
    if sent.spender().is_empty()
        && !sent
            .legs
            .iter()
            .any(|leg| leg.is_flexible() || leg.cash_only)
    {
        return;
    }
    content
        .text(Some("wallet terms"))
        .text(Some(sent.spender()));
    for leg in &sent.legs {
        content
            .number(leg.on_shortfall.unsigned_abs())
            .number(leg.cash_only)
            .number(leg.settle)
            .number(leg.fallback_accounts.len() as u64);
        for account in &leg.fallback_accounts {
            content.reference(account);
        }
    }
}

/// Whether the caller itself has a spending limit on the account. The admin is exempt, so that it cannot lock itself out.
pub(super) fn is_limited_spender(views: &Views<'_>, account: AccountId) -> Result<bool, Failure> {
    let Some(own) = spender_of(&views.call.principal).filter(|_| !views.call.rights.everything)
    else {
        return Ok(false);
    };
    Ok(views
        .reader
        .spenders(account, own, 1)?
        .iter()
        .any(|(label, row)| label == own && !row.limits.is_empty()))
}

fn check_level(views: &mut Views<'_>, fields: &[(&str, bool)]) -> Result<(), Failure> {
    match fields.iter().find(|(_, is_set)| *is_set) {
        Some((field, _)) if !has_level(views)? => Err(invalid(field, LEVEL_NEEDED)),
        _ => Ok(()),
    }
}

impl Plan {
    pub(in crate::server::billing) fn new(
        views: &mut Views<'_>,
        sent: &v1::Transaction,
    ) -> Result<Self, Failure> {
        check_level(views, &[("spender", !sent.spender().is_empty())])?;
        let mut plan = Self {
            legs: Vec::with_capacity(sent.legs.len()),
            ..Self::default()
        };
        plan.options.spender = spender("spender", sent.spender())?;
        Ok(plan)
    }

    /// Returns the leg's bit in the options.
    fn push(&mut self, resolved: Resolved) -> u64 {
        let number = self.legs.len() as u8;
        match resolved {
            Ok((_, needs)) => needs.write_to(&mut self.needs),
            Err(status) => self.declined = self.declined.or(Some((number, status))),
        }
        self.legs
            .push(resolved.map_or_else(|_| Leg::default(), |(leg, _)| leg));
        1 << number
    }

    /// `risk` is the status of a leg that a scorer declined.
    pub(in crate::server::billing) fn add(
        &mut self,
        views: &mut Views<'_>,
        sent: &v1::Leg,
        risk: Option<u32>,
    ) -> Result<(), Failure> {
        if !sent.spender.is_empty() && sent.spender != self.options.spender {
            return Err(invalid("spender", "a transaction has one spender"));
        }
        let (number, resolved) = (self.legs.len(), resolve(views, sent)?);
        check_level(
            views,
            &[
                ("controlling_payee", !sent.controlling_payee.is_empty()),
                ("fallback_accounts", !sent.fallback_accounts.is_empty()),
                ("on_shortfall", sent.on_shortfall != 0),
                ("cash_only", sent.cash_only),
                ("settle", sent.settle),
            ],
        )?;
        let first = self.push(resolved);
        self.declined = self.declined.or(risk.map(|status| (number as u8, status)));
        let Ok((_, needs)) = resolved else {
            return Ok(());
        };
        if !sent.controlling_payee.is_empty() {
            self.options.payee_holds |= first;
        }
        // A payer cannot escape the capture of such a hold by closing its account.
        if sent.kind() == LegKind::Capture && views.reader.is_payee_hold(needs.pending_id)? {
            self.options.closed_debits |= first;
        }
        let all = first
            | self.add_fallbacks(views, sent)?
            | if sent.settle {
                self.add_overrun(views, sent, needs)?
            } else {
                0
            };
        let (options, policy) = (&mut self.options, sent.on_shortfall());
        let rights = &views.call.rights;
        let is_reversal = sent.kind() == LegKind::Refund
            && policy != OnShortfall::Decline
            && (rights.may_record_debt(&needs)
                || rights.may_manage_wallet(needs.ledger, needs.debit_account_id, needs.amount))
            && !is_limited_spender(views, needs.debit_account_id)?;
        for (mask, is_set) in [
            (&mut options.settles, sent.settle),
            (&mut options.cash_only, sent.cash_only),
            (&mut options.up_to, policy != OnShortfall::Decline),
            (&mut options.debt, policy == OnShortfall::Debt),
            (&mut options.unlimited, is_reversal),
        ] {
            *mask |= if is_set { all } else { 0 };
        }
        Ok(())
    }

    fn add_fallbacks(&mut self, views: &mut Views<'_>, sent: &v1::Leg) -> Result<u64, Failure> {
        let mut added = 0;
        for (index, account) in sent.fallback_accounts.iter().enumerate() {
            let leg = v1::Leg {
                debit_account: account.clone(),
                ..sent.clone()
            };
            added |= self.push(resolve(views, &leg).map_err(|failure| {
                input::renamed(failure, |_| format!("fallback_accounts[{index}]"))
            })?);
        }
        self.options.takes_rest |= added;
        self.options.up_to |= added >> 1;
        Ok(added)
    }

    /// Limits the last leg to its hold, and adds one for any cost above that.
    fn add_overrun(
        &mut self,
        views: &mut Views<'_>,
        sent: &v1::Leg,
        cost: Transfer,
    ) -> Result<u64, Failure> {
        let row = views.find_transfer("original_id", &sent.original_id)?;
        let hold = row.map(|row| row.transfer).unwrap_or_default();
        // Whoever controls the hold, free funds need the permission for a new transfer.
        let needs = Transfer {
            flags: TransferFlags::default(),
            pending_id: TransferId::ZERO,
            ..cost
        };
        // A plain hold uses only cash, and so does its settlement.
        let is_keyed = row
            .map(|row| views.reader.transaction_of(hold.id, row.sequence))
            .transpose()?
            .flatten()
            .is_some();
        if !is_keyed {
            self.options.cash_only |=
                (if cost.amount > hold.amount { 0b11 } else { 1 }) << (self.legs.len() - 1);
        }
        let Some(post) = self.legs.last_mut().filter(|_| cost.amount > hold.amount) else {
            needs.write_to(&mut self.needs);
            return Ok(0);
        };
        post.transfer.amount = hold.amount;
        let post = post.transfer;
        let transfer = Transfer {
            amount: cost.amount - hold.amount,
            flags: TransferFlags::default(),
            user_data_128: if post.user_data_128 == 0 {
                hold.user_data_128
            } else {
                post.user_data_128
            },
            user_data_64: if post.user_data_64 == 0 {
                hold.user_data_64
            } else {
                post.user_data_64
            },
            user_data_32: if post.user_data_32 == 0 {
                hold.user_data_32
            } else {
                post.user_data_32
            },
            ..post
        };
        Ok(self.push(Ok((
            Leg {
                transfer,
                refund_of: None,
            },
            needs,
        ))))
    }
}
