//! Questions beside the transfers: an account's newest transfers, linearizable, so many times a second.

use std::sync::Arc;
use std::time::{Duration, Instant};

use farthing_client::queries::QueryOptions;
use farthing_client::{Client, Order, TransferFilter};
use farthing_ledger::AccountId;
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, mpsc, watch};

use super::accounts::Accounts;
use super::call::PATIENCE;
use crate::connect::patiently;
use crate::failure::{Code, Failure};
use crate::latency::Latencies;

/// Rows of one answer.
const ROWS: u32 = 100;
/// Questions under way at once; when as many are, the next one is late, and its latency counts that.
const UNDER_WAY_MAX: usize = 64;

/// What was answered.
#[derive(Debug, Default)]
pub(super) struct Answered {
    pub(super) latencies: Latencies,
    pub(super) rows: u64,
}

/// Asks `rate` questions a second about random accounts until told to stop.
pub(super) async fn ask(
    client: Client,
    accounts: Accounts,
    rate: u64,
    seed: u64,
    stop: watch::Receiver<bool>,
) -> Result<Answered, Failure> {
    let (answers, mut answered) = mpsc::channel(UNDER_WAY_MAX);
    let runtime = Handle::current();
    // A thread of its own: timers of the runtime are a millisecond late.
    let clock = tokio::task::spawn_blocking(move || {
        let mut rng = StdRng::seed_from_u64(seed);
        let room = Arc::new(Semaphore::new(UNDER_WAY_MAX));
        let begun = Instant::now();
        for number in 0_u64.. {
            // Anywhere in its interval: in step with batches, all questions of a run would meet the same moment of a batch's way.
            let place = number as f64 + rng.random::<f64>();
            let due = begun + Duration::from_secs_f64(place / rate as f64);
            std::thread::sleep(due.saturating_duration_since(Instant::now()));
            let permit = runtime.block_on(Arc::clone(&room).acquire_owned());
            // Nobody listens any more after a question that failed.
            if *stop.borrow() || answers.is_closed() {
                break;
            }
            let account = accounts.choose(&mut rng);
            let (client, answers) = (client.clone(), answers.clone());
            runtime.spawn(async move {
                let answer = one(&client, account, due).await;
                let _ = answers.send(answer).await;
                drop(permit);
            });
        }
    });
    let mut all = Answered::default();
    while let Some(answer) = answered.recv().await {
        let (latency, rows) = answer?;
        all.latencies.record(latency);
        all.rows += rows;
    }
    clock
        .await
        .map_err(|error| Failure::new(Code::Internal, "the timer failed").because(error))?;
    Ok(all)
}

async fn one(
    client: &Client,
    account: AccountId,
    due: Instant,
) -> Result<(Duration, u64), Failure> {
    let filter = TransferFilter {
        account_id: Some(account),
        ..TransferFilter::default()
    };
    let options = QueryOptions {
        order: Order::Reversed,
        page_size: ROWS,
        ..QueryOptions::default()
    };
    // As patient as transfers are: a time without a leader belongs into the figures, and a run that fails has none.
    let ask = || client.list_transfers_page(&filter, &options, "");
    let page = patiently(PATIENCE, |_| {}, ask).await?;
    Ok((due.elapsed(), page.rows.len() as u64))
}
