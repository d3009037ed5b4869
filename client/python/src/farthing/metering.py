"""Meters a call: holds an estimate, then settles the cost or voids the hold. See docs/coding/metering.md."""

from __future__ import annotations

import copy
import logging
import math
import os
import re
import secrets
import threading
import time
from collections import deque
from collections.abc import Mapping, Sequence
from concurrent.futures import Future
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass, field, replace
from datetime import datetime
from decimal import Decimal
from typing import Any, cast

from . import _billing_wire as wire
from . import amounts
from ._billing import BillingCalls, check_retry
from ._edge import EdgeCalls
from ._proto import meter_pb2 as pb
from ._waiting import BLOCKING, Waiter, in_thread, run
from .billing import AccountRef, ByKey, Leg, Money, Share, Transaction, TransactionResult
from .errors import AlreadyMetered, FarthingError, KeyConflict, NotReachable, Overloaded, UnknownOutcome, Unsettled
from .payments import PaymentCalls, PaymentView

_COST, _VOID = ":cost", ":void"
_KEY_BYTES_MAX = 255 - len(_COST)
_QUANTITY_NAME = re.compile(r"[A-Za-z0-9_]{1,32}")
_QUEUE_MAX = 1024
# This many settlements fit one request, even with 16 shares each.
_BATCH_MAX = 256

_log = logging.getLogger("farthing")


@dataclass(frozen=True)
class _Ending:
    """The settlement of a call or, without a cost, its void."""

    key: str
    cost: Decimal | None = None
    shares: Sequence[Share] = ()
    quantities: Mapping[str, int] = field(default_factory=dict)
    used_at: int | datetime | None = None
    ticket: bytes | None = b""
    """The edge's ticket for the hold: empty if it is not known, and None if the ledger has the hold."""

    def transaction(self) -> Transaction:
        if self.cost is None:
            return Transaction(self.key + _VOID, [Leg.void(ByKey(self.key))])
        leg = Leg.settle(ByKey(self.key), self.cost, shares=self.shares)
        return Transaction(self.key + _COST, [leg], quantities=self.quantities, used_at=self.used_at)

    def error(self, outcome: TransactionResult | Exception) -> Exception | None:
        if isinstance(outcome, TransactionResult):
            if self.cost is None and outcome.status == "pending_transfer_expired":
                return None
            try:
                outcome.check()
                return None
            except FarthingError as error:
                outcome = error
        if self.cost is None:
            return outcome
        unsettled = Unsettled(self.key, self.cost, self.shares, self.quantities, outcome)
        unsettled.__cause__ = outcome
        return unsettled


class MeteredCall:
    """A call whose estimate is held. The ``with`` block of ``meter`` receives it."""

    def __init__(self, key: str, shares: Sequence[Share], scale: int | None, ticket: bytes | None) -> None:
        self.key = key
        self.result: TransactionResult | None = None
        """After the block: the settlement, with any shortfall in ``movements[0].draw``. None in the background."""
        self._shares, self._scale = shares, scale
        self._ending, self._has_ended = _Ending(key, ticket=ticket), False

    def charge(self, cost: Money, quantities: Mapping[str, int] | None = None) -> None:
        """Records the call's whole cost so far, and sends nothing. It replaces the earlier cost and quantities."""
        if self._has_ended:
            raise ValueError(f"the call {self.key!r} has ended; call charge inside its with block")
        self._ending = replace(
            self._ending, cost=_cost(cost, self._scale), shares=self._shares, quantities=_quantities(quantities)
        )


