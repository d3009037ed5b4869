//! Who has signed in, and which pages their role can open.
//!
//! The nodes do not list a caller's permissions, so the console tries a read that needs each.

use std::sync::Arc;

use farthing_client::{Client, Error, Reason, RecordKey, format_id};
use farthing_rails::workflow::workflow_key;

/// A reserved namespace that no service uses. Reading its records needs `operate`.
const OPERATOR_NAMESPACE: u32 = 999;

tokio::task_local! {
    /// The viewer of the current request in team mode. It only shapes the header, and grants nothing.
    pub(super) static VIEWER: Arc<Viewer>;
}

/// A person's principal, and their permissions when they signed in.
pub(super) struct Viewer {
    pub(super) principal: String,
    pub(super) may_operate: bool,
    pub(super) may_settle: bool,
    pub(super) may_follow: bool,
}

impl Viewer {
    pub(super) async fn read(client: &Client, principal: String) -> Self {
        let payout = Vec::from_iter(workflow_key(1));
        Self {
            principal,
            may_operate: !is_denied(&check_operate(client).await),
            may_settle: !is_denied(&client.lookup_records(&payout).await),
            may_follow: !is_denied(&client.checkpoint().await),
        }
    }

    /// `None` in single-user mode, and before sign-in.
    pub(super) fn current() -> Option<Arc<Self>> {
        VIEWER.try_with(Arc::clone).ok()
    }
}

pub(super) fn is_denied<T>(result: &Result<T, Error>) -> bool {
    result
        .as_ref()
        .is_err_and(|error| error.reason() == Some(Reason::PermissionDenied))
}

/// Succeeds if the client's key is valid and may read any account at all.
pub(super) async fn check_read(client: &Client) -> Result<(), Error> {
    client.billing().account(&format_id(1)).await.map(drop)
}

/// Succeeds if the client has `operate`.
pub(super) async fn check_operate(client: &Client) -> Result<(), Error> {
    let key = RecordKey::new(OPERATOR_NAMESPACE, b"console").expect("the key is a valid constant");
    client.lookup_records(&[key]).await.map(drop)
}
