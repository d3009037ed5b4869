//! The sending end of a move between our own bank accounts: a payout whose payer is the account that receives it.
//!
//! If the receiving bank sends statements, its cash book decides when the money has arrived; see `files/cash/arrivals.rs`.
//! Otherwise only the time can tell.

use farthing_client::AccountId;

use super::books::{incoming_account, rail_account};
use super::payout::Payout;
use super::steps::SECOND_NS;
use super::{DeskError, Payment, Phase, Workflow, desk};
use crate::ach::outgoing::identification;
use crate::adapter::Now;
use crate::cash::accounts::position::has_statements;
use crate::cash::accounts::{list_in, resolve_in};
use crate::files::Error;
use crate::files::store::FileStore;
use crate::payee::{self, Details};

pub(crate) use farthing_ledger::custody::MOVE_CODE;
/// Precedes a move's reference in its remittance text.
const LABEL: &str = "MOVE";
const REFERENCE_LENGTH: usize = 15;

/// What may be the references of moves in a text, however a bank has wrapped it.
pub(crate) fn references(text: &str) -> Vec<String> {
    let text = payee::compact(text);
    let found = text
        .match_indices(LABEL)
        .filter_map(|(at, _)| text[at + LABEL.len()..].get(..REFERENCE_LENGTH));
    found
        .filter(|reference| reference.chars().all(|digit| digit.is_digit(32)))
        .take(4)
        .map(str::to_owned)
        .collect()
}

impl Payout {
    /// Release 0.3.0 marked its moves only with their code.
    pub(crate) fn is_move(&self) -> bool {
        self.safety.is_move || self.workflow.payment.code == MOVE_CODE
    }

    /// The parts of a split move have the same reference.
    pub(crate) fn move_reference(&self) -> String {
        let written = references(&self.workflow.payment.remittance)
            .into_iter()
            .next();
        written
            .filter(|_| self.safety.is_move)
            .unwrap_or_else(|| identification(self.workflow.id))
    }

    /// For an order that its bank has paid. Returns true, and sets the time to ask again, if it is a move that cannot have arrived.
    pub(super) fn awaits_arrival(&mut self, settles_at: Now, now: Now) -> bool {
        let (Some(takes_s), Phase::Sent(attempt)) = (self.safety.takes_s, &mut self.workflow.phase)
        else {
            return false;
        };
        let arrives_at = attempt
            .at
            .saturating_add(takes_s.saturating_mul(SECOND_NS))
            .max(settles_at);
        if now < arrives_at {
            (attempt.ask_at, attempt.accepted, self.safety.overdue) = (arrives_at, true, false);
        }
        now < arrives_at
    }
}

/// The ledger account that a move to this bank account debits.
pub(super) async fn destination(
    store: &dyn FileStore,
    name: &str,
    ledger: u32,
) -> Result<AccountId, Error> {
    let name = &resolve_in(store, name).await?;
    if !has_statements(store, name, ledger).await? {
        return Ok(rail_account(name, ledger));
    }
    let account = store.account(incoming_account(name, ledger)).await?;
    account.map(|account| account.id).ok_or_else(|| {
        Error::NotFound(format!(
            "bank account {name} cannot receive moves yet: upgrade or restart the payout workers"
        ))
    })
}

/// The bank account that has this incoming account.
async fn receiver(store: &dyn FileStore, destination: AccountId) -> Result<Option<String>, Error> {
    let ledger = store.account(destination).await?.unwrap_or_default().ledger;
    let mut names = list_in(store)
        .await?
        .into_iter()
        .map(|account| account.name);
    Ok(names.find(|name| incoming_account(name, ledger) == destination))
}

/// Starts a move once. `payment.account` is its [`destination`].
pub(crate) async fn start(
    store: &dyn FileStore,
    id: u128,
    mut payment: Payment,
    takes_s: u64,
    now: Now,
) -> Result<(), DeskError> {
    payment.remittance = format!("{LABEL} {} {}", identification(id), payment.remittance)
        .chars()
        .take(140)
        .collect();
    payment.check()?;
    payee::check(&payment, Details::NONE)?;
    let ledger = store
        .ledgers()
        .await?
        .into_iter()
        .find(|ledger| ledger.ledger == payment.ledger);
    let ledger = ledger.ok_or(DeskError::NoLedger(payment.ledger))?;
    let unit = desk::unit_of(&ledger, payment.currency)?;
    let destination = store.account(payment.account).await?.unwrap_or_default();
    let mut payout = Payout::new(Workflow::new(id, payment, unit, 0, now));
    payout.safety.is_move = true;
    payout.safety.takes_s = (destination.code != super::books::TRANSIT_CODE).then_some(takes_s);
    desk::insert(store, payout).await.map(drop)
}

/// Whether a paid move, or the confirmed conversion with this bought leg, has become spendable.
pub(crate) async fn has_arrived(
    store: &dyn FileStore,
    id: u128,
    destination: AccountId,
) -> Result<bool, Error> {
    let Some(name) = receiver(store, destination).await? else {
        return Ok(true);
    };
    let reference = Payout::load(store, id)
        .await?
        .map_or_else(|| identification(id), |payout| payout.move_reference());
    crate::cash::has_arrived(store, &name, &reference).await
}