@dataclass
class _Meter:
    """The context manager. It is not a generator, which a loop's shutdown would close before its user."""

    calls: MeterCalls
    hold: Transaction
    shares: Sequence[Share]
    background: bool
    deadline_s: float | None
    call: MeteredCall = field(init=False)

    async def __aenter__(self) -> MeteredCall:
        key = self.hold.key
        # The nonce makes every other attempt a conflict, while the client's own retries replay.
        hold = replace(self.hold, _nonce=secrets.randbelow((1 << 64) - 1) + 1)
        result, reply = await self.calls._route(hold, b"", self.deadline_s)
        try:
            result.check()
        except KeyConflict:
            if reply is not None:
                known = wire.view(PaymentView, reply.payment) if reply.HasField("payment") else None
                raise AlreadyMetered(key, known) from None
            try:
                payment = await self.calls.get_payment(ByKey(key), deadline_s=self.deadline_s)
            except FarthingError as error:
                raise AlreadyMetered(key, None) from error
            raise AlreadyMetered(key, payment) from None
        # A movement's amount has all the decimals of its ledger.
        scale = -int(result.movements[0].amount.as_tuple().exponent) if result.movements else None
        self.call = MeteredCall(key, self.shares, scale, None if reply is None else reply.ticket)
        return self.call

    async def __aexit__(self, _kind: object, failure: BaseException | None, _traceback: object) -> None:
        call, queue = self.call, self.calls._endings
        call._has_ended, ending = True, call._ending
        if failure is None and ending.cost is None:
            raise ValueError(f"the call {call.key!r} ended without a charge, so its hold stays open until it expires")
        if self.background:
            await queue.wait(self.calls._waiter, queue.add(ending) - _QUEUE_MAX)
            return
        try:
            result = await self.calls._end(ending, self.deadline_s)
        except FarthingError as error:
            if failure is None:
                raise
            # The work's own error goes to the caller.
            queue.report(ending, error)
        except BaseException:
            # The caller was cancelled or interrupted. The write is safe to repeat, so the queue finishes it.
            queue.add(ending)
            raise
        else:
            call.result = None if ending.cost is None else result


class _Queue:
    """Sends endings in batches. Its thread outlives any task or event loop, and delays the exit of the process."""

    def __init__(self, calls: MeterCalls) -> None:
        # A second view of the same connections, whose calls block.
        self._calls = copy.copy(calls)
        self._calls._waiter, self._calls._batchers = BLOCKING, {}
        self._lock = threading.Lock()
        self._endings: deque[_Ending] = deque()
        self._waiting: list[tuple[Waiter, Any]] = []
        self._added = self._finished = 0
        self._is_running = False
        self._unhandled: Unsettled | None = None

    def add(self, ending: _Ending) -> int:
        """Returns its position. A caller waits for capacity afterwards, so that a cancellation loses nothing."""
        with self._lock:
            self._endings.append(ending)
            self._added += 1
            position, was_running, self._is_running = (self._added, self._is_running, True)
        if not was_running:
            try:
                threading.Thread(target=self._drain, name="farthing-settle", daemon=False).start()
            except RuntimeError:
                self._drain()
        return position

    async def wait(self, waiter: Waiter, position: int) -> None:
        while True:
            with self._lock:
                if self._finished >= position:
                    return
                self._waiting.append((waiter, signal := waiter.signal()))
            await waiter.wait(signal, math.inf)

    async def flush(self, waiter: Waiter) -> None:
        await self.wait(waiter, self._added)
        with self._lock:
            error, self._unhandled = self._unhandled, None
        if error:
            raise error

    def report(self, ending: _Ending, error: Exception) -> None:
        if not isinstance(error, Unsettled):
            _log.warning(
                "the hold of the call %r was not voided, and is released when it expires: %s", ending.key, error
            )
            return
        if handler := self._calls._on_unsettled:
            try:
                handler(error)
                return
            except Exception:
                _log.exception("on_unsettled failed")
        _log.error("%s; shares: %s; quantities: %s", error, error.shares, error.quantities)
        with self._lock:
            self._unhandled = self._unhandled or error

    def _drain(self) -> None:
        while batch := self._take():
            # An edge takes one transaction per request, so those requests run concurrently.
            at_edge = [(ending, self._start_at_edge(ending)) for ending in batch if ending.ticket is not None]
            at_ledger = [ending for ending in batch if ending.ticket is None]
            outcomes: Sequence[TransactionResult | Exception]
            try:
                outcomes = run(self._calls.create_transactions([ending.transaction() for ending in at_ledger]))
            except Exception as cause:
                outcomes = [cause] * len(at_ledger)
            finished: list[tuple[_Ending, TransactionResult | Exception]] = list(zip(at_ledger, outcomes, strict=True))
            finished += [(ending, sent.result()) for ending, sent in at_edge]
            for ending, outcome in finished:
                if error := ending.error(outcome):
                    self.report(ending, error)
            with self._lock:
                self._finished += len(batch)
                waiting, self._waiting = self._waiting, []
            for waiter, signal in waiting:
                waiter.wake([signal])

    def _start_at_edge(self, ending: _Ending) -> Future[TransactionResult | Exception]:
        def send() -> TransactionResult | Exception:
            try:
                return run(self._calls._route(ending.transaction(), ending.ticket, None))[0]
            except Exception as cause:
                return cause

        try:
            return in_thread(send)
        except RuntimeError:
            # Python may refuse new threads while the process exits.
            sent: Future[TransactionResult | Exception] = Future()
            sent.set_result(send())
            return sent

    def _take(self) -> list[_Ending]:
        with self._lock:
            self._is_running = bool(self._endings)
            return [self._endings.popleft() for _ in range(min(len(self._endings), _BATCH_MAX))]


