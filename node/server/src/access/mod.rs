//! Who may do what: every call passes here before its service sees it, and every message of a stream again.
//!
//! Rights come from roles in the state's records ([`farthing_proto::access`]), so that all nodes go by the same ones. Nobody
//! has any but by a role, except `client/admin`, who has all of them and gives them to others. On a listener that speaks
//! plaintext nobody can say who calls, and everybody may do everything: it was asked for aloud.

mod api_keys;
mod changes;
mod contents;
mod control;
mod cursors;
mod earlier;
mod gate;
mod holds;
mod known;
mod payees;
mod refunds;
mod reservations;
mod rights;
mod rules;
#[cfg(test)]
mod tests;
mod trail;
mod withheld;

use std::sync::Arc;
use std::time::{Duration, Instant};

use farthing_proto::error::{Reason, Refused};
use farthing_tls::Principal;
use tonic::Request;

pub(super) use self::changes::{check_key_spaces, check_roles};
pub(super) use self::contents::{
    CURSORS, listing as refusal_of_listing, lookup as refusal_of_record, namespaces,
    refusal as refusal_of, visible_account, visible_transfer, written,
};
pub(super) use self::gate::Gate;
pub(super) use self::known::Known;
pub(super) use self::payees::may_read as may_read_payee_record;
pub(super) use self::reservations::ServiceAccounts;
pub(super) use self::rights::{AccountEdit, Rights};
pub use self::rules::needed;
pub(super) use self::trail::{Trail, keep_written};
use super::context::Context;
use crate::listener::Caller;

/// The client who has every right and cannot lose it but with its certificate: somebody must give the first role.
const FIRST: &str = "admin";
/// Longest wait for the records that say what somebody may do.
const READ_MAX: Duration = Duration::from_secs(2);

/// Who makes a call.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Who {
    /// This node itself.
    Own,
    /// Somebody, over plaintext.
    Anybody,
    /// Whom the certificate names.
    Known(Arc<Principal>),
}

/// Who makes a call, and what that one may do. A request carries it as an extension.
#[derive(Clone)]
pub(super) struct Access {
    context: Context,
    who: Who,
    /// As in `farthing.v1.Admin/Snapshot`.
    call: &'static str,
    /// The caller's own trace.
    parent: Option<Arc<str>>,
    /// False if the client declined it, and for a call that was forwarded already.
    may_forward: bool,
    /// Replaces the certificate as the identity of the call.
    api_key: Option<Arc<str>>,
    /// The key was checked for this one request, which ends soon.
    is_key_checked: bool,
}

impl Access {
    fn new<B>(context: Context, request: &http::Request<B>, call: &'static str) -> Self {
        let (extensions, headers) = (request.extensions(), request.headers());
        let forwarded = extensions.get::<super::forward::Forwarded>();
        let principal = match forwarded {
            Some(forwarded) => forwarded.0.as_ref(),
            None => extensions
                .get::<Caller>()
                .and_then(Caller::identity)
                .map(|it| &it.principal),
        };
        Self {
            context,
            who: principal.map_or(Who::Anybody, |it| Who::Known(Arc::new(it.clone()))),
            call,
            parent: headers
                .get("traceparent")
                .and_then(|it| it.to_str().ok())
                .map(Arc::from),
            api_key: headers
                .get(farthing_proto::api_key::METADATA)
                .map(|it| it.to_str().unwrap_or_default().into()),
            is_key_checked: false,
            may_forward: forwarded.is_none()
                && !headers.contains_key(farthing_proto::metadata::NO_FORWARD),
        }
    }

    pub(super) fn may_forward(&self) -> bool {
        self.may_forward
    }

    /// This node's own.
    pub(super) fn own(context: &Context) -> Self {
        Self {
            context: context.clone(),
            who: Who::Own,
            call: "",
            parent: None,
            may_forward: false,
            api_key: None,
            is_key_checked: false,
        }
    }

    /// That of a request, which [`Gate`] has let pass.
    ///
    /// # Errors
    /// When it did not come through the gate, which is a mistake of ours and gives no rights.
    pub(super) fn of<T>(request: &Request<T>) -> Result<Self, Refused> {
        let access = request.extensions().get::<Self>().cloned();
        access.ok_or_else(|| Refused::new(Reason::Internal, "the caller is not authenticated"))
    }

