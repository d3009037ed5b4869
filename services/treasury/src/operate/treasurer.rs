//! Looks at the pools, decides, moves: again and again, or once for a person who wants to see.

use std::sync::Arc;
use std::time::Duration;

use farthing_client::{Client, Error, PendingStatus, format_id, parse_id};
use tokio::select;
use tracing::warn;

use super::decide::{Decision, Seen, decide};
use super::follow::follow;
use super::inspection::Inspection;
use super::journal::{Entry, Journal, Standing};
use super::mover::{Mover, MoverError};
use super::needs::Needs;
use super::pools::{self, Ambiguity, see};
use super::round::Round;
use super::rules::Rules;
use super::storage::{Storage, Stored};
use super::suspensions::Suspensions;
use crate::plan::PlanError;
use crate::trade::Trade;

/// The namespace of the treasury's documents.
pub const TREASURY_NAMESPACE: u32 = 9;
const RULES: &str = "rules";
const JOURNAL: &str = "journal";
const STOP: &str = "stop";
const SUSPENSIONS: &str = "suspensions";
/// Rates expire this long after the rules were stored, unless the rules say when.
const PRICES_VALID_S: u64 = 86_400;

/// What can go wrong.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TreasuryError {
    /// There are no rules yet.
    #[error("the treasury has no rules yet: set them with `farthing treasury rules FILE`")]
    NoRules,
    /// The rules cannot be used.
    #[error("invalid treasury rules: {0}")]
    Rules(String),
    /// A pool's account is not there, or its ledger cannot say cents.
    #[error("pool {pool}: {problem}")]
    Pool {
        /// The pool.
        pool: String,
        /// What is wrong.
        problem: String,
    },
    /// Somebody else has changed the same document at the same time.
    #[error("concurrent modification: check the current state and try again")]
    Changed,
    /// The call failed.
    #[error(transparent)]
    Client(#[from] Error),
    /// The mover could not read the bank accounts or payouts.
    #[error("cannot read the bank accounts: {0}")]
    Inspection(String),
}

/// The treasury of a cluster.
pub struct Treasurer {
    storage: Arc<dyn Storage>,
    /// `None` in a simulation, which has neither forecasts nor threads.
    client: Option<Client>,
    needs: Needs,
}

impl std::fmt::Debug for Treasurer {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Treasurer").finish_non_exhaustive()
    }
}

/// What a treasurer sees at one moment.
#[derive(Debug, Clone)]
pub struct View {
    /// The rules.
    pub rules: Rules,
    /// The pools, in their order.
    pub seen: Vec<Seen>,
    /// What was moved.
    pub journal: Journal,
    /// Why all moves are stopped, if they are.
    pub stopped: Option<String>,
}

/// The inputs of a round.
struct Survey<'a> {
    view: View,
    inspection: Inspection,
    suspensions: Suspensions,
    /// Where the suspensions are stored.
    document: Stored<'a>,
}

impl Treasurer {
    /// The treasury of this cluster.
    #[must_use]
    pub fn new(client: &Client) -> Self {
        Treasurer {
            storage: Arc::new(client.clone()),
            client: Some(client.clone()),
            needs: Needs::default(),
        }
    }

    #[doc(hidden)]
    #[must_use]
    pub fn simulated(storage: Arc<dyn Storage>) -> Self {
        Treasurer {
            storage,
            client: None,
            needs: Needs::default(),
        }
    }

    #[doc(hidden)]
    #[must_use]
    pub fn client(&self) -> Option<&Client> {
        self.client.as_ref()
    }