class MeterCalls(BillingCalls, PaymentCalls, EdgeCalls):
    def _start(self, addresses: list[str], cluster_id: int | None, position: str = "") -> None:
        super()._start(addresses, cluster_id, position)
        self._endings = _Queue(self)

    def meter(
        self,
        key: str,
        debit: AccountRef,
        credit: AccountRef,
        *,
        estimate: Money,
        shares: Sequence[Share] = (),
        spenders: Sequence[str] = (),
        description: str = "",
        metadata: Mapping[str, str] | None = None,
        timeout_s: int = 600,
        background: bool = False,
        deadline_s: float | None = None,
    ) -> AbstractAsyncContextManager[MeteredCall]:
        """Bills the work of a ``with`` block, which reports its cost with ``call.charge``.

        It first holds the estimate. If that raises, such as Declined or AlreadyMetered, the block does not run.
        However the block ends, the last cost is settled. If it fails or is cancelled without one, the hold is voided.

        It waits for the settlement, and raises Unsettled if that fails. With ``background``, or if the block raises,
        that error goes to the client's ``on_unsettled`` instead. The background uses the client's own deadline.
        """
        if timeout_s < 1:
            raise ValueError(f"timeout_s must be at least 1, so that an abandoned hold expires, not {timeout_s}")
        leg = Leg.hold(debit, credit, estimate, timeout_s=timeout_s, include_balances=True)
        hold = Transaction(_key(key), [leg], description, metadata or {}, spenders=spenders)
        return _Meter(self, hold, _shares(shares), background, deadline_s)

    async def settle_call(
        self,
        key: str,
        cost: Money,
        shares: Sequence[Share] = (),
        quantities: Mapping[str, int] | None = None,
        used_at: int | datetime | None = None,
        *,
        deadline_s: float | None = None,
    ) -> TransactionResult:
        """Settles a call that ``meter`` held, even after the hold has expired. Raises Unsettled unless it succeeds.

        It is safe to repeat with the same arguments.
        """
        ending = _Ending(_key(key), _cost(cost), _shares(shares), _quantities(quantities), used_at)
        return await self._end(ending, deadline_s)

    async def void_call(self, key: str, *, deadline_s: float | None = None) -> None:
        """Releases the hold of a call, unless it has expired. It is safe to repeat. It undoes no settlement."""
        await self._end(_Ending(_key(key)), deadline_s)

    async def flush(self) -> None:
        """Waits for background settlements. Raises the first Unsettled that ``on_unsettled`` did not take."""
        if self._process_id == os.getpid():
            await self._endings.flush(self._waiter)

    async def close(self) -> None:
        """Calls ``flush``, then ends all connections.

        Calls in progress raise Closed or UnknownOutcome; a later call connects again.
        """
        try:
            await self.flush()
        finally:
            await super().close()

    async def _end(self, ending: _Ending, deadline_s: float | None) -> TransactionResult:
        outcome: TransactionResult | FarthingError
        try:
            outcome, _ = await self._route(ending.transaction(), ending.ticket, deadline_s)
        except FarthingError as cause:
            outcome = cause
        if error := ending.error(outcome):
            raise error
        return cast(TransactionResult, outcome)

    async def _route(
        self, transaction: Transaction, ticket: bytes | None, deadline_s: float | None
    ) -> tuple[TransactionResult, pb.MeterReply | None]:
        """The result of one step, with the edge's reply if the edge decided it. A ticket of None skips the edge."""

        def unknown(cause: str) -> UnknownOutcome:
            return UnknownOutcome([], cause, [transaction.key])

        if self._metering_edge and ticket is not None:
            until = self._until(deadline_s)
            request = pb.MeterRequest(transaction=wire.transaction_to(transaction), ticket=ticket)
            try:
                reply, in_doubt = await self._at_edge(
                    self._metering_edge, "Meter/Transact", request, pb.MeterReply, lambda reply: reply, until, unknown
                )
            except (NotReachable, Overloaded) as error:
                # Only the edge knows what it decided for an earlier call with this key.
                raise unknown(str(error)) from error
            if reply.HasField("result"):
                result = wire.transaction_result(reply.result, log_index=0)
                check_retry(result, in_doubt, unknown)
                return result, reply
            deadline_s = until - time.monotonic()
        [result] = await self.create_transactions([transaction], deadline_s=deadline_s)
        return result, None