    /// The call, for people.
    pub(super) fn call(&self) -> &'static str {
        self.call
    }

    /// The trace that the caller is in, as it says.
    pub(super) fn parent(&self) -> Option<&str> {
        self.parent.as_deref()
    }

    /// Who calls, as the log has it; empty when nobody knows.
    pub(super) fn principal(&self) -> String {
        match &self.who {
            Who::Own | Who::Anybody => String::new(),
            Who::Known(principal) => principal.to_string(),
        }
    }

    /// What the caller may do, as this node knows it.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub(super) async fn rights(&self) -> Result<Arc<Rights>, Refused> {
        self.read(false).await
    }

    async fn read(&self, newest: bool) -> Result<Arc<Rights>, Refused> {
        // Revoking a key also ends its streams.
        if self.has_api_key() && !self.is_key_checked {
            Box::pin(self.key_owner()).await?;
        }
        match &self.who {
            Who::Known(principal) if **principal != Principal::Client(FIRST.to_owned()) => {
                let until = Instant::now() + READ_MAX;
                let known = self.context.known();
                known.rights(&self.context, principal, newest, until).await
            }
            _ => Ok(self.context.known().all()),
        }
    }

    /// The newest permissions of another client. `None` if that is no client's name.
    pub(super) async fn rights_of(&self, client: &str) -> Result<Option<Arc<Rights>>, Refused> {
        let Ok(principal) = client.parse() else {
            return Ok(None);
        };
        let (known, until) = (self.context.known(), Instant::now() + READ_MAX);
        let rights = known.rights(&self.context, &principal, true, until);
        rights.await.map(Some)
    }

    /// Like [`Access::rights`], but it does not miss a first role that this node has yet to apply.
    pub(super) async fn assigned_rights(&self) -> Result<Arc<Rights>, Refused> {
        match self.rights().await? {
            rights if rights.everything || rights.is_assigned => Ok(rights),
            _ => self.read(true).await,
        }
    }

    /// Whether this node itself does it.
    pub(super) fn is_own(&self) -> bool {
        self.who == Who::Own
    }

    /// Leaves word in the log that the caller was let do something to the cluster itself.
    pub(super) fn note_allowed(&self, about: &str) {
        if let Who::Known(principal) = &self.who {
            let trail = self.context.trail();
            trail.note(principal.to_string(), self.call, true, about);
        }
    }

    /// Takes items from what the caller may send in a second.
    ///
    /// # Errors
    /// `OVERLOADED`, with the time to wait.
    pub(super) fn pay(&self, items: usize) -> Result<(), Refused> {
        let Who::Known(principal) = &self.who else {
            return Ok(());
        };
        self.context.known().take(principal, items).map_err(|wait| {
            let message = format!("{principal} exceeded its rate limit of items per second");
            Refused::new(Reason::Overloaded, message).with_retry_after(wait)
        })
    }

    /// Counts the rows of a page, which later requests pay for. The request itself has paid for one.
    pub(super) fn charge(&self, rows: usize) {
        if let Who::Known(principal) = &self.who {
            self.context
                .known()
                .charge(principal, rows.saturating_sub(1));
        }
    }

    /// Lets pass what the caller's rights allow. Before anybody is refused the newest rights are asked for: this node may not
    /// have heard yet of a role that was given.
    ///
    /// # Errors
    /// `PERMISSION_DENIED` with the words of `denied`, or why the state cannot be read.
    pub(super) async fn require(
        &self,
        denied: impl Fn(&Rights) -> Option<String>,
    ) -> Result<Arc<Rights>, Refused> {
        let rights = self.rights().await?;
        if denied(&rights).is_none() {
            return Ok(rights);
        }
        let rights = self.read(true).await?;
        match denied(&rights) {
            None => Ok(rights),
            Some(why) => Err(self.deny(&why)),
        }
    }

    /// Records a denial in the audit trail, and returns it.
    pub(super) fn deny(&self, why: &str) -> Refused {
        let who = self.principal();
        tracing::info!(target: "audit", who, call = self.call, why, "denied");
        self.context
            .trail()
            .note(who.clone(), self.call, false, why);
        Refused::new(
            Reason::PermissionDenied,
            format!("permission denied for {who}: {why}; ask for a role that allows it"),
        )
    }
}