    async fn document(&self, name: &'static str) -> Result<Stored<'_>, Error> {
        self.storage.document(name).await
    }

    /// The same rules, with account ids in place of the names of bank accounts.
    ///
    /// # Errors
    /// [`TreasuryError::Pool`] when a name is unknown or ambiguous, or two pools have one account.
    pub async fn resolve(&self, rules: &Rules) -> Result<Rules, TreasuryError> {
        pools::resolve(&*self.storage, rules.clone(), Ambiguity::Refuse).await
    }

    /// The stored rules, with account ids and the expiry of their prices.
    async fn effective_rules(&self) -> Result<Rules, TreasuryError> {
        let document = self.document(RULES).await?;
        let mut rules = read_rules(&document)?;
        if rules.limits.prices_until_s == 0 {
            rules.limits.prices_until_s = document.timestamp / 1_000_000_000 + PRICES_VALID_S;
        }
        pools::resolve(&*self.storage, rules, Ambiguity::TakeOldest).await
    }

    /// The rules as they stand.
    ///
    /// # Errors
    /// [`TreasuryError::NoRules`] before there are any.
    pub async fn rules(&self) -> Result<Rules, TreasuryError> {
        read_rules(&self.document(RULES).await?)
    }

    /// Replaces the rules; all treasurers keep to them from their next look on.
    ///
    /// # Errors
    /// [`TreasuryError::Pool`] when an account is not there.
    pub async fn set_rules(&self, rules: &Rules) -> Result<(), TreasuryError> {
        rules
            .check()
            .map_err(|error| TreasuryError::Rules(error.to_string()))?;
        pools::accounts(&*self.storage, &self.resolve(rules).await?).await?;
        self.put(RULES, rules.to_toml().as_bytes()).await
    }

    async fn put(&self, name: &'static str, content: &[u8]) -> Result<(), TreasuryError> {
        replace(self.document(name).await?, content.to_vec()).await
    }

    /// Stops all moves that have not begun, with a reason for others to read; `None` lets new ones be decided. Those that were decided and
    /// had not begun are withdrawn by the next look of any treasurer.
    ///
    /// # Errors
    /// See [`TreasuryError`].
    pub async fn stop(&self, why: Option<&str>) -> Result<(), TreasuryError> {
        // An empty document says that nothing is stopped.
        let why = why.map(|why| match why.trim() {
            "" => "no reason was given",
            why => why,
        });
        self.put(STOP, why.unwrap_or_default().as_bytes()).await
    }

    async fn stopped(&self) -> Result<Option<String>, TreasuryError> {
        let content = self.document(STOP).await?.content;
        let why = String::from_utf8_lossy(&content).into_owned();
        Ok(Some(why).filter(|why| !why.is_empty()))
    }

    /// What was moved.
    ///
    /// # Errors
    /// See [`TreasuryError`].
    pub async fn journal(&self) -> Result<Journal, TreasuryError> {
        read_journal(&self.document(JOURNAL).await?)
    }

    /// The conversions that wait for confirmation.
    ///
    /// # Errors
    /// See [`TreasuryError`].
    pub async fn trades(&self) -> Result<Vec<(Entry, Trade)>, TreasuryError> {
        let mut trades = Vec::new();
        for entry in self.journal().await?.moves {
            if let Ok(id) = parse_id(&entry.id)
                && !entry.standing.is_over()
                && let Some(trade) =
                    Trade::of(&self.storage.pendings(Trade::legs(id).to_vec()).await?)
                && trade.status == PendingStatus::Pending
            {
                trades.push((entry, trade));
            }
        }
        Ok(trades)
    }

    /// The rules, the journal and the pools' ledger accounts. [`Treasurer::preview`] adds what the banks report.
    ///
    /// # Errors
    /// See [`TreasuryError`].
    pub async fn view(&self, now: u64) -> Result<View, TreasuryError> {
        let rules = self.effective_rules().await?;
        // Before the accounts: what it says of a move, the balances then show.
        let journal = self.journal().await?;
        let accounts = pools::accounts(&*self.storage, &rules).await?;
        let mut seen = Vec::with_capacity(accounts.len());
        for (pool, (account, unit)) in rules.pools.iter().zip(&accounts) {
            let mut of_pool = see(pool, account, *unit);
            if pool.forecast_h > 0
                && let Some(client) = &self.client
            {
                let confidence = rules.limits.confidence_per_mille;
                of_pool.leaves = self
                    .needs
                    .leaves(client, pool, account, *unit, confidence, now)
                    .await?;
            }
            seen.push(of_pool);
        }
        Ok(View {
            rules,
            seen,
            journal,
            stopped: self.stopped().await?,
        })
    }

    /// What is expected to leave each pool in the coming hours, of those that have a forecast.
    ///
    /// # Errors
    /// See [`TreasuryError`].
    pub async fn forecasts(
        &self,
        only: Option<&str>,
        now: u64,
    ) -> Result<Vec<(String, crate::forecast::Forecast)>, TreasuryError> {
        let rules = self.effective_rules().await?;
        let accounts = pools::accounts(&*self.storage, &rules).await?;
        let mut forecasts = Vec::new();
        let Some(client) = &self.client else {
            return Ok(forecasts);
        };
        for (pool, (account, unit)) in rules.pools.iter().zip(&accounts) {
            if only.is_some_and(|only| only != pool.id) {
                continue;
            }
            let forecast = self
                .needs
                .forecast(client, pool, account, *unit, now)
                .await?;
            forecasts.extend(forecast.map(|forecast| (pool.id.clone(), forecast)));
        }
        Ok(forecasts)
    }

    /// What the ledger's balances alone call for. For the decision that [`Treasurer::act`] would make, use [`Treasurer::preview`].
    ///
    /// # Errors
    /// See [`TreasuryError`].
    pub async fn plan(&self, now: u64) -> Result<Decision, TreasuryError> {
        let view = self.view(now).await?;
        self.search(move || {
            decide(
                &view.rules,
                &view.seen,
                &view.journal,
                view.stopped.as_deref(),
                now,
            )
        })
        .await
    }

    async fn search<T: Send + 'static>(
        &self,
        plan: impl FnOnce() -> Result<T, PlanError> + Send + 'static,
    ) -> Result<T, TreasuryError> {
        let planned = if self.client.is_some() {
            // Hundreds of pools are a search of some time.
            tokio::task::spawn_blocking(plan)
                .await
                .map_err(|error| TreasuryError::Rules(error.to_string()))?
        } else {
            plan()
        };
        planned.map_err(|error| TreasuryError::Rules(error.to_string()))
    }

