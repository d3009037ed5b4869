//! Books the credits that name no payout. A deposit is booked in the chain that adds its entry to the cash book, so once.

use std::collections::{BTreeMap, BTreeSet};

use farthing_client::{
    Account, AccountFlags, AccountId, Client, Transfer, TransferFilter, TransferId, format_id,
    services,
};
use farthing_reconcile::bookings::Booking;
use futures::future::try_join_all;
use serde::{Deserialize, Serialize};
use tracing::warn;

use super::duplicates::{Screen, digest, explained_key, resolved_key};
use super::entries::Line;
use super::suspense::{self, Credit};
use super::wallets;
use super::{Cash, Day, Item, Kind, STATED, day_of};
use crate::files::config::DepositSettings;
use crate::files::records::{Chain, Key, SUSPENSE, excerpt, load, load_all};
use crate::files::store::FileStore;
use crate::files::{Error, FileRail, Settings};
use crate::iso20022::amount;
use crate::order::{Currency, Order};
use crate::workflow::books::TRANSIT_CODE;
use crate::workflow::payout::Payout;
use crate::workflow::steps::SECOND_NS;
use crate::workflow::store::Cluster;
use crate::workflow::units_per_minor;

/// The code of deposits, and of transfers out of a suspense account.
pub const DEPOSIT_CODE: u16 = services::DEPOSIT_CODE;
/// For this long, a credit with the amount and text of a payout may be that payout coming back.
const ECHO_DAYS: Day = 14;
/// One report may give a booking's local date and another its time in UTC.
const ZONE_NS: u64 = 14 * 3_600 * SECOND_NS;

/// The first credit under a bank reference.
#[derive(Debug, Serialize, Deserialize)]
struct Claim {
    amount: u128,
    first_ns: u64,
    last_ns: u64,
    /// The rail and format that booked it; empty for release 0.2.0.
    #[serde(default)]
    source: String,
    /// See [`Line::content`].
    #[serde(default)]
    content: u64,
}

impl Claim {
    fn of(booking: &Booking) -> Self {
        let span = booking.span;
        let slack = if span.first_ns == span.last_ns {
            ZONE_NS
        } else {
            0
        };
        Self {
            source: String::new(),
            content: 0,
            amount: booking.amount,
            first_ns: span.first_ns.saturating_sub(slack),
            last_ns: span.last_ns.saturating_add(slack),
        }
    }

    fn agrees_with(&self, booking: &Booking) -> bool {
        let other = Self::of(booking);
        self.amount == other.amount
            && self.first_ns <= other.last_ns
            && other.first_ns <= self.last_ns
    }
}

/// What the records say about a line that names no payout.
struct Finding {
    target: wallets::Target,
    claim: Option<Claim>,
    /// It was booked before: by release 0.2.0, under another setting, as a total, or as funding.
    is_booked: bool,
    /// It has the amount and text of a recent payout.
    is_echo: bool,
    doubt: Option<&'static str>,
    /// Only an operator can settle the doubt.
    needs_operator: bool,
}

pub(crate) async fn open_suspense(
    client: &Client,
    rail: &str,
    currency: Currency,
    files: &Settings,
) -> Result<(), Error> {
    let Some(DepositSettings { ledger, .. }) = files.deposits else {
        return Ok(());
    };
    let found = client.lookup_ledgers(&[ledger]).await?.pop().flatten();
    if found.is_none_or(|found| {
        found.currency() != Some(currency.as_str())
            || units_per_minor(currency, found.scale).is_none()
    }) {
        return Err(Error::Settings(format!(
            "files.deposits.ledger: {ledger} is not a {currency} ledger with enough decimals"
        )));
    }
    // Nodes restrict accounts with this code to the `settle` permission.
    let account = Account {
        id: suspense::account(rail, ledger),
        ledger,
        code: TRANSIT_CODE,
        flags: AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS,
        ..Account::default()
    };
    match client.create_accounts(vec![account]).await?.pop() {
        Some(outcome) if !outcome.is_success_or_exists() => Err(Error::Refused(format!(
            "cannot open the suspense account: {}",
            outcome.status
        ))),
        _ => Ok(()),
    }
}

pub(super) fn echo_keys(bank_account: &str, amount: i128, text: &[String]) -> Vec<Key> {
    wallets::tokens(text)
        .iter()
        .map(|token| Key::hashed(&["remitted", bank_account, &amount.to_string(), token]))
        .collect()
}

