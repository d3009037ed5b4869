//! Chooses the ledger of an import.

use std::time::Duration;

use farthing_client::Client;
use farthing_ledger::Ledger;

use super::plan::Plan;
use crate::connect::patiently;
use crate::failure::{Code, Failure};

/// The default plan, on the ledger that the given number, currency and scale select.
///
/// What is not given comes from the existing ledger, or else from the defaults. [`check`](super::check) refuses values that
/// contradict the ledger.
///
/// # Errors
/// [`Code::Usage`] if several ledgers have the currency; [`Code::NotReachable`] after the timeout.
pub async fn choose_ledger(
    client: &Client,
    number: Option<u32>,
    currency: Option<String>,
    scale: Option<u8>,
    timeout: Duration,
) -> Result<Plan, Failure> {
    let default = Plan::default();
    let numbers = [number.unwrap_or(default.ledger)];
    let found = patiently(timeout, |_| {}, || client.lookup_ledgers(&numbers)).await?;
    let mut ledger = found.into_iter().flatten().next();
    ledger.take_if(|ledger| ledger.currency().is_none());
    if number.is_none() {
        let wanted = currency.as_deref().unwrap_or(&default.currency);
        let has_currency = |ledger: &Ledger| ledger.currency() == Some(wanted);
        // The default number stands for the default currency only, even if a release registered it for another.
        if wanted != default.currency || !ledger.as_ref().is_some_and(has_currency) {
            let mut ledgers = patiently(timeout, |_| {}, || client.ledgers()).await?;
            ledgers.retain(has_currency);
            if let [first, second, ..] = &ledgers[..] {
                let what = format!(
                    "several ledgers have the currency {wanted}, such as {} and {}",
                    first.ledger, second.ledger
                );
                return Err(Failure::new(Code::Usage, what)
                    .advise("pass --ledger NUMBER; see `farthing ledger list`"));
            }
            ledger = ledgers.pop();
        }
    }
    let ledger = ledger.as_ref();
    Ok(Plan {
        ledger: ledger.map_or(numbers[0], |ledger| ledger.ledger),
        currency: currency
            .or_else(|| Some(ledger?.currency()?.to_owned()))
            .unwrap_or(default.currency),
        scale: scale
            .or(ledger.map(|ledger| ledger.scale))
            .unwrap_or(default.scale),
        ..default
    })
}
