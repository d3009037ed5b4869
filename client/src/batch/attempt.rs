//! Sends a request, again and again with the same ids, until it is answered or every
//! caller has given up.

use std::sync::Arc;

use futures::FutureExt;
use futures::future::{BoxFuture, join};
use tokio::time::{Instant, sleep, timeout_at};

use super::Load;
use super::call::Call;
use crate::transport::backoff::Backoff;
use crate::transport::failure::Failure;
use crate::transport::router::Router;

/// Carries calls that travel together to their end.
pub(crate) async fn run<L: Load>(router: Arc<Router>, mut calls: Vec<Call<L>>) {
    let mut backoff = Backoff::new(&router.config);
    for attempt in 1.. {
        let now = Instant::now();
        calls.retain(|call| call.is_live(now));
        let Some(deadline) = calls.iter().map(|call| call.deadline).max() else {
            return;
        };
        let failure = match once::<L>(&router, &mut calls, deadline).await {
            Ok(answers) => {
                for (call, answer) in calls.into_iter().zip(answers) {
                    call.deliver(answer);
                }
                return;
            }
            Err(failure) => failure,
        };
        tracing::debug!(attempt, calls = calls.len(), %failure, "an attempt failed");
        if failure.is_archived() {
            return isolate_archived(router, calls, failure).await;
        }
        for call in &calls {
            call.failed(&failure);
        }
        if calls.len() > 1 && failure.may_be_for_one() {
            let second = calls.split_off(calls.len() / 2);
            return apart(router, calls, second).await;
        }
        if failure.is_for_new_work() {
            router.note_full();
            let (ending, new): (Vec<_>, Vec<_>) =
                calls.into_iter().partition(|call| L::only_ends(&call.part));
            if !ending.is_empty() && !new.is_empty() {
                return apart(router, ending, new).await;
            }
            calls = if new.is_empty() { ending } else { new };
        }
        if !failure.is_retryable() || attempt >= router.config.attempts_max {
            break;
        }
        let wait = backoff.next(failure.retry_after());
        let until = Instant::now() + wait;
        // Who cannot be tried again in time is told now.
        for call in calls.extract_if(.., |call| call.must_not_repeat() || call.deadline <= until) {
            call.give_up();
        }
        if calls.is_empty() {
            return;
        }
        sleep(wait).await;
    }
    for call in calls {
        call.give_up();
    }
}

/// Gives the error only to a call that gets it alone. Any other would take it as proof that its own id was applied.
async fn isolate_archived<L: Load>(router: Arc<Router>, mut calls: Vec<Call<L>>, failure: Failure) {
    if calls.len() <= 1 {
        if let Some(call) = calls.pop() {
            call.refuse(failure.into_error());
        }
        return;
    }
    let lost = Failure::Lost {
        address: "the leader".to_owned(),
        message: "a call in the same request met archived history".to_owned(),
    };
    for call in &calls {
        call.failed(&lost);
    }
    let second = calls.split_off(calls.len() / 2);
    apart(router, calls, second).await;
}

/// Carries calls on in two parts, so that a refusal finds those that it is for. Boxed, because a part may part again.
fn apart<L: Load>(
    router: Arc<Router>,
    first: Vec<Call<L>>,
    second: Vec<Call<L>>,
) -> BoxFuture<'static, ()> {
    let halves = join(run(Arc::clone(&router), first), run(router, second));
    halves.map(|_| ()).boxed()
}

/// One attempt: the leader, a request, its answers. Calls that have ended by the time of
/// sending are dropped: their callers were told that nothing happened, or have gone.
async fn once<L: Load>(
    router: &Arc<Router>,
    calls: &mut Vec<Call<L>>,
    deadline: Instant,
) -> Result<Vec<L::Answer>, Failure> {
    let node = timeout_at(deadline, router.leader())
        .await
        .unwrap_or_else(|_| {
            Err(Failure::NotSent {
                message: "timed out looking for the leader".to_owned(),
            })
        })?;
    let now = Instant::now();
    calls.retain(|call| call.begin(now));
    if calls.is_empty() {
        return Ok(Vec::new());
    }
    let parts: Vec<&L::Part> = calls.iter().map(|call| &*call.part).collect();
    let request = L::request(&parts, deadline.saturating_duration_since(now));
    let until = deadline.min(now + router.config.attempt_timeout);
    let sent = crate::trace::merged(
        calls.iter().filter_map(|call| call.trace.as_ref()),
        L::send(&node, request),
    );
    let result = match timeout_at(until, sent).await {
        Ok(Ok(reply)) => L::answers(&parts, reply).map_err(|message| Failure::Rejected {
            address: node.address.clone(),
            message,
        }),
        Ok(Err(failure)) => Err(failure),
        Err(_) => Err(Failure::Lost {
            address: node.address.clone(),
            message: format!("timed out after {:?}", until.saturating_duration_since(now)),
        }),
    };
    if let Err(failure) = &result {
        router.leave(&node, failure);
    }
    result
}
