//! Whoever places a hold or opens a stream controls it, and a role that only reaches an account cannot take it below zero.

use std::sync::Arc;
use std::time::Instant;

use farthing_ledger::{AccountId, SectionKind, Transfer};
use farthing_proto::access::{COMPANY, Grant, IdRange, Verb, has_prefix};
use farthing_proto::error::Refused;
use farthing_tls::Principal;

use super::{Access, FIRST, READ_MAX, Rights};
use crate::payouts;

/// The client that has placed a hold or opened a stream.
struct Placer<'a> {
    rights: &'a Rights,
    /// Those that it had then.
    grants: &'a [Grant],
    is_caller: bool,
}

impl Access {
    /// Refuses unless the caller controls what `placer` has placed between the accounts of `placed`, at its timestamp.
    pub(crate) async fn check_control(
        &self,
        placer: &str,
        placed: &Transfer,
    ) -> Result<(), Refused> {
        let why = "this hold or stream pays an account outside the role's prefixes and payees";
        self.require(|rights| (!rights.may_pay_payee_of(placed)).then(|| why.to_owned()))
            .await?;
        let known = self.context.known();
        let theirs: Arc<Rights> = match placer.parse::<Principal>() {
            Ok(principal) if principal != Principal::Client(FIRST.to_owned()) => {
                let until = Instant::now() + READ_MAX;
                known
                    .rights(&self.context, &principal, false, until)
                    .await?
            }
            _ => known.all(),
        };
        let earlier = match theirs.is_unchanged_since(placed.timestamp) {
            true => &[],
            false => self.read_locally(usize::MAX, |reader| {
                theirs.grants_at(reader, placer, placed.timestamp)
            })?,
        };
        let placer = Placer {
            rights: &theirs,
            grants: if earlier.is_empty() {
                &theirs.grants
            } else {
                earlier
            },
            is_caller: placer == self.principal(),
        };
        let why = "this hold or stream was placed by another client, or under an earlier role, that reaches accounts which this role does not";
        self.require(|rights| (!rights.controls(&placer, placed)).then(|| why.to_owned()))
            .await
            .map(drop)
    }
}

impl Rights {
    fn transfers_on(&self, ledger: u32) -> impl Iterator<Item = &Grant> {
        let gives =
            move |grant: &&Grant| grant.gives(Verb::Transfer) && grant.covers_ledger(ledger);
        self.grants.iter().filter(gives)
    }

    /// Whether `transfer` covers every account of the ledger.
    pub(crate) fn debits_all_of(&self, ledger: u32) -> bool {
        let is_unlimited = |grant: &Grant| grant.prefixes.is_none() && grant.accounts.is_none();
        self.everything || self.transfers_on(ledger).any(is_unlimited)
    }

    fn is_company(&self) -> bool {
        self.everything || self.key_space.as_deref() == Some(COMPANY)
    }

    /// Whether the role could still place something that pays this payee. It may have been wider when the hold or stream was placed.
    pub(crate) fn may_pay_payee_of(&self, placed: &Transfer) -> bool {
        // A payout's hold pays a transit account, which has no name.
        self.may_credit(&Transfer {
            amount: 0,
            ..*placed
        }) || (self.may(Verb::Settle) && payouts::owner(placed).is_some())
    }

    /// Whether these permissions reach at least as far as the placer's did. A shared key space is not enough, because a client keeps
    /// its key space when its role shrinks.
    fn controls(&self, placer: &Placer<'_>, placed: &Transfer) -> bool {
        let (ledger, payer) = (placed.ledger, placed.debit_account_id.0);
        if self.debits_all_of(ledger) {
            return true;
        }
        let gives = |grant: &&Grant| grant.gives(Verb::Transfer) && grant.covers_ledger(ledger);
        let mut theirs = placer.grants.iter().filter(gives).peekable();
        let shares_keys = self.key_space.is_some() && self.key_space == placer.rights.key_space;
        if !placer.is_caller && !shares_keys {
            return !placer.rights.is_company()
                && theirs.peek().is_some()
                && theirs.all(|grant| self.contains(grant, ledger));
        }
        // Within one party only the payer's limit counts, so a role that loses another prefix or range keeps these holds.
        let name = self.name(payer).unwrap_or_default();
        let covers_payer = |grant: &&Grant| grant.covers_account(payer) && grant.covers_name(&name);
        let mut used = theirs.filter(covers_payer).peekable();
        if used.peek().is_none() {
            // An edge has placed it for that client.
            return placer.is_caller || !placer.rights.is_company();
        }
        used.all(|grant| {
            let mut part = grant.clone();
            if let Some(prefixes) = &mut part.prefixes {
                prefixes.retain(|prefix| has_prefix(&name, prefix));
            }
            if let Some(ranges) = &mut part.accounts {
                ranges.retain(|range| (range.from..=range.to).contains(&payer));
            }
            self.contains(grant, ledger) || self.contains(&part, ledger)
        })
    }