fn details_key(id: u128) -> Key {
    Key::hashed(&["deposit", &id.to_string()])
}

async fn with_reference(store: &dyn FileStore, reference: &str) -> Result<Vec<Transfer>, Error> {
    let filter = TransferFilter {
        user_data_64: Some(digest(reference)),
        code: Some(DEPOSIT_CODE),
        ..TransferFilter::default()
    };
    Ok(store.transfers(filter, 4_000).await?)
}

/// What the bank reported for a deposit, by the id of its transfer or by the bank's reference. A reason means that it went to suspense.
///
/// # Errors
/// When a call fails.
pub async fn find(client: &Client, id_or_reference: &str) -> Result<Vec<Credit>, Error> {
    let store = &Cluster::new(client);
    let transfers = with_reference(store, id_or_reference).await?;
    let ids = transfers
        .iter()
        .map(|transfer| transfer.id.0)
        .chain(farthing_client::parse_id(id_or_reference).ok());
    let keys: Vec<_> = ids.map(|id| details_key(id & !0xff)).collect();
    Ok(load_all(store, &keys)
        .await?
        .into_iter()
        .flatten()
        .map(|found| found.value)
        .collect())
}

impl FileRail {
    /// Independent of the rail's name, which may change.
    fn claim_key(&self, booking: &Booking) -> Key {
        Key::hashed(&[
            "credit",
            &self.settings.account,
            self.currency.as_str(),
            &booking.bank_reference,
        ])
    }

    /// Records the payouts whose text could be taken for a wallet if the bank credits them back without saying so.
    pub(crate) fn remember_remittances(&self, chain: &mut Chain, orders: &[Order]) {
        if self.settings.deposits.is_some() {
            let keys = orders.iter().flat_map(|order| {
                echo_keys(
                    &self.bank_account,
                    order.amount.into(),
                    std::slice::from_ref(&order.remittance),
                )
            });
            // The chain has two more writes for each of 2,000 orders.
            keys.take(3_000)
                .for_each(|key| chain.set(key, &day_of(self.clock.now())));
        }
    }

    async fn examine(
        &self,
        line: &Line<'_>,
        settings: &DepositSettings,
        screen: Option<&Screen>,
    ) -> Result<Finding, Error> {
        let (store, part) = (&*self.store, line.part);
        let target = wallets::find(store, settings, &part.remittance).await?;
        let echoes = load_all::<Day>(
            store,
            &echo_keys(&self.bank_account, line.amount, &part.remittance),
        )
        .await?;
        let is_echo = echoes
            .iter()
            .flatten()
            .any(|sent| line.day <= sent.value + ECHO_DAYS);
        let mut found = Finding {
            target,
            claim: None,
            is_booked: false,
            is_echo,
            doubt: None,
            needs_operator: false,
        };
        if line.amount < 0 && part.returned.is_some() && target.is_err() {
            let originals = with_reference(store, &line.booking.bank_reference).await?;
            if let [original] = originals[..] {
                found.target = store.account(original.credit_account_id).await?.ok_or("");
            }
        }
        if !line.views.contains(&STATED) {
            let key = explained_key(
                &self.bank_account,
                line.day,
                line.amount,
                target.map_or(0, |wallet| wallet.id.0),
            );
            found.is_booked = load::<bool>(store, key).await?.is_some();
        }
        let Some(screen) = screen.filter(|_| is_deposit(line, settings)) else {
            return Ok(found);
        };
        found.claim = load::<Claim>(store, self.claim_key(line.booking))
            .await?
            .map(|claim| claim.value);
        found.is_booked |= load::<Credit>(store, details_key(line.id)).await?.is_some();
        found.doubt = screen
            .doubt(store, line, target.ok().map(|wallet| wallet.id))
            .await?;
        if let Some(claim) = &found.claim {
            let agrees = claim.agrees_with(line.booking);
            let is_same_entry = agrees && claim.content == line.content;
            let lacks_details = claim.content == 0 || line.content == 0;
            found.is_booked |= agrees
                && (claim.source != self.source(settings)
                    || (lacks_details && !is_same_entry && !line.is_proven));
            let is_other_part = is_same_entry
                && line.booking.parts.len() > 1
                && claim.first_ns == Claim::of(line.booking).first_ns;
            let is_distinct = claim.content != line.content && !part.bank_reference.is_empty();
            if !is_other_part && !is_distinct {
                found.doubt = Some("another credit has its bank reference");
            }
        }
        found.doubt = found.doubt.filter(|_| !line.is_proven);
        if line.booking.span.first_ns < screen.overlap {
            (found.doubt, found.needs_operator) =
                (Some("another report format was in use near its date"), true);
        } else if load::<bool>(
            store,
            resolved_key(&self.bank_account, line.day, line.amount),
        )
        .await?
        .is_some()
        {
            (found.doubt, found.needs_operator) = (
                Some("an operator has booked an equal credit of that day"),
                true,
            );
        }
        Ok(found)
    }