    async fn survey(
        &self,
        mut view: View,
        mover: &dyn Mover,
        now: u64,
    ) -> Result<Survey<'_>, TreasuryError> {
        let inspection = mover.inspect(&view, now).await.map_err(uninspected)?;
        view.journal.charge(&inspection.setbacks);
        // Read after the journal, which drops a move only once its suspension is stored.
        let document = self.document(SUSPENSIONS).await?;
        let mut suspensions = read_suspensions(&document)?;
        suspensions.update(&view, &inspection);
        Ok(Survey {
            view,
            inspection,
            suspensions,
            document,
        })
    }

    /// The round that [`Treasurer::act`] would make now. Nothing is changed.
    ///
    /// # Errors
    /// See [`TreasuryError`].
    pub async fn preview(&self, mover: &dyn Mover, now: u64) -> Result<Round, TreasuryError> {
        let mut view = self.view(now).await?;
        // A round follows its moves before it plans.
        for entry in &mut view.journal.moves {
            if let Some(id) = parse_id(&entry.id)
                .ok()
                .filter(|_| !entry.standing.is_over())
            {
                entry.standing = mover
                    .peek(id)
                    .await
                    .map_err(uninspected)?
                    .unwrap_or(entry.standing);
                if entry.standing == Standing::Failed {
                    entry.at = now;
                }
            }
        }
        let Survey {
            view,
            inspection,
            suspensions,
            ..
        } = self.survey(view, mover, now).await?;
        self.search(move || Round::decide_with(view, inspection, &suspensions, now))
            .await
    }

    /// Lifts the suspensions of the ways from one pool to another, over one rail or all. Returns how many there were.
    ///
    /// # Errors
    /// See [`TreasuryError`].
    pub async fn resume(
        &self,
        mover: &dyn Mover,
        from: &str,
        to: &str,
        rail: Option<&str>,
        now: u64,
    ) -> Result<usize, TreasuryError> {
        let mut survey = self.survey(self.view(now).await?, mover, now).await?;
        let resumed = survey.suspensions.resume(from, to, rail);
        store_suspensions(survey.document, &survey.suspensions).await?;
        Ok(resumed)
    }

    /// Decides, writes down what is to be moved, and has it moved. Of several treasurers at once one does it.
    ///
    /// # Errors
    /// See [`TreasuryError`]. What was written down and not begun is begun by the next look.
    pub async fn act(&self, mover: &dyn Mover, now: u64) -> Result<Decision, TreasuryError> {
        Ok(self.round(mover, now).await?.decision)
    }

    /// [`Treasurer::act`], with everything that led to the decision.
    ///
    /// # Errors
    /// As [`Treasurer::act`].
    pub async fn round(&self, mover: &dyn Mover, now: u64) -> Result<Round, TreasuryError> {
        self.follow(mover, now).await?;
        let document = self.document(JOURNAL).await?;
        let Survey {
            view,
            inspection,
            suspensions,
            document: stored,
        } = self.survey(self.view(now).await?, mover, now).await?;
        store_suspensions(stored, &suspensions).await?;
        let round = self
            .search(move || Round::decide_with(view, inspection, &suspensions, now))
            .await?;
        let mut journal = round.view.journal.clone();
        let chosen = round
            .decision
            .moves
            .iter()
            .filter(|proposed| proposed.held.is_none());
        let entries: Vec<Entry> = chosen
            .map(|proposed| Entry {
                id: format_id(self.storage.new_id()),
                at: now,
                currency: proposed.currency.clone(),
                what: proposed.what.clone(),
                standing: Standing::Decided,
            })
            .collect();
        if !entries.is_empty() {
            journal.add(entries, now);
            // Written before anything moves, and only if nobody else has decided meanwhile.
            replace(document, journal.to_bytes()).await?;
            self.follow(mover, now).await?;
        } else if journal != read_journal(&document)? {
            // If another treasurer was first, the next round charges the same returns.
            (document.replace)(journal.to_bytes()).await?;
        }
        Ok(round)
    }

    /// Begins what was written down and asks what became of it.
    async fn follow(&self, mover: &dyn Mover, now: u64) -> Result<(), TreasuryError> {
        let document = self.document(JOURNAL).await?;
        let mut journal = read_journal(&document)?;
        if journal.moving().next().is_none() {
            return Ok(());
        }
        let rules = self.effective_rules().await?;
        let mut is_changed = false;
        for entry in &mut journal.moves {
            if entry.standing.is_over() {
                continue;
            }
            // Asked before each: many moves take a while, and none begins behind a stop.
            let is_stopped = self.stopped().await?.is_some();
            let one = std::slice::from_mut(entry);
            is_changed |= follow(one, &rules, is_stopped, mover, now).await;
        }
        if is_changed {
            // When somebody else was first, the next look sees what became of the rest.
            (document.replace)(journal.to_bytes()).await?;
        }
        Ok(())
    }

    /// Acts every `interval` until `stop` is ready. Failures are told in the log; it goes on.
    pub async fn run(
        &self,
        mover: Arc<dyn Mover>,
        clock: impl AsyncFn() -> u64,
        interval: Duration,
        stop: impl Future<Output = ()>,
    ) {
        let mut stop = std::pin::pin!(stop);
        let mut logged = Vec::new();
        loop {
            match self.round(mover.as_ref(), clock().await).await {
                Ok(round) => {
                    for way in round.closed.iter().filter(|way| !logged.contains(*way)) {
                        warn!("{way}");
                    }
                    logged = round.closed;
                }
                Err(error) => warn!(%error, "treasury round failed; retrying"),
            }
            select! {
                () = &mut stop => return,
                () = tokio::time::sleep(interval) => {}
            }
        }
    }
}

