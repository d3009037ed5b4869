"""Pays at an edge, or at the ledger when the edge cannot. See docs/services/edge.md."""

from __future__ import annotations

import contextlib
import hashlib
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import Any, Literal, TypeVar

from . import _packed, errors, ids
from ._channels import host_and_port
from ._failure import lost
from ._ledger import LedgerCalls
from ._proto import edge_pb2
from ._records import RecordCalls
from ._retries import Unknown
from .types import Outcome, Transfer, TransferFlag

T = TypeVar("T")

_ANSWERS = {number: name.removeprefix("ANSWER_").lower() for name, number in edge_pb2.Answer.items() if number}
_FALLS_BACK = {"no_allowance", "exhausted", "lapsed", "payment_too_large", "code_not_allowed", "overloaded"}
_ALLOWANCE_NAMESPACE = 7
# How long a refusal waits for the ledger, which an edge must work without.
_LOOKUP_TIMEOUT_S = 0.5


@dataclass
class _Attempts:
    """What all calls with one payment know. A request is noted before it is sent, because a call can be cancelled."""

    busy: threading.Lock = field(default_factory=threading.Lock)
    started: bool = False
    resumed: bool = False
    paid: bool = False
    edges: set[str] = field(default_factory=set)
    """The addresses of edges that may have accepted it. Only an edge's own answer removes it."""
    ledger: bool = False
    """A write of it may be on the ledger, or on its way there."""


@dataclass
class Payment:
    """A plain transfer to be paid at an edge. After UnknownOutcome, pay the same object at the same edge again."""

    transfer: Transfer
    in_doubt: bool = False
    """An earlier call may have paid it. Set this when resuming a payment after a crash."""
    _attempts: _Attempts = field(default_factory=_Attempts, init=False, repr=False, compare=False)


@dataclass(frozen=True)
class Paid:
    """What became of a payment. It is true if the payment was made."""

    via: Literal["edge", "ledger", "refused"]
    """Who decided. ``refused`` means that the edge did not accept it, and the ledger did not get it."""
    status: str
    """The edge's decision, such as ``accepted`` or ``over_cap``, or the ledger's status."""

    def __bool__(self) -> bool:
        return self.status in ("accepted", "created", "exists")


