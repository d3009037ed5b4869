//! How much will have left a pool before money can be brought there: forecast from the hours of the last four weeks.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use farthing_client::queries::{Period, QueryOptions, SumRow};
use farthing_client::{Account, AccountId, Client, Consistency, Error, TransferFilter};
use farthing_ledger::archive::keeps_history;
use tracing::warn;

use super::rules::{Holds, PoolRule};
use crate::forecast::{Choice, Forecast, Series};

const HOUR_NS: u64 = 3_600_000_000_000;
/// Hours that are looked at: four weeks.
const PAST_H: u64 = 28 * 24;
/// With less than two days of past nothing is said.
const PAST_H_MIN: usize = 48;
/// A model is chosen anew after so many hours.
const CHOICE_H: u64 = 24;

/// Code of the transfers by which a treasury moves money, unless it is told another. They are no flows: who counts what a pool was filled
/// with against what left it forecasts that nothing leaves.
pub const MOVES_CODE: u16 = 60_010;

/// What is known of a pool's flows.
#[derive(Debug, Clone)]
struct Known {
    account: AccountId,
    /// The hour for which it was forecast, since 1970.
    hour: u64,
    /// For how many hours.
    horizon: usize,
    /// The model, and the hour in which it was chosen.
    choice: Option<Chosen>,
    /// None for a pool without a past, or with one that cannot be forecast.
    forecast: Option<Forecast>,
}

/// Forecasts of pools, made once an hour.
#[derive(Debug, Default)]
pub(super) struct Needs {
    known: Mutex<BTreeMap<String, Known>>,
}

/// Hours that a pool's rule names, and one more: the present one is partly over.
fn steps(pool: &PoolRule) -> usize {
    usize::try_from(pool.forecast_h).map_or(usize::MAX, |hours| hours.saturating_add(1))
}

impl Needs {
    /// What will have left the pool in the hours that its rule names, net, in minor units; so much or less in so many of 1,000 cases.
    /// 0 for a pool without a past.
    pub(super) async fn leaves(
        &self,
        client: &Client,
        pool: &PoolRule,
        account: &Account,
        unit: u64,
        confidence_per_mille: u16,
        now: u64,
    ) -> Result<u64, Error> {
        let Some(forecast) = self.forecast(client, pool, account, unit, now).await? else {
            return Ok(0);
        };
        let probability = f64::from(confidence_per_mille) / 1_000.0;
        let leaves = forecast.prefunding(probability, steps(pool));
        Ok(leaves.map_or(0, |leaves| u64::try_from(leaves).unwrap_or(u64::MAX)))
    }