def _key(key: str) -> str:
    if not 1 <= len(key.encode()) <= _KEY_BYTES_MAX:
        raise ValueError(f"the key of a call must have 1 to {_KEY_BYTES_MAX} bytes, not {len(key.encode())}")
    if key.endswith((_COST, _VOID)):
        raise ValueError(f"the key {key!r} must not end in {_COST} or {_VOID}, which belong to another call")
    return key


def _cost(cost: Money, scale: int | None = None) -> Decimal:
    """Without the ledger's scale, only the form is checked."""
    decimals = str(wire.money_to(cost)).partition(".")[2].rstrip("0")
    amounts.to_units(cost, len(decimals) if scale is None else scale)
    return Decimal(cost).copy_abs()


def _shares(shares: Sequence[Share]) -> tuple[Share, ...]:
    """Checked before the hold, because a settlement that is refused leaves the work unpaid."""
    checked = tuple(shares)
    if len(checked) > 16:
        raise ValueError(f"a call has at most 16 shares, not {len(checked)}")
    for share in checked:
        wire.selector(share.account)
        if share.kind == "amount":
            _cost(share.size)
        elif _cost(share.size, 6) > 100:
            raise ValueError(f"a share is at most 100 percent, not {share.size}")
    return checked


def _quantities(quantities: Mapping[str, int] | None) -> dict[str, int]:
    checked = dict(quantities or {})
    if len(checked) > 8:
        raise ValueError(f"a call has at most 8 quantities, not {len(checked)}")
    for name, count in checked.items():
        if not _QUANTITY_NAME.fullmatch(name):
            raise ValueError(f"the quantity name {name!r} must have 1 to 32 ASCII letters, digits and underscores")
        if not isinstance(count, int) or isinstance(count, bool):
            raise TypeError(f"the quantity {name} must be an int, not {count!r}")
        if not 0 <= count < 1 << 53:
            raise ValueError(f"the quantity {name} must be from 0 to 2^53 - 1, not {count}")
    return checked
