"""What a failed attempt means: whether to retry, and whether it may have been applied."""

from __future__ import annotations

import copy
from typing import Any

import grpc
from google.rpc import error_details_pb2, status_pb2  # type: ignore[import-untyped]

from . import errors
from ._proto import common_pb2

_RETRYABLE = {
    "NOT_LEADER",
    "NO_LEADER",
    "OVERLOADED",
    "OUTCOME_UNKNOWN",
    "SHUTTING_DOWN",
    "STARTING",
    "INDEX_NOT_REACHED",
    "LEADER_TRANSFER_FAILED",
    "MEMBERS_CHANGING",
    "MEMBER_BEHIND",
    "DISK_FULL",
    "NODE_SUSPECT",
}
# Reasons after which the request was certainly not applied. One of a newer node is never taken for that.
_NOTHING_HAPPENED = (_RETRYABLE - {"OUTCOME_UNKNOWN"}) | {
    "DEADLINE",
    "TOO_LARGE",
    "INVALID_FIELD",
    "CLUSTER_ID_MISMATCH",
    "HISTORY_MISMATCH",
    "DIGEST_NOT_KEPT",
    "LOG_NOT_KEPT",
    "NODE_UNKNOWN",
    "MEMBERS_UNSAFE",
    "UNSUPPORTED",
    "UNAUTHENTICATED",
    "PERMISSION_DENIED",
}
# A retry gets these again. The other items of a plain request were processed, so they leave a write in doubt.
ARCHIVE_REASONS = {"ARCHIVED", "ORIGINAL_ARCHIVED", "KEY_EXPIRED"}
# What passes by itself is no refusal.
_PASSES = {
    "DEADLINE": errors.DeadlineExceeded,
    "NOT_LEADER": errors.NotReachable,
    "NO_LEADER": errors.NotReachable,
    "SHUTTING_DOWN": errors.NotReachable,
    "STARTING": errors.NotReachable,
}
# An overloaded leader, or one without room, is still the leader.
_STAYS = {"OVERLOADED", "DISK_FULL", "INDEX_NOT_REACHED", "DEADLINE", "INVALID_FIELD", "PERMISSION_DENIED", "TOO_LARGE"}
# gRPC reports only in words that a call never had a connection. Other wording counts as possibly sent, which is safe.
_UNSENT = ("failed to connect to all addresses", "DNS resolution failed", "errors resolving")


class Failure(Exception):
    """Why one attempt has no answer."""

    def __init__(
        self,
        error: errors.FarthingError,
        *,
        retryable: bool,
        nothing_happened: bool,
        leaves: bool,
        retry_after_s: float = 0.0,
        leader: str = "",
    ) -> None:
        super().__init__(str(error))
        self.error = error
        self.retryable = retryable
        self.nothing_happened = nothing_happened
        self.leaves = leaves
        self.retry_after_s = retry_after_s
        self.leader = leader

    def copy(self) -> Failure:
        """Callers that shared an attempt each raise a copy, because raising changes an exception."""
        return Failure(**{**vars(self), "error": copy.copy(self.error)})


def unsent(error: errors.FarthingError, *, retryable: bool = True) -> Failure:
    """An attempt that never left the client."""
    return Failure(error, retryable=retryable, nothing_happened=True, leaves=False)


def lost(message: str) -> Failure:
    """An attempt that was sent and has no usable response."""
    return Failure(errors.NotReachable(message), retryable=True, nothing_happened=False, leaves=True)


def _refused(
    address: str, reason: str, message: str, violations: list[errors.FieldViolation], retry_after_s: float, leader: str
) -> Failure:
    if reason == "CLUSTER_ID_MISMATCH":
        mismatch = errors.ClusterMismatch(f"{address}: {message}")
        return Failure(mismatch, retryable=False, nothing_happened=True, leaves=True)
    passes = _PASSES.get(reason)
    kind = errors.Overloaded if reason == "OVERLOADED" else errors.Refused
    return Failure(
        passes(f"{address}: {message}") if passes else kind(reason, message, violations),
        retryable=reason in _RETRYABLE,
        nothing_happened=reason in _NOTHING_HAPPENED,
        leaves=reason not in _STAYS and reason not in ARCHIVE_REASONS,
        retry_after_s=retry_after_s,
        leader=leader,
    )


def refusal_of(address: str, refusal: common_pb2.Refusal) -> Failure:
    """What the refusal of one request on a stream means."""
    violations = [errors.FieldViolation(it.field, it.description) for it in refusal.violations]
    retry_after_s = refusal.retry_after_ms / 1000
    return _refused(address, refusal.reason, refusal.message, violations, retry_after_s, refusal.leader_address)


def failure_of(address: str, error: grpc.RpcError) -> Failure:
    """What a gRPC status means. Without Farthing's own details it says nothing of what the server did."""
    refused = _details(error)
    if refused is not None:
        return _refused(address, *refused)
    code = error.code()
    message = f"{address}: {code.name}: {error.details()}"
    final = {
        grpc.StatusCode.INVALID_ARGUMENT,
        grpc.StatusCode.NOT_FOUND,
        grpc.StatusCode.PERMISSION_DENIED,
        grpc.StatusCode.UNAUTHENTICATED,
        grpc.StatusCode.FAILED_PRECONDITION,
        grpc.StatusCode.OUT_OF_RANGE,
        grpc.StatusCode.UNIMPLEMENTED,
    }
    if code in final:
        refusal = errors.Refused(code.name, message)
        return Failure(refusal, retryable=False, nothing_happened=False, leaves=True)
    never_sent = code == grpc.StatusCode.UNAVAILABLE and (error.details() or "").startswith(_UNSENT)
    return Failure(errors.NotReachable(message), retryable=True, nothing_happened=never_sent, leaves=True)


def _details(error: grpc.RpcError) -> tuple[str, str, list[errors.FieldViolation], float, str] | None:
    trailing: Any = error.trailing_metadata()
    raw = dict(trailing or ()).get("grpc-status-details-bin")
    if raw is None:
        return None
    status = status_pb2.Status.FromString(raw)
    info, bad, retry = error_details_pb2.ErrorInfo(), error_details_pb2.BadRequest(), error_details_pb2.RetryInfo()
    for detail in status.details:
        for message in (info, bad, retry):
            if detail.Is(message.DESCRIPTOR):
                detail.Unpack(message)
    if info.domain != "farthing":
        return None
    violations = [errors.FieldViolation(it.field, it.description) for it in bad.field_violations]
    retry_after_s = retry.retry_delay.seconds + retry.retry_delay.nanos / 1e9
    return info.reason, status.message, violations, retry_after_s, info.metadata.get("leader", "")