fn read_rules(document: &Stored<'_>) -> Result<Rules, TreasuryError> {
    let content = Some(&document.content)
        .filter(|content| !content.is_empty())
        .ok_or(TreasuryError::NoRules)?;
    Rules::load(&String::from_utf8_lossy(content))
        .map_err(|error| TreasuryError::Rules(error.to_string()))
}

fn read_journal(document: &Stored<'_>) -> Result<Journal, TreasuryError> {
    let read =
        Journal::from_bytes(Some(&document.content[..]).filter(|content| !content.is_empty()));
    read.map_err(|_| TreasuryError::Rules("the journal was written by a newer version".to_owned()))
}

fn read_suspensions(document: &Stored<'_>) -> Result<Suspensions, TreasuryError> {
    if document.content.is_empty() {
        return Ok(Suspensions::default());
    }
    serde_json::from_slice(&document.content).map_err(|_| {
        TreasuryError::Rules("the suspensions were written by a newer version".to_owned())
    })
}

async fn store_suspensions(
    document: Stored<'_>,
    suspensions: &Suspensions,
) -> Result<(), TreasuryError> {
    if read_suspensions(&document)? == *suspensions {
        return Ok(());
    }
    // JSON can hold its numbers and text.
    replace(
        document,
        serde_json::to_vec(suspensions).unwrap_or_default(),
    )
    .await
}

async fn replace(document: Stored<'_>, content: Vec<u8>) -> Result<(), TreasuryError> {
    (document.replace)(content)
        .await?
        .then_some(())
        .ok_or(TreasuryError::Changed)
}

fn uninspected(error: MoverError) -> TreasuryError {
    match error.downcast::<Error>() {
        Ok(error) => TreasuryError::Client(*error),
        Err(error) => TreasuryError::Inspection(error.to_string()),
    }
}
