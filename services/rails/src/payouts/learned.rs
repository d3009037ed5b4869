//! What routers have learned stands in the ledger: a new worker goes on with it, and whoever asks about rails hears what workers know.

use farthing_client::document::{DOCUMENT_BYTES_MAX, Document};
use farthing_client::{Client, Error};

use super::chooser::Chooser;
use super::directory::DIRECTORY_NAMESPACE;
use crate::route::State;

const NAME: &str = "router";

/// What was learned; `None` before anything was, or from another version.
///
/// # Errors
/// See [`Error`].
pub async fn learned(client: &Client) -> Result<Option<State>, Error> {
    let found = Document::read(client, DIRECTORY_NAMESPACE, NAME).await?;
    let content = found.content;
    Ok(content.and_then(|content| serde_json::from_slice(&content).ok()))
}

/// Has a chooser that was not asked yet go on with what others have learned.
pub(super) async fn take_over(client: &Client, chooser: &dyn Chooser) -> Result<(), Error> {
    if let Some(known) = learned(client).await? {
        chooser.take_over(known);
    }
    Ok(())
}

/// Writes down what a chooser has learned. Of several workers the last one counts: each has begun with what the others knew.
pub(crate) async fn keep(client: &Client, chooser: &dyn Chooser) -> Result<(), Error> {
    let state = chooser.learned();
    let content = state.and_then(|state| serde_json::to_vec(&state).ok());
    let Some(content) = content.filter(|content| content.len() <= DOCUMENT_BYTES_MAX) else {
        return Ok(());
    };
    let mut document = Document::read(client, DIRECTORY_NAMESPACE, NAME).await?;
    if document.content.as_ref() != Some(&content) {
        document.write(client, &content).await?;
    }
    Ok(())
}