    /// What is expected to leave in each of the coming hours, the present one first.
    pub(super) async fn forecast(
        &self,
        client: &Client,
        pool: &PoolRule,
        account: &Account,
        unit: u64,
        now: u64,
    ) -> Result<Option<Forecast>, Error> {
        let hour = now / HOUR_NS;
        let horizon = steps(pool).max(24);
        // Rules may have changed: another account, or more hours than were forecast.
        let known = self.lock().get(&pool.id).cloned();
        let known = known.filter(|it| it.account == account.id && it.horizon >= horizon);
        if let Some(known) = known.as_ref().filter(|known| known.hour == hour) {
            return Ok(known.forecast.clone());
        }
        let flows = outflows(client, pool, account, unit, hour).await?;
        let choice = known
            .and_then(|known| known.choice)
            .filter(|(chosen, _)| hour.saturating_sub(*chosen) < CHOICE_H);
        // Trying models takes a while of one processor.
        let made = tokio::task::spawn_blocking(move || choose(&flows, choice, hour, horizon)).await;
        let made = match made {
            Ok(Ok(made)) => made,
            Ok(Err(error)) => {
                warn!(pool = pool.id, %error, "cannot forecast the pool's flows; using only its band");
                None
            }
            // One strange series must not end the treasury.
            Err(error) => {
                warn!(pool = pool.id, %error, "forecast model failed; using only the pool's band");
                None
            }
        };
        let (choice, forecast) = made.unzip();
        let known = Known {
            account: account.id,
            hour,
            horizon,
            choice,
            forecast: forecast.clone(),
        };
        self.lock().insert(pool.id.clone(), known);
        Ok(forecast)
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, BTreeMap<String, Known>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A model, and the hour in which it was chosen.
type Chosen = (u64, Choice);

/// The model chosen for these flows, now or before, and what it says; none when there are too few of them.
fn choose(
    flows: &[i128],
    choice: Option<Chosen>,
    hour: u64,
    horizon: usize,
) -> Result<Option<(Chosen, Forecast)>, crate::forecast::Error> {
    if flows.len() < PAST_H_MIN {
        return Ok(None);
    }
    let seasons: &[usize] = if flows.len() >= 2 * 168 {
        &[24, 168]
    } else {
        &[24]
    };
    let series = Series::from_amounts(flows, seasons)?;
    let (chosen, choice) = match choice {
        Some(choice) => choice,
        None => (hour, Choice::of(&series, horizon)?),
    };
    let forecast = choice.forecast(&series, horizon)?;
    Ok(Some(((chosen, choice), forecast)))
}

/// What left a pool in each whole hour since its first transfer, less what came, in minor units. Without the treasury's own moves.
async fn outflows(
    client: &Client,
    pool: &PoolRule,
    account: &Account,
    unit: u64,
    hour: u64,
) -> Result<Vec<i128>, Error> {
    let mut first = hour.saturating_sub(PAST_H);
    if !keeps_history(account.code)
        && let Some(archive) = client.newest_archive().await?
    {
        first = first.max(archive.until.div_ceil(HOUR_NS));
        if first >= hour {
            return Ok(Vec::new());
        }
    }
    let filter = TransferFilter {
        account_id: Some(account.id),
        timestamp_min: first * HOUR_NS,
        timestamp_max: Some((hour * HOUR_NS).saturating_sub(1)),
        ..TransferFilter::default()
    };
    let options = QueryOptions {
        page_size: 1_000,
        consistency: Consistency::Stale,
        ..QueryOptions::default()
    };
    let period = Period::Of(Duration::from_secs(3_600));
    let rows = client
        .sum_transfers(&filter, true, period, &options)
        .await?;
    Ok(by_hour(&rows, pool.holds, unit, hour))
}

fn by_hour(rows: &[SumRow], holds: Holds, unit: u64, hour: u64) -> Vec<i128> {
    let Some(begin) = rows.first().map(|row| row.period_start / HOUR_NS) else {
        return Vec::new();
    };
    let hours = usize::try_from(hour.saturating_sub(begin)).unwrap_or(0);
    let mut flows = vec![0_i128; hours.min(PAST_H as usize + 1)];
    for row in rows.iter().filter(|row| row.code != MOVES_CODE) {
        let at = usize::try_from(row.period_start / HOUR_NS - begin).unwrap_or(usize::MAX);
        let amount = |amount: u128| {
            i128::try_from(amount / u128::from(unit.max(1))).unwrap_or(i128::MAX / 2)
        };
        let (debits, credits) = (amount(row.debits_posted), amount(row.credits_posted));
        if let Some(flow) = flows.get_mut(at) {
            *flow = flow.saturating_add(match holds {
                Holds::Debits => credits - debits,
                Holds::Credits => debits - credits,
            });
        }
    }
    flows
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hours_without_transfers_are_zero_and_the_present_one_is_left_out() {
        let row = |hour: u64, debits, credits| SumRow {
            period_start: hour * HOUR_NS,
            debits_posted: debits,
            credits_posted: credits,
            ..SumRow::default()
        };
        let rows = [row(100, 500, 0), row(102, 100, 900), row(104, 7, 7)];
        assert_eq!(by_hour(&rows, Holds::Debits, 100, 104), [-5, 0, 8, 0]);
        assert_eq!(by_hour(&rows, Holds::Credits, 100, 103), [5, 0, -8]);
        assert!(by_hour(&[], Holds::Debits, 1, 9).is_empty());
        // Codes of an hour add up, and what the treasury brought is no flow.
        let mut rows = [row(7, 0, 300), row(7, 0, 400), row(7, 700, 0)];
        (rows[0].code, rows[1].code, rows[2].code) = (1, 2, MOVES_CODE);
        assert_eq!(by_hour(&rows, Holds::Debits, 100, 8), [7]);
    }
}
