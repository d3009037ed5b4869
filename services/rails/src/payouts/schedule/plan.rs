//! Decides what a schedule pays one wallet.

use farthing_client::Error;
use farthing_client::billing::{AccountView, ListAccountsRequest, PageRequest, wire};
use farthing_client::services::schedule::Wallet;
use farthing_ledger::amount;
use futures::{Stream, TryStreamExt as _};

use super::line::Skip;
use super::{FeeBearer, Schedule, invalid};
use crate::adapter::Now;
use crate::files::records::excerpt;
use crate::payee::stored::{Payee, payees_of, wallet_of};
use crate::payee::{self, Details};
use crate::workflow::desk::currency_of;
use crate::workflow::routed::Quote;
use crate::workflow::steps::SECOND_NS;
use crate::workflow::store::Cluster;
use crate::workflow::{Chooser as _, DeskError, Payment, PaymentError, Routed, learned, routing};

/// Wallets that are read and decided together.
const PAGE_WALLETS: usize = 500;
/// Keeps a line within its record.
const PROBLEM_BYTES_MAX: usize = 400;

/// A wallet under a schedule's prefix.
pub(super) struct Candidate {
    pub(super) wallet: Wallet,
    pub(super) opened_at: Now,
    pub(super) view: AccountView,
}

pub(super) struct Decision {
    /// Whole minor units of free cash.
    pub(super) cash: u64,
    pub(super) payout: Result<Planned, Skip>,
}

pub(super) struct Planned {
    pub(super) payment: Payment,
    pub(super) details: Details,
    pub(super) quote: Quote,
    /// What the wallet pays besides the payment's amount, in minor units.
    pub(super) payee_fee: u64,
}

pub(super) struct Planner<'a> {
    store: &'a Cluster,
    schedule: &'a Schedule,
    remittance: String,
    /// Ledger units in a minor unit.
    pub(super) unit: u64,
    /// With what the workers have learned.
    pub(super) chooser: Routed,
    /// With the price lists alone. An outage of every rail is no reason to leave a wallet out.
    price_lists: Routed,
}

impl<'a> Planner<'a> {
    pub(super) async fn new(
        store: &'a Cluster,
        schedule: &'a Schedule,
        period: &str,
    ) -> Result<Self, DeskError> {
        let client = &store.client;
        let (currency, unit) = currency_of(client, schedule.terms.ledger).await?;
        let published = async || {
            let problem = "no worker has published its rails: start `farthing payout run`";
            let chooser = routing::published(client).await?;
            chooser.ok_or_else(|| invalid("rails", problem))
        };
        let (chooser, price_lists) = (published().await?, published().await?);
        let mut rails = chooser.registry().rails.iter();
        if !rails.any(|rail| !rail.only_if_named && rail.currencies.contains_key(&currency)) {
            let problem = format!("the workers have no rail for {currency}");
            return Err(invalid("rails", problem));
        }
        if let Some(state) = learned(client).await? {
            chooser.take_over(state);
        }
        let remittance = format!("{} {period}", schedule.terms.remittance);
        Ok(Self {
            store,
            schedule,
            remittance: remittance.trim().to_owned(),
            unit,
            chooser,
            price_lists,
        })
    }

    /// The schedule's wallets, in pages.
    pub(super) fn wallets(&self) -> impl Stream<Item = Result<Vec<Candidate>, Error>> + use<> {
        let terms = &self.schedule.terms;
        let views = self.store.client.billing().stream(ListAccountsRequest {
            name_prefix: terms.prefix.clone(),
            filter: Some(wire::AccountFilter {
                ledger: terms.ledger,
                ..Default::default()
            }),
            page: Some(PageRequest {
                size: PAGE_WALLETS as u32,
                ..PageRequest::default()
            }),
            ..Default::default()
        });
        let candidate = |view: AccountView| {
            Some(Candidate {
                wallet: wallet_of(&view)?,
                opened_at: view.account.as_ref()?.timestamp,
                view,
            })
        };
        views
            .try_filter_map(move |view| std::future::ready(Ok(candidate(view))))
            .try_chunks(PAGE_WALLETS)
            .map_err(|error| error.1)
    }

