"""The errors of a call.

Declined means that the ledger decided, and the key keeps that result. Refused means that the request was invalid or not
permitted, and its key is unused. Only after UnknownOutcome, Archived or Unsettled may money have moved.

A batch call does not raise for a declined item. It returns that item's status.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from decimal import Decimal

    from .billing import Share, SpendingLimit, TransactionResult
    from .payments import PaymentView


class FarthingError(Exception):
    """Whatever goes wrong with a call."""


class UnknownOutcome(FarthingError):
    """The call may have been applied, may still be, or not: no answer came in time.

    Send the same items again, with the same ids or keys. What was applied is not applied twice.
    """

    reason: str | None = None
    """``ORIGINAL_ARCHIVED`` if a plain transfer ends an archived hold, so that a retry gets the same error."""

    def __init__(self, ids: list[int], cause: str, keys: list[str] | None = None) -> None:
        # Every argument: an error that cannot be read again hangs a pool of processes.
        super().__init__(ids, cause)
        self.ids = ids
        """Ids of the items."""
        self.keys = keys or []
        """In a billing call: the idempotency keys, or the names of new accounts."""

    def __str__(self) -> str:
        if self.reason:
            return str(self.args[1])
        advice = f": retry with the same {'keys' if self.keys else 'ids'}" if self.keys or self.ids else ""
        return f"the outcome is unknown ({self.args[1]}){advice}"


class Archived(FarthingError):
    """An earlier request applied this key or id, and its result is archived.

    Treat it as done: do not retry, and never send it under a new key or id.
    The other transfers of a plain batch were processed.
    """

    reason: str = "ARCHIVED"


class DeadlineExceeded(FarthingError):
    """The deadline passed; nothing was applied."""


class NotReachable(FarthingError):
    """No node, or no leader, could be reached; nothing was applied."""


class IdentityUnusable(FarthingError):
    """The client's certificate, its key or what it trusts cannot be used; nothing was sent."""


class ClusterMismatch(FarthingError):
    """An endpoint belongs to another cluster; nothing was applied."""


@dataclass(frozen=True)
class FieldViolation:
    """A field of a request that cannot be read."""

    field: str
    """Path such as ``transfers[3].amount``."""
    description: str
    """What is wrong with it, in words."""


class Refused(FarthingError):
    """The request was invalid or not permitted. Nothing was applied, and the call used no key.

    A keyed write that names a missing or closed account is invalid.
    As the ``refusal`` of a result, the reason ``ARCHIVED`` means that an earlier call applied the key.
    With ``KEY_EXPIRED``, an earlier call may have applied the dated key: check the archive before you use a new one.
    """

    def __init__(self, reason: str, message: str, violations: list[FieldViolation] | None = None) -> None:
        super().__init__(reason, message, violations)
        self.reason = reason
        """Stable text for programs, such as ``PERMISSION_DENIED``, ``LEDGER_UNKNOWN`` or ``LEDGER_AMBIGUOUS``."""
        self.violations = violations or []
        """Refused fields, when the reason is ``INVALID_FIELD``."""

    def __str__(self) -> str:
        fields = "".join(f"; {it.field}: {it.description}" for it in self.violations)
        return f"{self.args[1]} [{self.reason}]{fields}"


class Overloaded(Refused):
    """The cluster, a rate limit or the client's queue had no capacity within the deadline; nothing was applied."""


class Closed(FarthingError):
    """The client was closed during the call; nothing was applied."""


class Forked(FarthingError):
    """The process was forked during a call, which grpcio before 1.80 does not survive; nothing was sent."""


class Declined(FarthingError):
    """The ledger declined a keyed write.

    No money moved. The key keeps this result, so another attempt needs a new key.
    """

    result: TransactionResult | None = None
    """For a transaction or a wallet change: its result, with ``balances`` and ``exceeded_limit``."""
    exceeded_limit: SpendingLimit | None = None
    """For a transaction or a stream change: the limit that caused ``exceeds_credits``, if one did."""
    cause: str = ""
    """For a transaction: ``funds``, ``unusable_credit``, ``limit``, ``freeze``, ``closure`` or empty."""

    def __init__(self, status: str, failed_leg: int | None) -> None:
        super().__init__(status, failed_leg)
        self.status = status
        """Such as ``exceeds_credits`` or ``key_conflict``."""
        self.failed_leg = failed_leg

    def __str__(self) -> str:
        text = f"{self.status} ({self.cause})" if self.cause else self.status
        return text if self.failed_leg is None else f"leg {self.failed_leg}: {text}"


class KeyConflict(Declined):
    """The key was used with other content. That first use may have paid, so look it up instead of using a new key."""


class AlreadyMetered(FarthingError):
    """Another attempt has used the key of this call, so the work did not run."""

    def __init__(self, key: str, payment: PaymentView | None) -> None:
        super().__init__(key, payment)
        self.key = key
        self.payment = payment
        """What became of that attempt. None if the lookup failed, or the key is not that of a payment."""

    def __str__(self) -> str:
        status = f", and its payment is {self.payment.status}" if self.payment else ""
        return f"another attempt has used the key {self.key!r}{status}"


class Unsettled(FarthingError):
    """The cost of a call may not be booked. Keep these fields, and pass them to ``settle_call``."""

    def __init__(
        self, key: str, cost: Decimal, shares: Sequence[Share], quantities: Mapping[str, int], cause: Exception
    ) -> None:
        super().__init__(key, cost, shares, quantities, cause)
        self.key = key
        self.cost = cost
        self.shares = shares
        self.quantities = quantities
        self.cause = cause
        """The error of the settlement, such as NotReachable, UnknownOutcome, Refused or Declined."""

    def __str__(self) -> str:
        return f"the call {self.key!r} was not settled at {self.cost:f}: {self.cause}"


def declined(status: str, failed_leg: int | None = None) -> Declined:
    """The exception for a decline with this status."""
    return (KeyConflict if status == "key_conflict" else Declined)(status, failed_leg)