    fn contains(&self, other: &Grant, ledger: u32) -> bool {
        let own = || self.transfers_on(ledger);
        let has_names = |prefix: &String| {
            own().any(|grant| grant.accounts.is_none() && grant.covers_name(prefix))
        };
        let has_ids = |range: &IdRange| {
            let covers = |own: &IdRange| own.from <= range.from && range.to <= own.to;
            own().any(|grant| {
                grant.prefixes.is_none() && grant.accounts.iter().flatten().any(covers)
            }) || (range.from == range.to && self.may_with(Verb::Transfer, ledger, range.from))
        };
        own().any(|grant| (&grant.prefixes, &grant.accounts) == (&other.prefixes, &other.accounts))
            || other
                .prefixes
                .as_ref()
                .is_some_and(|prefixes| prefixes.iter().all(has_names))
            || other
                .accounts
                .as_ref()
                .is_some_and(|ranges| ranges.iter().all(has_ids))
    }

    /// Whether the caller is a customer, and the hold pays another account of that customer.
    pub(crate) fn pays_itself(&self, hold: &Transfer) -> bool {
        let (ledger, sides) = (hold.ledger, [hold.debit_account_id, hold.credit_account_id]);
        let has_both = |grant: &Grant| {
            let has_names = |prefix: &String| {
                sides.iter().all(|id| {
                    self.name(id.0)
                        .is_some_and(|name| has_prefix(&name, prefix))
                })
            };
            sides.iter().all(|id| grant.covers_account(id.0))
                && grant
                    .prefixes
                    .as_ref()
                    .is_none_or(|prefixes| prefixes.iter().any(has_names))
        };
        !self.debits_all_of(ledger)
            && self.transfers_on(ledger).any(has_both)
            && !self.may_close(ledger, sides[0])
            && !self.may_manage_wallet(ledger, sides[0], 0)
            && !self.may_record_debt(&Transfer { amount: 0, ..*hold })
    }

    /// The debit accounts of these sections that the caller reaches only through a shorter prefix. Wallets have their own limit.
    pub(crate) fn funded_only(&self, sections: &[(SectionKind, usize, &[u8])]) -> Vec<AccountId> {
        let mut accounts = Vec::new();
        if !self.grants.iter().any(|grant| grant.prefixes.is_some()) {
            return accounts;
        }
        for transfer in super::reservations::transfers(sections) {
            let (ledger, id) = (transfer.ledger, transfer.debit_account_id);
            if transfer.flags.resolves_pending() {
                continue;
            }
            let Some(name) = self.name(id.0).filter(|name| !self.is_known_wallet(name)) else {
                continue;
            };
            let names_it = |grant: &Grant| {
                let prefixes = grant.prefixes.as_ref();
                grant.covers_account(id.0)
                    && prefixes
                        .is_none_or(|prefixes| prefixes.iter().any(|prefix| *prefix == *name))
            };
            // Without `transfer`, only a refund can have been allowed.
            let refunds_it = !self.may_with(Verb::Transfer, ledger, id.0)
                && self
                    .grants
                    .iter()
                    .any(|grant| grant.refund && names_it(grant));
            // `open_accounts` could give it any overdraft anyway.
            if !self.transfers_on(ledger).any(names_it)
                && !refunds_it
                && !self.may_close(ledger, id)
            {
                accounts.push(id);
            }
        }
        accounts.sort_unstable();
        accounts.dedup();
        accounts
    }
}