    fn source(&self, settings: &DepositSettings) -> String {
        format!("{} {}", self.bank_account, settings.report)
    }

    /// Whether the credit may be what an open item waits for, and so is no new money.
    async fn is_awaited(
        &self,
        item: &Item,
        line: &Line<'_>,
        wallet: u128,
        view: &str,
    ) -> Result<bool, Error> {
        Ok(match item.kind {
            Kind::Entry => {
                item.is_return
                    && item.is_unexplained()
                    && item.reported().net() == -line.amount
                    && item.wallet == wallet
                    && (wallet != 0
                        || item.may_reverse(
                            &line.part.remittance.join(" "),
                            &line.booking.bank_reference,
                        ))
            }
            Kind::Opening => wallet == 0 && item.difference() == -line.amount,
            Kind::Move => {
                wallet == 0
                    && item.had_started(line.day)
                    && item.awaited(view).contains(&line.amount)
            }
            _ if item.lacks(view).credit != line.amount => false,
            Kind::Order | Kind::Payout => {
                let Some(payout) = Payout::load(&*self.store, item.payout).await? else {
                    return Ok(false);
                };
                let (payment, text) = (payout.workflow.payment, line.part.remittance.concat());
                match wallet {
                    0 if text.is_empty() => item.booked.credit > 0,
                    0 => !payment.remittance.is_empty() && text.contains(&payment.remittance),
                    _ => item.is_rejected && payment.account.0 == wallet,
                }
            }
            Kind::Transfer => wallet == 0,
            _ => false,
        })
    }