class EdgeCalls(LedgerCalls, RecordCalls):
    async def pay(self, payment: Payment, *, edge: str, token: str = "", deadline_s: float | None = None) -> Paid:
        """Pays at the edge with this address, using a token from ``farthing edge allow``.

        :meth:`pay_keyed` takes names and an idempotency key, but only this call falls back to the ledger while the
        edge is unreachable.

        If the edge lacks funds or is unreachable, the ledger gets the payment under the same id. An account with
        spending caps does not fall back while the edge is unreachable.
        """
        transfer, until = payment.transfer, self._until(deadline_s)
        if transfer.flags:
            raise ValueError("a payment at an edge cannot have flags")
        request = edge_pb2.AuthoriseRequest(transfers=_packed.transfer(transfer), right=bytes.fromhex(token))
        edge, attempts = self._edge_address(edge), payment._attempts
        if not attempts.busy.acquire(blocking=False):
            raise errors.UnknownOutcome([transfer.id], "another call is making this payment")
        # Set first, so that a cancelled call leaves the payment in doubt.
        was_in_doubt, payment.in_doubt = payment.in_doubt, True
        try:
            if was_in_doubt and not attempts.started:
                attempts.resumed = True
                attempts.edges.add(edge)
            attempts.started = True
            paid = await self._pay(payment, edge, request.SerializeToString(), was_in_doubt, until)
            # An edge settles what it accepted, whatever the ledger or another edge says now.
            if not paid and (attempts.paid or attempts.edges):
                other = "an earlier call" if attempts.paid else f"the edge at {min(attempts.edges)}"
                raise errors.UnknownOutcome([transfer.id], f"this call got {paid.status}, but {other} may have paid it")
            attempts.paid = bool(paid)
            payment.in_doubt = was_in_doubt or attempts.paid
            return paid
        except (errors.UnknownOutcome, errors.Archived):
            raise
        except errors.FarthingError as error:
            if was_in_doubt:
                raise errors.UnknownOutcome([transfer.id], str(error)) from error
            payment.in_doubt = False
            raise
        finally:
            attempts.busy.release()

    def _edge_address(self, edge: str) -> str:
        if self._api_key:
            raise errors.Refused("UNSUPPORTED", "edges do not accept API keys: use a client without one")
        return host_and_port(edge)

    async def _at_edge(
        self,
        edge: str,
        method: str,
        request: Any,
        reply_type: Any,
        read: Callable[[Any], T],
        until: float,
        unknown: Unknown | None = None,
        repeat: Callable[[bool], bool] | None = None,
    ) -> tuple[T, bool]:
        address, path = self._edge_address(edge), f"/farthing.edge.v1.{method}"
        data = request.SerializeToString()

        async def attempt() -> T:
            reply, _ = await self._edges.attempt(self._waiter, address, path, data, reply_type, until)
            try:
                return read(reply)
            except (KeyError, ValueError) as error:
                raise lost(f"{address}: invalid response: {error!r}") from None

        return await self._retry(attempt, until, unknown, repeat)

    async def _pay(self, payment: Payment, edge: str, request: bytes, in_doubt: bool, until: float) -> Paid:
        transfer, attempts = payment.transfer, payment._attempts

        def unknown(cause: str) -> errors.UnknownOutcome:
            return errors.UnknownOutcome([transfer.id], cause)

        answer, asked_before = None, edge in attempts.edges
        attempts.edges.add(edge)
        doubts = iter([asked_before])
        try:
            # Without doubt, the ledger is quicker than a retry. So every attempt after the first is in doubt.
            answer, resent = await self._retry(
                lambda: self._authorise(edge, request, next(doubts, True), until), until, unknown, repeat=bool
            )
            in_doubt = in_doubt or resent
            # An edge checks the token before it looks for the id, so not_permitted says nothing about earlier attempts.
            if answer != "accepted" and not (answer == "not_permitted" and (asked_before or resent)):
                attempts.edges.remove(edge)
        except errors.FarthingError as error:
            if not asked_before and not isinstance(error, errors.UnknownOutcome | errors.Archived):
                attempts.edges.remove(edge)
            if not isinstance(error, errors.NotReachable | errors.Overloaded):
                raise
            if await self._may_have_caps(transfer.debit_account_id, until):
                with contextlib.suppress(errors.FarthingError):
                    if await self._is_settled(transfer, until):
                        return Paid("ledger", "exists")
                raise
        if answer == "accepted":
            return Paid("edge", answer)
        if answer and answer not in _FALLS_BACK:
            if attempts.resumed and not attempts.ledger and not attempts.edges:
                await self._claim(transfer, until)
            # An earlier fallback may have made this payment, and even used up the cap.
            soon = min(until, time.monotonic() + _LOOKUP_TIMEOUT_S)
            try:
                if (in_doubt or answer == "over_cap") and await self._is_settled(transfer, soon):
                    return Paid("ledger", "exists")
            except errors.FarthingError as error:
                if in_doubt:
                    raise unknown(str(error)) from error
            # A lookup misses a write in flight. Only resending it gives a final result.
            if not attempts.ledger:
                return Paid("refused", answer)
        return await self._fall_back(payment, edge, bool(answer), until)

    async def _fall_back(self, payment: Payment, edge: str, answered: bool, until: float) -> Paid:
        transfer, attempts = payment.transfer, payment._attempts
        sent_before, attempts.ledger = attempts.ledger, True
        try:
            [outcome] = await self._create(
                _packed.CREATE_TRANSFERS, _packed.transfer(transfer), [transfer], TransferFlag, until
            )
        except errors.FarthingError as error:
            attempts.ledger = sent_before or isinstance(error, errors.UnknownOutcome | errors.Archived)
            raise
        paid = await self._by_ledger(transfer, outcome, until)
        attempts.ledger = bool(paid)
        # An edge claims the ids of the payments that it nets, and only it can tell a claim from a decline.
        if not answered and paid.status == "id_already_failed" and not attempts.edges:
            attempts.edges.add(edge)
        return paid

    async def _by_ledger(self, transfer: Transfer, outcome: Outcome, until: float) -> Paid:
        if outcome.status in ("exists_with_different_flags", "id_already_failed"):
            try:
                if await self._is_settled(transfer, until):
                    return Paid("ledger", "exists")
            except errors.FarthingError as error:
                raise errors.UnknownOutcome([transfer.id], str(error)) from error
        return Paid("ledger", outcome.status)

    async def _authorise(self, edge: str, request: bytes, in_doubt: bool, until: float) -> str:
        path = "/farthing.edge.v1.Edge/Authorise"
        # The edge then repeats a refusal if the earlier request arrives late.
        headers = (("farthing-in-doubt", "1"),) if in_doubt else ()
        reply, _ = await self._edges.attempt(self._waiter, edge, path, request, edge_pb2.AuthoriseReply, until, headers)
        if len(reply.decisions) != 1 or reply.decisions[0].answer not in _ANSWERS:
            raise lost(f"{edge}: the response has no decision that this SDK knows")
        return _ANSWERS[reply.decisions[0].answer]

    async def _claim(self, transfer: Transfer, until: float) -> None:
        """Uses up the id with a transfer that fails, so that a crashed process's delayed write cannot pay later."""
        claim = replace(transfer, credit_account_id=ids.new(), amount=0)
        await self._create(_packed.CREATE_TRANSFERS, _packed.transfer(claim), [claim], TransferFlag, until)

    async def _may_have_caps(self, account: int, until: float) -> bool:
        key = b"caps/" + account.to_bytes(16, "big")
        try:
            [caps] = await self.lookup_records(_ALLOWANCE_NAMESPACE, [key], deadline_s=until - time.monotonic())
        except errors.FarthingError:
            return True
        return bool(caps and caps.value)

    async def _is_settled(self, transfer: Transfer, until: float) -> bool:
        """An edge settles a payment as part of a chain, under its own id or a derived one."""
        digest = hashlib.sha256(b"farthing second id 1\0" + transfer.id.to_bytes(16, "little")).digest()
        second_id = min(max(int.from_bytes(digest[:16], "little"), 1), ids.MAX - 1)
        return any(
            it
            and it.flags <= {TransferFlag.LINKED}
            and replace(it, id=transfer.id, flags=transfer.flags, timestamp=0) == transfer
            for it in await self._by_id(_packed.LOOKUP_TRANSFERS, [transfer.id, second_id], None, until)
        )
