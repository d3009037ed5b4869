"""Lookups for support staff. Other clients' keys, declines and payouts need the ``support`` permission."""

from __future__ import annotations

from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from decimal import Decimal

from . import _billing_wire as wire
from ._proto import books_pb2 as pb
from ._proto.queries_pb2 import PageRequest
from ._reports import ReportCalls
from .billing import AccountBalance, AccountRef, SpendingLimit, TransferView
from .books import ALL_TIME, ReportRange, range_to
from .ids import Id
from .lifecycle import PayoutView


@dataclass(frozen=True)
class DeclineView:
    """A declined transaction. The amount and accounts are those of its declined leg."""

    transaction_id: int
    timestamp: int
    status: str
    reason: str
    """The status in words."""
    key: str
    client: str
    description: str
    spender: str
    amount: Decimal | None
    currency: str
    debit_account_id: int | None
    debit_account_name: str
    credit_account_id: int | None
    credit_account_name: str
    balance: AccountBalance | None
    """At that time."""
    exceeded_limit: SpendingLimit | None
    cause: str = ""
    """As in TransactionResult."""


@dataclass(frozen=True)
class TransactionView:
    """A transaction with the legs that the caller may read. A plain transfer has one."""

    id: int
    status: str
    timestamp: int
    key: str
    """Shown within its key space and with ``support``, as is the client."""
    client: str
    description: str
    metadata: dict[str, str]
    legs: list[TransferView]
    decline: DeclineView | None
    quantities: dict[str, int] = field(default_factory=dict)
    used_at: int | None = None


@dataclass(frozen=True)
class FoundTransactions:
    """The uses of a key. Only a client in the key space of its sender can safely send it again."""

    transactions: list[TransactionView]
    searched: str
    """Whose keys were searched, in words."""


class LookupCalls(ReportCalls):
    async def find_transaction(self, id: Id | str, *, deadline_s: float | None = None) -> TransactionView | None:
        """Any client's transaction, by its id or that of a leg."""
        found = await self._find(pb.FindTransactionsRequest(id=wire.reference(id)), deadline_s)
        return next(iter(found.transactions), None)

    async def find_by_key(self, key: str, *, client: str = "", deadline_s: float | None = None) -> FoundTransactions:
        """Searches one client's keys or, by default, the caller's and with ``support`` everyone's."""
        return await self._find(pb.FindTransactionsRequest(key=key, client=client), deadline_s)

    async def _find(self, request: pb.FindTransactionsRequest, deadline_s: float | None) -> FoundTransactions:
        reply = await self._read("Books/FindTransactions", request, pb.FoundTransactions, self._until(deadline_s))
        return wire.view(FoundTransactions, reply)

    async def list_declines(
        self, account: AccountRef, range: ReportRange = ALL_TIME, *, size: int = 0
    ) -> AsyncIterator[DeclineView]:
        """An account's declined transactions, newest first."""
        request = pb.ListDeclinesRequest(
            account=wire.reference(account), range=range_to(range), page=PageRequest(size=size)
        )
        async for page in self._pages("Books/ListDeclines", request, pb.DeclinePage):
            for decline in page.declines:
                yield wire.view(DeclineView, decline)

    async def find_payout(self, id: Id | str, *, deadline_s: float | None = None) -> PayoutView | None:
        """Any client's payout that the caller may see."""
        request = pb.FindPayoutRequest(id=wire.reference(id))
        reply = await self._read("Books/FindPayout", request, pb.FoundPayout, self._until(deadline_s))
        return wire.view(PayoutView, reply.payout) if reply.HasField("payout") else None
