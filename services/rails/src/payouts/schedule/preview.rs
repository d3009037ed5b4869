//! What a run would pay and cost if it started now.

use std::collections::BTreeMap;

use farthing_client::AccountId;
use futures::TryStreamExt as _;

use super::plan::{Planned, Planner};
use super::{Schedule, Schedules, Skip};
use crate::adapter::Now;
use crate::cash::bank_accounts;
use crate::workflow::DeskError;
use crate::workflow::books::rail_account;
use crate::workflow::routed::Quote;
use crate::workflow::store::Store as _;

/// The result of [`Schedules::preview`].
#[derive(Debug, Clone)]
pub struct Preview {
    /// The schedule.
    pub schedule: Schedule,
    /// The cluster's time, in ns.
    pub at: Now,
    /// One for each wallet.
    pub lines: Vec<PreviewLine>,
}

/// What a run would do with one wallet. Amounts are in minor units.
#[derive(Debug, Clone, Default)]
pub struct PreviewLine {
    /// The wallet.
    pub account: AccountId,
    /// Its name.
    pub name: String,
    /// Its whole minor units of free cash.
    pub cash: u64,
    /// Why it would get no payout.
    pub skip: Option<Skip>,
    /// What the payee would get.
    pub amount: u64,
    /// What the bank would charge.
    pub fee: u64,
    /// The part of `fee` that the wallet would bear.
    pub payee_fee: u64,
    /// The rail that a worker would choose.
    pub rail: Option<String>,
    /// No bank account has the funds for it, so it would wait.
    pub is_unfunded: bool,
}

/// The free balances of the bank accounts, less the payouts that the preview has routed so far.
struct Funds {
    /// By rail.
    bank_accounts: BTreeMap<String, String>,
    /// By bank account, in minor units.
    free: BTreeMap<String, u64>,
}

impl Funds {
    /// Passes over rails without funds, as a worker does. `None` if no rail has them.
    fn route(&mut self, planner: &Planner<'_>, planned: &Planned, now: Now) -> Option<Quote> {
        let (mut quote, mut unfunded) = (planned.quote.clone(), Vec::new());
        loop {
            let free = self.free.get_mut(self.bank_accounts.get(&quote.rail)?)?;
            if let Some(left) = free.checked_sub(planned.payment.amount + quote.fee) {
                *free = left;
                return Some(quote);
            }
            unfunded.push(quote.rail);
            quote = planner.chooser.quote(&planned.payment, &unfunded, now)?;
        }
    }
}

impl Schedules {
    async fn funds(&self, planner: &Planner<'_>, ledger: u32) -> Result<Funds, DeskError> {
        let mut funds = Funds {
            bank_accounts: BTreeMap::new(),
            free: BTreeMap::new(),
        };
        for rail in &planner.chooser.registry().rails {
            let name = bank_accounts::name_of(rail);
            let cash = self.store.account(rail_account(name, ledger)).await?;
            let cash = cash.unwrap_or_default();
            let free = cash
                .debits_posted
                .saturating_sub(cash.credits_posted + cash.credits_pending);
            let free = u64::try_from(free / u128::from(planner.unit)).unwrap_or(u64::MAX);
            funds.free.insert(name.to_owned(), free);
            funds.bank_accounts.insert(rail.name.clone(), name.into());
        }
        Ok(funds)
    }

    /// Decides as a run would now, and changes nothing.
    ///
    /// # Errors
    /// [`DeskError::Missing`] if there is no schedule of this name, and [`DeskError::Payment`] if the workers have no rail for it.
    pub async fn preview(&self, name: &str) -> Result<Preview, DeskError> {
        let (schedule, now) = (self.get(name).await?, self.now().await?);
        let planner = Planner::new(&self.store, &schedule, &schedule.last_period(now)).await?;
        let mut funds = self.funds(&planner, schedule.terms.ledger).await?;
        let (mut pages, mut lines) = (Box::pin(planner.wallets()), Vec::new());
        while let Some(page) = pages.try_next().await? {
            let decisions = planner.decide(&page, now).await?;
            for (candidate, decision) in page.into_iter().zip(decisions) {
                let mut line = PreviewLine {
                    account: candidate.wallet.account,
                    name: candidate.view.name,
                    cash: decision.cash,
                    ..PreviewLine::default()
                };
                match decision.payout {
                    Ok(planned) => {
                        let funded = funds.route(&planner, &planned, now);
                        line.is_unfunded = funded.is_none();
                        let quote = funded.unwrap_or(planned.quote);
                        line.amount = planned.payment.amount;
                        line.payee_fee = planned.payee_fee.min(quote.fee);
                        (line.fee, line.rail) = (quote.fee, Some(quote.rail));
                    }
                    Err(skip) => line.skip = Some(skip),
                }
                lines.push(line);
            }
        }
        Ok(Preview {
            schedule,
            at: now,
            lines,
        })
    }
}