    /// A decision for each wallet, in their order.
    pub(super) async fn decide(
        &self,
        candidates: &[Candidate],
        now: Now,
    ) -> Result<Vec<Decision>, DeskError> {
        let wallets: Vec<Wallet> = candidates.iter().map(|each| each.wallet).collect();
        let payees = payees_of(self.store, &wallets).await?;
        let mut decisions = Vec::with_capacity(candidates.len());
        for (candidate, payee) in candidates.iter().zip(payees) {
            let cash = self.free_cash(&candidate.view).await? / u128::from(self.unit);
            let cash = u64::try_from(cash).unwrap_or(u64::MAX);
            let payout = self.plan(candidate, cash, payee, now);
            decisions.push(Decision { cash, payout });
        }
        Ok(decisions)
    }

    /// The balance without holds and granted credit, in ledger units. Debt counts as zero, and an overdraft is not cash.
    async fn free_cash(&self, view: &AccountView) -> Result<u128, Error> {
        let units = |text: &str| amount::parse(text, view.scale as u8).unwrap_or(0);
        if view.credit.is_empty() {
            let overdraft = view.overdraft_limit.as_deref().map_or(0, units);
            let free = units(&view.available).saturating_sub(overdraft);
            return Ok(free.min(units(&view.balance)));
        }
        let wallet = self.store.client.billing().wallet(&view.name).await?;
        Ok(wallet.map_or(0, |wallet| units(&wallet.cash)))
    }

    fn plan(
        &self,
        candidate: &Candidate,
        cash: u64,
        payee: Option<Payee>,
        now: Now,
    ) -> Result<Planned, Skip> {
        let terms = &self.schedule.terms;
        match candidate.view.state.as_str() {
            "closed" => return Err(Skip::Closed),
            _ if cash < terms.minimum => return Err(Skip::BelowMinimum),
            "frozen" => return Err(Skip::Frozen),
            _ => {}
        }
        let payee = payee.ok_or(Skip::NoPayee)?;
        if let Some(suspension) = payee.suspension {
            return Err(Skip::PayeeSuspended(suspension.code));
        }
        let usable_at = payee.changed_at + u64::from(terms.payee_wait_s) * SECOND_NS;
        if payee.is_change && now < usable_at {
            return Err(Skip::PayeeChanged(usable_at));
        }
        let mut payment = Payment {
            code: terms.code,
            remittance: self.remittance.clone(),
            ..Payment::ordinary(candidate.wallet, self.schedule.currency, cash, payee.party)
        };
        let mut quote = self.quote(&payment, &payee.details, now)?;
        let mut payee_fee = 0;
        if terms.fees == FeeBearer::Payee {
            let quoted = quote.fee;
            payment.amount = cash.saturating_sub(quoted);
            if payment.amount == 0 {
                return Err(Skip::BelowMinimum);
            }
            quote = self.quote(&payment, &payee.details, now)?;
            payee_fee = quote.fee.min(quoted);
        }
        Ok(Planned {
            payment,
            details: payee.details,
            quote,
            payee_fee,
        })
    }

    fn quote(&self, payment: &Payment, details: &Details, now: Now) -> Result<Quote, Skip> {
        let no_rail =
            |error: PaymentError| Skip::NoRail(excerpt(&error.problem, PROBLEM_BYTES_MAX));
        // Nodes do not check a payee, and the rails may have changed since it was stored.
        payment.check().map_err(no_rail)?;
        payee::check(payment, details).map_err(no_rail)?;
        let rails = self.chooser.rails_for(payment, details).map_err(no_rail)?;
        let mut terms = rails
            .iter()
            .filter_map(|rail| rail.currencies.get(&payment.currency));
        if terms.all(|terms| payment.amount < terms.amount_min) {
            return Err(Skip::BelowMinimum);
        }
        self.chooser.check(payment, details).map_err(no_rail)?;
        self.chooser
            .quote(payment, &[], now)
            .or_else(|| self.price_lists.quote(payment, &[], now))
            .ok_or_else(|| Skip::NoRail("no rail takes this amount".to_owned()))
    }
}
