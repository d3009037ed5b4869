use farthing_client::events::{Cursor, Event, EventsOptions, SaveEvery};
use farthing_client::{Client, Error};

async fn follow(client: &Client, mut handle: impl FnMut(Event)) -> Result<(), Error> {
    let cursor = Cursor::open(client, "receipts").await?;
    let options = EventsOptions {
        from: cursor.next_sequence(),
        ..EventsOptions::default()
    };
    let mut events = client
        .events(options)
        .save_every(cursor, SaveEvery::default());
    // Requesting a batch acknowledges the previous one.
    while let Some(batch) = events.next().await? {
        batch.events.into_iter().for_each(&mut handle);
    }
    Ok(())
}
