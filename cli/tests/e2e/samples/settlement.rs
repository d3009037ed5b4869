use farthing_client::events::EventFilter;
use farthing_client::settlement::{Decision, SettlementWorker};
use farthing_client::{Client, Error};

async fn settle(client: &Client, shutdown: impl Future<Output = ()>) -> Result<(), Error> {
    let worker = SettlementWorker::builder(client, "cards")
        .filter(EventFilter {
            code: Some(50),
            ..EventFilter::default()
        })
        .build(|pending| async move {
            // Call the bank here, with pending.transfer.id as the idempotency key.
            Ok(match pending.transfer.amount {
                0..=10_000 => Decision::Post,
                _ => Decision::Void,
            })
        })?;
    worker.run(shutdown).await?;
    Ok(())
}