    /// Gives each line its own item, and books those that are deposits.
    pub(super) async fn add_unmatched(
        &self,
        cash: &mut Cash<'_>,
        lines: &[&Line<'_>],
        screen: Option<&Screen>,
    ) -> Result<(), Error> {
        let Some(settings) = self
            .settings
            .deposits
            .as_ref()
            .filter(|_| !lines.is_empty())
        else {
            lines
                .iter()
                .for_each(|line| cash.add_entry(line, Kind::Entry, line.amount));
            return Ok(());
        };
        let calls: Vec<_> = lines
            .iter()
            .map(|line| self.examine(line, settings, screen))
            .collect();
        let findings = try_join_all(calls).await?;
        let mut by_amount = BTreeMap::<i128, BTreeSet<u128>>::new();
        for (id, item) in cash.open_items() {
            for amount in [
                item.lacks(&settings.report).credit,
                item.lacks(STATED).credit,
                -item.reported().net(),
                -item.difference(),
            ]
            .into_iter()
            .chain(item.parts.iter().copied())
            {
                by_amount.entry(amount).or_default().insert(id);
            }
        }
        let mut copies = BTreeSet::new();
        for (line, mut found) in lines.iter().zip(findings) {
            let mut wallet = found.target.map_or(0, |wallet| wallet.id.0);
            let similar = by_amount.entry(line.amount.abs()).or_default();
            if let (0, true, [only]) = (
                wallet,
                line.amount < 0 && line.part.returned.is_some(),
                &Vec::from_iter(similar.iter().take(2))[..],
            ) {
                wallet = cash.items[*only].wallet;
            }
            // The format that books deposits, or else the statement, will list such a credit again.
            let is_preview =
                line.amount > 0 && line.part.returned.is_none() && !is_deposit(line, settings);
            if (found.is_booked || is_preview) && !line.views.contains(&STATED) {
                continue;
            }
            cash.add_entry(line, Kind::Entry, line.amount);
            let item = cash.edit(line.id);
            (item.wallet, item.is_return) = (wallet, item.is_return || found.is_echo);
            if !is_deposit(line, settings)
                || found.is_booked
                || found.is_echo
                || item.booked.credit != 0
            {
                continue;
            }
            let mut awaited = None;
            for id in similar.iter().filter(|id| **id != line.id) {
                let other = &cash.items[id];
                if other.kind == Kind::Move && other.serial > cash.items[&line.id].serial {
                    continue;
                }
                if self
                    .is_awaited(other, line, wallet, &settings.report)
                    .await?
                {
                    awaited = Some(*id);
                    break;
                }
                if line.is_proven
                    && wallet != 0
                    && other.wallet == wallet
                    && other.kind != Kind::Order
                    && other.difference() == -line.amount
                {
                    found.doubt = Some("the wallet has an equal credit that no statement lists");
                }
            }
            if let Some(id) = awaited.filter(|id| wallet != 0 && cash.items[id].kind == Kind::Order)
            {
                cash.edit(line.id).may_repay = id;
                found.doubt = Some("it may give back a rejected payout of this wallet");
            } else if let Some(id) = awaited {
                similar.remove(&id);
                cash.edit(line.id).is_return =
                    matches!(cash.items[&id].kind, Kind::Order | Kind::Payout);
                continue;
            }
            if line.booking.parts.len() == 1
                && !copies.insert((line.entry, line.content))
                && !line.is_proven
            {
                found.doubt = Some("its report lists it twice");
            }
            if line.day <= cash.head.statements.accepted_until && !line.is_proven {
                (found.doubt, found.needs_operator) = (
                    Some("it may be part of a remainder that an operator has accepted"),
                    true,
                );
            }
            self.deposit(cash, line, settings, found).await?;
        }
        Ok(())
    }

    async fn deposit(
        &self,
        cash: &mut Cash<'_>,
        line: &Line<'_>,
        settings: &DepositSettings,
        found: Finding,
    ) -> Result<(), Error> {
        // A rejected id cannot be used again. The first rejection may only mean that the id was taken.
        let rejections = cash.rejections.get(&line.id).cloned().unwrap_or_default();
        let id = line.id + rejections.len() as u128 % 256;
        let target: Result<AccountId, String> = match (found.target, found.doubt, rejections.get(1))
        {
            (_, Some(doubt), _) => Err(format!("possible duplicate: {doubt}")),
            (Err(reason), ..) => Err(reason.to_owned()),
            (Ok(wallet), ..) if wallet.flags.contains(AccountFlags::CLOSED) => {
                Err("the wallet is closed".to_owned())
            }
            (.., Some(status)) => Err(format!("the wallet rejected it: {status}")),
            (Ok(wallet), ..) => Ok(wallet.id),
        };
        let credit = Credit {
            id: format_id(id),
            rail: self.bank_account.clone(),
            amount: amount::format(line.amount as u64, self.currency),
            currency: self.currency,
            bank_reference: excerpt(&line.booking.bank_reference, 70),
            remittance: excerpt(&line.part.remittance.join(" "), 280),
            reason: target.clone().err().unwrap_or_default(),
            booked_at: cash.now,
        };
        if target.is_err() {
            let slot = self.store.vacancy(SUSPENSE, false).await?;
            let slot =
                slot.ok_or_else(|| Error::Refused("the suspense list is full".to_owned()))?;
            cash.chain.create(Key::slot(SUSPENSE, slot), &credit);
            warn!(
                rail = self.bank_account.as_str(),
                credit.bank_reference, "a credit is unmatched; see `farthing bank suspense`"
            );
        }
        if found.doubt.is_some() && found.target.is_ok() && !found.needs_operator {
            cash.edit(line.id).suspended = id;
        }
        if found.claim.is_none() {
            let claim = Claim {
                source: self.source(settings),
                content: line.content,
                ..Claim::of(line.booking)
            };
            cash.chain.set(self.claim_key(line.booking), &claim);
        }
        cash.chain.create(details_key(line.id), &credit);
        let account =
            target.unwrap_or_else(|_| suspense::account(&self.bank_account, settings.ledger));
        let transfer = cash.transfer(line.id, line.amount, account, settings.ledger)?;
        cash.chain.transfers.push(Transfer {
            id: TransferId(id),
            user_data_64: digest(&line.booking.bank_reference),
            code: DEPOSIT_CODE,
            ..transfer
        });
        Ok(())
    }
}

fn is_deposit(line: &Line<'_>, settings: &DepositSettings) -> bool {
    line.amount > 0
        && line.part.returned.is_none()
        && line.views.contains(&settings.report.as_str())
}
