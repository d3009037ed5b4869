"""A payment: a charge or a hold with its settlement, shares and refunds. Times are in ns."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from decimal import Decimal

from . import _billing_wire as wire
from ._core import Core
from ._proto import books_pb2 as pb
from .billing import ByKey
from .errors import Refused
from .ids import Id
from .lookups import DeclineView


@dataclass(frozen=True)
class PaymentShare:
    """What one recipient got from a payment."""

    account_id: int
    account_name: str
    amount: Decimal
    refunded: Decimal
    """What refunds have taken back."""


@dataclass(frozen=True)
class PaymentStep:
    """One entry of a payment's timeline."""

    kind: str
    """``held``, ``charged``, ``voided``, ``expired``, ``refunded`` or ``declined``."""
    timestamp: int
    amount: Decimal
    transfer_id: int | None
    """None for an expiry or a decline."""
    key: str
    client: str
    description: str


@dataclass(frozen=True)
class PaymentView:
    """A charge or a hold, with all that followed it."""

    id: int
    """That of the charge or the hold. ``Leg.refund`` takes it."""
    status: str
    """``held``, ``paid``, ``partly_refunded``, ``refunded``, ``voided``, ``expired`` or ``declined``."""
    key: str
    """That of its first step. Shown within the key space and with ``support``, as is the client."""
    client: str
    description: str
    metadata: dict[str, str]
    payer_id: int | None
    payer_name: str
    payee_id: int | None
    payee_name: str
    currency: str
    held: Decimal
    """What its hold reserved, also after the hold has ended."""
    charged: Decimal
    """What was collected, before refunds. It includes ``paid_by_credit``, ``shared`` and ``debt``."""
    paid_by_credit: Decimal
    shared: Decimal
    refunded: Decimal
    shortfall: Decimal
    """The part of the cost that could not be collected."""
    debt: Decimal
    shares: list[PaymentShare]
    """Those whose payee or recipient the caller may read."""
    timeline: list[PaymentStep]
    """Oldest first, with at most 1,000 refunds."""
    decline: DeclineView | None
    quantities: dict[str, int] = field(default_factory=dict)
    """Those of its charge or settlement, as is the time of use."""
    used_at: int | None = None
    spenders: Sequence[str] = ()


class PaymentCalls(Core):
    async def get_payment(
        self, reference: Id | str | ByKey, *, client: str = "", deadline_s: float | None = None
    ) -> PaymentView | None:
        """The payment that has this id or key in any of its steps; None if the caller sees none.

        A key is searched as by ``find_by_key``, which explains ``client``. Raises Refused if it has several payments.
        """
        request = pb.FindTransactionsRequest(client=client)
        if not isinstance(reference, ByKey):
            request.id = wire.reference(reference)
        elif reference.index is None:
            request.key = reference.key
        else:
            raise ValueError("get_payment takes no index; pass the id of one of the payment's transfers")
        reply = await self._read("Books/FindPayments", request, pb.FoundPayments, self._until(deadline_s))
        if len(reply.payments) > 1:
            found = ", ".join(payment.id for payment in reply.payments)
            raise Refused("INVALID_FIELD", f"the key {request.key!r} has several payments; pass one id of {found}")
        return wire.view(PaymentView, reply.payments[0]) if reply.payments else None
